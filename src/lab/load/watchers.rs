//! Watches tables at which another process plays, and measures how long events take to reach the watchers.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use hdrhistogram::Histogram;
use parking_lot::Mutex;
use tokio::sync::mpsc::Receiver;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::report::{ReasonCounts, count_reason, latency_json, latency_text, new_latency_histogram, reasons_text};
use crate::client::{Address, Call, Client, EventTimes, FailedCall, Pager, follow_times};
use crate::pb;
use crate::world::World;

/// The number of watchers that share a connection. A service accepts 100 streams per connection.
const WATCHERS_PER_CONNECTION: usize = 50;
/// The pause between two attempts to find enough tables.
const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// The run fails after this many consecutive attempts find no new table.
const MAX_ATTEMPTS: u32 = 240;

/// What to watch, and for how long.
pub struct WatchPlan {
    /// The addresses of the services. The watchers are spread over them.
    pub addresses: Vec<Address>,
    /// How many of the newest tables to watch.
    pub tables: usize,
    /// The number of watchers. They are spread over the tables.
    pub watchers: usize,
    /// How long to wait before each measurement.
    pub warm_up: Duration,
    /// How long to measure.
    pub length: Duration,
}

/// The measurements of all watchers.
#[derive(Clone)]
pub struct WatchReport {
    /// The start and the end of the measurement, in microseconds since 1970.
    period: [i64; 2],
    /// The age of each update when it arrived, in microseconds. The age includes the time to commit, because an event
    /// gets its timestamp before the commit.
    delays: Histogram<u64>,
    /// The number of watchers.
    watchers: usize,
    /// The watchers that have received an update during the measurement, and have not lost their stream since.
    active: BTreeSet<usize>,
    /// The stream failures that were retried, by reason.
    retries: ReasonCounts,
    /// The permanent stream failures, by reason.
    errors: ReasonCounts,
}

impl WatchReport {
    /// Whether any stream failed permanently, or no watcher is still receiving updates.
    pub fn has_errors(&self) -> bool {
        !self.errors.is_empty() || self.active.is_empty()
    }

    /// Formats the report as text, without a trailing newline.
    pub fn text(&self) -> String {
        let updates = self.delays.len();
        let delays = latency_text(&self.delays);
        let retries = reasons_text(&self.retries);
        let errors = reasons_text(&self.errors);
        format!(
            "{updates} updates, {} of {} watchers were receiving them at the end\n\
             delay:   {delays}, including the commit\nretries: {retries}\nerrors:  {errors}",
            self.active.len(),
            self.watchers
        )
    }

    /// Formats the report as JSON.
    pub fn json(&self) -> serde_json::Value {
        serde_json::json!({
            "start_us": self.period[0],
            "measured_us": self.period[1] - self.period[0],
            "watchers": self.watchers,
            "active_watchers": self.active.len(),
            "updates": self.delays.len(),
            "delay_ms": latency_json(&self.delays),
            "retries": self.retries.values().sum::<u64>(),
            "retries_by_reason": &self.retries,
            "errors": &self.errors,
        })
    }
}

/// A group of watchers with open streams. Dropping it closes the streams.
pub struct Watchers {
    plan: WatchPlan,
    clock: World,
    report: Arc<Mutex<WatchReport>>,
    _tasks: JoinSet<()>,
}

