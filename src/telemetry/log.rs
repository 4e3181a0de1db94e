//! Sets up logging to standard error, and to the collector if there is one. Standard output is reserved for the output
//! of commands.

use std::io::{self, Write, stderr};
use std::time::Duration;

use opentelemetry_appender_tracing::layer::OpenTelemetryTracingBridge;
use opentelemetry_sdk::logs::SdkLoggerProvider;
use parking_lot::Mutex;
use tracing::callsite::Identifier;
use tracing::subscriber::Interest;
use tracing::{Level, Metadata};
use tracing_subscriber::Layer;
use tracing_subscriber::filter::{EnvFilter, LevelFilter, dynamic_filter_fn, filter_fn};
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

use super::TelemetryError;
use super::stderr::write_to_stderr;
use crate::os;
use crate::text::escape_json;
use crate::world::Stopwatch;

/// The minimum interval between repeats of an exporter's warning, for example about an unreachable collector.
const WARNING_INTERVAL: Duration = Duration::from_mins(1);

/// Log lines from these crates are never sent to the collector, because sending them would make the same crates log
/// more lines.
const TRANSPORT_CRATES: [&str; 7] = ["opentelemetry", "h2", "hyper", "tonic", "tower", "rustls", "tokio_util"];

/// Parses a filter such as `info,razz_dealer=debug`. A level without a target applies to this service. Other crates log
/// at most warnings and errors unless the filter lists them, because `debug` would otherwise log every HTTP/2 frame.
pub(super) fn parse_filter(text: &str) -> Result<EnvFilter, TelemetryError> {
    // `h2` warns about every invalid frame, so a hostile client could fill the disk. Log only its errors.
    let h2 = |level: LevelFilter| format!("h2={}", level.min(LevelFilter::ERROR));
    let mut directives = vec![LevelFilter::WARN.to_string(), h2(LevelFilter::ERROR)];
    for word in text.split(',').map(str::trim).filter(|word| !word.is_empty()) {
        if word.contains(['=', '[']) {
            directives.push(word.to_owned());
            continue;
        }
        let Ok(level) = word.parse::<LevelFilter>() else {
            return Err(TelemetryError::NoLevel { filter: text.to_owned(), word: word.to_owned() });
        };
        directives.extend([level.min(LevelFilter::WARN).to_string(), h2(level)]);
        directives.push(format!("{}={level}", env!("CARGO_CRATE_NAME")));
    }
    let parsed = EnvFilter::builder().parse(directives.join(","));
    parsed.map_err(|source| TelemetryError::Filter { filter: text.to_owned(), source })
}

/// Starts logging for the whole process. With `json`, each line is a JSON object.
pub(super) fn start_logging(
    json: bool,
    filter: &str,
    collector: Option<&SdkLoggerProvider>,
) -> Result<(), TelemetryError> {
    let filter = self::parse_filter(filter)?;

    let lines = tracing_subscriber::fmt::layer().with_writer(StderrLines { is_json: json });
    let lines = if json { lines.json().boxed() } else { lines.with_ansi(os::enable_ansi(&stderr())).boxed() };
    let lines = lines.with_filter(collector.map(|_| {
        let limit = WarningThrottle::default();
        dynamic_filter_fn(move |line, _| limit.should_log(line)).with_callsite_filter(|line| {
            if is_exporter_warning(line) { Interest::sometimes() } else { Interest::always() }
        })
    }));

    let own = filter_fn(|line| !TRANSPORT_CRATES.iter().any(|sender| line.target().starts_with(sender)));
    let sent = collector.map(|collector| OpenTelemetryTracingBridge::new(collector).with_filter(own));

    let started = tracing_subscriber::registry().with(filter).with(lines).with(sent).try_init();
    started.map_err(|_| TelemetryError::SetUpBefore)
}

/// Sends formatted log lines to standard error.
pub(crate) struct StderrLines {
    pub is_json: bool,
}

impl MakeWriter<'_> for StderrLines {
    type Writer = LineWriter;

    fn make_writer(&self) -> LineWriter {
        LineWriter { is_json: self.is_json, level: Level::INFO }
    }

    fn make_writer_for(&self, line: &Metadata<'_>) -> LineWriter {
        LineWriter { is_json: self.is_json, level: *line.level() }
    }
}

/// Receives one formatted line in one write.
pub(crate) struct LineWriter {
    is_json: bool,
    level: Level,
}

impl Write for LineWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let line = String::from_utf8_lossy(bytes);
        // The text format escapes string fields fully, but JSON allows some characters that control a terminal.
        if self.is_json {
            write_to_stderr(self.level, &escape_json(&line));
        } else {
            write_to_stderr(self.level, &line);
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Whether this is a warning or an error from an exporter, for example about an unreachable collector.
fn is_exporter_warning(line: &Metadata<'_>) -> bool {
    line.target().starts_with("opentelemetry") && *line.level() <= Level::WARN
}

/// Rate-limits the exporters' warnings, by tracking when each one was last logged.
#[derive(Default)]
struct WarningThrottle(Mutex<Vec<(Identifier, Stopwatch)>>);

impl WarningThrottle {
    fn should_log(&self, line: &Metadata<'_>) -> bool {
        if !is_exporter_warning(line) {
            return true;
        }
        let mut logged = self.0.lock();
        let before = logged.iter().position(|(callsite, _)| *callsite == line.callsite());
        if before.is_some_and(|before| logged[before].1.elapsed() < WARNING_INTERVAL) {
            return false;
        }
        if let Some(before) = before {
            logged.swap_remove(before);
        }
        logged.push((line.callsite(), Stopwatch::start()));
        true
    }
}
