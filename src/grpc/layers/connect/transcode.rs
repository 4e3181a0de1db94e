//! Translates the messages of a Connect call to gRPC frames and back.

use std::convert::Infallible;
use std::future::ready;
use std::task::{Context, Poll};

use futures_util::FutureExt;
use futures_util::future::Either;
use http_body_util::{BodyExt, Full};
use prost_reflect::MethodDescriptor;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::codegen::{Bytes, Service};
use tonic::service::Routes;
use tower::ServiceExt;

use super::{Codec, json, read_response};
use crate::grpc::layers::budget::{MESSAGE_HEADER_BYTES, read_to_end};
use crate::grpc::net::BoxFuture;
use crate::grpc::status;

/// Transcodes the messages of Connect calls, and passes other calls through unchanged.
#[derive(Clone)]
pub(in crate::grpc) struct Transcode(pub Routes);

impl Service<Request<Body>> for Transcode {
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Either<<Routes as Service<Request<Body>>>::Future, BoxFuture<Result<Response<Body>, Infallible>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Service::<Request<Body>>::poll_ready(&mut self.0, context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let Some(&codec) = request.extensions().get::<Codec>() else { return Either::Left(self.0.call(request)) };
        let response = transcode(self.0.clone(), request, codec);
        Either::Right(response.map(|response| Ok(response.unwrap_or_else(Status::into_http))).boxed())
    }
}

async fn transcode(routes: Routes, request: Request<Body>, codec: Codec) -> Result<Response<Body>, Status> {
    let (head, body) = request.into_parts();
    let method = find_method(head.uri.path()).ok_or_else(status::no_such_method)?;
    let frame = match (codec, read_to_end(body).await?) {
        (Codec::Json, text) => to_grpc_frame(&json::to_proto(&method.input(), &text)?),
        (Codec::Proto, message) => to_grpc_frame(&message),
    };
    let Ok(response) = routes.oneshot(Request::from_parts(head, frame)).await;
    let message = read_response(response).await?.slice(MESSAGE_HEADER_BYTES..);
    let message = match codec {
        Codec::Json => json::from_proto(method.output(), message).map_err(|error| {
            tracing::error!(%error, method = method.full_name(), "a response cannot be written as JSON");
            status::internal_error()
        })?,
        Codec::Proto => message,
    };
    // The outer layers read the outcome from the trailers.
    let trailers = status::status_to_trailers(&Status::ok(""));
    Ok(Response::new(Body::new(Full::new(message).with_trailers(ready(Some(Ok(trailers)))))))
}

fn find_method(path: &str) -> Option<MethodDescriptor> {
    let (service, name) = path.strip_prefix('/')?.split_once('/')?;
    json::DESCRIPTORS.get_service_by_name(service)?.methods().find(|method| method.name() == name)
}

fn to_grpc_frame(message: &[u8]) -> Body {
    let length = u32::try_from(message.len()).unwrap_or(u32::MAX).to_be_bytes();
    Body::new(Full::<Bytes>::from([&[0][..], &length, message].concat()))
}
