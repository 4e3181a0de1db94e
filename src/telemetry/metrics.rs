//! The metrics, and the functions that update them. The functions do nothing if metrics are switched off.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Once, OnceLock};
use std::time::Duration;

use opentelemetry::metrics::{AsyncInstrument, Counter, Histogram, Meter};
use opentelemetry::{KeyValue, Value};
use parking_lot::Mutex;

use super::names::{RpcSystem, attribute, metric};
use super::stderr;

/// Histogram bounds for durations, in seconds. A typical call takes 0.1 to 10 ms.
const DURATION_BUCKETS: [f64; 17] = [
    0.000_1, 0.000_25, 0.000_5, 0.000_75, 0.001, 0.001_5, 0.002_5, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5,
    10.0,
];

/// Histogram bounds for batch sizes.
const BATCH_SIZE_BUCKETS: [f64; 9] = [1.0, 2.0, 4.0, 8.0, 16.0, 32.0, 64.0, 128.0, 256.0];

/// The rejection reasons that need an operator's attention. Their counters are created at startup with the value zero,
/// so that a rate query sees the first rejection. Counters for other reasons are created on first use, because there
/// are hundreds and most would stay zero.
const ALERT_REASONS: [&str; 2] = ["OVERLOADED", "NOT_CASHIER"];
const ALERT_METHODS: [&str; 2] = ["razz.dealer.v1.DealerService/Deal", "razz.dealer.v1.DealerService/Act"];

static METRICS: OnceLock<Metrics> = OnceLock::new();

/// When the TLS certificate expires, in seconds since 1970. 0 without TLS.
static CERTIFICATE_EXPIRY: AtomicU64 = AtomicU64::new(0);

struct Metrics {
    calls: Histogram<f64>,
    refusals: Counter<u64>,
    batch_sizes: Histogram<u64>,
    commits: Histogram<f64>,
    conflicts: Counter<u64>,
    hands: Counter<u64>,
    expired_clocks: Counter<u64>,
    rake: Counter<u64>,
    failed_settlements: Counter<u64>,
    closed_connections: Counter<u64>,
    gauges: Arc<Mutex<Gauges>>,
}

/// Values that are sampled periodically.
#[derive(Clone, Copy, Default, Debug)]
pub struct Gauges {
    /// The number of open hands in the whole database, and the players' chips at those tables. The chip count includes
    /// only the default currency. `None` while the database is not responding.
    pub in_play: Option<(u64, u64)>,
    /// The number of taken seats at open tables in the whole database. `None` while the database is not responding.
    pub seats: Option<u64>,
    /// The memory used by cached tables, in bytes.
    pub cache_bytes: u64,
    /// The number of cached tables.
    pub cache_tables: u64,
}

static IS_READY: AtomicBool = AtomicBool::new(false);
static IS_HELD: AtomicBool = AtomicBool::new(false);
static IS_PLAY_STOPPED: AtomicBool = AtomicBool::new(false);
static HAS_LEASE_LAPSED: AtomicBool = AtomicBool::new(false);
static OPEN_STREAMS: AtomicU64 = AtomicU64::new(0);

/// Counts as an open stream for as long as it exists.
#[derive(Debug)]
pub(super) struct OpenStream(());

impl OpenStream {
    pub fn count() -> OpenStream {
        OPEN_STREAMS.fetch_add(1, Ordering::Relaxed);
        OpenStream(())
    }
}

impl Drop for OpenStream {
    fn drop(&mut self) {
        OPEN_STREAMS.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Gauges {
    pub(crate) fn set_held(is_held: bool) {
        IS_HELD.store(is_held, Ordering::Relaxed);
    }

    pub(crate) fn set_interruptions(is_play_stopped: bool, has_lease_lapsed: bool) {
        IS_PLAY_STOPPED.store(is_play_stopped, Ordering::Relaxed);
        HAS_LEASE_LAPSED.store(has_lease_lapsed, Ordering::Relaxed);
    }

    /// Records the readiness that the health check reports.
    pub(crate) fn set_ready(is_ready: bool) {
        IS_READY.store(is_ready, Ordering::Relaxed);
    }
}

/// How a hand ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Ending {
    /// The pots were paid.
    Settled,
    /// Every player got their chips back.
    Voided,
}

impl Ending {
    /// Returns the name used in metrics and log lines.
    pub const fn name(self) -> &'static str {
        match self {
            Ending::Settled => "settled",
            Ending::Voided => "voided",
        }
    }
}

