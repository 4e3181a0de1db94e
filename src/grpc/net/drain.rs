//! Reads the rest of a request that the service has answered early, usually with a rejection.
//!
//! If the request were left unread, HTTP/1.1 would close the connection and HTTP/2 would reset the stream. Some clients
//! would report that instead of the response, and a connection survives only a limited number of resets.

use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt;
use tokio::sync::oneshot;
use tokio::time::timeout;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::Bytes;
use tonic::codegen::http::header::CONNECTION;
use tonic::codegen::http::{HeaderValue, Response};

use super::memory::MAX_REQUEST_BYTES;
use super::tasks;

/// How long a response waits for the rest of its request.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);
/// How long an HTTP/2 stream stays open after the response if its request has not been read in full. The delay is
/// needed because curl 7 drops a response that is immediately followed by a stream reset.
const LINGER: Duration = Duration::from_secs(2);

/// Returns a receiver that gets the rest of `body` if the service drops it before its end.
pub(super) fn recover_if_unread(body: &mut Body) -> oneshot::Receiver<Body> {
    let (sender, unread) = oneshot::channel();
    *body = Body::new(RecoverableBody { body: std::mem::take(body), sender: Some(sender) });
    unread
}

/// Discards the rest of a request, within the limits on time and size, and then returns `response`.
pub(super) async fn drain_and_respond(
    mut unread: Body,
    is_http1: bool,
    mut response: Response<Body>,
) -> Response<Body> {
    if timeout(DRAIN_TIMEOUT, discard_within_limit(&mut unread)).await == Ok(true) {
        return response;
    }

    if is_http1 {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    } else {
        tokio::spawn(timeout(LINGER, async move { while let Some(Ok(_)) = unread.frame().await {} }));
        // When curl 7 sees the headers of an error, it ends its upload short of the declared length. `h2` then resets
        // the stream, and discards any part of the response that it has not sent.
        tasks::send_headers_with_body().await;
    }
    response
}

/// Returns whether the body ended within the size limit.
async fn discard_within_limit(body: &mut Body) -> bool {
    let mut bytes = 0;
    while body.size_hint().lower().saturating_add(bytes) <= MAX_REQUEST_BYTES as u64 {
        match body.frame().await {
            Some(Ok(frame)) => bytes += frame.data_ref().map_or(0, Bytes::len) as u64,
            end => return end.is_none(),
        }
    }
    false
}

struct RecoverableBody {
    body: Body,
    /// `None` once the body has ended or failed.
    sender: Option<oneshot::Sender<Body>>,
}

impl HttpBody for RecoverableBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(cx));
        if !matches!(frame, Some(Ok(_))) {
            self.sender = None;
        }
        Poll::Ready(frame)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl Drop for RecoverableBody {
    fn drop(&mut self) {
        if let Some(sender) = self.sender.take()
            && !self.body.is_end_stream()
        {
            // This fails if the call is cancelled or its response has begun.
            _ = sender.send(std::mem::take(&mut self.body));
        }
    }
}
