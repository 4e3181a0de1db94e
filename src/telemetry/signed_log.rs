//! The gauges of the signed log. They are read from memory whenever metrics are collected. They never wait for the
//! database, so that the reported lag keeps growing while the database is unresponsive.

use std::sync::OnceLock;
use std::time::Duration;

use opentelemetry::metrics::{AsyncInstrument, Meter};

use super::names::metric;

type GaugeReader = Box<dyn Fn() -> Option<LogGauges> + Send + Sync>;

static SOURCE: OnceLock<GaugeReader> = OnceLock::new();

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
    let _ = SOURCE.set(Box::new(source));
}

pub(super) fn register_gauges(meter: &Meter) {
    let gauge = |name, unit, about, read: fn(LogGauges) -> u64| {
        let observe = move |observer: &dyn AsyncInstrument<u64>| {
            if let Some(log) = SOURCE.get().and_then(|source| source()) {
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
