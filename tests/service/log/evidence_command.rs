//! Tests `razz-dealer evidence`, including how it handles tampered records.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::time::Duration;

use razz_dealer::internal::dealer::{HandResponse, TableRequest};
use razz_dealer::internal::keyfile::load_or_create;
use razz_dealer::internal::record::{ChainedRecord, HandRecord, Stream};
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::command::{Process, RunOutput, command_for, run};
use support::database::tamper;
use support::test_dealer::{TestDb, TestDealer, sealing_key, settings};
use support::wait::TIMEOUT;
use tokio::task::block_in_place;

use super::evidence::{as_list, parse_and_check_evidence, play_folded_hand, signer, signing_dealer, start_server};

/// An SQLite database whose dealer stopped before signing its only hand. The deck key and the log key are stored next
/// to the database.
struct StoppedDealer {
    db: TestDb,
    hand: HandResponse,
    records: Vec<ChainedRecord>,
}

impl StoppedDealer {
    async fn new() -> StoppedDealer {
        let db = TestDb::sqlite();
        let beside = |extension: &str| PathBuf::from(format!("{}.{extension}", db.url()));
        fs::write(beside("tlog-key"), signer().to_secret_text().as_bytes()).expect("written");
        fs::set_permissions(beside("tlog-key"), fs::Permissions::from_mode(0o600)).expect("private");
        let dealer = signing_dealer(&db, load_or_create(&beside("key"), &World::system()).expect("a key")).await;
        dealer.set_up_table(settings(), 3).await;
        let hand = play_folded_hand(&dealer).await;
        let records = dealer.store.hand(hand.id).await.expect("the hand").records;
        dealer.close().await;
        StoppedDealer { db, hand, records }
    }

    fn path(&self, name: &str) -> PathBuf {
        PathBuf::from(self.db.url()).with_file_name(name)
    }

    fn run_evidence(&self, out: &str, more: &[&str]) -> RunOutput {
        let out = if out == "-" { out.to_owned() } else { self.path(out).display().to_string() };
        let hand = self.hand.id.to_string();
        let url = self.db.url();
        run(&[&["evidence", &hand, "--database", &url, "--out", &out], more].concat())
    }

    fn list_openings(&self) -> String {
        let listed = run(&["openings", "--database", &self.db.url()]);
        assert_eq!(listed.code, Some(0), "{}", listed.err);
        listed.out
    }
}

const OPEN_DECK_ARGS: &[&str] = &["--open", "--reason", "complaint 17"];

