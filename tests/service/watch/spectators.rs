//! Tests that every call shows a table to spectators later than to its players, as set by `spectator_delay` (promise 3
//! in `docs/guarantees.md`).

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use razz_dealer::internal::dealer::{DealerError, RequestContext, TableRequest};
use razz_dealer::internal::engine::{Settings, TableCommand, Viewer};
use support::faults::{Fault, FaultyStore};
use support::test_dealer::{
    TABLE, TestDb, TestDealer, act, chips, context, player, sealing_key, seat, settings, viewer,
};
use support::test_server::seeded_decks;
use support::wait::WithTimeout;
use support::wallet_of;

/// A player who has no seat.
const SPECTATOR: u8 = 9;
/// The chips with which the fixture seats each player.
const STACK: i64 = 500;
const DELAY: Duration = Duration::from_secs(3);
const LONG_DELAY_MS: u32 = 600_000;

support::on_both_stores! {
    hand_is_hidden_from_spectators_until_delay_passes,
    action_is_rejected_if_response_is_requested_for_a_spectator,
    player_who_has_left_cannot_bypass_spectator_delay_by_retrying,
    hand_keeps_its_initial_spectator_delay,
    watcher_who_takes_seat_gets_updates_without_delay,
    spectator_stream_starts_at_last_released_hand,
    frequently_reconnecting_spectator_still_receives_events,
    spectator_of_busy_table_misses_no_events,
    resumed_spectator_gets_no_extra_delay:
        ["needs an idle machine: tests/run", "needs Postgres and an idle machine: tests/run"],
}

/// Seats players at a table with a spectator delay. A long delay elapses only when the test calls
/// [`advance_past_delay`].
async fn dealer_with_movable_clock(
    db: &TestDb,
    players: u8,
    spectator_delay_ms: u32,
) -> (TestDealer, Arc<FaultyStore>) {
    let store = Arc::new(FaultyStore::new(db.store().await, Fault::Block, 0));
    // With random decks, a player could lose all chips before a test's last hand.
    let dealer = TestDealer::with_store(store.clone(), sealing_key(1), seeded_decks(1));
    dealer.set_up_table(Settings { spectator_delay_ms, ..settings() }, players).await;
    (dealer.with_live_updates(), store)
}

fn advance_past_delay(store: &FaultyStore) {
    store.clock_offset.store(i64::from(LONG_DELAY_MS) * 1000, Ordering::Relaxed);
}

async fn dealer_with_short_delay(db: &TestDb, players: u8) -> TestDealer {
    let spectator_delay_ms = u32::try_from(DELAY.as_millis()).expect("short");
    let delayed = Settings { spectator_delay_ms, ..settings() };
    TestDealer::with_table(db, delayed, players).await.with_live_updates()
}

async fn hand_is_hidden_from_spectators_until_delay_passes(db: &TestDb) {
    let (mut test_dealer, store) = dealer_with_movable_clock(db, 2, LONG_DELAY_MS).await;
    let spectator = viewer(SPECTATOR);
    let dealer = test_dealer.dealer.clone();

    let hand = test_dealer.play_hand().await;

    let table = dealer.table(TABLE, &spectator).await.expect("the table");
    assert!(table.hand.is_none(), "GetTable");
    assert_eq!((table.chips[seat(1)], table.chips[seat(2)]), (chips(STACK), chips(STACK)), "who has won");
    let early = [
        dealer.hand(hand.id, &spectator).await.err(),
        dealer.hand_history(hand.id, &spectator).await.err(),
        dealer.card_proofs(hand.id, &spectator).await.err(),
    ];
    assert!(early.iter().all(|error| matches!(error, Some(DealerError::HandUnknown(_)))), "{early:?}");
    dealer.hand(hand.id, &viewer(1)).await.expect("players see it at once");

    advance_past_delay(&store);
    assert_eq!(dealer.hand(hand.id, &spectator).await.expect("its time has come").tip, hand.tip);
    test_dealer.close().await;
}

/// Without the delay, a player who has left could follow the next hand by retrying `LeaveSeat`.
async fn player_who_has_left_cannot_bypass_spectator_delay_by_retrying(db: &TestDb) {
    let (mut test_dealer, store) = dealer_with_movable_clock(db, 3, LONG_DELAY_MS).await;
    let leave = TableCommand::LeaveSeat { player: player(3), after_hand: false };
    let own = RequestContext { actor: "player:p3".to_owned(), ..context() };
    let dealer = test_dealer.dealer.clone();
    dealer.change_table(TABLE, leave.clone(), &own).await.expect("no hand is played");

    let hand = test_dealer.play_hand().await;
    let again = dealer.change_table(TABLE, leave.clone(), &own).await.expect("a repeat").table;
    assert!(again.hand.is_none(), "the hand of the others");
    assert_eq!((again.chips[seat(1)], again.chips[seat(2)]), (chips(STACK), chips(STACK)), "who has won");

    advance_past_delay(&store);
    let later = dealer.change_table(TABLE, leave, &own).await.expect("a repeat").table;
    assert_eq!(later.hand.expect("its time has come").tip, hand.tip);
    test_dealer.close().await;
}

