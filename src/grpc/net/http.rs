//! Serves HTTP/2 and HTTP/1.1 connections, with settings that limit the resources one client can use.

use std::future::{pending, ready};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::{Either, select};
use futures_util::{FutureExt, TryFutureExt};
use http_body_util::BodyExt;
use hyper::header::TRANSFER_ENCODING;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::conn::auto;
use tokio::time::{sleep, timeout};
use tonic::body::Body;
use tonic::codegen::http::header::CONNECTION;
use tonic::codegen::http::{HeaderValue, Request, Response, Version};
use tonic::codegen::{Service, StdError};
use tower::ServiceExt;
use tower::util::BoxCloneSyncService;

use super::drain;
use super::memory::{Budget, MAX_CALLS, SEND_BUFFER_BYTES};
use super::peer::{CloseSignal, Peer};
use super::resets::MAX_ERROR_RESETS;
use super::socket::Connection;
use super::tasks::CallExecutor;
use super::ticket::Ticket;
use crate::telemetry::{PeerAddress, log_refused_request};

/// How often an idle client is pinged.
const PING_INTERVAL: Duration = Duration::from_secs(30);
/// How long a client has to respond to a ping before its connection is closed.
const PING_TIMEOUT: Duration = Duration::from_secs(10);
/// How long an HTTP/1.1 connection may be idle, including the time to send the next headers. It exceeds the 60 seconds
/// for which load balancers keep idle connections, so that they never send a request on one that is closing.
const IDLE_TIMEOUT: Duration = Duration::from_secs(75);
/// How long an HTTP/1.1 connection stays open after an eviction or the stop signal. A busy client makes another call in
/// this time, and learns from the response that it must reconnect.
const NOTICE_PERIOD: Duration = Duration::from_millis(500);
/// How long a closing connection may take to finish its last calls. Exports can take a long time.
const DRAIN_TIMEOUT: Duration = Duration::from_hours(1);
/// The maximum size of a request's headers, as HTTP/2 counts it. Other gRPC implementations use the same limit.
const MAX_HEADER_BYTES: u32 = 8 * 1024;
/// The maximum header size for web pages and for HTTP/1.1. It is larger because a browser sends the cookies of every
/// application on the same host.
const MAX_PAGE_HEADER_BYTES: u16 = 32 * 1024;
/// The number of calls that a client may cancel before the service has seen them. A client that exceeds this is
/// disconnected. A proxy can cancel all its new calls at once, and must not lose its other callers' streams for that.
const MAX_EARLY_CANCELS: usize = MAX_CALLS as usize;
/// A chunk of an HTTP/1.1 body counts as this many bytes against the client's sending rate, on top of its size. Each
/// chunk wakes the whole call, even if it has only one byte. For HTTP/2, `h2` itself limits tiny frames.
const CHUNK_COST_BYTES: usize = 512;

/// Serves HTTP connections. The service is boxed, so that the HTTP stack is not compiled again for each service type.
pub(in crate::grpc) struct Transport {
    max_http2_header_bytes: u32,
    service: BoxCloneSyncService<Request<Body>, Response<Body>, !>,
}

impl Transport {
    /// Creates a transport. `service` must count its responses in the peer's `Budget`, as `BudgetLayer` does.
    pub fn new<S>(service: S) -> Transport
    where
        S: Service<Request<Body>, Response = Response<Body>, Error = !> + Clone + Send + Sync + 'static,
        S::Future: Send,
    {
        Transport { max_http2_header_bytes: MAX_HEADER_BYTES, service: BoxCloneSyncService::new(service) }
    }

    /// Raises the header size limit to leave room for cookies.
    pub fn with_cookies(self) -> Transport {
        Transport { max_http2_header_bytes: MAX_PAGE_HEADER_BYTES.into(), ..self }
    }

