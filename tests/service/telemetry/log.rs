//! Tests the gauges for the signed log and for the lag of the reports.

use std::net::SocketAddr;

use support::command::free_address;
use support::database::run;
use support::fleet::Fleet;
use support::relay::{Relay, server_of};
use support::requests::deposit;
use support::wait::eventually;

use super::prometheus::{ask, value};

/// Waits until each named gauge has at least the given value, and returns all metrics.
async fn reach(address: SocketAddr, least: &[(&str, i64)]) -> String {
    eventually(&format!("{least:?}"), async || {
        let metrics = ask(address, "GET /metrics").await.1;
        let are_reached = least.iter().all(|(name, least)| value(&metrics, name, &[]) >= Some(*least));
        if are_reached { Ok(metrics) } else { Err(metrics) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn the_gauges_show_growth_an_outage_and_a_fork() {
    let (fleet, address) = (Fleet::fresh().await, free_address());
    let ((key, _), url) = (fleet.start_log(), fleet.database.dealer());
    let relay = Relay::start(server_of(&url)).await;
    let options = ["--tlog-key-file", &key, "--metrics-listen", &address.to_string()];
    let serve = fleet.serve_at(&relay.before(&url), &options);
    serve.client().await.wallets.deposit(deposit(1, 5)).await.expect("a deposit");
    let metrics = reach(address, &[("razz_log_signed_size", 1)]).await;
    let gauges =
        ["size", "signed_size", "keys", "forked"].map(|name| value(&metrics, &format!("razz_log_{name}"), &[]));
    assert_eq!(gauges, [1, 1, 1, 0].map(Some), "{metrics}");

    relay.stall();
    reach(address, &[("razz_log_lag_seconds", 2), ("razz_log_size", 1)]).await;
    relay.cut();
    relay.restore();
    let forge = "UPDATE tlog_head SET checkpoint = replace(checkpoint, E'\\n1\\n', E'\\n0\\n')";
    run(&fleet.database.owner(), forge).await;
    reach(address, &[("razz_log_forked", 1)]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn the_lag_of_the_reports_grows_while_they_are_stuck() {
    const LAG: &str = "razz_report_lag_seconds";
    let (fleet, address) = (Fleet::fresh().await, free_address());
    let serve = fleet.serve_at(&fleet.database.dealer(), &["--metrics-listen", &address.to_string()]);
    // Revoking the first privilege blocks the reports. Revoking the second blocks the signed log, so the reports have
    // every hashed entry but must still show a lag.
    for right in ["INSERT ON report_rake", "EXECUTE ON FUNCTION razz_tlog_append"] {
        run(&fleet.database.owner(), &format!("REVOKE {right} FROM razz_dealer")).await;
        serve.client().await.wallets.deposit(deposit(1, 5)).await.expect("a deposit");
        reach(address, &[(LAG, 5)]).await;
        run(&fleet.database.owner(), &format!("GRANT {right} TO razz_dealer")).await;
        eventually("fresh reports", async || value(&ask(address, "GET /metrics").await.1, LAG, &[]) < Some(3)).await;
    }
}
