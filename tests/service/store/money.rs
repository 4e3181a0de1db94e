//! Tests that the store never creates or loses a chip (promise 2 in `docs/guarantees.md`).

use std::assert_matches;

use razz_dealer::internal::engine::{Chips, TableCommand};
use razz_dealer::internal::store::{Commit, Store, StoreError, Total};
use support::model::{Model, chips};
use support::wallet_of;

use super::{SharedStore, assert_matches_model, assert_rejected};

/// Checks that all `deposited` chips are accounted for: `in_wallets` of them in wallets, and the rest at tables.
async fn assert_totals(store: &dyn Store, model: &Model, deposited: i128, in_wallets: i128) {
    assert_matches_model(store, model).await;
    assert_eq!(
        store.parts().log_audit.chip_totals_by_currency().await.expect("totals").remove("").unwrap_or_default(),
        Total { deposited, in_wallets, at_tables: deposited - in_wallets }
    );
}

pub(super) async fn transfers_and_hands_conserve_chips(store: SharedStore) {
    let mut model = Model::with_players(&*store, 1, &[500, 300]).await;
    assert_totals(&*store, &model, 500 + 300, 0).await;

    model.commit(&*store, model.deposit(1, "in", 70)).await.expect("deposited");
    model.commit(&*store, model.withdraw(1, "out", 20)).await.expect("withdrawn");
    let deposited = 500 + 300 + 70 - 20;
    assert_totals(&*store, &model, deposited, 70 - 20).await;

    model.commit(&*store, model.add_chips(1, "add", 30)).await.expect("added");
    let in_wallets = 70 - 20 - 30;
    assert_totals(&*store, &model, deposited, in_wallets).await;

    let before = *model.table.chips();
    for (id, make) in [("void", Model::void as fn(&Model, &str) -> Commit), ("settle", Model::settle)] {
        model.commit(&*store, model.deal("deal")).await.expect("dealt");
        model.play_out(&*store).await;
        assert_totals(&*store, &model, deposited, in_wallets).await;
        assert_eq!(*model.table.chips(), before, "an open hand moves nothing");

        model.commit(&*store, make(&model, id)).await.expect("ended");
        assert_totals(&*store, &model, deposited, in_wallets).await;
        assert_eq!(*model.table.chips() == before, id == "void", "{id}");
    }

    let rake = i128::from(model.table.chips().rake.units());
    assert!(rake > 0);
    model.commit(&*store, model.change("rake", &TableCommand::CollectRake)).await.expect("collected");
    assert_totals(&*store, &model, deposited, in_wallets + rake).await;

    for seat in [1, 2] {
        model.commit(&*store, model.leave(seat, &format!("leave {seat}"))).await.expect("left");
    }
    assert_totals(&*store, &model, deposited, deposited).await;
}

pub(super) async fn wallet_overdraft_is_rejected(store: SharedStore) {
    const BALANCE: i64 = 50;
    let mut model = Model::with_players(&*store, 1, &[100]).await;
    model.commit(&*store, model.deposit(1, "more", BALANCE)).await.expect("deposited");
    let too_much = [
        ("a withdrawal", model.withdraw(1, "a", BALANCE + 1)),
        ("a buy-in", model.add_chips(1, "b", BALANCE + 1)),
        ("a withdrawal from a wallet that was never used", model.withdraw(2, "c", 1)),
        ("a buy-in from a wallet that was never used", model.take_seat(2, "d", 1)),
    ];

    for (what, commit) in too_much {
        assert_eq!(assert_rejected(&*store, &model, commit).await, StoreError::BalanceTooLow, "{what}");
    }

    // The request IDs of the rejected commands can be reused.
    model.commit(&*store, model.add_chips(1, "b", 20)).await.expect("added");
    model.commit(&*store, model.withdraw(1, "a", BALANCE - 20)).await.expect("withdrawn to the last chip");
    assert_matches_model(&*store, &model).await;
}

pub(super) async fn wallets_and_tables_cannot_exceed_chip_limit(store: SharedStore) {
    let max = Chips::MAX.units();
    let mut model = Model::with_players(&*store, 1, &[max]).await;
    model.commit(&*store, model.deposit(1, "full", max)).await.expect("a full wallet beside a full table");
    model.commit(&*store, model.deposit(2, "another", 1)).await.expect("another wallet");

    assert_eq!(assert_rejected(&*store, &model, model.take_seat(2, "sit", 1)).await, StoreError::ChipLimit);
    assert_eq!(assert_rejected(&*store, &model, model.deposit(1, "one", 1)).await, StoreError::ChipLimit);
    assert_eq!(assert_rejected(&*store, &model, model.leave(1, "leave")).await, StoreError::ChipLimit);
}

pub(super) async fn unbalanced_hand_results_are_rejected(store: SharedStore) {
    let mut model = Model::with_played_hand(&*store, 1).await;
    let settle_with = |change: fn(&mut razz_dealer::internal::store::End)| {
        let Commit::End(mut end) = model.settle("settle") else { panic!("not an end") };
        change(&mut end);
        Commit::End(end)
    };
    let unbalanced = [
        ("a chip more for a player", settle_with(|end| end.results[0].won += chips(1))),
        ("a chip less from a player", settle_with(|end| end.results[1].put_in -= chips(1))),
        ("a chip more for the house", settle_with(|end| end.results[0].rake += chips(1))),
        ("a result left out", settle_with(|end| end.results.truncate(1))),
        ("no results", settle_with(|end| end.results.clear())),
    ];

    for (what, commit) in unbalanced {
        let error = assert_rejected(&*store, &model, commit).await;
        assert_matches!(error, StoreError::RejectedChange(_), "{what}: {error:?}");
        assert!(!error.to_string().contains("damaged"), "{what}: {error}");
    }

    model.commit(&*store, model.settle("settle")).await.expect("the true results");
    assert_matches_model(&*store, &model).await;
}

pub(super) async fn cash_out_to_another_players_wallet_is_rejected(store: SharedStore) {
    let mut model = Model::with_players(&*store, 1, &[100, 100]).await;
    model.commit(&*store, model.deposit(3, "deposit", 100)).await.expect("deposited");

    // Player 1 leaves, but the cash-out is redirected to player 3's wallet.
    let Commit::Table(mut theft) = model.leave(1, "leave") else { panic!("not a change") };
    let mut moved = theft.transfer.take().expect("chips");
    moved.transfer.player = model.player(3);
    let wallet = model.wallet(&wallet_of(&model.player(3)));
    moved = support::model::transfer(&wallet, &moved.request, moved.transfer.chips, moved.transfer.kind);
    theft.transfer = Some(moved);

    let error = assert_rejected(&*store, &model, Commit::Table(theft)).await;

    assert_matches!(error, StoreError::RejectedChange(_));
    let (_, thief) = store.wallet(&support::wallet_key("p3-of-1")).await.expect("a wallet");
    assert_eq!(thief.balance, 100);
}
