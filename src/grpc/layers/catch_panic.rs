//! Turns a panic in a call into an `INTERNAL` status. Other calls continue, even on the same connection.

use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::FutureExt;
use futures_util::future::Map;
use http_body::{Body as HttpBody, Frame, SizeHint};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::codegen::{Bytes, Service};
use tower::ServiceExt;
use tower::util::Oneshot;

use crate::grpc::status;
use crate::world::panics::{self, CatchFuture};

/// Catches panics in a service and in its response bodies.
#[derive(Clone)]
pub(in crate::grpc) struct CatchPanic<S>(pub S);

type CallResult<E> = Result<Response<Body>, E>;

impl<S> Service<Request<Body>> for CatchPanic<S>
where
    S: Service<Request<Body>, Response = Response<Body>> + Clone,
{
    type Response = Response<Body>;
    type Error = S::Error;
    type Future = Map<CatchFuture<Oneshot<S, Request<Body>>>, fn(Option<CallResult<S::Error>>) -> CallResult<S::Error>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        panics::catch_panics(self.0.clone().oneshot(request)).map(|result| match result {
            Some(result) => Ok(result?.map(|body| Body::new(CatchPanicBody(body)))),
            None => Ok(status::internal_error().into_http()),
        })
    }
}

struct CatchPanicBody(Body);

impl HttpBody for CatchPanicBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        panics::run_catching_panics(|| Pin::new(&mut self.0).poll_frame(cx)).unwrap_or_else(|| {
            self.0 = Body::empty();
            Poll::Ready(Some(Ok(Frame::trailers(status::status_to_trailers(&status::internal_error())))))
        })
    }

    fn is_end_stream(&self) -> bool {
        self.0.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.0.size_hint()
    }
}

#[cfg(test)]
mod tests {

    use futures_util::stream::poll_fn;
    use http_body_util::{BodyExt, StreamBody};
    use tower::service_fn;

    use super::*;

    #[tokio::test]
    async fn panic_is_reported_as_an_internal_error() {
        let service = CatchPanic(service_fn(|request: Request<Body>| async move {
            assert!(request.uri() == "/stream", "a planted panic");
            let frames = poll_fn(|_| -> Poll<Option<Result<Frame<Bytes>, Status>>> { panic!("a planted panic") });
            Ok::<_, !>(Response::new(Body::new(StreamBody::new(frames))))
        }));

        for path in ["/unary", "/stream"] {
            let request = Request::post(path).body(Body::empty()).expect("a request");
            let (head, body) = service.clone().oneshot(request).await.expect("a response").into_parts();
            let body = body.collect().await.expect("a body");

            let status = &body.trailers().unwrap_or(&head.headers)["grpc-status"];
            assert_eq!(tonic::Code::from_bytes(status.as_bytes()), tonic::Code::Internal, "{path}");
        }
    }
}
