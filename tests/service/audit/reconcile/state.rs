//! Tests `reconcile --state` through the command line.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::time::Duration;

use razz_dealer::internal::evidence::Checkpoint;
use sha2::{Digest, Sha256};
use support::command::{Process, RunOutput, command_for, program, run};
use support::forged_db::{ForgedDb, Operation};
use support::model::player;
use support::test_dealer::sealing_key;
use tempfile::TempDir;

use super::checkpoints::write_file;
use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, history, signer, step};

/// A database whose log has 21 leaves, and a state file from a first check that saw 17 of them.
pub struct AuditedDb {
    pub owner: DbOwner,
    pub honest: ForgedDb,
    pub folder: TempDir,
    pub state: PathBuf,
}

impl AuditedDb {
    pub async fn new() -> AuditedDb {
        let mut owner = DbOwner::sqlite().await;
        let folder = tempfile::tempdir().expect("a folder");
        owner.write_and_sign(&owner.books(&history()[..=step::HAND_AT_SECOND_TABLE])).await;
        let honest = owner.books(&history());
        let state = folder.path().join("audit.state");
        let mut audited = AuditedDb { owner, honest, folder, state };

        assert_exit(
            &audited.check(&[]),
            2,
            &["audit.state: the file does not exist. If this is the first check, add --full"],
        );
        assert_exit(&audited.check(&["--full"]), 0, &["not checked: that the log only grew: there was no state file"]);

        audited.owner.write_and_sign(&audited.honest).await;
        audited
    }

    pub fn check(&self, more: &[&str]) -> RunOutput {
        run(&[&["reconcile", "--database", &self.owner.url(), "--state", self.path()], more].concat())
    }

    fn path(&self) -> &str {
        self.state.to_str().expect("a path")
    }

    pub fn saved_state(&self) -> String {
        fs::read_to_string(&self.state).expect("the state")
    }

    /// Rewrites the state file as a release with this version of the checks, up to 4, would have written it.
    pub fn save_as_released(&self, version: u32) {
        let saved = self.saved_state();
        let (start, rest) = saved.split_once("\"checks\":").expect("a version");
        let whole = format!("{start}\"checks\":{version}{}", rest.trim_start_matches(char::is_numeric));

        let kinds = ["razz_audit_state", "finding", "table", "wallet", "staff"].map(|kind| format!("{{\"{kind}\":"));
        let is_released = |line: &&str| kinds.iter().any(|kind| line.starts_with(kind));
        let body: String = whole.split_inclusive('\n').filter(is_released).collect();
        let sum = razz_dealer::internal::record::Hash(Sha256::digest(&body).into());
        fs::write(&self.state, format!("{body}{{\"sha256\":\"{sum}\"}}\n")).expect("written");
    }
}

