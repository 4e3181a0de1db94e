//! Tests that sessions waiting for a standby do not exhaust the server's connections, even if no standby confirms
//! commits and callers keep sending requests.

use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use sqlx::{Connection, PgConnection};
use support::command::{ServeProcess, run};
use support::database;
use support::errors::{DATABASE_UNAVAILABLE, NOT_ACKNOWLEDGED, OUTCOME_UNKNOWN, assert_error_in};
use support::fleet::stop_unheld;
use support::pooler::Pooler;
use support::six_max::Request;
use support::wait::eventually;
use tokio::task::JoinSet;
use tonic::TimeoutExpired;

use super::{ReplicatedPair, send_with_retries};

/// With these options, the manual promises that a dealer uses at most 3 + 1 + 4 sessions.
const OPTIONS: &str =
    "--database-connections 3 --database-writers 1 --database-timeout-ms 1000 --database-wait-ms 1000";
const MAX_SESSIONS: i64 = 8;

fn deposit(player: &str) -> pb::DepositRequest {
    pb::DepositRequest { player_id: player.to_owned(), amount: 7, request_id: "first".to_owned(), ..Default::default() }
}

/// Sends new deposits until the task is aborted, and checks that each one fails.
async fn send_failing_deposits(mut client: Client, name: String, deadline: Duration) {
    for number in 0..=u64::MAX {
        let mut request = tonic::Request::new(deposit(&format!("{name}-{number}")));
        request.set_timeout(deadline);
        let status = client.wallets.deposit(request).await.expect_err("no standby has it");
        // The client's own timer and the dealer's both enforce the deadline.
        if status.message() != TimeoutExpired(()).to_string() {
            assert_error_in(&status, &[DATABASE_UNAVAILABLE, OUTCOME_UNKNOWN, "DeadlineExceeded OUTCOME_UNKNOWN"]);
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Returns how many sessions the role `name` has, and how many of them are waiting for a standby.
async fn count_sessions(admin: &mut PgConnection, name: &str) -> (i64, i64) {
    let sql = "SELECT count(*), count(*) FILTER (WHERE wait_event = 'SyncRep') FROM pg_stat_activity \
               WHERE usename = $1";
    sqlx::query_as(sql).bind(name).fetch_one(admin).await.expect("the sessions")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres, pgbouncer and an idle machine: tests/run"]
async fn number_of_database_sessions_stays_bounded_while_standby_is_down() {
    let pair = ReplicatedPair::start().await;
    // The superuser must be able to clean up without a standby.
    let roles = "CREATE ROLE one LOGIN IN ROLE dealer; CREATE ROLE two LOGIN IN ROLE dealer; \
                 ALTER ROLE admin SET synchronous_commit = local";
    database::run(pair.first.url(), roles).await;
    let pooler = Pooler::start_for(pair.first.url());
    let both = pair.url_with_both().replace("dealer@", "two@");
    // Each dealer has its own role, URL and additional option.
    let setups = [
        ("one", pair.url_on(&pair.first, "one"), ""),
        ("two", both.clone(), ""),
        ("dealer", pooler.proxied_url(&pair.url_on(&pair.first, "dealer")), " --database-pooler"),
    ];
    let serve = |(_, url, more): &(&str, String, &str)| {
        pair.fleet.serve_with(url, &format!("{OPTIONS}{more}").split(' ').collect::<Vec<_>>())
    };
    let dealers: Vec<ServeProcess> = setups.iter().map(serve).collect();

    pair.second.crash();
    let mut callers = JoinSet::new();
    for ((name, ..), dealer) in setups.iter().zip(&dealers) {
        // Two callers give up before the dealer's timeout, and one waits for it.
        for millis in [150, 200, 10_000] {
            callers.spawn(send_failing_deposits(
                dealer.client().await,
                format!("{name}{millis}"),
                Duration::from_millis(millis),
            ));
        }
    }

    let mut admin = PgConnection::connect(pair.first.url()).await.expect("the server");
    eventually("each dealer to say why its commits fail", async || {
        for (name, ..) in &setups {
            let (_, waiting) = count_sessions(&mut admin, name).await;
            assert!(waiting < MAX_SESSIONS, "{name}: {waiting} sessions wait");
        }
        dealers.iter().all(|dealer| dealer.log().contains("does not confirm commits"))
    })
    .await;

    // Sleep for longer than a dealer waits for a commit before it drops the connection.
    tokio::time::sleep(Duration::from_secs(4)).await;
    for (name, ..) in &setups {
        let (all, waiting) = count_sessions(&mut admin, name).await;
        assert!(all <= MAX_SESSIONS && waiting > 0, "{name}: {all} sessions, of which {waiting} wait");
    }

    // A newly started process must not add to the waiting sessions.
    let before = [count_sessions(&mut admin, "one").await.1, count_sessions(&mut admin, "two").await.1];
    let late = serve(&setups[0]);
    let status = Request::Deposit(deposit("late")).send(&mut late.client().await).await.expect_err("no standby has it");
    assert_error_in(&status, &NOT_ACKNOWLEDGED);
    let ended = run(&["reconcile", "--database", &both, "--database-timeout-ms", "1000"]);
    assert!(ended.code == Some(3) && ended.err.contains("does not confirm commits"), "{}", ended.err);
    assert_eq!([count_sessions(&mut admin, "one").await.1, count_sessions(&mut admin, "two").await.1], before);

    assert!(callers.try_join_next().is_none(), "a commit was acknowledged");
    callers.shutdown().await;
    pair.second.restart();
    for (number, dealer) in dealers.into_iter().chain([late]).enumerate() {
        send_with_retries(&mut dealer.client().await, &Request::Deposit(deposit(&format!("after-{number}")))).await;
        stop_unheld(dealer);
    }
    pair.fleet.reconcile().await;
}
