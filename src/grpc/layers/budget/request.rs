//! Limits the size of a request, and the time that it takes to arrive.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::BodyExt;
use tokio::time::{Sleep, sleep};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::Bytes;

use super::MESSAGE_HEADER_BYTES;
use crate::grpc::net::memory::{Budget, MAX_REQUEST_BYTES, SHORT_REQUEST_BYTES};
use crate::grpc::status;

/// How long a request may take to arrive.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// Reads a request body into one buffer. The frames are copied, because even a tiny frame keeps a whole transport
/// buffer alive.
pub(in crate::grpc::layers) async fn read_to_end(body: &mut Body) -> Result<Vec<u8>, Status> {
    // Check the declared length before reading, so that a client that waits for `100 Continue` never sends an oversized
    // body.
    if body.size_hint().lower() > (MESSAGE_HEADER_BYTES + MAX_REQUEST_BYTES) as u64 {
        return Err(status::request_too_long());
    }
    let mut bytes = Vec::new();
    while let Some(frame) = body.frame().await {
        bytes.extend_from_slice(&frame?.into_data().unwrap_or_default());
    }
    Ok(bytes)
}

/// A request body with a timeout and a size limit. Its bytes count against the budget until it is dropped.
pub(super) struct RequestBody {
    body: Body,
    budget: Arc<Budget>,
    bytes: usize,
    has_timeout: bool,
    /// The timeout, which starts the first time that the service has to wait for the client's data.
    timeout: Option<Pin<Box<Sleep>>>,
}

impl RequestBody {
    pub fn wrap_with_limits(body: Body, budget: &Arc<Budget>, has_timeout: bool) -> Body {
        Body::new(RequestBody { body, budget: Arc::clone(budget), bytes: 0, has_timeout, timeout: None })
    }

    fn count_bytes(&mut self, bytes: usize) -> Result<(), Status> {
        self.bytes += bytes;
        let has_room = self.budget.add_partial_request(bytes);
        if self.bytes > MESSAGE_HEADER_BYTES + MAX_REQUEST_BYTES {
            return Err(status::request_too_long());
        }
        // Accept short requests even if the budget is used up, because other clients may share this connection, for
        // example through a proxy.
        if has_room || self.bytes <= SHORT_REQUEST_BYTES { Ok(()) } else { Err(status::too_many_partial_requests()) }
    }
}

impl HttpBody for RequestBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        if let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(cx) {
            let Some(Ok(frame)) = frame else { return Poll::Ready(frame) };
            let counted = self.count_bytes(frame.data_ref().map_or(0, Bytes::len));
            return Poll::Ready(Some(counted.map(|()| frame)));
        }
        if !self.has_timeout {
            return Poll::Pending;
        }
        let timeout = self.timeout.get_or_insert_with(|| Box::pin(sleep(REQUEST_TIMEOUT)));
        ready!(timeout.as_mut().poll(cx));
        Poll::Ready(Some(Err(status::request_timed_out(REQUEST_TIMEOUT))))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

impl Drop for RequestBody {
    fn drop(&mut self) {
        self.budget.remove_partial_request(self.bytes);
    }
}
