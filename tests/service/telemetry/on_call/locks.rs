//! Calls that wait for a lock of another database session.

use std::time::Duration;

use razz_dealer::internal::engine::Action;
use serde_json::json;
use sqlx::{Connection, PgConnection};
use support::requests::{TABLE, add_chips, get_hand, player, sit_out, withdraw};
use support::test_dealer::TestDb;

use super::{Room, act_in_turn};

async fn hold_lock(room: &Room, sql: &'static str) -> PgConnection {
    let mut held = PgConnection::connect(&room.db.url()).await.expect("the server");
    sqlx::raw_sql(sql).execute(&mut held).await.expect("locked");
    held
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn locked_table_without_a_clock_delays_only_the_settlement() {
    let room = Room::start(TestDb::postgres().await, &[]);
    let (mut lobby, hand) = room.deal(None).await;
    let response = lobby.dealer.act(act_in_turn(&hand, Action::BringIn)).await.expect("acted");
    let hand = response.into_inner().hand.expect("a hand");
    let held = hold_lock(&room, "BEGIN; SELECT FROM tables FOR UPDATE").await;

    let fold = act_in_turn(&hand, Action::Fold);
    let error = lobby.dealer.act(fold.clone()).await.expect_err("not settled");
    let during = lobby.dealer.get_hand(get_hand(&hand.hand_id, "")).await.expect("read").into_inner().hand;
    held.close().await.expect("released");

    assert!(error.message().contains(&format!("has locked table {TABLE}")), "{error}");
    assert_eq!(during.expect("a hand").seq, hand.seq + 1, "the fold is committed");
    let lock = format!("table {TABLE}");
    room.wait_for_line(json!({ "request_id": fold.request_id, "outcome": "OUTCOME_UNKNOWN", "lock": lock })).await;
    room.wait_for_line(json!({ "message": "hand settled", "hand_id": hand.hand_id })).await;
    lobby.dealer.act(fold).await.expect("the retry succeeds");
    room.db.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn locked_wallet_is_named_also_by_a_command_to_a_table() {
    let room = Room::start(TestDb::postgres().await, &[]);
    let (mut lobby, _) = room.deal(None).await;
    let _held = hold_lock(&room, "BEGIN; SELECT FROM wallets FOR UPDATE").await;

    let withdrawal = lobby.wallets.withdraw(withdraw(1, 5)).await.expect_err("locked");
    let top_up = lobby.tables.add_chips(add_chips(2, 5)).await.expect_err("locked");

    for (number, error) in [(1, withdrawal), (2, top_up)] {
        let lock = format!("the wallet of {}", player(number));
        assert_eq!(error.message(), format!("another database session has locked {lock}"));
        room.wait_for_line(json!({ "outcome": "DATABASE_UNAVAILABLE", "cause": "ROW_LOCKED", "lock": lock })).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn slow_and_abandoned_calls_say_where_their_time_went() {
    let room = Room::start(TestDb::postgres().await, &["--database-timeout-ms", "60000"]);
    let (mut lobby, hand) = room.deal(None).await;
    let held = hold_lock(&room, "BEGIN; LOCK hand_records IN SHARE MODE").await;
    let mut queued = tonic::Request::new(sit_out(1));
    queued.set_timeout(Duration::from_secs(1));

    let mut dealer = lobby.dealer.clone();
    let blocked = tokio::spawn(async move { dealer.act(act_in_turn(&hand, Action::BringIn)).await });
    room.serve.wait_for_log("a statement is waiting for a database lock");
    lobby.tables.sit_out(queued).await.expect_err("it waits behind the action");
    held.close().await.expect("released");
    blocked.await.expect("joined").expect("acted");

    room.wait_for_line(json!({ "message": "call abandoned", "cause": "QUEUED", "table": TABLE })).await;
    let slow = json!({ "message": "slow call", "rpc": "razz.dealer.v1.DealerService/Act", "cause": "SLOW_COMMIT" });
    assert!(room.wait_for_line(slow).await["commit_micros"].as_u64() > Some(1_000_000));
}
