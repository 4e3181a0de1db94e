//! Tests the gauges for the signed log and for the lag of the reports.

use std::net::SocketAddr;

use support::command::free_address;
use support::database::run;
use support::fleet::Fleet;
use support::relay::{Relay, host_and_port};
use support::requests::deposit;
use support::wait::eventually;

use super::prometheus::{http_request, metric_value};

/// Waits until each named gauge has at least the given value, and returns all metrics.
async fn wait_for_gauges(address: SocketAddr, minimum: &[(&str, i64)]) -> String {
    eventually(&format!("{minimum:?}"), async || {
        let metrics = http_request(address, "GET /metrics").await.1;
        let are_reached = minimum.iter().all(|(name, minimum)| metric_value(&metrics, name, &[]) >= Some(*minimum));
        if are_reached { Ok(metrics) } else { Err(metrics) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn gauges_reflect_the_state_of_the_signed_log() {
    let fleet = Fleet::create().await;
    let address = free_address();
    let (key, _) = fleet.start_log();
    let url = fleet.database.dealer_url();
    let relay = Relay::start(host_and_port(&url)).await;
    let options = ["--tlog-key-file", &key, "--metrics-listen", &address.to_string()];
    let serve = fleet.serve_with(&relay.proxied_url(&url), &options);

    serve.client().await.wallets.deposit(deposit(1, 5)).await.expect("a deposit");
    let metrics = wait_for_gauges(address, &[("razz_log_signed_size", 1)]).await;
    for (name, expected) in [("size", 1), ("signed_size", 1), ("keys", 1), ("forked", 0)] {
        assert_eq!(metric_value(&metrics, &format!("razz_log_{name}"), &[]), Some(expected), "{name}: {metrics}");
    }

    // The lag grows while the database is silent.
    relay.stall();
    wait_for_gauges(address, &[("razz_log_lag_seconds", 2), ("razz_log_size", 1)]).await;

    relay.cut();
    relay.restore();
    // A checkpoint whose size was changed counts as a fork.
    let forge = "UPDATE tlog_head SET checkpoint = replace(checkpoint, E'\\n1\\n', E'\\n0\\n')";
    run(&fleet.database.owner_url(), forge).await;
    wait_for_gauges(address, &[("razz_log_forked", 1)]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn report_lag_grows_while_reports_are_stuck() {
    const LAG: &str = "razz_report_lag_seconds";
    let fleet = Fleet::create().await;
    let address = free_address();
    let serve = fleet.serve_with(&fleet.database.dealer_url(), &["--metrics-listen", &address.to_string()]);

    // Revoking the first privilege blocks the reports. Revoking the second blocks the signed log, so the reports have
    // every hashed entry but must still show a lag.
    for right in ["INSERT ON report_rake", "EXECUTE ON FUNCTION razz_tlog_append"] {
        run(&fleet.database.owner_url(), &format!("REVOKE {right} FROM razz_dealer")).await;
        serve.client().await.wallets.deposit(deposit(1, 5)).await.expect("a deposit");
        wait_for_gauges(address, &[(LAG, 5)]).await;

        run(&fleet.database.owner_url(), &format!("GRANT {right} TO razz_dealer")).await;
        eventually("fresh reports", async || {
            metric_value(&http_request(address, "GET /metrics").await.1, LAG, &[]) < Some(3)
        })
        .await;
    }
}
