//! Collects the measurements of a load test, and formats them as a report.

use std::collections::BTreeMap;

use hdrhistogram::Histogram;
use parking_lot::Mutex;

use super::CALLERS_PER_CONNECTION;
use super::cpu::CpuTime;
use crate::client::Reason;

/// The highest latency that a histogram can record, in microseconds. It exceeds the retry timeout.
const MAX_LATENCY: u64 = 120_000_000;

/// How often each error reason occurred.
pub(super) type ReasonCounts = BTreeMap<String, u64>;

/// Creates an empty histogram for latencies in microseconds.
pub(super) fn new_latency_histogram() -> anyhow::Result<Histogram<u64>> {
    Ok(Histogram::new_with_bounds(1, MAX_LATENCY, 3)?)
}

/// The combined measurements of all callers.
pub(super) struct Metrics(Mutex<MetricsSnapshot>);

/// A copy of the measurements at one moment.
#[derive(Clone)]
pub(super) struct MetricsSnapshot {
    /// The latency of each `Act` call during the measurement, in microseconds.
    pub acts: Histogram<u64>,
    /// The number of commands of any kind, including deals, that succeeded during the measurement.
    pub commands: u64,
    /// The number of hands that ended during the measurement.
    pub hands: u64,
    /// The rejected requests of the whole run, by reason.
    pub errors: ReasonCounts,
    /// The retries of the whole run, by reason.
    pub retries: ReasonCounts,
}

impl Metrics {
    pub fn new() -> anyhow::Result<Metrics> {
        Ok(Metrics(Mutex::new(MetricsSnapshot {
            acts: new_latency_histogram()?,
            commands: 0,
            hands: 0,
            errors: ReasonCounts::new(),
            retries: ReasonCounts::new(),
        })))
    }

    /// Records the latency of an `Act` call, in microseconds.
    pub fn record_act_latency(&self, micros: i64) {
        // The latency is negative if the clock was set back, and is then recorded as 0.
        self.0.lock().acts.saturating_record(u64::try_from(micros).unwrap_or_default());
    }

    pub fn count_command(&self) {
        self.0.lock().commands += 1;
    }

    pub fn count_hand(&self) {
        self.0.lock().hands += 1;
    }

    pub fn count_error(&self, reason: &Reason) {
        count_reason(&mut self.0.lock().errors, reason);
    }

    pub fn count_retry(&self, reason: &Reason) {
        count_reason(&mut self.0.lock().retries, reason);
    }

    /// Starts the measurement by resetting the latencies and counters. Errors and retries are kept.
    pub fn start_measurement(&self) {
        let mut metrics = self.0.lock();
        metrics.acts.reset();
        metrics.commands = 0;
        metrics.hands = 0;
    }

    pub fn snapshot(&self) -> MetricsSnapshot {
        self.0.lock().clone()
    }
}

pub(super) fn count_reason(reasons: &mut ReasonCounts, reason: &Reason) {
    *reasons.entry(reason.to_string()).or_default() += 1;
}

/// The measurements of an echo service.
pub(super) struct EchoResult {
    /// Whether the service committed a record for each call.
    pub commits: bool,
    /// The latency of each call, in microseconds.
    pub calls: Histogram<u64>,
    /// The duration of the measurement, in microseconds.
    pub micros: i64,
    /// The size of a response, in bytes.
    pub response_bytes: usize,
}

/// The results of a load test run: throughput, latency, errors and CPU time.
pub struct Report {
    pub(super) tables: u32,
    /// When the measurement began, in microseconds since 1970.
    pub(super) start: i64,
    /// The duration of the measurement, in microseconds.
    pub(super) micros: i64,
    pub(super) metrics: MetricsSnapshot,
    /// The CPU time that services and databases used during the measurement, if available.
    pub(super) cpu: Option<CpuTime>,
    pub(super) echoes: Vec<EchoResult>,
}

#[expect(clippy::cast_precision_loss, reason = "counts and times of a run are far below 2^52")]
fn ratio(count: u64, total: u64) -> f64 {
    if total == 0 { 0.0 } else { count as f64 / total as f64 }
}

fn per_second(count: u64, micros: i64) -> f64 {
    ratio(count, u64::try_from(micros).unwrap_or_default()) * 1e6
}

/// Converts microseconds to milliseconds.
fn micros_to_millis(micros: u64) -> f64 {
    ratio(micros, 1000)
}

/// The latency quantiles that the report shows, each with its label.
const QUANTILES: [(&str, f64); 5] = [("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p99.9", 0.999), ("max", 1.0)];

