//! The HTTP endpoint from which Prometheus scrapes metrics.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::Full;
use hyper::body::{Bytes, Incoming};
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Method, Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use opentelemetry_prometheus::PrometheusExporter;
use prometheus::{Registry, TEXT_FORMAT, TextEncoder};
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

use super::TelemetryError;
use crate::world::panics::catch_panics;

/// The maximum number of connections that are served concurrently. Further connections wait.
const MAX_CONNECTIONS: usize = 64;
/// How long a connection may stay open.
const CONNECTION_TIMEOUT: Duration = Duration::from_secs(2);

/// Starts serving metrics on `address`. Returns the exporter and the bound address.
pub(super) async fn start_metrics_server(
    address: SocketAddr,
) -> Result<(PrometheusExporter, SocketAddr), TelemetryError> {
    let listen_error = |source| TelemetryError::Listen { address, source };
    let listener = TcpListener::bind(address).await.map_err(listen_error)?;
    let address = listener.local_addr().map_err(listen_error)?;
    let registry = Registry::new();
    // Omit the scope labels. `target_info` already identifies the program, so every time series need not repeat it.
    let exporter = opentelemetry_prometheus::exporter().with_registry(registry.clone()).scope_info_enabled(false);
    let exporter = exporter.build()?;
    tokio::spawn(serve_metrics(listener, registry));
    Ok((exporter, address))
}

async fn serve_metrics(listener: TcpListener, registry: Registry) {
    let slots = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    // The loop never ends, because the semaphore is never closed.
    while let Ok(slot) = Arc::clone(&slots).acquire_owned().await {
        let Ok((stream, _)) = listener.accept().await else {
            // The usual cause is too many open files, so retry after a pause.
            tokio::time::sleep(Duration::from_secs(1)).await;
            continue;
        };

        let registry = registry.clone();
        tokio::spawn(async move {
            let service =
                service_fn(|request| std::future::ready(Ok::<_, !>(build_metrics_response(&request, &registry))));
            let connection = http1::Builder::new().keep_alive(false).serve_connection(TokioIo::new(stream), service);
            // Client errors and timeouts can be ignored.
            let _ = tokio::time::timeout(CONNECTION_TIMEOUT, catch_panics(connection)).await;
            drop(slot);
        });
    }
}

fn build_metrics_response(request: &Request<Incoming>, registry: &Registry) -> Response<Full<Bytes>> {
    let refuse = |status, text: &'static str| {
        let mut response = Response::new(Full::from(text));
        *response.status_mut() = status;
        response
    };

    if request.uri().path() != "/metrics" {
        return refuse(StatusCode::NOT_FOUND, "metrics are at /metrics\n");
    }
    if request.method() != Method::GET {
        return refuse(StatusCode::METHOD_NOT_ALLOWED, "metrics can only be read: GET /metrics\n");
    }

    match TextEncoder::new().encode_to_string(&registry.gather()) {
        Ok(text) => {
            let mut response = Response::new(Full::from(text));
            response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(TEXT_FORMAT));
            response
        }
        Err(error) => {
            tracing::error!(%error, "cannot encode the metrics");
            refuse(StatusCode::INTERNAL_SERVER_ERROR, "cannot encode the metrics; see the log for the reason\n")
        }
    }
}
