//! Tests of the action clock (R38 and R40). If a player does not act in time, the dealer acts for them. Each turn times
//! out at most once, regardless of which dealers are running and which faults they suffer.

mod automatic;
mod backlog;
pub mod cut;
mod elsewhere;
mod fair_time;
mod idle;
mod lease;
mod no_chips;
mod outages;
pub mod room;
mod stale_timers;
mod stopped;
mod tournament;
mod viewers;

use std::assert_matches;

use razz_dealer::internal::dealer::DealerError;
use razz_dealer::internal::engine::{Action, Clock, TableCommand, TableEvent, TableSettings};
use room::{
    HOUR_MS, ONE_DEALER, Room, TAKEOVER_MS, THREE_DEALERS, THREE_PLAYERS, TURN_MS, TURN_SECS, TWO_DEALERS, player,
    settings,
};

pub fn with_clock(time_bank_ms: u32, reconnect_ms: u32) -> TableSettings {
    let mut settings = settings();
    settings.hand.clock = Clock { time_to_act_ms: 15_000, time_bank_ms, reconnect_ms };
    settings
}

fn with_time_bank(millis: u32) -> TableSettings {
    with_clock(millis, 0)
}

fn with_reconnect_time(millis: u32) -> TableSettings {
    with_clock(0, millis)
}

/// Returns the three seats in turn order, starting with the player to act.
async fn turn_order(room: &Room) -> [u8; 3] {
    let first = room.hand().await.view.legal.seat.expect("somebody's turn").number();
    [first, first % 3 + 1, (first + 1) % 3 + 1]
}

#[tokio::test]
async fn player_times_out_exactly_at_deadline() {
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    let clock = room.deal().await.clock.expect("a clock");
    assert_eq!((clock.left.as_secs(), clock.bank.as_secs()), (TURN_SECS, 0));
    let [first, second, _] = turn_order(&room).await;

    room.wait(TURN_MS - 1).await;
    assert_eq!(room.hand_events(1), [""; 0]);

    room.wait(1).await;
    let mut expected = vec![format!("{first} timed out"), format!("{first} brings in")];
    assert_eq!(room.hand_events(1), expected);

    // The next player gets their full time.
    room.wait(TURN_MS - 1).await;
    assert_eq!(room.hand_events(1), expected);

    room.wait(1).await;
    expected.extend([format!("{second} timed out"), format!("{second} folds")]);
    assert_eq!(room.hand_events(1), expected);
}

#[tokio::test]
async fn last_millisecond_action_leaves_next_player_full_time() {
    let mut room = Room::new(settings(), TWO_DEALERS, THREE_PLAYERS).await;
    let seen = room.deal().await;
    let [first, second, _] = turn_order(&room).await;
    room.wait(TURN_MS - 1).await;

    // The second dealer handles the action, so the first dealer's timer is stale.
    room.act(1, &seen, Action::BringIn).await.expect("in time");

    room.wait(TURN_MS - 2).await;
    assert_eq!(room.hand_events(1), [format!("{first} brings in")]);

    room.wait(2).await;
    assert_eq!(room.hand_events(1)[1..], [format!("{second} timed out"), format!("{second} folds")]);
}

#[tokio::test]
async fn late_action_is_rejected_only_after_time_out_is_recorded() {
    let mut room = Room::new(settings(), TWO_DEALERS, THREE_PLAYERS).await;
    let seen = room.deal().await;

    room.wait(TURN_MS).await;
    let late = room.act(1, &seen, Action::Complete).await;
    // Record 1 is the deal, and record 2 the time-out.
    assert_matches!(late, Err(DealerError::HandChanged { latest: 2, .. }));

    // An action is accepted after the deadline, as long as no dealer has timed the player out.
    let seen = room.hand().await;
    room.pause(TURN_MS + 500);
    room.act(1, &seen, Action::Call).await.expect("nobody was faster");
    room.run_due_work().await;
    assert_eq!(room.hand_events(1).len(), 3, "the time-out, its bring-in and the call");
}

#[tokio::test]
async fn concurrent_dealers_time_player_out_once() {
    let mut room = Room::new(settings(), THREE_DEALERS, THREE_PLAYERS).await;
    room.deal().await;
    let [first, second, _] = turn_order(&room).await;

    // Change the table through the other two dealers, so that all three have a timer.
    for dealer in 1..=2 {
        let context = room.context();
        let connected = dealer == 2;
        let change = TableCommand::SetConnected { player: player(second), connected };
        room.dealer(dealer).change_table(room::TABLE, change, &context).await.expect("changed");
    }

    room.wait(TURN_MS - 100).await;
    room.pause(100);
    let dealers = [room.dealer(0), room.dealer(1), room.dealer(2)];
    tokio::join!(dealers[0].do_due(), dealers[1].do_due(), dealers[2].do_due());
    room.wait(TURN_MS - 100).await;

    assert_eq!(room.hand_events(1), [format!("{first} timed out"), format!("{first} brings in")]);
}

