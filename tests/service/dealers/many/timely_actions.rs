//! A player who acts before the deadline is not timed out, whatever the action has to wait for (R40).

use std::assert_matches;
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::dealer::{Dealer, DealerError, Decks, HandResponse, Limits, TableRequest};
use razz_dealer::internal::engine::{
    Action, Clock, Event, HouseRules, LosingHands, Settings, Status, TableCommand, Viewer,
};
use razz_dealer::internal::world::World;
use sqlx::{Connection, PgConnection};
use support::faults::{Fault, FaultyStore};
use support::test_dealer::{
    HOUR_MS, TABLE, TestDb, TestDealer, act, chips, context, context_with_id, player, sealing_key, seat, settings,
};
use support::wait::eventually;
use support::wallet_of;
use tokio::time::sleep;

/// A turn that is shorter than the time for which a commit waits for a locked row.
const SHORT_TURN_MS: u32 = 2_900;

fn with_clock(time_to_act_ms: u32, time_bank_ms: u32) -> Settings {
    let rules = HouseRules { losing_hands: LosingHands::Shown, ..settings().rules };
    Settings { rules, settle_after_ms: 0, clock: Clock { time_to_act_ms, time_bank_ms, reconnect_ms: 0 }, ..settings() }
}

fn action_request(hand: &HandResponse, action: Action) -> TableRequest {
    act(hand, hand.view.legal.seat.expect("a turn"), action)
}

async fn first_hand_events(dealer: &TestDealer) -> Vec<Event> {
    dealer.hand_records(1).await.into_iter().flat_map(|record| record.events).collect()
}