/// The database may have lost entries that were signed, so a signature would give the log a second history.
#[tokio::test(flavor = "multi_thread")]
async fn evidence_command_does_not_sign_a_held_database() {
    let stopped = StoppedDealer::new().await;
    let [url, backup] = [stopped.db.url(), stopped.path("backup.db").display().to_string()];
    assert_eq!(run(&["backup", "--database", &url, "--out", &backup]).code, Some(0));
    assert_eq!(run(&["recover", "--hold", "--database", &url]).code, Some(0));
    let [hand, key] = [stopped.hand.id.to_string(), format!("{url}.tlog-key")];

    for (database, cause) in [(&url, "an operator has begun a restore"), (&backup, "is a copy")] {
        let refused = run(&["evidence", &hand, "--out", "-", "--database", database, "--tlog-key-file", &key]);

        assert_eq!((refused.code, refused.out.as_str()), (Some(3), ""), "{}", refused.err);
        assert!(refused.err.contains(cause), "{}", refused.err);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn evidence_command_signs_hand_left_unsigned_by_dealer() {
    let stopped = StoppedDealer::new().await;
    // Create an ordinary file to learn the default permissions under the current umask.
    fs::write(stopped.path("any"), "").expect("written");
    let mode = |name: &str| fs::metadata(stopped.path(name)).expect("a file").permissions().mode() & 0o777;
    let quiet = &["--deck", "--auditor", "board", "--reason", "collusion", "--quiet"];

    // Each case has the file, the options, the number of proved cards, whether it has the deck, and its permissions.
    let cases: [(&str, &[&str], usize, bool, u32); 4] = [
        ("public.json", &[], 0, false, mode("any")),
        ("player.json", &["--as-player", "p2"], 2, false, 0o600),
        ("open.json", OPEN_DECK_ARGS, 0, true, 0o600),
        ("quiet.json", quiet, 0, true, 0o600),
    ];

    for (name, options, cards, has_deck, expected_mode) in cases {
        let ended = stopped.run_evidence(name, options);
        assert_eq!((ended.code, ended.out.as_str()), (Some(0), ""), "{name}: {}", ended.err);
        let hint = format!("razz-dealer verify {} --verifier-key", stopped.path(name).display());
        assert!(ended.err.contains(&hint) && ended.err.contains(&signer().verifier().to_string()), "{}", ended.err);
        let file = parse_and_check_evidence(&fs::read_to_string(stopped.path(name)).expect("the file"), &stopped.hand);
        assert_eq!(
            (as_list(&file["cards"]).len(), file["deck"].is_object(), mode(name)),
            (cards, has_deck, expected_mode)
        );
    }
    parse_and_check_evidence(&stopped.run_evidence("-", &[]).out, &stopped.hand);

    let openings = stopped.list_openings();
    let lines: Vec<&str> = openings.lines().collect();
    let newest = format!(r#"hand 1 ({}) opened quietly by "board" (caller not checked): "collusion""#, stopped.hand.id);
    assert!(lines.len() == 2 && lines[0].ends_with(&newest) && lines[1].ends_with(r#": "complaint 17""#), "{openings}");
    stopped.db.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn evidence_of_a_period_opens_each_deck_once_and_continues_when_repeated() {
    let db = TestDb::sqlite();
    let dealer = signing_dealer(&db, sealing_key(1)).await;
    dealer.set_up_table(settings(), 3).await;
    let hands = [play_folded_hand(&dealer).await, play_folded_hand(&dealer).await];
    let third = dealer.deal().await;
    let server = start_server(&dealer).await;
    let folder = tempfile::tempdir().expect("a folder");
    let (address, out) = (server.address().to_string(), folder.path().display().to_string());
    let write = |more: &[&str]| {
        block_in_place(|| run(&[&["evidence", "--connect", &address, "--out", &out], OPEN_DECK_ARGS, more].concat()))
    };

    for selection in [&["--until", "2020-01-01"][..], &["--from", "2020-01-01", "--player", "nobody"]] {
        let empty = write(selection);
        assert!(empty.code == Some(0) && empty.out.contains("0 written"), "{}{}", empty.out, empty.err);
    }
    let early = write(&["--from", "2020-01-01"]);
    assert!(early.code == Some(3) && early.out.contains("2 written, 0 already there, 1 missing"), "{}", early.out);

    let void = TableRequest::Void { hand: third.view.number, reason: "a misdeal".into() };
    dealer.play(void).await.expect("voided");
    let again = write(&["--from", "2020-01-01"]);
    assert!(again.code == Some(0) && again.out.contains("1 written, 2 already there, 0 missing"), "{}", again.out);

    for hand in &hands {
        let path = folder.path().join(format!("{}.open.json", hand.id));
        assert!(parse_and_check_evidence(&fs::read_to_string(&path).expect("the file"), hand)["deck"].is_object());
        assert_eq!(fs::metadata(path).expect("a file").permissions().mode() & 0o777, 0o600);
    }
    let records = dealer.table_records().await;
    assert_eq!(records.iter().filter(|record| record.event.name() == "DeckOpened").count(), 3);
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_evidence_command_leaves_no_file_or_record() {
    let stopped = StoppedDealer::new().await;
    fs::write(stopped.path("old.json"), "kept").expect("written");
    let long = "x".repeat(201);

    let cases: [(&str, &[&str], &str); 8] = [
        ("old.json", OPEN_DECK_ARGS, "File exists"),
        ("no/folder.json", OPEN_DECK_ARGS, "No such file"),
        ("new.json", &["--open"], "--reason"),
        ("new.json", &["--reason", "why"], "--open"),
        ("new.json", &["--quiet"], "--open"),
        ("new.json", &["--open", "--reason", &long], "1 to 200 characters"),
        ("new.json", &["--open", "--reason", "why", "--auditor", ""], "1 to 64 characters"),
        ("new.json", &["--open", "--reason", "why", "--as-player", "cat"], "not dealt into this hand"),
    ];

    for (name, options, message) in cases {
        let ended = stopped.run_evidence(name, options);
        assert!(ended.code == Some(2) && ended.err.contains(message), "{options:?}: {}", ended.err);
    }

    // Without the log key, the hand cannot be signed yet.
    let without_key = StoppedDealer::new().await;
    let elsewhere = stopped.path("x.db.other-key").display().to_string();
    fs::rename(without_key.path("x.db.tlog-key"), &elsewhere).expect("moved");
    let ended = without_key.run_evidence("new.json", OPEN_DECK_ARGS);
    assert!(ended.code == Some(3) && ended.err.contains("--tlog-key-file"), "{}", ended.err);
    parse_and_check_evidence(&without_key.run_evidence("-", &["--tlog-key-file", &elsewhere]).out, &without_key.hand);

    for stopped in [&stopped, &without_key] {
        let names = fs::read_dir(stopped.path("")).expect("a folder").map(|entry| entry.expect("a name").file_name());
        let others: Vec<_> =
            names.filter(|name| !name.to_string_lossy().starts_with("x.db") && name != "old.json").collect();
        assert!(others.is_empty() && stopped.list_openings().is_empty(), "{others:?}");
    }
    assert_eq!(fs::read_to_string(stopped.path("old.json")).expect("the file"), "kept");
}

/// Formats `bytes` as an SQLite blob literal.
fn blob_literal(bytes: &[u8]) -> String {
    let digits: Vec<String> = bytes.iter().map(|byte| format!("{byte:02x}")).collect();
    format!("x'{}'", digits.concat())
}

/// Checks that tampered records yield no evidence (promise 5), but that `GetHandRecords` still returns them as stored.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn evidence_command_fails_on_tampered_records() {
    let stopped = StoppedDealer::new().await;
    assert_eq!(stopped.run_evidence("-", &[]).code, Some(0));
    let database = PathBuf::from(stopped.db.url());
    let original = stopped.path("original");
    fs::copy(&database, &original).expect("a copy");

    // Forge the last record, with a valid hash.
    let [.., before, last] = &stopped.records[..] else { panic!("two records") };
    let mut record = HandRecord::decode(&last.bytes).expect("a record");
    record.origin.caller = "somebody else".to_owned();
    let forged = ChainedRecord::next(&Stream::Hand(stopped.hand.id), before.tip(), record.encode());
    let hash = blob_literal(&forged.hash.0);
    let bytes = blob_literal(&forged.bytes);
    let seq = last.seq.0;
    let rehashed = format!("UPDATE hand_records SET hash = {hash}, bytes = {bytes} WHERE seq = {seq}");
    // A hand's leaf begins with the byte `E`, and has the record's hash in bytes 27 to 58.
    let of_hand = "WHERE substr(leaf, 1, 1) = x'45'";
    let leaf_too = format!(
        "{rehashed}; UPDATE tlog_leaves SET leaf = unhex(hex(substr(leaf, 1, 26)) || hex({hash}) || \
         hex(substr(leaf, 59))) {of_hand}"
    );

    let cases = [
        ("UPDATE hand_records SET bytes = x'00' WHERE seq = 2".to_owned(), "record 2"),
        ("DELETE FROM hand_records WHERE seq = 2".to_owned(), "damaged"),
        (format!("DELETE FROM hand_records WHERE seq = {seq}"), "does not match the log"),
        (rehashed, "does not match the log"),
        (format!("DELETE FROM tlog_leaves {of_hand}"), "does not match the log"),
        (leaf_too, "the log has forked"),
    ];

    for (change, message) in cases {
        fs::copy(&original, &database).expect("a copy");
        tamper(&database, &change).await;

        let ended = stopped.run_evidence("hand.json", OPEN_DECK_ARGS);
        assert!(ended.code == Some(1) && ended.err.contains(message), "{change}: {}", ended.err);
        assert!(!stopped.path("hand.json").exists() && stopped.list_openings().is_empty(), "{change}");

        // `GetHandRecords` returns what is stored.
        let dealer = TestDealer::open(&stopped.db, sealing_key(1)).await;
        let stored = dealer.store.hand(stopped.hand.id).await.expect("the hand").records;
        let mut server = start_server(&dealer).await;
        let mut returned = Vec::new();
        let mut request =
            pb::GetHandRecordsRequest { hand_id: stopped.hand.id.to_string(), page_size: 2, ..Default::default() };
        loop {
            let page = server.client.audits.get_hand_records(request.clone()).await.expect("a page").into_inner();
            assert!((1..=2).contains(&page.records.len()));
            returned
                .extend(page.records.into_iter().map(|it| (it.seq.unsigned_abs().into(), it.record_hash, it.record)));
            request.page_token = page.next_page_token;
            if request.page_token.is_empty() {
                break;
            }
        }

        let stored: Vec<_> = stored.into_iter().map(|it| (it.seq.0, it.hash.0.to_vec(), it.bytes)).collect();
        assert_eq!(returned, stored, "{change}");
        server.stop().await;
    }
}

/// The serving dealer has no log key. A second dealer signs the hand, but only after both commands have requested the
/// evidence.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn evidence_command_waits_until_hand_is_signed() {
    let db = TestDb::postgres().await;
    let dealer = signing_dealer(&db, sealing_key(1)).await;
    dealer.set_up_table(settings(), 2).await;
    let hand = play_folded_hand(&dealer).await;
    let server = start_server(&TestDealer::open(&db, sealing_key(1)).await).await;

    let id = hand.id.to_string();
    let address = server.address().to_string();
    let url = db.dealer_url();
    let start = |source: [&str; 2]| Process::start(&["evidence", &id, "--out", "-", source[0], source[1]]);
    let mut commands = [["--connect", &address], ["--database", &url]].map(start);

    tokio::time::sleep(Duration::from_secs(1)).await;
    assert!(commands.iter_mut().all(Process::is_running));

    dealer.dealer.log().catch_up().await.expect("signed");
    for command in commands {
        let ended = block_in_place(|| command.finish(TIMEOUT));
        assert_eq!(ended.code, Some(0), "{}", ended.err);
        parse_and_check_evidence(&ended.out, &hand);
    }

    server.stop().await;
    dealer.close().await;
}

/// Runs the commands from `docs/audit/investigate.md`, substituting only the test's names and address.
#[tokio::test(flavor = "multi_thread")]
async fn documented_investigation_commands_produce_verified_evidence() {
    let stopped = StoppedDealer::new().await;
    let serve = stopped.db.serve();
    let hand = stopped.hand.id.to_string();
    let page = fs::read_to_string(support::root().join("docs/audit/investigate.md")).expect("the page");
    let (steps, _) = page.split_once("## The verdict").expect("a verdict");
    let lines = steps.split("```sh\n").skip(1).flat_map(|block| block.lines().take_while(|line| *line != "```"));
    fs::copy(stopped.path("x.db.tlog-key.pub"), stopped.path("house.pub")).expect("the published key");

    let mut outputs = Vec::new();
    for line in lines {
        let line = line.replace("HAND_ID", &hand).replace("player ann", "player p1");
        let line = line.replace(" --token-file auditor.token", "");
        let is_offline = line.starts_with("razz-dealer verify ");
        let connect = if is_offline { String::new() } else { format!(" --connect {}", serve.addr()) };
        let line = line.replace("razz-dealer ", "\"$RAZZ_DEALER\" ") + &connect;

        let mut shell = command_for("sh", &["-c", &line]);
        shell.current_dir(stopped.path("")).env("RAZZ_DEALER", support::command::program());
        let ended = Process::spawn(shell).finish(TIMEOUT);
        assert_eq!(ended.code, Some(0), "{line}: {}{}", ended.out, ended.err);
        outputs.push(ended.out);
    }

    let [shown, _, actions, transfers, hands, _, verdict] = &outputs[..] else { panic!("seven commands: {outputs:?}") };
    assert!(actions.contains("The signed actions:"), "{actions}");
    assert!(shown.contains("[by ") && transfers.contains("buy_in"), "{shown}{transfers}");
    assert!(hands.contains(&hand) && verdict.contains("PROVED"), "{hands}{verdict}");
}
