//! Answers `GET /healthz` and `GET /readyz`, for load balancers that only read an HTTP status. They report the same
//! liveness and readiness as `grpc.health.v1`.

use std::task::{Context, Poll};

use futures_util::FutureExt;
use futures_util::future::Either;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use tonic::codegen::http::{HeaderValue, Method, Request, Response, StatusCode};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_server::Health;
use tonic_health::server::{HealthReporter, HealthService};

use super::gate::{Closed, Gate};
use crate::grpc::net::BoxFuture;
use crate::grpc::net::peer::Peer;
use crate::network::loopback::is_local_request;
use crate::pb;

#[derive(Clone)]
pub(in crate::grpc) struct Probes<S> {
    pub inner: S,
    pub health: HealthReporter,
    pub gate: Gate,
    /// Whether the dealer rejects calls through a proxy. It is then not ready for a probe through one either.
    pub is_local_only: bool,
}

/// Returns the name of the service whose health the request asks for, or `None` if it is not a probe.
fn find_probed_service(request: &Request<Body>) -> Option<&'static str> {
    // Some balancers send `OPTIONS` by default.
    if !matches!(*request.method(), Method::GET | Method::HEAD | Method::OPTIONS) {
        return None;
    }
    match request.uri().path() {
        "/healthz" => Some(""),
        "/readyz" => Some(pb::dealer_service_server::SERVICE_NAME),
        _ => None,
    }
}

async fn is_serving(health: HealthReporter, service: &str) -> bool {
    let check = tonic::Request::new(HealthCheckRequest { service: service.to_owned() });
    let checked = HealthService::from_health_reporter(health).check(check).await;
    checked.is_ok_and(|checked| checked.get_ref().status() == ServingStatus::Serving)
}

fn build_response(is_serving: bool, closed: Option<Closed>, has_body: bool) -> Response<Body> {
    let (status, text) = match (is_serving, closed) {
        (true, _) => (StatusCode::OK, "SERVING\n".to_owned()),
        (false, None) => (StatusCode::SERVICE_UNAVAILABLE, "NOT_SERVING\n".to_owned()),
        (false, Some(closed)) => (StatusCode::SERVICE_UNAVAILABLE, format!("NOT_SERVING\n{closed}\n")),
    };

    let mut response = Response::new(if has_body { Body::new(text) } else { Body::empty() });
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/plain; charset=utf-8"));
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

impl<S> Service<Request<Body>> for Probes<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = !>,
{
    type Response = Response<Body>;
    type Error = !;
    type Future = Either<S::Future, BoxFuture<Result<Response<Body>, !>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), !>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let Some(service) = find_probed_service(&request) else { return Either::Left(self.inner.call(request)) };

        if let Some(Peer { ticket: Some(ticket), .. }) = request.extensions().get() {
            ticket.record_health_check();
        }

        let is_readiness = !service.is_empty();
        let is_rejected = is_readiness && self.is_local_only && !is_local_request(request.uri(), request.headers());
        let (health, has_body) = (self.health.clone(), request.method() != Method::HEAD);
        let closed = self.gate.why_closed().filter(|_| !is_rejected);
        let answer =
            async move { Ok(build_response(!is_rejected && is_serving(health, service).await, closed, has_body)) };
        Either::Right(answer.boxed())
    }
}
