//! Reads the standard OpenTelemetry variables, which select where each signal (traces, metrics or logs) is sent and
//! which traces are sampled.
//!
//! As the specification requires, an empty variable counts as unset, keywords are case-insensitive, and an unknown
//! keyword or an invalid number is ignored with a warning.

use std::sync::LazyLock;
use std::time::Duration;

use opentelemetry::KeyValue;
use opentelemetry_otlp::{ExporterBuildError, OTEL_EXPORTER_OTLP_TIMEOUT_DEFAULT};
use opentelemetry_sdk::trace::Sampler;
use percent_encoding::percent_decode_str;
use url::Url;

use super::TelemetryError;

/// The fraction of traces that are sampled if the caller sends no trace context. `OTEL_TRACES_SAMPLER` overrides it.
const DEFAULT_SAMPLE_RATIO: f64 = 0.01;

/// Standard exporters that this service does not support. If a variable lists one of these but not `otlp`, the signal
/// is not exported.
const OTHER_EXPORTERS: [&str; 6] = ["console", "jaeger", "logging", "otlp/stdout", "prometheus", "zipkin"];

/// The standard variables that neither the dealer nor its SDK reads, without the prefix `OTEL_`.
const UNSUPPORTED: &str = "\
    ATTRIBUTE_COUNT_LIMIT ATTRIBUTE_VALUE_LENGTH_LIMIT SPAN_ATTRIBUTE_VALUE_LENGTH_LIMIT EVENT_ATTRIBUTE_COUNT_LIMIT \
    LINK_ATTRIBUTE_COUNT_LIMIT LOGRECORD_ATTRIBUTE_COUNT_LIMIT LOGRECORD_ATTRIBUTE_VALUE_LENGTH_LIMIT \
    BSP_EXPORT_TIMEOUT BLRP_EXPORT_TIMEOUT METRIC_EXPORT_TIMEOUT METRICS_EXEMPLAR_FILTER \
    EXPORTER_OTLP_METRICS_DEFAULT_HISTOGRAM_AGGREGATION EXPORTER_PROMETHEUS_HOST EXPORTER_PROMETHEUS_PORT LOG_LEVEL \
    CONFIG_FILE EXPERIMENTAL_CONFIG_FILE";

/// The numbers that the SDK reads. It ignores an invalid one without a warning.
const SDK_NUMBERS: &str = "\
    BSP_SCHEDULE_DELAY BLRP_SCHEDULE_DELAY BLRP_MAX_QUEUE_SIZE BLRP_MAX_EXPORT_BATCH_SIZE METRIC_EXPORT_INTERVAL \
    SPAN_ATTRIBUTE_COUNT_LIMIT SPAN_EVENT_COUNT_LIMIT SPAN_LINK_COUNT_LIMIT";

/// The timeout that stands for no limit. It is the longest that the specification requires, about 25 days.
const NO_TIMEOUT: Duration = Duration::from_millis(i32::MAX as u64);

/// The standard propagators that this service does not support.
const OTHER_PROPAGATORS: [&str; 6] = ["b3", "b3multi", "jaeger", "ottrace", "xray", "baggage"];

/// Whether a call joins the trace of its `traceparent` header. `OTEL_PROPAGATORS` can turn that off.
pub(super) fn propagates_trace_context() -> bool {
    static IS_ON: LazyLock<bool> = LazyLock::new(|| {
        let names = Variable::read("OTEL_PROPAGATORS").map_or_default(|list| list.keywords());
        let wants_another = names.iter().any(|name| name == "none" || OTHER_PROPAGATORS.contains(&name.as_str()));
        names.iter().any(|name| name == "tracecontext") || !wants_another
    });
    *IS_ON
}

/// An environment variable with a non-empty value.
pub(super) struct Variable {
    pub name: String,
    pub value: String,
}

impl Variable {
    /// Reads a variable. Returns `None` if it is unset or empty.
    pub fn read(name: &str) -> Option<Variable> {
        let value = std::env::var(name).ok()?.trim().to_owned();
        (!value.is_empty()).then(|| Variable { name: name.to_owned(), value })
    }

    fn lowercase_value(&self) -> String {
        self.value.to_ascii_lowercase()
    }

    /// Splits a comma-separated list of keywords.
    fn keywords(&self) -> Vec<String> {
        self.lowercase_value().split(',').map(str::trim).filter(|name| !name.is_empty()).map(str::to_owned).collect()
    }

    /// Returns the error for an unusable value of this variable.
    pub fn config_error(&self, why: impl std::fmt::Display) -> TelemetryError {
        ExporterBuildError::InvalidConfiguration(format!("{}: {why}", self.name)).into()
    }
}

/// A kind of telemetry.
#[derive(Clone, Copy)]
pub(super) enum Signal {
    Traces,
    Metrics,
    Logs,
}

