//! Rejected and failed calls, floods of them, and expired clocks.

use std::time::Duration;

use razz_dealer::internal::engine::Action;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use serde_json::json;
use support::requests::{TABLE, deposit, get_hand, get_table, player, void, withdraw};
use support::test_dealer::TestDb;
use support::wait::eventually;

use super::{Room, act_in_turn};

const TRACE: &str = "0af7651916cd43dd8448eb211c80319c";

#[tokio::test(flavor = "multi_thread")]
async fn stale_action_is_logged_with_its_ids_but_without_the_action() {
    let room = Room::start(TestDb::sqlite(), &[]);
    let (mut lobby, hand) = room.deal(None).await;
    let stale = pb::ActRequest { expected_seq: 7, ..act_in_turn(&hand, Action::Complete) };
    let mut request = tonic::Request::new(stale.clone());
    request.metadata_mut().insert("traceparent", format!("00-{TRACE}-b7ad6b7169203331-00").parse().expect("a value"));

    lobby.dealer.act(request).await.expect_err("stale");

    let line = json!({
        "message": "command rejected", "rpc": "razz.dealer.v1.DealerService/Act", "outcome": "HAND_CHANGED",
        "cause": null, "caller": "lobby", "peer": null, "player": stale.player_id, "request_id": stale.request_id,
        "table": TABLE, "hand": 1, "hand_id": hand.hand_id, "expected_seq": 7, "seq": 1, "trace_id": TRACE,
    });
    let line = room.wait_for_line(line).await;
    assert!(!line.to_string().to_lowercase().contains("complete"), "{line}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn pause_time_out_and_late_action_are_each_explained() {
    let room = Room::start(TestDb::sqlite(), &[]);
    let (mut lobby, hand) = room.deal(Some(2_000)).await;
    let late = act_in_turn(&hand, Action::Complete);
    let player = late.player_id.clone();

    room.serve.signal("STOP");
    tokio::time::sleep(Duration::from_millis(3_500)).await;
    room.serve.signal("CONT");
    room.wait_for_line(json!({ "message": "player timed out", "player": player, "hand_id": hand.hand_id })).await;
    lobby.dealer.act(late).await.expect_err("too late");

    room.wait_for_line(json!({ "message": "clock restarted", "cause": "DEALER_PAUSED", "player": player })).await;
    room.wait_for_line(json!({ "message": "command rejected", "cause": "AFTER_TIME_OUT", "player": player })).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn timely_action_after_a_missed_turn_is_not_called_late() {
    let room = Room::start(TestDb::sqlite(), &[]);
    let (mut lobby, first) = room.deal(Some(3_000)).await;
    let player = act_in_turn(&first, Action::BringIn).player_id;
    room.wait_for_line(json!({ "message": "player timed out", "player": player })).await;
    let mut read_hand = lobby.clone();
    let mut read_hand = async || {
        let response = read_hand.dealer.get_hand(get_hand(&first.hand_id, "")).await.expect("the hand");
        response.into_inner().hand.expect("a hand")
    };
    let after_time_out = read_hand().await;
    lobby.dealer.act(act_in_turn(&after_time_out, Action::Complete)).await.expect("a raise");
    let hand = read_hand().await;

    // It is her turn again. The first action is illegal, and the second has missed her opponent's action.
    let illegal = act_in_turn(&hand, Action::Check);
    let stale = pb::ActRequest { expected_seq: after_time_out.seq, ..act_in_turn(&hand, Action::Call) };
    for request in [illegal, stale] {
        let line = json!({ "request_id": request.request_id, "player": player });
        lobby.dealer.act(request).await.expect_err("rejected");

        assert_ne!(room.wait_for_line(line).await["cause"], "AFTER_TIME_OUT");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn denied_calls_name_their_caller() {
    let room = Room::start(TestDb::sqlite(), &["--player-rate", "1"]);
    let mut ann = room.client(&[Role::Player], "ann").await;

    ann.wallets.deposit(deposit(1, 5)).await.expect_err("no cashier");
    for _ in 0..50 {
        ann.tables.get_table(get_table(TABLE)).await.expect_err("no table, or too many calls");
    }

    room.wait_for_line(json!({ "message": "call denied", "cause": "ROLE_MISSING", "caller": "ann" })).await;
    room.wait_for_line(json!({ "message": "call denied", "outcome": "RATE_LIMITED", "player": "ann" })).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn callers_text_is_escaped_or_left_out() {
    let room = Room::start(TestDb::sqlite(), &[]);
    let name = "a\"}\u{202e}\u{2028}";
    let mut cashier = room.client(&[Role::Cashier], name).await;
    let reference = "SECRET reference".to_owned();

    for request in [
        pb::WithdrawRequest { player_id: "SECRET\n\u{1b}[2J".to_owned(), ..withdraw(1, 5) },
        pb::WithdrawRequest { request_id: "SECRET\n\u{9b}2J".to_owned(), ..withdraw(1, 5) },
        pb::WithdrawRequest { reference, ..withdraw(1, 5) },
    ] {
        cashier.wallets.withdraw(request).await.expect_err("invalid, or not covered");
    }

    room.wait_for_line(json!({ "outcome": "BALANCE_TOO_LOW", "caller": name, "player": player(1) })).await;
    let invalid = room.lines(&json!({ "outcome": "FIELD_INVALID" }));
    assert_eq!(invalid.iter().map(|line| &line["field"]).collect::<Vec<_>>(), ["player_id", "request_id"]);
    let log = room.serve.log();
    assert!(!log.contains("SECRET") && !log.contains(['\u{202e}', '\u{2028}']), "{log}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn flood_is_counted_and_hides_no_other_caller() {
    const READS: u64 = 300;
    let room = Room::start(TestDb::postgres().await, &[]);
    let (mut lobby, hand) = room.deal(None).await;
    let mut staff = room.client(&[Role::Operator], "staff").await;
    staff.dealer.void_hand(void(&hand.hand_id, "a test")).await.expect("voided");
    // The dealer caches only a table's latest hand.
    lobby.dealer.deal(support::requests::deal(2)).await.expect("dealt");
    room.db.tamper(&format!("UPDATE hand_records SET bytes = 'damaged' WHERE hand = '{}'", hand.hand_id)).await;

    for _ in 0..READS {
        lobby.dealer.get_hand(get_hand(&hand.hand_id, "")).await.expect_err("damaged");
    }
    staff.dealer.get_hand(get_hand(&hand.hand_id, "")).await.expect_err("damaged");
    room.serve.signal("TERM");

    room.wait_for_line(json!({ "message": "call failed", "caller": "staff", "hand_id": hand.hand_id })).await;
    let flood = json!({ "outcome": "RECORD_DAMAGED", "caller": "lobby" });
    let count = || room.lines(&flood).iter().map(|line| line["left_out"].as_u64().unwrap_or(1)).sum::<u64>();
    eventually("a line or a count for each read", async || count() == READS).await;
    let errors = room.lines(&json!({ "reason": "ERROR_REASON_RECORD_DAMAGED", "level": "ERROR" })).len();
    // Each ten seconds have five warnings, a count and an error, so this allows for a minute.
    assert!(errors > 0 && errors + room.lines(&flood).len() <= 6 * 7, "{}", room.serve.log());
}
