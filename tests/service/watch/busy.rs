//! Tests that commands, which have priority over watchers, cannot delay an update for long.

use std::sync::Arc;

use razz_dealer::dealer::Decks;
use razz_dealer::engine::Viewer;
use support::faults::{Fault, Faulty};
use support::house::{Ground, House, chips, context, key, player, settings};
use support::wait::InTime;

use super::hear;

#[tokio::test(flavor = "multi_thread")]
async fn a_command_that_hangs_does_not_stop_watchers() {
    let ground = Ground::file();
    let store = Arc::new(Faulty::new(ground.store().await, Fault::Waits, 0));
    let house = House::with(store.clone(), key(1), Decks::OsEntropy).feeding();
    house.sit(settings(), 2).await;
    let mut watch = house.watch(&Viewer::Public, None).await;
    // Drain the stream, so that the watcher is idle and must be woken for the next update.
    hear(&house, &mut watch).await;

    store.next();
    let dealer = Arc::clone(&house.dealer);
    let deposit = tokio::spawn(async move { dealer.deposit(player(9), chips(1), &context()).await });
    store.dies().await;
    let dealt = house.deal().await;
    let update = watch.next().in_time("the deal, while the deposit is held back").await.expect("an update");
    assert_eq!(update.place.hand_tip, dealt.tip);

    store.release();
    deposit.await.expect("no panic").expect("a deposit");
    drop(watch);
    house.close().await;
}