#[tokio::test]
async fn action_clock_restarts_after_long_process_pause() {
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    let seen = room.deal().await;
    let [first, ..] = turn_order(&room).await;
    room.wait(5_000).await;

    room.pause(HOUR_MS);
    room.run_due_work().await;
    assert_eq!(room.hand_events(1), [format!("{first} restarted")]);

    room.wait(TURN_MS - 1_000).await;
    // An action based on the view from before the clock restart is still accepted.
    room.act(0, &seen, Action::BringIn).await.expect("nobody has acted");
    assert_eq!(room.hand_events(1), [format!("{first} restarted"), format!("{first} brings in")]);
}

#[tokio::test]
async fn action_clock_restarts_after_short_process_pause() {
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    room.deal().await;
    let [first, ..] = turn_order(&room).await;

    room.pause(TURN_MS - 2_000);
    room.wait(2_000).await;

    assert_eq!(room.hand_events(1), [format!("{first} restarted")], "there were two seconds to act");
}

#[tokio::test]
async fn surviving_dealer_takes_over_action_clock() {
    let mut room = Room::new(settings(), TWO_DEALERS, THREE_PLAYERS).await;
    room.deal().await;
    let [first, ..] = turn_order(&room).await;
    room.wait(3_000).await;

    room.kill_dealer(0);
    // Wait until a second after the deadline.
    room.wait(TURN_MS - 3_000 + 1_000).await;
    assert!(room.hand_events(1).is_empty(), "nobody knows yet that it is gone");

    room.wait(TAKEOVER_MS + 1_000).await;
    assert_eq!(room.hand_events(1), [format!("{first} restarted")]);

    // The new turn began between one and two seconds ago.
    room.wait(TURN_MS - 2_000).await;
    assert_eq!(room.hand_events(1).len(), 1);
    room.wait(1_000).await;
    assert_eq!(room.hand_events(1)[1..], [format!("{first} timed out"), format!("{first} brings in")]);
}

#[tokio::test]
async fn action_clock_restarts_after_dealer_restart() {
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    room.deal().await;
    let [first, ..] = turn_order(&room).await;

    room.kill_dealer(0);
    room.pause(60_000);
    room.start_dealer();
    room.wait(1_000).await;
    assert_eq!(room.hand_events(1), [format!("{first} restarted")]);

    room.wait(TURN_MS).await;
    assert_eq!(room.hand_events(1)[1..], [format!("{first} timed out"), format!("{first} brings in")]);
}

#[tokio::test]
async fn database_outage_restarts_clock_without_using_time_bank() {
    let mut room = Room::new(with_time_bank(60_000), ONE_DEALER, THREE_PLAYERS).await;
    let seen = room.deal().await;
    let [first, second, _] = turn_order(&room).await;
    room.wait(10_000).await;

    // The outage lasts beyond the end of the turn and of the time bank.
    room.store.data().is_down = true;
    let refused = room.act(0, &seen, Action::BringIn).await;
    assert_matches!(refused, Err(DealerError::Store(_)));
    room.wait(70_000).await;
    room.store.data().is_down = false;
    room.wait(2_000).await;

    assert_eq!(room.hand_events(1), [format!("{first} restarted")]);
    room.act(0, &seen, Action::BringIn).await.expect("nobody has acted");

    // An outage does not use up the player's time bank.
    let seen = room.hand().await;
    room.store.data().is_down = true;
    room.wait(TURN_MS + 5_000).await;
    room.store.data().is_down = false;
    room.act(0, &seen, Action::Call).await.expect("nobody has acted");
    assert_eq!(room.hand_events(1)[1..], [format!("{first} brings in"), format!("{second} calls")]);
}

