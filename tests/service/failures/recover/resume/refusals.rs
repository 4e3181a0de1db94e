//! Tests that `recover --resume` keeps the room held while serving it would be unsafe.

use std::fs;

use razz_dealer::internal::evidence::{Checkpoint, Frontier, Signer};
use razz_dealer::internal::tlog::Log;
use support::command::{Process, run};
use support::kills::WriteBlocker;
use support::requests::deposit;
use support::test_dealer::TestDb;
use support::wait::TIMEOUT;

use super::room::{Contents, LOG_NAME, Room, assert_exit, finish, payment, stop, suggested_lines};

support::on_both_stores!(
    rewritten_log_is_not_signed: slow,
    hand_without_its_deck_key_is_voided_only_on_request,
    missing_unique_key_is_refused,
);

fn bytes_literal(db: &TestDb, bytes: &[u8]) -> String {
    let digits: String = bytes.iter().flat_map(|byte| format!("{byte:02x}").into_bytes()).map(char::from).collect();
    if matches!(db, TestDb::Sqlite(_)) { format!("x'{digits}'") } else { format!("'\\x{digits}'") }
}

/// Returns the SQL that replaces the last leaf and the head, so that only the checkpoint contradicts the log.
async fn rewrite_last_leaf(db: &TestDb) -> String {
    let last = Contents::read(db).await.log.head.size - 1;
    let store = db.store().await;
    let mut tree: Frontier = Log::new(store.clone(), Vec::new()).tree_at(last).await.expect("read").expect("a tree");
    store.close().await;
    tree.push(b"forged");

    let [leaf, root] = [&b"forged"[..], &tree.head().root.0].map(|bytes| bytes_literal(db, bytes));
    format!("UPDATE tlog_leaves SET leaf = {leaf} WHERE n = {last}; UPDATE tlog_head SET root = {root}")
}

