//! Counts, traces and logs calls, including those that fail or are cancelled.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use pin_project_lite::pin_project;
use tonic::codegen::http::header::HOST;
use tonic::codegen::http::{HeaderMap, HeaderValue, Request, Response};
use tonic::codegen::{Body, Service};
use tonic::{Code, Status};
use tower::Layer;

use super::deadline;
use crate::grpc::convert::parse_traceparent;
use crate::grpc::methods::{self, AllowedCallers, Kind};
use crate::grpc::net::peer::Peer;
use crate::telemetry::{Call, CallKind, Method, RpcSystem, describe_call};

/// Wraps a service in [`ObserveService`].
#[derive(Clone, Copy)]
pub(in crate::grpc) struct ObserveLayer;

impl<S> Layer<S> for ObserveLayer {
    type Service = ObserveService<S>;

    fn layer(&self, inner: S) -> ObserveService<S> {
        ObserveService(inner)
    }
}

/// A service whose calls are counted and traced.
#[derive(Clone)]
pub(in crate::grpc) struct ObserveService<S>(S);

impl<S, A, B> Service<Request<A>> for ObserveService<S>
where
    S: Service<Request<A>, Response = Response<B>>,
{
    type Response = Response<ObservedBody<B>>;
    type Error = S::Error;
    type Future = ObservedFuture<S::Future>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, request: Request<A>) -> ObservedFuture<S::Future> {
        let call = begin_call(&request);
        // The inner layers authenticate the caller here, before the first poll.
        let inner = run_in_call(call.as_ref(), || self.0.call(request));
        ObservedFuture { call, inner }
    }
}

fn run_in_call<T>(call: Option<&Call>, work: impl FnOnce() -> T) -> T {
    match call {
        Some(call) => call.enter(work),
        None => work(),
    }
}

const fn to_call_kind(kind: Kind) -> CallKind {
    match kind {
        Kind::Unary => CallKind::Command,
        // A renewal counts as a read, because it writes no record and comes every second.
        Kind::Read | Kind::History | Kind::Lobby | Kind::List | Kind::SlowReport | Kind::Books | Kind::Renewal => {
            CallKind::Read
        }
        Kind::Export | Kind::ReportStream => CallKind::FiniteStream,
        Kind::Watch | Kind::Reflection => CallKind::EndlessStream,
        Kind::Health | Kind::HealthWatch => CallKind::Probe,
    }
}

fn begin_call<B>(request: &Request<B>) -> Option<Call> {
    let headers = request.headers();
    let method = methods::lookup_method(request.uri().path());
    let kind = to_call_kind(method.kind);
    // Health checks and reflection are not traced.
    let is_traced = matches!(method.allowed, AllowedCallers::Roles(_));
    let is_known = method.name.is_some();
    let method = method.name.map_or(Method::OTHER, |name| Method { name, is_traced });
    let caller = parse_traceparent(headers);

    let mut call = Call::begin(method, caller.as_ref(), deadline::parse_timeout(headers))?;
    call.kind = kind;
    if !is_known {
        call.enter(|| describe_call(|call| call.path = Some(request.uri().path().to_owned())));
    }
    call.peer = request.extensions().get().and_then(Peer::address_for_log);
    let authority = || request.uri().authority().cloned().or_else(|| headers.get(HOST)?.as_bytes().try_into().ok());
    call.set_transport(request.extensions().get().copied().unwrap_or(RpcSystem::Grpc), authority);
    Some(call)
}

/// Counts and traces a call that is rejected before it reaches [`ObserveService`], and returns its error. The error is
/// created within the call, so that its reason is recorded.
pub(super) fn record_rejection<B>(request: &Request<B>, error: impl FnOnce() -> Status) -> Status {
    let Some(call) = begin_call(request) else { return error() };
    let error = call.enter(error);
    call.end(error.code().into());
    error
}

/// Returns a header's value for a log line.
pub(super) fn header_text(value: &HeaderValue) -> String {
    String::from_utf8_lossy(value.as_bytes()).into_owned()
}

/// Returns the gRPC status code in these headers or trailers, if any.
pub(super) fn grpc_status(headers: &HeaderMap) -> Option<Code> {
    headers.get("grpc-status").map(|status| Code::from_bytes(status.as_bytes()))
}

fn end_call(call: &mut Option<Call>, status: Code) {
    if let Some(call) = call.take() {
        call.end(status.into());
    }
}

pin_project! {
    /// The response future of `ObserveService`.
    pub(in crate::grpc) struct ObservedFuture<F> {
        call: Option<Call>,
        #[pin]
        inner: F,
    }
}

impl<F, B, E> Future for ObservedFuture<F>
where
    F: Future<Output = Result<Response<B>, E>>,
{
    type Output = Result<Response<ObservedBody<B>>, E>;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let this = self.project();
        let polled = run_in_call(this.call.as_ref(), || this.inner.poll(context));
        let response = ready!(polled).inspect_err(|_| end_call(this.call, Code::Unknown))?;
        // An error without a body has its status in the headers. Other responses have it in the trailers.
        if let Some(status) = grpc_status(response.headers()) {
            end_call(this.call, status);
        }
        if let Some(call) = this.call {
            call.begin_response();
        }
        let call = this.call.take();
        Poll::Ready(Ok(response.map(|inner| ObservedBody { call, inner })))
    }
}

pin_project! {
    /// A response body that records the call's status when the trailers are sent, or when the body ends or fails.
    pub(in crate::grpc) struct ObservedBody<B> {
        call: Option<Call>,
        #[pin]
        inner: B,
    }
}

impl<B: Body> Body for ObservedBody<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<http_body::Frame<B::Data>, B::Error>>> {
        let this = self.project();
        // Poll within the call's telemetry context, so that a failing stream can record the reason for its error.
        let frame = ready!(run_in_call(this.call.as_ref(), || this.inner.poll_frame(context)));

        match &frame {
            Some(Ok(frame)) => {
                if let Some(status) = frame.trailers_ref().and_then(grpc_status) {
                    end_call(this.call, status);
                }
            }
            Some(Err(_)) | None => end_call(this.call, Code::Unknown),
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.inner.is_end_stream()
    }

    fn size_hint(&self) -> http_body::SizeHint {
        self.inner.size_hint()
    }
}
