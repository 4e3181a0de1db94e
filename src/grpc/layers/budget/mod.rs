//! The layer that charges the bytes of each call to its connection's [`Budget`], and rejects requests that are too
//! large or too slow.

#[cfg(test)]
mod tests;

use std::mem;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::{FutureExt, stream};
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::{BodyExt, Full, StreamBody};
use tokio::sync::oneshot;
use tokio::time::{Sleep, sleep};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::codegen::{Bytes, Service, StdError};
use tower::{Layer, ServiceExt};

use super::deadline;
use super::limits::{CallGuard, CallerLimits, LimitExceeded};
use crate::dealer::run_to_completion;
use crate::grpc::methods::{self, Kind};
use crate::grpc::net::BoxFuture;
use crate::grpc::net::memory::{
    Budget, CancelGuard, MAX_REQUEST_BYTES, Permit, Reservation, SHORT_REQUEST_BYTES, SMALL_RESPONSE_BYTES,
};
use crate::grpc::net::peer::Peer;
use crate::grpc::net::ticket::{StreamSlot, Ticket};
use crate::grpc::status;
use crate::identity::Caller;

/// The length of the prefix that gRPC puts before each message.
pub(super) const MESSAGE_HEADER_BYTES: usize = 5;

/// Wraps a service in a [`BudgetService`]. If the [`CallerLimits`] are `None`, a caller can make any number of calls.
#[derive(Clone, Default)]
pub(in crate::grpc) struct BudgetLayer(pub Option<Arc<CallerLimits>>);

impl<S> Layer<S> for BudgetLayer {
    type Service = BudgetService<S>;
    fn layer(&self, inner: S) -> BudgetService<S> {
        BudgetService { inner, callers: self.0.clone() }
    }
}

#[derive(Clone)]
pub(in crate::grpc) struct BudgetService<S> {
    inner: S,
    callers: Option<Arc<CallerLimits>>,
}

impl<S> BudgetService<S> {
    /// Counts the call against its caller's limits.
    fn count_call<B>(&self, request: &Request<B>, peer: &Peer, kind: Kind) -> Result<Option<CallGuard>, LimitExceeded> {
        // Health checks and renewals of the lease are exempt from the limits.
        if kind.is_health() || kind == Kind::Renewal {
            return Ok(None);
        }

        let Some(callers) = &self.callers else { return Ok(None) };
        let caller = request.extensions().get::<Arc<Caller>>().map(|caller| &**caller);
        callers.try_begin_call(caller, peer.address, kind.is_endless()).map(Some)
    }
}

impl<S, B> Service<Request<Body>> for BudgetService<S>
where
    S: Service<Request<Body>, Response = Response<B>, Error = !> + Clone + Send + 'static,
    S::Future: Send + 'static,
    B: HttpBody<Data = Bytes> + Send + 'static,
    B::Error: Into<StdError>,
{
    type Response = Response<Body>;
    type Error = !;
    type Future = BoxFuture<Result<Response<Body>, !>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), !>> {
        self.inner.poll_ready(cx)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let peer: Peer = request.extensions().get().cloned().unwrap_or_default();
        let kind = methods::lookup_method(request.uri().path()).kind;
        let limit_check = self.count_call(&request, &peer, kind);

        // Use the service on which `poll_ready` was called, and leave the clone in its place.
        let clone = self.inner.clone();
        let inner = mem::replace(&mut self.inner, clone);

        let time_limit = deadline::parse_timeout(request.headers());
        let cancel_guard = CancelGuard::new(&peer.budget);
        let responding = respond(inner, request, peer, kind, limit_check);
        Box::pin(async move {
            // The deadline includes the wait for permits, so a call that has waited too long never starts.
            let response = deadline::with_timeout(time_limit, responding).await;
            cancel_guard.mark_completed();
            response.unwrap_or_else(|| Ok(status::deadline_exceeded().into_http()))
        })
    }
}

