//! Tests of outages in which the player calls another dealer than the one with the turn's timer (R40).

use std::assert_matches;
use std::time::Duration;

use razz_dealer::internal::dealer::DealerError;
use razz_dealer::internal::engine::{Action, TableCommand};
use razz_dealer::internal::store::{Heartbeat, StoreError};

use super::idle::{SIT_OUT_LIMIT_MS, freed_seats, sit_out, with_sit_out_limit};
use super::room::{ONE_DEALER, Room, TABLE, THREE_DEALERS, THREE_PLAYERS, TURN_MS, TWO_DEALERS, player, settings};
use super::turn_order;

const OUTAGE_MS: i64 = 2_000;

/// Makes commits fail for two seconds, in which the player calls the second dealer. Reads keep working.
async fn fail_timely_action(room: &mut Room) {
    let seen = room.hand().await;
    room.store.data().rejects_commits = true;
    let error = room.act(1, &seen, Action::BringIn).await.expect_err("no commit works");
    assert_matches!(error, DealerError::Store(StoreError::Unreachable(_)));
    room.wait(OUTAGE_MS).await;
    room.store.data().rejects_commits = false;
}

#[tokio::test]
async fn r40_outage_at_any_time_of_the_turn_restarts_the_clock_once() {
    for began_ms in [0, 7_000, 12_500, 14_500] {
        let mut room = Room::new(settings(), TWO_DEALERS, THREE_PLAYERS).await;
        room.deal().await;
        let [first, ..] = turn_order(&room).await;

        room.wait(began_ms).await;
        fail_timely_action(&mut room).await;
        room.wait(2 * TURN_MS - began_ms + OUTAGE_MS).await;

        let expected = ["restarted", "timed out", "brings in"].map(|event| format!("{first} {event}"));
        assert_eq!(room.hand_events(1), expected, "an outage after {began_ms} ms");
    }
}

#[tokio::test]
async fn r40_only_a_commit_of_over_a_second_counts_as_an_outage() {
    for (commit_ms, event) in [(1_000, "timed out"), (1_001, "restarted")] {
        let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
        room.deal().await;
        let [first, ..] = turn_order(&room).await;

        room.store.data().next_probe_ms = commit_ms;
        room.wait(TURN_MS - commit_ms).await;

        assert_eq!(room.hand_events(1)[0], format!("{first} {event}"));
    }
}

#[tokio::test]
async fn r40_distance_to_the_database_is_no_stall() {
    // Each case has the round trip, the time that the read of the table takes at the deadline, and the result.
    let cases = [(0, 600, "restarted"), (300, 600, "timed out"), (300, 5_000, "restarted")];

    for (round_trip_ms, read_ms, event) in cases {
        let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
        room.deal().await;
        let [first, ..] = turn_order(&room).await;

        room.store.link().record_round_trip(Duration::from_millis(round_trip_ms));
        room.store.data().position_millis.insert(TABLE, read_ms);
        room.wait(TURN_MS).await;

        assert_eq!(room.hand_events(1)[0], format!("{first} {event}"), "{round_trip_ms} ms away, read in {read_ms} ms");
    }
}

#[tokio::test]
async fn r40_dealer_that_gets_the_timer_after_an_outage_times_nobody_out() {
    let mut room = Room::new(settings(), THREE_DEALERS, THREE_PLAYERS).await;
    room.deal().await;
    let [first, second, _] = turn_order(&room).await;
    fail_timely_action(&mut room).await;

    // The third dealer gets a timer by changing the table, and is the first to fire it.
    let (context, change) = (room.context(), TableCommand::SetConnected { player: player(second), connected: false });
    room.dealer(2).change_table(TABLE, change, &context).await.expect("changed");
    room.dealers.reverse();
    room.wait(TURN_MS - OUTAGE_MS).await;

    assert_eq!(room.hand_events(1), [format!("{first} restarted")]);
}

#[tokio::test]
async fn r40_players_who_retry_at_another_dealer_are_not_timed_out() {
    for (cut_off, other) in [(0, 1), (1, 0)] {
        let mut room = Room::new(settings(), TWO_DEALERS, THREE_PLAYERS).await;
        let mut seen = room.deal().await;
        let [first, second, _] = turn_order(&room).await;

        room.cut_off = Some(cut_off);
        for action in [Action::BringIn, Action::Call] {
            room.wait(TURN_MS - OUTAGE_MS - 1).await;
            let error = room.act(cut_off, &seen, action).await.expect_err("this dealer has no database");
            assert_matches!(error, DealerError::Store(StoreError::Unreachable(_)));
            room.wait(OUTAGE_MS).await;
            seen = room.act(other, &seen, action).await.expect("in time");
        }
        room.cut_off = None;
        room.wait(TURN_MS - 1).await;

        assert_eq!(room.hand_events(1), [format!("{first} brings in"), format!("{second} calls")]);
    }
}

#[tokio::test]
async fn dealer_without_a_running_clock_makes_no_probe() {
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    room.store.data().next_probe_ms = 1;

    room.wait(TURN_MS).await;

    assert_eq!(room.store.data().next_probe_ms, 1);
}

#[tokio::test]
async fn later_tasks_of_a_table_wait_after_one_has_failed_in_an_outage() {
    let mut room = Room::new(with_sit_out_limit(), ONE_DEALER, THREE_PLAYERS).await;
    for seat in [1, 2] {
        room.change(sit_out(seat, true)).await;
    }
    room.wait(SIT_OUT_LIMIT_MS - 500).await;
    let before = room.store.data().attempted_commits;

    room.store.data().rejects_commits = true;
    room.pause(500);
    room.dealer(0).do_due().await;
    assert_eq!(room.store.data().attempted_commits - before, 1, "both seats are due, but only one is tried");

    room.store.data().rejects_commits = false;
    room.wait(2 * SIT_OUT_LIMIT_MS).await;
    assert_eq!(freed_seats(&room).len(), 2);
}
