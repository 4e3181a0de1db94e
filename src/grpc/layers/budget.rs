//! The layer that charges the bytes of each call to its connection's [`Budget`], and rejects requests that are too
//! large or too slow.

use std::mem;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::FutureExt;
use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::{BodyExt, Full};
use tokio::time::{Sleep, sleep};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::codegen::{Bytes, Service, StdError};
use tower::Layer;

use super::deadline;
use super::limits::{CallGuard, CallerLimits, LimitExceeded};
use crate::dealer::to_the_end;
use crate::grpc::methods::{self, Kind};
use crate::grpc::net::BoxFuture;
use crate::grpc::net::memory::{Budget, CancelGuard, MAX_REQUEST_BYTES, Permit, SHORT_REQUEST_BYTES, TooManyStreams};
use crate::grpc::net::peer::Peer;
use crate::grpc::status;
use crate::identity::Caller;

/// How long a request may take to arrive.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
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
        let callers = self.callers.as_ref().filter(|_| !kind.is_health());
        let caller = request.extensions().get::<Arc<Caller>>().map(|caller| &**caller);
        callers.map(|callers| callers.try_begin_call(caller, peer.address, kind.is_endless())).transpose()
    }
}

impl<S, B> Service<Request<Body>> for BudgetService<S>
where
    S: Service<Request<Body>, Response = Response<B>> + Clone + Send + 'static,
    S::Future: Send + 'static,
    S::Error: Send,
    B: HttpBody<Data = Bytes> + Send + 'static,
    B::Error: Into<StdError>,
{
    type Response = Response<Body>;
    type Error = S::Error;
    type Future = Pin<Box<dyn Future<Output = Result<Response<Body>, S::Error>> + Send>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(cx)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let peer: Peer = request.extensions().get().cloned().unwrap_or_default();
        let kind = methods::lookup_method(request.uri().path()).kind;
        let counted = self.count_call(&request, &peer, kind);
        // Use the service on which `poll_ready` was called, and leave the clone in its place.
        let clone = self.inner.clone();
        let mut inner = mem::replace(&mut self.inner, clone);
        let Peer { budget, closing, ticket, .. } = peer;
        let time = deadline::parse_timeout(request.headers());
        let call = CancelGuard::new(&budget);
        let respond = async move {
            let counted = match counted {
                Ok(counted) => counted,
                Err(LimitExceeded { what, limit, retry_after }) => {
                    return Ok(status::rate_limited(what, limit, retry_after).into_http());
                }
            };
            let permit = match budget.begin_call(kind).await {
                Ok(permit) => permit,
                Err(TooManyStreams(limit)) => return Ok(status::too_many_streams(limit).into_http()),
            };
            let final_status = move |()| {
                // A health stream has already reported the shutdown in a message, so it ends with `OK`.
                if kind.is_health() {
                    Status::ok("")
                } else {
                    status::stream_closed(ticket.and_then(|it| it.eviction_limit()))
                }
            };
            let end = kind.is_endless().then(|| Box::pin(closing.wait().map(final_status)) as BoxFuture<Status>);
            // A reflection call may keep its request stream open, so `REQUEST_TIMEOUT` does not apply. The size limit
            // applies to the total of its messages.
            let request = request.map(|body| RequestBody::wrap_with_limits(body, &budget, kind != Kind::Reflection));
            let response = match (kind, &counted) {
                (Kind::Lobby | Kind::List | Kind::SlowReport, Some(counted)) => {
                    // Read the request before taking a permit. Otherwise a slow client could block other clients that
                    // share its caller name or address.
                    let request = match buffer_request(request).await {
                        Ok(request) => request,
                        Err(status) => return Ok(status::add_error_reason(status.into_http())),
                    };
                    let permit = counted.acquire_list_permit(kind).await;
                    run_call(kind, inner.call(request).inspect(move |_| drop(permit))).await
                }
                _ => run_call(kind, inner.call(request)).await,
            };
            let Some(response) = response.transpose()? else {
                return Ok(status::internal_error().into_http());
            };
            let respond = |body| ResponseBody { body: Body::new(body), budget, permit, end, _counted: counted };
            Ok(response.map(|body| Body::new(respond(body))))
        };
        // Box the future, because each enclosing future would otherwise hold and move a copy of it.
        let respond = Box::pin(respond);
        Box::pin(async move {
            // The deadline includes the wait for permits, so a call that has waited too long never starts.
            let response = deadline::with_timeout(time, respond).await;
            call.mark_completed();
            response.unwrap_or_else(|| Ok(status::deadline_exceeded().into_http()))
        })
    }
}

/// Runs a call, and returns `None` if its task panics. `Read` and `Lobby` calls run in their own task, so that they
/// hold their permits until the database is done, even if the client cancels. Slower kinds of read are dropped when the
/// client cancels, and the store then cancels their SQL statements.
async fn run_call<T: Send + 'static>(kind: Kind, call: impl Future<Output = T> + Send + 'static) -> Option<T> {
    match kind {
        Kind::Read | Kind::Lobby => to_the_end(async move { Ok(call.await) }).await.ok(),
        _ => Some(call.await),
    }
}

/// Buffers the whole request body.
async fn buffer_request(request: Request<Body>) -> Result<Request<Body>, Status> {
    let (head, body) = request.into_parts();
    Ok(Request::from_parts(head, Body::new(Full::<Bytes>::from(read_to_end(body).await?))))
}

/// Reads a request body into one buffer. The frames are copied, because even a tiny frame keeps a whole transport
/// buffer alive.
pub(super) async fn read_to_end(mut body: Body) -> Result<Vec<u8>, Status> {
    // Check the declared length before reading, so that a client that waits for `100 Continue` never sends an oversized
    // body.
    if body.size_hint().lower() > (MESSAGE_HEADER_BYTES + MAX_REQUEST_BYTES) as u64 {
        return Err(request_too_long_error());
    }
    let mut bytes = Vec::new();
    while let Some(frame) = body.frame().await {
        bytes.extend_from_slice(&frame?.into_data().unwrap_or_default());
    }
    Ok(bytes)
}

/// Returns the error for an oversized request. [`status::add_error_reason`] later adds the size limit to the error.
fn request_too_long_error() -> Status {
    Status::out_of_range("the request is too long")
}

/// A request body with a timeout and a size limit.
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
            return Err(request_too_long_error());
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
    body: Body,
    budget: Arc<Budget>,
    permit: Permit,
    /// Set only for endless streams. Resolves to the stream's final status when the connection begins to close.
    end: Option<BoxFuture<Status>>,
    _counted: Option<CallGuard>,
}

impl HttpBody for ResponseBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(cx) else {
            let Some(end) = &mut self.end else { return Poll::Pending };
            let trailers = status::status_to_trailers(&ready!(end.as_mut().poll(cx)));
            (self.end, self.body) = (None, Body::empty());
            return Poll::Ready(Some(Ok(Frame::trailers(trailers))));
        };
        let counted = |frame: Frame<Bytes>| frame.map_data(|data| self.budget.track_unread(data, self.permit.clone()));
        Poll::Ready(frame.map(|frame| frame.map(counted)))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::future::{pending, ready};

    use tokio::time::timeout;
    use tower::{ServiceExt, service_fn};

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
