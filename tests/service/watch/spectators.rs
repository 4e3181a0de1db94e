//! Tests that every call shows a table to spectators later than to its players, as set by `spectator_delay` (promise 3
//! in `docs/guarantees.md`).

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use razz_dealer::dealer::{DealerError, Decks, RequestContext, TableRequest};
use razz_dealer::engine::{Settings, TableCommand, Viewer};
use support::faults::{Fault, Faulty};
use support::house::{Ground, House, TABLE, act, chips, context, key, player, seat, settings, viewer};
use support::wait::InTime;

const DELAY: Duration = Duration::from_secs(3);
const LONG_DELAY_MS: u32 = 600_000;

support::on_both! {
    nothing_about_a_hand_is_told_early,
    an_action_is_not_answered_for_a_spectator,
    a_repeated_request_shows_a_former_player_nothing,
    a_hand_keeps_the_delay_that_it_began_with,
    who_takes_a_seat_waits_no_longer,
    a_spectator_begins_with_the_last_hand_that_is_not_kept_back,
    a_spectator_whose_stream_breaks_all_the_time_still_sees_the_table,
    a_spectator_misses_nothing_of_a_busy_table,
    a_spectator_who_comes_back_is_not_later_than_others:
        ["needs an idle machine: tests/run", "needs Postgres and an idle machine: tests/run"],
}

/// Seats players at a table with a spectator delay. A long delay elapses only when the test calls [`pass_the_delay`].
async fn held_back(ground: &Ground, players: u8, spectator_delay_ms: u32) -> (House, Arc<Faulty>) {
    let store = Arc::new(Faulty::new(ground.store().await, Fault::Waits, 0));
    let house = House::with(store.clone(), key(1), Decks::OsEntropy);
    house.sit(Settings { spectator_delay_ms, ..settings() }, players).await;
    (house.feeding(), store)
}

fn pass_the_delay(store: &Faulty) {
    store.ahead.store(i64::from(LONG_DELAY_MS) * 1000, Ordering::Relaxed);
}

async fn delayed(ground: &Ground, players: u8) -> House {
    let spectator_delay_ms = u32::try_from(DELAY.as_millis()).expect("short");
    let delayed = Settings { spectator_delay_ms, ..settings() };
    House::seated(ground, delayed, players).await.feeding()
}

async fn nothing_about_a_hand_is_told_early(ground: &Ground) {
    let (mut house, store) = held_back(ground, 2, LONG_DELAY_MS).await;
    let (guest, dealer) = (viewer(9), house.dealer.clone());
    let hand = house.whole_hand().await;
    let table = dealer.table(TABLE, &guest).await.expect("the table");
    assert!(table.hand.is_none(), "GetTable");
    assert_eq!((table.chips[seat(1)], table.chips[seat(2)]), (chips(500), chips(500)), "who has won");
    let early = [
        dealer.hand(hand.id, &guest).await.err(),
        dealer.hand_history(hand.id, &guest).await.err(),
        dealer.card_proofs(hand.id, &guest).await.err(),
    ];
    assert!(early.iter().all(|error| matches!(error, Some(DealerError::HandUnknown(_)))), "{early:?}");
    dealer.hand(hand.id, &viewer(1)).await.expect("players see it at once");
    pass_the_delay(&store);
    assert_eq!(dealer.hand(hand.id, &guest).await.expect("its time has come").tip, hand.tip);
    house.close().await;
}

/// Without the delay, a player who has left could follow the next hand by retrying `LeaveSeat`.
async fn a_repeated_request_shows_a_former_player_nothing(ground: &Ground) {
    let (mut house, store) = held_back(ground, 3, LONG_DELAY_MS).await;
    let leave = TableCommand::LeaveSeat { player: player(3), after_hand: false };
    let own = RequestContext { actor: "player:p3".to_owned(), ..context() };
    let dealer = house.dealer.clone();
    dealer.change_table(TABLE, leave.clone(), &own).await.expect("no hand is played");
    let hand = house.whole_hand().await;
    let again = dealer.change_table(TABLE, leave.clone(), &own).await.expect("a repeat").table;
    assert!(again.hand.is_none(), "the hand of the others");
    assert_eq!((again.chips[seat(1)], again.chips[seat(2)]), (chips(500), chips(500)), "who has won");
    pass_the_delay(&store);
    let later = dealer.change_table(TABLE, leave, &own).await.expect("a repeat").table;
    assert_eq!(later.hand.expect("its time has come").tip, hand.tip);
    house.close().await;
}

