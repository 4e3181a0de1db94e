//! Commands go before watchers, but they cannot hold back an update for long.

use std::sync::Arc;
use std::time::Duration;

use razz_dealer::dealer::Decks;
use razz_dealer::engine::Viewer;
use tokio::time::timeout;

use super::scene::Scene;
use crate::faults::{Fault, Faulty};
use crate::house::{Ground, House, chips, context, key, player, settings};

#[tokio::test(flavor = "multi_thread")]
async fn a_command_that_hangs_does_not_stop_watchers() {
    let ground = Ground::file();
    let store = Arc::new(Faulty::new(ground.store().await, Fault::Waits, 0));
    let scene = Scene::of(House::with(store.clone(), key(1), Decks::OsEntropy));
    scene.house.sit(settings(), 2).await;
    let mut watch = scene.watch(&Viewer::Public, None).await;
    // Now the watcher has read everything, and must be woken for the next step.
    scene.hear(&mut watch).await;

    store.next();
    let dealer = Arc::clone(&scene.house.dealer);
    let deposit = tokio::spawn(async move { dealer.deposit(player(9), chips(1), &context()).await });
    store.dies().await;
    let dealt = scene.house.deal().await;
    let update = timeout(Duration::from_secs(30), watch.next()).await.expect("no wait").expect("an update");
    assert_eq!(update.place.hand_tip, dealt.tip);

    store.release();
    deposit.await.expect("no panic").expect("a deposit");
    drop(watch);
    scene.close().await;
}
