//! Tests of timers that fire while another command holds the table's lock, and that are obsolete once that command
//! commits.

use std::sync::Arc;

use razz_dealer::internal::engine::{Clock, TableCommand, TableSettings};
use tokio::sync::Notify;

use super::room::{ONE_DEALER, Room, TABLE, THREE_PLAYERS, TURN_MS, TWO_PLAYERS, player, settings};
use super::{turn_order, with_reconnect_time};

/// Commits a table change while a timer, which is due after `millis`, waits for the table's lock.
async fn commit_ahead_of_timer(room: &mut Room, millis: i64, change: TableCommand) {
    let context = room.context();
    let dealer = room.dealer(0);
    let released = Arc::new(Notify::new());
    room.store.data().delay_next_commit = Some(Arc::clone(&released));

    let timer = async {
        room.pause(millis);
        dealer.do_due().await
    };
    let release = async {
        tokio::task::yield_now().await;
        released.notify_one();
    };

    let (changed, fired, ()) = tokio::join!(dealer.change_table(TABLE, change, &context), timer, release);
    assert!(changed.is_ok() && fired == 1, "{fired} timers, {changed:?}");
}

#[tokio::test]
async fn sitting_in_just_before_queued_time_out_restores_full_time_to_act() {
    // A time to act of 0 turns the clock off.
    for time_to_act_ms in [15_000, 0] {
        let mut settings = settings();
        settings.hand.clock = Clock { time_to_act_ms, ..Clock::default() };
        let mut room = Room::new(settings, ONE_DEALER, THREE_PLAYERS).await;
        room.deal().await;
        let [first, ..] = turn_order(&room).await;
        room.change(TableCommand::LeaveSeat { player: player(first), after_hand: true }).await;

        let sit_in = TableCommand::SetSittingOut { player: player(first), sitting_out: false };
        commit_ahead_of_timer(&mut room, 0, sit_in).await;

        room.wait(TURN_MS - 1).await;
        assert_eq!(room.hand_events(1), [""; 0]);

        room.wait(1).await;
        assert_eq!(room.hand_events(1).contains(&format!("{first} timed out")), time_to_act_ms > 0);
    }
}

/// Also covers a timer that fires late, which would otherwise restart the clock.
#[tokio::test]
async fn disconnecting_just_before_queued_time_out_grants_reconnect_time() {
    for late in [0, 500] {
        let mut room = Room::new(with_reconnect_time(20_000), ONE_DEALER, THREE_PLAYERS).await;
        room.deal().await;
        let [first, ..] = turn_order(&room).await;
        room.wait(TURN_MS - 500).await;

        let disconnect = TableCommand::SetConnected { player: player(first), connected: false };
        commit_ahead_of_timer(&mut room, 500 + late, disconnect).await;

        room.wait(20_000 - late - 1).await;
        assert_eq!(room.hand_events(1), [""; 0]);

        room.wait(1).await;
        assert_eq!(room.hand_events(1)[0], format!("{first} timed out"));
    }
}

#[tokio::test]
async fn queued_automatic_deal_respects_changed_delay() {
    for deal_after_ms in [Some(10_000), None] {
        let mut room =
            Room::new(TableSettings { deal_after_ms: Some(500), ..settings() }, ONE_DEALER, TWO_PLAYERS).await;
        room.run_due_work().await;
        while room.check_or_call().await.view.legal.seat.is_some() {}

        let change_delay = TableCommand::ChangeSettings(TableSettings { deal_after_ms, ..settings() });
        commit_ahead_of_timer(&mut room, 500, change_delay).await;

        // The new delay counts from the end of the hand, which was 500 ms ago.
        room.wait(10_000 - 500 - 1).await;
        assert_eq!(room.hand().await.view.number, 1);

        room.wait(1).await;
        assert_eq!(room.hand().await.view.number, if deal_after_ms.is_some() { 2 } else { 1 });
    }
}
