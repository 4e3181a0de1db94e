//! The innermost part of the server. It answers health checks from the beginning, and passes all other calls to the
//! dealer's services, which exist only once the dealer has started. It ends their streams when the dealer is held.

use std::future::ready;
use std::pin::Pin;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};

use futures_util::{FutureExt, TryFutureExt};
use http_body::{Body as HttpBody, Frame};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::{Request, Response};
use tonic::codegen::{Bytes, Service};
use tonic::metadata::{MetadataMap, MetadataValue};
use tower::util::BoxCloneSyncService;

use super::confirm::EndedByOutage;
use super::gate::{Closed, Gate};
use super::observe::grpc_status;
use crate::grpc::net::BoxFuture;
use crate::grpc::{methods, status};

/// The header in which a health check says why the dealer passes no calls. `razz-dealer health` prints it.
const NOT_READY_HEADER: &str = "razz-not-ready-bin";

/// Routes with their layers. Like all of tonic's services, they are always ready for a call.
pub(in crate::grpc) type Services = BoxCloneSyncService<Request<Body>, Response<Body>, !>;

#[derive(Clone)]
pub(in crate::grpc) struct LateServices(Arc<Shared>);

struct Shared {
    gate: Gate,
    health: Services,
    api: OnceLock<Services>,
}

impl LateServices {
    pub fn new(gate: Gate, health: Services) -> LateServices {
        LateServices(Arc::new(Shared { gate, health, api: OnceLock::new() }))
    }

    /// Sets the dealer's services. Only the first call has any effect.
    pub fn bind(&self, api: Services) {
        _ = self.0.api.set(api);
    }
}

impl Service<Request<Body>> for LateServices {
    type Response = Response<Body>;
    type Error = !;
    type Future = BoxFuture<Result<Response<Body>, !>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), !>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        let Shared { gate, health, api } = &*self.0;
        let kind = methods::lookup_method(request.uri().path()).kind;
        if kind.is_health() {
            let closed = gate.why_closed();
            return health.clone().call(request).map_ok(|response| explain_health(response, closed)).boxed();
        }

        // The gate opens only after `bind`.
        let Some(api) = api.get() else { return ready(Ok(Closed::Starting.status().into_http())).boxed() };
        if !kind.is_stream() {
            return api.clone().call(request);
        }

        let ended = request.extensions_mut().get_or_insert_default::<EndedByOutage>().clone();
        let closed = Some(gate.clone().wait_until_closed().boxed());
        let end_when_closed = |response: Response<Body>| match grpc_status(response.headers()) {
            Some(_) => response,
            None => response.map(|body| Body::new(UntilClosed { body, closed, ended })),
        };
        api.clone().call(request).map_ok(end_when_closed).boxed()
    }
}

fn explain_health(mut response: Response<Body>, closed: Option<Closed>) -> Response<Body> {
    if let Some(closed) = closed {
        let mut metadata = MetadataMap::new();
        metadata.insert_bin(NOT_READY_HEADER, MetadataValue::from_bytes(closed.to_string().as_bytes()));
        response.headers_mut().extend(metadata.into_headers());
    }
    response
}

/// The body of a stream that ends when the gate closes.
struct UntilClosed {
    body: Body,
    /// `None` once the gate has ended the stream.
    closed: Option<BoxFuture<Closed>>,
    ended: EndedByOutage,
}

impl HttpBody for UntilClosed {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let Some(closed) = &mut self.closed else { return Poll::Ready(None) };
        let Poll::Ready(closed) = closed.poll_unpin(context) else {
            return Pin::new(&mut self.body).poll_frame(context);
        };

        self.closed = None;
        self.ended.set();
        Poll::Ready(Some(Ok(Frame::trailers(status::status_to_trailers(&closed.status())))))
    }

    fn is_end_stream(&self) -> bool {
        self.closed.is_none() || self.body.is_end_stream()
    }
}