/// A platform can request the response to an action as any player, including a spectator.
async fn an_action_is_not_answered_for_a_spectator(ground: &Ground) {
    let (mut house, _) = held_back(ground, 2, LONG_DELAY_MS).await;
    let hand = house.deal().await;
    let (seat, action) = house.bots.choose(&hand.view).expect("a turn");
    let act = act(&hand, seat, action);
    let dealer = &house.dealer;
    let refused = dealer.play(TABLE, &context(), &act, &viewer(9)).await.expect_err("a spectator");
    assert!(matches!(refused, DealerError::HandUnknown(_)), "{refused}");
    assert_eq!(house.table().await.hand.expect("the hand").tip, hand.tip, "nothing has changed");
    dealer.play(TABLE, &context(), &act, &viewer(1)).await.expect("a player of the hand");
    house.close().await;
}

async fn a_hand_keeps_the_delay_that_it_began_with(ground: &Ground) {
    let (mut house, _) = held_back(ground, 2, LONG_DELAY_MS).await;
    let (guest, dealer) = (viewer(9), house.dealer.clone());
    house.whole_hand().await;
    let hand = house.deal().await;
    let mut watch = house.watch(&guest, None).await;
    assert!(watch.next().in_time("an update").await.expect("the table").table.hand.is_none(), "WatchTable");
    house.change(TableCommand::ChangeSettings(settings().into())).await.expect("no delay any more");
    assert!(dealer.hand(hand.id, &guest).await.is_err(), "GetHand");
    let table = dealer.table(TABLE, &guest).await.expect("the table");
    assert!(table.hand.is_none(), "GetTable");
    assert_eq!((table.chips[seat(1)], table.chips[seat(2)]), (chips(500), chips(500)), "who has won the hand before");
    assert!(tokio::time::timeout(DELAY / 3, watch.next()).await.is_err(), "WatchTable");
    house.play_out(hand).await;
    house.play(TableRequest::Settle { hand: 2 }).await.expect("settled");
    let next = house.deal().await;
    // The next hand has no delay, but it must stay hidden because its stacks reveal the results of the earlier hands.
    assert!(dealer.hand(next.id, &guest).await.is_err(), "GetHand");
    let table = dealer.table(TABLE, &guest).await.expect("the table");
    assert!(table.hand.is_none() && [1, 2].iter().all(|&at| table.chips[seat(at)] == chips(500)), "{table:?}");
    let mut of_hand = dealer.watch_hand(next.id, &Viewer::Public, None).await.expect("a stream");
    let live = house.watch(&viewer(1), None).await.next().in_time("an update").await.expect("a player's view").place;
    let mut resumed = house.watch(&Viewer::Public, Some(live)).await;
    house.play_out(next).await;
    assert!(tokio::time::timeout(DELAY / 6, of_hand.next()).await.is_err(), "WatchHand");
    assert!(tokio::time::timeout(DELAY / 6, resumed.next()).await.is_err(), "the resume token of a player");
    house.close().await;
}

async fn who_takes_a_seat_waits_no_longer(ground: &Ground) {
    let (house, _) = held_back(ground, 1, LONG_DELAY_MS).await;
    let mut watch = house.watch(&viewer(2), None).await;
    let take = TableCommand::TakeSeat { seat: None, player: player(2), chips: chips(500) };
    house.dealer.deposit(player(2), chips(500), &context()).await.expect("a deposit");
    house.change(take).await.expect("a seat");
    let dealt = house.deal().await;
    let told = async {
        while watch.next().await.expect("an update").table.hand.as_ref().is_none_or(|hand| hand.id != dealt.id) {}
    };
    told.in_time("the deal, which has no delay for a player").await;
    house.close().await;
}

