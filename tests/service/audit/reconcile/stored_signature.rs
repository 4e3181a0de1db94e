//! Tests that `reconcile --verifier-key` verifies the checkpoint that is stored in the database.

use razz_dealer::internal::evidence::{Checkpoint, Signer};
use support::command::run;

use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, history, signer};
use super::service::run_with_env;
use super::state::AuditedDb;
use super::warning_codes::summary_of;

const FINDING: &str = "log: the stored checkpoint has a false signature of the key house.example/log+";

async fn store_checkpoint(owner: &mut DbOwner, note: &str) {
    owner.run(&format!("UPDATE tlog_head SET checkpoint = '{note}'")).await;
}

/// Changes one base64 digit in the note's last signature line. The first five digits belong to the key's ID.
fn alter_digit(note: &str, position: usize) -> String {
    let at = note.rfind(' ').expect("a signature") + 1 + position;
    let digit = if note[at..].starts_with('A') { "B" } else { "A" };
    [&note[..at], digit, &note[at + 1..]].concat()
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn altered_signature_is_a_finding_and_an_unknown_key_is_a_warning() {
    let mut owner = DbOwner::sqlite().await;
    let books = owner.books(&history());
    let note = owner.write_and_sign(&books).await;
    let sign = |signers: &[Signer]| Checkpoint::sign(books.head(21), signers).expect("a note");
    let key = signer(1).verifier().to_string();

    // Each case has the stored checkpoint, and the numbers of findings and warnings.
    for (stored, findings, warnings) in [
        (note.clone(), 0, 0),
        (sign(&[signer(2), signer(1)]), 0, 0),
        (sign(&[signer(2)]), 0, 1),
        (sign(&[Signer::new("house.example/new", &[1; 32]).expect("a key")]), 0, 1),
        (alter_digit(&note, 20), 1, 0),
        (alter_digit(&note, 0), 1, 0),
        (note.replacen("house", "mouse", 1), 1, 0),
        (note.replace(" house", " mouse"), 1, 0),
        (note.replace("house", "mouse"), 1, 0),
    ] {
        store_checkpoint(&mut owner, &stored).await;

        let ended = run(&["reconcile", "--database", &owner.url(), "--verifier-key", &key, "--json"]);

        assert_exit(&ended, findings, &[]);
        assert_eq!(ended.out.contains(FINDING), findings == 1, "{stored}: {}", ended.out);
        assert_eq!(summary_of(&ended)["warning_counts"]["checkpoint_key_unknown"], warnings, "{stored}");
    }
}

#[tokio::test]
async fn unusable_verifier_key_does_not_stop_a_check_without_checkpoints() {
    let owner = DbOwner::sqlite().await;

    let ended = run_with_env("RAZZ_VERIFIER_KEY", "missing.pub", &["reconcile", "--database", &owner.url()]);

    assert_exit(&ended, 0, &["the signature of the stored checkpoint will not be checked"]);
}

#[tokio::test]
async fn only_a_check_with_verifier_keys_clears_a_false_signature() {
    let mut audited = AuditedDb::new().await;
    let note = Checkpoint::sign(audited.honest.head(21), &[signer(1)]).expect("a note");
    let key = signer(1).verifier().to_string();
    store_checkpoint(&mut audited.owner, &alter_digit(&note, 20)).await;

    assert_exit(&audited.check(&["--verifier-key", &key]), 1, &[FINDING]);
    assert_exit(&audited.check(&["--full"]), 1, &[FINDING, "run --full with --verifier-key)"]);

    store_checkpoint(&mut audited.owner, &note).await;
    assert_exit(&audited.check(&["--full", "--verifier-key", &key]), 0, &[]);
}
