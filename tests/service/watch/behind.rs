//! Tests spectators who are far behind their table. They must see nothing too early (promise 3 in
//! `docs/guarantees.md`), and their view must never move backwards.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use razz_dealer::dealer::{DealerError, Decks, TablePlace};
use razz_dealer::engine::{Settings, TableCommand, Viewer};
use razz_dealer::ledger::TableId;
use support::faults::{Fault, Faulty};
use support::house::{AN_HOUR, Ground, House, TABLE, act, chips, context, key, player, seat, settings, viewer};
use support::wait::InTime;

const MINUTE: i64 = 60_000_000;

/// Seats two players at a table with a spectator delay of one hour. The returned store lets the test move the
/// database's clock.
async fn delayed(ground: &Ground) -> (House, Arc<Faulty>) {
    let store = Arc::new(Faulty::new(ground.store().await, Fault::Waits, 0));
    let house = House::with(store.clone(), key(1), Decks::OsEntropy);
    house.sit(Settings { spectator_delay_ms: AN_HOUR, ..settings() }, 2).await;
    (house.feeding(), store)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_new_player_does_not_wait_behind_a_full_queue() {
    let ground = Ground::server().await;
    let (house, _) = delayed(&ground).await;
    let mut watch = house.watch(&viewer(3), None).await;
    let seated =
        tokio::spawn(
            async move { while watch.next().await.expect("an update").table.state.seats[seat(3)].is_none() {} },
        );
    for number in 0..300 {
        let toggle = TableCommand::SetSittingOut { player: player(1), sitting_out: number % 2 == 0 };
        house.change(toggle).await.expect("sits out or in");
    }
    house.dealer.deposit(player(3), chips(500), &context()).await.expect("a deposit");
    let take = TableCommand::TakeSeat { seat: Some(seat(3)), player: player(3), chips: chips(500) };
    house.change(take).await.expect("a seat");
    seated.in_time("the seat, which has no delay").await.expect("joined");
    house.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_change_of_seats_does_not_show_who_has_won() {
    let ground = Ground::server().await;
    let (mut house, _) = delayed(&ground).await;
    house.whole_hand().await;
    house.change(TableCommand::LeaveSeat { player: player(1), after_hand: false }).await.expect("leaves");
    let take = TableCommand::TakeSeat { seat: Some(seat(5)), player: player(1), chips: chips(1_000) };
    house.change(take).await.expect("another seat");
    let table = house.dealer.table(TABLE, &viewer(9)).await.expect("the table");
    assert_eq!(table.chips[seat(5)], chips(500));
    house.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_spectator_who_resumes_within_a_hand_still_sees_it() {
    let ground = Ground::server().await;
    let (mut house, store) = delayed(&ground).await;
    let dealt = house.deal().await;
    store.ahead.store(61 * MINUTE, Ordering::Relaxed);
    let seen = house.watch(&viewer(9), None).await.next().in_time("an update").await.expect("the deal");
    let (seat, action) = house.bots.choose(&dealt.view).expect("a turn");
    house.play(act(&dealt, seat, action)).await.expect("an action");
    let of_player = house.watch(&viewer(1), None).await.next().in_time("an update").await.expect("the action").place;

    let mut own = house.watch(&viewer(9), Some(seen.place)).await;
    let mut borrowed = house.watch(&viewer(9), Some(of_player)).await;
    let (own, borrowed) = tokio::try_join!(own.next(), borrowed.next()).expect("heartbeats");
    assert_eq!(own.table.hand.as_ref().map(|hand| hand.tip), Some(dealt.tip));
    assert_eq!((&own.table.chips, own.table.next_hand), (&seen.table.chips, seen.table.next_hand));
    let shown = (borrowed.table.hand.as_ref().map(|hand| hand.tip), &borrowed.table.chips);
    assert_eq!(shown, (Some(dealt.tip), &seen.table.chips), "a player's resume token shows nothing early");
    house.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn hidden_hands_are_not_read_again_for_each_update() {
    const HANDS: i64 = 30;
    let ground = Ground::server().await;
    let (mut house, store) = delayed(&ground).await;
    let mut played = Vec::new();
    for number in 0..HANDS {
        store.ahead.store(number * MINUTE, Ordering::Relaxed);
        for player in [player(1), player(2)] {
            house.change(TableCommand::AddChips { player, chips: chips(100) }).await.expect("enough chips");
        }
        played.push(house.whole_hand().await.tip);
    }
    store.hands.store(0, Ordering::Relaxed);
    let mut watch = house.watch(&Viewer::Public, None).await;
    watch.next().in_time("an update").await.expect("the table before the first hand");
    for (number, tip) in (0..).zip(played) {
        store.ahead.store((61 + number) * MINUTE, Ordering::Relaxed);
        assert_eq!(watch.next().in_time("an update").await.expect("the next hand").place.hand_tip, tip);
    }
    let reads = store.hands.load(Ordering::Relaxed);
    assert!(reads <= 8 * HANDS.unsigned_abs(), "{reads} reads for {HANDS} hands");
    house.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_forged_resume_token_does_not_show_the_hand_of_another_table() {
    let ground = Ground::server().await;
    let (house, _) = delayed(&ground).await;
    let hidden = house.deal().await;
    let (dealer, own) = (&house.dealer, TableId([4; 16]));
    dealer.create_table(own, settings().into(), &context()).await.expect("a table");
    dealer.deposit(player(3), chips(500), &context()).await.expect("a deposit");
    let take = TableCommand::TakeSeat { seat: None, player: player(3), chips: chips(500) };
    dealer.change_table(own, take, &context()).await.expect("a seat");

    let forged = TablePlace { hand: Some(hidden.id), ..TablePlace::default() };
    let shown =
        dealer.watch_table(own, &viewer(3), Some(forged)).await.expect("a stream").next().in_time("an update").await;
    assert!(matches!(shown, Err(DealerError::PlaceUnknown)), "{shown:?}");
    house.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_spectator_who_sits_down_sees_the_hand_of_each_event() {
    let ground = Ground::server().await;
    let (house, _) = delayed(&ground).await;
    let mut watch = house.watch(&viewer(3), None).await;
    watch.next().in_time("an update").await.expect("the table");
    let dealt = house.deal().await;
    house.dealer.deposit(player(3), chips(500), &context()).await.expect("a deposit");
    let take = TableCommand::TakeSeat { seat: None, player: player(3), chips: chips(500) };
    house.change(take).await.expect("a seat");
    let update = watch.next().in_time("an update").await.expect("the deal");
    assert_eq!(update.table.hand.as_ref().map(|hand| hand.tip), Some(dealt.tip));
    drop(watch);
    house.close().await;
}
