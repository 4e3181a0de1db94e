//! Tests that an outage which only another dealer saw times nobody out (R40).

use razz_dealer::client::Client;
use razz_dealer::engine::{Action, Event};
use razz_dealer::pb;
use razz_dealer::record::HandRecord;
use sqlx::{Connection, PgConnection};
use support::database::{Database, run, url};
use support::fleet::Fleet;
use support::requests::deposit;
use support::six_max::{Request, SixMaxTable, duration_ms, send_ok};
use support::test_dealer::HOUR_MS;
use support::wait::eventually;
use tonic::Code;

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
    client.wallets.deposit(deposit(1, 100)).await.expect_err("no standby confirms it");
    called.wait_for_log("does not confirm commits");
    let failed = bring_in.send(&mut client).await.expect_err("the dealer starts no further commit");
    called.kill();
    pair.second.restart();

    let events = wait_for_end_of_turn(&mut admin).await;
    assert_eq!(failed.code(), Code::Unavailable);
    assert!(matches!(events[..], [Event::ClockRestarted { .. }]), "{events:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn r40_locked_partition_restarts_the_clock_that_an_idle_dealer_holds() {
    let fleet = Fleet::create().await;
    let mut owner = PgConnection::connect(&fleet.database.owner_url()).await.expect("the server");
    let [idle, called] = [fleet.serve(), fleet.serve()];
    let bring_in = deal_with_clock(&mut idle.client().await, 10_000).await;

    let lock = "BEGIN; DO $$ BEGIN \
                EXECUTE format('LOCK %s IN SHARE MODE', (SELECT tableoid::regclass FROM hand_records)); END $$";
    sqlx::raw_sql(lock).execute(&mut owner).await.expect("locked");
    let failed = bring_in.send(&mut called.client().await).await.expect_err("no record can be added");
    called.kill();
    sqlx::raw_sql("ROLLBACK").execute(&mut owner).await.expect("unlocked");

    let events = wait_for_end_of_turn(&mut owner).await;
    assert_eq!(failed.code(), Code::Unavailable);
    assert!(matches!(events[..], [Event::ClockRestarted { .. }]), "{events:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn turn_ends_although_the_role_may_not_write_log_messages() {
    let fleet = Fleet::create().await;
    let admin = url(&Database::server_url(), None, fleet.database.name());
    let serve = fleet.serve();
    run(&admin, "UPDATE pg_proc SET proacl = '{owner=X/owner}' WHERE proname = 'pg_logical_emit_message'").await;

    deal_with_clock(&mut serve.client().await, 1_000).await;

    // On a busy machine, the dealer is late and restarts the clock.
    let events = wait_for_end_of_turn(&mut PgConnection::connect(&admin).await.expect("the server")).await;
    assert!(matches!(events[0], Event::TimedOut { .. } | Event::ClockRestarted { .. }), "{events:?}");
}
