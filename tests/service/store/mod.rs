//! Conformance tests that every store must pass (promises 2 and 5 in `docs/guarantees.md`). Each test runs against each
//! store, on a new database.
//!
//! To add a store, add a module with a `fresh` function, and add the module's name to the lists below.

mod audit;
mod concurrency;
mod currencies;
mod currency_constraints;
mod decks;
mod errors;
mod hand_lists;
mod line_endings;
mod lists;
mod lobby;
mod money;
mod payment_index;
mod polls;
mod pooled;
mod postgres;
mod postgres_owner;
mod requests;
mod search;
mod sqlite;
mod streams;
mod transfers;

use std::sync::Arc;

use razz_dealer::internal::store::{Commit, Store, StoreError};
use support::model::Model;

type SharedStore = Arc<dyn Store>;

/// Generates a test for each combination of store and test function. The store's `fresh` function returns a new store,
/// and resources that must live until the test ends.
macro_rules! over {
    ($($store:ident),+: $promises:tt) => { $( over! { @needs $store $promises } )+ };
    (@needs sqlite $promises:tt) => { over! { @one sqlite #[cfg(test)] $promises } };
    (@needs pooled $promises:tt) => {
        over! { @one pooled #[ignore = "needs Postgres and pgbouncer: tests/run"] $promises }
    };
    (@needs $store:ident $promises:tt) => { over! { @one $store #[ignore = "needs Postgres: tests/run"] $promises } };
    (@one $store:ident #[$needs:meta] { $($file:ident::$promise:ident),+ $(,)? }) => {
        mod $store {
            $(
                #[tokio::test(flavor = "multi_thread")]
                #[$needs]
                async fn $promise() {
                    let (store, _kept) = super::super::$store::fresh().await;
                    super::super::$file::$promise(store).await;
                }
            )+
        }
    };
}

mod over {
    over! { sqlite, postgres, pooled: {
        streams::empty_store_returns_empty_results,
        streams::committed_records_can_be_read_back,
        streams::stale_commit_fails_with_conflict,
        streams::table_change_does_not_conflict_with_settlement,
        streams::hand_without_actions_settles_in_one_commit,
        requests::request_id_is_unique_per_caller_and_stream,
        requests::request_ids_are_compared_exactly,
        concurrency::exactly_one_conflicting_commit_succeeds,
        concurrency::concurrent_duplicate_request_commits_once,
        concurrency::rejected_commit_does_not_affect_concurrent_commits,
        concurrency::uncommitted_writes_are_invisible,
        concurrency::paging_skips_no_transfer_during_concurrent_writes,
        concurrency::hands_at_many_tables_commit_concurrently,
        money::transfers_and_hands_conserve_chips,
        money::wallet_overdraft_is_rejected,
        money::wallets_and_tables_cannot_exceed_chip_limit,
        money::unbalanced_hand_results_are_rejected,
        money::cash_out_to_another_players_wallet_is_rejected,
        currencies::each_currency_balances_separately,
        currencies::transfer_across_currencies_is_rejected,
        currencies::wallets_are_listed_by_owner_and_by_currency,
        currencies::owner_transfers_are_listed_by_time_across_currencies,
        decks::deck_is_stored_with_its_hand,
        lists::tables_are_listed_by_id,
        lists::open_hands_are_listed_and_counted,
        lists::hands_overdue_for_settlement_are_listed,
        lobby::lobby_lists_matching_tables_newest_first,
        lobby::lobby_pages_are_stable_when_tables_are_added,
        hand_lists::hands_are_filtered_and_listed_by_time,
        hand_lists::hand_pages_are_stable_when_hands_are_added,
        transfers::transfers_are_listed_in_both_orders,
        transfers::transfers_are_filtered_by_time_range,
        transfers::transfer_pages_are_stable_when_transfers_are_added,
        audit::audit_queries_return_all_table_and_hand_records,
        audit::wallets_are_listed_in_player_order,
    } }
}

/// These tests change decks and keys, which only the database owner may do.
mod over_by_owner {
    over! { sqlite, postgres_owner: {
        decks::deck_can_be_resealed_with_another_key,
        decks::retired_key_cannot_seal_decks,
    } }
}

/// Reads all rows of a list in pages of `limit` rows. Each page starts after the key of the previous page's last row.
async fn read_all_pages<T, K>(
    limit: usize,
    key: impl Fn(&T) -> K,
    page: impl AsyncFn(Option<K>, u32) -> Result<Vec<T>, StoreError>,
) -> Vec<T> {
    let mut rows: Vec<T> = Vec::new();
    loop {
        let next = page(rows.last().map(&key), u32::try_from(limit).expect("a small page")).await.expect("a page");
        assert!(next.len() <= limit, "{} rows in a page of {limit}", next.len());
        if next.is_empty() {
            return rows;
        }
        rows.extend(next);
    }
}

/// Checks that the stored table, its latest hand and its wallets match the model exactly.
async fn assert_matches_model(store: &dyn Store, model: &Model) {
    let table = store.table(model.id).await.expect("a table").expect("the model's table");
    assert_eq!((table.record.tip(), table.chips, table.latest), (model.tip, *model.table.chips(), model.latest_hand()));
    assert_eq!(table.chips.total().units(), table.bank);
    if let Some(hand) = &model.hand {
        let records = store.hand(hand.id).await.expect("a hand").records;
        assert_eq!(records.last().expect("a record").tip(), hand.tip);
    }
    for (player, wallet) in &model.wallets {
        let (_, stored) = store.wallet(player).await.expect("a wallet");
        assert_eq!((stored.tip, stored.balance), (wallet.tip, wallet.balance.units()), "{player}");
    }
}

/// Checks that the store rejects `commit` and stays unchanged. Returns the error.
async fn assert_rejected(store: &dyn Store, model: &Model, commit: Commit) -> StoreError {
    let error = store.commit(model.epoch, commit).await.expect_err("a command that must be refused");
    assert_matches_model(store, model).await;
    error
}
