//! Distinguishes gRPC, gRPC-Web and Connect by content type, and rejects everything else.
//!
//! The check is needed because tonic ignores the content type. Browsers let a page from any origin post `text/plain`, a
//! form or a body without a type, so such requests must never reach a service.

use std::future::ready;
use std::task::{Context, Poll};

use futures_util::future::Either;
use futures_util::{FutureExt, TryFutureExt};
use tonic::Code;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::header::{CONNECTION, CONTENT_TYPE};
use tonic::codegen::http::{HeaderValue, Method, Request, Response, StatusCode, Version};
use tower::{Layer, ServiceExt};

use super::catch_panic::CatchPanic;
use super::connect::{self, Codec, Format};
use super::cors::is_grpc_web;
use super::observe::header_text;
use crate::grpc::methods::Kind;
use crate::grpc::net::BoxFuture;
use crate::grpc::{json, methods, status};
use crate::telemetry;

const JSON_IS_OFF: &str = "this is a gRPC service: use a gRPC client over HTTP/2, or start the dealer with --http-json \
                           to accept JSON, or with --grpc-web-origin to accept gRPC-Web";
const GRPC_NEEDS_HTTP2: &str =
    "gRPC needs HTTP/2. gRPC-Web needs the option --grpc-web-origin, and messages in protobuf";
const NOT_A_POST: &str = "expected a POST to a path such as /razz.dealer.v1.ServerService/GetServerInfo";
const IS_STREAM: &str = "this call is a stream: expected the header Content-Type: application/json for server-sent \
                         events, or application/connect+json or application/connect+proto for a Connect stream";
const IS_BIDIRECTIONAL: &str = "reflection is a bidirectional stream: use gRPC, or a Connect stream over HTTP/2";
const IS_UNARY: &str =
    "this call is not a stream: expected the header Content-Type: application/json or application/proto";
const UNKNOWN_TYPE: &str =
    "expected the header Content-Type: application/json (curl --json sends it), or application/proto for protobuf";

/// The protocols that are accepted in addition to gRPC.
#[derive(Clone, Copy)]
pub(in crate::grpc) struct Protocols {
    pub web: bool,
    pub json: bool,
}

enum Route {
    Grpc,
    GrpcWeb,
    Connect(Format),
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
        let is_post = request.method() == Method::POST;

        if self.web && is_grpc_web(media_type) {
            return if is_post { Route::GrpcWeb } else { Route::Rejected(StatusCode::METHOD_NOT_ALLOWED, NOT_A_POST) };
        }
        if is_grpc && request.version() == Version::HTTP_2 {
            return Route::Grpc;
        }
        if is_grpc && (self.web || self.json) {
            return unsupported(GRPC_NEEDS_HTTP2);
        }
        if !self.json {
            return unsupported(JSON_IS_OFF);
        }
        if !is_post {
            return Route::Rejected(StatusCode::METHOD_NOT_ALLOWED, NOT_A_POST);
        }
        choose_connect_format(request.uri().path(), media_type).map_or_else(unsupported, Route::Connect)
    }
}

/// Returns the format of a Connect call, or the reason why the method at `path` does not accept the media type.
fn choose_connect_format(path: &str, media_type: &str) -> Result<Format, &'static str> {
    let kind = methods::lookup_method(path).kind;
    match Format::from_media_type(media_type.trim()) {
        Some(Format::Unary(_)) if kind == Kind::Reflection => Err(IS_BIDIRECTIONAL),
        Some(Format::Unary(Codec::Json)) if kind.is_stream() => Ok(Format::Events),
        Some(Format::Unary(_)) | None if kind.is_stream() => Err(IS_STREAM),
        Some(Format::Stream(_)) if !kind.is_stream() && json::find_method(path).is_some() => Err(IS_UNARY),
        Some(format) => Ok(format),
        None => Err(UNKNOWN_TYPE),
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
    S: Service<Request<Body>, Response = Response<Body>, Error = !> + Clone + Send + 'static,
    S::Future: Send,
{
    type Response = Response<Body>;
    type Error = !;
    type Future = Either<S::Future, BoxFuture<Result<Response<Body>, !>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), !>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        Either::Right(match self.protocols.choose_route(&request) {
            Route::GrpcWeb if methods::lookup_method(request.uri().path()).kind.is_stream() => {
                let is_http1 = request.version() < Version::HTTP_2;
                let unbuffered = self.inner.call(request).map_ok(move |mut response| {
                    connect::forbid_buffering(response.headers_mut());
                    if is_http1 {
                        // Free the slot as soon as the stream ends or is rejected.
                        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
                    }
                    response
                });
                unbuffered.boxed()
            }
            Route::Grpc | Route::GrpcWeb => return Either::Left(self.inner.call(request)),
            Route::Connect(format) => {
                // Turn a panic into a gRPC status here, so that it is translated like any other error.
                let inner = CatchPanic(self.inner.clone());
                connect::handle_connect_request(request, format, |request| inner.oneshot(request).boxed())
                    .map(Ok)
                    .boxed()
            }
            Route::Rejected(http, why) => {
                let error = || {
                    let content_type = request.headers().get(CONTENT_TYPE).map(header_text);
                    telemetry::describe_call(|call| call.content_type = content_type);
                    status::unreadable_request(Code::Unimplemented, why)
                };
                ready(Ok(connect::reject_request(&request, http, error))).boxed()
            }
        })
    }
}
