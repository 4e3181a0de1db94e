//! Tests how `recover --resume` reads and repeats the lines of its list.

use std::fs;

use razz_dealer::internal::engine::Action;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use serde_json::{Value, json};
use support::older_tables::close_with_players;
use support::requests::{ONE_HOUR, STAKES, TABLE, UNKNOWN_ID, act, create, deal, player, settings};
use support::test_dealer::{TestDb, TestDealer, sealing_key};

use super::room::{Contents, IN_WALLET, Room, STACK, assert_exit, fetch_table, payment, stop, suggested_lines};

support::on_both_stores!(
    withdrawal_that_lacks_chips_makes_only_its_player_wait: slow,
    set_level_returns_each_table_to_the_level,
);

fn leave_seat(number: i32, id: &str) -> Value {
    json!({"call": "LeaveSeat", "playerId": player(number), "tableId": TABLE, "requestId": id})
}

fn suspension(number: i32) -> Value {
    json!({"call": "SuspendPlayer", "playerId": player(number), "caseId": "fraud-17", "reason": "Collusion",
           "blockWithdrawals": true, "requestId": "freeze"})
}

/// The player sits at a closed table, which release 0.8.0 allowed.
async fn withdrawal_that_lacks_chips_makes_only_its_player_wait(db: &TestDb) {
    let (room, dealer, client) = Room::with_players(db).await;
    stop(dealer, client);
    let older_dealer = TestDealer::open(db, sealing_key(1)).await;
    close_with_players(&older_dealer.dealer, TABLE).await;
    older_dealer.store.close().await;
    room.hold(db);
    let payout = payment("Withdraw", 2, IN_WALLET + STACK + 25, "out");
    let mut lines = vec![payout, suspension(2), payment("Deposit", 3, 5, "in")];

    let seated = room.resume(db, &lines);
    lines.insert(0, leave_seat(2, "leave"));
    let short = room.resume(db, &lines);
    let unfinished = Contents::read(db).await;
    lines.splice(1..1, suggested_lines(&short));
    let corrected = room.resume(db, &lines);

    let waits = "line 2: SuspendPlayer waits for line 1";
    let seat = format!("has a seat at table {TABLE}");
    assert_exit(&seated, 1, &["line 1: Withdraw: BALANCE_TOO_LOW", &seat, waits, "1 of 3 requests", "still held"]);
    assert_exit(&short, 1, &["line 2: 25 chips are missing"]);
    assert_eq!((unfinished.checkpoint().origin(), unfinished.staff_records), (super::LOG_NAME, 0));
    assert_exit(&corrected, 0, &["5 of 5 requests are done"]);
    let end = Contents::read(db).await;
    assert_eq!((&end.balances[..], end.staff_records), (&[IN_WALLET, 0, 5][..], 1));
}

