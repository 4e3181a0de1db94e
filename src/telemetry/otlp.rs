//! Sends traces, metrics and logs over OTLP/gRPC. Background threads do this, so an unreachable collector does not slow
//! down calls. When a queue is full, new data is dropped.

use opentelemetry::{InstrumentationScope, KeyValue};
use opentelemetry_otlp::{LogExporter, MetricExporter, SpanExporter, WithExportConfig, WithTonicConfig};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::logs::SdkLoggerProvider;
use opentelemetry_sdk::metrics::PeriodicReader;
use opentelemetry_sdk::resource::{EnvResourceDetector, TelemetryResourceDetector};
use opentelemetry_sdk::trace::{BatchConfigBuilder, BatchSpanProcessor, SdkTracerProvider};
use tonic::codegen::http::{HeaderName, HeaderValue};
use tonic::metadata::MetadataMap;
use tonic::transport::{Certificate, ClientTlsConfig, Identity};
use url::Url;

use super::TelemetryError;
use super::environment::{Environment, Signal, Variable};
use super::names::{self, attribute};
use crate::world::World;
use crate::{input, trust};

/// The size of the queue for spans, and of a batch. This is enough for some thousands of calls a second.
const SPANS: (usize, usize) = (16_384, 2_048);

/// The exporters of the signals that are sent.
#[derive(Default)]
pub(super) struct Otlp {
    pub traces: Option<SdkTracerProvider>,
    pub metrics: Option<PeriodicReader<MetricExporter>>,
    pub logs: Option<SdkLoggerProvider>,
    /// About variables that were ignored.
    pub warnings: Vec<String>,
}

