//! Distinguishes gRPC, gRPC-Web and Connect by content type, and rejects everything else.
//!
//! The check is needed because tonic ignores the content type. Browsers let a page from any origin post `text/plain`, a
//! form or a body without a type, so such requests must never reach a service.

use std::convert::Infallible;
use std::task::{Context, Poll};

use futures_util::FutureExt;
use futures_util::future::Either;
use tonic::Code;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::header::CONTENT_TYPE;
use tonic::codegen::http::{Method, Request, Response, StatusCode, Version};
use tower::{Layer, ServiceExt};

use super::catch_panic::CatchPanic;
use super::connect::{self, Codec};
use crate::grpc::net::BoxFuture;
use crate::grpc::{methods, status};

const JSON_IS_OFF: &str = "this is a gRPC service: use a gRPC client over HTTP/2, or start the dealer with --http-json \
                           to accept JSON, or with --grpc-web-origin to accept gRPC-Web";
const GRPC_NEEDS_HTTP2: &str = "gRPC needs HTTP/2, and gRPC-Web needs the option --grpc-web-origin";
const NOT_A_POST: &str = "expected a POST to a path such as /razz.dealer.v1.ServerService/GetServerInfo";
const NOT_UNARY: &str = "only unary calls work as JSON: for a stream, use gRPC or gRPC-Web, or receive webhooks";
const UNKNOWN_TYPE: &str =
    "expected the header Content-Type: application/json (curl --json sends it), application/proto or application/grpc";

/// The protocols that are accepted in addition to gRPC.
#[derive(Clone, Copy)]
pub(in crate::grpc) struct Protocols {
    pub web: bool,
    pub json: bool,
}

enum Route {
    /// gRPC or gRPC-Web.
    Grpc,
    Connect(Codec),
    Rejected(StatusCode, &'static str),
}

impl Protocols {
    fn choose_route(self, request: &Request<Body>) -> Route {
        let unsupported = |why| Route::Rejected(StatusCode::UNSUPPORTED_MEDIA_TYPE, why);
        let header = request.headers().get(CONTENT_TYPE).and_then(|value| value.to_str().ok());
        // Reject a header that lists several content types, because a browser might go by a type other than the first.
        let media_type =
            header.filter(|list| !list.contains(',')).and_then(|text| text.split(';').next()).unwrap_or("");
        let is_grpc =
            media_type.get(..connect::GRPC.len()).is_some_and(|text| text.eq_ignore_ascii_case(connect::GRPC));
        if is_grpc && (self.web || request.version() == Version::HTTP_2) {
            Route::Grpc
        } else if !self.json {
            unsupported(JSON_IS_OFF)
        } else if is_grpc {
            unsupported(GRPC_NEEDS_HTTP2)
        } else if request.method() != Method::POST {
            Route::Rejected(StatusCode::METHOD_NOT_ALLOWED, NOT_A_POST)
        } else if methods::lookup_method(request.uri().path()).kind.is_stream() {
            unsupported(NOT_UNARY)
        } else {
            Codec::from_media_type(media_type.trim()).map_or(unsupported(UNKNOWN_TYPE), Route::Connect)
        }
    }
}

impl<S> Layer<S> for Protocols {
    type Service = ProtocolService<S>;

    fn layer(&self, inner: S) -> ProtocolService<S> {
        ProtocolService { inner, protocols: *self }
    }
}

#[derive(Clone)]
pub(in crate::grpc) struct ProtocolService<S> {
    inner: S,
    protocols: Protocols,
}

impl<S> Service<Request<Body>> for ProtocolService<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = Infallible> + Clone + Send + 'static,
    S::Future: Send,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Either<S::Future, BoxFuture<Result<Response<Body>, Infallible>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        Either::Right(match self.protocols.choose_route(&request) {
            Route::Grpc => return Either::Left(self.inner.call(request)),
            Route::Connect(codec) => {
                // Turn a panic into a gRPC status here, so that it is translated like any other error.
                let inner = CatchPanic(self.inner.clone());
                connect::handle_connect_request(request, codec, |request| inner.oneshot(request).boxed())
                    .map(Ok)
                    .boxed()
            }
            Route::Rejected(http, why) => {
                connect::reject_request(request, http, status::unreadable_request(Code::Unimplemented, why))
                    .map(Ok)
                    .boxed()
            }
        })
    }
}
