//! Tests spectators who are far behind their table. They must see nothing too early (promise 3 in
//! `docs/guarantees.md`), and their view must never move backwards.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use razz_dealer::internal::dealer::{DealerError, Decks, TableCursor};
use razz_dealer::internal::engine::{Settings, TableCommand, Viewer};
use razz_dealer::internal::ledger::TableId;
use support::faults::{Fault, FaultyStore};
use support::test_dealer::{
    HOUR_MS, TABLE, TestDb, TestDealer, act, chips, context, player, sealing_key, seat, settings, viewer,
};
use support::wait::WithTimeout;
use support::wallet_of;

/// A player who has no seat.
const SPECTATOR: u8 = 9;
const MINUTE: i64 = 60_000_000;

/// Seats two players at a table with a spectator delay of one hour. The returned store lets the test move the
/// database's clock.
async fn dealer_with_hour_delay(db: &TestDb) -> (TestDealer, Arc<FaultyStore>) {
    let store = Arc::new(FaultyStore::new(db.store().await, Fault::Block, 0));
    let dealer = TestDealer::with_store(store.clone(), sealing_key(1), Decks::OsEntropy);
    dealer.set_up_table(Settings { spectator_delay_ms: HOUR_MS, ..settings() }, 2).await;
    (dealer.with_live_updates(), store)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn spectator_who_takes_seat_skips_delay_even_with_many_updates_queued() {
    let db = TestDb::postgres().await;
    let (dealer, _) = dealer_with_hour_delay(&db).await;
    let mut watch = dealer.watch(&viewer(3), None).await;
    let wait_for_seat =
        async move { while watch.next().await.expect("an update").table.state.seats[seat(3)].is_none() {} };
    let seated = tokio::spawn(wait_for_seat);

    // These are more changes than the 256 updates that a table buffers.
    for number in 0..300 {
        let toggle = TableCommand::SetSittingOut { player: player(1), sitting_out: number % 2 == 0 };
        dealer.change(toggle).await.expect("sits out or in");
    }
    dealer.dealer.deposit(wallet_of(&player(3)), chips(500), &context()).await.expect("a deposit");
    let take = TableCommand::TakeSeat { seat: Some(seat(3)), player: player(3), chips: chips(500) };
    dealer.change(take).await.expect("a seat");

    seated.with_timeout("the seat, which has no delay").await.expect("joined");
    dealer.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn seat_change_does_not_reveal_the_winner_to_spectators() {
    let db = TestDb::postgres().await;
    let (mut dealer, _) = dealer_with_hour_delay(&db).await;
    dealer.play_hand().await;

    dealer.change(TableCommand::LeaveSeat { player: player(1), after_hand: false }).await.expect("leaves");
    let take = TableCommand::TakeSeat { seat: Some(seat(5)), player: player(1), chips: chips(1_000) };
    dealer.change(take).await.expect("another seat");
    let table = dealer.dealer.table(TABLE, &viewer(SPECTATOR)).await.expect("the table");

    // The spectator still sees the stack with which player 1 began the hidden hand.
    assert_eq!(table.chips[seat(5)], chips(500));
    dealer.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn spectator_resuming_mid_hand_sees_delayed_state() {
    let db = TestDb::postgres().await;
    let (mut dealer, store) = dealer_with_hour_delay(&db).await;
    let dealt = dealer.deal().await;
    // The deal becomes visible, but the action after it stays hidden.
    store.clock_offset.store(61 * MINUTE, Ordering::Relaxed);
    let seen = dealer.watch(&viewer(SPECTATOR), None).await.next().with_timeout("an update").await.expect("the deal");
    let (seat, action) = dealer.bots.choose(&dealt.view).expect("a turn");
    dealer.play(act(&dealt, seat, action)).await.expect("an action");
    let player_place =
        dealer.watch(&viewer(1), None).await.next().with_timeout("an update").await.expect("the action").place;

    let mut own = dealer.watch(&viewer(SPECTATOR), Some(seen.place)).await;
    let mut borrowed = dealer.watch(&viewer(SPECTATOR), Some(player_place)).await;
    let (own, borrowed) = tokio::try_join!(own.next(), borrowed.next()).expect("heartbeats");

    assert_eq!(own.table.hand.as_ref().map(|hand| hand.tip), Some(dealt.tip));
    assert_eq!((&own.table.chips, own.table.next_hand), (&seen.table.chips, seen.table.next_hand));
    let shown = (borrowed.table.hand.as_ref().map(|hand| hand.tip), &borrowed.table.chips);
    assert_eq!(shown, (Some(dealt.tip), &seen.table.chips), "a player's resume token shows nothing early");
    dealer.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn hidden_hands_are_not_reread_for_each_update() {
    const HANDS: i64 = 30;
    /// Rereading all hidden hands for each update would take about `HANDS / 2` reads per hand.
    const MAX_READS_PER_HAND: u64 = 8;
    let db = TestDb::postgres().await;
    let (mut dealer, store) = dealer_with_hour_delay(&db).await;
    let mut played = Vec::new();
    for number in 0..HANDS {
        store.clock_offset.store(number * MINUTE, Ordering::Relaxed);
        for player in [player(1), player(2)] {
            dealer.change(TableCommand::AddChips { player, chips: chips(100) }).await.expect("enough chips");
        }
        played.push(dealer.play_hand().await.tip);
    }

    // The hands were played a minute apart, so each further minute reveals one.
    store.hand_reads.store(0, Ordering::Relaxed);
    let mut watch = dealer.watch(&Viewer::Public, None).await;
    watch.next().with_timeout("an update").await.expect("the table before the first hand");
    for (number, tip) in (0..).zip(played) {
        store.clock_offset.store((61 + number) * MINUTE, Ordering::Relaxed);
        assert_eq!(watch.next().with_timeout("an update").await.expect("the next hand").place.hand_tip, tip);
    }

    let reads = store.hand_reads.load(Ordering::Relaxed);
    assert!(reads <= MAX_READS_PER_HAND * HANDS.unsigned_abs(), "{reads} reads for {HANDS} hands");
    dealer.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn resume_token_with_another_tables_hand_is_rejected() {
    let db = TestDb::postgres().await;
    let (test_dealer, _) = dealer_with_hour_delay(&db).await;
    let hidden = test_dealer.deal().await;
    let dealer = &test_dealer.dealer;
    let own = TableId([4; 16]);
    dealer.create_table(own, settings().into(), &context()).await.expect("a table");
    dealer.deposit(wallet_of(&player(3)), chips(500), &context()).await.expect("a deposit");
    let take = TableCommand::TakeSeat { seat: None, player: player(3), chips: chips(500) };
    dealer.change_table(own, take, &context()).await.expect("a seat");

    let forged = TableCursor { hand: Some(hidden.id), ..TableCursor::default() };
    let mut watch = dealer.watch_table(own, &viewer(3), Some(forged)).await.expect("a stream");
    let shown = watch.next().with_timeout("an update").await;
    drop(watch);

    assert_matches!(shown, Err(DealerError::PlaceUnknown));
    test_dealer.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn spectator_who_takes_seat_sees_the_delayed_hand_in_next_update() {
    let db = TestDb::postgres().await;
    let (dealer, _) = dealer_with_hour_delay(&db).await;
    let mut watch = dealer.watch(&viewer(3), None).await;
    watch.next().with_timeout("an update").await.expect("the table");

    let dealt = dealer.deal().await;
    dealer.dealer.deposit(wallet_of(&player(3)), chips(500), &context()).await.expect("a deposit");
    let take = TableCommand::TakeSeat { seat: None, player: player(3), chips: chips(500) };
    dealer.change(take).await.expect("a seat");
    let update = watch.next().with_timeout("an update").await.expect("the deal");

    assert_eq!(update.table.hand.as_ref().map(|hand| hand.tip), Some(dealt.tip));
    drop(watch);
    dealer.close().await;
}
