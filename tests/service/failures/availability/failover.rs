//! Failover tests: the primary crashes under load, and its standby is promoted. `RAZZ_FAILOVER_HANDS` sets how many
//! hands each table plays.

use std::assert_matches;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::internal::tlog::{Log, LogError};
use razz_dealer::internal::world::World;
use sqlx::{Connection, PgConnection};
use support::command::{Process, RunOutput, ServeProcess};
use support::database::run;
use support::fleet::stop_unheld;
use support::journal::{self, Records};
use support::wait::eventually;
use support::witness::{KEY, LogSnapshot, Witness, start_log};

use super::{ReplicatedPair, count_records, host_and_port};

const JOURNAL_BYTES_BEFORE_CRASH: u64 = 40_000;

const TABLES: &str = "8";

/// Waits until the journal is longer than `min_bytes` bytes, and returns its length.
async fn wait_for_journal_length(path: &Path, min_bytes: u64) -> u64 {
    eventually("more acknowledged commands", async || {
        let length = std::fs::metadata(path).map_or(0, |file| file.len());
        (length > min_bytes).then_some(length)
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn failover_loses_no_commits() {
    let mut pair = ReplicatedPair::start().await;
    let key = pair.fleet.path("tlog-key").display().to_string();
    start_log(pair.fleet.database.store().await, key.as_ref()).await;
    let dealers: Vec<ServeProcess> =
        (0..2).map(|_| pair.fleet.serve_with(&pair.url_with_both(), &["--tlog-key-file", &key])).collect();
    let witness = Witness::start(&dealers.iter().map(ServeProcess::addr).collect::<Vec<_>>());

    let addrs = dealers.iter().map(|dealer| dealer.addr().to_string()).collect::<Vec<_>>().join(",");
    let journal_path = pair.fleet.path("journal");
    let path = journal_path.display().to_string();
    let hands = std::env::var("RAZZ_FAILOVER_HANDS").unwrap_or_else(|_| "20".to_owned());
    let load = ["load", "--connect", &addrs, "--tables", TABLES, "--hands", &hands, "--journal", &path, "--json"];
    let load = Process::start(&load);
    wait_for_journal_length(&journal_path, JOURNAL_BYTES_BEFORE_CRASH).await;

    let world = World::system();
    let crash = world.now();
    pair.first.crash();
    let before = std::fs::metadata(&journal_path).expect("the journal").len();
    tokio::time::sleep(Duration::from_millis(300)).await;
    pair.second.promote();
    let promoted = world.now();
    pair.fleet.database.move_to(&pair.second);
    // Allow a margin, because responses to commits from before the crash may still have been in flight.
    wait_for_journal_length(&journal_path, before + 1_000).await;
    let recovered = world.now();
    let [down, slow] = [recovered - crash, recovered - promoted].map(|micros| micros / 1_000);
    println!("no answers for {down} ms, {slow} ms of them after the standby was promoted");

    // Restart the former primary without synchronous replication, so that only the dealers' own checks prevent writes
    // to it.
    let alone = "ALTER SYSTEM SET synchronous_standby_names = ''";
    run(&pair.first.restart(), alone).await;
    run(pair.first.url(), "SELECT pg_reload_conf()").await;
    let former = pair.url_on(&pair.first, "owner");
    let left_behind = count_records(&former).await;

    let RunOutput { code, out, err } = load.finish(Duration::from_mins(5));
    assert_eq!(code, Some(0), "{out}{err}");
    println!("{out}");
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(count_records(&former).await, left_behind, "the former primary has new records");

    // A dealer that starts after the failover must also choose the new primary.
    let latest = pair.fleet.serve_with(&pair.url_with_both(), &[]);
    let chosen = format!("\"server\":\"{}\"", host_and_port(pair.second.url()));
    let line = latest.log().lines().find(|line| line.contains("is the primary")).map(str::to_owned);
    assert!(line.as_ref().is_some_and(|line| line.contains(&chosen)), "{line:?}");
    for dealer in dealers.into_iter().chain([latest]) {
        dealer.wait_for_log("this server is a former primary");
        assert!(!dealer.log().contains("forked"), "{}", dealer.log());
        stop_unheld(dealer);
    }

    let journal = journal::read(&journal_path);
    Records::from_postgres(&pair.fleet.database.owner_url()).await.assert_matches(&journal);
    println!("{} acknowledged commands are in the record of the new primary", journal.len());
    witness.assert_consistent(&LogSnapshot::from_postgres(&pair.fleet.database.owner_url()).await);
    pair.fleet.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn unreplicated_commit_is_never_signed() {
    let pair = ReplicatedPair::start().await;
    let settings = PostgresSettings::new(&pair.fleet.database.dealer_url());
    let store = PostgresStore::open(PostgresSettings { statement_timeout: Duration::from_secs(2), ..settings }).await;
    let log = Log::new(Arc::new(store.expect("a store")), vec![KEY.clone()]);
    log.sign_first_checkpoint().await.expect("started");

    // Make a commit that is visible on the primary but not replicated, as if its wait for the standby had been
    // cancelled.
    pair.second.crash();
    let deposit = "SET synchronous_commit = local; \
                   INSERT INTO wallet_records (player, seq, actor, request_id, amount, hash, bytes) \
                   VALUES ('lost', 1, '', '', 5, sha256(''), ''); SELECT razz_tlog_append(10)";
    run(&pair.fleet.database.dealer_url(), deposit).await;

    let result = log.run_once().await;
    assert_matches!(result, Err(LogError::Store(_)));
    assert_eq!(log.status().size, 0, "the feed does not get the leaf");
    drop(log);

    // Restart the primary, which also makes visible any commits that were still waiting for the standby.
    pair.first.crash();
    pair.first.restart();
    let mut conn = PgConnection::connect(&pair.url_on(&pair.first, "owner")).await.expect("the server");
    let sql = "SELECT (SELECT count(*) FROM tlog_leaves), split_part(checkpoint, E'\\n', 2) FROM tlog_head";
    let (leaves, signed): (i64, String) = sqlx::query_as(sql).fetch_one(&mut conn).await.expect("the head");
    assert_eq!((leaves, signed.as_str()), (1, "0"));

    // Turn off synchronous replication, or the test database could not be dropped.
    run(pair.first.url(), "ALTER SYSTEM SET synchronous_standby_names = ''").await;
    run(pair.first.url(), "SELECT pg_reload_conf()").await;
}
