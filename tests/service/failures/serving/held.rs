//! A dealer that is held when it starts, or while it runs.

use std::fs;

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use serde_json::Value;
use support::command::{Process, ServeProcess, free_address, run};
use support::database::{self, Database};
use support::errors::{ROOM_HELD, assert_error};
use support::fleet::Fleet;
use support::requests::{TABLE, create, deposit, get_table, settings};
use support::wait::{TIMEOUT, WithTimeout, eventually};
use tonic::{Status, Streaming};

use super::{NotifySocket, assert_live_but_not_ready, count_lines, get, serve_command};
use crate::json::{HttpClient, JSON, watch_request};
use crate::telemetry::prometheus::metric_value;

const CAUSE: &str = "a test has said so";

async fn hold(fleet: &Fleet) {
    let sql = format!("INSERT INTO stamps (xid, database_oid, server_start, lost) VALUES (0, 0, 0, '{CAUSE}')");
    database::run(&fleet.database.owner_url(), &sql).await;
}

async fn read_to_error<T>(mut stream: Streaming<T>) -> Status {
    loop {
        match stream.message().with_timeout("the end of a stream").await {
            Ok(message) => assert!(message.is_some(), "the stream has ended without an error"),
            Err(error) => return error,
        }
    }
}

/// Creates a table, and opens its stream and the feed.
async fn open_streams(client: &mut Client) -> (Streaming<pb::WatchTableResponse>, Streaming<pb::WatchLogResponse>) {
    client.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");
    let table = client.watch.watch_table(watch_request()).await.expect("a stream").into_inner();
    let feed = client.log.watch_log(pb::WatchLogRequest::default()).await.expect("a stream").into_inner();
    (table, feed)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_that_starts_held_says_why_in_every_protocol_and_serves_when_the_hold_ends() {
    let fleet = Fleet::create().await;
    hold(&fleet).await;
    let (metrics, console) = (free_address(), free_address());
    let mut command = serve_command(&fleet, &["--http-json", "--grpc-web-origin", "https://poker.example"]);
    command.args(["--metrics-listen", &metrics.to_string(), "--console", &console.to_string()]);
    let systemd = NotifySocket::attach(&fleet, &mut command);
    let read_gauges = async || {
        let (_, page) = get(metrics, "/metrics").await;
        ["razz_room_held", "razz_ready"].map(|name| metric_value(&page, name, &[]))
    };

    let serve = ServeProcess::spawn(command);
    let mut client = serve.client().await;

    systemd.wait_for_start();
    assert_live_but_not_ready(&serve, CAUSE).await;
    assert_eq!(read_gauges().await, [Some(1), Some(0)]);

    let refusal = client.wallets.deposit(deposit(1, 5)).await.expect_err("held");
    assert_error(&refusal, ROOM_HELD);
    assert!(refusal.message().contains(CAUSE) && refusal.message().contains("recover --resume"), "{refusal}");
    assert_error(&client.tables.get_table(get_table(TABLE)).await.expect_err("held"), ROOM_HELD);
    assert_error(&client.log.watch_log(pb::WatchLogRequest::default()).await.expect_err("held"), ROOM_HELD);

    let http = HttpClient::new(serve.addr(), false);
    http.post("ServerService/GetServerInfo", &[JSON], "{}").await.assert_matches_grpc(&refusal);
    let grpc_web = [("content-type", "application/grpc-web+proto")];
    let web = http.post("ServerService/GetServerInfo", &grpc_web, vec![0; 5]).await;
    assert_eq!(web.headers["razz-reason"], "ROOM_HELD");

    assert_eq!(get(console, "/healthz").await.0, 200);
    let (status, page) = get(console, "/").await;
    assert!(status == 503 && page.contains("until an operator has checked its database"), "{status}: {page}");

    database::run(&fleet.database.owner_url(), "DELETE FROM stamps").await;
    serve.wait_for_log(r#""message":"serving""#);

    let wallet = client.wallets.deposit(deposit(1, 7)).await.expect("served").into_inner().wallet;
    assert_eq!(wallet.expect("a wallet").balance, 7, "the refused deposit was not booked");
    assert_eq!(read_gauges().await, [Some(0), Some(1)]);
    assert_eq!(get(console, "/").await.0, 200);
    assert_eq!(count_lines(&serve, "held"), 1);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn held_dealer_outlasts_a_missing_privilege_and_stops_on_sigterm() {
    let fleet = Fleet::create().await;
    hold(&fleet).await;
    let serve = fleet.serve();

    database::run(&fleet.database.owner_url(), "REVOKE SELECT ON stamps FROM razz_dealer").await;
    serve.wait_for_log("cannot check whether the room is held");

    assert_live_but_not_ready(&serve, CAUSE).await;
    assert_eq!(serve.terminate(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn unique_key_that_is_lost_during_the_hold_stops_the_start() {
    let fleet = Fleet::create().await;
    hold(&fleet).await;
    let serve = fleet.serve();

    let load = "ALTER TABLE table_records DROP CONSTRAINT table_requests; DELETE FROM stamps";
    database::run(&fleet.database.owner_url(), load).await;

    serve.wait_for_log("table_requests");
    assert_eq!(count_lines(&serve, "serving"), 0);
    assert_eq!(serve.wait_for_exit(), Some(2));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn missing_privilege_for_the_check_stops_the_start() {
    let fleet = Fleet::create().await;
    database::run(&fleet.database.owner_url(), "REVOKE SELECT ON stamps FROM razz_dealer").await;

    let ended = Process::spawn(serve_command(&fleet, &[])).finish(TIMEOUT);

    assert_eq!(ended.code, Some(2), "{}", ended.err);
    assert!(ended.err.contains("cannot check whether the room is held"), "{}", ended.err);
    assert!(ended.err.contains("stamps"), "{}", ended.err);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn running_dealer_ends_its_streams_and_exits_with_code_3() {
    let fleet = Fleet::create().await;
    let serve = fleet.serve();
    let (table, feed) = open_streams(&mut serve.client().await).await;

    hold(&fleet).await;

    assert_error(&read_to_error(table).await, ROOM_HELD);
    assert_error(&read_to_error(feed).await, ROOM_HELD);
    serve.wait_for_log(r#""cause":"lost""#);
    assert_eq!(serve.wait_for_exit(), Some(3));
}

/// Gives each database the other's name, as a restore does.
async fn swap(live: &Database, backup: &Database) {
    let (live, backup, server) = (live.name(), backup.name(), Database::server_url());
    let disconnect = format!("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE datname = '{live}'");
    let rename = format!(
        "ALTER DATABASE {live} RENAME TO {live}_old; ALTER DATABASE {backup} RENAME TO {live}; \
         ALTER DATABASE {live}_old RENAME TO {backup}"
    );
    for sql in [format!("ALTER DATABASE {live} ALLOW_CONNECTIONS false"), disconnect, rename] {
        database::run(&server, &sql).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn running_dealer_refuses_calls_and_stays_until_it_has_stored_the_loss() {
    let fleet = Fleet::create().await;
    // The first deposit gives the room its ID.
    let first = fleet.serve();
    first.client().await.wallets.deposit(deposit(2, 5)).await.expect("a deposit");
    assert_eq!(first.terminate(), Some(0));
    let backup = fleet.database.copy().await;
    database::run(&backup.owner_url(), "ALTER TABLE stamps ADD CONSTRAINT no_loss CHECK (lost IS NULL)").await;
    let serve = fleet.serve();
    let mut client = serve.client().await;
    client.wallets.deposit(deposit(1, 5)).await.expect("a deposit");
    eventually("a witness of the deposit", async || (witnessed_size(&fleet) == Some(2)).then_some(())).await;

    swap(&fleet.database, &backup).await;
    serve.wait_for_log(r#""cause":"lost""#);

    assert_error(&client.wallets.deposit(deposit(1, 5)).await.expect_err("held"), ROOM_HELD);
    assert_live_but_not_ready(&serve, "has gone back").await;

    database::run(&fleet.database.owner_url(), "ALTER TABLE stamps DROP CONSTRAINT no_loss").await;

    assert_eq!(serve.wait_for_exit(), Some(3));
}

fn witnessed_size(fleet: &Fleet) -> Option<u64> {
    let saved = fs::read(format!("{}.witness", fleet.key_file())).ok()?;
    serde_json::from_slice::<Value>(&saved).expect("JSON")["size"].as_u64()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn orderly_stop_saves_a_witness_of_the_last_payment() {
    let fleet = Fleet::create().await;
    let serve = fleet.serve();
    serve.client().await.wallets.deposit(deposit(1, 5)).await.expect("a deposit");

    assert_eq!(serve.terminate(), Some(0));

    assert_eq!(witnessed_size(&fleet), Some(1));
}

#[test]
fn held_sqlite_database_ends_the_start_with_code_2_and_the_next_command() {
    let folder = tempfile::tempdir().expect("a folder");
    let [live, backup] = ["live.db", "backup.db"].map(|name| folder.path().join(name).display().to_string());
    assert_eq!(ServeProcess::start(live.as_ref()).terminate(), Some(0));
    let copied = run(&["backup", "--database", &live, "--out", &backup]);
    assert_eq!(copied.code, Some(0), "{}", copied.err);

    let ended = run(&["serve", "--listen", "127.0.0.1:0", "--database", &backup, "--key-file", &format!("{live}.key")]);

    assert_eq!(ended.code, Some(2), "{}", ended.err);
    assert!(ended.err.contains("is a copy") && ended.err.contains("recover --moved"), "{}", ended.err);
    assert!(!ended.err.contains("serving"), "{}", ended.err);
}
