//! The layer that charges the bytes of each call to its connection's [`Budget`], and rejects requests that are too
//! large or too slow.

mod request;
mod response;

use std::mem;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures_util::{FutureExt, stream};
use http_body::{Body as HttpBody, Frame};
use http_body_util::{BodyExt, Full, StreamBody};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::codegen::{Bytes, Service, StdError};
use tower::{Layer, ServiceExt};

use self::request::RequestBody;
pub(super) use self::request::read_to_end;
use self::response::ResponseBody;
use super::deadline;
use super::limits::{CallGuard, CallerLimits, LimitExceeded};
use crate::dealer::run_to_completion;
use crate::grpc::methods::{self, Kind};
use crate::grpc::net::BoxFuture;
use crate::grpc::net::memory::{Budget, CancelGuard, Permit, Reservation};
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

#[cfg(test)]
mod tests;
