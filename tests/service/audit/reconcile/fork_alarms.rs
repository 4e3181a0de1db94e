//! Tests how `reconcile --checkpoint` treats the alarms in a log watcher's folder.

use std::fs;

use razz_dealer::internal::evidence::{Checkpoint, Head};
use razz_dealer::pb;
use support::command::{RunOutput, ServeProcess, run};
use support::database::{Cluster, url};
use support::forged_db::{ForgedDb, Operation, table_id};
use support::model::player;
use tempfile::TempDir;

use super::checkpoints::write_file;
use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, history, signer, step};
use super::service::reconcile_with_response;
use super::state::AuditedDb;
use super::warning_codes::summary_of;

/// A folder with the layout that every release of `tlog watch` writes.
struct WatcherFolder(TempDir);

impl WatcherFolder {
    /// Creates a folder with the checkpoints of `books` that have these sizes.
    fn new(books: &ForgedDb, sizes: &[usize]) -> WatcherFolder {
        let folder = tempfile::tempdir().expect("a folder");
        for &size in sizes {
            write_file(folder.path(), &format!("{size:020}.checkpoint"), &sign(books.head(size)));
        }
        WatcherFolder(folder)
    }

    fn with_alarm(self, kind: &str, notes: &[(&str, &str)]) -> WatcherFolder {
        let alarm = self.0.path().join(format!("alarms/{:020}-{kind}", 8));
        fs::create_dir_all(&alarm).expect("a folder");
        write_file(&alarm, "finding.txt", "the log has forked\n");
        for (name, note) in notes {
            write_file(&alarm, name, note);
        }
        self
    }

    /// Calls `command` with `more`, followed by the options that read this folder.
    fn pass_to(&self, more: &[&str], command: impl FnOnce(&[&str]) -> RunOutput) -> RunOutput {
        let path = self.0.path().display().to_string();
        command(&[more, &["--checkpoint", &path, "--verifier-key", &signer(1).verifier().to_string()]].concat())
    }
}

fn sign(head: Head) -> String {
    Checkpoint::sign(head, &[signer(1)]).expect("a note")
}

/// Returns books whose log differs from that of `history` from leaf 9 onwards.
fn other_branch(owner: &DbOwner) -> ForgedDb {
    let mut steps = history();
    steps[step::CYS_DEPOSIT].operation = Operation::Deposit(player("thief"), 300);
    owner.books(&steps)
}

