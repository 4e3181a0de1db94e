//! Tests for database failovers, backups and upgrades. No acknowledged command may be lost, and the dealers must
//! recover automatically.

mod failover;
mod moves;
mod pooled;
mod recovery;
mod sessions;
mod split;
mod upgrade;

use razz_dealer::client::Client;
use razz_dealer::world::World;
use sqlx::{Connection, PgConnection};
use support::database::{Cluster, url};
use support::fleet::Fleet;
use support::sixes::{Done, Request};
use support::wait::PATIENCE;
use tonic::Code;

/// A primary and its standby. `fleet` is the first field because its database must be dropped before the servers.
struct Pair {
    fleet: Fleet,
    first: Cluster,
    second: Cluster,
}

impl Pair {
    async fn start() -> Pair {
        let first = Cluster::start();
        let fleet = Fleet::over(first.database().await);
        let second = first.standby();
        Pair { fleet, first, second }
    }

    /// Returns a database URL for a dealer that lists both servers.
    fn both(&self) -> String {
        let [first, second] = [&self.first, &self.second].map(|cluster| host(cluster.url()));
        self.on(&self.first, "dealer").replace(&first, &format!("{first},{second}"))
    }

    /// Returns the URL of the test database on `cluster`.
    fn on(&self, cluster: &Cluster, role: &str) -> String {
        url(cluster.url(), Some(role), self.fleet.database.name())
    }
}

/// Counts the hand, table and wallet records in the database at `url`.
async fn records(url: &str) -> i64 {
    let mut conn = PgConnection::connect(url).await.expect("the server");
    let sql = "SELECT (SELECT count(*) FROM hand_records) + (SELECT count(*) FROM table_records) \
               + (SELECT count(*) FROM wallet_records)";
    let count = sqlx::query_scalar(sql).fetch_one(&mut conn).await.expect("a number");
    conn.close().await.expect("closed");
    count
}

/// Returns the `host:port` part of a URL.
fn host(url: &str) -> String {
    let (_, rest) = url.split_once('@').expect("a URL with a role");
    rest.split('/').next().expect("a host").to_owned()
}

/// Retries a request until it succeeds. Returns the response and the elapsed time in milliseconds.
async fn patient(client: &mut Client, request: &Request) -> (Done, i64) {
    let start = World::system().now();
    loop {
        let answer = request.send(client).await;
        let waited = (World::system().now() - start) / 1_000;
        match answer {
            Ok(done) => return (done, waited),
            Err(status) => {
                assert!(
                    status.code() == Code::Unavailable && u128::from(waited.unsigned_abs()) < PATIENCE.as_millis(),
                    "after {waited} ms: {status:?}"
                );
            }
        }
    }
}