/// What the dealer did when a player's time ran out.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Expiry {
    /// The dealer acted for the player (R38).
    TimedOut,
    /// The dealer restarted the player's clock, because the service was interrupted (R40).
    Restarted,
}

impl Expiry {
    const fn name(self) -> &'static str {
        match self {
            Expiry::TimedOut => "timed_out",
            Expiry::Restarted => "restarted",
        }
    }
}

/// Why the dealer closed a connection.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ConnectionFault {
    /// There were too many connections.
    Limit,
    /// There were too many connections from the same address.
    AddressLimit,
    /// The TLS handshake failed.
    Tls,
    /// The client did not speak HTTP/2.
    Protocol,
    /// The client did not read its responses.
    NotReading,
}

impl ConnectionFault {
    const ALL: [ConnectionFault; 5] = [
        ConnectionFault::Limit,
        ConnectionFault::AddressLimit,
        ConnectionFault::Tls,
        ConnectionFault::Protocol,
        ConnectionFault::NotReading,
    ];

    const fn name(self) -> &'static str {
        match self {
            ConnectionFault::Limit => "limit",
            ConnectionFault::AddressLimit => "address_limit",
            ConnectionFault::Tls => "tls",
            ConnectionFault::Protocol => "protocol",
            ConnectionFault::NotReading => "not_reading",
        }
    }
}

/// Creates the metrics.
pub(super) fn init_metrics(meter: &Meter) {
    let seconds = |name, about| {
        meter
            .f64_histogram(name)
            .with_description(about)
            .with_unit("s")
            .with_boundaries(DURATION_BUCKETS.to_vec())
            .build()
    };
    let counter = |name, unit, about| meter.u64_counter(name).with_description(about).with_unit(unit).build();
    let sizes = meter.u64_histogram(metric::BATCH_SIZE).with_description("Commands that share a transaction.");

    let gauges = Arc::<Mutex<Gauges>>::default();
    register_gauges(meter, &gauges);
    register_dropped_lines(meter);
    register_cash_metrics(meter);
    register_credential_gauges(meter);
    register_log_gauges(meter);
    register_webhook_metrics(meter);

    let metrics = Metrics {
        calls: seconds(metric::CALL_DURATION, "Duration of calls."),
        refusals: counter(metric::REFUSALS, "{refusal}", "Calls that were refused."),
        batch_sizes: sizes.with_unit("{command}").with_boundaries(BATCH_SIZE_BUCKETS.to_vec()).build(),
        commits: seconds(metric::COMMIT_DURATION, "Duration of transactions that write commands."),
        conflicts: counter(
            metric::CONFLICTS,
            "{conflict}",
            "Commands that were decided again because another dealer committed first.",
        ),
        hands: counter(metric::HANDS_FINISHED, "{hand}", "Hands that this dealer has settled or voided."),
        expired_clocks: counter(metric::CLOCKS_EXPIRED, "{clock}", "How often a player's time ran out."),
        rake: counter(metric::RAKE, "{chip}", "Rake in the default currency that this dealer has settled."),
        failed_settlements: counter(
            metric::SETTLEMENTS_FAILED,
            "{settlement}",
            "Failed attempts by this dealer to settle a hand. The dealer retries them.",
        ),
        closed_connections: counter(
            metric::CONNECTIONS_CLOSED,
            "{connection}",
            "Connections that this dealer has closed because of a client error or a connection limit.",
        ),
        gauges,
    };

    // Start these counters at zero, so that a rate query sees their first increment.
    for reason in ALERT_REASONS {
        for method in ALERT_METHODS {
            metrics.refusals.add(0, &refusal_attributes(reason, method));
        }
    }
    metrics.conflicts.add(0, &[]);
    metrics.rake.add(0, &[]);
    metrics.failed_settlements.add(0, &[]);
    for fault in ConnectionFault::ALL {
        metrics.closed_connections.add(0, &[KeyValue::new(attribute::REASON, fault.name())]);
    }
    for ending in [Ending::Settled, Ending::Voided] {
        metrics.hands.add(0, &[KeyValue::new(attribute::OUTCOME, ending.name())]);
    }
    for expiry in [Expiry::TimedOut, Expiry::Restarted] {
        metrics.expired_clocks.add(0, &[KeyValue::new(attribute::OUTCOME, expiry.name())]);
    }

    // If this function is called twice, the first set of metrics is kept.
    let _ = METRICS.set(metrics);
}

