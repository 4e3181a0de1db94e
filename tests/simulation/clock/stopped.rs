//! Tests of the timers of cash tables while play is stopped.

use razz_dealer::internal::engine::{LeaveCause, TableCommand, TableSettings};
use razz_dealer::internal::store::staff::StaffKind::{self, Reopen, Stop};

use super::cut::with_cuts;
use super::idle::{SIT_OUT_LIMIT_MS, freed_seats, sit_out, with_sit_out_limit};
use super::room::{Room, TAKEOVER_MS, THREE_PLAYERS, TWO_DEALERS, TWO_PLAYERS, player};

/// Stops or resumes play through a dealer that dies at once, so that the others must find out for themselves.
pub async fn change_play(room: &mut Room, kind: StaffKind) {
    let request = room.context().staff_request(kind, "", "why", "");
    room.start_dealer();
    room.dealers.pop().flatten().expect("a dealer").stop_or_resume_play(&request).await.expect("a record");
}

#[tokio::test]
async fn open_hand_finishes_and_the_next_waits_without_reloads() {
    for restarts in [false, true] {
        let mut room =
            Room::new(TableSettings { deal_after_ms: Some(1_000), ..with_cuts() }, TWO_DEALERS, THREE_PLAYERS).await;
        room.pledge(1, 1).await;
        room.pledge(2, 1).await;
        room.deal().await;
        change_play(&mut room, Stop).await;

        // Only seat 1 cuts, so the hand begins when the five seconds for cuts are over.
        room.wait(3_000).await;
        room.cut(1, 1, 1).await.expect("in time");
        room.wait(2_000).await;
        room.fold_out().await;
        if restarts {
            room.dealers.clear();
            room.start_dealer();
        }
        room.wait(15_000).await;

        // A minute of searches for overdue tables sets no timer.
        for _ in 0..30 {
            room.pause(2_000);
            for dealer in room.dealers.iter().flatten() {
                dealer.take_over_tables().await.expect("a search");
                assert_eq!(dealer.do_due().await, 0, "a timer would load the table");
            }
        }
        assert_eq!(room.hand().await.view.number, 1);

        change_play(&mut room, Reopen).await;
        room.run_due_work().await;
        assert_eq!(room.hand().await.view.number, 2);
    }
}

#[tokio::test]
async fn idle_time_starts_from_zero_after_a_stop() {
    // The limit would expire after the short stop, or during the long one.
    for (stop_ms, restarts) in [(5_000, false), (5_000, true), (200_000, false), (200_000, true)] {
        let mut room = Room::new(with_sit_out_limit(), TWO_DEALERS, TWO_PLAYERS).await;
        room.change(sit_out(1, true)).await;
        room.wait(SIT_OUT_LIMIT_MS - 10_000).await;

        change_play(&mut room, Stop).await;
        room.wait(stop_ms).await;
        change_play(&mut room, Reopen).await;
        if restarts {
            room.dealers.clear();
            room.start_dealer();
        }

        // Resuming play a second time does not reset the idle time again.
        room.wait(SIT_OUT_LIMIT_MS / 2).await;
        change_play(&mut room, Reopen).await;

        room.wait(SIT_OUT_LIMIT_MS / 2 - 1).await;
        assert_eq!(freed_seats(&room), [], "{stop_ms}");
        room.wait(1).await;
        assert_eq!(freed_seats(&room), [(1, LeaveCause::Idle)], "{stop_ms}");
    }
}

#[tokio::test]
async fn player_leaves_during_a_stop_even_if_their_dealer_dies() {
    let mut room = Room::new(with_sit_out_limit(), TWO_DEALERS, THREE_PLAYERS).await;
    room.change(sit_out(3, true)).await;
    room.deal().await;
    change_play(&mut room, Stop).await;
    room.wait(SIT_OUT_LIMIT_MS + 30_000).await;

    room.change(TableCommand::LeaveSeat { player: player(1), after_hand: true }).await;
    room.fold_out().await;
    room.dealers.swap_remove(0);
    room.wait(TAKEOVER_MS + 1_000).await;

    assert_eq!(freed_seats(&room), [(1, LeaveCause::Asked)]);
}