    fn configure_http(&self, executor: CallExecutor) -> auto::Builder<CallExecutor> {
        let mut http = auto::Builder::new(executor);

        http.http1()
            .timer(TokioTimer::new())
            .header_read_timeout(IDLE_TIMEOUT)
            .max_buf_size(MAX_PAGE_HEADER_BYTES.into());
        http.http2()
            .timer(TokioTimer::new())
            .keep_alive_interval(PING_INTERVAL)
            .keep_alive_timeout(PING_TIMEOUT)
            .max_concurrent_streams(MAX_CALLS)
            .max_send_buf_size(SEND_BUFFER_BYTES)
            .max_header_list_size(self.max_http2_header_bytes)
            .max_local_error_reset_streams(MAX_ERROR_RESETS)
            .max_pending_accept_reset_streams(MAX_EARLY_CANCELS);
        http
    }

    /// Runs a call, and reads any part of its request that the service has left unread.
    fn run_call(&self, mut request: Request<Body>) -> impl Future<Output = Result<Response<Body>, !>> + use<> {
        let is_http1 = request.version() < Version::HTTP_2;
        let mut unread = drain::recover_if_unread(request.body_mut());

        self.service.clone().oneshot(request).and_then(move |response| match unread.try_recv() {
            Ok(body) => Either::Left(drain::drain_and_respond(body, is_http1, response).map(Ok).boxed()),
            Err(_) => Either::Right(ready(Ok(response))),
        })
    }

    /// Serves a connection until the client closes it. If `end` completes or the connection reaches `max_age` first,
    /// the client is told to reconnect, endless streams are ended, and the connection closes as soon as its calls have
    /// finished. The client is also told to reconnect if the connection is full or has had too many resets, but its
    /// streams then continue.
    ///
    /// HTTP/1.1 can tell the client only in a response, and many clients lose a call if a connection closes without
    /// notice. So an old HTTP/1.1 connection stays open until its next response or `IDLE_TIMEOUT`, and `max_age`
    /// applies to each of its streams instead.
    pub(super) async fn serve(
        &self,
        mut connection: Connection,
        mut peer: Peer,
        max_age: Option<Duration>,
        end: impl Future<Output = ()>,
    ) {
        let (close_sender, close_signal) = CloseSignal::new();
        peer.closing = close_signal;
        let address = peer.address_for_log();
        connection.resets.peer = address;

        // The socket updates these two flags as it reads from the client.
        let is_silent = Arc::clone(&connection.is_silent);
        let is_http1 = Arc::clone(&connection.is_http1);
        // Once this is set, HTTP/1.1 responses have the header `Connection: close`.
        let sends_notice = Arc::new(AtomicBool::new(false));
        let readers = Arc::clone(&connection.readers);

        let service = service_fn(|request: Request<hyper::body::Incoming>| {
            let mut request = charge_for_chunks(request.map(Body::new), &peer.budget);
            peer.budget.forwarded.record_call(request.headers());
            let call_peer = peer_for_call(&peer, request.version(), &is_silent, max_age);
            let close_notice = CloseNotice::for_http1_call(&call_peer, &sends_notice);
            request.extensions_mut().insert(call_peer);

            let readers = Arc::clone(&readers);
            self.run_call(request).map_ok(move |mut response| {
                if close_notice.is_some_and(CloseNotice::must_send) {
                    response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
                }
                response.map(|body| readers.track(body))
            })
        });

        let too_many_resets = pin!(connection.resets.wait_for_too_many(&peer.budget.forwarded));
        let full = pin!(peer.budget.wait_until_full());

        let executor = CallExecutor::default();
        let http = self.configure_http(executor.clone());
        let mut serving = pin!(http.serve_connection(TokioIo::new(connection), service));
        let end = pin!(end);
        let too_old = pin!(wait_for_max_age(max_age, &is_http1, &sends_notice, &peer.budget));
        let mut close_due = select(end, too_old);

        // Serve until `close_due` completes. Return if the connection ends first.
        tokio::select! {
            result = executor.run_connection(serving.as_mut()) => return log_if_failed(result, address),
            // The client counts as silent until it sends something, such as its reply to the GOAWAY's ping.
            _ = &mut close_due => is_silent.store(true, Ordering::Relaxed),
            _ = select(full, too_many_resets) => {
                // Send a GOAWAY, but keep serving the open streams. Only the first GOAWAY comes with a ping, so a
                // retired connection never counts as silent.
                serving.as_mut().graceful_shutdown();
                if let Either::Left((result, _)) = select(executor.run_connection(serving.as_mut()), close_due).await {
                    return log_if_failed(result, address);
                }
            }
        }

        // End the endless streams, and give an HTTP/1.1 client time to get the notice in a response.
        sends_notice.store(true, Ordering::Relaxed);
        close_sender.send_replace(true);
        if is_http1.load(Ordering::Relaxed)
            && let Ok(result) = timeout(NOTICE_PERIOD, executor.run_connection(serving.as_mut())).await
        {
            return log_if_failed(result, address);
        }

        // Accept no more calls, and let those in progress finish.
        serving.as_mut().graceful_shutdown();
        if let Ok(result) = timeout(DRAIN_TIMEOUT, executor.run_connection(serving)).await {
            log_if_failed(result, address);
        }
    }
}

