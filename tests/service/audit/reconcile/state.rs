//! Tests `reconcile --state` through the command line.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::time::Duration;

use razz_dealer::evidence::Checkpoint;
use sha2::{Digest, Sha256};
use support::books::{Books, What};
use support::command::{Ended, Running, command_of, program, run};
use support::house::key;
use support::model::player;
use tempfile::TempDir;

use super::asked::ends;
use super::checkpoints::file;
use super::owner::{Owner, history, signer};

/// A database whose log has 21 leaves, and a state file from a first check that saw 17 of them.
pub struct Audited {
    pub owner: Owner,
    pub honest: Books,
    folder: TempDir,
    state: PathBuf,
}

impl Audited {
    pub async fn new() -> Audited {
        let (mut owner, folder) = (Owner::of_file().await, tempfile::tempdir().expect("a folder"));
        owner.sign(&owner.books(&history()[..12])).await;
        let (honest, state) = (owner.books(&history()), folder.path().join("audit.state"));
        let mut house = Audited { owner, honest, folder, state };
        ends(&house.check(&[]), 2, &["audit.state: the file does not exist. If this is the first check, add --full"]);
        ends(&house.check(&["--full"]), 0, &["not checked: that the log only grew: there was no state file"]);
        house.owner.sign(&house.honest).await;
        house
    }

    pub fn check(&self, more: &[&str]) -> Ended {
        run(&[&["reconcile", "--database", &self.owner.url(), "--state", self.path()], more].concat())
    }

    fn path(&self) -> &str {
        self.state.to_str().expect("a path")
    }

    pub fn saved(&self) -> String {
        fs::read_to_string(&self.state).expect("the state")
    }
}

