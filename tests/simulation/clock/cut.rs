//! Tests that a hand waits no longer than `cut_time` for its cuts (R46), even if cutting programs, dealers or the clock
//! fail.

use std::assert_matches;

use razz_dealer::internal::dealer::DealerError;
use razz_dealer::internal::engine::{Cut, Rejection, TableSettings};

use super::room::{ONE_DEALER, Room, TAKEOVER_MS, THREE_PLAYERS, TWO_DEALERS, settings};

// The time limits of `with_cuts`.
const CUT_MS: i64 = 5_000;
const ACT_MS: i64 = 60_000;

/// Returns settings with five seconds to cut and a minute to act.
pub fn with_cuts() -> TableSettings {
    let mut settings = TableSettings { cut_time_ms: 5_000, seat_count: Cut::MAX_SEATS, ..settings() };
    settings.hand.clock.time_to_act_ms = 60_000;
    settings
}

/// Returns a room with a three-player hand that is waiting for the cuts of seats 1 and 2.
async fn room_awaiting_cuts(dealers: usize) -> Room {
    let mut room = Room::new(with_cuts(), dealers, THREE_PLAYERS).await;
    room.pledge(1, 1).await;
    room.pledge(2, 1).await;
    let hand = room.deal().await;
    assert!(hand.clock.is_none());
    assert_eq!(hand.cut.expect("a wait").deadline.0, hand.began_at.0 + CUT_MS * 1_000);
    room
}

#[tokio::test]
async fn cut_and_first_action_have_separate_timers() {
    let (dealer, other_dealer, hand) = (0, 1, 1);
    for both_cut in [false, true] {
        let mut room = room_awaiting_cuts(TWO_DEALERS).await;

        // Seat 1 cuts. A millisecond before the cut time ends, the hand still waits for seat 2.
        room.wait(3_000).await;
        room.cut(other_dealer, 1, hand).await.expect("in time");
        room.wait(CUT_MS - 3_000 - 1).await;
        assert_eq!(room.hand_events(1), ["1 cuts"]);

        if both_cut {
            room.cut(dealer, 2, hand).await.expect("in time");
        } else {
            room.wait(1).await;
        }
        let events = room.hand_events(1);
        let cut_count = if both_cut { 2 } else { 1 };
        assert_eq!(events[cut_count..], ["deck cut"]);

        // Either way, the first player gets the whole time to act.
        room.wait(ACT_MS - 1).await;
        assert_eq!(room.hand_events(1), events);
        room.wait(1).await;
        assert!(room.hand_events(1)[events.len()].ends_with("timed out"), "{:?}", room.hand_events(1));
    }
}

#[tokio::test]
async fn cut_after_deadline_is_accepted_until_dealer_cuts_the_deck() {
    let mut room = room_awaiting_cuts(TWO_DEALERS).await;

    room.pause(CUT_MS + 500);
    room.cut(1, 1, 1).await.expect("no dealer was faster");
    room.run_due_work().await;
    let late = room.cut(1, 2, 1).await;

    assert_matches!(late, Err(DealerError::Rejected { why: Rejection::CutTooLate { hand: 1 }, .. }));
    assert_eq!(room.hand_events(1), ["1 cuts", "deck cut"]);
}

#[tokio::test]
async fn player_who_stops_sending_cuts_delays_only_one_hand() {
    let mut room = room_awaiting_cuts(ONE_DEALER).await;
    assert!(room.cut(0, 1, 1).await.expect("in time").cut.is_some());
    room.wait(CUT_MS).await;

    // Seat 2 is still dealt in, but play begins as soon as seat 1 has cut.
    for hand in 2..=3 {
        room.fold_out().await;
        room.deal().await;
        let seen = room.cut(0, 1, hand).await.expect("pledged with the cut before");
        assert!(seen.cut.is_none() && seen.view.legal.seat.is_some() && seen.view.seats.len() == 3);
    }

    assert_eq!(room.automatic_events(), []);
}

#[tokio::test]
async fn wait_for_cuts_ends_promptly_after_dealer_is_killed() {
    for is_restart in [false, true] {
        let mut room = room_awaiting_cuts(if is_restart { ONE_DEALER } else { TWO_DEALERS }).await;
        room.cut(0, 1, 1).await.expect("in time");

        room.kill_dealer(0);
        if is_restart {
            room.start_dealer();
        }

        room.wait(CUT_MS - 1).await;
        assert_eq!(room.hand_events(1), ["1 cuts"]);

        room.wait(2 * TAKEOVER_MS).await;
        assert_eq!(room.hand_events(1), ["1 cuts", "deck cut"]);
    }
}

#[tokio::test]
async fn second_dealer_takes_over_after_a_cut_without_polling() {
    let mut room = room_awaiting_cuts(TWO_DEALERS).await;
    // The second dealer loads the hand once, and learns that the deck has been cut.
    room.wait(15_000).await;
    let reads = |room: &Room| {
        let data = room.store.data();
        (data.records_read, data.position_reads)
    };

    for _ in 0..3 {
        room.check_or_call().await;
        let before = reads(&room);
        room.wait(ACT_MS - 10_000).await;
        assert_eq!(reads(&room), before);
    }

    let events = room.hand_events(1).len();
    room.kill_dealer(0);
    // The turn has ten seconds left.
    room.wait(10_000 + 2 * TAKEOVER_MS).await;
    assert_matches!(&room.hand_events(1)[events..], [one] if one.ends_with("restarted"), "{:?}", room.hand_events(1));
}

/// The audit must also report no findings after the clock is set back.
#[tokio::test]
async fn setting_clock_back_does_not_prolong_wait_for_cuts() {
    // Each case says how far the clock is set back, and whether seat 1 then cuts.
    for (step_ms, cuts) in [(500, false), (500, true), (3_600_000, false), (3_600_000, true)] {
        let mut room = room_awaiting_cuts(ONE_DEALER).await;

        room.pause(-step_ms);
        if cuts {
            room.cut(0, 1, 1).await.expect("in time");
        }
        room.wait(CUT_MS + TAKEOVER_MS + 1_000).await;
        assert!(room.hand_events(1).contains(&"deck cut".to_owned()), "{step_ms} ms, with a cut: {cuts}");

        room.fold_out().await;
        let audited = room.store.reconcile(None).await;
        assert_eq!(audited.findings, [], "{step_ms} ms, with a cut: {cuts}");
    }
}
