//! Charges a response to its connection's budget until the client has read it.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures_util::FutureExt;
use http_body::{Body as HttpBody, Frame, SizeHint};
use tokio::sync::oneshot;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::Bytes;

use crate::grpc::layers::limits::CallGuard;
use crate::grpc::methods::Kind;
use crate::grpc::net::BoxFuture;
use crate::grpc::net::memory::{Budget, Permit, Reservation, SMALL_RESPONSE_BYTES};
use crate::grpc::net::ticket::StreamSlot;
use crate::grpc::status;

/// A response body whose bytes count against the budget until the client has read them.
pub(super) struct ResponseBody {
    pub body: Body,
    pub kind: Kind,
    pub budget: Arc<Budget>,
    pub permit: Permit,
    /// The memory that has been reserved for the next message.
    pub reserved: Reservation,
    /// Set while a large message is unread, and resolves when it has been read. Until then, the stream does not produce
    /// its next message.
    pub unread: Option<oneshot::Receiver<!>>,
    /// Set only for endless streams. Resolves to the stream's final status when the connection begins to close.
    pub end: Option<BoxFuture<Status>>,
    /// Count the call against the limits of its caller and of the connections.
    pub _guards: (Option<CallGuard>, Option<Arc<StreamSlot>>),
}

impl ResponseBody {
    fn end_with(&mut self, status: &Status) -> Frame<Bytes> {
        self.end = None;
        self.body = Body::empty();
        Frame::trailers(status::status_to_trailers(status))
    }

    fn charge_message(&mut self, message: Bytes) -> Frame<Bytes> {
        if message.len() <= SMALL_RESPONSE_BYTES {
            return Frame::data(self.budget.track_unread(message, self.permit.clone()));
        }
        let mut reserved = std::mem::take(&mut self.reserved);
        // A connection can have too many of these streams for each to hold a large message while it waits for memory.
        // The client loses nothing, because it can resume the stream.
        if self.kind == Kind::Watch && !self.budget.try_reserve(&mut reserved, message.len()) {
            return self.end_with(&status::no_room_for_message());
        }
        let (is_read, unread) = oneshot::channel();
        self.unread = self.kind.is_stream().then_some(unread);
        Frame::data(self.budget.track_unread(message, (self.permit.clone(), reserved, is_read)))
    }
}

impl HttpBody for ResponseBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        if let Some(unread) = &mut self.unread {
            _ = ready!(unread.poll_unpin(cx));
            self.unread = None;
        }
        let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(cx) else {
            let Some(end) = &mut self.end else { return Poll::Pending };
            let status = ready!(end.as_mut().poll(cx));
            return Poll::Ready(Some(Ok(self.end_with(&status))));
        };
        let Some(Ok(frame)) = frame else { return Poll::Ready(frame) };
        let frame = match frame.into_data() {
            Ok(message) => self.charge_message(message),
            Err(trailers) => trailers,
        };
        Poll::Ready(Some(Ok(frame)))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
