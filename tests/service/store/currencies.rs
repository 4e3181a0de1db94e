//! Tests that the store keeps chips of different currencies apart.

use std::assert_matches;

use razz_dealer::internal::engine::{Currency, TableCommand};
use razz_dealer::internal::ledger::{HOUSE, TransferKind, WalletKey};
use razz_dealer::internal::replay::PlayedWallet;
use razz_dealer::internal::store::{
    Commit, PlayerTransferQuery, Store, StoreError, StoredWallet, TransferCursor, TransferQuery, TransferScope,
    WalletFilter,
};
use support::model::{Model, chips, currency, player, request_key, transfer};
use support::wallet_key;

use super::{SharedStore, assert_matches_model, assert_rejected, read_all_pages};

/// Deposits `amount` into the wallet whose key is `wallet`.
async fn deposit(store: &dyn Store, wallet: &WalletKey, request: &str, amount: i64) {
    let (epoch, StoredWallet { key: player, tip, balance }) = store.wallet(wallet).await.expect("a wallet");
    let before = PlayedWallet { key: player, tip, balance: chips(balance) };
    let new = transfer(&before, &request_key(request), chips(amount), TransferKind::Deposit);
    store.commit(epoch, Commit::Transfer(Box::new(new))).await.expect("deposited");
}

async fn list_wallets(store: &dyn Store, filter: &WalletFilter, limit: usize) -> Vec<StoredWallet> {
    let lists = store.parts().wallet_lists;
    let key = |wallet: &StoredWallet| wallet.key.clone();
    read_all_pages(limit, key, async |after, limit| lists.list_wallets(filter, after.as_ref(), limit).await).await
}

pub(super) async fn each_currency_balances_separately(store: SharedStore) {
    // In each currency, a table plays a hand, its rake is collected, and player 1 leaves.
    let mut models = Vec::new();
    let longest_name = "z".repeat(40);
    for (number, name) in (1..).zip(["", "cup", &longest_name]) {
        let stack = 100 * i64::from(number);
        let mut model = Model::with_players_in(&*store, number, currency(name), &[stack, stack]).await;

        model.commit(&*store, model.deal("deal")).await.expect("dealt");
        model.play_out(&*store).await;
        model.commit(&*store, model.settle("settle")).await.expect("settled");
        let rake = model.table.chips().rake.units();
        model.commit(&*store, model.change("rake", &TableCommand::CollectRake)).await.expect("collected");
        model.commit(&*store, model.leave(1, "leave")).await.expect("left");
        models.push((model, 2 * stack, rake));
    }

    for (model, deposited, rake) in models {
        assert_matches_model(&*store, &model).await;
        let currency = model.currency();
        let listed = list_wallets(&*store, &WalletFilter::Currency(currency.clone()), 9).await;
        let in_wallets: i64 = listed.iter().map(|wallet| wallet.balance).sum();
        assert_eq!(in_wallets + model.table.chips().total().units(), deposited, "{currency:?}");

        let (_, house) = store.wallet(&WalletKey::new(&player(HOUSE), &currency)).await.expect("a wallet");
        assert!(rake > 0 && house.balance == rake, "{house:?} after a rake of {rake}");

        let at_table = TransferQuery::all(TransferScope::Table(model.id));
        let listed = store.transfers(&at_table, None, 9).await.expect("transfers");
        let sides: Vec<_> = listed.into_iter().map(|one| (one.transfer.player, one.transfer.currency)).collect();
        // The transfers are two buy-ins, the rake and the cash-out.
        let owners = [model.player(1), model.player(2), player(HOUSE), model.player(1)];
        assert_eq!(sides, owners.map(|owner| (owner, currency.clone())));
    }
}

