//! Detects a request that was cut short. A unary Connect message has no length prefix, and a truncated protobuf message
//! may still decode without an error.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use http_body::{Body as HttpBody, Frame, SizeHint};
use tonic::body::Body;
use tonic::codegen::Bytes;
use tonic::codegen::http::{Request, Version};
use tonic::{Code, Status};

use crate::grpc::status;

/// Makes the body of `request` end with an error unless it is complete.
pub(super) fn require_complete_body(request: &mut Request<Body>) {
    let is_http2 = request.version() == Version::HTTP_2;
    *request.body_mut() = Body::new(CompleteBody { body: std::mem::take(request.body_mut()), is_http2 });
}

struct CompleteBody {
    body: Body,
    is_http2: bool,
}

impl HttpBody for CompleteBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let is_complete = match ready!(Pin::new(&mut self.body).poll_frame(cx)) {
            Some(Ok(frame)) => return Poll::Ready(Some(Ok(frame))),
            Some(Err(_)) => false,
            // hyper can report a stream reset as a normal end.
            None => !self.is_http2 || self.body.is_end_stream(),
        };

        self.body = Body::empty();
        if is_complete {
            return Poll::Ready(None);
        }
        let error = status::unreadable_request(Code::InvalidArgument, "the body is incomplete, or not valid HTTP");
        Poll::Ready(Some(Err(error)))
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
