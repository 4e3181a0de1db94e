//! No chip is made or lost (promise 2).

use razz_dealer::engine::{Chips, TableCommand};
use razz_dealer::store::{Commit, Store, StoreError, Total};

use super::scene::{Scene, chips, player};
use super::{Shared, refused, stands};

/// Checks that the chips that came in are all there: so many in wallets, the others at tables.
async fn holds(store: &dyn Store, scene: &Scene, deposited: i128, in_wallets: i128) {
    stands(store, scene).await;
    assert_eq!(store.total().await, Ok(Total { deposited, in_wallets, at_tables: deposited - in_wallets }));
}

pub(super) async fn chips_only_move(store: Shared) {
    let mut scene = Scene::seated(&*store, 1, &[500, 300]).await;
    holds(&*store, &scene, 800, 0).await;
    scene.commit(&*store, scene.deposit(1, "in", 70)).await.expect("deposited");
    scene.commit(&*store, scene.withdraw(1, "out", 20)).await.expect("withdrawn");
    holds(&*store, &scene, 850, 50).await;
    scene.commit(&*store, scene.add_chips(1, "add", 30)).await.expect("added");
    holds(&*store, &scene, 850, 20).await;

    let before = *scene.table.chips();
    for (id, make) in [("void", Scene::void as fn(&Scene, &str) -> Commit), ("settle", Scene::settle)] {
        scene.commit(&*store, scene.deal("deal")).await.expect("dealt");
        scene.play(&*store).await;
        holds(&*store, &scene, 850, 20).await;
        assert_eq!(*scene.table.chips(), before, "an open hand moves nothing");
        scene.commit(&*store, make(&scene, id)).await.expect("ended");
        holds(&*store, &scene, 850, 20).await;
        assert_eq!(*scene.table.chips() == before, id == "void", "{id}");
    }
    let rake = i128::from(scene.table.chips().rake.units());
    assert!(rake > 0);
    scene.commit(&*store, scene.change("rake", &TableCommand::CollectRake)).await.expect("collected");
    holds(&*store, &scene, 850, 20 + rake).await;
    for seat in [1, 2] {
        scene.commit(&*store, scene.leave(seat, &format!("leave {seat}"))).await.expect("left");
    }
    holds(&*store, &scene, 850, 850).await;
}

pub(super) async fn nobody_spends_what_they_do_not_have(store: Shared) {
    let mut scene = Scene::seated(&*store, 1, &[100]).await;
    scene.commit(&*store, scene.deposit(1, "more", 50)).await.expect("deposited");
    let too_much = [
        ("a withdrawal", scene.withdraw(1, "a", 51)),
        ("a buy-in", scene.add_chips(1, "b", 51)),
        ("a withdrawal from a wallet that was never used", scene.withdraw(2, "c", 1)),
        ("a buy-in from a wallet that was never used", scene.take_seat(2, "d", 1)),
    ];
    for (what, commit) in too_much {
        assert_eq!(refused(&*store, &scene, commit).await, StoreError::BalanceTooLow, "{what}");
    }
    // The ids are still free.
    scene.commit(&*store, scene.add_chips(1, "b", 20)).await.expect("added");
    scene.commit(&*store, scene.withdraw(1, "a", 30)).await.expect("withdrawn to the last chip");
    stands(&*store, &scene).await;
}

pub(super) async fn no_wallet_or_table_holds_too_much(store: Shared) {
    let max = Chips::MAX.units();
    let mut scene = Scene::seated(&*store, 1, &[max]).await;
    scene.commit(&*store, scene.deposit(1, "full", max)).await.expect("a full wallet beside a full table");
    scene.commit(&*store, scene.deposit(2, "another", 1)).await.expect("another wallet");
    assert_eq!(refused(&*store, &scene, scene.take_seat(2, "sit", 1)).await, StoreError::ChipLimit);
    assert_eq!(refused(&*store, &scene, scene.deposit(1, "one", 1)).await, StoreError::ChipLimit);
    assert_eq!(refused(&*store, &scene, scene.leave(1, "leave")).await, StoreError::ChipLimit);
}

pub(super) async fn results_that_make_chips_are_refused(store: Shared) {
    let mut scene = Scene::played(&*store, 1).await;
    let with = |change: fn(&mut razz_dealer::store::End)| {
        let Commit::End(mut end) = scene.settle("settle") else { panic!("not an end") };
        change(&mut end);
        Commit::End(end)
    };
    let made_up = [
        ("a chip more for a player", with(|end| end.results[0].won += chips(1))),
        ("a chip less from a player", with(|end| end.results[1].put_in -= chips(1))),
        ("a chip more for the house", with(|end| end.results[0].rake += chips(1))),
        ("a result left out", with(|end| end.results.truncate(1))),
        ("no results", with(|end| end.results.clear())),
    ];
    for (what, commit) in made_up {
        let refusal = refused(&*store, &scene, commit).await;
        assert!(matches!(refusal, StoreError::Corrupt(_)), "{what}: {refusal:?}");
    }
    scene.commit(&*store, scene.settle("settle")).await.expect("the true results");
    stands(&*store, &scene).await;
}

pub(super) async fn the_chips_of_a_seat_belong_to_its_player(store: Shared) {
    let mut scene = Scene::seated(&*store, 1, &[100, 100]).await;
    scene.commit(&*store, scene.deposit(3, "deposit", 100)).await.expect("deposited");
    // The first player leaves, and the chips go to the wallet of the third.
    let Commit::Table(mut theft) = scene.leave(1, "leave") else { panic!("not a change") };
    let mut moved = theft.transfer.take().expect("chips");
    moved.transfer.player = scene.player(3);
    let wallet = scene.wallet(&scene.player(3));
    moved = super::scene::transfer(&wallet, &moved.request, moved.transfer.chips, moved.transfer.kind);
    theft.transfer = Some(moved);
    let refusal = refused(&*store, &scene, Commit::Table(theft)).await;
    assert!(matches!(refusal, StoreError::Corrupt(_)), "{refusal:?}");
    let (_, thief) = store.wallet(&player("p3-of-1")).await.expect("a wallet");
    assert_eq!(thief.balance, 100);
}
