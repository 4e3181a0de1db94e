//! Answers `GET /healthz` and `GET /readyz`, for load balancers that only read an HTTP status. They report the same
//! liveness and readiness as `grpc.health.v1`.

use std::convert::Infallible;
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

use crate::grpc::net::BoxFuture;
use crate::grpc::net::peer::Peer;
use crate::pb;

#[derive(Clone)]
pub(in crate::grpc) struct Probes<S> {
    pub inner: S,
    pub health: HealthReporter,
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

async fn answer_probe(health: HealthReporter, service: &str, has_body: bool) -> Response<Body> {
    let check = tonic::Request::new(HealthCheckRequest { service: service.to_owned() });
    let (status, text) = match HealthService::from_health_reporter(health).check(check).await {
        Ok(checked) if checked.get_ref().status() == ServingStatus::Serving => (StatusCode::OK, "SERVING\n"),
        _ => (StatusCode::SERVICE_UNAVAILABLE, "NOT_SERVING\n"),
    };

    let mut response = Response::new(if has_body { Body::new(text.to_owned()) } else { Body::empty() });
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/plain; charset=utf-8"));
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

impl<S> Service<Request<Body>> for Probes<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Either<S::Future, BoxFuture<Result<Response<Body>, Infallible>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let Some(service) = find_probed_service(&request) else { return Either::Left(self.inner.call(request)) };

        if let Some(Peer { ticket: Some(ticket), .. }) = request.extensions().get() {
            ticket.record_health_check();
        }
        Either::Right(answer_probe(self.health.clone(), service, request.method() != Method::HEAD).map(Ok).boxed())
    }
}
