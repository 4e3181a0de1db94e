//! Health, as `grpc.health.v1` tells it. The name "" stands for the process, and says whether it must be restarted. The
//! name of a service says whether it can be used: for that, the database must answer.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{sleep, timeout};
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;

use crate::dealer::Dealer;
use crate::ledger::TableId;
use crate::pb;

/// How often the database is asked.
const INTERVAL: Duration = Duration::from_secs(1);
/// How long it may take to answer.
const TIMEOUT: Duration = Duration::from_secs(2);
/// After this many failures in a row, the services cannot be used. A single one may be a lost connection.
const FAILURES: u32 = 3;

const PROCESS: &str = "";
const SERVICES: [&str; 8] = [
    pb::dealer_service_server::SERVICE_NAME,
    pb::table_service_server::SERVICE_NAME,
    pb::wallet_service_server::SERVICE_NAME,
    pb::fairness_service_server::SERVICE_NAME,
    pb::history_service_server::SERVICE_NAME,
    pb::audit_service_server::SERVICE_NAME,
    pb::watch_service_server::SERVICE_NAME,
    pb::server_service_server::SERVICE_NAME,
];

/// Reports the health of the process and of the database until `stop` ends, and then that everything stops.
pub(in crate::grpc) async fn report_until(
    stop: impl Future<Output = ()>,
    reporter: HealthReporter,
    dealer: Arc<Dealer>,
) {
    reporter.set_service_status(PROCESS, ServingStatus::Serving).await;
    report(&reporter, ServingStatus::Serving).await;
    tokio::select! {
        () = stop => {}
        () = follow_database(&reporter, &dealer) => {}
    }
    reporter.set_service_status(PROCESS, ServingStatus::NotServing).await;
    report(&reporter, ServingStatus::NotServing).await;
}

async fn report(reporter: &HealthReporter, status: ServingStatus) {
    for service in SERVICES {
        reporter.set_service_status(service, status).await;
    }
}

/// Reports whether the database answers. It has answered before.
async fn follow_database(reporter: &HealthReporter, dealer: &Dealer) {
    let mut failures = 0;
    loop {
        sleep(INTERVAL).await;
        // There is no such table, but the database must look for it.
        let asked = dealer.store().position(TableId([0; 16]), None);
        if let Ok(Ok(_)) = timeout(TIMEOUT, asked).await {
            if failures >= FAILURES {
                tracing::info!("the database answers again");
                report(reporter, ServingStatus::Serving).await;
            }
            failures = 0;
        } else {
            failures += 1;
            if failures == FAILURES {
                tracing::warn!("the database does not answer, so this dealer is not ready");
                report(reporter, ServingStatus::NotServing).await;
            }
        }
    }
}