fn quantiles(latency: &Histogram<u64>) -> impl Iterator<Item = (&'static str, f64)> + '_ {
    QUANTILES
        .iter()
        .map(|&(name, quantile)| (name, micros_to_millis(latency.value_at_quantile(quantile).min(latency.max()))))
}

impl Report {
    fn acts_per_second(&self) -> f64 {
        per_second(self.metrics.acts.len(), self.micros)
    }

    fn hands_per_second(&self) -> f64 {
        per_second(self.metrics.hands, self.micros)
    }

    fn acts_per_hand(&self) -> f64 {
        ratio(self.metrics.acts.len(), self.metrics.hands)
    }

    /// Returns the `Act` calls per second divided by the echo calls per second.
    fn ratio_to_echo(&self, echo: &EchoResult) -> f64 {
        let calls = per_second(echo.calls.len(), echo.micros);
        if calls > 0.0 { self.acts_per_second() / calls } else { 0.0 }
    }

    /// Returns the CPU time per command in microseconds, first for the service and then for the database.
    fn cpu_per_command(&self) -> Option<(f64, f64)> {
        let per_command = |nanos: u64| ratio(nanos, self.metrics.commands) / 1000.0;
        self.cpu.map(|cpu| (per_command(cpu.service), per_command(cpu.database)))
    }

    /// Whether the service refused any request.
    pub fn has_errors(&self) -> bool {
        !self.metrics.errors.is_empty()
    }

    /// Formats the report as text, without a trailing newline.
    pub fn text(&self) -> String {
        let mut lines = vec![
            format!(
                "{} tables, {:.1} s: {:.0} acts/s, {:.0} hands/s, {:.1} acts per hand",
                self.tables,
                ratio(u64::try_from(self.micros).unwrap_or_default(), 1_000_000),
                self.acts_per_second(),
                self.hands_per_second(),
                self.acts_per_hand()
            ),
            format!("act:     {}", latency_text(&self.metrics.acts)),
        ];
        if let Some((service, database)) = self.cpu_per_command() {
            lines.push(format!("CPU per command: {service:.0} us service, {database:.0} us database"));
        }

        for echo in &self.echoes {
            let calls = per_second(echo.calls.len(), echo.micros);
            let ratio = self.ratio_to_echo(echo);
            let name = if echo.commits { "commits:" } else { "echo:   " };
            let bytes = echo.response_bytes;
            lines.push(format!("{name} {}", latency_text(&echo.calls)));
            lines.push(format!("         {calls:.0} calls/s, responses of {bytes} bytes; acts/calls {ratio:.3}"));
        }

        lines.push(format!("retries: {}", reasons_text(&self.metrics.retries)));
        lines.push(format!("errors:  {}", reasons_text(&self.metrics.errors)));
        lines.join("\n")
    }

    /// Returns each `Act` latency in microseconds, with how often it occurred. Unlike quantiles, these counts can be
    /// merged across runs.
    pub fn histogram(&self) -> Vec<(u64, u64)> {
        self.metrics.acts.iter_recorded().map(|step| (step.value_iterated_to(), step.count_at_value())).collect()
    }

    /// Formats the report as JSON.
    pub fn json(&self) -> serde_json::Value {
        let echo = |commits: bool| {
            let echo = self.echoes.iter().find(|echo| echo.commits == commits)?;
            Some(serde_json::json!({
                "calls": echo.calls.len(),
                "calls_per_second": per_second(echo.calls.len(), echo.micros),
                "answer_bytes": echo.response_bytes,
                "latency_ms": latency_json(&echo.calls),
                "ratio": self.ratio_to_echo(echo),
            }))
        };

        let cpu = self.cpu_per_command();
        serde_json::json!({
            "tables": self.tables,
            "callers_per_connection": CALLERS_PER_CONNECTION,
            "start_us": self.start,
            "measured_us": self.micros,
            "acts": self.metrics.acts.len(),
            "hands": self.metrics.hands,
            "acts_per_second": self.acts_per_second(),
            "hands_per_second": self.hands_per_second(),
            "acts_per_hand": self.acts_per_hand(),
            "latency_ms": latency_json(&self.metrics.acts),
            "retries": self.metrics.retries.values().sum::<u64>(),
            "retries_by_reason": &self.metrics.retries,
            "errors": &self.metrics.errors,
            "commands": self.metrics.commands,
            "service_cpu_us": cpu.map(|(service, _)| service),
            "database_cpu_us": cpu.map(|(_, database)| database),
            "echo": echo(false),
            "committing_echo": echo(true),
        })
    }
}

pub(super) fn latency_text(latency: &Histogram<u64>) -> String {
    let values: Vec<String> = quantiles(latency).map(|(name, millis)| format!("{name} {millis:.2}")).collect();
    format!("{} ms", values.join(", "))
}

pub(super) fn latency_json(latency: &Histogram<u64>) -> serde_json::Value {
    quantiles(latency).map(|(name, millis)| (name.to_owned(), millis.into())).collect::<serde_json::Map<_, _>>().into()
}

pub(super) fn reasons_text(reasons: &ReasonCounts) -> String {
    if reasons.is_empty() {
        return "none".to_owned();
    }
    let counts: Vec<String> = reasons.iter().map(|(reason, count)| format!("{reason} {count}")).collect();
    counts.join(", ")
}
