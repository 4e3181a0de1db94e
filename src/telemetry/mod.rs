//! Log lines, traces and metrics. They never contain a card, a key or a seed.
//!
//! Traces, metrics and logs can be sent to a collector over OTLP, and Prometheus can scrape the metrics. OTLP and
//! Prometheus are both off by default. Other modules report events through the functions here, which do nothing while
//! telemetry is off.

mod call;
mod call_line;
mod details;
mod environment;
mod log;
mod metrics;
mod names;
mod otlp;
mod prometheus;
mod stderr;
mod throttle;
mod traceparent;

use std::net::SocketAddr;
use std::time::Duration;

pub(crate) use call::{describe_call, in_current_call};
pub(crate) use call_line::{CallKind, log_denied_page, log_failed_sign_in, log_refused_request};
pub(crate) use details::{CallDetails, PeerAddress, Wait};
pub(crate) use internal::*;
pub(crate) use log::StderrLines;
pub(crate) use metrics::{
    ConnectionFault, Expiry, Gauges, LogGauges, RoleCredentials, WebhookStats, count_cash_rake, count_closed,
    count_conflict, count_expired_clock, count_failed_settlement, has_metrics, set_cash_in_play,
    set_certificate_expiry, set_credential_source, set_gauges, set_log_source, set_webhook_source,
};
pub(crate) use names::RpcSystem;
use opentelemetry::metrics::MeterProvider;
use opentelemetry::trace::TracerProvider;
use opentelemetry_sdk::error::OTelSdkError;
use opentelemetry_sdk::logs::SdkLoggerProvider;
use opentelemetry_sdk::metrics::SdkMeterProvider;
use opentelemetry_sdk::trace::SdkTracerProvider;
pub(crate) use stderr::{flush_stderr, mark_for_stdout, queue_stderr, write_to_stderr};
pub(crate) use throttle::{LineClass, report_all_left_out_lines, report_left_out_lines};
use tokio::task::spawn_blocking;
use tracing_subscriber::filter::ParseError;

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::call::{Batch, Call, Method, Step};
    pub use super::metrics::{Ending, count_hand};
    pub use super::traceparent::Caller;
}

use crate::world::World;

