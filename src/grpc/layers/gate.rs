//! Keeps calls from a dealer that is still starting, or is held. Health checks always pass.
//!
//! The gate comes before authentication, because such a dealer does not know which tokens are revoked.

use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::future::Either;
use tokio::sync::watch;
use tokio::time::timeout;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::{Request, Response};
use tower::ServiceExt;

use crate::grpc::net::BoxFuture;
use crate::grpc::{methods, status};

/// How long a call waits for a dealer that is starting.
const MAX_WAIT: Duration = Duration::from_secs(5);

/// Why a server passes no calls to its dealer.
#[derive(Clone, Debug, thiserror::Error)]
pub(in crate::grpc) enum Closed {
    #[error("the dealer is starting, and has not yet loaded its state from the database")]
    Starting,
    #[error("the dealer was stopped before it had started")]
    NeverStarted,
    /// The text says why, and what to run.
    #[error("{0}")]
    Held(String),
}

impl Closed {
    pub fn status(&self) -> Status {
        match self {
            Closed::Starting | Closed::NeverStarted => status::not_started(self.to_string()),
            Closed::Held(why) => status::room_held(why.clone()),
        }
    }
}

/// Whether a server passes calls to its dealer. Clones share their state.
#[derive(Clone)]
pub(in crate::grpc) struct Gate(Arc<watch::Sender<Option<Closed>>>);

impl Gate {
    pub fn starting() -> Gate {
        Gate(Arc::new(watch::Sender::new(Some(Closed::Starting))))
    }

    pub fn open(&self) {
        self.0.send_replace(None);
    }

    pub fn close(&self, why: Closed) {
        self.0.send_replace(Some(why));
    }

    /// Refuses the calls that wait for the start, so that they do not delay a shutdown.
    pub fn give_up_start(&self) {
        self.0.send_if_modified(|closed| {
            matches!(closed, Some(Closed::Starting)) && closed.replace(Closed::NeverStarted).is_some()
        });
    }

    pub fn why_closed(&self) -> Option<Closed> {
        self.0.borrow().clone()
    }

    /// Waits while the dealer is starting, but no longer than `limit`.
    pub async fn wait_for_start(&self, limit: Duration) {
        _ = timeout(limit, self.0.subscribe().wait_for(|closed| !matches!(closed, Some(Closed::Starting)))).await;
    }

    /// Returns why the gate is closed, as soon as it is.
    pub async fn wait_until_closed(self) -> Closed {
        let mut changes = self.0.subscribe();
        loop {
            if let Some(closed) = self.why_closed() {
                return closed;
            }
            // This cannot fail, because `self` has the sender.
            _ = changes.changed().await;
        }
    }
}

#[derive(Clone)]
pub(in crate::grpc) struct Gated<S> {
    pub inner: S,
    pub gate: Gate,
}

impl<S, B> Service<Request<Body>> for Gated<S>
where
    S: Service<Request<Body>, Response = Response<B>, Error = !, Future: Send> + Clone + Send + 'static,
    B: Default,
{
    type Response = Response<B>;
    type Error = !;
    type Future = Either<S::Future, BoxFuture<Result<Response<B>, !>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), !>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        if self.gate.why_closed().is_none() || methods::lookup_method(request.uri().path()).kind.is_health() {
            return Either::Left(self.inner.call(request));
        }

        let Gated { inner, gate } = self.clone();
        Either::Right(Box::pin(async move {
            gate.wait_for_start(MAX_WAIT).await;
            match gate.why_closed() {
                None => inner.oneshot(request).await,
                Some(closed) => Ok(closed.status().into_http()),
            }
        }))
    }
}
