//! Tests for database failovers, backups and upgrades. No acknowledged command may be lost, and the dealers must
//! recover automatically.

mod clocks;
mod connections;
mod failover;
mod layer;
mod link;
mod moves;
mod pooled;
mod recovery;
mod sessions;
mod split;
mod standby;
mod unconfirmed;
mod upgrade;

use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::database::{Cluster, url};
use support::errors::{COMMITTED, CONFLICT, DATABASE_UNAVAILABLE, OUTCOME_UNKNOWN, assert_error_in};
use support::fleet::Fleet;
use support::six_max::{Reply, Request};
use support::wait::{TIMEOUT, eventually};
use tonic::{Status, Streaming};

/// A primary and its standby. `fleet` is the first field because its database must be dropped before the servers.
struct ReplicatedPair {
    fleet: Fleet,
    first: Cluster,
    second: Cluster,
}

impl ReplicatedPair {
    async fn start() -> ReplicatedPair {
        let first = Cluster::start();
        let fleet = Fleet::with_database(first.create_database().await);
        let second = first.start_standby();
        ReplicatedPair { fleet, first, second }
    }

    /// Returns a database URL for a dealer that lists both servers.
    fn url_with_both(&self) -> String {
        let [first, second] = [&self.first, &self.second].map(|cluster| host_and_port(cluster.url()));
        self.url_on(&self.first, "dealer").replace(&first, &format!("{first},{second}"))
    }

    /// Returns the URL of the test database on `cluster`.
    fn url_on(&self, cluster: &Cluster, role: &str) -> String {
        url(cluster.url(), Some(role), self.fleet.database.name())
    }
}

/// Counts the hand, table and wallet records in the database at `url`.
async fn count_records(url: &str) -> i64 {
    let mut conn = PgConnection::connect(url).await.expect("the server");
    let sql = "SELECT (SELECT count(*) FROM hand_records) + (SELECT count(*) FROM table_records) \
               + (SELECT count(*) FROM wallet_records)";
    let count = sqlx::query_scalar(sql).fetch_one(&mut conn).await.expect("a number");
    conn.close().await.expect("closed");
    count
}

/// Returns the `host:port` part of a URL.
fn host_and_port(url: &str) -> String {
    let (_, rest) = url.split_once('@').expect("a URL with a role");
    rest.split('/').next().expect("a host").to_owned()
}

/// Retries a request until it succeeds. Returns the response and the elapsed time in milliseconds.
async fn send_with_retries(client: &mut Client, request: &Request) -> (Reply, i64) {
    let start = World::system().now();
    loop {
        let response = request.send(client).await;
        let waited = (World::system().now() - start) / 1_000;
        match response {
            Ok(done) => return (done, waited),
            Err(status) => {
                assert_error_in(&status, &[DATABASE_UNAVAILABLE, OUTCOME_UNKNOWN, COMMITTED, CONFLICT]);
                assert!(u128::from(waited.unsigned_abs()) < TIMEOUT.as_millis(), "after {waited} ms: {status:?}");
            }
        }
    }
}

/// Cancels, in an endless loop, every commit that is waiting for a standby.
async fn cancel_standby_waits(server: String) {
    let mut conn = PgConnection::connect(&server).await.expect("the server");
    loop {
        let sql = "SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
        sqlx::query(sql).execute(&mut conn).await.expect("cancelled");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

async fn wait_until(url: &str, condition: &str) {
    let mut conn = PgConnection::connect(url).await.expect("the server");
    eventually(condition, async || {
        let query = sqlx::query_scalar::<_, bool>(AssertSqlSafe(format!("SELECT {condition}")));
        query.fetch_one(&mut conn).await.expect(condition)
    })
    .await;
}

/// Waits until the signed log and the reports have all records, so that their jobs commit nothing more.
async fn wait_for_idle_jobs(url: &str) {
    wait_until(url, "size = (SELECT count(*) FROM tlog_leaves) + (SELECT count(*) FROM tlog_queue) FROM report_cursor")
        .await;
}

/// Opens a stream, and reads its first message.
async fn watch_table(client: &mut Client, table_id: &str) -> Result<Streaming<pb::WatchTableResponse>, Status> {
    let request = pb::WatchTableRequest { table_id: table_id.to_owned(), ..Default::default() };
    let mut stream = client.watch.watch_table(request).await?.into_inner();
    stream.message().await?;
    Ok(stream)
}
