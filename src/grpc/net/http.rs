//! Serves HTTP/2 and HTTP/1.1 connections, with settings that limit the resources one client can use.

use std::convert::Infallible;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use tokio::time::timeout;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::{Request, Response, Version};
use tower::ServiceExt;
use tower::util::BoxCloneSyncService;

use super::memory::MAX_CALLS;
use super::peer::{CloseSignal, Peer};
use super::socket::Connection;

/// How often an idle client is pinged.
const PING_INTERVAL: Duration = Duration::from_secs(30);
/// How long a client has to respond to a ping before its connection is closed.
const PING_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a closing connection may take to finish its last calls. Exports can take a long time.
const DRAIN_TIMEOUT: Duration = Duration::from_hours(1);
/// The maximum size of a request's headers, as HTTP/2 counts it. Other gRPC implementations use the same limit.
const MAX_HEADER_BYTES: u32 = 8 * 1024;
/// The maximum header size for web pages and for HTTP/1.1. It is larger because a browser sends the cookies of every
/// application on the same host.
const MAX_PAGE_HEADER_BYTES: u16 = 32 * 1024;
/// The number of calls that a client may cancel before the service has seen them. A client that exceeds this is
/// disconnected.
const MAX_EARLY_CANCELS: usize = 20;

/// Serves HTTP connections. The service is boxed, so that the HTTP stack is not compiled again for each service type.
pub(in crate::grpc) struct Transport {
    http: auto::Builder<TokioExecutor>,
    service: BoxCloneSyncService<Request<Body>, Response<Body>, Infallible>,
}

impl Transport {
    /// Creates a transport. `service` must count its responses in the peer's `Budget`, as `BudgetLayer` does.
    pub fn new<S>(service: S) -> Transport
    where
        S: Service<Request<Body>, Response = Response<Body>, Error = Infallible> + Clone + Send + Sync + 'static,
        S::Future: Send,
    {
        let mut http = auto::Builder::new(TokioExecutor::new());

        // Setting a timer enables hyper's timeout for reading request headers.
        http.http1().timer(TokioTimer::new()).max_buf_size(MAX_PAGE_HEADER_BYTES.into());
        http.http2()
            .timer(TokioTimer::new())
            .keep_alive_interval(PING_INTERVAL)
            .keep_alive_timeout(PING_TIMEOUT)
            .max_concurrent_streams(MAX_CALLS)
            .max_header_list_size(MAX_HEADER_BYTES)
            .max_pending_accept_reset_streams(MAX_EARLY_CANCELS);
        Transport { http, service: BoxCloneSyncService::new(service) }
    }

    /// Raises the header size limit to leave room for cookies.
    pub fn with_cookies(mut self) -> Transport {
        self.http.http2().max_header_list_size(MAX_PAGE_HEADER_BYTES.into());
        self
    }

    /// Serves a connection until the client closes it. If `end` completes first, the client is told to reconnect,
    /// endless streams are ended, and the connection closes as soon as its calls have finished.
    pub(super) async fn serve(&self, connection: Connection, mut peer: Peer, end: impl Future<Output = ()>) {
        let (is_closing, closing) = CloseSignal::new();
        peer.closing = closing;
        let is_silent = Arc::clone(&connection.is_silent);
        let service = service_fn(|request: Request<hyper::body::Incoming>| {
            let mut request = request.map(Body::new);
            let is_silent = (request.version() == Version::HTTP_2).then(|| Arc::clone(&is_silent));
            request.extensions_mut().insert(Peer { is_silent, ..peer.clone() });
            self.service.clone().oneshot(request)
        });
        let mut serving = pin!(self.http.serve_connection(TokioIo::new(connection), service));
        let ended = tokio::select! {
            ended = &mut serving => ended,
            () = end => {
                serving.as_mut().graceful_shutdown();
                is_silent.store(true, Ordering::Relaxed);
                is_closing.send_replace(true);
                let Ok(ended) = timeout(DRAIN_TIMEOUT, serving).await else { return };
                ended
            }
        };
        if let Err(error) = ended {
            tracing::debug!(error, "a connection failed");
        }
    }
}
