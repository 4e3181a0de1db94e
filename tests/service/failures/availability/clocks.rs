//! Tests that an outage which only another dealer saw times nobody out, and that a healthy database lets clocks
//! expire (R40).

use std::assert_matches;
use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::{Action, Event};
use razz_dealer::internal::record::HandRecord;
use razz_dealer::pb;
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::database::{Database, run, url};
use support::errors::{NOT_ACKNOWLEDGED, assert_error_in};
use support::fleet::Fleet;
use support::relay::{Relay, host_and_port};
use support::requests::deposit;
use support::six_max::{Request, SixMaxTable, duration_ms, send_ok};
use support::test_dealer::HOUR_MS;
use support::wait::eventually;

use super::ReplicatedPair;

/// Deals a hand with a clock, and returns the request for its first action.
async fn deal_with_clock(client: &mut Client, time_to_act_ms: u32) -> Request {
    let mut table = SixMaxTable::new(1, 1_000, HOUR_MS);
    for mut request in table.setup_requests() {
        if let Request::Create(pb::CreateTableRequest { settings: Some(settings), .. }) = &mut request {
            settings.time_to_act = duration_ms(time_to_act_ms);
        }
        send_ok(client, &request).await;
    }

    let hand = send_ok(client, &table.deal(1)).await.hand.expect("a hand");
    table.act(&hand, Action::BringIn, "")
}

/// Waits until the turn has ended, and returns the events of the record that ended it.
async fn wait_for_end_of_turn(admin: &mut PgConnection) -> Vec<Event> {
    let read = async || {
        let query = sqlx::query_scalar::<_, Vec<u8>>("SELECT bytes FROM hand_records WHERE seq = 2");
        query.fetch_optional(&mut *admin).await.expect("read")
    };
    HandRecord::decode(&eventually("the end of the turn", read).await).expect("a record").events
}

/// Waits until a player has been timed out. A clock that restarts for ever fails this.
async fn wait_for_time_out(admin: &mut PgConnection) {
    eventually("a time-out", async || {
        let rows: Vec<Vec<u8>> =
            sqlx::query_scalar("SELECT bytes FROM hand_records").fetch_all(&mut *admin).await.expect("read");
        let mut events = rows.iter().flat_map(|bytes| HandRecord::decode(bytes).expect("a record").events);
        events.any(|event| matches!(event, Event::TimedOut { .. }))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn r40_lost_standby_restarts_the_clock_that_an_idle_dealer_holds() {
    let pair = ReplicatedPair::start().await;
    let mut admin = PgConnection::connect(&pair.url_on(&pair.first, "admin")).await.expect("the server");
    let idle = pair.fleet.serve();
    // Dealers with different roles cannot see each other's waiting sessions.
    let called = pair.fleet.serve_with(&pair.fleet.database.owner_url(), &["--database-timeout-ms", "1000"]);
    let mut client = called.client().await;
    let bring_in = deal_with_clock(&mut idle.client().await, 15_000).await;

    pair.second.crash();
    let unconfirmed = client.wallets.deposit(deposit(1, 100)).await.expect_err("no standby confirms it");
    called.wait_for_log("does not confirm commits");
    let failed = bring_in.send(&mut client).await.expect_err("the dealer starts no further commit");
    called.kill();
    pair.second.restart();

    let events = wait_for_end_of_turn(&mut admin).await;
    assert_error_in(&unconfirmed, &NOT_ACKNOWLEDGED);
    assert_error_in(&failed, &NOT_ACKNOWLEDGED);
    assert_matches!(events[..], [Event::ClockRestarted { .. }], "{events:?}");
}

/// Holds the locks of `command` while a player acts. `%s` in the command is the current partition of the hand records.
async fn check_lock_restarts_the_clock(command: &str) {
    let fleet = Fleet::create().await;
    let mut owner = PgConnection::connect(&fleet.database.owner_url()).await.expect("the server");
    let [idle, called] = [fleet.serve(), fleet.serve()];
    let bring_in = deal_with_clock(&mut idle.client().await, 10_000).await;

    let lock = format!(
        "BEGIN; DO $$ BEGIN EXECUTE format('{command}', (SELECT tableoid::regclass FROM hand_records)); END $$"
    );
    sqlx::raw_sql(AssertSqlSafe(lock)).execute(&mut owner).await.expect("locked");
    let failed = bring_in.send(&mut called.client().await).await.expect_err("no record can be added");
    called.kill();
    sqlx::raw_sql("ROLLBACK").execute(&mut owner).await.expect("unlocked");

    let events = wait_for_end_of_turn(&mut owner).await;
    assert_error_in(&failed, &NOT_ACKNOWLEDGED);
    assert_matches!(events[..], [Event::ClockRestarted { .. }], "{events:?}");
    wait_for_time_out(&mut owner).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn r40_locked_partition_restarts_the_clock_that_an_idle_dealer_holds() {
    check_lock_restarts_the_clock("LOCK %s IN SHARE MODE").await;
}

/// The called dealer must load the hand first, and it is that read which waits.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn r40_reindex_restarts_the_clock_that_an_idle_dealer_holds() {
    check_lock_restarts_the_clock("REINDEX TABLE %s").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn r38_clock_expires_without_a_restart_if_the_database_is_far_away() {
    let end_turn = async |round_trip_ms: u64| {
        let fleet = Fleet::create().await;
        let url = fleet.database.dealer_url();
        let relay = Relay::start(host_and_port(&url)).await;
        let serve = fleet.serve_with(&relay.proxied_url(&url), &[]);
        deal_with_clock(&mut serve.client().await, 8_000).await;

        relay.delay(Duration::from_millis(round_trip_ms / 2));
        wait_for_end_of_turn(&mut PgConnection::connect(&url).await.expect("the server")).await
    };

    let (near, far) = tokio::join!(end_turn(40), end_turn(300));

    assert_matches!((&near[0], &far[0]), (Event::TimedOut { .. }, Event::TimedOut { .. }), "{near:?}, {far:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn turn_ends_although_the_role_has_lost_the_heartbeats_rights() {
    let fleet = Fleet::create().await;
    let admin = url(&Database::server_url(), None, fleet.database.name());
    let serve = fleet.serve();
    run(&admin, "UPDATE pg_proc SET proacl = '{owner=X/owner}' WHERE proname = 'pg_logical_emit_message'").await;
    run(&admin, "REVOKE SELECT ON pg_locks, pg_stat_activity FROM PUBLIC").await;

    deal_with_clock(&mut serve.client().await, 1_000).await;

    // On a busy machine, the dealer can be late and restart the clock first.
    wait_for_time_out(&mut PgConnection::connect(&admin).await.expect("the server")).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_that_may_read_no_catalogue_warns_and_plays() {
    let fleet = Fleet::create().await;
    let admin = url(&Database::server_url(), None, fleet.database.name());
    run(&admin, "REVOKE SELECT ON ALL TABLES IN SCHEMA pg_catalog FROM PUBLIC").await;
    let serve = fleet.serve();

    deal_with_clock(&mut serve.client().await, 1_000).await;

    wait_for_time_out(&mut PgConnection::connect(&admin).await.expect("the server")).await;
    for warning in ["may not read pg_locks", "may not read pg_trigger", "the unique keys were not checked"] {
        assert!(serve.log().contains(warning), "{}", serve.log());
    }
}
