//! Ends a call when its token or certificate is revoked, or when the token's key is removed from the key set. A stream
//! also ends when its token or certificate expires.

use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use http_body::{Body, Frame, SizeHint};
use pin_project_lite::pin_project;
use tokio::time::{sleep, timeout};
use tonic::Status;

use super::callers::CallPermit;
use crate::grpc::methods::Kind;
use crate::grpc::net::BoxFuture;
use crate::grpc::status;

/// How long a command may continue after its caller's credential is revoked or the token's key is removed, so that the
/// caller learns the outcome. For example, an operator who revokes their own tokens still gets the response. This
/// period plus the interval for polling revocations must stay below the documented limit of 3 seconds.
const GRACE_PERIOD: Duration = Duration::from_millis(1_500);

/// Resolves to the status that ends a call early, once the caller's credential is no longer valid.
pub(in crate::grpc) struct CredentialExpiry {
    status: BoxFuture<Status>,
    kind: Kind,
}

impl CredentialExpiry {
    pub(super) fn new(permit: CallPermit, kind: Kind) -> CredentialExpiry {
        // Only streams end when the token expires. Start the timer now, so that a slow client gains no extra time.
        let left = if kind.is_stream() { permit.expires_in } else { None };
        let withdrawn = async move {
            let why = permit.wait_until_invalid().await;
            if kind != Kind::Unary {
                return status::not_authenticated(why.api_cause(), why.to_string());
            }
            sleep(GRACE_PERIOD).await;
            status::command_interrupted(&why)
        };

        let status: BoxFuture<Status> = match left {
            Some(left) => {
                let timed = timeout(left, withdrawn);
                Box::pin(async { timed.await.unwrap_or_else(|_| status::token_expired()) })
            }
            None => Box::pin(withdrawn),
        };
        CredentialExpiry { status, kind }
    }

    pub fn poll(&mut self, cx: &mut Context<'_>) -> Poll<Status> {
        self.status.as_mut().poll(cx)
    }
}

pin_project! {
    /// A response body that ends early if its `CredentialExpiry` fires.
    #[derive(Default)]
    pub(in crate::grpc) struct ExpiringBody<B> {
        #[pin]
        inner: B,
        cutoff: Option<CredentialExpiry>,
        has_ended: bool,
    }
}

impl<B> ExpiringBody<B> {
    /// Wraps `inner`. Ignores `cutoff` unless the call is a stream, because a unary call has already run and its
    /// response must be sent.
    pub fn new(inner: B, cutoff: Option<CredentialExpiry>) -> ExpiringBody<B> {
        ExpiringBody { inner, cutoff: cutoff.filter(|cutoff| cutoff.kind.is_stream()), has_ended: false }
    }
}

impl<B: Body> Body for ExpiringBody<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let this = self.project();
        if *this.has_ended {
            return Poll::Ready(None);
        }
        let Some(Poll::Ready(status)) = this.cutoff.as_mut().map(|cutoff| cutoff.poll(cx)) else {
            return this.inner.poll_frame(cx);
        };
        *this.has_ended = true;
        Poll::Ready(Some(Ok(Frame::trailers(status::status_to_trailers(&status)))))
    }

    fn is_end_stream(&self) -> bool {
        self.has_ended || self.inner.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.inner.size_hint()
    }
}