impl Watchers {
    /// Waits until there are enough tables, and then until each watcher has its first message.
    ///
    /// # Errors
    /// If there are too few tables, or if the services refuse a watcher.
    pub async fn connect(plan: WatchPlan, clock: World) -> anyhow::Result<Watchers> {
        let tables = wait_for_tables(&plan).await?;
        let report = WatchReport {
            period: [0; 2],
            delays: new_latency_histogram()?,
            watchers: plan.watchers,
            active: BTreeSet::new(),
            retries: ReasonCounts::new(),
            errors: ReasonCounts::new(),
        };
        let report = Arc::new(Mutex::new(report));

        // The watchers take turns among the addresses. When the current connections are full, open a new one to each.
        let mut clients: Vec<Client> = Vec::new();
        let mut streams = Vec::new();
        for (number, table) in (0..plan.watchers).zip(tables.iter().cycle()) {
            if number.is_multiple_of(WATCHERS_PER_CONNECTION * plan.addresses.len()) {
                clients = plan.addresses.iter().cloned().map(Client::lazy).collect();
            }
            streams.push(follow_times(&clients[number % clients.len()], table));
        }

        let mut tasks = JoinSet::new();
        for (number, mut stream) in streams.into_iter().enumerate() {
            stream.recv().await.transpose()?;
            tasks.spawn(record_updates(number, stream, Arc::clone(&report), clock.clone()));
        }
        Ok(Watchers { plan, clock, report, _tasks: tasks })
    }

    /// Measures the delay of table updates.
    ///
    /// # Errors
    /// If there is no activity at the tables during the measurement.
    pub async fn measure(&self) -> anyhow::Result<WatchReport> {
        sleep(self.plan.warm_up).await;
        self.report.lock().delays.reset();
        self.report.lock().active.clear();
        let start = self.clock.now();
        sleep(self.plan.length).await;
        let report = WatchReport { period: [start, self.clock.now()], ..self.report.lock().clone() };
        let is_silent = report.delays.is_empty() && report.errors.is_empty() && report.retries.is_empty();
        anyhow::ensure!(!is_silent, "the newest tables are idle: first start another `load` process to play at them");
        Ok(report)
    }
}

async fn record_updates(
    number: usize,
    mut stream: Receiver<Result<EventTimes, FailedCall>>,
    report: Arc<Mutex<WatchReport>>,
    clock: World,
) {
    while let Some(update) = stream.recv().await {
        let now = clock.now();
        let mut report = report.lock();
        if update.is_err() {
            report.active.remove(&number);
        }

        match update.map(|update| update.first()) {
            Ok(Some(time)) => {
                report.active.insert(number);
                // The delay is negative if this machine's clock is behind the database's.
                report.delays.saturating_record(u64::try_from(now - time).unwrap_or_default());
            }
            // A heartbeat has no events.
            Ok(None) => {}
            Err(failed) if failed.again => count_reason(&mut report.retries, &failed.reason),
            Err(failed) => count_reason(&mut report.errors, &failed.reason),
        }
    }
}

/// Waits until there are enough tables, and returns the IDs of the newest ones. The wait is needed because the process
/// that plays may still be creating tables.
async fn wait_for_tables(plan: &WatchPlan) -> anyhow::Result<Vec<String>> {
    let address = plan.addresses.first().context("no service address was specified for the watchers")?;
    let mut client = Client::lazy(address.clone());
    let mut most = 0;
    let mut attempts = 0;
    while attempts < MAX_ATTEMPTS {
        let tables =
            list_newest_tables(&mut client, plan.tables).await.with_context(|| format!("service {address}"))?;
        if tables.len() == plan.tables {
            return Ok(tables);
        }
        attempts = if tables.len() > most { 0 } else { attempts + 1 };
        most = most.max(tables.len());
        sleep(RETRY_PAUSE).await;
    }
    anyhow::bail!("the service has only {most} of {} tables: start another `load` process to create them", plan.tables)
}

async fn list_newest_tables(client: &mut Client, limit: usize) -> anyhow::Result<Vec<String>> {
    let mut pages = Pager::new(pb::ListTablesRequest { page_size: 1000, ..pb::ListTablesRequest::default() });
    let mut tables = Vec::new();
    while tables.len() < limit
        && let Some(page) = pages.next(|request| request.send(client.clone())).await?
    {
        tables.extend(page.tables.into_iter().map(|table| table.table_id).take(limit - tables.len()));
    }
    Ok(tables)
}
