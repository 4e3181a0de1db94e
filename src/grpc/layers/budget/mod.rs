//! The layer that charges the bytes of each call to its connection's [`Budget`], and rejects requests that are too
//! large or too slow.

mod request;
mod response;

use std::convert::Infallible;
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
use crate::grpc::net::memory::{Budget, CancelGuard, Reservation};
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
        // Health checks are exempt from the limits.
        if kind.is_health() {
            return Ok(None);
        }

        let Some(callers) = &self.callers else { return Ok(None) };
        let caller = request.extensions().get::<Arc<Caller>>().map(|caller| &**caller);
        callers.try_begin_call(caller, peer.address, kind.is_endless()).map(Some)
    }
}

impl<S, B> Service<Request<Body>> for BudgetService<S>
where
    S: Service<Request<Body>, Response = Response<B>, Error = Infallible> + Clone + Send + 'static,
    S::Future: Send + 'static,
    B: HttpBody<Data = Bytes> + Send + 'static,
    B::Error: Into<StdError>,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<Result<Response<Body>, Infallible>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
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
) -> impl Future<Output = Result<Response<Body>, Infallible>>
where
    S: Service<Request<Body>, Response = Response<B>, Error = Infallible, Future: Send + 'static>,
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

        let permit = budget.begin_call(kind).await;
        // The body of an endless stream ends with this status when the connection begins to close.
        let to_status = move |()| closed_stream_status(kind, ticket);
        let end = kind.is_endless().then(|| Box::pin(closing.wait().map(to_status)) as BoxFuture<Status>);

        let (response, reserved) = match read_and_run(service, request, kind, &budget, call_guard.as_ref()).await {
            Ok(response) => response,
            Err(status) => return Ok(status::add_error_reason(status.into_http())),
        };

        // Only a stream keeps its permits. A list has reserved its memory by now, and if it kept them, a slow
        // reader would delay other lists.
        let permit = if kind.is_stream() { permit } else { None };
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

/// Reads the request within its limits and runs the call. Returns the response and the memory reserved for it.
///
/// This is not an `async fn`, whose future would hold a second copy of the arguments.
fn read_and_run<S, B>(
    mut service: S,
    request: Request<Body>,
    kind: Kind,
    budget: &Arc<Budget>,
    call_guard: Option<&CallGuard>,
) -> impl Future<Output = Result<(Response<Body>, Reservation), Status>>
where
    S: Service<Request<Body>, Response = Response<B>, Error = Infallible, Future: Send + 'static>,
    B: HttpBody<Data = Bytes, Error: Into<StdError>> + Send + 'static,
{
    // A reflection call may keep its request stream open, so `REQUEST_TIMEOUT` does not apply. The size limit applies
    // to the total of its messages.
    let has_timeout = kind != Kind::Reflection;

    async move {
        let (head, body) = request.into_parts();
        let mut body = RequestBody::wrap_with_limits(body, budget, has_timeout);
        if kind != Kind::Reflection {
            // Read the whole request first. Otherwise a slow client could make the service hold a decoded message,
            // which can be far larger than its bytes, or a permit that other clients share.
            let bytes = Full::<Bytes>::from(read_to_end(body).await?);
            if kind.has_large_response() {
                let request = Request::from_parts(head, bytes);
                return Box::pin(run_large_read(service, request, kind, budget, call_guard)).await;
            }
            body = Body::new(bytes);
        }
        Ok((run_call(kind, service.call(Request::from_parts(head, body))).await?, Reservation::default()))
    }
}

