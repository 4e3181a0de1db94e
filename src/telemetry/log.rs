//! Log lines. They go to standard error, and to the collector if there is one. Standard output has only the answers of
//! commands.

use std::io::{IsTerminal, stderr};
use std::time::Duration;

use opentelemetry_appender_tracing::layer::OpenTelemetryTracingBridge;
use opentelemetry_sdk::logs::SdkLoggerProvider;
use parking_lot::Mutex;
use tracing::callsite::Identifier;
use tracing::subscriber::Interest;
use tracing::{Level, Metadata};
use tracing_subscriber::Layer;
use tracing_subscriber::filter::{EnvFilter, LevelFilter, dynamic_filter_fn, filter_fn};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

use super::TelemetryError;
use crate::world::Stopwatch;

/// The shortest time between two equal warnings of an exporter, such as that the collector does not answer.
const COMPLAINT_INTERVAL: Duration = Duration::from_mins(1);

/// Log lines of these crates never go to the collector. Sending one would create new ones.
const SENDERS: [&str; 7] = ["opentelemetry", "h2", "hyper", "tonic", "tower", "rustls", "tokio_util"];

/// Reads a filter such as `info,razz_dealer=debug`. A level without a name applies to this service. Other crates log
/// only warnings and errors, unless the filter names them. Otherwise `debug` would log every HTTP/2 frame.
pub(super) fn filter(text: &str) -> Result<EnvFilter, TelemetryError> {
    // The HTTP/2 library warns about each wrong frame of a client. A hostile one would fill the disk.
    let h2 = |level: LevelFilter| format!("h2={}", level.min(LevelFilter::ERROR));
    let mut directives = vec![LevelFilter::WARN.to_string(), h2(LevelFilter::ERROR)];
    for word in text.split(',').map(str::trim).filter(|word| !word.is_empty()) {
        if word.contains(['=', '[']) {
            directives.push(word.to_owned());
            continue;
        }
        let unknown = |_| TelemetryError::NoLevel { filter: text.to_owned(), word: word.to_owned() };
        let level: LevelFilter = word.parse().map_err(unknown)?;
        directives.extend([level.min(LevelFilter::WARN).to_string(), h2(level)]);
        directives.push(format!("{}={level}", env!("CARGO_CRATE_NAME")));
    }
    let parsed = EnvFilter::builder().parse(directives.join(","));
    parsed.map_err(|source| TelemetryError::Filter { filter: text.to_owned(), source })
}

/// Starts logging for the whole process. With `json`, each line is a JSON object.
pub(super) fn start(json: bool, filter: &str, collector: Option<&SdkLoggerProvider>) -> Result<(), TelemetryError> {
    let filter = self::filter(filter)?;
    let lines = tracing_subscriber::fmt::layer().with_writer(stderr);
    let lines = if json { lines.json().boxed() } else { lines.with_ansi(stderr().is_terminal()).boxed() };
    let lines = lines.with_filter(collector.map(|_| {
        let limit = ComplaintLimit::default();
        dynamic_filter_fn(move |line, _| limit.lets_through(line))
            .with_callsite_filter(|line| if is_complaint(line) { Interest::sometimes() } else { Interest::always() })
    }));
    let own = filter_fn(|line| !SENDERS.iter().any(|sender| line.target().starts_with(sender)));
    let sent = collector.map(|collector| OpenTelemetryTracingBridge::new(collector).with_filter(own));
    let started = tracing_subscriber::registry().with(filter).with(lines).with(sent).try_init();
    started.map_err(|_| TelemetryError::SetUpBefore)
}

/// Whether this is a warning or an error of an exporter, such as that the collector does not answer.
fn is_complaint(line: &Metadata<'_>) -> bool {
    line.target().starts_with("opentelemetry") && *line.level() <= Level::WARN
}

/// Limits how often exporters repeat a warning. Holds the time when each warning was last logged.
#[derive(Default)]
struct ComplaintLimit(Mutex<Vec<(Identifier, Stopwatch)>>);

impl ComplaintLimit {
    fn lets_through(&self, line: &Metadata<'_>) -> bool {
        if !is_complaint(line) {
            return true;
        }
        let mut logged = self.0.lock();
        let before = logged.iter().position(|(complaint, _)| *complaint == line.callsite());
        if before.is_some_and(|before| logged[before].1.elapsed() < COMPLAINT_INTERVAL) {
            return false;
        }
        if let Some(before) = before {
            logged.swap_remove(before);
        }
        logged.push((line.callsite(), Stopwatch::start()));
        true
    }
}
