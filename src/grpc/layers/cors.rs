//! gRPC-Web: calls from pages in browsers. Browsers also use HTTP/1.1.

use std::future::ready;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::header::{ACCEPT, CONTENT_TYPE, HeaderName, ORIGIN};
use tonic::codegen::http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode};
use tower::Layer;
use tower_http::cors::{AllowHeaders, AllowOrigin, CorsLayer};

/// An error without a body has its status in these headers. Without permission, a browser hides them from the page.
const STATUS_HEADERS: [HeaderName; 3] = [
    HeaderName::from_static("grpc-status"),
    HeaderName::from_static("grpc-message"),
    HeaderName::from_static("grpc-status-details-bin"),
];
/// How long a browser remembers the permission. Chromium caps it at two hours.
const MAX_AGE: Duration = Duration::from_hours(2);

/// Tells browsers that pages of these origins may call, and may read the details of errors.
pub(in crate::grpc) fn layer(origins: &[HeaderValue]) -> CorsLayer {
    CorsLayer::new()
        .allow_origin(AllowOrigin::list(origins.iter().cloned()))
        .allow_methods([Method::POST])
        .allow_headers(AllowHeaders::mirror_request())
        .expose_headers(STATUS_HEADERS)
        .max_age(MAX_AGE)
}

/// Refuses calls from pages of other origins. A browser would send them without asking if the page's own host name
/// led to this service.
#[derive(Clone)]
pub(in crate::grpc) struct OriginLayer(pub Arc<[HeaderValue]>);

impl<S> Layer<S> for OriginLayer {
    type Service = OriginService<S>;

    fn layer(&self, inner: S) -> OriginService<S> {
        OriginService { inner, allowed: Arc::clone(&self.0) }
    }
}

#[derive(Clone)]
pub(in crate::grpc) struct OriginService<S> {
    inner: S,
    allowed: Arc<[HeaderValue]>,
}

impl<S> OriginService<S> {
    fn refusal(&self, headers: &HeaderMap) -> Option<StatusCode> {
        if headers.get_all(ORIGIN).iter().any(|origin| !self.allowed.contains(origin)) {
            return Some(StatusCode::FORBIDDEN);
        }
        // In text form, each answer is copied. The budget of the connection would not count the copy.
        let is_text = |value: &HeaderValue| value.as_bytes().starts_with(b"application/grpc-web-text");
        let is_text = [CONTENT_TYPE, ACCEPT].iter().filter_map(|name| headers.get(name)).any(is_text);
        is_text.then_some(StatusCode::UNSUPPORTED_MEDIA_TYPE)
    }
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
        let Some(status) = self.refusal(request.headers()) else {
            return Box::pin(self.inner.call(request));
        };
        let mut response = Response::new(Body::empty());
        *response.status_mut() = status;
        Box::pin(ready(Ok(response)))
    }
}