fn register_gauges(meter: &Meter, gauges: &Arc<Mutex<Gauges>>) {
    let gauge = |name, unit, about, read: fn(&Gauges) -> Option<u64>| {
        let gauges = Arc::clone(gauges);
        let gauge = meter.u64_observable_gauge(name).with_description(about).with_unit(unit);
        let observe = move |observer: &dyn AsyncInstrument<u64>| {
            let gauges = *gauges.lock();
            if let Some(value) = read(&gauges) {
                observer.observe(value, &[]);
            }
        };
        // The handle can be dropped, because the meter keeps the gauge alive.
        let _ = gauge.with_callback(observe).build();
    };

    gauge(metric::HANDS_OPEN, "{hand}", "Open hands in the whole database.", |gauges| Some(gauges.in_play?.0));
    let about = "Players' chips at tables with an open hand, in the whole database. Default currency only.";
    gauge(metric::CHIPS_IN_PLAY, "{chip}", about, |gauges| Some(gauges.in_play?.1));
    let about = "Taken seats at open tables, in the whole database. A player counts once at each table.";
    gauge(metric::PLAYERS_SEATED, "{player}", about, |gauges| gauges.seats);
    let about = "Streams from this dealer that watch a table, a hand or the feed.";
    gauge(metric::STREAMS_OPEN, "{stream}", about, |_| Some(OPEN_STREAMS.load(Ordering::Relaxed)));
    gauge(metric::CACHE_SIZE, "By", "Memory used by cached tables.", |gauges| Some(gauges.cache_bytes));
    gauge(metric::CACHE_TABLES, "{table}", "Cached tables.", |gauges| Some(gauges.cache_tables));

    let about = "1 while the database responds and accepts writes, otherwise 0.";
    gauge(metric::READY, "{dealer}", about, |_| Some(IS_READY.load(Ordering::Relaxed).into()));
    let about = "1 while this dealer is held, because its database has gone back or may have, otherwise 0.";
    gauge(metric::ROOM_HELD, "{hold}", about, |_| Some(IS_HELD.load(Ordering::Relaxed).into()));
    let about = "1 while staff have stopped play at all tables, otherwise 0.";
    gauge(metric::PLAY_STOPPED, "{stop}", about, |_| Some(IS_PLAY_STOPPED.load(Ordering::Relaxed).into()));
    let about = "1 while the platform's lease has lapsed, so that clocks wait, otherwise 0.";
    gauge(metric::LEASE_LAPSED, "{lapse}", about, |_| Some(HAS_LEASE_LAPSED.load(Ordering::Relaxed).into()));
    let about = "When the TLS certificate expires, in seconds since 1970.";
    gauge(metric::CERTIFICATE_EXPIRY, "s", about, |_| {
        Some(CERTIFICATE_EXPIRY.load(Ordering::Relaxed)).filter(|expiry| *expiry > 0)
    });
}

fn register_dropped_lines(meter: &Meter) {
    let about = "Log lines that were dropped, because standard error did not accept them in time.";
    let counter = meter.u64_observable_counter(metric::DROPPED_LINES).with_description(about).with_unit("{line}");
    let observe = |observer: &dyn AsyncInstrument<u64>| {
        if let Some(lines) = stderr::dropped_lines() {
            observer.observe(lines, &[]);
        }
    };
    let _ = counter.with_callback(observe).build();
}

fn refusal_attributes(reason: &'static str, method: &'static str) -> [KeyValue; 2] {
    [KeyValue::new(attribute::REASON, reason), KeyValue::new(attribute::METHOD, method)]
}

/// Whether metrics are switched on.
pub fn has_metrics() -> bool {
    METRICS.get().is_some()
}

