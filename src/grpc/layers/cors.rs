//! CORS and origin checks for calls from web pages, which use gRPC-Web or JSON, possibly over HTTP/1.1.

mod text;

use std::future::ready;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::header::{HeaderName, ORIGIN};
use tonic::codegen::http::{HeaderValue, Method, Request, Response, StatusCode};
use tower::Layer;
use tower_http::cors::{AllowHeaders, AllowOrigin, CorsLayer};

pub(in crate::grpc) use self::text::TextModeService;
pub(super) use self::text::is_grpc_web;
use super::connect;
use super::observe::header_text;
use crate::grpc::status;
use crate::telemetry;

/// The headers that describe an error. A browser hides them from the page unless they are exposed.
const STATUS_HEADERS: [HeaderName; 4] = [
    HeaderName::from_static("grpc-status"),
    HeaderName::from_static("grpc-message"),
    HeaderName::from_static("grpc-status-details-bin"),
    HeaderName::from_static(status::REASON_HEADER),
];
/// How long a browser may cache a preflight response. Chromium caps this at two hours.
const MAX_AGE: Duration = Duration::from_hours(2);

/// Returns a CORS layer that lets pages from these origins make calls and read error details.
pub(in crate::grpc) fn build_cors_layer(origins: &[HeaderValue]) -> CorsLayer {
    CorsLayer::new()
        .allow_origin(AllowOrigin::list(origins.iter().cloned()))
        .allow_methods([Method::POST])
        .allow_headers(AllowHeaders::mirror_request())
        .expose_headers(STATUS_HEADERS)
        .max_age(MAX_AGE)
}

/// Rejects calls from web pages whose origin is not in the list. CORS alone is not enough, because a browser skips the
/// preflight request if the page's own host name resolves to this service.
#[derive(Clone)]
pub(in crate::grpc) struct OriginLayer(pub Arc<[HeaderValue]>);

impl<S> Layer<S> for OriginLayer {
    type Service = OriginService<S>;

    fn layer(&self, inner: S) -> Self::Service {
        OriginService { inner, allowed: Arc::clone(&self.0) }
    }
}

#[derive(Clone)]
pub(in crate::grpc) struct OriginService<S> {
    inner: S,
    allowed: Arc<[HeaderValue]>,
}

impl<S> Service<Request<Body>> for OriginService<S>
where
    S: Service<Request<Body>, Response = Response<Body>>,
    S::Error: Send + 'static,
    S::Future: Send + 'static,
{
    type Response = S::Response;
    type Error = S::Error;
    type Future = Pin<Box<dyn Future<Output = Result<S::Response, S::Error>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let Some(origin) = request.headers().get_all(ORIGIN).iter().find(|it| !self.allowed.contains(it)) else {
            return Box::pin(self.inner.call(request));
        };

        let message = "calls from this origin are not allowed: add the origin to --grpc-web-origin";
        let error = || {
            telemetry::describe_call(|call| call.origin = Some(header_text(origin)));
            status::not_allowed("WRONG_ORIGIN", message.to_owned())
        };
        Box::pin(ready(Ok(connect::reject_request(&request, StatusCode::FORBIDDEN, error))))
    }
}
