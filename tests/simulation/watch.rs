//! Checks how soon watchers receive updates. The clock is paused, so a busy machine cannot affect the result.
//! `tests/service/watch/` checks the contents of the updates on the real databases.
//!
//! The modules below check who may see what, and when.

mod commands;
mod game;
mod guests;
mod reads;
mod recorder;
mod streams;

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::dealer::{Decks, TableWatch};
use razz_dealer::internal::engine::{Settings, TableCommand, Viewer};
use support::test_dealer::{HOUR_MS, TestDealer, chips, context, player, sealing_key, settings, viewer};
use support::wallet_of;
use tokio::time::timeout;

use crate::memory::MemoryStore;

/// A limit short enough that neither a database poll nor a heartbeat can have woken the stream.
const MAX_UPDATE_DELAY: Duration = Duration::from_millis(100);

async fn dealer_with_players(players: u8, spectator_delay_ms: u32) -> TestDealer {
    let store = Arc::new(MemoryStore::default());
    store.data().clock = 1_750_000_000_000_000;
    let dealer = TestDealer::with_store(store, sealing_key(1), Decks::OsEntropy);
    dealer.set_up_table(Settings { spectator_delay_ms, ..settings() }, players).await;
    dealer.with_live_updates()
}

/// Checks that the stream reaches the table's current state immediately.
async fn assert_up_to_date(dealer: &TestDealer, watch: &mut TableWatch) {
    let now = dealer.table().await;
    let present = (now.tip, now.hand.map_or_default(|hand| hand.tip));
    let catch_up = async {
        loop {
            let place = watch.next().await.expect("an update").place;
            if (place.table, place.hand_tip) == present {
                break;
            }
        }
    };
    timeout(MAX_UPDATE_DELAY, catch_up).await.expect("the stream is behind the table");
}

#[tokio::test(start_paused = true)]
async fn watcher_receives_local_changes_immediately() {
    let mut dealer = dealer_with_players(3, 0).await;
    let mut watch = dealer.watch(&Viewer::Public, None).await;
    let start = watch.next().await.expect("the table").place;

    dealer.play_hand().await;
    assert_up_to_date(&dealer, &mut watch).await;

    dealer.change(TableCommand::SetSittingOut { player: player(1), sitting_out: true }).await.expect("sits out");
    assert_up_to_date(&dealer, &mut watch).await;

    dealer.deal().await;
    assert_up_to_date(&dealer, &mut watch).await;

    assert_up_to_date(&dealer, &mut dealer.watch(&Viewer::Public, Some(start)).await).await;
}

#[tokio::test(start_paused = true)]
async fn spectator_who_takes_seat_sees_deal_without_delay() {
    let dealer = dealer_with_players(1, HOUR_MS).await;
    let mut watch = dealer.watch(&viewer(2), None).await;

    dealer.dealer.deposit(wallet_of(&player(2)), chips(500), &context()).await.expect("a deposit");
    dealer.change(TableCommand::TakeSeat { seat: None, player: player(2), chips: chips(500) }).await.expect("a seat");
    dealer.deal().await;

    assert_up_to_date(&dealer, &mut watch).await;
}

/// Heartbeats are needed because proxies close idle connections.
#[tokio::test(start_paused = true)]
async fn idle_table_stream_sends_heartbeats() {
    let dealer = dealer_with_players(2, 0).await;
    let mut watch = dealer.watch(&Viewer::Public, None).await;
    let first = watch.next().await.expect("the table");

    // A heartbeat is due every 15 seconds.
    let again = timeout(Duration::from_secs(25), watch.next()).await.expect("a heartbeat").expect("an update");

    assert_eq!((again.place, again.events.len()), (first.place, 0));
}

#[tokio::test(start_paused = true)]
async fn delayed_hand_stream_sends_heartbeats() {
    let dealer = dealer_with_players(2, HOUR_MS).await;
    let dealt = dealer.deal().await;
    let mut watch = dealer.dealer.watch_hand(dealt.id, &Viewer::Public, None).await.expect("a stream");

    let heartbeat = timeout(Duration::from_secs(45), watch.next()).await.expect("a heartbeat").expect("no error");

    assert_eq!(heartbeat.expect("an update").hand.view.seats, []);
}