impl Signal {
    /// Returns the signal's name as it appears in variable names.
    const fn name(self) -> &'static str {
        match self {
            Signal::Traces => "TRACES",
            Signal::Metrics => "METRICS",
            Signal::Logs => "LOGS",
        }
    }

    /// Reads the signal-specific variable for an exporter setting such as `HEADERS`.
    pub fn signal_specific_setting(self, setting: &str) -> Option<Variable> {
        Variable::read(&format!("OTEL_EXPORTER_OTLP_{}_{setting}", self.name()))
    }

    /// Reads an exporter setting for this signal, falling back to the variable for all signals.
    pub fn setting(self, setting: &str) -> Option<Variable> {
        self.signal_specific_setting(setting).or_else(|| Variable::read(&format!("OTEL_EXPORTER_OTLP_{setting}")))
    }
}

/// How a signal is sent to its collector.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Protocol {
    Grpc,
    HttpProtobuf,
}

/// Interprets the OpenTelemetry environment variables. Warnings are saved for later, because logging has not started
/// yet.
#[derive(Default)]
pub(super) struct Environment {
    pub warnings: Vec<String>,
}

impl Environment {
    fn warn_of_ignored_variable(&mut self, Variable { name, value }: &Variable, expected: &str) {
        self.warn(format!("{name}={value:?} is not supported: expected {expected}"));
    }

    fn warn(&mut self, warning: String) {
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
    }

    /// Returns the endpoint for a signal, or `None` if it is not exported. `common` is the endpoint for all signals.
    ///
    /// # Errors
    /// If the signal would be exported, but its endpoint or protocol cannot be used.
    pub fn endpoint(
        &mut self,
        signal: Signal,
        common: Option<&str>,
    ) -> Result<Option<(Url, Protocol)>, TelemetryError> {
        if self.is_disabled() || !self.is_exported(signal) {
            return Ok(None);
        }

        let own = signal.signal_specific_setting("ENDPOINT");
        let mut url = match (&own, common) {
            // The message does not quote the URL, because it may contain a password.
            (Some(own), _) => parse_endpoint(&own.value)
                .ok_or_else(|| own.config_error("expected http://HOST:PORT or https://HOST:PORT"))?,
            (None, Some(common)) => parse_endpoint(common).ok_or(TelemetryError::Endpoint)?,
            (None, None) => return Ok(None),
        };

        // The specification treats the common endpoint as a base URL, and a signal's own endpoint as complete.
        let protocol = self.protocol(signal)?;
        if protocol == Protocol::HttpProtobuf && own.is_none() {
            url.set_path(&format!("{}/v1/{}", url.path().trim_end_matches('/'), signal.name().to_ascii_lowercase()));
        }

        if url.password().is_some() {
            self.warn("the password in the collector's URL is ignored: use OTEL_EXPORTER_OTLP_HEADERS".to_owned());
        }
        if let Some(compression) = signal.setting("COMPRESSION").filter(|given| given.lowercase_value() != "none") {
            self.warn_of_ignored_variable(&compression, "none");
        }
        Ok(Some((url, protocol)))
    }

    fn is_disabled(&mut self) -> bool {
        let Some(disabled) = Variable::read("OTEL_SDK_DISABLED") else { return false };
        let keyword = disabled.lowercase_value();
        if keyword != "true" && keyword != "false" {
            self.warn_of_ignored_variable(&disabled, "true or false");
        }
        keyword == "true"
    }

    fn is_exported(&mut self, signal: Signal) -> bool {
        let Some(exporters) = Variable::read(&format!("OTEL_{}_EXPORTER", signal.name())) else { return true };
        let names = exporters.keywords();
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        if names.iter().any(|name| !["otlp", "none"].contains(name)) {
            self.warn_of_ignored_variable(&exporters, "otlp or none. For Prometheus, use --metrics-listen");
        }
        let wants_another = names.iter().any(|name| OTHER_EXPORTERS.contains(name));
        !names.contains(&"none") && (names.contains(&"otlp") || !wants_another)
    }

    fn protocol(&mut self, signal: Signal) -> Result<Protocol, TelemetryError> {
        let given = [signal.signal_specific_setting("PROTOCOL"), Variable::read("OTEL_EXPORTER_OTLP_PROTOCOL")];
        for protocol in given.iter().flatten() {
            match protocol.lowercase_value().as_str() {
                "grpc" => break,
                "http/protobuf" => return Ok(Protocol::HttpProtobuf),
                "http/json" => {
                    return Err(protocol.config_error("http/json is not supported. Use http/protobuf or grpc"));
                }
                _ => self.warn_of_ignored_variable(protocol, "grpc or http/protobuf"),
            }
        }
        Ok(Protocol::Grpc)
    }