/// Waits for the call's permits and runs it, unless `limit_check` has failed. The call counts against the limits of its
/// caller and of the connections until the body of the response is dropped.
fn respond<S, B>(
    service: S,
    mut request: Request<Body>,
    peer: Peer,
    kind: Kind,
    limit_check: Result<Option<CallGuard>, LimitExceeded>,
) -> impl Future<Output = Result<Response<Body>, !>>
where
    S: Service<Request<Body>, Response = Response<B>, Error = !, Future: Send + 'static>,
    B: HttpBody<Data = Bytes, Error: Into<StdError>> + Send + 'static,
{
    let Peer { budget, closing, ticket, .. } = peer;
    let stream_slot = request.extensions_mut().remove::<Arc<StreamSlot>>();

    // Box the future, because each enclosing future would otherwise hold and move a copy of it.
    Box::pin(async move {
        let call_guard = match limit_check {
            Ok(guard) => guard,
            Err(LimitExceeded { what, limit, retry_after }) => {
                return Ok(status::rate_limited(what, limit, retry_after).into_http());
            }
        };

        // The body of an endless stream ends with this status when the connection begins to close.
        let to_status = move |()| closed_stream_status(kind, ticket);
        let end = kind.is_endless().then(|| Box::pin(closing.wait().map(to_status)) as BoxFuture<Status>);

        let outcome = read_and_run(service, request, kind, &budget, call_guard.as_ref()).await;
        let (response, permit, reserved) = match outcome {
            Ok(response) => response,
            Err(status) => return Ok(status::add_error_reason(status.into_http())),
        };

        Ok(response.map(|body| {
            let guards = (call_guard, stream_slot);
            Body::new(ResponseBody { body, kind, budget, permit, reserved, unread: None, end, _guards: guards })
        }))
    })
}

/// Returns the final status of an endless stream whose connection is closing.
fn closed_stream_status(kind: Kind, ticket: Option<Arc<Ticket>>) -> Status {
    // A health stream has already reported the shutdown in a message, so it ends with `OK`.
    if kind.is_health() { Status::ok("") } else { status::stream_closed(ticket.and_then(|it| it.eviction_limit())) }
}

/// Reads the request within its limits and runs the call. Returns the response, with the permit of a stream or the
/// memory that is reserved for a large read.
///
/// This is not an `async fn`, whose future would hold a second copy of the arguments.
fn read_and_run<S, B>(
    mut service: S,
    request: Request<Body>,
    kind: Kind,
    budget: &Arc<Budget>,
    call_guard: Option<&CallGuard>,
) -> impl Future<Output = Result<(Response<Body>, Permit, Reservation), Status>>
where
    S: Service<Request<Body>, Response = Response<B>, Error = !, Future: Send + 'static>,
    B: HttpBody<Data = Bytes, Error: Into<StdError>> + Send + 'static,
{
    // A reflection call may keep its request stream open, so `REQUEST_TIMEOUT` does not apply. The size limit applies
    // to the total of its messages.
    let has_timeout = kind != Kind::Reflection;

    async move {
        let (head, body) = request.into_parts();
        let mut body = RequestBody::wrap_with_limits(body, budget, has_timeout);
        let permit;
        if kind == Kind::Reflection {
            permit = budget.begin_call(kind).await;
        } else {
            // Read the whole request first. Otherwise a slow client could make the service hold a decoded message,
            // which can be far larger than its bytes, or a permit that other clients share.
            let bytes = Full::<Bytes>::from(read_to_end(&mut body).await?);

            // While the call waits for permits, `body` keeps these bytes charged to the budget.
            if kind.has_large_response() {
                let request = Request::from_parts(head, bytes);
                let (response, reserved) = Box::pin(run_large_read(service, request, kind, budget, call_guard)).await?;
                return Ok((response, None, reserved));
            }
            permit = budget.begin_call(kind).await;
            body = Body::new(bytes);
        }

        Ok((run_call(kind, service.call(Request::from_parts(head, body))).await?, permit, Reservation::default()))
    }
}

