//! Reports health through `grpc.health.v1`. A check with an empty service name tests liveness: if it fails, the process
//! needs a restart. A check of a named service tests readiness, which requires the database to accept reads and
//! writes. With Postgres, the checks only look at the results of the heartbeat and the trials.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};
use tonic::service::Routes;
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;

use crate::dealer::Dealer;
use crate::grpc::net::memory::MAX_REQUEST_BYTES;
use crate::ledger::TableId;
use crate::pb;
use crate::store::{LinkFault, StoreError, Writable};
use crate::telemetry::Gauges;

/// The interval between database checks.
const INTERVAL: Duration = Duration::from_secs(1);
/// The timeout of each database check.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The number of consecutive failures after which the services are reported as not serving. A single failure may just
/// be a lost connection.
const FAILURE_THRESHOLD: u32 = 3;

const PROCESS: &str = "";
const SERVICES: [&str; 11] = [
    pb::dealer_service_server::SERVICE_NAME,
    pb::table_service_server::SERVICE_NAME,
    pb::wallet_service_server::SERVICE_NAME,
    pb::fairness_service_server::SERVICE_NAME,
    pb::history_service_server::SERVICE_NAME,
    pb::audit_service_server::SERVICE_NAME,
    pb::watch_service_server::SERVICE_NAME,
    pb::server_service_server::SERVICE_NAME,
    pb::log_service_server::SERVICE_NAME,
    pb::report_service_server::SERVICE_NAME,
    pb::staff_service_server::SERVICE_NAME,
];

const REJECTS_WRITES: &str = "does not accept writes";

/// Returns whether the dealer is ready when it starts to serve. Only the store's own timeouts apply, because a start
/// can be slow.
pub(in crate::grpc) async fn check_readiness_at_startup(dealer: &Dealer, writable: Option<&dyn Writable>) -> bool {
    let health = match (dealer.store().parts().link(), writable) {
        (Some(link), _) => link.health(),
        (None, Some(store)) => store.check_writable().await.map_err(|why| LinkFault::RejectsWrites(why.to_string())),
        (None, None) => Ok(()),
    };
    health.map_err(log_not_ready).is_ok()
}

const fn describe_problem(fault: &LinkFault) -> &'static str {
    match fault {
        LinkFault::NotResponding(_) => "is not responding",
        LinkFault::RefusesConnections(_) => "does not accept connections",
        LinkFault::RejectsReads(_) => "does not accept reads",
        LinkFault::RejectsWrites(_) => REJECTS_WRITES,
    }
}

fn log_not_ready(fault: LinkFault) {
    let problem = describe_problem(&fault);
    tracing::warn!(error = fault.into_cause(), "the database {problem}, so this dealer is not ready");
}

/// The statuses that the health checks report. Clones share their state.
#[derive(Clone)]
pub(in crate::grpc) struct Health {
    pub reporter: HealthReporter,
    /// Whether the shutdown has begun, after which no status changes.
    is_stopping: Arc<Mutex<bool>>,
}

impl Health {
    /// Returns the statuses, and the routes that report them. The process is live, and the services are not ready.
    pub async fn new() -> (Health, Routes) {
        let (reporter, service) = tonic_health::server::health_reporter();
        let routes = Routes::new(service.max_decoding_message_size(MAX_REQUEST_BYTES));
        let health = Health { reporter, is_stopping: Arc::default() };
        health.set_ready(false).await;
        (health, routes)
    }

    pub async fn add_sandbox(&self) {
        self.reporter.set_service_status(pb::sandbox_service_server::SERVICE_NAME, ServingStatus::Serving).await;
    }

    pub async fn set_ready(&self, is_ready: bool) {
        let is_stopping = self.is_stopping.lock().await;
        let is_ready = is_ready && !*is_stopping;

        Gauges::set_ready(is_ready);
        let status = if is_ready { ServingStatus::Serving } else { ServingStatus::NotServing };
        for service in SERVICES {
            self.reporter.set_service_status(service, status).await;
        }
    }

    /// Reports `NotServing` for the process and all services, from now on.
    pub async fn stop(&self) {
        *self.is_stopping.lock().await = true;
        self.reporter.set_service_status(PROCESS, ServingStatus::NotServing).await;
        self.set_ready(false).await;
    }
}

/// Polls the database and updates the health of the services. `is_ready` is their state at the start. Never returns.
pub(in crate::grpc) async fn monitor_database(
    health: &Health,
    dealer: &Dealer,
    writable: Option<&dyn Writable>,
    is_ready: bool,
) {
    let mut failures = 0_u32;
    let mut logged = (!is_ready).then_some(REJECTS_WRITES);

    loop {
        sleep(INTERVAL).await;
        let Err(fault) = check_database(dealer, writable).await else {
            if logged.take().is_some() {
                tracing::info!("the database has recovered, and this dealer is ready");
                health.set_ready(true).await;
            }
            failures = 0;
            continue;
        };

        failures = failures.saturating_add(1);
        if failures < FAILURE_THRESHOLD {
            continue;
        }

        let problem = describe_problem(&fault);
        if logged.replace(problem) != Some(problem) {
            health.set_ready(false).await;
            log_not_ready(fault);
        }
        // A dealer on a standby is never ready, but its streams work.
        if let Some(link) = dealer.store().parts().link().filter(|link| link.has_seen_writable_server()) {
            link.interrupt_streams();
        }
    }
}

/// Checks that the database responds and accepts writes. Without a heartbeat, the latter needs `writable`.
async fn check_database(dealer: &Dealer, writable: Option<&dyn Writable>) -> Result<(), LinkFault> {
    if let Some(link) = dealer.store().parts().link() {
        return link.health();
    }

    // No poker table has this ID. The lookup only serves to force a database query.
    run_probe_with_timeout(dealer.store().position(TableId([0; 16]), None)).await.map_err(LinkFault::NotResponding)?;
    let Some(writable) = writable else { return Ok(()) };
    run_probe_with_timeout(writable.check_writable()).await.map_err(LinkFault::RejectsWrites)
}

async fn run_probe_with_timeout<T>(check: impl Future<Output = Result<T, StoreError>>) -> Result<(), String> {
    let checked =
        timeout(TIMEOUT, check).await.map_err(|_| format!("timed out after {} seconds", TIMEOUT.as_secs()))?;
    checked.map(drop).map_err(|error| error.to_string())
}