#[tokio::test(flavor = "multi_thread")]
async fn refund_waits_for_a_seizure_that_was_not_booked() {
    let db = TestDb::sqlite();
    let (room, _) = Room::with_open_hand(&db).await;
    room.hold(&db);
    let seizure = |amount| {
        json!({"call": "SeizeChips", "playerId": player(2), "caseId": "fraud-17", "reason": "Collusion",
               "amount": amount, "requestId": "seize"})
    };
    let refund = [payment("Deposit", 3, 100, "refund"), payment("Withdraw", 3, 1, "out")];

    let too_large = room.resume(&db, &[&[suspension(2), seizure(IN_WALLET + STACK + 1)], &refund[..]].concat());
    let waiting = room.resume(&db, &[&[payment("Withdraw", 2, 1, "blocked"), seizure(100)], &refund[..]].concat());

    assert_exit(&too_large, 1, &["has only 1000 chips", "victims already have those chips back"]);
    for rejected in [too_large, waiting] {
        assert_exit(&rejected, 1, &["line 3: Deposit waits for line 2", "line 4: Withdraw waits for line 2"]);
        assert_eq!(suggested_lines(&rejected), [] as [Value; 0]);
    }
    assert_eq!(Contents::read(&db).await.balances, [IN_WALLET, IN_WALLET + STACK, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_rejection_gets_its_own_advice() {
    let db = TestDb::sqlite();
    let (room, dealer, mut client) = Room::with_players(&db).await;
    let mut hand = client.dealer.deal(deal(1)).await.expect("a deal").into_inner().hand.expect("a hand");
    for action in [Action::BringIn, Action::Fold] {
        let seat = hand.turn.as_ref().expect("a turn").seat;
        hand = client.dealer.act(act(&hand, seat, action)).await.expect("legal").into_inner().hand.expect("a hand");
    }
    stop(dealer, client);
    room.hold(&db);
    let departures = [leave_seat(1, "lost-departure-1"), leave_seat(4, "lost-departure-4")];
    let others = [
        leave_seat(5, "by-hand"),
        json!({"call": "Withdraw", "playerId": "house", "amount": 5, "requestId": "rake"}),
        json!({"call": "Withdraw", "playerId": player(3), "amount": 5, "reference": "seamless", "requestId": "out"}),
        json!({"call": "PauseTournament", "tableId": UNKNOWN_ID, "reason": "A dispute", "requestId": "pause"}),
    ];

    let rejected = room.resume(&db, &[&departures[..], &others].concat());
    let corrected = room.resume(&db, &[&suggested_lines(&rejected)[..], &departures].concat());

    let advice = [
        "line 1: The hand waits for Settle",
        "line 3: LeaveSeat: NOT_SEATED",
        "line 4: Insert CollectRake",
        "line 5: Delete this payment of a seamless wallet",
        "line 6: PauseTournament: TABLE_NOT_FOUND",
        "1 of 6 requests are done",
    ];
    assert_exit(&rejected, 1, &advice);
    assert_exit(&corrected, 0, &["3 of 3 requests are done"]);
}

#[tokio::test]
async fn list_is_read_as_windows_saves_it_and_checked_before_any_write() {
    let db = TestDb::sqlite();
    let room = Room::create(&db);
    room.hold(&db);
    let resume = |text: &str, encode: fn(&str) -> Vec<u8>| {
        fs::write(room.path("saved.jsonl"), encode(text)).expect("a list");
        room.run(&db, &["recover", "--resume", &room.path("saved.jsonl")])
    };
    let valid = format!("\u{feff}{}\r\n \r\n", payment("Deposit", 1, 5000, "in"));
    let encodings: [fn(&str) -> Vec<u8>; 3] = [
        |text| text.into(),
        |text| text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        |text| text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ];

    let ambiguous = r#"{"call": "Withdraw", "playerId": "player-1", "amount": 3.000, "requestId": "out"}"#;
    let refusals = encodings.map(|encode| resume(&format!("{valid}{ambiguous}\r\n"), encode));
    let before = Contents::read(&db).await;
    let accepted = resume(&valid, encodings[1]);

    for refused in refusals {
        assert_exit(&refused, 2, &["line 3 of", "3.000 must be a whole number"]);
    }
    assert_exit(&accepted, 0, &["1 of 1 requests are done"]);
    assert_eq!((before.balances[0], Contents::read(&db).await.balances[0]), (0, 5000));
}

async fn set_level_returns_each_table_to_the_level(db: &TestDb) {
    let room = Room::create(db);
    let dealer = room.serve(db);
    let mut client = dealer.client().await;
    // Each of the five levels lasts an hour, and the fourth has just begun.
    let start_time = Some(prost_types::Timestamp { seconds: World::system().now() / 1_000_000 - 3 * 3600, nanos: 0 });
    let levels = vec![pb::Level { stakes: STAKES, duration: ONE_HOUR }; 5];
    let tournament = Some(pb::Tournament { start_time, levels, ..Default::default() });
    let cup = pb::TableSettings {
        currency: "cup".to_owned(),
        time_to_act: ONE_HOUR,
        tournament,
        ..settings(pb::RulesPreset::Club)
    };
    for table in [TABLE, UNKNOWN_ID] {
        client.tables.create_table(create(table, cup.clone())).await.expect("a table");
    }
    stop(dealer, client);
    room.hold(db);
    let level = |currency, level| json!({"call": "SetLevel", "currency": currency, "level": level, "minutesLeft": 10});

    let rejected = room.resume(db, &[level("cup", 2), level("cup", 3), level("cop", 2)]);
    let repeated = room.resume(db, &[level("cup", 2)]);

    assert_exit(&rejected, 1, &["level 3 has not begun", "\"cop\" has no open tournament", "1 of 3 requests"]);
    assert_exit(&repeated, 0, &["level 2, minutes left: 10"]);
    let dealer = room.serve(db);
    let mut client = dealer.client().await;
    for table in [TABLE, UNKNOWN_ID] {
        let level = fetch_table(&mut client, table).await.level.expect("a level");
        let left = level.time_left.expect("the time left").seconds;
        // The length of a level is rounded to seconds.
        assert!(level.number == 2 && level.paused && (599..=600).contains(&left), "{level:?}");
    }
}
