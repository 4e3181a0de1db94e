//! Exports traces, metrics and logs over OTLP/gRPC. Exports run on background threads, so an unreachable collector does
//! not slow down calls. When a queue is full, new data is dropped.

use std::time::Duration;

use opentelemetry::{InstrumentationScope, KeyValue};
use opentelemetry_otlp::{LogExporter, MetricExporter, SpanExporter, WithExportConfig, WithTonicConfig};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::logs::SdkLoggerProvider;
use opentelemetry_sdk::metrics::PeriodicReader;
use opentelemetry_sdk::resource::TelemetryResourceDetector;
use opentelemetry_sdk::trace::{BatchConfigBuilder, BatchSpanProcessor, SdkTracerProvider};
use percent_encoding::percent_decode_str;
use tonic::codegen::http::{HeaderName, HeaderValue};
use tonic::metadata::MetadataMap;
use tonic::transport::{Certificate, ClientTlsConfig, Identity};
use url::Url;

use super::TelemetryError;
use super::environment::{Environment, Signal, Variable};
use super::names::{self, attribute};
use crate::world::World;
use crate::{input, trust};

/// The sizes of the span queue and of an export batch. They suffice for a few thousand calls per second.
const SPAN_QUEUE_AND_BATCH_SIZE: (usize, usize) = (16_384, 2_048);

/// The exporters of the enabled signals.
#[derive(Default)]
pub(super) struct Exporters {
    pub traces: Option<SdkTracerProvider>,
    pub metrics: Option<PeriodicReader<MetricExporter>>,
    pub logs: Option<SdkLoggerProvider>,
}

/// Builds the resource that identifies the service, its version and this process. `OTEL_SERVICE_NAME` and
/// `OTEL_RESOURCE_ATTRIBUTES` take precedence.
pub(super) fn build_service_resource(world: &World, env: &mut Environment) -> Resource {
    let version = KeyValue::new(attribute::VERSION, env!("CARGO_PKG_VERSION"));
    let instance = world.uuid_v7(world.now()).ok().map(|id| uuid::Uuid::from_bytes(id).to_string());
    let resource = Resource::builder_empty()
        .with_service_name(names::SERVICE)
        .with_attributes([version].into_iter().chain(instance.map(|id| KeyValue::new(attribute::INSTANCE, id))))
        .with_detector(Box::new(TelemetryResourceDetector))
        .with_attributes(env.resource_attributes());
    match Variable::read("OTEL_SERVICE_NAME") {
        Some(name) => resource.with_service_name(name.value).build(),
        None => resource.build(),
    }
}

/// The instrumentation scope of our spans and metrics.
pub(super) fn scope() -> InstrumentationScope {
    InstrumentationScope::builder(names::SERVICE)
        .with_version(env!("CARGO_PKG_VERSION"))
        .with_schema_url(names::SCHEMA_URL)
        .build()
}

/// The endpoint, TLS config and headers for exporting one signal.
struct ExportTarget {
    url: Url,
    tls: Option<ClientTlsConfig>,
    headers: MetadataMap,
    timeout: Duration,
}

impl ExportTarget {
    /// Reads the export settings of `signal`. Returns `None` if the signal is not exported.
    fn from_env(
        signal: Signal,
        common: Option<&str>,
        env: &mut Environment,
    ) -> Result<Option<ExportTarget>, TelemetryError> {
        let Some(url) = env.endpoint(signal, common)? else { return Ok(None) };
        let tls = (url.scheme() == "https").then(|| tls_config(signal)).transpose()?;
        Ok(Some(ExportTarget { url, tls, headers: parse_headers(signal, env), timeout: env.export_timeout(signal) }))
    }

    fn configure_exporter<B: WithExportConfig + WithTonicConfig>(self, exporter: B) -> B {
        let exporter = exporter.with_endpoint(self.url).with_metadata(self.headers).with_timeout(self.timeout);
        match self.tls {
            Some(tls) => exporter.with_tls_config(tls),
            None => exporter,
        }
    }
}