    /// Reads a whole number. Returns `None` if the variable is unset, invalid, or less than `least`.
    pub fn number(&mut self, name: &str, least: usize) -> Option<usize> {
        let given = Variable::read(name)?;
        let number = given.value.parse().ok().filter(|number| *number >= least);
        if number.is_none() {
            self.warn_of_ignored_variable(&given, &format!("a whole number from {least}, without a unit"));
        }
        number
    }

    /// Returns how long one export of a signal may take. A timeout of 0 means no limit.
    pub fn export_timeout(&mut self, signal: Signal) -> Duration {
        let own = self.number(&format!("OTEL_EXPORTER_OTLP_{}_TIMEOUT", signal.name()), 0);
        match own.or_else(|| self.number("OTEL_EXPORTER_OTLP_TIMEOUT", 0)) {
            None => OTEL_EXPORTER_OTLP_TIMEOUT_DEFAULT,
            Some(0) => NO_TIMEOUT,
            Some(millis) => Duration::from_millis(millis as u64).min(NO_TIMEOUT),
        }
    }

    /// Parses a list such as `a=1,b=2` with `parse`. An invalid member is skipped, with a warning that does not quote
    /// it, because a header can be a secret.
    pub fn key_value_list<T>(&mut self, list: Option<Variable>, parse: impl Fn(&str, &str) -> Option<T>) -> Vec<T> {
        let Some(Variable { name, value }) = list else { return Vec::new() };
        let mut members = Vec::new();
        for (number, member) in (1..).zip(value.split(',')).filter(|(_, member)| !member.trim().is_empty()) {
            match member.split_once('=').and_then(|(key, value)| parse(key.trim(), value.trim())) {
                Some(member) => members.push(member),
                None => self.warn(format!("member {number} of {name} is ignored: expected KEY=VALUE, percent-encoded")),
            }
        }
        members
    }

    /// Reads `OTEL_RESOURCE_ATTRIBUTES`. The SDK's own reader does not percent-decode it.
    pub fn resource_attributes(&mut self) -> Vec<KeyValue> {
        let decode = |text: &str| percent_decode_str(text).decode_utf8().ok().map(String::from);
        self.key_value_list(Variable::read("OTEL_RESOURCE_ATTRIBUTES"), |key, value| {
            let is_valid = !key.is_empty() && (key != "service.name" || !value.is_empty());
            is_valid.then_some(KeyValue::new(decode(key)?, decode(value)?))
        })
    }

    /// Warns about the variables that the SDK would ignore in silence.
    pub fn check_remaining_variables(&mut self) {
        for given in UNSUPPORTED.split(' ').filter_map(|name| Variable::read(&format!("OTEL_{name}"))) {
            self.warn(format!("{} is not supported, and is ignored", given.name));
        }
        for name in SDK_NUMBERS.split(' ') {
            self.number(&format!("OTEL_{name}"), 0);
        }

        let choices = [
            ("OTEL_PROPAGATORS", ["tracecontext", "baggage", "none"]),
            ("OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE", ["cumulative", "delta", "lowmemory"]),
        ];
        for (name, known @ [first, second, third]) in choices {
            if let Some(given) = Variable::read(name)
                && given.keywords().iter().any(|word| !known.contains(&word.as_str()))
            {
                self.warn_of_ignored_variable(&given, &format!("{first}, {second} or {third}"));
            }
        }
    }

    /// Builds the sampler that decides which traces are recorded.
    pub fn sampler(&mut self) -> Sampler {
        let usual = Sampler::ParentBased(Box::new(Sampler::TraceIdRatioBased(DEFAULT_SAMPLE_RATIO)));
        let Some(given) = Variable::read("OTEL_TRACES_SAMPLER") else { return usual };

        let keyword = given.lowercase_value();
        let root = keyword.strip_prefix("parentbased_");
        let sampler = match root.unwrap_or(&keyword) {
            "always_on" => Sampler::AlwaysOn,
            "always_off" => Sampler::AlwaysOff,
            "traceidratio" => Sampler::TraceIdRatioBased(self.sample_ratio()),
            _ => {
                self.warn_of_ignored_variable(
                    &given,
                    "always_on, always_off or traceidratio, optionally prefixed with parentbased_",
                );
                return usual;
            }
        };
        if root.is_some() { Sampler::ParentBased(Box::new(sampler)) } else { sampler }
    }

    fn sample_ratio(&mut self) -> f64 {
        let Some(given) = Variable::read("OTEL_TRACES_SAMPLER_ARG") else { return 1.0 };
        given.value.parse().ok().filter(|ratio| (0.0..=1.0).contains(ratio)).unwrap_or_else(|| {
            self.warn_of_ignored_variable(&given, "a number from 0 to 1");
            1.0
        })
    }
}

/// Parses a collector's URL, which must be http or https and have a host.
fn parse_endpoint(endpoint: &str) -> Option<Url> {
    Url::parse(endpoint).ok().filter(|url| ["http", "https"].contains(&url.scheme()) && url.has_host())
}