async fn assert_only_signed_contradictions_are_findings(mut owner: DbOwner) {
    let honest = owner.books(&history());
    let other = other_branch(&owner);
    owner.write_and_sign(&honest).await;
    let matching = sign(honest.head(20));
    let forked = sign(other.head(20));
    let longer = sign(Head { size: 22, ..other.head(21) });
    let of_stranger = Checkpoint::sign(other.head(20), &[signer(2)]).expect("a note");
    let altered = matching.replace("\n20\n", "\n19\n");
    let finding = "log: the checkpoint of size 20 in a fork alarm has the root";
    let skipped = "offered.note is skipped: it belongs to a log watcher's alarm";

    // Each case has the kind of alarm, a file and its note, the number of findings, and a part of the output.
    let mut cases = vec![
        ("fork", "offered.note", forked.as_str(), 1, finding),
        ("fork", "latest.note", &forked, 1, finding),
        ("fork", "kept.note", &forked, 1, finding),
        ("fork", "offered.note", &longer, 1, "but the log has fewer leaves"),
        ("fork", "offered.note", &matching, 0, r#""fork_checkpoints":1"#),
        ("fork", "offered.note", &of_stranger, 0, "offered.note is skipped: it is not signed with this key"),
        ("fork", "offered.note", &altered, 0, "offered.note is skipped: its signature is false"),
        ("fork", "offered.note", "nonsense", 0, "offered.note is skipped"),
    ];
    for kind in ["shrunk", "erased", "unproved", "origin", "signature", "unreadable"] {
        cases.push((kind, "offered.note", &forked, 0, skipped));
    }

    for (kind, file, note, findings, words) in cases {
        let folder = WatcherFolder::new(&honest, &[8]).with_alarm(kind, &[(file, note)]);

        let ended = folder.pass_to(&["reconcile", "--database", &owner.url(), "--json"], run);

        assert_exit(&ended, findings, &[words]);
        assert_eq!(ended.out.contains(r#""type":"checkpoint""#), findings == 1, "{}", ended.out);
        let summary = summary_of(&ended);
        let counts = ["findings", "checkpoints", "leaves_covered"].map(|field| summary[field].clone());
        assert_eq!(counts, [findings, 1, 8], "{kind} {file}: {summary}");
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn only_a_signed_contradiction_in_a_fork_alarm_is_a_finding() {
    assert_only_signed_contradictions_are_findings(DbOwner::sqlite().await).await;
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn only_a_signed_contradiction_in_a_fork_alarm_is_a_finding_on_postgres() {
    assert_only_signed_contradictions_are_findings(DbOwner::postgres().await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn standby_that_lacks_the_leaves_of_an_alarm_neither_accuses_nor_passes() {
    let primary = Cluster::start();
    let database = primary.create_database().await;
    // Dropping the database waits for the standby. This order drops it while the standby still runs.
    let (standby, database) = (primary.start_standby(), database);
    let longer = sign(Head { size: 1, ..Head::default() });
    let folder = WatcherFolder::new(&ForgedDb::default(), &[0]).with_alarm("fork", &[("offered.note", &longer)]);
    let check = |server: &Cluster| {
        folder.pass_to(&["reconcile", "--database", &url(server.url(), Some("dealer"), database.name())], run)
    };

    assert_exit(&check(&primary), 1, &["but the log has fewer leaves"]);
    assert_exit(&check(&standby), 2, &["not checked: 1 checkpoint from fork alarms", ": 0 findings", "the primary"]);
}

#[tokio::test]
async fn rejected_checkpoint_does_not_confirm_a_rewritten_log() {
    let mut owner = DbOwner::sqlite().await;
    let honest = owner.books(&history());
    let offered = owner.write_and_sign(&other_branch(&owner)).await;
    let notes = [("kept.note", &*sign(honest.head(14))), ("offered.note", &offered)];
    let folder = WatcherFolder::new(&honest, &[8, 14]).with_alarm("fork", &notes);

    let ended = folder.pass_to(&["reconcile", "--database", &owner.url()], run);

    let located = "The checkpoint of size 8 matches. The first change is in leaves 8 to 13";
    assert_exit(&ended, 1, &[located, "2 checkpoints from outside, confirming 8 of 21 leaves"]);
}

#[tokio::test]
async fn folder_with_only_an_alarm_never_passes() {
    let mut owner = DbOwner::sqlite().await;
    let matching = owner.write_and_sign(&owner.books(&history())).await;
    let forked = sign(other_branch(&owner).head(21));
    let table = table_id(1).to_string();

    for (kind, note, code, words) in [
        ("fork", &forked, 1, "the checkpoint of size 21 in a fork alarm"),
        ("fork", &matching, 2, "has no checkpoint that is signed with a given verifier key, except in alarms"),
        ("shrunk", &forked, 2, "has no checkpoint that is signed with a given verifier key. Specify"),
    ] {
        let folder = WatcherFolder::new(&ForgedDb::default(), &[]).with_alarm(kind, &[("offered.note", note)]);

        for scope in [&[][..], &["--table", &table]] {
            let ended = folder.pass_to(&[&["reconcile", "--database", &owner.url()], scope].concat(), run);

            assert_exit(&ended, code, &[words]);
        }
    }
}

#[tokio::test]
async fn nightly_check_compares_old_alarms_and_only_an_ordinary_checkpoint_clears_the_finding() {
    // The state file has seen 17 leaves, so the alarm's checkpoints are older than the last check.
    let audited = AuditedDb::new().await;
    let honest = &audited.honest;
    let check = |folder: &WatcherFolder, more: &[&str]| folder.pass_to(more, |options| audited.check(options));
    let notes =
        [("kept.note", &*sign(honest.head(11))), ("offered.note", &sign(other_branch(&audited.owner).head(12)))];
    let alarmed = WatcherFolder::new(honest, &[11, 14]).with_alarm("fork", &notes);
    let finding = "the checkpoint of size 12 in a fork alarm";

    // The resume point advances in spite of the finding, which is saved only once.
    assert_exit(&check(&alarmed, &[]), 1, &[finding, "only grew, from 17 to 21 leaves", ": 1 finding\n"]);
    assert_exit(&check(&alarmed, &[]), 1, &[finding, "only grew, from 21 to 21 leaves", ": 1 finding\n"]);
    assert_exit(&check(&alarmed, &["--full"]), 1, &[finding, ": 1 finding\n"]);

    let advice = "run --full with a --checkpoint of size 14 or more";
    let small = WatcherFolder::new(honest, &[8]).with_alarm("fork", &[("offered.note", &sign(honest.head(21)))]);
    assert_exit(&audited.check(&["--full"]), 1, &[finding, advice]);
    assert_exit(&check(&small, &["--full"]), 1, &[finding, advice]);

    assert_exit(&check(&WatcherFolder::new(honest, &[21]), &["--full"]), 0, &[]);
}

#[tokio::test]
async fn finding_about_a_huge_checkpoint_clears_with_one_of_the_whole_log() {
    let audited = AuditedDb::new().await;
    let honest = &audited.honest;
    let check = |folder: &WatcherFolder| folder.pass_to(&["--full"], |options| audited.check(options));
    let huge = sign(Head { size: u64::MAX, ..honest.head(21) });

    assert_exit(&check(&WatcherFolder::new(honest, &[8]).with_alarm("fork", &[("offered.note", &huge)])), 1, &[]);

    assert_exit(&check(&WatcherFolder::new(honest, &[20])), 1, &["a --checkpoint of size 21 or more"]);
    assert_exit(&check(&WatcherFolder::new(honest, &[21])), 0, &[]);
}

#[tokio::test(flavor = "multi_thread")]
async fn service_gets_the_alarm_even_if_other_checkpoints_fill_the_request() {
    let mut owner = DbOwner::sqlite().await;
    let honest = owner.books(&history());
    owner.write_and_sign(&honest).await;
    let serve = ServeProcess::start(owner.url().trim_start_matches("sqlite:").as_ref());
    // Pad each note with a witness's signature. The 21 ordinary ones then need more than a request's 64 KiB.
    let pad = |note: String, bytes: usize| format!("{note}\u{2014} witness.example {}\n", "A".repeat(bytes));
    let other = other_branch(&owner);

    // Each case has the alarm's note, the exit code, and a part of the output.
    for (note, code, words) in [
        (pad(sign(other.head(12)), 40_000), 1, "the checkpoint of size 12 in a fork alarm"),
        (sign(honest.head(12)), 0, "checked: 1 checkpoint from fork alarms"),
        (pad(sign(other.head(12)), 60_000), 2, "not checked: 1 checkpoint from fork alarms"),
    ] {
        let folder = WatcherFolder::new(&honest, &[]).with_alarm("fork", &[("offered.note", &note)]);
        for size in 1..=21 {
            write_file(folder.0.path(), &format!("{size:020}.checkpoint"), &pad(sign(honest.head(size)), 4_000));
        }

        let ended = folder.pass_to(&["reconcile", "--connect", &serve.addr().to_string(), "--check-decks=false"], run);

        assert_exit(&ended, code, &[words, "confirming 21 of 21 leaves"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn service_that_ignores_the_alarm_does_not_pass() {
    let folder = WatcherFolder::new(&ForgedDb::default(), &[0]);
    let folder = folder.with_alarm("fork", &[("offered.note", &sign(Head { size: 1, ..Head::default() }))]);
    let path = folder.0.path().display().to_string();
    let coverage = Some(pb::ReconcileCoverage { checkpoint_count: 1, ..pb::ReconcileCoverage::default() });
    let summary = Some(pb::ReconcileSummary { coverage, ..pb::ReconcileSummary::default() });

    let options = ["--checkpoint", &path, "--verifier-key", &signer(1).verifier().to_string()];
    let ended = reconcile_with_response(pb::ReconcileResponse { summary, ..Default::default() }, &options).await;

    assert_exit(&ended, 2, &["not checked: 1 checkpoint from fork alarms", "were not compared"]);
}