/// Calls while the table's row is locked, and checks that the player is not timed out. Both players have 11 chips, so
/// calling the completion is all-in and ends the hand.
async fn call_while_the_table_is_locked(time_to_act_ms: u32, at_another_dealer: bool) {
    let db = TestDb::postgres().await;
    let test_dealer = TestDealer::open(&db, sealing_key(1)).await;
    let other = TestDealer::open(&db, sealing_key(1)).await;
    test_dealer.set_up_table(with_clock(time_to_act_ms, 0), 0).await;
    for number in 1..=2 {
        test_dealer.dealer.deposit(wallet_of(&player(number)), chips(11), &context()).await.expect("a deposit");
        let take = TableCommand::TakeSeat { seat: Some(seat(number)), player: player(number), chips: chips(11) };
        test_dealer.change(take).await.expect("a seat");
    }

    let mut held = PgConnection::connect(&db.url()).await.expect("the server");
    let clock = tokio::spawn(Arc::clone(&test_dealer.dealer).run_clock());
    let dealt = test_dealer.deal().await;
    sqlx::raw_sql("BEGIN; SELECT FROM tables FOR UPDATE").execute(&mut held).await.expect("locked");
    let completed = test_dealer.play(action_request(&dealt, Action::Complete)).await.expect("completed");
    let call = action_request(&completed, Action::Call);

    let dealer = if at_another_dealer { &other.dealer } else { &test_dealer.dealer };
    let send = async || dealer.play(TABLE, &context_with_id("call"), &call, &Viewer::Public).await;
    let past_short_turn = Duration::from_millis(u64::from(SHORT_TURN_MS) + 400);
    let (first, ()) = tokio::join!(send(), sleep(past_short_turn));
    assert_matches!(first, Err(DealerError::AnswerUnread(_)), "the hand cannot be settled yet: {first:?}");

    held.close().await.expect("released");
    assert_eq!(send().await.expect("a repeat").view.status, Status::Settled);
    let events = first_hand_events(&test_dealer).await;
    assert!(events.iter().any(|event| matches!(event, Event::Called { all_in: true, .. })), "{events:?}");
    assert!(!events.iter().any(|event| matches!(event, Event::TimedOut { .. })), "{events:?}");
    clock.abort();
    db.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn r40_locked_table_does_not_time_out_a_timely_action() {
    for (turn_ms, at_another_dealer) in [(SHORT_TURN_MS, false), (SHORT_TURN_MS, true), (HOUR_MS, true)] {
        call_while_the_table_is_locked(turn_ms, at_another_dealer).await;
    }
}

/// An action is committed while an earlier command for the same table is still waiting for its own commit.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn r40_action_does_not_wait_for_blocked_table_command() {
    let db = TestDb::postgres().await;
    let (dealer, store) = dealer_with_slow_store(&db, with_clock(SHORT_TURN_MS, 0), Limits::default()).await;
    let bring_in = action_request(&dealer.deal().await, Action::BringIn);

    // The store blocks this commit until it is released.
    store.fail_next_commit();
    let slow = dealer.change(TableCommand::AddChips { player: player(1), chips: chips(7) });
    let action = async {
        store.wait_for_fault().await;
        let acted = dealer.play(bring_in).await;
        store.release();
        acted.expect("it does not wait for the other command").tip
    };
    let (slow, tip) = tokio::join!(slow, action);

    let slow = slow.expect("the chips are added").table;
    let now = dealer.table().await;
    assert_eq!((now.tip, now.hand.expect("the hand").tip), (slow.tip, tip), "the table has both");

    dealer.dealer.do_due().await;
    set_clock(&store, i64::from(SHORT_TURN_MS));
    assert_eq!(dealer.dealer.do_due().await, 1, "the next turn has a timer");

    dealer.close().await;
    db.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn r40_slow_commit_restarts_the_next_turns_clock() {
    let db = TestDb::postgres().await;
    let (dealer, store) = dealer_with_slow_store(&db, with_clock(SHORT_TURN_MS, 0), Limits::default()).await;
    let clock = tokio::spawn(Arc::clone(&dealer.dealer).run_clock());
    // The first tick counts as an outage, which would restart the clock too.
    dealer.dealer.do_due().await;
    let bring_in = action_request(&dealer.deal().await, Action::BringIn);

    // The store blocks the commit of the bring-in for a second.
    store.fail_next_commit();
    let slow = async {
        store.wait_for_fault().await;
        sleep(Duration::from_secs(1)).await;
        store.release();
    };
    tokio::join!(dealer.play(bring_in), slow).0.expect("an action");

    // The third record, after the deal and the bring-in, ends the next turn.
    eventually("the end of the turn", async || dealer.hand_records(1).await.len() >= 3).await;
    clock.abort();
    assert_matches!(dealer.hand_records(1).await[2].events[..], [Event::ClockRestarted { .. }]);
}

/// Seats two players at a test dealer whose store can delay a commit and shift its clock.
async fn dealer_with_slow_store(db: &TestDb, settings: Settings, limits: Limits) -> (TestDealer, Arc<FaultyStore>) {
    let store = Arc::new(FaultyStore::new(db.store().await, Fault::Block, 0));
    let mut dealer = TestDealer::with_store(store.clone(), sealing_key(1), Decks::OsEntropy);
    dealer.dealer =
        Arc::new(Dealer::with_limits(store.clone(), World::system(), sealing_key(1), Decks::OsEntropy, limits));
    dealer.set_up_table(settings, 2).await;
    (dealer, store)
}

fn set_clock(store: &FaultyStore, ahead_ms: i64) {
    store.clock_offset.store(ahead_ms * 1000, std::sync::atomic::Ordering::Relaxed);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn r40_time_bank_is_not_charged_for_queueing() {
    let db = TestDb::postgres().await;
    let time_to_act_ms = 600_000;
    let (dealer, store) = dealer_with_slow_store(&db, with_clock(time_to_act_ms, HOUR_MS), Limits::default()).await;
    let bring_in = action_request(&dealer.deal().await, Action::BringIn);

    // The action queues behind a command whose commit is blocked.
    store.fail_next_commit();
    let slow = dealer.change(TableCommand::SetConnected { player: player(1), connected: true });
    let queued = async {
        store.wait_for_fault().await;
        // `join` polls the action first, so the action arrives before the clock moves.
        let later = async {
            set_clock(&store, 2 * i64::from(time_to_act_ms));
            store.release();
        };
        tokio::join!(biased; dealer.play(bring_in), later).0
    };
    let (slow, queued) = tokio::join!(slow, queued);

    assert!(slow.is_ok() && queued.is_ok(), "{slow:?} {queued:?}");
    assert!(!first_hand_events(&dealer).await.iter().any(|event| matches!(event, Event::TimeBankUsed { .. })));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn r40_action_rejected_for_overload_restarts_the_clock() {
    let db = TestDb::postgres().await;
    let limits = Limits { commands: 1, ..Limits::default() };
    let (dealer, store) = dealer_with_slow_store(&db, with_clock(SHORT_TURN_MS, 0), limits).await;
    let clock = tokio::spawn(Arc::clone(&dealer.dealer).run_clock());
    // The first tick counts as an outage, which would restart the clock too.
    dealer.dealer.do_due().await;
    let bring_in = action_request(&dealer.deal().await, Action::BringIn);

    // A deposit whose commit is blocked holds the only permit for commands.
    store.fail_next_commit();
    let refused = async {
        store.wait_for_fault().await;
        let refused = dealer.play(bring_in).await;
        store.release();
        refused
    };
    let context = context();
    let (_, refused) = tokio::join!(dealer.dealer.deposit(wallet_of(&player(1)), chips(1), &context), refused);

    assert_matches!(refused, Err(DealerError::Crowded { .. }));
    eventually("the end of the turn", async || dealer.hand_records(1).await.len() >= 2).await;
    clock.abort();
    assert_matches!(dealer.hand_records(1).await[1].events[..], [Event::ClockRestarted { .. }]);
}
