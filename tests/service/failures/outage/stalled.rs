//! Tests for a dealer that stalls in the middle of a transaction while it holds locks. Postgres must end that session
//! soon, so that other dealers are not blocked for long.

use std::time::Duration;

use razz_dealer::internal::store::postgres::PostgresSettings;
use support::errors::{CONFLICT, DATABASE_UNAVAILABLE, NOT_ACKNOWLEDGED, OUTCOME_UNKNOWN, assert_error_in};
use support::fleet::{Fleet, shut_down};
use support::pooler::Pooler;
use support::relay::{Relay, host_and_port};
use support::six_max::{SixMaxTable, send_ok, set_up_table};
use support::test_dealer::HOUR_MS;
use support::wait::{eventually, eventually_within};

/// The time within which a call to the other dealer must succeed. It is less than the 5-second statement timeout.
const MAX_DELAY: Duration = Duration::from_secs(4);

async fn check_stalled_session_is_ended(fleet: &Fleet, settings: PostgresSettings) {
    let relay = Relay::start(host_and_port(&settings.urls[0])).await;
    let urls = vec![relay.proxied_url(&settings.urls[0])];
    let stalled = fleet.start_member_with(PostgresSettings { urls, ..settings.clone() }, 61).await;
    let other = fleet.start_member_with(settings, 61).await;
    let mut table = SixMaxTable::new(1, 20_000, HOUR_MS);
    set_up_table(&mut stalled.client.clone(), &mut table).await;
    // Catch up the signed log first, or the next `COMMIT` could be the log's.
    stalled.dealer.log().catch_up().await.expect("hashed");

    // Stall at the `COMMIT`, when both the table and the player's wallet are locked.
    relay.stop_at(b"COMMIT\0");
    let rebuy = table.add_chips(1, 5);
    let call = tokio::spawn({
        let rebuy = rebuy.clone();
        let mut client = stalled.client.clone();
        async move { rebuy.send(&mut client).await }
    });
    eventually("the COMMIT", async || relay.has_stopped()).await;

    let mut client = other.client.clone();
    for request in [table.add_chips(1, 7), table.deal(1), table.add_chips(2, 7)] {
        // Retry, because the lock may be held for longer than a single call waits.
        eventually_within(MAX_DELAY, &format!("{request:?} to pass the stalled session"), async || {
            let response = request.send(&mut client).await;
            response.inspect_err(|status| assert_error_in(status, &[DATABASE_UNAVAILABLE, OUTCOME_UNKNOWN, CONFLICT]))
        })
        .await;
    }

    relay.restore();
    // The stalled dealer's caller gets an error, and can retry the request on any dealer.
    let status = call.await.expect("joined").expect_err("it was never committed");
    assert_error_in(&status, &NOT_ACKNOWLEDGED);
    let before = table.get_table(&mut client, "").await.expect("a table").seq;
    assert_eq!(send_ok(&mut client, &rebuy).await.seq, before + 1);

    shut_down(vec![stalled, other]).await;
    fleet.reconcile().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and an idle machine: tests/run"]
async fn stalled_database_session_blocks_other_dealers_only_briefly() {
    let fleet = Fleet::create().await;
    Box::pin(check_stalled_session_is_ended(&fleet, PostgresSettings::new(&fleet.database.dealer_url()))).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres, pgbouncer and an idle machine: tests/run"]
async fn stalled_session_behind_pooler_blocks_others_only_briefly() {
    let fleet = Fleet::create().await;
    let pooler = Pooler::start();
    Box::pin(check_stalled_session_is_ended(&fleet, pooler.settings(&fleet.database))).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn audit_only_warns_about_an_action_stored_late() {
    let mut server = super::RelayedServer::with_options(&super::LONG_TIMEOUTS).await;
    // Play first, so that both batch writers open their connections.
    server.keep_playing().await;
    let act = server.next_request();
    let mut client = server.client.clone();

    // Delay the action for longer than the audit tolerates between a record's time and its storage.
    server.relay.stall();
    let stall = async {
        tokio::time::sleep(Duration::from_secs(7)).await;
        server.relay.restore();
    };
    server.last = tokio::join!(send_ok(&mut client, &act), stall).0;

    let audit = support::command::run(&["reconcile", "--database", &server.fleet.database.dealer_url()]);
    assert!(audit.code == Some(0) && audit.out.contains(" s late: its time is "), "{}{}", audit.out, audit.err);
    Box::pin(server.finish()).await;
}
