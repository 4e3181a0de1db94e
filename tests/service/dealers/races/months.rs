//! Tests hands that belong to a month whose partitions are missing.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use razz_dealer::internal::audit;
use razz_dealer::internal::dealer::{DealerError, Decks, TableRequest};
use razz_dealer::internal::engine::Viewer;
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::store::{Store, StoreError};
use sqlx::{Connection, PgConnection};
use support::database::{Database, run};
use support::faults::{Fault, FaultyStore};
use support::test_dealer::{TestDealer, context, sealing_key, settings};
use tokio::task::JoinSet;

use super::{create_seated_table, deal, next_action, table_id};

/// The number of tables in each group that sends the same request.
const TABLES: u8 = 8;

/// Returns the names of this month's partitions, and the offset in microseconds from now to the last hour of last
/// month.
async fn this_month(database: &Database) -> (Vec<String>, i64) {
    let mut owner = PgConnection::connect(&database.owner_url()).await.expect("a connection");
    sqlx::raw_sql("SET timezone = 'UTC'").execute(&mut owner).await.expect("set");
    let names = "SELECT parent || to_char(now(), '_YYYY_MM') \
                 FROM unnest(ARRAY['hands', 'hand_records', 'hand_players']) AS parent";
    let names = sqlx::query_scalar(names).fetch_all(&mut owner).await.expect("the names");
    let back = "SELECT (extract(epoch FROM date_trunc('month', now()) - now()) * 1000000)::bigint - 1800000000";
    let back = sqlx::query_scalar(back).fetch_one(&mut owner).await.expect("a time");
    owner.close().await.expect("closed");
    (names, back)
}

/// Only that month's hands are rejected, with a clear error. Hands of other months continue, even in the same batch.
/// Regular maintenance creates the missing partitions, after which the rejected requests succeed.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn missing_partition_blocks_only_hands_of_that_month() {
    let database = Database::create().await;
    let (names, back) = this_month(&database).await;
    let store = database.store().await;
    // Two dealers share one store, and therefore its batches. The first dealer's clock is still in last month.
    let behind = Arc::new(FaultyStore::new(Arc::clone(&store) as Arc<dyn Store>, Fault::Block, 0));
    behind.clock_offset.store(back, Ordering::Relaxed);
    let behind = Arc::new(TestDealer::with_store(behind, sealing_key(1), Decks::OsEntropy));
    let now = Arc::new(TestDealer::with_store(Arc::clone(&store) as Arc<dyn Store>, sealing_key(1), Decks::OsEntropy));
    for number in 1..=3 * TABLES {
        create_seated_table(&now.dealer, number, settings()).await;
    }

    // The first group of tables acts in hands of last month.
    let mut requests = Vec::new();
    for number in 1..=TABLES {
        let hand = deal(&behind.dealer, number, 1).await;
        let act = next_action(&mut Bots::new(1), &hand).expect("somebody must open");
        requests.push((&behind, number, act));
    }

    for name in &names {
        run(&database.owner_url(), &format!("DROP TABLE {name}")).await;
    }
    // The second group deals in last month, and the third in this month, whose partitions are gone.
    for number in TABLES + 1..=3 * TABLES {
        let dealer = if number <= 2 * TABLES { &behind } else { &now };
        requests.push((dealer, number, TableRequest::Deal { hand: 1 }));
    }

    let mut calls = JoinSet::new();
    for (dealer, number, request) in requests {
        let dealer = Arc::clone(dealer);
        let context = context();
        calls.spawn(async move {
            let result = dealer.dealer.play(table_id(number), &context, &request, &Viewer::Public).await;
            (number, context, request, result.map(drop))
        });
    }

    let (others, refused): (Vec<_>, Vec<_>) =
        calls.join_all().await.into_iter().partition(|(number, ..)| *number <= 2 * TABLES);
    for (number, _, request, result) in others {
        result.unwrap_or_else(|error| panic!("{request:?} at table {number}: {error}"));
    }

    store.maintain().await.expect("the partitions are made");
    for (number, context, request, result) in refused {
        let is_clear = |why: &str| why.contains("no partition") && why.contains("created soon");
        assert_matches!(&result, Err(DealerError::Store(StoreError::Unreachable(why))) if is_clear(why));
        now.dealer
            .play(table_id(number), &context, &request, &Viewer::Public)
            .await
            .expect("dealt after the maintenance");
    }

    for number in 1..=3 * TABLES {
        let whole = audit::verify_table(&*store, table_id(number)).await.expect("whole");
        assert_eq!(whole.hands, 1, "table {number}");
    }
    store.close().await;
}