/// A platform can request the response to an action as any player, including a spectator.
async fn action_is_rejected_if_response_is_requested_for_a_spectator(db: &TestDb) {
    let (mut test_dealer, _) = dealer_with_movable_clock(db, 2, LONG_DELAY_MS).await;
    let hand = test_dealer.deal().await;
    let (seat, action) = test_dealer.bots.choose(&hand.view).expect("a turn");
    let act = act(&hand, seat, action);
    let dealer = &test_dealer.dealer;

    let refused = dealer.play(TABLE, &context(), &act, &viewer(SPECTATOR)).await.expect_err("a spectator");
    assert_matches!(refused, DealerError::HandUnknown(_), "{refused}");
    assert_eq!(test_dealer.table().await.hand.expect("the hand").tip, hand.tip, "nothing has changed");

    dealer.play(TABLE, &context(), &act, &viewer(1)).await.expect("a player of the hand");
    test_dealer.close().await;
}

async fn hand_keeps_its_initial_spectator_delay(db: &TestDb) {
    let (mut test_dealer, _) = dealer_with_movable_clock(db, 2, LONG_DELAY_MS).await;
    let spectator = viewer(SPECTATOR);
    let dealer = test_dealer.dealer.clone();
    test_dealer.play_hand().await;
    let hand = test_dealer.deal().await;
    let mut watch = test_dealer.watch(&spectator, None).await;
    assert!(watch.next().with_timeout("an update").await.expect("the table").table.hand.is_none(), "WatchTable");

    // Removing the delay during the second hand reveals neither of the first two.
    test_dealer.change(TableCommand::ChangeSettings(settings().into())).await.expect("no delay any more");
    assert_matches!(dealer.hand(hand.id, &spectator).await, Err(DealerError::HandUnknown(_)), "GetHand");
    let table = dealer.table(TABLE, &spectator).await.expect("the table");
    assert!(table.hand.is_none(), "GetTable");
    assert_eq!(
        (table.chips[seat(1)], table.chips[seat(2)]),
        (chips(STACK), chips(STACK)),
        "who has won the hand before"
    );
    assert!(tokio::time::timeout(DELAY / 3, watch.next()).await.is_err(), "WatchTable");

    test_dealer.play_out(hand).await;
    test_dealer.play(TableRequest::Settle { hand: 2 }).await.expect("settled");
    let next = test_dealer.deal().await;

    // The next hand has no delay, but it must stay hidden because its stacks reveal the results of the earlier hands.
    assert_matches!(dealer.hand(next.id, &spectator).await, Err(DealerError::HandUnknown(_)), "GetHand");
    let table = dealer.table(TABLE, &spectator).await.expect("the table");
    assert!(table.hand.is_none() && [1, 2].iter().all(|&at| table.chips[seat(at)] == chips(STACK)), "{table:?}");

    // Its streams stay silent too, even with the resume token of a seated player.
    let mut of_hand = dealer.watch_hand(next.id, &Viewer::Public, None).await.expect("a stream");
    let mut of_player = test_dealer.watch(&viewer(1), None).await;
    let live = of_player.next().with_timeout("an update").await.expect("a player's view").place;
    drop(of_player);
    let mut resumed = test_dealer.watch(&Viewer::Public, Some(live)).await;
    test_dealer.play_out(next).await;
    assert!(tokio::time::timeout(DELAY / 6, of_hand.next()).await.is_err(), "WatchHand");
    assert!(tokio::time::timeout(DELAY / 6, resumed.next()).await.is_err(), "the resume token of a player");
    test_dealer.close().await;
}

async fn watcher_who_takes_seat_gets_updates_without_delay(db: &TestDb) {
    let (dealer, _) = dealer_with_movable_clock(db, 1, LONG_DELAY_MS).await;
    let mut watch = dealer.watch(&viewer(2), None).await;

    let take = TableCommand::TakeSeat { seat: None, player: player(2), chips: chips(STACK) };
    dealer.dealer.deposit(wallet_of(&player(2)), chips(STACK), &context()).await.expect("a deposit");
    dealer.change(take).await.expect("a seat");
    let dealt = dealer.deal().await;

    let wait_for_deal = async {
        while watch.next().await.expect("an update").table.hand.as_ref().is_none_or(|hand| hand.id != dealt.id) {}
    };
    wait_for_deal.with_timeout("the deal, which has no delay for a player").await;
    dealer.close().await;
}

