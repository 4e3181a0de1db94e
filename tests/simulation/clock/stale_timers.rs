//! Tests of timers that fire while another command holds the table's lock, and that are obsolete once that command
//! commits.

use std::sync::Arc;

use razz_dealer::engine::{Clock, TableCommand, TableSettings};
use tokio::sync::Notify;

use super::room::{Room, TABLE, player, settings};
use super::{turn_order, with_clock};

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
    for time_to_act_ms in [15_000, 0] {
        let mut settings = settings();
        settings.hand.clock = Clock { time_to_act_ms, ..Clock::default() };
        let mut room = Room::new(settings, 1, 3).await;
        room.deal().await;
        let [first, ..] = turn_order(&room).await;
        room.change(TableCommand::LeaveSeat { player: player(first), after_hand: true }).await;

        commit_ahead_of_timer(&mut room, 0, TableCommand::SetSittingOut { player: player(first), sitting_out: false })
            .await;

        room.wait(14_999).await;
        assert_eq!(room.hand_events(1), [""; 0]);

        room.wait(1).await;
        assert_eq!(room.hand_events(1).contains(&format!("{first} timed out")), time_to_act_ms > 0);
    }
}

/// Also covers a timer that fires late, which would otherwise restart the clock.
#[tokio::test]
async fn disconnecting_just_before_queued_time_out_grants_reconnect_time() {
    for late in [0, 500] {
        let mut room = Room::new(with_clock(0, 20_000), 1, 3).await;
        room.deal().await;
        let [first, ..] = turn_order(&room).await;
        room.wait(14_500).await;

        commit_ahead_of_timer(
            &mut room,
            500 + late,
            TableCommand::SetConnected { player: player(first), connected: false },
        )
        .await;

        room.wait(19_999 - late).await;
        assert_eq!(room.hand_events(1), [""; 0]);

        room.wait(1).await;
        assert_eq!(room.hand_events(1)[0], format!("{first} timed out"));
    }
}

#[tokio::test]
async fn queued_automatic_deal_respects_changed_delay() {
    for deal_after_ms in [Some(10_000), None] {
        let mut room = Room::new(TableSettings { deal_after_ms: Some(500), ..settings() }, 1, 2).await;
        room.wait(0).await;
        while room.check_or_call().await.view.legal.seat.is_some() {}

        commit_ahead_of_timer(
            &mut room,
            500,
            TableCommand::ChangeSettings(TableSettings { deal_after_ms, ..settings() }),
        )
        .await;

        room.wait(9_499).await;
        assert_eq!(room.hand().await.view.number, 1);

        room.wait(1).await;
        assert_eq!(room.hand().await.view.number, 1 + u64::from(deal_after_ms.is_some()));
    }
}
