//! Point-in-time recovery, from a base backup and the archived write-ahead log.

use std::sync::Arc;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::world::Stopwatch;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::database::Cluster;
use support::fleet::Fleet;
use support::six_max::{Reply, SixMaxTable, next_request, send_ok, set_up_table};
use support::test_dealer::HOUR_MS;
use support::wait::eventually;

use super::count_records;

const REQUESTS_PER_STAGE: usize = 40;

/// Evaluates an SQL expression on the server, and returns its value as text.
async fn query_text(url: &str, sql: &str) -> String {
    let mut conn = PgConnection::connect(url).await.expect("the server");
    let value = sqlx::query_scalar(AssertSqlSafe(format!("SELECT ({sql})::text"))).fetch_one(&mut conn).await;
    conn.close().await.expect("closed");
    value.unwrap_or_else(|error| panic!("{sql}: {error}"))
}

async fn play_requests(
    client: &mut Client,
    table: &mut SixMaxTable,
    bots: &mut Bots,
    mut last: Reply,
    requests: usize,
) -> Reply {
    for _ in 0..requests {
        last = send_ok(client, &next_request(table, bots, &last)).await;
    }
    last
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn play_resumes_after_point_in_time_recovery() {
    let cluster = Cluster::start();
    let mut fleet = Fleet::with_database(cluster.create_database().await);
    cluster.start_archiving();
    let member = fleet.start_member(4).await;
    let mut client = member.client.clone();
    let mut table = SixMaxTable::new(1, 20_000, HOUR_MS);
    let mut bots = Bots::new(4);
    set_up_table(&mut client, &mut table).await;
    let dealt = send_ok(&mut client, &table.deal(1)).await;
    let at_restore_point = play_requests(&mut client, &mut table, &mut bots, dealt, REQUESTS_PER_STAGE).await;
    let moment = query_text(cluster.url(), "clock_timestamp()").await;
    let expected = count_records(&fleet.database.owner_url()).await;

    // Play past the restore point, and wait until that is archived too.
    play_requests(&mut client, &mut table, &mut bots, at_restore_point.clone(), REQUESTS_PER_STAGE).await;
    assert!(count_records(&fleet.database.owner_url()).await > expected, "there is something to go back from");
    drop(client);
    member.stop().await;

    let last = query_text(cluster.url(), "pg_walfile_name(pg_switch_wal())").await;
    let archived = format!("SELECT coalesce(last_archived_wal >= '{last}', false) FROM pg_stat_archiver");
    eventually("the archive", async || query_text(cluster.url(), &archived).await == "true").await;

    let begun = Stopwatch::start();
    let restored = cluster.restore(&moment);
    eventually("the end of the recovery", async || query_text(restored.url(), "pg_is_in_recovery()").await == "false")
        .await;
    fleet.database.move_to(&restored);
    assert_eq!(count_records(&fleet.database.owner_url()).await, expected);
    fleet.reconcile().await;
    println!("{expected} records were restored and checked in {} ms", begun.elapsed().as_millis());

    // The server has a new address, so the room is held. A restore would void the hand that this test continues.
    let store: Arc<dyn Store> = fleet.database.store().await;
    store.parts().stamps.replace_stamps(None).await.expect("a confirmed move");
    store.close().await;

    let member = fleet.start_member(4).await;
    let mut client = member.client.clone();
    let now = table.get_table(&mut client, "").await.expect("a table");
    assert_eq!(now.hand.as_ref().map(|hand| hand.seq), at_restore_point.hand.as_ref().map(|hand| hand.seq));
    play_requests(&mut client, &mut table, &mut bots, Reply::with_hand(now.hand), REQUESTS_PER_STAGE).await;

    drop(client);
    member.stop().await;
    fleet.reconcile().await;
    // The database must be dropped before its server.
    drop(fleet);
}
