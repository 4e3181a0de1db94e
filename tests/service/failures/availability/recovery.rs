//! Point-in-time recovery, from a base backup and the archived write-ahead log.

use razz_dealer::client::Client;
use razz_dealer::lab::players::Bots;
use razz_dealer::world::Stopwatch;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::database::Cluster;
use support::fleet::Fleet;
use support::house::AN_HOUR;
use support::sixes::{Done, Sixes, next, seated, sent};
use support::wait::eventually;

use super::records;

/// Evaluates an SQL expression on the server, and returns its value as text.
async fn asked(url: &str, sql: &str) -> String {
    let mut conn = PgConnection::connect(url).await.expect("the server");
    let answer = sqlx::query_scalar(AssertSqlSafe(format!("SELECT ({sql})::text"))).fetch_one(&mut conn).await;
    conn.close().await.expect("closed");
    answer.unwrap_or_else(|error| panic!("{sql}: {error}"))
}

async fn play(client: &mut Client, table: &mut Sixes, bots: &mut Bots, mut last: Done, requests: usize) -> Done {
    for _ in 0..requests {
        last = sent(client, &next(table, bots, &last)).await;
    }
    last
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn a_database_goes_back_to_a_moment_and_play_goes_on_from_there() {
    let cluster = Cluster::start();
    let mut fleet = Fleet::over(cluster.database().await);
    cluster.archive();
    let member = fleet.member(4).await;
    let (mut client, mut table, mut bots) = (member.client.clone(), Sixes::new(1, 20_000, AN_HOUR), Bots::new(4));
    seated(&mut client, &mut table).await;
    let dealt = sent(&mut client, &table.deal(1)).await;
    let then = play(&mut client, &mut table, &mut bots, dealt, 40).await;
    let moment = asked(cluster.url(), "clock_timestamp()").await;
    let expected = records(&fleet.database.owner()).await;

    play(&mut client, &mut table, &mut bots, then.clone(), 40).await;
    assert!(records(&fleet.database.owner()).await > expected, "there is something to go back from");
    drop(client);
    member.stop().await;
    let last = asked(cluster.url(), "pg_walfile_name(pg_switch_wal())").await;
    let archived = format!("SELECT coalesce(last_archived_wal >= '{last}', false) FROM pg_stat_archiver");
    eventually("the archive", async || asked(cluster.url(), &archived).await == "true").await;

    let begun = Stopwatch::start();
    let restored = cluster.restore(&moment);
    eventually("the end of the recovery", async || asked(restored.url(), "pg_is_in_recovery()").await == "false").await;
    fleet.database.move_to(&restored);
    assert_eq!(records(&fleet.database.owner()).await, expected);
    fleet.reconcile().await;
    println!("{expected} records were restored and checked in {} ms", begun.elapsed().as_millis());

    let member = fleet.member(4).await;
    let mut client = member.client.clone();
    let now = table.shown(&mut client, "").await.expect("a table");
    assert_eq!(now.hand.as_ref().map(|hand| hand.seq), then.hand.as_ref().map(|hand| hand.seq));
    play(&mut client, &mut table, &mut bots, Done::hand(now.hand), 40).await;
    drop(client);
    member.stop().await;
    fleet.reconcile().await;
    // The database must be dropped before its server.
    drop(fleet);
}