pub(super) async fn transfer_across_currencies_is_rejected(store: SharedStore) {
    // Each case has the currency of the table, and that of the wallet.
    for (number, (at_table, other)) in (1..).zip([("", "cup"), ("cup", ""), ("cup", "play")]) {
        let mut model = Model::with_players_in(&*store, number, currency(at_table), &[100, 100]).await;
        model.commit(&*store, model.deal("deal")).await.expect("dealt");
        model.play_out(&*store).await;
        model.commit(&*store, model.settle("settle")).await.expect("settled");
        deposit(&*store, &WalletKey::new(&model.player(1), &currency(other)), "other", 50).await;

        for commit in [model.add_chips(1, "a", 5), model.leave(1, "b"), model.change("c", &TableCommand::CollectRake)] {
            // Redirect the command's transfer to the same owner's wallet in the other currency.
            let Commit::Table(mut change) = commit else { panic!("not a change") };
            let moved = change.transfer.take().expect("chips");
            let (_, found) =
                store.wallet(&WalletKey::new(&moved.transfer.player, &currency(other))).await.expect("a wallet");
            let found = PlayedWallet { key: found.key, tip: found.tip, balance: chips(found.balance) };
            change.transfer = Some(transfer(&found, &moved.request, moved.transfer.chips, moved.transfer.kind));
            // The commit must fail even if it claims that the table uses the other currency.
            change.currency = currency(other);

            let error = assert_rejected(&*store, &model, Commit::Table(change)).await;
            assert_matches!(&error, StoreError::RejectedChange(why) if why.contains("currency"));
        }
    }
}

pub(super) async fn wallets_are_listed_by_owner_and_by_currency(store: SharedStore) {
    // A wallet's key is its owner, followed by a space and the currency unless that is the default one.
    let longest = format!("{} {}", "p".repeat(64), "z".repeat(40));
    let all = ["an cup", "ann", "ann cup", "ann cup-2", "ann!", "anna cup", "cup", &longest];
    // Request IDs are scoped to a wallet, so all deposits can use the same ID.
    for key in all {
        deposit(&*store, &wallet_key(key), "first", 5).await;
    }

    // Each case has a filter, and the keys that it finds. `%` and `_` must not act as SQL wildcards.
    let cases: [(WalletFilter, &[&str]); 8] = [
        (WalletFilter::All, &all),
        (WalletFilter::Owner(player("ann")), &["ann", "ann cup", "ann cup-2"]),
        (WalletFilter::Owner(player("a%")), &[]),
        (WalletFilter::Currency(Currency::default()), &["ann", "ann!", "cup"]),
        (WalletFilter::Currency(currency("cup")), &["an cup", "ann cup", "anna cup"]),
        (WalletFilter::Currency(currency("cu_")), &[]),
        (WalletFilter::Key(wallet_key("ann cup")), &["ann cup"]),
        (WalletFilter::Key(wallet_key("anna")), &[]),
    ];

    for (filter, expected) in cases {
        for limit in [1, 3] {
            let mut found: Vec<_> =
                list_wallets(&*store, &filter, limit).await.into_iter().map(|one| one.key).collect();
            found.sort();

            assert_eq!(found.iter().map(WalletKey::as_str).collect::<Vec<_>>(), expected, "{filter:?}");
        }
    }
}

pub(super) async fn owner_transfers_are_listed_by_time_across_currencies(store: SharedStore) {
    // The amounts 1 to 7 identify the deposits. Deposits 3 and 6 belong to players with similar IDs.
    for (amount, key) in (1..).zip(["ann play", "ann", "anna", "ann cup", "ann", "ann! cup", "ann play"]) {
        deposit(&*store, &wallet_key(key), &amount.to_string(), amount).await;
        // Give each transfer a distinct timestamp. SQLite's clock has millisecond resolution.
        tokio::time::sleep(std::time::Duration::from_millis(2)).await;
    }

    let lists = store.parts().wallet_lists;
    let all = PlayerTransferQuery { owner: player("ann"), from: None, until: None, oldest_first: true };
    let listed = lists.player_transfers(&all, None, 9).await.expect("transfers");
    let time = |index: usize| Some(listed[index].stored.stored_at);
    // Each case has a query, and the amounts that it finds.
    let cases: [(PlayerTransferQuery, &[i64]); 3] = [
        (all.clone(), &[1, 2, 4, 5, 7]),
        (PlayerTransferQuery { oldest_first: false, ..all.clone() }, &[7, 5, 4, 2, 1]),
        (PlayerTransferQuery { from: time(1), until: time(4), ..all }, &[2, 4, 5]),
    ];

    for (query, expected) in cases {
        for limit in 1..=3 {
            let page = async |after: Option<TransferCursor>, limit| {
                lists.player_transfers(&query, after.as_ref(), limit).await
            };
            let found = read_all_pages(limit, TransferCursor::from_transfer, page).await;
            assert_eq!(found.iter().map(|one| one.transfer.gain()).collect::<Vec<_>>(), expected, "{query:?}");
        }
    }
}