fn log_if_failed(result: Result<(), StdError>, peer: Option<PeerAddress>) {
    let Err(error) = result else { return };
    if error.downcast_ref().is_some_and(hyper::Error::is_parse_too_large) {
        log_refused_request(peer, "its headers are too long, as with a large token or cookie");
    } else {
        tracing::debug!(error, "a connection failed");
    }
}

/// Completes when an HTTP/2 connection must close because of its age. For HTTP/1.1, only sets `sends_notice`.
async fn wait_for_max_age(
    max_age: Option<Duration>,
    is_http1: &AtomicBool,
    sends_notice: &AtomicBool,
    budget: &Budget,
) {
    let Some(age) = max_age else { return pending().await };
    sleep(age).await;
    if is_http1.load(Ordering::Relaxed) {
        sends_notice.store(true, Ordering::Relaxed);
        // Never complete: the next response closes the connection instead.
        pending::<()>().await;
    }
    // If the client is a proxy, send the GOAWAY in a pause between its calls.
    budget.forwarded.wait_for_pause().await;
}

/// Decides whether an HTTP/1.1 response must tell the client that its connection closes.
struct CloseNotice {
    is_requested: Arc<AtomicBool>,
    ticket: Option<Arc<Ticket>>,
}

impl CloseNotice {
    /// Returns `None` for a call over HTTP/2.
    fn for_http1_call(peer: &Peer, is_requested: &Arc<AtomicBool>) -> Option<CloseNotice> {
        peer.is_http1.then(|| CloseNotice { is_requested: Arc::clone(is_requested), ticket: peer.ticket.clone() })
    }

    fn must_send(self) -> bool {
        // Ask the ticket too, because a call can evict its own connection and respond before the transport notices.
        self.is_requested.load(Ordering::Relaxed) || self.ticket.is_some_and(|ticket| ticket.eviction_limit().is_some())
    }
}

/// Returns a call's copy of its connection's `Peer`, with the fields that depend on the HTTP version.
fn peer_for_call(peer: &Peer, version: Version, is_silent: &Arc<AtomicBool>, max_age: Option<Duration>) -> Peer {
    let mut peer = Peer { is_http1: version < Version::HTTP_2, ..peer.clone() };
    if !peer.is_http1 {
        peer.is_silent = Some(Arc::clone(is_silent));
    } else if let Some(age) = max_age {
        peer.closing.limit_age(age);
    }
    peer
}

fn charge_for_chunks(request: Request<Body>, budget: &Arc<Budget>) -> Request<Body> {
    if request.version() == Version::HTTP_2 || !request.headers().contains_key(TRANSFER_ENCODING) {
        return request;
    }

    let budget = Arc::clone(budget);
    request.map(|body| {
        Body::new(body.map_frame(move |chunk| {
            budget.charge_bytes(CHUNK_COST_BYTES);
            chunk
        }))
    })
}
