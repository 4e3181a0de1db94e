//! Tests the store queries that audits use.

use std::sync::Arc;

use razz_dealer::internal::engine::Chips;
use razz_dealer::internal::ledger::results;
use razz_dealer::internal::record::Micros;
use razz_dealer::internal::replay::{PlayedHand, PlayedTable};
use razz_dealer::internal::store::{AuditedHand, Row, StoredRecord, Total};
use razz_dealer::internal::world::World;
use support::model::{Model, request_key};
use tokio::task::JoinSet;

use super::{SharedStore, read_all_pages};

pub(super) async fn audit_queries_return_all_table_and_hand_records(store: SharedStore) {
    const MINUTE_US: i64 = 60_000_000;
    let begun = World::system().now();
    let mut model = Model::with_played_hand(&*store, 1).await;
    let mut expected = vec![results(model.table.hand())];
    model.commit(&*store, model.settle("settle")).await.expect("settled");
    model.commit(&*store, model.deal("deal 2")).await.expect("dealt");
    model.commit(&*store, model.void("void")).await.expect("voided");
    expected.push(results(model.table.hand()));
    model.commit(&*store, model.deal("deal 3")).await.expect("dealt");
    // The last hand is open.
    expected.push(Vec::new());

    let is_recent = |stored_at: Micros| (stored_at.0 - begun).abs() < MINUTE_US;
    for limit in 1..=4 {
        // Replaying the table's records gives the model's state.
        let records = read_all_pages(
            limit,
            |stored: &StoredRecord| stored.record.seq,
            async |after, limit| store.table_records(model.id, after.unwrap_or_default(), limit).await,
        );
        let records = records.await;

        let (mut table, _) = PlayedTable::begin(model.id, &records[0].record).expect("the first record");
        records[1..].iter().for_each(|stored| drop(table.take(&stored.record).expect("the next record")));
        assert_eq!((table.tip, table.table.state()), (model.tip, model.table.state()));
        let requests: Vec<_> = records.iter().map(|stored| stored.request.clone().expect("a request")).collect();
        assert_eq!(requests, ["create", "sit 1", "sit 2"].map(request_key));
        assert!(records.iter().all(|stored| is_recent(stored.stored_at)));

        // Replaying the hands on top of that gives the model's chips.
        let hands = read_all_pages(
            limit,
            |hand: &AuditedHand| hand.number,
            async |after, limit| store.hands_of(model.id, after.unwrap_or_default(), limit).await,
        );
        let hands = hands.await;

        assert_eq!(hands.iter().map(|hand| hand.results.clone()).collect::<Vec<_>>(), expected);
        for (number, hand) in (1..).zip(&hands) {
            let records: Vec<_> = hand.records.iter().map(|stored| stored.record.clone()).collect();
            let played = PlayedHand::replay(hand.id, &records).expect("one chain");
            table.take_hand(&played).expect("the next hand of the table");
            assert_eq!((hand.number, played.hand.number()), (number, number));
            assert!(hand.records.iter().all(|stored| is_recent(stored.stored_at) && stored.request.is_none()));
        }
        assert_eq!(table.table.chips(), model.table.chips());
    }

    assert_eq!(store.strays(9).await, Ok(vec![]));
}

pub(super) async fn wallets_are_listed_in_player_order(store: SharedStore) {
    let mut expected = Vec::new();
    // The tables are created out of order. Each player's whole deposit goes to their seat.
    for number in [12, 3, 1] {
        let model = Model::with_players(&*store, number, &[100, 100]).await;
        expected.extend(model.wallets.into_values());
    }
    expected.sort_by(|one, other| one.key.cmp(&other.key));

    for limit in 1..=7 {
        let wallets = read_all_pages(
            limit,
            |wallet: &Row<String, _>| wallet.key.clone(),
            async |after, limit| store.wallets(after.as_deref(), limit).await,
        );
        let wallets: Vec<_> = wallets.await.into_iter().map(|wallet| wallet.row.expect("a wallet")).collect();

        assert_eq!(wallets.len(), expected.len(), "in pages of {limit}");
        for (stored, expected) in wallets.iter().zip(&expected) {
            assert_eq!((&stored.key, stored.tip, stored.balance), (&expected.key, expected.tip, 0));
        }
    }
}

/// Ten thousand full wallets hold more than 2^63 chips. This test runs only on SQLite, because filling the wallets is
/// slow on Postgres.
pub(super) async fn large_sums_are_exact(store: SharedStore) {
    const WALLETS: u16 = 10_000;
    let model = Model::new(&*store, 0).await;

    let mut callers = JoinSet::new();
    // Each of 100 concurrent callers fills every 100th wallet.
    for first in 1..=100 {
        let store = Arc::clone(&store);
        let mut model = model.clone();
        callers.spawn(async move {
            for number in (first..=WALLETS).step_by(100) {
                // The model derives player IDs from the table ID, so changing that ID selects a new wallet.
                model.id.0[..2].copy_from_slice(&number.to_be_bytes());
                model.commit(&*store, model.deposit(1, "all", Chips::MAX.units())).await.expect("deposited");
            }
        });
    }
    callers.join_all().await;

    let all = i128::from(WALLETS) * i128::from(Chips::MAX.units());
    assert_eq!(
        store.parts().log_audit.chip_totals_by_currency().await.expect("totals").remove("").unwrap_or_default(),
        Total { deposited: all, in_wallets: all, at_tables: 0 }
    );
}