/// Updates the periodically sampled gauges.
pub fn set_gauges(gauges: Gauges) {
    if let Some(metrics) = METRICS.get() {
        *metrics.gauges.lock() = gauges;
    }
}

/// Counts a hand that this dealer has settled or voided.
pub fn count_hand(ending: Ending, rake: u64) {
    if let Some(metrics) = METRICS.get() {
        metrics.hands.add(1, &[KeyValue::new(attribute::OUTCOME, ending.name())]);
        metrics.rake.add(rake, &[]);
    }
}

/// Counts one expiry of a player's time to act.
pub fn count_expired_clock(expiry: Expiry) {
    if let Some(metrics) = METRICS.get() {
        metrics.expired_clocks.add(1, &[KeyValue::new(attribute::OUTCOME, expiry.name())]);
    }
}

/// Counts a command that must be re-evaluated because another dealer committed first.
pub fn count_conflict() {
    if let Some(metrics) = METRICS.get() {
        metrics.conflicts.add(1, &[]);
    }
}

/// Counts a failed attempt by this dealer to settle a hand.
pub fn count_failed_settlement() {
    if let Some(metrics) = METRICS.get() {
        metrics.failed_settlements.add(1, &[]);
    }
}

/// Counts connections that this dealer has closed.
pub fn count_closed(fault: ConnectionFault, connections: u64) {
    if let Some(metrics) = METRICS.get() {
        metrics.closed_connections.add(connections, &[KeyValue::new(attribute::REASON, fault.name())]);
    }
}

/// Records when the TLS certificate expires, in seconds since 1970.
pub fn set_certificate_expiry(seconds: u64) {
    CERTIFICATE_EXPIRY.store(seconds, Ordering::Relaxed);
}

pub(super) fn count_batch(commands: usize, took: Duration) {
    if let Some(metrics) = METRICS.get() {
        metrics.batch_sizes.record(commands as u64, &[]);
        metrics.commits.record(took.as_secs_f64(), &[]);
    }
}

/// Counts a call that has ended.
pub(super) fn count_call(method: &'static str, status: &'static str, is_error: bool, took: Duration) {
    let Some(metrics) = METRICS.get() else { return };
    let named = |name, value: &'static str| KeyValue::new(name, Value::from(value));
    let attributes = [
        // Released dashboards and alerts expect `grpc` here, for calls in every protocol.
        named(attribute::SYSTEM, RpcSystem::Grpc.name()),
        named(attribute::METHOD, method),
        named(attribute::OLD_STATUS, status),
        named(attribute::STATUS, status),
        named(attribute::ERROR, status),
    ];
    let used = if is_error { &attributes[..] } else { &attributes[..attributes.len() - 1] };
    metrics.calls.record(took.as_secs_f64(), used);
}

pub(super) fn count_refusal(reason: &'static str, method: &'static str) {
    if let Some(metrics) = METRICS.get() {
        metrics.refusals.add(1, &refusal_attributes(reason, method));
    }
}

// The metrics of chips and rake in each cash currency. They have names of their own, so that a query of the metrics
// for the default currency cannot begin to add up currencies.

/// The maximum number of currencies that get a time series. A room may give each private game a currency of its own.
const MAX_CURRENCIES: usize = 20;

static RAKE: OnceLock<Counter<u64>> = OnceLock::new();

/// The chips in play by the label of each reported currency. They are `None` while the database is not responding.
static CHIPS: Mutex<BTreeMap<String, Option<u64>>> = Mutex::new(BTreeMap::new());

fn register_cash_metrics(meter: &Meter) {
    let about = "Rake at cash tables that this dealer has settled, by currency.";
    let _ = RAKE.set(meter.u64_counter(metric::CASH_RAKE).with_description(about).with_unit("{chip}").build());

    let about = "Players' chips at tables with an open hand, in the whole database, by cash currency.";
    let gauge = meter.u64_observable_gauge(metric::CASH_IN_PLAY).with_description(about).with_unit("{chip}");
    let observe = |observer: &dyn AsyncInstrument<u64>| {
        for (label, chips) in CHIPS.lock().clone() {
            chips.inspect(|chips| observer.observe(*chips, &attributes(&label)));
        }
    };
    let _ = gauge.with_callback(observe).build();
}

