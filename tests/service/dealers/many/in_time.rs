//! A player who acts before the deadline is not timed out, whatever the action has to wait for (R40).

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::dealer::{Dealer, DealerError, Decks, HandAnswer, Limits, TableRequest};
use razz_dealer::engine::{Action, Clock, Event, HouseRules, LosingHands, Settings, Status, TableCommand, Viewer};
use razz_dealer::world::World;
use sqlx::{Connection, PgConnection};
use support::faults::{Fault, Faulty};
use support::house::{AN_HOUR, Ground, House, TABLE, act, ask_as, chips, context, key, player, seat, settings};
use support::wait::eventually;
use tokio::time::sleep;

/// A turn that is shorter than the time for which a commit waits for a locked row.
const SHORT_TURN_MS: u32 = 2_900;

fn with_clock(time_to_act_ms: u32, time_bank_ms: u32) -> Settings {
    let rules = HouseRules { losing_hands: LosingHands::Shown, ..settings().rules };
    Settings { rules, settle_after_ms: 0, clock: Clock { time_to_act_ms, time_bank_ms, reconnect_ms: 0 }, ..settings() }
}

fn in_turn(hand: &HandAnswer, action: Action) -> TableRequest {
    act(hand, hand.view.legal.seat.expect("a turn"), action)
}

async fn events(house: &House) -> Vec<Event> {
    house.hand_records(1).await.into_iter().flat_map(|record| record.events).collect()
}