async fn spectator_stream_starts_at_last_released_hand(db: &TestDb) {
    let (mut dealer, store) = dealer_with_movable_clock(db, 2, 0).await;
    let first = dealer.play_hand().await;
    let delayed = Settings { spectator_delay_ms: LONG_DELAY_MS, ..settings() };
    dealer.change(TableCommand::ChangeSettings(delayed.into())).await.expect("a delay");
    let before = dealer.table().await;
    let second = dealer.play_hand().await;

    let mut watches = [dealer.watch(&Viewer::Public, None).await, dealer.watch(&viewer(SPECTATOR), None).await];
    for watch in &mut watches {
        let update = watch.next().with_timeout("an update").await.expect("the table");
        let table = &update.table;
        assert_eq!(table.hand.as_ref().map(|hand| hand.tip), Some(first.tip));
        assert_eq!((&table.chips, table.next_hand), (&before.chips, before.next_hand), "what the second hand changes");
        let place = update.place;
        assert_eq!((place.hand, place.hand_tip), (Some(first.id), first.tip), "how far the second one is");
    }

    advance_past_delay(&store);
    for watch in &mut watches {
        let update = watch.next().with_timeout("an update").await.expect("the second hand");
        assert!(!update.events.is_empty(), "all of it");
        assert_eq!(update.table.hand.as_ref().map(|hand| hand.tip), Some(second.tip));
    }
    dealer.close().await;
}

/// A stream ends when its caller's token expires, and a token's lifetime can be shorter than the delay.
async fn frequently_reconnecting_spectator_still_receives_events(db: &TestDb) {
    let mut dealer = dealer_with_short_delay(db, 2).await;
    let mut place = None;
    let mut received = 0;

    let seen = tokio::time::timeout(60 * DELAY, async {
        while received == 0 {
            dealer.play_hand().await;
            let mut watch = dealer.watch(&viewer(SPECTATOR), place).await;
            // Each stream is dropped after a silence that is much shorter than the delay.
            while let Ok(update) = tokio::time::timeout(DELAY / 4, watch.next()).await {
                let update = update.expect("an update");
                place = Some(update.place);
                received += update.events.len();
            }
        }
    });
    seen.await.expect("the first hand, while others are played");
    dealer.close().await;
}

/// More changes happen during the delay than the dealer buffers in memory.
async fn spectator_of_busy_table_misses_no_events(db: &TestDb) {
    const CHANGES: usize = 400;
    let dealer = dealer_with_short_delay(db, 2).await;
    let mut watch = dealer.watch(&Viewer::Public, None).await;
    watch.next().with_timeout("an update").await.expect("the table");

    let listener = tokio::spawn(async move {
        let mut received = 0;
        while received < CHANGES {
            received += watch.next().await.expect("an update").events.len();
        }
        received
    });

    for number in 0..CHANGES {
        let toggle = TableCommand::SetSittingOut { player: player(1), sitting_out: number % 2 == 0 };
        dealer.change(toggle).await.expect("sits out or in");
    }

    let received = listener.with_timeout("all changes").await.expect("joined");
    assert_eq!(received, CHANGES, "nothing comes twice");
    dealer.close().await;
}

async fn resumed_spectator_gets_no_extra_delay(db: &TestDb) {
    const CHANGES_WHILE_AWAY: usize = 4;
    const CHANGES_AFTER_RESUMING: usize = 12;
    let dealer = dealer_with_short_delay(db, 2).await;
    let mut watch = dealer.watch(&Viewer::Public, None).await;
    let place = watch.next().with_timeout("an update").await.expect("the table").place;
    drop(watch);

    for number in 0..CHANGES_WHILE_AWAY {
        let toggle = TableCommand::SetSittingOut { player: player(1), sitting_out: number % 2 == 0 };
        dealer.change(toggle).await.expect("sits out or in");
    }

    let mut watch = dealer.watch(&Viewer::Public, Some(place)).await;
    let mut received = 0;
    for number in 0..CHANGES_AFTER_RESUMING {
        let toggle = TableCommand::SetSittingOut { player: player(1), sitting_out: number % 2 == 0 };
        dealer.change(toggle).await.expect("sits out or in");
        tokio::time::sleep(DELAY / 10).await;
    }

    let catch_up = tokio::time::timeout(2 * DELAY, async {
        while received < CHANGES_WHILE_AWAY + CHANGES_AFTER_RESUMING {
            received += watch.next().await.expect("an update").events.len();
        }
    });
    catch_up.await.expect("nothing comes later than the delay");
    dealer.close().await;
}
