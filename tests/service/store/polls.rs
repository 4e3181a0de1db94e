//! Tests that polls do not get dearer with the number of months. Postgres locks each partition that it plans for, so a
//! poll that succeeds while a partition is locked has not planned for it.

use razz_dealer::internal::engine::Micros;
use razz_dealer::internal::ledger::{HandId, Seq};
use razz_dealer::internal::store::{Commit, SeenTable, Store};
use sqlx::{AssertSqlSafe, Connection as _, PgConnection};
use support::database::{Database, run, url};
use support::model::Model;

/// A time in January 2020.
const LONG_AGO: i64 = 1_579_000_000_000_000;

/// Creates the partitions of January 2020, of a later month and of a future one. Locks the last two months until the
/// returned connection is dropped.
async fn add_months(database: &Database) -> PgConnection {
    let mut owner = PgConnection::connect(&database.owner_url()).await.expect("a connection");
    for year in [2020, 2021, 2999] {
        for parent in ["hands", "hand_records"] {
            let sql = format!(
                "CREATE TABLE {parent}_{year}_01 PARTITION OF {parent} \
                 FOR VALUES FROM (razz_first_id('{year}-01-01 UTC')) TO (razz_first_id('{year}-02-01 UTC'))"
            );
            sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut owner).await.expect("a partition");
        }
    }

    let lock = "BEGIN; LOCK hands_2021_01, hand_records_2021_01, hands_2999_01, hand_records_2999_01";
    sqlx::raw_sql(lock).execute(&mut owner).await.expect("locked");
    owner
}

/// Deals a hand at a new table. The hand's ID has the time `began`.
async fn deal(store: &dyn Store, number: u16, began: i64, wake_after_ms: u32) -> SeenTable {
    let model = Model::with_players(store, number, &[100, 100]).await;
    let Commit::Deal(mut deal) = model.deal("deal") else { panic!("not a deal") };
    let hand = HandId::first_at(Micros(began));
    (deal.hand, deal.wake_after_ms) = (hand, wake_after_ms);
    store.commit(model.epoch, Commit::Deal(deal)).await.expect("dealt");
    SeenTable { table: model.id, seq: model.tip.seq, hand: Some(hand), hand_seq: Seq(1) }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn polls_plan_only_for_the_months_of_their_hands() {
    const DAY_MS: u32 = 86_400_000;
    let database = Database::create().await;
    let store = database.store().await;
    let lock = add_months(&database).await;
    let old = deal(&*store, 1, LONG_AGO, DAY_MS).await;
    let old_overdue = deal(&*store, 2, LONG_AGO + 1_000, 1).await;
    let recent = deal(&*store, 3, store.now().expect("the time").0, 1).await;

    // Make every table idle for an hour, without touching the locked months.
    let backdate = "SET session_replication_role = replica; UPDATE tables SET leaving = true; \
                    UPDATE table_records SET stored_at = now() - interval '1 hour'; \
                    UPDATE hand_records SET stored_at = now() - interval '1 hour' \
                    WHERE hand < razz_first_id('2020-02-01 UTC') \
                        OR hand BETWEEN razz_first_id('2022-01-01 UTC') AND razz_first_id('2998-01-01 UTC')";
    run(&url(&Database::server_url(), None, database.name()), backdate).await;
    let all = [old, old_overdue, recent];

    // A table has moved only for a poller that has missed a record or the whole hand.
    assert_eq!(store.moved(&all).await, Ok(vec![]));
    for seen in all {
        assert_eq!(store.moved(&[SeenTable { hand_seq: Seq(0), ..seen }]).await, Ok(vec![seen.table]));
        assert_eq!(store.moved(&[SeenTable { hand: None, ..seen }]).await, Ok(vec![seen.table]));
        store.position(seen.table, seen.hand).await.expect("a position");
    }

    // An old hand that is not overdue must not use up a page.
    for (after, expected) in [(None, old_overdue), (Some(old_overdue.table), recent)] {
        let page = store.overdue_hands(after, 1).await.expect("overdue hands");
        assert!(page.iter().map(|open| (open.table, open.seq)).eq([(expected.table, Seq(1))]), "{page:?}");
    }
    let open = store.open_hands(None, 10).await.expect("open hands");
    assert!(open.iter().map(|open| open.seq).eq([Seq(1); 3]), "{open:?}");
    assert_eq!(store.idle_tables(None, 10).await, Ok(all.map(|seen| seen.table).to_vec()));

    lock.close().await.expect("unlocked");
}
