//! Tests what keeps `recover` from finishing for a time: a lock, a missing deck key, or a clock that is behind. It must
//! say so, and finish when it runs again without the obstacle.

use std::fs;

use razz_dealer::internal::engine::Action;
use razz_dealer::pb;
use sqlx::{Connection, PgConnection};
use support::requests::{act, deal, update};
use support::test_dealer::TestDb;

use super::room::{Contents, IN_WALLET, Room, assert_exit, finish, payment, stop};

/// Leaves a hand that is played out and due, at a table that opens its decks.
async fn room_with_due_hand(db: &TestDb) -> Room {
    let (room, dealer, mut client) = Room::with_players(db).await;
    let settle_after = Some(prost_types::Duration { seconds: 0, nanos: 1_000_000 });
    let settings = pb::TableSettings { settle_after, open_decks: true, ..Default::default() };
    client.tables.update_table(update(settings, &["settle_after", "open_decks"])).await.expect("updated");
    stop(dealer, client);

    let mut server = room.serve_without_jobs(db).await;
    let hands = &mut server.client.dealer;
    let mut hand = hands.deal(deal(1)).await.expect("a deal").into_inner().hand.expect("a hand");
    for action in [Action::BringIn, Action::Fold] {
        let seat = hand.turn.as_ref().expect("a turn").seat;
        hand = hands.act(act(&hand, seat, action)).await.expect("legal").into_inner().hand.expect("a hand");
    }
    server.stop().await;
    room
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn locked_row_keeps_the_room_held_until_the_next_run() {
    // Each case has the locked rows, whether the hand is played out, and the message.
    let cases = [
        ("tables", false, "cannot be voided: its table is busy"),
        ("tables", true, "1 could not be settled, because their tables were busy"),
        ("wallets", false, "it is safe to try again: line 1"),
    ];

    for (rows, is_played_out, message) in cases {
        let db = TestDb::postgres().await;
        let room = if is_played_out { room_with_due_hand(&db).await } else { Room::with_open_hand(&db).await.0 };
        room.hold(&db);
        let lines = [payment("Deposit", 1, 5, "in")];
        let mut session = PgConnection::connect(&db.url()).await.expect("the server");
        let lock = sqlx::AssertSqlSafe(format!("BEGIN; SELECT FROM {rows} FOR UPDATE"));
        sqlx::raw_sql(lock).execute(&mut session).await.expect("locked");

        let blocked = room.resume(&db, &lines);
        session.close().await.expect("unlocked");

        assert_exit(&blocked, 3, &[message, "the room is still held"]);
        room.assert_held(&db);
        assert_exit(&room.resume(&db, &lines), 0, &["1 of 1 requests are done"]);
        let end = Contents::read(&db).await;
        assert_eq!((end.balances[0], end.open_hands), (IN_WALLET + 5, 0), "{message}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn hand_that_must_open_its_deck_is_settled_only_with_its_key() {
    let db = TestDb::sqlite();
    let room = room_with_due_hand(&db).await;
    let mut without_key = room.command(&db, &["recover"]);
    without_key.env_remove("RAZZ_KEY_FILE");

    let without_key = finish(without_key);
    let with_key = room.run(&db, &["recover"]);

    assert_exit(&without_key, 1, &["the key of its deck is missing", "1 must open their decks", "0 settled"]);
    assert_exit(&with_key, 0, &["1 settled"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn hand_from_the_future_shows_that_the_clock_is_behind() {
    let db = TestDb::postgres().await;
    let (room, _) = Room::with_open_hand(&db).await;
    crate::failures::recover::clock::shift_database_clock(&db, "-1 hour").await;

    let too_early = room.run(&db, &["recover", "--void-dealt-before", "now"]);
    let late_enough = room.run(&db, &["recover", "--void-dealt-before", "2200-01-01T00:00:00Z"]);

    assert_exit(&too_early, 1, &["1 of them were dealt in the future, so the clock is behind", "0 voided"]);
    assert_exit(&late_enough, 0, &["1 voided"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn move_warns_that_it_was_checked_without_a_damaged_witness() {
    let db = TestDb::sqlite();
    let (room, _) = Room::with_open_hand(&db).await;
    let warning = "the witness file is damaged or unreadable";

    let intact = room.run(&db, &["recover", "--moved"]);
    let witness = fs::read(room.path("tlog.key.witness")).expect("a witness");
    fs::write(room.path("tlog.key.witness"), &witness[..witness.len() / 2]).expect("cut");
    let damaged = room.run(&db, &["recover", "--moved"]);

    assert!(intact.code == Some(0) && !intact.err.contains(warning), "{}", intact.err);
    assert_exit(&damaged, 0, &[warning]);
}