fn attributes(label: &str) -> [KeyValue; 1] {
    [KeyValue::new(attribute::CURRENCY, label.to_owned())]
}

/// Counts rake in the cash currency with this label. The currency is reported from then on, if there is room for it.
pub fn count_cash_rake(label: &str, rake: u64) {
    static WARNING: Once = Once::new();
    let Some(counter) = RAKE.get() else { return };

    let mut reported = CHIPS.lock();
    if reported.len() < MAX_CURRENCIES && !reported.contains_key(label) {
        reported.insert(label.to_owned(), None);
    }
    let is_reported = reported.contains_key(label);
    drop(reported);

    if is_reported {
        counter.add(rake, &attributes(label));
    } else {
        WARNING
            .call_once(|| tracing::warn!("the metrics cover only {MAX_CURRENCIES} cash currencies, and omit {label}"));
    }
}

/// Sets the chips in play by the label of each cash currency, or forgets them if they could not be read. A reported
/// currency that is missing has none. At least `fallback` is reported, so that a dashboard finds the metrics.
pub fn set_cash_in_play(in_play: Option<&[(String, u64)]>, fallback: &str) {
    // The rake starts at zero, so that a rate query sees its first increment.
    for (label, _) in in_play.unwrap_or_default() {
        count_cash_rake(label, 0);
    }
    if in_play.is_some() && CHIPS.lock().is_empty() {
        count_cash_rake(fallback, 0);
    }

    for (label, chips) in CHIPS.lock().iter_mut() {
        *chips = in_play.map(|all| all.iter().find(|(other, _)| other == label).map_or(0, |(_, chips)| *chips));
    }
}

type CredentialReader = Box<dyn Fn() -> Vec<RoleCredentials> + Send + Sync>;

static CREDENTIALS: OnceLock<CredentialReader> = OnceLock::new();

/// A summary of the credentials that have one role.
#[derive(PartialEq, Eq, Debug)]
pub(crate) struct RoleCredentials {
    pub role: &'static str,
    /// When the first of them expires, in seconds since 1970.
    pub first_expiry: u64,
    /// How many of them expire soon, or have expired.
    pub expiring: u64,
}

/// Sets the function that summarises the credentials. Only the first call has any effect.
pub(crate) fn set_credential_source(source: impl Fn() -> Vec<RoleCredentials> + Send + Sync + 'static) {
    let _ = CREDENTIALS.set(Box::new(source));
}

/// Registers the gauges, which the meter keeps alive.
fn register_credential_gauges(meter: &Meter) {
    let gauge = |name, unit, about, read: fn(&RoleCredentials) -> u64| {
        let observe = move |observer: &dyn AsyncInstrument<u64>| {
            for summary in CREDENTIALS.get().into_iter().flat_map(|source| source()) {
                observer.observe(read(&summary), &[KeyValue::new(attribute::ROLE, summary.role)]);
            }
        };
        let _ = meter.u64_observable_gauge(name).with_description(about).with_unit(unit).with_callback(observe).build();
    };
    let about = "When the first long-lived token or client certificate in use expires, in seconds since 1970.";
    gauge(metric::CREDENTIAL_EXPIRY, "s", about, |summary| summary.first_expiry);
    let about = "Long-lived tokens and client certificates in use that expire soon, or have expired.";
    gauge(metric::CREDENTIALS_EXPIRING, "{credential}", about, |summary| summary.expiring);
}

// The gauges of the signed log. They are read from memory whenever metrics are collected. They never wait for the
// database, so that the reported lag keeps growing while the database is unresponsive.

type GaugeReader = Box<dyn Fn() -> Option<LogGauges> + Send + Sync>;

static SIGNED_LOG: OnceLock<GaugeReader> = OnceLock::new();

/// The state of the signed log, as this dealer last saw it.
pub(crate) struct LogGauges {
    pub size: u64,
    pub signed_size: u64,
    pub lag: Duration,
    pub is_forked: bool,
    pub keys: u64,
    /// The lag of the reports, which are derived from the log.
    pub report_lag: Duration,
}

