//! Ends a stream when the token of its caller expires.

use std::pin::Pin;
use std::task::{Context, Poll};

use http_body::{Body, Frame, SizeHint};
use pin_project_lite::pin_project;
use tokio::time::Sleep;
use tonic::codegen::http::HeaderMap;

use crate::grpc::status;

pin_project! {
    /// The body of an answer. It may have an end before its own.
    pub(in crate::grpc) struct Expiring<B> {
        #[pin]
        inner: B,
        // It runs from the beginning of the call on. A client that is slow gets no more time.
        #[pin]
        timer: Option<Sleep>,
        has_ended: bool,
    }
}

impl<B> Expiring<B> {
    /// The answer ends with the timer, if there is one.
    pub const fn new(inner: B, timer: Option<Sleep>) -> Expiring<B> {
        Expiring { inner, timer, has_ended: false }
    }
}

impl<B: Body> Body for Expiring<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let this = self.project();
        if *this.has_ended {
            return Poll::Ready(None);
        }
        if this.timer.as_pin_mut().is_none_or(|timer| timer.poll(cx).is_pending()) {
            return this.inner.poll_frame(cx);
        }
        *this.has_ended = true;
        let mut trailers = HeaderMap::new();
        // The status is made here, and has only valid headers.
        let _ = status::token_expired().add_header(&mut trailers);
        Poll::Ready(Some(Ok(Frame::trailers(trailers))))
    }

    fn is_end_stream(&self) -> bool {
        self.has_ended || self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}
