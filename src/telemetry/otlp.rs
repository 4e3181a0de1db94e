//! Exports traces, metrics and logs over OTLP. Exports run on background threads, so an unreachable collector does
//! not slow down calls. When a queue is full, new data is dropped.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use hyper::HeaderMap;
use hyper::header::{HeaderName, HeaderValue};
use opentelemetry::{InstrumentationScope, KeyValue};
use opentelemetry_http::{Bytes, HttpClient, HttpError, Request, Response};
use opentelemetry_otlp::{
    ExporterBuildError, LogExporter, MetricExporter, SpanExporter, WithExportConfig, WithHttpConfig, WithTonicConfig,
};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::logs::SdkLoggerProvider;
use opentelemetry_sdk::metrics::PeriodicReader;
use opentelemetry_sdk::resource::TelemetryResourceDetector;
use opentelemetry_sdk::trace::{BatchConfigBuilder, BatchSpanProcessor, SdkTracerProvider};
use percent_encoding::percent_decode_str;
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use tokio::runtime::Handle;
use tokio_rustls::rustls::ClientConfig;
use tonic::metadata::MetadataMap;
use tonic::transport::{Certificate, ClientTlsConfig, Identity};
use url::Url;

use super::TelemetryError;
use super::environment::{Environment, Protocol, Signal, Variable};
use super::names::{self, attribute};
use crate::network::https::HttpsClient;
use crate::network::trust;
use crate::network::trust::{Verifier, crypto_provider};
use crate::os::input;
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

/// The settings for exporting one signal. `T` holds what depends on the protocol.
pub(super) struct Target<T> {
    url: Url,
    headers: HeaderMap,
    timeout: Duration,
    transport: T,
}

pub(super) enum ExportTarget {
    Grpc(Target<Option<ClientTlsConfig>>),
    Http(Target<Arc<HttpsClient>>),
}

impl ExportTarget {
    /// Reads the export settings of `signal`. Returns `None` if the signal is not exported.
    pub fn from_env(
        signal: Signal,
        common: Option<&str>,
        env: &mut Environment,
    ) -> Result<Option<ExportTarget>, TelemetryError> {
        let Some((url, protocol)) = env.endpoint(signal, common)? else { return Ok(None) };
        let tls = if url.scheme() == "https" { Some(TlsFiles::read(signal)?) } else { None };
        let headers = parse_headers(signal, env);
        let timeout = env.export_timeout(signal);

        if protocol == Protocol::Grpc {
            let transport = tls.map(TlsFiles::into_grpc_config);
            return Ok(Some(ExportTarget::Grpc(Target { url, headers, timeout, transport })));
        }

        let client = match tls {
            Some(files) => HttpsClient::with_tls(&files.into_http_config()?, timeout, None),
            None => HttpsClient::for_repeated_posts(&url, timeout, None).map_err(invalid_configuration)?,
        };
        Ok(Some(ExportTarget::Http(Target { url, headers, timeout, transport: Arc::new(client) })))
    }
}

impl Target<Option<ClientTlsConfig>> {
    pub fn configure<B: WithExportConfig + WithTonicConfig>(self, exporter: B) -> B {
        let headers = MetadataMap::from_headers(self.headers);
        let exporter = exporter.with_endpoint(self.url).with_metadata(headers).with_timeout(self.timeout);
        match self.transport {
            Some(tls) => exporter.with_tls_config(tls),
            None => exporter,
        }
    }
}

impl Target<Arc<HttpsClient>> {
    /// Must be called within a Tokio runtime.
    pub fn configure<B: WithExportConfig + WithHttpConfig>(self, exporter: B) -> B {
        exporter
            .with_protocol(opentelemetry_otlp::Protocol::HttpBinary)
            .with_endpoint(self.url)
            .with_timeout(self.timeout)
            .with_http_client(HttpSender { client: self.transport, headers: self.headers, runtime: Handle::current() })
    }
}

/// Sends an exporter's requests on the dealer's runtime, because the exporter's own thread has none.
struct HttpSender {
    client: Arc<HttpsClient>,
    headers: HeaderMap,
    runtime: Handle,
}

/// Omits the headers, which can be secrets.
impl fmt::Debug for HttpSender {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("HttpSender")
    }
}

#[async_trait::async_trait]
impl HttpClient for HttpSender {
    async fn send_bytes(&self, mut request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        request.headers_mut().extend(self.headers.clone());
        let client = Arc::clone(&self.client);
        let response = self.runtime.spawn(async move { client.exchange(request).await }).await?;

        // The exporter does not log the cause. With this target, the line is throttled and is not exported itself.
        if let Err(error) = &response {
            let error = error.to_string().replace("SSL_CERT_FILE", "OTEL_EXPORTER_OTLP_CERTIFICATE");
            tracing::warn!(target: "opentelemetry_http", %error, "cannot export over OTLP/HTTP (usually port 4318)");
        }
        Ok(response?)
    }
}