async fn rewritten_log_is_not_signed(backup: &TestDb) {
    // A stored hash covers the first 256 leaves, so only a check of all leaves sees a change among them.
    let (room, dealer, mut client) = Room::with_players(backup).await;
    for _ in 0..260 {
        client.wallets.deposit(deposit(3, 1)).await.expect("a leaf");
    }
    stop(dealer, client);
    room.hold(backup);
    let head = Contents::read(backup).await.log.head;
    let rewrite = rewrite_last_leaf(backup).await;
    let signed_by_owner = |name: &str| {
        let note = Checkpoint::sign(head, &[Signer::new(name, &[7; 32]).expect("a key")]).expect("a note");
        format!("UPDATE tlog_head SET checkpoint = '{note}'")
    };
    let (forked, foreign) =
        ((1, "is not the one that was signed"), (2, "no checkpoint that these log keys have signed"));
    let forgeries = [
        (rewrite.clone(), forked),
        (format!("UPDATE tlog_leaves SET leaf = {} WHERE n = 1", bytes_literal(backup, b"forged")), forked),
        (format!("{rewrite}; UPDATE tlog_head SET checkpoint = NULL"), foreign),
        (signed_by_owner(LOG_NAME), foreign),
        (signed_by_owner(&format!("{LOG_NAME}/2027-01-31T12:00:00.000000Z")), foreign),
    ];

    for (forgery, (code, cause)) in forgeries {
        let db = room.copy(backup).await;
        db.tamper(&forgery).await;
        let before = Contents::read(&db).await;

        let refused = room.resume(&db, &[payment("Deposit", 1, 5, "in")]);

        assert_exit(&refused, code, &[cause, "razz-dealer tlog start"]);
        assert_eq!(refused.out, "", "{forgery}");
        Contents::read(&db).await.assert_unchanged(&before);
        room.assert_held(&db);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn log_that_is_rewritten_during_the_run_is_not_signed() {
    let db = TestDb::postgres().await;
    let TestDb::Postgres(fleet) = &db else { unreachable!() };
    let (room, _) = Room::with_open_hand(&db).await;
    room.hold(&db);
    let old_checkpoint = Contents::read(&db).await.log.checkpoint;
    let rewrite = rewrite_last_leaf(&db).await;
    let mut blocker = WriteBlocker::install(&fleet.database, 1).await;
    let mut command = room.resume_command(&db, &[]);
    command.env("RAZZ_DATABASE_TIMEOUT_MS", "60000");

    let mut resume = Process::spawn(command);
    blocker.wait_for(&mut resume).await.expect("the stop of play is blocked");
    db.tamper(&rewrite).await;
    blocker.unblock().await;

    assert_exit(&resume.finish(TIMEOUT), 1, &["0 of 0 requests are done", "is not the one that was signed"]);
    assert_eq!(Contents::read(&db).await.log.checkpoint, old_checkpoint);
    room.assert_held(&db);
}

#[tokio::test(flavor = "multi_thread")]
async fn forked_log_is_signed_only_after_a_person_has_accepted_it() {
    let db = TestDb::sqlite();
    let (room, _) = Room::with_open_hand(&db).await;
    room.hold(&db);
    db.tamper("UPDATE tlog_leaves SET leaf = x'00' WHERE n = 1").await;

    let refused = room.resume(&db, &[]);
    let repaired = room.run(&db, &["tlog", "start", "--repair"]);
    let resumed = room.resume(&db, &[]);

    assert_exit(&refused, 1, &["`razz-dealer tlog start --repair`"]);
    assert_exit(&repaired, 0, &["the room is held"]);
    assert_exit(&resumed, 0, &[&format!("new verifier key: {LOG_NAME}/")]);
}

#[test]
fn steps_exclude_each_other_and_the_options_for_hands() {
    let conflicts: [&[&str]; 6] = [
        &["--resume", "-", "--dry-run"],
        &["--hold", "--dry-run"],
        &["--hold", "--moved"],
        &["--moved", "--no-departures"],
        &["--hold", "--reason", "an incident"],
        &["--old", "old.db", "--no-departures", "--stop-play"],
    ];

    for options in conflicts {
        let refused = run(&[&["recover", "--database", "missing.db"], options].concat());

        assert_exit(&refused, 2, &["cannot be used with"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_log_key_needs_a_person_to_start_a_new_log() {
    let db = TestDb::sqlite();
    let (room, _) = Room::with_open_hand(&db).await;
    room.hold(&db);
    fs::remove_file(room.path("tlog.key")).expect("lost");

    let mut without_key = room.resume_command(&db, &[]);
    without_key.env_remove("RAZZ_TLOG_KEY_FILE");
    let without_key = finish(without_key);
    assert_exit(&run(&["tlog", "new-key", &room.path("tlog.key"), "--name", "test.example/second"]), 0, &[]);
    let not_started = room.resume(&db, &[]);
    assert_exit(&room.run(&db, &["tlog", "start"]), 0, &[]);
    let started = room.resume(&db, &[]);

    assert_exit(&without_key, 2, &["no log key was given"]);
    assert_exit(&not_started, 2, &["no checkpoint that these log keys have signed"]);
    assert_exit(&started, 0, &["new verifier key: test.example/second/"]);
}

async fn hand_without_its_deck_key_is_voided_only_on_request(db: &TestDb) {
    let (room, hand_id) = Room::with_open_hand(db).await;
    room.hold(db);
    fs::remove_file(room.path("deck.key")).expect("lost");
    assert_exit(&run(&["keys", "new", &room.path("deck.key")]), 0, &[]);

    let refused = room.resume(db, &[]);
    let open_hands = Contents::read(db).await.open_hands;
    let accepted = room.resume(db, &suggested_lines(&refused));

    assert_exit(&refused, 1, &["still held", "--key-file", &hand_id]);
    assert_exit(&accepted, 0, &["1 of 1 requests are done"]);
    assert_eq!((open_hands, Contents::read(db).await.open_hands), (1, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn damaged_hand_does_not_keep_the_room_held() {
    let db = TestDb::sqlite();
    let (room, hand_id) = Room::with_open_hand(&db).await;
    db.tamper("UPDATE hand_records SET bytes = x'00'").await;
    room.hold(&db);

    let resumed = room.resume(&db, &[]);

    assert_exit(&resumed, 0, &[&format!("hand {hand_id} is damaged"), "the hold has ended"]);
    let dealer = room.serve(&db);
    let refusal = dealer.client().await.dealer.get_hand(support::requests::get_hand(&hand_id, "")).await;
    assert_eq!(support::errors::reason(&refusal.expect_err("nobody can play it")), "RECORD_DAMAGED");
}

async fn missing_unique_key_is_refused(db: &TestDb) {
    let room = Room::create(db);
    room.hold(db);
    let index = if matches!(db, TestDb::Sqlite(_)) { "deposits_by_request" } else { "wallet_requests" };
    db.tamper(&format!("DROP INDEX {index}")).await;

    let refused = room.resume(db, &[payment("Deposit", 1, 5, "in")]);

    assert_exit(&refused, 2, &["the schema is not complete"]);
    assert_eq!(Contents::read(db).await.balances, [0; 3]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn unfinished_upgrade_is_refused() {
    let db = TestDb::postgres().await;
    let (room, _) = Room::with_open_hand(&db).await;
    let copy = room.copy(&db).await;
    let allow_schema = async |schema: i64| {
        let sql =
            format!("CREATE OR REPLACE FUNCTION razz_oldest_dealer() RETURNS bigint LANGUAGE sql RETURN {schema}");
        db.tamper(&sql).await;
        copy.tamper(&sql).await;
    };
    // Release 0.8.0, whose dealers ignore a hold, has schema 23.
    allow_schema(23).await;

    let refusals = [room.run(&db, &["recover", "--hold"]), room.resume(&copy, &[])];

    for refused in refusals {
        assert_exit(&refused, 2, &["razz-dealer migrate --finish"]);
    }
    allow_schema(27).await;
    assert_exit(&room.resume(&db, &[]), 2, &["not held"]);
    assert_eq!(Contents::read(&copy).await.open_hands, 1);
}
