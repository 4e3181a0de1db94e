//! Exports traces, metrics and logs over OTLP. Exports run on background threads, so an unreachable collector does
//! not slow down calls. When a queue is full, new data is dropped.

use opentelemetry::{InstrumentationScope, KeyValue};
use opentelemetry_otlp::{LogExporter, MetricExporter, SpanExporter};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::logs::SdkLoggerProvider;
use opentelemetry_sdk::metrics::PeriodicReader;
use opentelemetry_sdk::resource::TelemetryResourceDetector;
use opentelemetry_sdk::trace::{BatchConfigBuilder, BatchSpanProcessor, SdkTracerProvider};

use super::TelemetryError;
use super::environment::{Environment, Signal, Variable};
use super::names::{self, attribute};
use super::transport::ExportTarget;
use crate::world::World;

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

/// Validates the settings of the enabled signals, and returns the errors. `common` is the endpoint for all signals.
pub(super) fn validate_export_settings(common: Option<&str>) -> Vec<TelemetryError> {
    let signals = [Signal::Traces, Signal::Metrics, Signal::Logs];
    let mut errors: Vec<TelemetryError> = Vec::new();
    for signal in signals {
        let Err(error) = ExportTarget::from_env(signal, common, &mut Environment::default()) else { continue };
        // An invalid common setting fails for every signal, so report it only once.
        if errors.iter().all(|known| format!("{known:?}") != format!("{error:?}")) {
            errors.push(error);
        }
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
    if let Some(target) = ExportTarget::from_env(Signal::Traces, common, env)? {
        let exporter = match target {
            ExportTarget::Grpc(grpc) => grpc.configure(SpanExporter::builder().with_tonic()).build()?,
            ExportTarget::Http(http) => http.configure(SpanExporter::builder().with_http()).build()?,
        };
        let spans = BatchSpanProcessor::builder(exporter).with_batch_config(span_batch_config(env).build());
        let traces = SdkTracerProvider::builder().with_resource(resource.clone()).with_span_processor(spans.build());
        otlp.traces = Some(traces.with_sampler(env.sampler()).build());
    }

    if let Some(target) = ExportTarget::from_env(Signal::Metrics, common, env)? {
        let exporter = match target {
            ExportTarget::Grpc(grpc) => grpc.configure(MetricExporter::builder().with_tonic()).build()?,
            ExportTarget::Http(http) => http.configure(MetricExporter::builder().with_http()).build()?,
        };
        otlp.metrics = Some(PeriodicReader::builder(exporter).build());
    }

    if let Some(target) = ExportTarget::from_env(Signal::Logs, common, env)? {
        let exporter = match target {
            ExportTarget::Grpc(grpc) => grpc.configure(LogExporter::builder().with_tonic()).build()?,
            ExportTarget::Http(http) => http.configure(LogExporter::builder().with_http()).build()?,
        };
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