/// Identifies the sender: the service, its version and this process. `OTEL_SERVICE_NAME` and `OTEL_RESOURCE_ATTRIBUTES`
/// take precedence.
pub(super) fn resource(world: &World) -> Resource {
    let version = KeyValue::new(attribute::VERSION, env!("CARGO_PKG_VERSION"));
    let instance = world.uuid_v7(world.now()).ok().map(|id| uuid::Uuid::from_bytes(id).to_string());
    let resource = Resource::builder_empty()
        .with_service_name(names::SERVICE)
        .with_attributes([version].into_iter().chain(instance.map(|id| KeyValue::new(attribute::INSTANCE, id))))
        .with_detectors(&[Box::new(TelemetryResourceDetector), Box::new(EnvResourceDetector::new())]);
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

/// Where one signal goes, and how.
struct Route {
    url: Url,
    tls: Option<ClientTlsConfig>,
    headers: MetadataMap,
}

impl Route {
    /// `None` if the signal is not sent.
    fn of(signal: Signal, common: Option<&str>, env: &mut Environment) -> Result<Option<Route>, TelemetryError> {
        let Some(url) = env.endpoint(signal, common)? else { return Ok(None) };
        let tls = (url.scheme() == "https").then(|| tls(signal)).transpose()?;
        Ok(Some(Route { url, tls, headers: headers(signal) }))
    }

    fn apply<B: WithExportConfig + WithTonicConfig>(self, exporter: B) -> B {
        let exporter = exporter.with_endpoint(self.url).with_metadata(self.headers);
        match self.tls {
            Some(tls) => exporter.with_tls_config(tls),
            None => exporter,
        }
    }
}

fn tls(signal: Signal) -> Result<ClientTlsConfig, TelemetryError> {
    let read = |file: &Variable| {
        input::read(&file.value).map_err(|error| file.refused(format_args!("{}: {error}", file.value)))
    };
    let tls = match signal.setting("CERTIFICATE") {
        Some(file) => ClientTlsConfig::new().ca_certificate(Certificate::from_pem(read(&file)?)),
        None => match trust::anchors() {
            Ok(anchors) => ClientTlsConfig::new().trust_anchors(anchors),
            // The exporter finds none either, and reports it.
            Err(_) => ClientTlsConfig::new().with_enabled_roots(),
        },
    };
    match (signal.setting("CLIENT_CERTIFICATE"), signal.setting("CLIENT_KEY")) {
        (Some(certificate), Some(key)) => Ok(tls.identity(Identity::from_pem(read(&certificate)?, read(&key)?))),
        (Some(alone), None) => Err(alone.refused("set OTEL_EXPORTER_OTLP_CLIENT_KEY too")),
        (None, Some(alone)) => Err(alone.refused("set OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE too")),
        (None, None) => Ok(tls),
    }
}

/// The exporter reads the headers too, and its values replace these. But it takes an empty variable of a signal for an
/// empty list, where the common headers must apply.
fn headers(signal: Signal) -> MetadataMap {
    let list = signal.setting("HEADERS").map(|list| list.value).unwrap_or_default();
    let header = |pair: &str| {
        let (name, value) = pair.split_once('=')?;
        // Unlike in a form, only the percent sign is special.
        let form = format!("value={}", value.trim().replace('+', "%2B").replace('&', "%26"));
        let (_, value) = url::form_urlencoded::parse(form.as_bytes()).next()?;
        Some((name.trim().parse::<HeaderName>().ok()?, value.parse::<HeaderValue>().ok()?))
    };
    MetadataMap::from_headers(list.split(',').filter_map(header).collect())
}

/// What is wrong with the settings of the signals that would be sent. `common` is the endpoint for all signals.
pub(super) fn check(common: Option<&str>) -> Vec<TelemetryError> {
    let signals = [Signal::Traces, Signal::Metrics, Signal::Logs];
    let mut errors: Vec<TelemetryError> = Vec::new();
    for error in signals.map(|signal| Route::of(signal, common, &mut Environment::default()).err()) {
        // A common setting is wrong for each signal.
        let is_new = |error: &TelemetryError| errors.iter().all(|known| format!("{known:?}") != format!("{error:?}"));
        let error = error.filter(is_new);
        errors.extend(error);
    }
    errors
}

/// Creates the exporters. Must be called within a Tokio runtime.
pub(super) fn start(common: Option<&str>, resource: &Resource) -> Result<Otlp, TelemetryError> {
    let (mut otlp, mut env) = (Otlp::default(), Environment::default());
    if let Some(route) = Route::of(Signal::Traces, common, &mut env)? {
        let exporter = route.apply(SpanExporter::builder().with_tonic()).build()?;
        let spans = BatchSpanProcessor::builder(exporter).with_batch_config(spans().build());
        let traces = SdkTracerProvider::builder().with_resource(resource.clone()).with_span_processor(spans.build());
        otlp.traces = Some(traces.with_sampler(env.sampler()).build());
    }
    if let Some(route) = Route::of(Signal::Metrics, common, &mut env)? {
        let exporter = route.apply(MetricExporter::builder().with_tonic()).build()?;
        otlp.metrics = Some(PeriodicReader::builder(exporter).build());
    }
    if let Some(route) = Route::of(Signal::Logs, common, &mut env)? {
        let exporter = route.apply(LogExporter::builder().with_tonic()).build()?;
        let logs = SdkLoggerProvider::builder().with_resource(resource.clone());
        otlp.logs = Some(logs.with_batch_exporter(exporter).build());
    }
    Ok(Otlp { warnings: env.warnings, ..otlp })
}

/// The settings of the queue for spans. The variables `OTEL_BSP_*` take precedence.
fn spans() -> BatchConfigBuilder {
    let mut config = BatchConfigBuilder::default();
    if Variable::read("OTEL_BSP_MAX_QUEUE_SIZE").is_none() {
        config = config.with_max_queue_size(SPANS.0);
    }
    if Variable::read("OTEL_BSP_MAX_EXPORT_BATCH_SIZE").is_none() {
        config = config.with_max_export_batch_size(SPANS.1);
    }
    config
}