/// Parses the export headers for `signal`. The exporter also reads the headers, but it does not fall back to the common
/// ones if the per-signal variable is empty.
fn parse_headers(signal: Signal, env: &mut Environment) -> HeaderMap {
    let parse_header = |name: &str, value: &str| {
        let value = HeaderValue::from_bytes(&percent_decode_str(value).collect::<Vec<u8>>()).ok()?;
        Some((name.parse::<HeaderName>().ok()?, value))
    };
    env.key_value_list(signal.setting("HEADERS"), parse_header).into_iter().collect()
}

fn invalid_configuration(why: impl fmt::Display) -> TelemetryError {
    ExporterBuildError::InvalidConfiguration(why.to_string()).into()
}

/// The contents of a file, and the variable that names it.
struct PemFile {
    variable: Variable,
    pem: Vec<u8>,
}

impl PemFile {
    fn read(variable: Variable) -> Result<PemFile, TelemetryError> {
        match input::read_and_decode_file(&variable.value) {
            Ok(pem) => Ok(PemFile { variable, pem }),
            Err(error) => Err(variable.config_error(format_args!("{}: {error}", variable.value))),
        }
    }

    fn read_key(variable: Variable) -> Result<PemFile, TelemetryError> {
        let file = PemFile::read(variable)?;
        match input::reject_encrypted_key(&file.pem) {
            Ok(()) => Ok(file),
            Err(error) => Err(file.variable.config_error(format_args!("{}: {error}", file.variable.value))),
        }
    }

    fn expected(&self, what: &str) -> TelemetryError {
        self.variable.config_error(format_args!("{}: expected {what} in PEM format", self.variable.value))
    }

    fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, TelemetryError> {
        let parsed: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&self.pem).collect();
        parsed.ok().filter(|all| !all.is_empty()).ok_or_else(|| self.expected("certificates"))
    }
}

struct TlsFiles {
    authority: Option<PemFile>,
    /// The client's certificate and key.
    identity: Option<(PemFile, PemFile)>,
}

impl TlsFiles {
    fn read(signal: Signal) -> Result<TlsFiles, TelemetryError> {
        let authority = signal.setting("CERTIFICATE").map(PemFile::read).transpose()?;
        let identity = match (signal.setting("CLIENT_CERTIFICATE"), signal.setting("CLIENT_KEY")) {
            (Some(certificate), Some(key)) => Some((PemFile::read(certificate)?, PemFile::read_key(key)?)),
            (Some(alone), None) => return Err(alone.config_error("set OTEL_EXPORTER_OTLP_CLIENT_KEY too")),
            (None, Some(alone)) => return Err(alone.config_error("set OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE too")),
            (None, None) => None,
        };
        Ok(TlsFiles { authority, identity })
    }

    fn into_grpc_config(self) -> ClientTlsConfig {
        let tls = match self.authority {
            Some(file) => ClientTlsConfig::new().ca_certificate(Certificate::from_pem(file.pem)),
            None => match trust::trust_anchors() {
                Ok(anchors) => ClientTlsConfig::new().trust_anchors(anchors),
                // Ignore the error here. The exporter will also fail to find root certificates, and will report that.
                Err(_) => ClientTlsConfig::new().with_enabled_roots(),
            },
        };
        match self.identity {
            Some((certificate, key)) => tls.identity(Identity::from_pem(certificate.pem, key.pem)),
            None => tls,
        }
    }

    fn into_http_config(self) -> Result<ClientConfig, TelemetryError> {
        let verifier = match self.authority {
            Some(file) => Verifier::with_curl_rules_for(file.certificates()?).ok_or_else(|| file.expected("a CA"))?,
            None => Verifier::with_curl_rules().map_err(invalid_configuration)?,
        };
        let tls = ClientConfig::builder_with_provider(crypto_provider())
            .with_safe_default_protocol_versions()
            .map_err(invalid_configuration)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier));

        let Some((certificate, key)) = self.identity else { return Ok(tls.with_no_client_auth()) };
        let secret = PrivateKeyDer::from_pem_slice(&key.pem).map_err(|_| key.expected("an unencrypted private key"))?;
        tls.with_client_auth_cert(certificate.certificates()?, secret)
            .map_err(|error| key.variable.config_error(format_args!("cannot be used with the certificate: {error}")))
    }
}