#[tokio::test]
async fn incremental_and_full_checks_save_the_same_baselines() {
    let audited = AuditedDb::new().await;

    let incremental = audited.check(&[]);
    let words = [
        "checked: that the log only grew, from 17 to 21 leaves\n",
        "not checked: 2 hands and 17 leaves from before, and stray rows: last full check at 20",
        "not checked: 2 decks from before",
        "2 tables, 1 hand, 3 wallets",
    ];
    assert_exit(&incremental, 0, &words);
    assert!(!incremental.out.contains("the log, which has"), "{}", incremental.out);

    // A second incremental check has nothing new to read.
    let summary: serde_json::Value = audited.check(&["--json"]).out.parse().expect("JSON");
    assert_eq!((&summary["records"], &summary["state"]["hands_not_checked"]), (&0.into(), &3.into()));

    // After its header, the state file has a line for each of the two tables and three wallets.
    let baselines = |text: String| text.lines().skip(1).take(5).map(str::to_owned).collect::<Vec<_>>();
    let incremental_baselines = baselines(audited.saved_state());
    assert_exit(&audited.check(&["--full"]), 0, &["only grew, from 21 to 21 leaves\n", "2 tables, 3 hands"]);
    assert_eq!(incremental_baselines, baselines(audited.saved_state()));
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn finding_persists_until_full_check_confirms_repair() {
    let mut audited = AuditedDb::new().await;

    // Each case has whether an incremental check detects the damage, the SQL that causes it, and part of the finding.
    for (is_new, damage, finding) in [
        (true, "UPDATE hand_players SET won = won + 1 WHERE ended = 3", "the result is"),
        (true, "UPDATE tables SET hand_open = true", "the latest hand is open, but it has an end"),
        (true, "DELETE FROM wallets WHERE player = 'cy'", "wallet of cy: it is missing, but an earlier check"),
        (true, "INSERT INTO tlog_leaves SELECT 21, leaf FROM tlog_leaves WHERE n = 0", "it is logged again"),
        (false, "UPDATE hand_players SET won = won + 1 WHERE ended = 1", "the result is"),
        (false, "DELETE FROM tlog_leaves WHERE n = 3", "there is a gap at leaf 3"),
    ] {
        audited.owner.run(damage).await;
        assert_exit(&audited.check(&[]), is_new.into(), &[]);
        if !is_new {
            assert_exit(&audited.check(&["--full"]), 1, &[finding]);
        }
        assert_exit(&audited.check(&[]), 1, &[finding]);

        audited.owner.write_and_sign(&audited.honest).await;
        assert_exit(&audited.check(&[]), 1, &[finding, "once it is mended, run --full)"]);
        assert_exit(&audited.check(&["--full"]), 0, &[]);
        assert_exit(&audited.check(&[]), 0, &[]);
    }
}

#[tokio::test]
async fn state_file_is_private_unless_its_owner_has_shared_it_with_a_group() {
    let audited = AuditedDb::new().await;
    let mode = || fs::metadata(&audited.state).expect("the file").permissions().mode() & 0o777;
    assert_eq!(mode(), 0o600);

    for (before, after) in [(0o644, 0o600), (0o640, 0o640)] {
        fs::set_permissions(&audited.state, fs::Permissions::from_mode(before)).expect("its mode");

        assert_exit(&audited.check(&[]), 0, &[]);

        assert_eq!(mode(), after);
    }
}

#[tokio::test]
async fn books_file_is_private() {
    let owner = DbOwner::sqlite().await;
    let folder = tempfile::tempdir().expect("a folder");
    let books = folder.path().join("books.csv").display().to_string();

    let ended = run(&["reconcile", "--database", &owner.url(), "--books", &books, "--day", "2020-01-01"]);

    assert_exit(&ended, 0, &[]);
    assert_eq!(fs::metadata(&books).expect("the file").permissions().mode() & 0o777, 0o600);
}

#[tokio::test]
async fn deck_finding_clears_only_after_all_decks_are_checked() {
    let mut audited = AuditedDb::new().await;
    let path = audited.folder.path().join("deck.key");
    fs::write(&path, format!("razz-dealer-key v1 {} {}\n", sealing_key(1).id(), "01".repeat(32))).expect("a key file");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("private");
    let with_key = ["--key-file", path.to_str().expect("a path")];
    let full_with_key = [&["--full"][..], &with_key].concat();

    let swap = "UPDATE hands SET sealed = (SELECT min(sealed) FROM hands WHERE number = 1) WHERE number = 2";
    audited.owner.run(swap).await;
    assert_exit(&audited.check(&with_key), 1, &["its deck cannot be read"]);
    assert_exit(&audited.check(&["--full"]), 1, &["run --full with the keys of all decks)"]);

    // Marking the damaged deck as encrypted with another key does not clear the finding.
    let [old, new] = [1, 2].map(|byte| sealing_key(byte).id().to_string().to_uppercase());
    let hide = format!("key_id = x'{new}', sealed = unhex(replace(hex(sealed), '{old}', '{new}'))");
    audited.owner.run(&format!("UPDATE hands SET {hide} WHERE number = 2")).await;
    let lenient = [&full_with_key[..], &["--require-all-decks=false"]].concat();
    assert_exit(&audited.check(&lenient), 1, &["checked: 2 decks\n", "run --full with the keys of all decks)"]);

    audited.owner.write_and_sign(&audited.honest).await;
    assert_exit(&audited.check(&full_with_key), 0, &[]);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn state_file_is_not_updated_from_truncated_or_rewritten_log() {
    let mut audited = AuditedDb::new().await;
    let mut steps = history();
    let truncated = audited.owner.books(&steps[..=step::CYS_DEPOSIT]);
    steps[step::ANNS_FIRST_DEPOSIT].operation = Operation::Deposit(player("ann"), 2_000);
    let rewritten = audited.owner.books(&steps);

    // The state file remembers the first 17 leaves of the honest log.
    for (books, finding) in [(truncated, "it had 17 hashed leaves"), (rewritten, "The first 17 were")] {
        audited.owner.write_and_sign(&books).await;

        // The second round would pass if the first had saved the forged log.
        for _round in 1..=2 {
            let incremental = audited.check(&[]);
            let full = audited.check(&["--full"]);

            assert_exit(&incremental, 1, &[finding]);
            assert_exit(&full, 1, &["the last check's tree"]);
            for ended in [incremental, full] {
                assert!(!ended.out.contains("only grew"), "{}", ended.out);
            }
        }
    }

    // With the honest log back, the check continues from the same 17 leaves.
    audited.owner.write_and_sign(&audited.honest).await;
    assert_exit(&audited.check(&["--full"]), 0, &["only grew, from 17 to 21"]);
}

#[tokio::test]
async fn smaller_checkpoint_cannot_clear_a_checkpoint_finding() {
    let audited = AuditedDb::new().await;
    let mut steps = history();
    let folder = tempfile::tempdir().expect("a folder");
    let save_checkpoint = |books: &ForgedDb, size: usize| {
        let note = Checkpoint::sign(books.head(size), &[signer(1)]).expect("a note");
        write_file(folder.path(), &format!("{size}.checkpoint"), &note);
    };
    let path = folder.path().display().to_string();
    let key = signer(1).verifier().to_string();
    let incremental = ["--checkpoint", &path, "--verifier-key", &key];
    let full = ["--full", "--checkpoint", &path, "--verifier-key", &key];

    for size in [3, 7, 11, 19] {
        save_checkpoint(&audited.honest, size);
    }
    assert_exit(
        &audited.check(&incremental),
        0,
        &["2 checkpoints from outside, confirming 19 of", "not checked: 2 of 4 check"],
    );

    // A checkpoint of another log is a finding.
    steps[step::CYS_DEPOSIT].operation = Operation::Deposit(player("thief"), 300);
    save_checkpoint(&audited.owner.books(&steps), 20);
    assert_exit(&audited.check(&incremental), 1, &["the checkpoint of size 20 has the root"]);

    // Without that checkpoint, the finding stays until one of the same size matches.
    fs::remove_file(folder.path().join("20.checkpoint")).expect("removed");
    for options in [&["--full"][..], &full] {
        assert_exit(&audited.check(options), 1, &["run --full with a --checkpoint of size 20 or more)"]);
    }

    save_checkpoint(&audited.honest, 20);
    assert_exit(&audited.check(&full), 0, &[]);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn unusable_state_file_is_rejected_and_left_unchanged() {
    let mut audited = AuditedDb::new().await;
    let whole = audited.saved_state();
    let body = &whole[..whole.rfind("{\"sha256").expect("a checksum")];
    let assert_rejected = |audited: &AuditedDb, text: &str, why: &str| {
        fs::write(&audited.state, text).expect("written");
        for options in [&[][..], &["--full"]] {
            assert_exit(&audited.check(options), 2, &["state file ", why, "--full"]);
            assert_eq!(audited.saved_state(), text);
        }
    };

    for text in ["", "notes", &whole[..whole.len() / 2], body, &whole.replace("\"balance\":300", "\"balance\":301")] {
        assert_rejected(&audited, text, "truncated, modified, or not a state file");
    }

    // A file from another version of the checks needs a full check.
    let other_version = body.replace("\"checks\":", "\"checks\":10").replace("\"stacks\"", "\"other\"");
    let sum = razz_dealer::internal::record::Hash(Sha256::digest(&other_version).into());
    fs::write(&audited.state, format!("{other_version}{{\"sha256\":\"{sum}\"}}\n")).expect("written");
    assert_exit(&audited.check(&[]), 2, &["of the checks", "add --full"]);
    assert_exit(&audited.check(&["--full"]), 0, &["only grew, from 17 to 21"]);

    // A byte order mark and Windows line endings do no harm.
    fs::write(&audited.state, format!("\u{feff}{}", whole.replace('\n', "\r\n"))).expect("written");
    assert_exit(&audited.check(&[]), 0, &["only grew, from 17 to 21"]);

    for option in [["--connect", "127.0.0.1:1"], ["--table", "99999999-9999-9999-9999-999999999999"]] {
        assert_exit(&audited.check(&option), 2, &["cannot be used with"]);
    }

    // A file of another database is rejected.
    audited.owner = DbOwner::sqlite().await;
    let other = audited.owner.books(&history());
    audited.owner.write(&other, &other, &other).await;
    assert_rejected(&audited, &whole, "the file belongs to another house");
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn crash_during_save_leaves_old_state_file_intact() {
    let mut audited = AuditedDb::new().await;
    // Switch to Postgres, because the file size limit below would also block SQLite's writes.
    let start = std::mem::replace(&mut audited.owner, DbOwner::postgres().await).start;
    audited.owner.start = start;
    audited.owner.write_and_sign(&audited.honest).await;
    let before = audited.saved_state();
    let link = audited.folder.path().join("link");
    std::os::unix::fs::symlink(&audited.state, &link).expect("a link");

    let script = "ulimit -c 0; ulimit -f 1; exec \"$0\" reconcile --database \"$1\" --state \"$2\"";
    let limited = command_for("sh", &["-c", script, &program(), &audited.owner.url(), link.to_str().expect("a path")]);
    let ended = Process::spawn(limited).finish(Duration::from_mins(2));

    assert!(ended.code.is_none() || ended.err.contains("cannot be saved"), "{}{}", ended.out, ended.err);
    assert_eq!(audited.saved_state(), before);
    assert_exit(&audited.check(&[]), 0, &["only grew, from 17 to 21"]);
}

#[tokio::test]
async fn check_waits_for_state_file_lock() {
    let audited = AuditedDb::new().await;
    let other = fs::File::open(audited.state.with_added_extension("lock")).expect("a lock file");
    other.lock().expect("locked");

    let mut command =
        support::command::command(&["reconcile", "--database", &audited.owner.url(), "--state", audited.path()]);
    let mut incremental = command.stderr(std::process::Stdio::piped()).spawn().expect("started");
    let mut lines = support::command::lines_with_timeout(incremental.stderr.take().expect("a pipe"));
    assert!(lines.any(|line| line.contains("waiting for another check")));

    other.unlock().expect("unlocked");
    assert!(support::command::wait(&mut incremental, Duration::from_mins(2)).success());
}

#[tokio::test]
async fn full_check_clears_an_obsolete_late_record_finding() {
    let mut audited = AuditedDb::new().await;
    // The released version reported early and late records with the same text, so an early record produces its finding.
    audited.owner.run("UPDATE wallet_records SET stored_at = stored_at - 7000000 WHERE player = 'cy'").await;
    assert_exit(&audited.check(&["--full"]), 1, &[]);

    // Make the record 7 seconds late instead, and mark the state file as written by that version.
    audited.owner.run("UPDATE wallet_records SET stored_at = stored_at + 14000000 WHERE player = 'cy'").await;
    audited.save_as_released(1);

    assert_exit(&audited.check(&[]), 1, &["its time is 7 s away", "run --full"]);
    assert_exit(&audited.check(&["--full"]), 0, &["warning: wallet of cy, record 1: it was stored 7 s late"]);
    assert_exit(&audited.check(&[]), 0, &[]);
}

#[tokio::test]
#[cfg(target_os = "linux")]
#[ignore = "needs prlimit: tests/run"]
async fn huge_wrong_files_are_rejected_with_little_memory() {
    let audited = AuditedDb::new().await;
    let line_breaks = write_file(audited.folder.path(), "breaks", &"\n".repeat(16 << 20));
    let huge = write_file(audited.folder.path(), "huge", "");
    fs::File::options().write(true).open(&huge).and_then(|file| file.set_len(4 << 30)).expect("a sparse file");
    let (program, url, key) = (program(), audited.owner.url(), signer(1).verifier().to_string());

    for (options, why) in [
        (&["--state", &huge][..], "not a state file"),
        (&["--checkpoint", &line_breaks, "--verifier-key", &key], "at most a million lines and words"),
    ] {
        let line = [&["--data=2000000000", &program, "reconcile", "--database", &url], options].concat();

        assert_exit(&Process::spawn(command_for("prlimit", &line)).finish(support::wait::TIMEOUT), 2, &[why]);
    }
}