/// Runs a call. Quick reads run in their own task, so that they hold their database permits until the database is
/// done, even if the client cancels. Slower kinds of read are dropped when the client cancels, and the store then
/// cancels their SQL statements.
async fn run_call<B>(
    kind: Kind,
    call: impl Future<Output = Result<Response<B>, !>> + Send + 'static,
) -> Result<Response<Body>, Status>
where
    B: HttpBody<Data = Bytes, Error: Into<StdError>> + Send + 'static,
{
    let Ok(response) = match kind {
        Kind::Read | Kind::History | Kind::Lobby => {
            run_to_completion(async move { Ok(call.await) }).await.map_err(|_| status::internal_error())?
        }
        _ => call.await,
    };
    Ok(response.map(Body::new))
}

/// Runs a read whose response can be large, and reserves the connection's memory for that response.
///
/// The size is known only afterwards. If the response does not fit, it is discarded, and the read runs again once the
/// client has read enough of its other responses. So a call holds no response while it waits.
async fn run_large_read<S, B>(
    mut service: S,
    request: Request<Full<Bytes>>,
    kind: Kind,
    budget: &Budget,
    call_guard: Option<&CallGuard>,
) -> Result<(Response<Body>, Reservation), Status>
where
    S: Service<Request<Body>, Response = Response<B>, Error = !, Future: Send + 'static>,
    B: HttpBody<Data = Bytes, Error: Into<StdError>> + Send + 'static,
{
    let mut reserved = Reservation::default();
    // A history reads only one hand, so it does not count as one of the caller's lists. It can therefore keep its
    // permit while it waits for memory, so that further histories are not read only to be discarded.
    let is_list = kind != Kind::History;
    let _history_permit = if is_list { None } else { budget.begin_call(kind).await };

    loop {
        let caller_permit = match call_guard {
            Some(call_guard) if is_list => Some(call_guard.acquire_list_permit(kind).await),
            _ => None,
        };
        let connection_permit = if is_list { budget.begin_call(kind).await } else { None };

        let Ok(ready) = service.ready().await;
        // The call owns its caller's permit, because it may keep running after the client cancels.
        let call = ready.call(request.clone().map(Body::new)).inspect(move |_| drop(caller_permit));
        let (head, body) = run_call(kind, call).await?.into_parts();

        let body = body.collect().await?;
        let Some(trailers) = body.trailers().cloned() else {
            // An error has its status in the headers, and no body.
            return Ok((Response::from_parts(head, Body::empty()), Reservation::default()));
        };

        let message = body.to_bytes();
        let size = message.len();
        if budget.try_reserve(&mut reserved, size) {
            let frames = [Frame::data(message), Frame::trailers(trailers)].map(Ok::<_, Status>);
            return Ok((Response::from_parts(head, Body::new(StreamBody::new(stream::iter(frames)))), reserved));
        }

        drop((message, reserved, connection_permit));
        reserved = budget.reserve(size).await;
    }
}

/// How long a request may take to arrive.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Reads a request body into one buffer. The frames are copied, because even a tiny frame keeps a whole transport
/// buffer alive.
pub(super) async fn read_to_end(body: &mut Body) -> Result<Vec<u8>, Status> {
    // Check the declared length before reading, so that a client that waits for `100 Continue` never sends an oversized
    // body.
    if body.size_hint().lower() > (MESSAGE_HEADER_BYTES + MAX_REQUEST_BYTES) as u64 {
        return Err(status::request_too_long());
    }
    let mut bytes = Vec::new();
    while let Some(frame) = body.frame().await {
        bytes.extend_from_slice(&frame?.into_data().unwrap_or_default());
    }
    Ok(bytes)
}

/// A request body with a timeout and a size limit. Its bytes count against the budget until it is dropped.
struct RequestBody {
    body: Body,
    budget: Arc<Budget>,
    bytes: usize,
    has_timeout: bool,
    /// The timeout, which starts the first time that the service has to wait for the client's data.
    timeout: Option<Pin<Box<Sleep>>>,
}