#[tokio::test]
async fn time_bank_carries_over_hands_until_player_leaves() {
    let mut room = Room::new(with_time_bank(10_000), ONE_DEALER, THREE_PLAYERS).await;
    room.deal().await;
    let [first, ..] = turn_order(&room).await;

    // The player uses four of the ten seconds in their time bank.
    room.wait(TURN_MS + 4_000).await;
    let clock = room.hand().await.clock.expect("a clock");
    assert_eq!((clock.left.as_secs(), clock.bank.as_secs()), (6, 6));
    room.check_or_call().await;
    assert_eq!(room.hand_events(1), [format!("{first} used 4000"), format!("{first} brings in")]);

    // The other players fold immediately, and the next hand begins.
    while room.hand().await.view.legal.seat.is_some() {
        let seen = room.hand().await;
        room.act(0, &seen, Action::Fold).await.expect("a fold");
    }
    room.deal().await;
    room.play_until_turn_of(first).await;

    let clock = room.hand().await.clock.expect("a clock");
    assert_eq!((clock.left.as_secs(), clock.bank.as_secs()), (TURN_SECS + 6, 6));
    let before = room.hand_events(2).len();
    room.wait(TURN_MS + 6_000).await;
    assert_eq!(room.hand_events(2)[before..before + 2], [format!("{first} used 6000"), format!("{first} timed out")]);

    // A player who leaves and sits down again gets a full time bank.
    room.play_out().await;
    room.change(TableCommand::LeaveSeat { player: player(first), after_hand: false }).await;
    room.sit(first).await;
    assert!(room.deal().await.clock.is_some());
    room.play_until_turn_of(first).await;

    assert_eq!(room.hand().await.clock.expect("a clock").left.as_secs(), TURN_SECS + 10);
}

#[tokio::test]
async fn disconnect_adds_reconnect_time_to_current_turn() {
    let mut room = Room::new(with_reconnect_time(20_000), TWO_DEALERS, THREE_PLAYERS).await;
    room.deal().await;
    let [first, ..] = turn_order(&room).await;
    let connect = |connected| TableCommand::SetConnected { player: player(first), connected };
    room.wait(10_000).await;

    let context = room.context();
    // Report the disconnect to the second dealer. Both dealers must take it into account.
    room.dealer(1).change_table(room::TABLE, connect(false), &context).await.expect("changed");
    room.wait(10_000).await;
    assert_eq!(room.hand_events(1), [""; 0]);
    // The 20 seconds that have passed equal the reconnect time, so the normal time to act is left.
    assert_eq!(room.hand().await.clock.expect("a clock").left.as_secs(), TURN_SECS);

    room.change(connect(true)).await;
    room.change(connect(true)).await;
    assert_eq!(room.hand().await.clock.expect("a clock").left.as_secs(), TURN_SECS, "it came back in this turn");

    room.wait(1_000).await;
    room.check_or_call().await;
    room.play_until_turn_of(first).await;
    assert_eq!(room.hand().await.clock.expect("a clock").left.as_secs(), TURN_SECS, "the next turn is as any other");
}

#[tokio::test]
async fn player_sits_out_after_two_consecutive_missed_turns() {
    let mut room = Room::new(settings(), TWO_DEALERS, THREE_PLAYERS).await;
    room.deal().await;
    let [first, ..] = turn_order(&room).await;

    room.wait(TURN_MS).await;
    room.play_until_turn_of(first).await;
    assert_eq!(room.automatic_events(), []);

    room.wait(TURN_MS).await;
    let seat = razz_dealer::internal::engine::Seat::new(first).expect("a seat");
    assert_eq!(room.automatic_events(), [TableEvent::FoundAbsent { seat, hand: 1 }]);

    // The dealer acts immediately for the absent player for the rest of the hand.
    while room.hand().await.view.legal.seat.is_some() {
        assert_ne!(room.hand().await.view.legal.seat, Some(seat));
        room.check_or_call().await;
        room.run_due_work().await;
    }
    assert_eq!(room.deal().await.view.seats.len(), 2);

    room.play_out().await;
    room.change(TableCommand::SetSittingOut { player: player(first), sitting_out: false }).await;
    assert_eq!(room.deal().await.view.seats.len(), 3);

    // Sitting in resets the count, so a single missed turn does not sit the player out again.
    room.play_until_turn_of(first).await;
    room.wait(TURN_MS).await;
    assert_eq!(room.automatic_events().len(), 1);
}

#[tokio::test]
async fn player_who_sits_out_mid_hand_can_still_act() {
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    room.deal().await;
    let [first, ..] = turn_order(&room).await;

    room.change(TableCommand::SetSittingOut { player: player(first), sitting_out: true }).await;
    room.wait(TURN_MS - 1_000).await;
    assert_eq!(room.hand_events(1), [""; 0]);

    room.check_or_call().await;
    assert_eq!(room.hand_events(1), [format!("{first} brings in")]);
}
