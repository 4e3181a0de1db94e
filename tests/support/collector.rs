//! An OpenTelemetry collector that stores everything it receives, for tests to inspect.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use opentelemetry_proto::tonic::collector::logs::v1::logs_service_server::{LogsService, LogsServiceServer};
use opentelemetry_proto::tonic::collector::logs::v1::{ExportLogsServiceRequest, ExportLogsServiceResponse};
use opentelemetry_proto::tonic::collector::metrics::v1::metrics_service_server::{
    MetricsService, MetricsServiceServer,
};
use opentelemetry_proto::tonic::collector::metrics::v1::{ExportMetricsServiceRequest, ExportMetricsServiceResponse};
use opentelemetry_proto::tonic::collector::trace::v1::trace_service_server::{TraceService, TraceServiceServer};
use opentelemetry_proto::tonic::collector::trace::v1::{ExportTraceServiceRequest, ExportTraceServiceResponse};
use opentelemetry_proto::tonic::common::v1::any_value::Value;
use opentelemetry_proto::tonic::common::v1::{AnyValue, KeyValue};
use opentelemetry_proto::tonic::logs::v1::LogRecord;
use opentelemetry_proto::tonic::metrics::v1::Metric;
use opentelemetry_proto::tonic::trace::v1::Span;
use tokio::net::TcpListener;
use tonic::transport::Server;
use tonic::transport::server::TcpIncoming;
use tonic::{Request, Response, Status};

/// The traces, metrics and logs that the collector has received so far.
#[derive(Clone, Default)]
pub struct Collector {
    pub traces: Arc<Mutex<Vec<ExportTraceServiceRequest>>>,
    pub metrics: Arc<Mutex<Vec<ExportMetricsServiceRequest>>>,
    pub logs: Arc<Mutex<Vec<ExportLogsServiceRequest>>>,
}

macro_rules! impl_export_service {
    ($service:ident, $request:ident, $response:ident, $kept:ident) => {
        #[tonic::async_trait]
        impl $service for Collector {
            async fn export(&self, request: Request<$request>) -> Result<Response<$response>, Status> {
                self.$kept.lock().expect("kept").push(request.into_inner());
                Ok(Response::new($response { partial_success: None }))
            }
        }
    };
}

impl_export_service!(TraceService, ExportTraceServiceRequest, ExportTraceServiceResponse, traces);
impl_export_service!(MetricsService, ExportMetricsServiceRequest, ExportMetricsServiceResponse, metrics);
impl_export_service!(LogsService, ExportLogsServiceRequest, ExportLogsServiceResponse, logs);

impl Collector {
    /// Starts a collector that runs until the test ends. Returns a handle to the received data, and the address.
    pub async fn start() -> (Collector, SocketAddr) {
        Collector::start_with(Server::builder()).await
    }

    /// Starts a collector with a custom server configuration, such as TLS.
    pub async fn start_with(mut transport: Server) -> (Collector, SocketAddr) {
        let collector = Collector::default();
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let server = transport
            .add_service(TraceServiceServer::new(collector.clone()))
            .add_service(MetricsServiceServer::new(collector.clone()))
            .add_service(LogsServiceServer::new(collector.clone()));
        tokio::spawn(server.serve_with_incoming(TcpIncoming::from(listener)));
        (collector, address)
    }

    pub fn spans(&self) -> Vec<Span> {
        let requests = self.traces.lock().expect("kept");
        let scopes = requests.iter().flat_map(|one| &one.resource_spans).flat_map(|one| &one.scope_spans);
        scopes.flat_map(|scope| scope.spans.clone()).collect()
    }

    pub fn log_records(&self) -> Vec<LogRecord> {
        let requests = self.logs.lock().expect("kept");
        let scopes = requests.iter().flat_map(|one| &one.resource_logs).flat_map(|one| &one.scope_logs);
        scopes.flat_map(|scope| scope.log_records.clone()).collect()
    }

    /// Returns the metrics of the latest export.
    pub fn last_metrics(&self) -> Vec<Metric> {
        let requests = self.metrics.lock().expect("kept");
        let scopes = requests.last().into_iter().flat_map(|one| &one.resource_metrics);
        scopes.flat_map(|one| &one.scope_metrics).flat_map(|scope| scope.metrics.clone()).collect()
    }
}

/// Returns the value of the attribute `name` as text, or an empty string if the attribute is missing.
pub fn attribute_text(attributes: &[KeyValue], name: &str) -> String {
    attributes.iter().find(|one| one.key == name).map_or_default(|one| value_text(one.value.as_ref()))
}

/// Formats an OpenTelemetry value as text.
pub fn value_text(value: Option<&AnyValue>) -> String {
    match value.and_then(|value| value.value.as_ref()) {
        Some(Value::StringValue(text)) => text.clone(),
        Some(Value::IntValue(number)) => number.to_string(),
        other => format!("{other:?}"),
    }
}
