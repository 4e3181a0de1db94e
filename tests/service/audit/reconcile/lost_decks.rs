//! Tests that a check fails if a deck no longer opens, if a required deck does not open, or if its keys open no deck.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use razz_dealer::internal::engine::TableCommand;
use razz_dealer::internal::fairness::{DeckSecret, Seed, seal};
use razz_dealer::internal::ledger::HandId;
use razz_dealer::internal::record::{Hash, Micros};
use serde_json::Value;
use sha2::{Digest, Sha256};
use support::command::{RunOutput, ServeProcess, command, run};
use support::forged_db::{Operation, Step, table_id};
use support::model::{chips, player};
use support::test_dealer::sealing_key;

use super::checkpoints::write_file;
use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, FIXED_START, add_chips, history, step};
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
        for (hand, key) in [(5, 1, 1), (11, 1, 2), (13, 2, 3)].into_iter().zip(keys) {
            self.encrypt_deck(hand, key).await;
        }
    }

    async fn encrypt_deck(&mut self, (step, number, seed): (i64, u64, u8), key: u8) {
        let key = sealing_key(key);
        let hand = HandId::first_at(Micros(self.owner.start.0 + step * 1_000));
        let deck = seal(&key, [0; 24], hand.0, number, &DeckSecret::Seed(Seed::new([seed; 32])));
        let [hand, key, deck] = [&hand.0[..], &key.id().0, &deck].map(|it| self.owner.dialect().bytes_literal(it));
        self.owner.run(&format!("UPDATE hands SET key_id = {key}, sealed = {deck} WHERE hand = {hand}")).await;
    }

    /// Rewrites the state file as version 0.4.0 wrote it, with only a count of each table's opened decks.
    fn downgrade_state(&self) {
        self.edit_state(|body| {
            let (header, rest) = body.split_once('\n').expect("lines");
            let mut header: Value = header.parse().expect("JSON");
            header["razz_audit_state"].as_object_mut().expect("a header").remove("decks");
            format!("{header}\n{rest}")
        });
    }

    /// Changes the lines of the state file, and writes their new checksum.
    fn edit_state(&self, edit: impl FnOnce(&str) -> String) {
        let whole = self.saved_state();
        let body = edit(&whole[..whole.rfind("{\"sha256").expect("a checksum")]);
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
#[ignore = "needs an optimised build: tests/run"]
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
#[ignore = "needs an optimised build: tests/run"]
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
#[ignore = "needs an optimised build: tests/run"]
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
#[ignore = "needs an optimised build: tests/run"]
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
#[ignore = "needs an optimised build: tests/run"]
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
#[ignore = "needs an optimised build: tests/run"]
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

/// The hash in the text of a finding, and the hash of its acknowledgement, as a release saves them for the database of
/// [`AuditedDb::with_three_lost_decks`].
#[derive(Clone, Copy)]
struct ReleasedHashes {
    text: &'static str,
    acknowledgement: &'static str,
}

/// Release 0.8.0 always saves these, and 0.9.0 does if one job replays all three tables.
const HASHES_BY_TABLE: ReleasedHashes = ReleasedHashes {
    text: "c48dbee5206c20d632005a8c3078a460",
    acknowledgement: "2ae63924d0064e29420697820d2bfd7b089c9b91a83e94dec222bed773bbd505",
};

/// Release 0.9.0 saves these if table 2 is busy, because tables 3 and 4 then share a job without table 1.
const HASHES_BY_JOB: ReleasedHashes = ReleasedHashes {
    text: "38f1822380049e7176c1cc6d6f26a81d",
    acknowledgement: "4a8f828c043e2534175ad3b4860e97965037d6cd31451f1a099da6983ca018db",
};

/// Returns a history with one hand at each of the tables 1, 3, 4 and 5. Each of `busy_tables` then gets so many
/// records that it needs a job of its own, which separates its neighbours.
fn history_of_four_hands(busy_tables: &[u8]) -> Vec<Step> {
    let sit = |table, name| {
        Operation::Change(table, TableCommand::TakeSeat { seat: None, player: player(name), chips: chips(200) })
    };

    let mut steps = vec![Operation::Deposit(player("ann"), 10_000), Operation::Deposit(player("bob"), 10_000)];
    for table in [1, 3, 4, 5] {
        let hand = Operation::Hand { table, seed: table, calls: 1 };
        steps.extend([Operation::Create(table), sit(table, "ann"), sit(table, "bob"), hand]);
    }
    for &table in busy_tables {
        steps.extend([Operation::Create(table), sit(table, "ann")]);
        steps.extend(std::iter::repeat_n(Operation::Change(table, add_chips("ann", 1)), 500));
    }
    (0..).zip(steps).map(|(id, operation)| Step { id, operation }).collect()
}

impl AuditedDb {
    /// Returns a database that has lost the decks of tables 1, 3 and 4, and a state file that acknowledges the loss.
    async fn with_three_lost_decks(busy_tables: &[u8]) -> AuditedDb {
        let mut owner = DbOwner::sqlite().await;
        owner.start = FIXED_START;
        let honest = owner.books(&history_of_four_hands(busy_tables));
        owner.write_and_sign(&honest).await;
        let folder = tempfile::tempdir().expect("a folder");
        let mut audited = AuditedDb { owner, honest, state: folder.path().join("audit.state"), folder };

        assert_exit(&audited.check_all_decks(&[1]), 0, &[]);
        audited.lose_three_decks().await;
        let found = audited.check_all_decks(&[1]);
        let id = &found.out.split_once("[id ").expect("an ID").1[..16];
        assert_exit(&audited.check(&["--acknowledge", id, "--reason", "lost"]), 0, &[]);
        audited
    }

    async fn lose_three_decks(&mut self) {
        for hand in [(5, 1, 1), (9, 1, 3), (13, 1, 4)] {
            self.encrypt_deck(hand, 9).await;
        }
    }

    /// Replaces the hashes of the state file's only finding.
    fn save_hashes(&self, released: ReleasedHashes) {
        self.edit_state(|body| {
            let line = body.lines().find(|line| line.starts_with("{\"finding\"")).expect("a finding");
            let text = &line.split_once("(hash ").expect("a hash").1[..32];
            let acknowledgement = &line.split_once("\"hash\":\"").expect("an acknowledgement").1[..64];
            body.replace(text, released.text).replace(acknowledgement, released.acknowledgement)
        });
    }

    /// Runs a full check, and returns the numbers of failing and of acknowledged findings.
    fn count_findings(&self) -> (u64, u64) {
        let ended = self.check(&["--full", "--json", LENIENT, "--key-file", &self.key_file(&[1])]);
        let summary: Value = ended.out.lines().last().expect("a summary").parse().expect("JSON");
        let count = |name| summary[name].as_u64().expect("a count");
        (count("findings"), count("acknowledged_count"))
    }
}

#[tokio::test]
async fn acknowledgement_of_lost_decks_survives_a_new_table() {
    let mut audited = AuditedDb::with_three_lost_decks(&[]).await;

    audited.owner.write_and_sign(&audited.owner.books(&history_of_four_hands(&[2]))).await;
    audited.lose_three_decks().await;

    assert_eq!(audited.count_findings(), (0, 1));
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn released_acknowledgements_of_lost_decks_still_apply() {
    for released in [HASHES_BY_TABLE, HASHES_BY_JOB] {
        let audited = AuditedDb::with_three_lost_decks(&[2]).await;
        audited.save_hashes(released);

        let counts = audited.count_findings();

        assert_eq!(counts, (0, 1), "{}", released.text);
        // The saved hashes no longer depend on the jobs, so later tables cannot change them.
        let state = audited.saved_state();
        assert!(state.contains(HASHES_BY_TABLE.text) && state.contains(HASHES_BY_TABLE.acknowledgement), "{state}");
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn released_acknowledgement_does_not_cover_a_change() {
    let changes = [
        // The hash in the finding's text covers every deck, and the acknowledgement also covers the first hand's rows.
        "UPDATE hands SET sealed = (SELECT sealed FROM hands ORDER BY hand LIMIT 1) WHERE hex(table_id) LIKE '04%'",
        "UPDATE hand_records SET stored_at = stored_at + 1 WHERE hand = (SELECT min(hand) FROM hands)",
    ];

    for change in changes {
        let mut audited = AuditedDb::with_three_lost_decks(&[2]).await;
        audited.save_hashes(HASHES_BY_JOB);

        audited.owner.run(change).await;

        assert_eq!(audited.count_findings().1, 0, "{change}");
    }
}
