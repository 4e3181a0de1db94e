//! Delays a call while the identity provider's keys are downloaded, so that even the first token signed with a new key
//! is accepted.

use std::sync::Arc;
use std::task::{Context, Poll};

use futures_util::future::Either;
use tonic::body::Body;
use tonic::codegen::Service;
use tonic::codegen::http::Request;
use tower::{Layer, ServiceExt};

use super::callers::Callers;
use crate::grpc::net::BoxFuture;

/// Waits for a key download if needed, but never rejects a call. Must be placed before `AccessLayer`.
#[derive(Clone)]
pub(in crate::grpc) struct KeyRefreshLayer(pub Arc<Callers>);

impl<S> Layer<S> for KeyRefreshLayer {
    type Service = KeyRefreshService<S>;

    fn layer(&self, inner: S) -> KeyRefreshService<S> {
        KeyRefreshService { inner, callers: Arc::clone(&self.0) }
    }
}

#[derive(Clone)]
pub(in crate::grpc) struct KeyRefreshService<S> {
    inner: S,
    callers: Arc<Callers>,
}

impl<S> Service<Request<Body>> for KeyRefreshService<S>
where
    S: Service<Request<Body>> + Clone + Send + 'static,
    S::Future: Send,
{
    type Response = S::Response;
    type Error = S::Error;
    type Future = Either<S::Future, BoxFuture<Result<S::Response, S::Error>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let Some(refreshed) = self.callers.refresh_keys_if_unknown(request.headers()) else {
            return Either::Left(self.inner.call(request));
        };
        let inner = self.inner.clone();
        Either::Right(Box::pin(async move {
            refreshed.await;
            inner.oneshot(request).await
        }))
    }
}