async fn a_spectator_begins_with_the_last_hand_that_is_not_kept_back(ground: &Ground) {
    let (mut house, store) = held_back(ground, 2, 0).await;
    let first = house.whole_hand().await;
    let delayed = Settings { spectator_delay_ms: LONG_DELAY_MS, ..settings() };
    house.change(TableCommand::ChangeSettings(delayed.into())).await.expect("a delay");
    let before = house.table().await;
    let second = house.whole_hand().await;
    let mut watches = [house.watch(&Viewer::Public, None).await, house.watch(&viewer(9), None).await];
    for watch in &mut watches {
        let update = watch.next().in_time("an update").await.expect("the table");
        let table = &update.table;
        assert_eq!(table.hand.as_ref().map(|hand| hand.tip), Some(first.tip));
        assert_eq!((&table.chips, table.next_hand), (&before.chips, before.next_hand), "what the second hand changes");
        let place = update.place;
        assert_eq!((place.hand, place.hand_tip), (Some(first.id), first.tip), "how far the second one is");
    }
    pass_the_delay(&store);
    for watch in &mut watches {
        let update = watch.next().in_time("an update").await.expect("the second hand");
        assert!(!update.events.is_empty(), "all of it");
        assert_eq!(update.table.hand.as_ref().map(|hand| hand.tip), Some(second.tip));
    }
    house.close().await;
}

/// A stream ends when its caller's token expires, and a token's lifetime can be shorter than the delay.
async fn a_spectator_whose_stream_breaks_all_the_time_still_sees_the_table(ground: &Ground) {
    let mut house = delayed(ground, 2).await;
    let (mut place, mut told) = (None, 0);
    let seen = tokio::time::timeout(60 * DELAY, async {
        while told == 0 {
            house.whole_hand().await;
            let mut watch = house.watch(&viewer(9), place).await;
            while let Ok(update) = tokio::time::timeout(DELAY / 4, watch.next()).await {
                let update = update.expect("an update");
                place = Some(update.place);
                told += update.events.len();
            }
        }
    });
    seen.await.expect("the first hand, while others are played");
    house.close().await;
}

/// More changes happen during the delay than the dealer buffers in memory.
async fn a_spectator_misses_nothing_of_a_busy_table(ground: &Ground) {
    const CHANGES: usize = 400;
    let house = delayed(ground, 2).await;
    let mut watch = house.watch(&Viewer::Public, None).await;
    watch.next().in_time("an update").await.expect("the table");
    let listener = tokio::spawn(async move {
        let mut heard = 0;
        while heard < CHANGES {
            heard += watch.next().await.expect("an update").events.len();
        }
        heard
    });
    for number in 0..CHANGES {
        let toggle = TableCommand::SetSittingOut { player: player(1), sitting_out: number % 2 == 0 };
        house.change(toggle).await.expect("sits out or in");
    }
    let heard = listener.in_time("all changes").await.expect("joined");
    assert_eq!(heard, CHANGES, "nothing comes twice");
    house.close().await;
}

async fn a_spectator_who_comes_back_is_not_later_than_others(ground: &Ground) {
    let house = delayed(ground, 2).await;
    let mut watch = house.watch(&Viewer::Public, None).await;
    let place = watch.next().in_time("an update").await.expect("the table").place;
    drop(watch);
    for number in 0..4 {
        let toggle = TableCommand::SetSittingOut { player: player(1), sitting_out: number % 2 == 0 };
        house.change(toggle).await.expect("sits out or in");
    }
    let mut watch = house.watch(&Viewer::Public, Some(place)).await;
    let mut heard = 0;
    for number in 0..12 {
        let toggle = TableCommand::SetSittingOut { player: player(1), sitting_out: number % 2 == 0 };
        house.change(toggle).await.expect("sits out or in");
        tokio::time::sleep(DELAY / 10).await;
    }
    let told = tokio::time::timeout(2 * DELAY, async {
        while heard < 16 {
            heard += watch.next().await.expect("an update").events.len();
        }
    });
    told.await.expect("nothing comes later than the delay");
    house.close().await;
}
