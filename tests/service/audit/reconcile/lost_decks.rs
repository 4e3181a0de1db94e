//! Tests that a check fails if a deck no longer opens, if a required deck does not open, or if its keys open no deck.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use razz_dealer::internal::fairness::{DeckSecret, Seed, seal};
use razz_dealer::internal::ledger::HandId;
use razz_dealer::internal::record::{Hash, Micros};
use serde_json::Value;
use sha2::{Digest, Sha256};
use support::command::{RunOutput, ServeProcess, command, run};
use support::forged_db::table_id;
use support::test_dealer::sealing_key;

use super::checkpoints::write_file;
use super::command_and_rpc::assert_exit;
use super::owner::{history, step};
use super::service::run_with_env;
use super::state::AuditedDb;

const LENIENT: &str = "--require-all-decks=false";

impl AuditedDb {
    fn key_file(&self, keys: &[u8]) -> String {
        let lines = keys
            .iter()
            .map(|&key| format!("razz-dealer-key v1 {} {}", sealing_key(key).id(), format!("{key:02x}").repeat(32)));
        let path = write_file(self.folder.path(), "deck.key", &lines.collect::<Vec<_>>().join("\n"));
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("private");
        path
    }

    /// Runs a full check that accepts a deck that has never opened.
    fn check_all_decks(&self, keys: &[u8]) -> RunOutput {
        self.check(&["--full", LENIENT, "--key-file", &self.key_file(keys)])
    }

    /// Runs a check that requires all decks, and has only key 1.
    fn require_decks(&self, more: &[&str]) -> RunOutput {
        self.check(&[&["--key-file", &self.key_file(&[1])], more].concat())
    }

    /// Checks that `found` fails because of `count` decks with key 9, and that acknowledging this lets a check pass.
    fn acknowledge_unchecked(&self, found: &RunOutput, count: u64) {
        assert_exit(found, 1, &[&unchecked(9, count), ": 1 finding\n"]);
        let id = &found.out.split_once("[id ").expect("an ID").1[..16];
        assert_exit(&self.require_decks(&["--acknowledge", id, "--reason", "lost"]), 0, &[]);
    }

