//! Checks how soon watchers receive updates. The clock is paused, so a busy machine cannot affect the result.
//! `tests/service/watch/` checks the contents of the updates on the real databases.

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::dealer::{Decks, TableWatch};
use razz_dealer::engine::{Settings, TableCommand, Viewer};
use support::house::{AN_HOUR, House, chips, context, key, player, settings, viewer};
use tokio::time::timeout;

use crate::memory::MemoryStore;

/// A limit short enough that neither a database poll nor a heartbeat can have woken the stream.
const AT_ONCE: Duration = Duration::from_millis(100);

async fn seated(players: u8, spectator_delay_ms: u32) -> House {
    let store = Arc::new(MemoryStore::default());
    store.data().clock = 1_750_000_000_000_000;
    let house = House::with(store, key(1), Decks::OsEntropy);
    house.sit(Settings { spectator_delay_ms, ..settings() }, players).await;
    house.feeding()
}

/// Checks that the stream reaches the table's current state immediately.
async fn assert_up_to_date(house: &House, watch: &mut TableWatch) {
    let now = house.table().await;
    let present = (now.tip, now.hand.map(|hand| hand.tip).unwrap_or_default());
    let catch_up = async {
        loop {
            let place = watch.next().await.expect("an update").place;
            if (place.table, place.hand_tip) == present {
                break;
            }
        }
    };
    timeout(AT_ONCE, catch_up).await.expect("the stream is behind the table");
}

#[tokio::test(start_paused = true)]
async fn a_dealer_sends_its_own_changes_at_once() {
    let mut house = seated(3, 0).await;
    let mut watch = house.watch(&Viewer::Public, None).await;
    let start = watch.next().await.expect("the table").place;
    house.whole_hand().await;
    assert_up_to_date(&house, &mut watch).await;
    house.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");
    assert_up_to_date(&house, &mut watch).await;
    house.deal().await;
    assert_up_to_date(&house, &mut watch).await;
    assert_up_to_date(&house, &mut house.watch(&Viewer::Public, Some(start)).await).await;
}

#[tokio::test(start_paused = true)]
async fn a_spectator_who_takes_a_seat_sees_the_deal_at_once() {
    let house = seated(1, AN_HOUR).await;
    let mut watch = house.watch(&viewer(2), None).await;
    house.dealer.deposit(player(2), chips(500), &context()).await.expect("a deposit");
    house.change(TableCommand::TakeSeat { seat: None, player: player(2), chips: chips(500) }).await.expect("a seat");
    house.deal().await;
    assert_up_to_date(&house, &mut watch).await;
}

/// Heartbeats are needed because proxies close idle connections.
#[tokio::test(start_paused = true)]
async fn a_watcher_hears_from_a_silent_table_now_and_then() {
    let house = seated(2, 0).await;
    let mut watch = house.watch(&Viewer::Public, None).await;
    let first = watch.next().await.expect("the table");
    let again = timeout(Duration::from_secs(25), watch.next()).await.expect("a heartbeat").expect("an update");
    assert_eq!((again.place, again.events.len()), (first.place, 0));
}

#[tokio::test(start_paused = true)]
async fn the_stream_of_a_hidden_hand_has_heartbeats_too() {
    let house = seated(2, AN_HOUR).await;
    let dealt = house.deal().await;
    let mut watch = house.dealer.watch_hand(dealt.id, &Viewer::Public, None).await.expect("a stream");
    let beat = timeout(Duration::from_secs(45), watch.next()).await.expect("a heartbeat").expect("no error");
    assert!(beat.expect("an update").hand.view.seats.is_empty());
}