#[tokio::test]
async fn a_night_says_what_it_left_out_and_saves_the_marks_of_a_full_check() {
    let house = Audited::new().await;
    let night = house.check(&[]);
    let words = [
        "checked: that the log only grew, from 17 to 21 leaves\n",
        "not checked: 2 hands and 17 leaves from before, and stray rows: last full check at 20",
        "not checked: 2 decks from before",
        "2 tables, 1 hand, 3 wallets",
    ];
    ends(&night, 0, &words);
    assert!(!night.out.contains("the log, which has"), "{}", night.out);
    let summary: serde_json::Value = house.check(&["--json"]).out.parse().expect("JSON");
    assert_eq!((&summary["records"], &summary["state"]["hands_not_checked"]), (&0.into(), &3.into()));
    let marks = |text: String| text.lines().skip(1).take(5).map(str::to_owned).collect::<Vec<_>>();
    let of_nights = marks(house.saved());
    ends(&house.check(&["--full"]), 0, &["only grew, from 21 to 21 leaves\n", "2 tables, 3 hands"]);
    assert_eq!(of_nights, marks(house.saved()));
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn a_finding_stays_until_a_full_check_finds_it_mended() {
    let mut house = Audited::new().await;
    // Each case has whether an incremental check detects the damage, the SQL that causes it, and part of the finding.
    for (is_new, damage, finding) in [
        (true, "UPDATE hand_players SET won = won + 1 WHERE ended = 3", "the result is"),
        (true, "UPDATE tables SET hand_open = true", "the latest hand is open, but it has an end"),
        (true, "DELETE FROM wallets WHERE player = 'cy'", "wallet of cy: it is missing, but an earlier check"),
        (true, "INSERT INTO tlog_leaves SELECT 21, leaf FROM tlog_leaves WHERE n = 0", "it is logged again"),
        (false, "UPDATE hand_players SET won = won + 1 WHERE ended = 1", "the result is"),
        (false, "DELETE FROM tlog_leaves WHERE n = 3", "there is a gap at leaf 3"),
    ] {
        house.owner.run(damage).await;
        ends(&house.check(&[]), is_new.into(), &[]);
        if !is_new {
            ends(&house.check(&["--full"]), 1, &[finding]);
        }
        ends(&house.check(&[]), 1, &[finding]);
        house.owner.sign(&house.honest).await;
        ends(&house.check(&[]), 1, &[finding, "once it is mended, run --full)"]);
        ends(&house.check(&["--full"]), 0, &[]);
        ends(&house.check(&[]), 0, &[]);
    }
}

#[tokio::test]
async fn only_a_check_of_all_decks_clears_the_finding_of_one() {
    let mut house = Audited::new().await;
    let path = house.folder.path().join("deck.key");
    fs::write(&path, format!("razz-dealer-key v1 {} {}\n", key(1).id(), "01".repeat(32))).expect("a key file");
    fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("private");
    let with_key = ["--full", "--key-file", path.to_str().expect("a path")];
    let swap = "UPDATE hands SET sealed = (SELECT min(sealed) FROM hands WHERE number = 1) WHERE number = 2";
    house.owner.run(swap).await;
    ends(&house.check(&with_key[1..]), 1, &["its deck cannot be read"]);
    ends(&house.check(&["--full"]), 1, &["run --full with the keys of all decks)"]);
    let [old, new] = [1, 2].map(|byte| key(byte).id().to_string().to_uppercase());
    let hide = format!("key_id = x'{new}', sealed = unhex(replace(hex(sealed), '{old}', '{new}'))");
    house.owner.run(&format!("UPDATE hands SET {hide} WHERE number = 2")).await;
    ends(&house.check(&with_key), 1, &["checked: 2 decks\n", "run --full with the keys of all decks)"]);
    house.owner.sign(&house.honest).await;
    ends(&house.check(&with_key), 0, &[]);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn a_shorter_or_rewritten_log_never_becomes_the_saved_one() {
    let (mut house, mut steps) = (Audited::new().await, history());
    let shorter = house.owner.books(&steps[..8]);
    steps[0].what = What::Deposit(player("ann"), 2_000);
    for (books, finding) in [(shorter, "it had 17 hashed leaves"), (house.owner.books(&steps), "The first 17 were")] {
        house.owner.sign(&books).await;
        for (options, finding) in [(&[][..], finding), (&["--full"], "the last check's tree")].repeat(2) {
            let ended = house.check(options);
            ends(&ended, 1, &[finding]);
            assert!(!ended.out.contains("only grew"), "{}", ended.out);
        }
    }
    house.owner.sign(&house.honest).await;
    ends(&house.check(&["--full"]), 0, &["only grew, from 17 to 21"]);
}

#[tokio::test]
async fn a_night_proves_the_largest_old_checkpoint() {
    let (house, mut steps, folder) = (Audited::new().await, history(), tempfile::tempdir().expect("a folder"));
    let keep = |books: &Books, size: usize| {
        let note = Checkpoint::sign(books.head(size), &[signer(1)]).expect("a note");
        file(folder.path(), &format!("{size}.checkpoint"), &note);
    };
    let (path, key) = (folder.path().display().to_string(), signer(1).verifier().to_string());
    let full = ["--full", "--checkpoint", &path, "--verifier-key", &key];
    for size in [3, 7, 11, 19] {
        keep(&house.honest, size);
    }
    ends(&house.check(&full[1..]), 0, &["2 checkpoints from outside, confirming 19 of", "not checked: 2 of 4 check"]);
    steps[7].what = What::Deposit(player("thief"), 300);
    keep(&house.owner.books(&steps), 20);
    ends(&house.check(&full[1..]), 1, &["the checkpoint of size 20 has the root"]);
    fs::remove_file(folder.path().join("20.checkpoint")).expect("removed");
    for options in [&full[..1], &full] {
        ends(&house.check(options), 1, &["run --full with a --checkpoint of size 20 or more)"]);
    }
    keep(&house.honest, 20);
    ends(&house.check(&full), 0, &[]);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn a_file_that_cannot_be_used_is_refused_and_left_alone() {
    let mut house = Audited::new().await;
    let whole = house.saved();
    let body = &whole[..whole.rfind("{\"sha256").expect("a checksum")];
    let is_refused = |house: &Audited, text: &str, why: &str| {
        fs::write(&house.state, text).expect("written");
        for options in [&[][..], &["--full"]] {
            ends(&house.check(options), 2, &["state file ", why, "--full"]);
            assert_eq!(house.saved(), text);
        }
    };
    for text in ["", "notes", &whole[..whole.len() / 2], body, &whole.replace("\"balance\":300", "\"balance\":301")] {
        is_refused(&house, text, "truncated, modified, or not a state file");
    }
    let older = body.replace("\"checks\":", "\"checks\":10").replace("\"stacks\"", "\"other\"");
    let sum = razz_dealer::record::Hash(Sha256::digest(&older).into());
    fs::write(&house.state, format!("{older}{{\"sha256\":\"{sum}\"}}\n")).expect("written");
    ends(&house.check(&[]), 2, &["of the checks", "add --full"]);
    ends(&house.check(&["--full"]), 0, &["only grew, from 17 to 21"]);
    fs::write(&house.state, format!("\u{feff}{}", whole.replace('\n', "\r\n"))).expect("written");
    ends(&house.check(&[]), 0, &["only grew, from 17 to 21"]);
    for option in [["--connect", "127.0.0.1:1"], ["--table", "99999999-9999-9999-9999-999999999999"]] {
        ends(&house.check(&option), 2, &["cannot be used with"]);
    }
    house.owner = Owner::of_file().await;
    let other = house.owner.books(&history());
    house.owner.write(&other, &other, &other).await;
    is_refused(&house, &whole, "the file belongs to another house");
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn a_run_that_dies_while_it_saves_leaves_the_old_file_whole() {
    let mut house = Audited::new().await;
    // Switch to Postgres, because the file size limit below would also block SQLite's writes.
    let start = std::mem::replace(&mut house.owner, Owner::of_server().await).start;
    house.owner.start = start;
    house.owner.sign(&house.honest).await;
    let (before, link) = (house.saved(), house.folder.path().join("link"));
    std::os::unix::fs::symlink(&house.state, &link).expect("a link");
    let script = "ulimit -c 0; ulimit -f 1; exec \"$0\" reconcile --database \"$1\" --state \"$2\"";
    let limited = command_of("sh", &["-c", script, &program(), &house.owner.url(), link.to_str().expect("a path")]);
    let ended = Running::spawn(limited).ended(Duration::from_mins(2));
    assert!(ended.code.is_none() || ended.err.contains("cannot be saved"), "{}{}", ended.out, ended.err);
    assert_eq!(house.saved(), before);
    ends(&house.check(&[]), 0, &["only grew, from 17 to 21"]);
}

#[tokio::test]
async fn a_run_waits_for_another_one() {
    let house = Audited::new().await;
    let other = fs::File::open(house.state.with_added_extension("lock")).expect("a lock file");
    other.lock().expect("locked");
    let mut command =
        support::command::command(&["reconcile", "--database", &house.owner.url(), "--state", house.path()]);
    let mut night = command.stderr(std::process::Stdio::piped()).spawn().expect("started");
    let mut lines = support::command::lines_in_time(night.stderr.take().expect("a pipe"));
    assert!(lines.any(|line| line.contains("waiting for another check")));
    other.unlock().expect("unlocked");
    assert!(support::command::wait(&mut night, Duration::from_mins(2)).success());
}

#[tokio::test]
async fn a_full_check_clears_the_finding_of_a_stall_in_a_released_file() {
    let mut house = Audited::new().await;
    // The released version reported early and late records with the same text, so an early record produces its finding.
    house.owner.run("UPDATE wallet_records SET stored_at = stored_at - 7000000 WHERE player = 'cy'").await;
    ends(&house.check(&["--full"]), 1, &[]);
    house.owner.run("UPDATE wallet_records SET stored_at = stored_at + 14000000 WHERE player = 'cy'").await;
    let whole = house.saved().replace("\"checks\":2", "\"checks\":1");
    let body = &whole[..whole.rfind("{\"sha256").expect("a checksum")];
    let sum = razz_dealer::record::Hash(Sha256::digest(body).into());
    fs::write(&house.state, format!("{body}{{\"sha256\":\"{sum}\"}}\n")).expect("written");
    ends(&house.check(&[]), 1, &["its time is 7 s away", "run --full"]);
    ends(&house.check(&["--full"]), 0, &["warning: wallet of cy, record 1: it was stored 7 s late"]);
    ends(&house.check(&[]), 0, &[]);
}