impl RequestBody {
    fn wrap_with_limits(body: Body, budget: &Arc<Budget>, has_timeout: bool) -> Body {
        Body::new(RequestBody { body, budget: Arc::clone(budget), bytes: 0, has_timeout, timeout: None })
    }

    fn count_bytes(&mut self, bytes: usize) -> Result<(), Status> {
        self.bytes += bytes;
        let has_room = self.budget.add_partial_request(bytes);
        if self.bytes > MESSAGE_HEADER_BYTES + MAX_REQUEST_BYTES {
            return Err(status::request_too_long());
        }
        // Accept short requests even if the budget is used up, because other clients may share this connection, for
        // example through a proxy.
        if has_room || self.bytes <= SHORT_REQUEST_BYTES { Ok(()) } else { Err(status::too_many_partial_requests()) }
    }
}

impl HttpBody for RequestBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        if let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(cx) {
            let Some(Ok(frame)) = frame else { return Poll::Ready(frame) };
            let counted = self.count_bytes(frame.data_ref().map_or(0, Bytes::len));
            return Poll::Ready(Some(counted.map(|()| frame)));
        }
        if !self.has_timeout {
            return Poll::Pending;
        }
        let timeout = self.timeout.get_or_insert_with(|| Box::pin(sleep(REQUEST_TIMEOUT)));
        ready!(timeout.as_mut().poll(cx));
        Poll::Ready(Some(Err(status::request_timed_out(REQUEST_TIMEOUT))))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl Drop for RequestBody {
    fn drop(&mut self) {
        self.budget.remove_partial_request(self.bytes);
    }
}

/// A response body whose bytes count against the budget until the client has read them.
struct ResponseBody {
    pub body: Body,
    pub kind: Kind,
    pub budget: Arc<Budget>,
    pub permit: Permit,
    /// The memory that has been reserved for the next message.
    pub reserved: Reservation,
    /// Set while a large message is unread, and resolves when it has been read. Until then, the stream does not produce
    /// its next message.
    pub unread: Option<oneshot::Receiver<!>>,
    /// Set only for endless streams. Resolves to the stream's final status when the connection begins to close.
    pub end: Option<BoxFuture<Status>>,
    /// Count the call against the limits of its caller and of the connections.
    pub _guards: (Option<CallGuard>, Option<Arc<StreamSlot>>),
}

impl ResponseBody {
    fn end_with(&mut self, status: &Status) -> Frame<Bytes> {
        self.end = None;
        self.body = Body::empty();
        Frame::trailers(status::status_to_trailers(status))
    }

    fn charge_message(&mut self, message: Bytes) -> Frame<Bytes> {
        if message.len() <= SMALL_RESPONSE_BYTES {
            return Frame::data(self.budget.track_unread(message, self.permit.clone()));
        }
        let mut reserved = std::mem::take(&mut self.reserved);
        // A connection can have too many of these streams for each to hold a large message while it waits for memory.
        // The client loses nothing, because it can resume the stream.
        if self.kind == Kind::Watch && !self.budget.try_reserve(&mut reserved, message.len()) {
            return self.end_with(&status::no_room_for_message());
        }
        let (is_read, unread) = oneshot::channel();
        self.unread = self.kind.is_stream().then_some(unread);
        Frame::data(self.budget.track_unread(message, (self.permit.clone(), reserved, is_read)))
    }
}

impl HttpBody for ResponseBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        if let Some(unread) = &mut self.unread {
            _ = ready!(unread.poll_unpin(cx));
            self.unread = None;
        }
        let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(cx) else {
            let Some(end) = &mut self.end else { return Poll::Pending };
            let status = ready!(end.as_mut().poll(cx));
            return Poll::Ready(Some(Ok(self.end_with(&status))));
        };
        let Some(Ok(frame)) = frame else { return Poll::Ready(frame) };
        let frame = match frame.into_data() {
            Ok(message) => self.charge_message(message),
            Err(trailers) => trailers,
        };
        Poll::Ready(Some(Ok(frame)))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
