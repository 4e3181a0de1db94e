//! Conformance tests that every store must pass (promises 2 and 5 in `docs/guarantees.md`). Each test runs against each
//! store, on a new database.
//!
//! To add a store, add a module with a `fresh` function, and add the module's name to the lists below.

mod audit;
mod concurrency;
mod currencies;
mod currency_rights;
mod decks;
mod hands_listed;
mod lists;
mod lobby;
mod money;
mod pooled;
mod postgres;
mod postgres_owner;
mod requests;
mod search;
mod sqlite;
mod streams;
mod transfers;

use std::sync::Arc;

use razz_dealer::store::{Commit, Store, StoreError};
use support::model::Model;

type Shared = Arc<dyn Store>;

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
        streams::an_empty_store_has_nothing,
        streams::what_was_committed_is_found,
        streams::a_late_command_is_a_conflict,
        streams::a_table_can_change_during_a_hand,
        streams::a_hand_without_decisions_is_one_command,
        requests::a_request_counts_once_where_it_was_made,
        requests::ids_are_compared_in_full,
        concurrency::one_of_many_commands_wins,
        concurrency::a_request_that_is_sent_twice_counts_once,
        concurrency::a_refused_command_hurts_no_other,
        concurrency::what_is_not_committed_is_not_seen,
        concurrency::no_transfer_is_skipped,
        concurrency::many_hands_are_played_at_once,
        money::chips_only_move,
        money::nobody_spends_what_they_do_not_have,
        money::no_wallet_or_table_holds_too_much,
        money::results_that_make_chips_are_refused,
        money::the_chips_of_a_seat_belong_to_its_player,
        currencies::each_currency_adds_up_by_itself,
        currencies::no_transfer_crosses_currencies,
        currencies::wallets_are_listed_by_owner_and_by_currency,
        currencies::the_transfers_of_an_owner_are_merged_by_time,
        decks::a_deck_comes_with_its_hand,
        lists::tables_are_listed_by_id,
        lists::open_hands_are_found,
        lists::overdue_hands_are_found,
        lobby::the_lobby_shows_the_tables_that_match,
        lobby::new_tables_do_not_disturb_the_pages,
        hands_listed::hands_are_listed_by_time,
        hands_listed::new_hands_do_not_disturb_the_pages,
        transfers::transfers_are_listed_in_both_orders,
        transfers::transfers_are_found_by_their_times,
        transfers::new_transfers_do_not_disturb_the_pages,
        audit::an_audit_reads_everything,
        audit::wallets_are_listed_by_player,
    } }
}

/// These tests change decks and keys, which only the database owner may do.
mod over_by_owner {
    over! { sqlite, postgres_owner: {
        decks::a_deck_can_be_sealed_with_another_key,
        decks::a_retired_key_seals_no_deck,
    } }
}

/// Reads all rows of a list in pages of `limit` rows. Each page starts after the key of the previous page's last row.
async fn pages<T, K>(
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
async fn stands(store: &dyn Store, model: &Model) {
    let table = store.table(model.id).await.expect("a table").expect("the model's table");
    assert_eq!((table.record.tip(), table.chips, table.latest), (model.tip, *model.table.chips(), model.latest()));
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
async fn refused(store: &dyn Store, model: &Model, commit: Commit) -> StoreError {
    let refusal = store.commit(model.epoch, commit).await.expect_err("a command that must be refused");
    stands(store, model).await;
    refusal
}
