//! Tests that commands, which have priority over watchers, cannot delay an update for long.

use std::sync::Arc;

use razz_dealer::internal::dealer::Decks;
use razz_dealer::internal::engine::Viewer;
use support::faults::{Fault, FaultyStore};
use support::test_dealer::{TestDb, TestDealer, chips, context, player, sealing_key, settings};
use support::wait::WithTimeout;
use support::wallet_of;

use super::drain_updates;

#[tokio::test(flavor = "multi_thread")]
async fn hanging_command_does_not_block_watchers() {
    let db = TestDb::sqlite();
    let store = Arc::new(FaultyStore::new(db.store().await, Fault::Block, 0));
    let test_dealer = TestDealer::with_store(store.clone(), sealing_key(1), Decks::OsEntropy).with_live_updates();
    test_dealer.set_up_table(settings(), 2).await;
    let mut watch = test_dealer.watch(&Viewer::Public, None).await;
    // Drain the stream, so that the watcher is idle and must be woken for the next update.
    drain_updates(&test_dealer, &mut watch).await;

    store.fail_next_commit();
    let dealer = Arc::clone(&test_dealer.dealer);
    let deposit = tokio::spawn(async move { dealer.deposit(wallet_of(&player(9)), chips(1), &context()).await });
    store.wait_for_fault().await;
    let dealt = test_dealer.deal().await;

    let update = watch.next().with_timeout("the deal, while the deposit is held back").await.expect("an update");
    assert_eq!(update.place.hand_tip, dealt.tip);

    store.release();
    deposit.await.expect("no panic").expect("a deposit");
    drop(watch);
    test_dealer.close().await;
}
