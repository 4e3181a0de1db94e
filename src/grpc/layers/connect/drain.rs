//! Reads the rest of a request before its error is sent, so that the client sees the error.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt;
use parking_lot::Mutex;
use tonic::body::Body;
use tonic::codegen::Bytes;
use tonic::codegen::http::header::CONNECTION;
use tonic::codegen::http::{HeaderValue, Request, Response, Version};
use tonic::{Code, Status};

use crate::grpc::net::memory::{Budget, MAX_REQUEST_BYTES};
use crate::grpc::net::peer::Peer;
use crate::grpc::status;

/// How long to wait for the rest of the request before sending an error.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);
/// How long an HTTP/2 stream stays open after an error if its request has not been read in full. The delay is needed
/// because curl 7 drops a response that is immediately followed by a stream reset.
const LINGER: Duration = Duration::from_secs(2);

/// The state needed to send an error after the request has been passed to the inner service.
pub(super) struct ErrorResponder {
    body: SharedBody,
    pub budget: Arc<Budget>,
}

impl ErrorResponder {
    pub fn from_request(request: &mut Request<Body>) -> ErrorResponder {
        let body = Arc::new(Mutex::new(std::mem::take(request.body_mut())));
        let body = SharedBody { body, is_http2: request.version() == Version::HTTP_2 };
        *request.body_mut() = Body::new(body.clone());
        let budget = request.extensions().get::<Peer>().map(|peer| Arc::clone(&peer.budget)).unwrap_or_default();
        ErrorResponder { body, budget }
    }

    /// Reads the rest of the request, up to the size limit, and then returns `response`. If the request were
    /// left unread, HTTP/1.1 would close the connection and HTTP/2 would reset the stream. Some clients would report
    /// that instead of the error.
    pub async fn respond(mut self, mut response: Response<Body>) -> Response<Body> {
        let is_drained = tokio::time::timeout(DRAIN_TIMEOUT, self.body.drain()).await.unwrap_or(false);
        if !is_drained && self.body.is_http2 {
            tokio::spawn(tokio::time::timeout(LINGER, async move { while self.body.frame().await.is_some() {} }));
        } else if !is_drained {
            response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }
}

#[derive(Clone)]
struct SharedBody {
    body: Arc<Mutex<Body>>,
    is_http2: bool,
}

impl SharedBody {
    /// Discards the rest of the body, and returns whether it ended within the size limit.
    async fn drain(&mut self) -> bool {
        let mut bytes = 0;
        while self.size_hint().lower().saturating_add(bytes) <= MAX_REQUEST_BYTES as u64 {
            match self.frame().await {
                Some(Ok(frame)) => bytes += frame.data_ref().map_or(0, Bytes::len) as u64,
                end => return end.is_none(),
            }
        }
        false
    }
}

impl HttpBody for SharedBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let mut body = self.body.lock();
        let is_complete = match ready!(Pin::new(&mut *body).poll_frame(cx)) {
            Some(Ok(frame)) => return Poll::Ready(Some(Ok(frame))),
            Some(Err(_)) => false,
            // Check that the body is complete. hyper can report a stream reset as a normal end, and a truncated
            // protobuf message may still decode without an error.
            None => !self.is_http2 || body.is_end_stream(),
        };
        *body = Body::empty();
        if is_complete {
            return Poll::Ready(None);
        }
        let error = status::unreadable_request(Code::InvalidArgument, "the body is incomplete, or not valid HTTP");
        Poll::Ready(Some(Err(error)))
    }

    fn size_hint(&self) -> SizeHint {
        self.body.lock().size_hint()
    }
}