/// Calls while the table's row is locked, and checks that the player is not timed out. Both players have 11 chips, so
/// calling the completion is all-in and ends the hand.
async fn call_while_the_table_is_locked(time_to_act_ms: u32, at_another_dealer: bool) {
    let ground = Ground::server().await;
    let (house, other) = (House::over(&ground, key(1)).await, House::over(&ground, key(1)).await);
    house.sit(with_clock(time_to_act_ms, 0), 0).await;
    for number in 1..=2 {
        house.dealer.deposit(player(number), chips(11), &context()).await.expect("a deposit");
        let take = TableCommand::TakeSeat { seat: Some(seat(number)), player: player(number), chips: chips(11) };
        house.change(take).await.expect("a seat");
    }
    let mut held = PgConnection::connect(&ground.url()).await.expect("the server");
    let clock = tokio::spawn(Arc::clone(&house.dealer).run_clock());
    let dealt = house.deal().await;
    sqlx::raw_sql("BEGIN; SELECT FROM tables FOR UPDATE").execute(&mut held).await.expect("locked");
    let call = in_turn(&house.play(in_turn(&dealt, Action::Complete)).await.expect("completed"), Action::Call);

    let dealer = if at_another_dealer { &other.dealer } else { &house.dealer };
    let send = async || dealer.play(TABLE, &ask_as("call"), &call, &Viewer::Public).await;
    let (first, ()) = tokio::join!(send(), sleep(Duration::from_millis(u64::from(SHORT_TURN_MS) + 400)));
    assert!(matches!(first, Err(DealerError::AnswerUnread(_))), "the hand cannot be settled yet: {first:?}");
    held.close().await.expect("released");
    assert_eq!(send().await.expect("a repeat").view.status, Status::Settled);
    let events = events(&house).await;
    assert!(events.iter().any(|event| matches!(event, Event::Called { all_in: true, .. })), "{events:?}");
    assert!(!events.iter().any(|event| matches!(event, Event::TimedOut { .. })), "{events:?}");
    clock.abort();
    ground.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn r40_a_call_that_ends_the_hand_does_not_wait_for_a_locked_table() {
    for (turn_ms, at_another_dealer) in [(SHORT_TURN_MS, false), (SHORT_TURN_MS, true), (AN_HOUR, true)] {
        call_while_the_table_is_locked(turn_ms, at_another_dealer).await;
    }
}

/// An action is committed while an earlier command for the same table is still waiting for its own commit.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn r40_an_action_passes_a_command_that_waits() {
    let ground = Ground::server().await;
    let (house, store) = waiting_house(&ground, with_clock(SHORT_TURN_MS, 0), Limits::default()).await;
    let bring_in = in_turn(&house.deal().await, Action::BringIn);
    store.next();
    let slow = house.change(TableCommand::AddChips { player: player(1), chips: chips(7) });
    let action = async {
        store.dies().await;
        let acted = house.play(bring_in).await;
        store.release();
        acted.expect("it does not wait for the other command").tip
    };
    let (slow, tip) = tokio::join!(slow, action);
    let (slow, now) = (slow.expect("the chips are added").table, house.table().await);
    assert_eq!((now.tip, now.hand.expect("the hand").tip), (slow.tip, tip), "the table has both");
    house.dealer.do_due().await;
    set_clock(&store, i64::from(SHORT_TURN_MS));
    assert_eq!(house.dealer.do_due().await, 1, "the next turn has a timer");
    house.close().await;
    ground.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn r40_a_slow_commit_does_not_use_up_the_next_turn() {
    let ground = Ground::server().await;
    let (house, store) = waiting_house(&ground, with_clock(SHORT_TURN_MS, 0), Limits::default()).await;
    let clock = tokio::spawn(Arc::clone(&house.dealer).run_clock());
    // The first tick counts as an outage, which would restart the clock too.
    house.dealer.do_due().await;
    let bring_in = in_turn(&house.deal().await, Action::BringIn);
    store.next();
    let slow = async {
        store.dies().await;
        sleep(Duration::from_secs(1)).await;
        store.release();
    };
    tokio::join!(house.play(bring_in), slow).0.expect("an action");
    eventually("the end of the turn", async || house.hand_records(1).await.len() >= 3).await;
    clock.abort();
    assert!(matches!(house.hand_records(1).await[2].events[..], [Event::ClockRestarted { .. }]));
}

/// Seats two players at a test dealer whose store can delay a commit and shift its clock.
async fn waiting_house(ground: &Ground, settings: Settings, limits: Limits) -> (House, Arc<Faulty>) {
    let store = Arc::new(Faulty::new(ground.store().await, Fault::Waits, 0));
    let mut house = House::with(store.clone(), key(1), Decks::OsEntropy);
    house.dealer = Arc::new(Dealer::with_limits(store.clone(), World::system(), key(1), Decks::OsEntropy, limits));
    house.sit(settings, 2).await;
    (house, store)
}

fn set_clock(store: &Faulty, ahead_ms: i64) {
    store.ahead.store(ahead_ms * 1000, std::sync::atomic::Ordering::Relaxed);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn r40_the_time_bank_does_not_pay_for_a_wait_behind_another_command() {
    let ground = Ground::server().await;
    let (house, store) = waiting_house(&ground, with_clock(600_000, AN_HOUR), Limits::default()).await;
    let bring_in = in_turn(&house.deal().await, Action::BringIn);
    store.next();
    let slow = house.change(TableCommand::SetConnected { player: player(1), connected: true });
    let queued = async {
        store.dies().await;
        // `join` polls the action first, so the action arrives before the clock moves.
        let later = async {
            set_clock(&store, 1_200_000);
            store.release();
        };
        tokio::join!(biased; house.play(bring_in), later).0
    };
    let (slow, queued) = tokio::join!(slow, queued);
    assert!(slow.is_ok() && queued.is_ok(), "{slow:?} {queued:?}");
    assert!(!events(&house).await.iter().any(|event| matches!(event, Event::TimeBankUsed { .. })));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn r40_an_action_that_is_refused_for_overload_restarts_the_clock() {
    let ground = Ground::server().await;
    let limits = Limits { commands: 1, ..Limits::default() };
    let (house, store) = waiting_house(&ground, with_clock(SHORT_TURN_MS, 0), limits).await;
    let clock = tokio::spawn(Arc::clone(&house.dealer).run_clock());
    // The first tick counts as an outage, which would restart the clock too.
    house.dealer.do_due().await;
    let bring_in = in_turn(&house.deal().await, Action::BringIn);
    store.next();
    let refused = async {
        store.dies().await;
        let refused = house.play(bring_in).await;
        store.release();
        refused
    };
    let context = context();
    let (_, refused) = tokio::join!(house.dealer.deposit(player(1), chips(1), &context), refused);
    assert!(matches!(refused, Err(DealerError::Crowded { .. })), "{refused:?}");
    eventually("the end of the turn", async || house.hand_records(1).await.len() >= 2).await;
    clock.abort();
    assert!(matches!(house.hand_records(1).await[1].events[..], [Event::ClockRestarted { .. }]));
}