fn tls_config(signal: Signal) -> Result<ClientTlsConfig, TelemetryError> {
    let read = |file: &Variable| {
        input::read_and_decode_file(&file.value)
            .map_err(|error| file.config_error(format_args!("{}: {error}", file.value)))
    };
    let tls = match signal.setting("CERTIFICATE") {
        Some(file) => ClientTlsConfig::new().ca_certificate(Certificate::from_pem(read(&file)?)),
        None => match trust::trust_anchors() {
            Ok(anchors) => ClientTlsConfig::new().trust_anchors(anchors),
            // Ignore the error here. The exporter will also fail to find root certificates, and will report that.
            Err(_) => ClientTlsConfig::new().with_enabled_roots(),
        },
    };
    match (signal.setting("CLIENT_CERTIFICATE"), signal.setting("CLIENT_KEY")) {
        (Some(certificate), Some(key)) => Ok(tls.identity(Identity::from_pem(read(&certificate)?, read(&key)?))),
        (Some(alone), None) => Err(alone.config_error("set OTEL_EXPORTER_OTLP_CLIENT_KEY too")),
        (None, Some(alone)) => Err(alone.config_error("set OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE too")),
        (None, None) => Ok(tls),
    }
}

/// Parses the export headers for `signal`. The exporter also reads the headers, and its values take precedence. They
/// are parsed here because the exporter does not fall back to the common headers if the per-signal variable is empty.
fn parse_headers(signal: Signal, env: &mut Environment) -> MetadataMap {
    let header = |name: &str, value: &str| {
        let value = HeaderValue::from_bytes(&percent_decode_str(value).collect::<Vec<u8>>()).ok()?;
        Some((name.parse::<HeaderName>().ok()?, value))
    };
    MetadataMap::from_headers(env.key_value_list(signal.setting("HEADERS"), header).into_iter().collect())
}

/// Validates the settings of the enabled signals, and returns the errors. `common` is the endpoint for all signals.
pub(super) fn validate_export_settings(common: Option<&str>) -> Vec<TelemetryError> {
    let signals = [Signal::Traces, Signal::Metrics, Signal::Logs];
    let mut errors: Vec<TelemetryError> = Vec::new();
    for error in signals.map(|signal| ExportTarget::from_env(signal, common, &mut Environment::default()).err()) {
        // An invalid common setting fails for every signal, so report it only once.
        let is_new = |error: &TelemetryError| errors.iter().all(|known| format!("{known:?}") != format!("{error:?}"));
        let error = error.filter(is_new);
        errors.extend(error);
    }
    errors
}

/// Creates the exporters. Must be called within a Tokio runtime.
pub(super) fn create_exporters(
    common: Option<&str>,
    resource: &Resource,
    env: &mut Environment,
) -> Result<Exporters, TelemetryError> {
    let mut otlp = Exporters::default();
    if let Some(route) = ExportTarget::from_env(Signal::Traces, common, env)? {
        let exporter = route.configure_exporter(SpanExporter::builder().with_tonic()).build()?;
        let spans = BatchSpanProcessor::builder(exporter).with_batch_config(span_batch_config(env).build());
        let traces = SdkTracerProvider::builder().with_resource(resource.clone()).with_span_processor(spans.build());
        otlp.traces = Some(traces.with_sampler(env.sampler()).build());
    }
    if let Some(route) = ExportTarget::from_env(Signal::Metrics, common, env)? {
        let exporter = route.configure_exporter(MetricExporter::builder().with_tonic()).build()?;
        otlp.metrics = Some(PeriodicReader::builder(exporter).build());
    }
    if let Some(route) = ExportTarget::from_env(Signal::Logs, common, env)? {
        let exporter = route.configure_exporter(LogExporter::builder().with_tonic()).build()?;
        let logs = SdkLoggerProvider::builder().with_resource(resource.clone());
        otlp.logs = Some(logs.with_batch_exporter(exporter).build());
    }
    if otlp.traces.is_some() || otlp.metrics.is_some() || otlp.logs.is_some() {
        env.check_remaining_variables();
    }
    Ok(otlp)
}

/// Returns the settings of the span queue. The `OTEL_BSP_*` variables take precedence.
fn span_batch_config(env: &mut Environment) -> BatchConfigBuilder {
    let (queue, batch) = SPAN_QUEUE_AND_BATCH_SIZE;
    BatchConfigBuilder::default()
        .with_max_queue_size(env.number("OTEL_BSP_MAX_QUEUE_SIZE", 1).unwrap_or(queue))
        .with_max_export_batch_size(env.number("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", 1).unwrap_or(batch))
}