/// Sets the function that reads the gauges. Only the first call has any effect.
pub(crate) fn set_log_source(source: impl Fn() -> Option<LogGauges> + Send + Sync + 'static) {
    let _ = SIGNED_LOG.set(Box::new(source));
}

fn register_log_gauges(meter: &Meter) {
    let gauge = |name, unit, about, read: fn(LogGauges) -> u64| {
        let observe = move |observer: &dyn AsyncInstrument<u64>| {
            if let Some(log) = SIGNED_LOG.get().and_then(|source| source()) {
                observer.observe(read(log), &[]);
            }
        };
        // The handle can be dropped, because the meter keeps the gauge alive.
        let _ = meter.u64_observable_gauge(name).with_description(about).with_unit(unit).with_callback(observe).build();
    };

    gauge(metric::LOG_SIZE, "{leaf}", "Hashed leaves of the log.", |log| log.size);
    gauge(metric::LOG_SIGNED_SIZE, "{leaf}", "Leaves that the latest checkpoint covers.", |log| log.signed_size);
    let about = "Time since this dealer last saw the log fully hashed and, if it has a key, signed.";
    gauge(metric::LOG_LAG, "s", about, |log| log.lag.as_secs());
    let about = "1 while the stored log contradicts its checkpoint or what this dealer has seen, otherwise 0.";
    gauge(metric::LOG_FORKED, "{log}", about, |log| log.is_forked.into());
    gauge(metric::LOG_KEYS, "{key}", "Keys that this dealer has for signing the log.", |log| log.keys);
    let about = "Time since this dealer last saw the reports up to date.";
    gauge(metric::REPORT_LAG, "s", about, |log| log.report_lag.as_secs());
}

// The webhook metrics. They are computed whenever metrics are collected, so the reported lag keeps growing while a
// delivery or the database hangs.

type StatsReader = Box<dyn Fn() -> Vec<WebhookStats> + Send + Sync>;

static WEBHOOKS: OnceLock<StatsReader> = OnceLock::new();

/// The state of a webhook, as this dealer last saw it.
pub(crate) struct WebhookStats {
    pub name: String,
    /// The number of entries that the receiver has not accepted, or `None` until the database has responded.
    pub backlog: Option<u64>,
    pub lag: Duration,
    pub accepted: u64,
    pub failed: u64,
}

/// Sets the function that reads the webhook statistics. Only the first call has any effect.
pub(crate) fn set_webhook_source(source: impl Fn() -> Vec<WebhookStats> + Send + Sync + 'static) {
    let _ = WEBHOOKS.set(Box::new(source));
}

fn read_stats() -> impl Iterator<Item = (KeyValue, WebhookStats)> {
    let all = WEBHOOKS.get().into_iter().flat_map(|source| source());
    all.map(|webhook| (KeyValue::new(attribute::WEBHOOK, webhook.name.clone()), webhook))
}

/// Registers the webhook instruments, which the meter keeps alive.
fn register_webhook_metrics(meter: &Meter) {
    let gauge = |name, unit, about, read: fn(WebhookStats) -> Option<u64>| {
        let observe = move |observer: &dyn AsyncInstrument<u64>| {
            for (label, webhook) in read_stats() {
                if let Some(value) = read(webhook) {
                    observer.observe(value, &[label]);
                }
            }
        };
        let _ = meter.u64_observable_gauge(name).with_description(about).with_unit(unit).with_callback(observe).build();
    };

    gauge(metric::WEBHOOK_BACKLOG, "{entry}", "Entries that the receiver has not accepted.", |webhook| webhook.backlog);
    gauge(metric::WEBHOOK_LAG, "s", "Time since the receiver was up to date.", |webhook| Some(webhook.lag.as_secs()));

    let observe = |observer: &dyn AsyncInstrument<u64>| {
        for (label, webhook) in read_stats() {
            for (outcome, count) in [("accepted", webhook.accepted), ("failed", webhook.failed)] {
                observer.observe(count, &[label.clone(), KeyValue::new(attribute::OUTCOME, outcome)]);
            }
        }
    };
    let posts = meter.u64_observable_counter(metric::WEBHOOK_POSTS).with_description("Webhook delivery attempts.");
    let _ = posts.with_unit("{post}").with_callback(observe).build();
}