    /// Encrypts each of the three decks with its key. The second is at another table than the first and the third.
    async fn encrypt_decks(&mut self, keys: [u8; 3]) {
        // Each hand has its step in the history, its number at its table, and its seed.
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

fn unchecked(key: u8, count: u64) -> String {
    format!(
        "key {} was not given, or the deck was overwritten. Decks with this key ID that could not be checked: \
         {count} (",
        sealing_key(key).id()
    )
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
    // Each case has the key of the first deck, and the number of lost decks that the finding gives.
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
    let wrong = [LENIENT, "--key-file", &audited.key_file(&[2])];

    assert_exit(&run(&[&["reconcile", "--database", &audited.owner.url()], &wrong[..]].concat()), 2, &[error]);
    assert_exit(&audited.check(&wrong), 2, &[error]);
    // There is no new deck to try.
    assert_exit(&audited.check(&wrong), 0, &[]);

    assert_exit(&audited.check_all_decks(&[1]), 0, &[]);
    assert_exit(&audited.check_all_decks(&[2]), 2, &[error, &lost(1, "3")]);

    audited.owner.run("UPDATE wallets SET balance = 301 WHERE player = 'cy'").await;
    assert_exit(&audited.check_all_decks(&[2]), 1, &["the balance is 301"]);
}

#[tokio::test]
async fn required_deck_that_never_opened_is_a_finding() {
    let mut audited = AuditedDb::new().await;
    audited.encrypt_decks([9, 1, 9]).await;
    let [url, keys, table] = [audited.owner.url(), audited.key_file(&[1]), table_id(1).to_string()];
    let finding = unchecked(9, 2);
    // Each case has the value of the variable, more options, the exit code and a part of the output.
    let cases: [(&str, &[&str], _, &str); 8] = [
        ("", &["--key-file", &keys], 1, &finding),
        ("", &["--key-file", &keys, "--check-decks=false"], 0, "not checked: 3 decks"),
        ("1", &["--check-decks=false"], 2, "conflicts with --require-all-decks"),
        ("0", &["--key-file", &keys], 0, "not checked: 2 decks"),
        ("1", &["--key-file", &keys], 1, &finding),
        ("1", &["--key-file", &keys, "--table", &table], 1, &finding),
        ("1", &[], 2, "(RAZZ_REQUIRE_ALL_DECKS) needs the deck keys"),
        ("maybe", &[], 2, "expected 1 or 0"),
    ];

    for (value, more, code, words) in cases {
        let ended = run_with_env("RAZZ_REQUIRE_ALL_DECKS", value, &[&["reconcile", "--database", &url], more].concat());

        assert_exit(&ended, code, &[words]);
    }
}

#[tokio::test]
async fn reconcile_and_backup_use_the_key_beside_the_database() {
    let mut audited = AuditedDb::new().await;
    let url = audited.owner.url();
    let beside = format!("{}.key", url.trim_start_matches("sqlite:"));
    // Each case has the key of the first deck, the mode of the key file, an option, the exit codes of `reconcile` and
    // `backup`, and a part of both outputs.
    let cases: [(u8, Option<u32>, &[&str], _, _); 6] = [
        (9, None, &[], [0, 0], "not checked: "),
        (1, Some(0o600), &[], [0, 0], "checked: "),
        (9, Some(0o600), &[], [1, 1], LENIENT),
        (9, Some(0o600), &[LENIENT], [0, 0], "not checked: "),
        (1, Some(0o644), &[], [2, 1], "chmod 600"),
        (9, Some(0o644), &["--check-decks=false"], [0, 0], "not checked: "),
    ];

    for (number, (key, mode, more, codes, words)) in cases.into_iter().enumerate() {
        audited.encrypt_decks([key, 1, 1]).await;
        if let Some(mode) = mode {
            fs::copy(audited.key_file(&[1]), &beside).expect("copied");
            fs::set_permissions(&beside, fs::Permissions::from_mode(mode)).expect("its mode");
        }
        let copy = audited.folder.path().join(format!("{number}.db"));

        let reconciled = run(&[&["reconcile", "--database", &url], more].concat());
        let copied = run(&[&["backup", "--database", &url, "--out", copy.to_str().expect("a path")], more].concat());

        assert_exit(&reconciled, codes[0], &[words]);
        assert_exit(&copied, codes[1], &[words]);
        assert!(copy.exists(), "case {number}");
    }
}

#[tokio::test]
async fn reconcile_and_backup_use_the_keys_of_the_rooms_configuration_file() {
    let mut audited = AuditedDb::new().await;
    let (url, key_file) = (audited.owner.url(), audited.key_file(&[1]));
    let config = Path::new(url.trim_start_matches("sqlite:")).with_file_name("razz.toml");
    // Each case has the key of the first deck, the file's database, the exit code, and a part of both outputs.
    let cases = [(1, &*url, 0, "\nchecked: "), (9, &url, 1, LENIENT), (9, "sqlite:other.db", 0, "not checked: ")];

    for (number, (key, database, code, words)) in cases.into_iter().enumerate() {
        audited.encrypt_decks([key, 1, 1]).await;
        fs::write(&config, format!("database = '{database}'\nkey-file = ['{key_file}']\n")).expect("written");
        let copy = audited.folder.path().join(format!("{number}.db"));

        let reconciled = run(&["reconcile", "--database", &url]);
        let copied = run(&["backup", "--database", &url, "--out", copy.to_str().expect("a path")]);

        assert_exit(&reconciled, code, &[words]);
        assert_exit(&copied, code, &[words]);
    }
}

#[tokio::test]
async fn required_deck_that_a_service_cannot_open_is_a_finding() {
    for (key, code, words) in [(1, 0, "\nchecked: 3 decks"), (9, 1, "database: 1 deck could not be checked")] {
        let mut audited = AuditedDb::new().await;
        audited.encrypt_decks([key, 1, 1]).await;
        let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--log-json"]);
        serve.args(["--database", &audited.owner.url(), "--key-file", &audited.key_file(&[1])]);
        let serve = ServeProcess::spawn(serve);

        let ended = run(&["reconcile", "--connect", &serve.addr().to_string()]);

        assert_exit(&ended, code, &[words, &format!("chips: {code} finding")]);
    }
}

#[tokio::test]
async fn full_check_keeps_the_acknowledgements_of_several_nights() {
    let mut audited = AuditedDb::new().await;
    fs::remove_file(&audited.state).expect("removed");
    let two_hands = audited.owner.books(&history()[..=step::HAND_AT_SECOND_TABLE]);
    let three_hands = audited.owner.books(&history());

    for (books, options, new_decks) in [(two_hands, &["--full"][..], 2), (three_hands, &[], 1)] {
        audited.owner.write_and_sign(&books).await;
        audited.encrypt_decks([9, 9, 9]).await;
        audited.acknowledge_unchecked(&audited.require_decks(options), new_decks);
    }

    assert_exit(&audited.require_decks(&["--full"]), 0, &["acknowledged findings: 2\n"]);
}

#[tokio::test]
async fn acknowledgement_of_unchecked_decks_covers_no_other_deck() {
    let mut audited = AuditedDb::new().await;
    audited.encrypt_decks([1, 1, 9]).await;
    audited.acknowledge_unchecked(&audited.require_decks(&[]), 1);

    audited.encrypt_decks([9, 1, 9]).await;

    assert_exit(&audited.require_decks(&["--full"]), 1, &[&unchecked(9, 2), ": 1 finding\n"]);
}

#[tokio::test]
async fn finding_about_an_unchecked_deck_stays_until_the_deck_opens() {
    let mut audited = AuditedDb::new().await;
    audited.encrypt_decks([1, 1, 9]).await;

    assert_exit(&audited.require_decks(&[]), 1, &[&unchecked(9, 1)]);

    assert_exit(&audited.require_decks(&[]), 1, &[&unchecked(9, 1)]);
    assert_exit(&audited.check_all_decks(&[1]), 1, &[&unchecked(9, 1)]);
    assert_exit(&audited.check_all_decks(&[1, 9]), 0, &[]);
}
