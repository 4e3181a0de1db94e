//! Reads the standard OpenTelemetry variables, which select where each signal (traces, metrics or logs) is sent and
//! which traces are sampled.
//!
//! As the specification requires, an empty variable counts as unset, keywords are case-insensitive, and an unknown
//! keyword is ignored with a warning.

use opentelemetry_otlp::ExporterBuildError;
use opentelemetry_sdk::trace::Sampler;
use url::Url;

use super::TelemetryError;

/// The fraction of traces that are sampled if the caller sends no trace context. `OTEL_TRACES_SAMPLER` overrides it.
const DEFAULT_SAMPLE_RATIO: f64 = 0.01;

/// Standard exporters that this service does not support. If a variable lists one of these but not `otlp`, the signal
/// is not exported.
const OTHER_EXPORTERS: [&str; 6] = ["console", "jaeger", "logging", "otlp/stdout", "prometheus", "zipkin"];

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

/// Interprets the OpenTelemetry environment variables. Warnings are saved for later, because logging has not started
/// yet.
#[derive(Default)]
pub(super) struct Environment {
    pub warnings: Vec<String>,
}

impl Environment {
    fn warn_of_ignored_variable(&mut self, Variable { name, value }: &Variable, expected: &str) {
        let warning = format!("{name}={value:?} is not supported: expected {expected}");
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
    }

    /// Returns the endpoint for a signal, or `None` if it is not exported. `common` is the endpoint for all signals.
    ///
    /// # Errors
    /// If the signal would be exported, but its endpoint or protocol cannot be used.
    pub fn endpoint(&mut self, signal: Signal, common: Option<&str>) -> Result<Option<Url>, TelemetryError> {
        if self.is_disabled() || !self.is_exported(signal) {
            return Ok(None);
        }
        let url = match (signal.signal_specific_setting("ENDPOINT"), common) {
            // The message does not quote the URL, because it may contain a password.
            (Some(own), _) => parse_endpoint(&own.value)
                .ok_or_else(|| own.config_error("expected http://HOST:PORT or https://HOST:PORT"))?,
            (None, Some(common)) => parse_endpoint(common).ok_or(TelemetryError::Endpoint)?,
            (None, None) => return Ok(None),
        };
        self.check_protocol(signal)?;
        if let Some(compression) = signal.setting("COMPRESSION").filter(|given| given.lowercase_value() != "none") {
            self.warn_of_ignored_variable(&compression, "none");
        }
        Ok(Some(url))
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
        let list = exporters.lowercase_value();
        let names: Vec<&str> = list.split(',').map(str::trim).filter(|name| !name.is_empty()).collect();
        if names.iter().any(|name| !["otlp", "none"].contains(name)) {
            self.warn_of_ignored_variable(&exporters, "otlp or none. For Prometheus, use --metrics-listen");
        }
        let wants_another = names.iter().any(|name| OTHER_EXPORTERS.contains(name));
        !names.contains(&"none") && (names.contains(&"otlp") || !wants_another)
    }

    fn check_protocol(&mut self, signal: Signal) -> Result<(), TelemetryError> {
        let given = [signal.signal_specific_setting("PROTOCOL"), Variable::read("OTEL_EXPORTER_OTLP_PROTOCOL")];
        for protocol in given.iter().flatten() {
            match protocol.lowercase_value().as_str() {
                "grpc" => break,
                name @ ("http/protobuf" | "http/json") => {
                    return Err(protocol.config_error(format_args!(
                        "{name} is not supported. Set it to grpc, and use the collector's port for gRPC, usually 4317"
                    )));
                }
                _ => self.warn_of_ignored_variable(protocol, "grpc"),
            }
        }
        Ok(())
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