/// Runs a call. Quick reads run in their own task, so that they hold their database permits until the database is
/// done, even if the client cancels. Slower kinds of read are dropped when the client cancels, and the store then
/// cancels their SQL statements.
async fn run_call<B>(
    kind: Kind,
    call: impl Future<Output = Result<Response<B>, Infallible>> + Send + 'static,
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
    S: Service<Request<Body>, Response = Response<B>, Error = Infallible, Future: Send + 'static>,
    B: HttpBody<Data = Bytes, Error: Into<StdError>> + Send + 'static,
{
    let mut reserved = Reservation::default();
    loop {
        // A history reads only one hand, so it does not count as one of the caller's lists.
        let permit = match call_guard {
            Some(call_guard) if kind != Kind::History => Some(call_guard.acquire_list_permit(kind).await),
            _ => None,
        };
        let Ok(ready) = service.ready().await;
        // The call owns the permit, because it may keep running after the client cancels.
        let call = ready.call(request.clone().map(Body::new)).inspect(move |_| drop(permit));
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

        drop((message, reserved));
        reserved = budget.reserve(size).await;
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};
    use std::time::Duration;

    use tokio::time::timeout;
    use tower::service_fn;

    use super::request::REQUEST_TIMEOUT;
    use super::*;
    use crate::grpc::layers::limits::{Allowance, Allowances};

    const WAIT: Duration = Duration::from_millis(200);
    const LIST: &str = "/razz.dealer.v1.TableService/ListTables";

    fn empty_request(path: &str, peer: &Peer) -> Request<Body> {
        let mut request = Request::new(Body::empty());
        *request.uri_mut() = path.parse().expect("a path");
        request.extensions_mut().insert(peer.clone());
        request
    }

    /// If cancelled calls were not throttled, a client could start and cancel calls without limit.
    #[tokio::test]
    async fn cancelled_call_counts_against_read_rate_limit() {
        let peer = Peer::default();
        let silent = BudgetLayer::default().layer(service_fn(|_| pending::<Result<Response<Body>, Infallible>>()));
        assert!(silent.oneshot(empty_request("/any", &peer)).now_or_never().is_none());
        assert!(peer.budget.take_wasted_bytes() > 0);
        let quick =
            BudgetLayer::default().layer(service_fn(|_| ready(Ok::<_, Infallible>(Response::new(Body::empty())))));
        assert!(quick.oneshot(empty_request("/any", &peer)).now_or_never().is_some());
        assert_eq!(peer.budget.take_wasted_bytes(), 0);
    }

    /// With a limit of three, the first three list calls start and never finish, so the fourth has to wait.
    #[tokio::test(start_paused = true)]
    async fn concurrent_list_calls_are_limited_per_caller() {
        let all = Allowance { rate: 0, calls: 1_000, streams: 0 };
        let callers = Arc::new(CallerLimits::new(Allowances { player: all, platform: all, lists: 3 }));
        let (begun, mut lists) = tokio::sync::mpsc::unbounded_channel();
        let slow = service_fn(move |_| {
            begun.send(()).expect("the test listens");
            pending::<Result<Response<Body>, Infallible>>()
        });
        let service = BudgetLayer(Some(callers)).layer(slow);

        // Use a separate connection for each call, because each connection also limits its list calls.
        let call = || tokio::spawn(service.clone().oneshot(empty_request(LIST, &Peer::default())));
        let calls: Vec<_> = (0..4).map(|_| call()).collect();
        for _ in 0..3 {
            timeout(REQUEST_TIMEOUT, lists.recv()).await.expect("the list begins");
        }

        assert!(timeout(WAIT, lists.recv()).await.is_err(), "one list too many");

        // `ListTables` is a lobby call, so a cancelled call keeps its permit until the database is done.
        calls.iter().for_each(tokio::task::JoinHandle::abort);
        let _next = call();
        assert!(timeout(WAIT, lists.recv()).await.is_err(), "cancelled lists still count");
    }

    #[tokio::test]
    async fn finished_list_call_releases_its_permit() {
        let all = Allowance { rate: 0, calls: 1_000, streams: 0 };
        let callers = Arc::new(CallerLimits::new(Allowances { player: all, platform: all, lists: 1 }));
        let list = service_fn(|_| ready(Ok::<_, Infallible>(Response::new(Body::empty()))));
        let service = BudgetLayer(Some(Arc::clone(&callers))).layer(list);
        let _unread = service.oneshot(empty_request(LIST, &Peer::default())).await.expect("a response");
        assert!(
            callers
                .try_begin_call(None, None, false)
                .expect("a call")
                .acquire_list_permit(Kind::Lobby)
                .now_or_never()
                .is_some()
        );
    }
}
