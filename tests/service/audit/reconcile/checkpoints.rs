//! Tests `reconcile --checkpoint` through the command line.

use std::path::Path;

use razz_dealer::internal::evidence::Checkpoint;
use support::command::{RunOutput, run};
use support::forged_db::{Operation, Step};
use support::model::player;

use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, history, signer, step};

/// Writes a file, and returns its path.
pub fn write_file(folder: &Path, name: &str, content: &str) -> String {
    std::fs::write(folder.join(name), content).expect("a file");
    folder.join(name).display().to_string()
}

fn reconcile(owner: &DbOwner, more: &[&str]) -> RunOutput {
    run(&[&["reconcile", "--database", &owner.url()], more].concat())
}

fn reconcile_against(owner: &DbOwner, checkpoint: &str, more: &[&str]) -> RunOutput {
    reconcile(
        owner,
        &[&["--checkpoint", checkpoint, "--verifier-key", &signer(1).verifier().to_string()], more].concat(),
    )
}

/// Applies `forgery` and checks that it is detected. If the log is untouched, the finding identifies the record. If the
/// `forgery` edits the steps of `history`, which give 21 leaves. The output must contain `name` and `finding`.
/// log is rehashed too, only a saved checkpoint reveals the forgery.
async fn assert_forgery_detected(forgery: impl FnOnce(&mut Vec<Step>), name: &str, finding: &str) {
    let mut owner = DbOwner::sqlite().await;
    let mut steps = history();
    let folder = tempfile::tempdir().expect("a folder");
    let honest = owner.books(&steps);
    let checkpoint = write_file(folder.path(), "kept", &owner.write_and_sign(&honest).await);
    assert_exit(
        &reconcile_against(&owner, &checkpoint, &[]),
        0,
        &["checked: 1 checkpoint from outside, confirming 21 of 21 leaves\n"],
    );

    forgery(&mut steps);
    let forged = owner.books(&steps);

    owner.run(&forged.records_sql(owner.dialect())).await;
    assert_exit(&reconcile(&owner, &[]), 1, &[name, finding, ": 1 finding\n"]);

    owner.write(&forged, &forged, &forged).await;
    assert_exit(&reconcile(&owner, &[]), 0, &["no --checkpoint from outside was given\n", ": 0 findings\n"]);
    assert_exit(
        &reconcile_against(&owner, &checkpoint, &[]),
        1,
        &["log: the checkpoint ", "confirming 0 of ", ": 1 finding\n"],
    );
}

#[tokio::test]
async fn erased_last_hand_of_table_is_detected() {
    assert_forgery_detected(
        |steps| drop(steps.remove(step::HAND_AT_SECOND_TABLE)),
        "-020202020202 hand 1 (",
        "it is missing, but it is in leaf 16",
    )
    .await;
}

#[tokio::test]
async fn erased_deposit_is_detected() {
    assert_forgery_detected(
        |steps| drop(steps.remove(step::ANNS_LAST_DEPOSIT)),
        "wallet of ann, record 5: ",
        "it is missing, but it is in leaf 20",
    )
    .await;
}

#[tokio::test]
async fn erased_deck_opening_record_is_detected() {
    assert_forgery_detected(
        |steps| drop(steps.remove(step::DECK_OPENING)),
        "-010101010101, record 5: ",
        "it is missing, but it is in leaf 19",
    )
    .await;
}

#[tokio::test]
async fn changed_and_rehashed_record_is_detected() {
    let more = |steps: &mut Vec<Step>| steps[step::CYS_DEPOSIT].operation = Operation::Deposit(player("cy"), 3_000);
    assert_forgery_detected(more, "wallet of cy, record 1: ", "it differs from leaf 9 of the log").await;
}

#[tokio::test]
async fn multiple_checkpoints_help_locate_a_change_to_the_log() {
    let mut owner = DbOwner::sqlite().await;
    let mut steps = history();
    let folder = tempfile::tempdir().expect("a folder");
    let honest = owner.books(&steps);
    let path = folder.path().display().to_string();
    for size in [0, 8, 11, 14, 18] {
        let note = Checkpoint::sign(honest.head(size), &[signer(1)]).expect("a note");
        write_file(folder.path(), &format!("{size}.checkpoint"), &note);
    }
    write_file(folder.path(), "notes.txt", "Other files do not matter.");
    owner.write(&honest, &honest, &honest).await;
    let erased = "log: no checkpoint is stored, although the given checkpoints show that this log was signed";
    assert_exit(&reconcile_against(&owner, &path, &[]), 1, &[erased]);

    owner.write_and_sign(&honest).await;
    let words =
        ["5 checkpoints from outside, confirming 18 of 21 leaves\n", "not checked: 3 leaves that no checkpoint"];
    assert_exit(&reconcile_against(&owner, &path, &[]), 0, &words);

    // The deposit is leaf 9, between the checkpoints of sizes 8 and 11.
    steps[step::CYS_DEPOSIT].operation = Operation::Deposit(player("thief"), 300);
    let forged = owner.books(&steps);
    owner.write(&forged, &forged, &forged).await;
    let words =
        ["The checkpoint of size 8 matches. The first change is in leaves 8 to 10, ", "wallet of thief, record 1"];
    assert_exit(&reconcile_against(&owner, &path, &[]), 1, &words);

    // The root hash covers all tables, so `--table` reports the same finding.
    assert_exit(
        &reconcile_against(&owner, &path, &["--table", &support::forged_db::table_id(1).to_string()]),
        1,
        &words,
    );

    let output = reconcile_against(&owner, &path, &["--json"]).out;
    let lines: Vec<serde_json::Value> = output.lines().map(|line| line.parse().expect("JSON")).collect();
    let [finding, summary] = lines.as_slice() else { panic!("{lines:?}") };
    assert_eq!(finding["type"], "checkpoint");
    assert_eq!((&summary["leaves_covered"], &summary["leaves_not_covered"]), (&8.into(), &(21 - 8).into()));
    assert_eq!((&summary["findings"], &summary["decks_not_opened"]), (&1.into(), &3.into()));
}

#[tokio::test]
async fn unverifiable_checkpoint_is_an_input_error() {
    let mut owner = DbOwner::sqlite().await;
    let folder = tempfile::tempdir().expect("a folder");
    let books = owner.books(&history());
    let note = owner.write_and_sign(&books).await;

    assert_exit(
        &reconcile_against(&owner, &folder.path().display().to_string(), &[]),
        2,
        &["has no checkpoint that is signed with a given verifier key", "the *.checkpoint files"],
    );
    assert_exit(
        &reconcile_against(&owner, "missing.checkpoint", &[]),
        2,
        &["checkpoint missing.checkpoint: No such file"],
    );

    // Each case has the content of the checkpoint file, the exit code and a part of the output.
    let cases = [
        (Checkpoint::sign(books.head(21), &[signer(2)]).expect("a note"), 2, "it is not signed with this key"),
        (note.replace("\n21\n", "\n20\n"), 2, "its signature is false"),
        (String::new(), 2, "expected"),
        (format!("\u{feff}{}\r\n", note.replace('\n', "\r\n")), 0, "confirming 21 of 21"),
        (note.trim_end().to_owned(), 0, "confirming 21 of 21"),
    ];
    for (content, code, words) in cases {
        assert_exit(&reconcile_against(&owner, &write_file(folder.path(), "kept", &content), &[]), code, &[words]);
    }

    assert_exit(
        &reconcile(&owner, &["--checkpoint", &write_file(folder.path(), "kept", &note)]),
        2,
        &["needs --verifier-key"],
    );
}