/// How long the process waits for the collector at shutdown.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// Why telemetry could not be started.
#[derive(Debug, thiserror::Error)]
pub enum TelemetryError {
    /// The log filter is invalid.
    #[error("the log filter {filter:?} is invalid: expected a filter such as `info` or `info,razz_dealer=debug`")]
    Filter {
        /// The filter as it was given.
        filter: String,
        /// The parse error.
        source: ParseError,
    },
    /// The filter contains a bare word that is not a log level. The word would be treated as a module name, which would
    /// silence all other modules.
    #[error("the log filter {filter:?} is invalid: {word:?} is not a level; expected one such as `info` or `debug`")]
    NoLevel {
        /// The filter as it was given.
        filter: String,
        /// The word that is not a log level.
        word: String,
    },
    /// Logging was already started in this process.
    #[error("logging was already started in this process")]
    SetUpBefore,
    /// The collector's address is not a valid URL. The message does not quote it, because it may contain a password.
    #[error("the OTLP endpoint is not valid: expected http://HOST:PORT or https://HOST:PORT")]
    Endpoint,
    /// The OTLP exporter cannot be created.
    #[error("cannot create the OTLP exporter")]
    Otlp(#[from] opentelemetry_otlp::ExporterBuildError),
    /// The Prometheus exporter cannot be created.
    #[error("cannot create the Prometheus exporter")]
    Prometheus(#[from] OTelSdkError),
    /// The process cannot listen on the metrics address.
    #[error("cannot listen on {address} for metrics (choose another address with --metrics-listen)")]
    Listen {
        /// The requested address.
        address: SocketAddr,
        /// The operating system's error.
        source: std::io::Error,
    },
}

/// The settings for logging and for exporting telemetry.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// The log filter, such as `info,razz_dealer=debug`.
    pub log: String,
    /// Whether each log line is a JSON object.
    pub log_json: bool,
    /// The URL of the collector, such as `http://collector:4317`. The standard OpenTelemetry variables can redirect or
    /// disable individual signals.
    pub otlp_endpoint: Option<String>,
    /// The address on which to serve metrics to Prometheus. Port 0 selects a free port.
    pub metrics_listen: Option<SocketAddr>,
}

impl Settings {
    /// Validates the settings, and returns the errors found.
    pub fn check(&self) -> Vec<TelemetryError> {
        let filter = log::parse_filter(&self.log).err();
        filter.into_iter().chain(otlp::validate_export_settings(self.otlp_endpoint.as_deref())).collect()
    }
}

/// Starts logging to standard error only. Unlike [`Telemetry::start`], this reads no `OTEL_*` variable.
pub(crate) fn start_local_log(filter: &str) -> Result<(), TelemetryError> {
    log::start_logging(false, filter, None)
}

/// The running telemetry of this process.
#[must_use]
#[derive(Debug)]
pub struct Telemetry {
    metrics: SdkMeterProvider,
    sends_metrics: bool,
    /// The trace provider, or `None` if traces are not exported.
    traces: Option<SdkTracerProvider>,
    logs: Option<SdkLoggerProvider>,
}

impl Telemetry {
    /// Starts telemetry. This can succeed only once per process.
    ///
    /// # Errors
    /// If a setting is invalid, or if telemetry was already started.
    pub async fn start(settings: &Settings, world: &World) -> Result<Telemetry, TelemetryError> {
        let mut env = environment::Environment::default();
        let resource = otlp::build_service_resource(world, &mut env);
        let otlp::Exporters { traces, metrics: otlp_reader, logs } =
            otlp::create_exporters(settings.otlp_endpoint.as_deref(), &resource, &mut env)?;

        log::start_logging(settings.log_json, &settings.log, logs.as_ref())?;
        for warning in env.warnings {
            tracing::warn!("{warning}");
        }

        let sends_metrics = otlp_reader.is_some();
        let mut builder = SdkMeterProvider::builder().with_resource(resource);
        if let Some(address) = settings.metrics_listen {
            let (exporter, address) = prometheus::start_metrics_server(address).await?;
            tracing::info!(url = format!("http://{address}/metrics"), "serving metrics");
            builder = builder.with_reader(exporter);
        }
        if let Some(reader) = otlp_reader {
            builder = builder.with_reader(reader);
        }
        let meter_provider = builder.build();

        if sends_metrics || settings.metrics_listen.is_some() {
            metrics::init_metrics(&meter_provider.meter_with_scope(otlp::scope()));
        }
        if let Some(traces) = &traces {
            call::install_tracer(traces.tracer_with_scope(otlp::scope()));
        }
        Ok(Telemetry { metrics: meter_provider, sends_metrics, traces, logs })
    }

    /// Whether any signal is exported to a collector.
    pub const fn is_sent(&self) -> bool {
        self.sends_metrics || self.traces.is_some() || self.logs.is_some()
    }

    /// Flushes the remaining data. Gives up after a few seconds if the collector does not respond.
    pub async fn end(self) {
        report_all_left_out_lines();

        let Telemetry { metrics, sends_metrics, traces, logs } = self;
        // Each shutdown blocks, so run all three concurrently on separate threads.
        let ends = [
            traces.map(|traces| spawn_blocking(move || traces.shutdown_with_timeout(SHUTDOWN_TIMEOUT))),
            sends_metrics.then(|| spawn_blocking(move || metrics.shutdown_with_timeout(SHUTDOWN_TIMEOUT))),
            logs.map(|logs| spawn_blocking(move || logs.shutdown_with_timeout(SHUTDOWN_TIMEOUT))),
        ];
        for end in ends.into_iter().flatten() {
            // The exporters have already logged any error.
            let _ = end.await;
        }
    }
}
