//! Tests that a check fails if a deck no longer opens, or if its keys open no deck.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use razz_dealer::fairness::{DeckSecret, Seed, seal};
use razz_dealer::ledger::HandId;
use razz_dealer::record::{Hash, Micros};
use serde_json::Value;
use sha2::{Digest, Sha256};
use support::command::{RunOutput, run};
use support::test_dealer::sealing_key;

use super::checkpoints::write_file;
use super::command_and_rpc::assert_exit;
use super::state::AuditedDb;

impl AuditedDb {
    fn key_file(&self, keys: &[u8]) -> String {
        let lines = keys
            .iter()
            .map(|&key| format!("razz-dealer-key v1 {} {}", sealing_key(key).id(), format!("{key:02x}").repeat(32)));
        let path = write_file(self.folder.path(), "deck.key", &lines.collect::<Vec<_>>().join("\n"));
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("private");
        path
    }

    fn check_all_decks(&self, keys: &[u8]) -> RunOutput {
        self.check(&["--full", "--check-decks", "--key-file", &self.key_file(keys)])
    }

    /// Encrypts each of the three decks with its key. The second is at another table than the first and the third.
    async fn encrypt_decks(&mut self, keys: [u8; 3]) {
        for ((step, number, seed), key) in [(5, 1, 1), (11, 1, 2), (13, 2, 3)].into_iter().zip(keys.map(sealing_key)) {
            let hand = HandId::first_at(Micros(self.owner.start.0 + step * 1_000));
            let deck = seal(&key, [0; 24], hand.0, number, &DeckSecret::Seed(Seed::new([seed; 32])));
            let [hand, key, deck] = [&hand.0[..], &key.id().0, &deck].map(|it| self.owner.dialect().bytes_literal(it));
            self.owner.run(&format!("UPDATE hands SET key_id = {key}, sealed = {deck} WHERE hand = {hand}")).await;
        }
    }

    /// Rewrites the state file as version 0.4.0 wrote it, with only a count of each table's opened decks.
    fn downgrade_state(&self) {
        let whole = self.saved_state();
        let (header, rest) = whole[..whole.rfind("{\"sha256").expect("a checksum")].split_once('\n').expect("lines");
        let mut header: Value = header.parse().expect("JSON");
        header["razz_audit_state"].as_object_mut().expect("a header").remove("decks");

        let body = format!("{header}\n{rest}");
        let sum = Hash(Sha256::digest(&body).into());
        fs::write(&self.state, format!("{body}{{\"sha256\":\"{sum}\"}}\n")).expect("written");
    }
}

fn lost(key: u8, count: &str) -> String {
    format!(
        "key {} was not given, or the deck was overwritten. Decks with this key ID that opened in an earlier check: \
         {count} (",
        sealing_key(key).id()
    )
}

#[tokio::test]
async fn decks_that_no_longer_open_give_one_finding_for_each_key_id() {
    let mut audited = AuditedDb::new().await;
    assert_exit(&audited.check_all_decks(&[1]), 0, &[]);
    // A check without keys neither reports the decks nor forgets them.
    audited.encrypt_decks([8, 9, 1]).await;
    assert_exit(&audited.check(&["--full"]), 0, &[]);

    assert_exit(&audited.check_all_decks(&[1]), 1, &[&lost(8, "1"), &lost(9, "1"), ": 2 findings\n"]);
    assert_exit(&audited.check(&["--full"]), 1, &[": 2 findings\n"]);
    audited.encrypt_decks([9, 9, 1]).await;
    let found = audited.check_all_decks(&[1]);
    assert_exit(&found, 1, &[&lost(9, "2"), ": 1 finding\n"]);

    let id = &found.out.split_once("[id ").expect("an ID").1[..16];
    assert_exit(&audited.check(&["--acknowledge", id, "--reason", "lost"]), 0, &[]);
    assert_exit(&audited.check_all_decks(&[1]), 0, &["acknowledged findings: 1\n"]);
    // The acknowledgement does not cover another deck, even if the count stays the same.
    audited.encrypt_decks([9, 1, 9]).await;
    assert_exit(&audited.check_all_decks(&[1]), 1, &[&lost(9, "2")]);

    // After a rotation, the new key is enough.
    audited.encrypt_decks([2, 2, 2]).await;
    assert_exit(&audited.check_all_decks(&[2]), 0, &["checked: 3 decks\n"]);
}

#[tokio::test]
async fn deck_that_opens_for_the_first_time_does_not_hide_a_lost_one() {
    let mut audited = AuditedDb::new().await;
    assert_exit(&audited.check(&["--key-file", &audited.key_file(&[1])]), 0, &["checked: 1 deck\n"]);

    audited.encrypt_decks([1, 8, 9]).await;

    assert_exit(&audited.check_all_decks(&[1]), 1, &[&lost(9, "1"), ": 1 finding\n"]);
}

#[tokio::test]
async fn counts_in_a_released_state_file_reveal_lost_decks() {
    for (first_key, count) in [(1, "2"), (9, "up to 2")] {
        let mut audited = AuditedDb::new().await;
        audited.encrypt_decks([first_key, 1, 1]).await;
        for _ in 0..2 {
            assert_exit(&audited.check_all_decks(&[1]), 0, &[]);
            audited.downgrade_state();
        }

        audited.encrypt_decks([9, 1, 9]).await;

        for _ in 0..2 {
            assert_exit(&audited.check_all_decks(&[1]), 1, &[&lost(9, count), ": 1 finding\n"]);
        }
    }
}

#[tokio::test]
async fn keys_that_open_no_deck_fail_the_check() {
    let mut audited = AuditedDb::new().await;
    let error = "the deck keys opened none of the decks";
    let wrong = ["--key-file", &audited.key_file(&[2])];
    assert_exit(&run(&["reconcile", "--database", &audited.owner.url(), wrong[0], wrong[1]]), 2, &[error]);
    assert_exit(&audited.check(&wrong), 2, &[error]);
    // There is no new deck to try.
    assert_exit(&audited.check(&wrong), 0, &[]);

    assert_exit(&audited.check_all_decks(&[1]), 0, &[]);
    assert_exit(&audited.check_all_decks(&[2]), 2, &[error, &lost(1, "3")]);

    audited.owner.run("UPDATE wallets SET balance = 301 WHERE player = 'cy'").await;
    assert_exit(&audited.check_all_decks(&[2]), 1, &["the balance is 301"]);
}
