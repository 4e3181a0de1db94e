//! Tests that the action clock is fair (R40): no caller can stop it, and no player is timed out because of a fault
//! outside their control.

use std::assert_matches;
use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, DealerError, Decks, Limits};
use razz_dealer::internal::engine::{Action, TableCommand, TableSettings};
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::store::{Epoch, StoreError};
use razz_dealer::internal::world::World;
use tokio::sync::Notify;

use super::room::{
    HOUR_MS, ONE_DEALER, ONE_PLAYER, Room, TABLE, THREE_PLAYERS, TURN_MS, TWO_DEALERS, player, settings,
};
use super::{turn_order, with_clock, with_time_bank};

#[tokio::test]
async fn retried_requests_do_not_delay_time_out() {
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    room.deal().await;
    let [first, ..] = turn_order(&room).await;

    let context = room.context();
    // Retry every 100 ms for the whole turn.
    for _ in 0..TURN_MS / 100 {
        let sit_in = TableCommand::SetSittingOut { player: player(first), sitting_out: false };
        room.dealer(0).change_table(TABLE, sit_in, &context).await.expect("a repeat changes nothing");
        room.wait(100).await;
    }

    assert_eq!(room.hand_events(1), [format!("{first} timed out"), format!("{first} brings in")]);
}

/// The dealer's limit on concurrent commands is zero, so it rejects all external commands.
#[tokio::test]
async fn overloaded_dealer_still_times_players_out() {
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    room.deal().await;
    let [first, ..] = turn_order(&room).await;

    let store = Arc::clone(&room.store);
    let limits = Limits { commands: 0, ..Limits::default() };
    let overloaded =
        Dealer::with_limits(store, World::scripted(0, 1, 50), SealingKey::new([1; 32]), Decks::OsEntropy, limits);
    room.dealers[0] = Some(Arc::new(overloaded));
    // The new dealer first restarts the clock, so the time-out is the second event.
    room.wait(2 * TURN_MS + 10_000).await;

    assert_eq!(room.hand_events(1)[1], format!("{first} timed out"));
}

#[tokio::test]
async fn failure_to_store_action_restarts_clock() {
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    let seen = room.deal().await;
    let [first, ..] = turn_order(&room).await;
    room.wait(TURN_MS - 500).await;

    // The action's commit hangs until the deadline, and then fails.
    let store = Arc::clone(&room.store);
    let dealer = room.dealer(0);
    let released = Arc::new(Notify::new());
    store.data().fail_next_commit = Some(Arc::clone(&released));
    let time_out = async {
        store.data().clock += 500_000;
        dealer.do_due().await
    };
    let release = async {
        // At this point, the time-out is queued behind the action.
        tokio::task::yield_now().await;
        released.notify_one();
    };
    let (acted, ..) = tokio::join!(room.act(0, &seen, Action::BringIn), time_out, release);

    assert_matches!(acted, Err(DealerError::Store(StoreError::Busy)));
    room.wait(1_000).await;
    assert_eq!(room.hand_events(1), [format!("{first} restarted")]);

    room.act(0, &seen, Action::BringIn).await.expect("nobody has acted");
}

#[tokio::test]
async fn small_backward_clock_jump_does_not_shorten_turn() {
    const THINK_MS: i64 = 5_000;
    const JUMP_MS: i64 = 400;
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    room.deal().await;
    let [first, ..] = turn_order(&room).await;
    room.wait(THINK_MS).await;

    room.pause(-JUMP_MS);
    room.run_due_work().await;

    room.wait(TURN_MS - THINK_MS + JUMP_MS - 1).await;
    assert_eq!(room.hand_events(1), [""; 0]);

    room.wait(1).await;
    assert_eq!(room.hand_events(1), [format!("{first} timed out"), format!("{first} brings in")]);
}

/// No hand can be dealt, because one of the two players with chips is sitting out.
#[tokio::test]
async fn table_that_cannot_deal_is_rarely_polled() {
    let mut room = Room::new(TableSettings { deal_after_ms: Some(0), ..settings() }, TWO_DEALERS, ONE_PLAYER).await;
    room.sit(2).await;
    room.run_due_work().await;
    room.change(TableCommand::SetSittingOut { player: player(2), sitting_out: true }).await;
    room.play_out().await;
    room.wait(5_000).await;
    let before = room.store.data().position_reads;

    room.wait(50_000).await;

    let read = room.store.data().position_reads - before;
    // Each dealer may look once every ten seconds, which is at most six times.
    assert!(read <= 2 * 6, "two dealers have looked {read} times");
}

/// The time-out is delayed by another command at the same table.
#[tokio::test]
async fn delayed_time_out_still_uses_time_bank() {
    let mut room = Room::new(with_time_bank(10_000), ONE_DEALER, THREE_PLAYERS).await;
    room.deal().await;
    let [first, second, _] = turn_order(&room).await;
    room.wait(TURN_MS + 10_000 - 500).await;

    // The other command's commit hangs from half a second before the deadline until half a second after it.
    let store = Arc::clone(&room.store);
    let dealer = room.dealer(0);
    let released = Arc::new(Notify::new());
    let context = room.context();
    let sit_out = TableCommand::SetSittingOut { player: player(second), sitting_out: true };
    store.data().fail_next_commit = Some(Arc::clone(&released));
    let time_out = async {
        store.data().clock += 500_000;
        dealer.do_due().await
    };
    let release = async {
        // At this point, the time-out is queued behind the table change.
        tokio::task::yield_now().await;
        store.data().clock += 500_000;
        released.notify_one();
    };
    let (changed, ..) = tokio::join!(dealer.change_table(TABLE, sit_out, &context), time_out, release);

    assert_matches!(changed, Err(DealerError::Store(StoreError::Busy)), "it was not stored");
    assert_eq!(room.hand_events(1)[..2], [format!("{first} used 10000"), format!("{first} timed out")]);
}

/// The database's clock was an hour ahead when it started, and was corrected afterwards.
#[tokio::test]
async fn future_database_start_time_is_not_treated_as_outage() {
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    let now = room.store.data().clock;
    room.store.data().epoch = Epoch(now + HOUR_MS * 1_000);

    room.deal().await;
    let [first, ..] = turn_order(&room).await;
    room.wait(TURN_MS).await;

    assert_eq!(room.hand_events(1), [format!("{first} timed out"), format!("{first} brings in")]);
}

/// The dealer that handles the action does not know about the disconnect.
#[tokio::test]
async fn disconnect_via_other_dealer_preserves_timer_and_time_bank() {
    // The player acts within the normal time, or within the reconnect time.
    for think_ms in [1_000, TURN_MS + 4_000] {
        let (time_bank_ms, reconnect_ms) = (10_000, 20_000);
        let mut room = Room::new(with_clock(time_bank_ms, reconnect_ms), TWO_DEALERS, THREE_PLAYERS).await;
        let seen = room.deal().await;
        let [first, second, _] = turn_order(&room).await;
        let context = room.context();
        let lost = TableCommand::SetConnected { player: player(first), connected: false };
        room.dealer(1).change_table(TABLE, lost, &context).await.expect("changed");

        room.wait(think_ms).await;
        room.act(0, &seen, Action::BringIn).await.expect("in time");
        assert_eq!(room.hand_events(1), [format!("{first} brings in")]);

        room.wait(TURN_MS + i64::from(time_bank_ms)).await;
        assert_eq!(
            room.hand_events(1)[1..],
            ["used 10000", "timed out", "folds"].map(|what| format!("{second} {what}"))
        );
    }
}
