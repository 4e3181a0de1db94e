//! Serves pages to browsers over the dealer's transport, with the same TLS, timeouts and connection limits.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::body::{Body, Bytes};
use http_body::{Body as HttpBody, Frame, SizeHint};
use hyper::header::{CONNECTION, CONTENT_TYPE, HeaderValue};
use hyper::{Request, Response, StatusCode};
use tokio::net::TcpListener;

use super::net::BoxFuture;
use super::net::admission::Limits;
use super::net::http::Transport;
use super::net::listener::{self, ConnectionLimits};
use super::net::memory::Budget;
use super::net::peer::Peer;
use super::net::ticket::StreamSlot;
use super::net::tls::{Tls, TlsFiles};
use crate::world::panics;

/// The function that turns each HTTP request to a `PageServer` into a response.
type PageHandler = Arc<dyn Fn(Request<Body>) -> BoxFuture<Response<Body>> + Send + Sync>;

/// A listener that serves web pages to browsers, optionally over TLS.
pub(crate) struct PageServer {
    listener: TcpListener,
    max_connections: u32,
    tls: Option<Tls>,
}

impl PageServer {
    pub const fn new(listener: TcpListener, max_connections: u32) -> PageServer {
        PageServer { listener, max_connections, tls: None }
    }

    /// Loads the TLS files, if any. The site then accepts only TLS connections.
    pub fn with_tls(self, files: Option<TlsFiles>) -> anyhow::Result<PageServer> {
        Ok(PageServer { tls: files.map(Tls::load).transpose()?, ..self })
    }

    /// Serves pages until `stop` completes, then closes the event streams and finishes the other responses.
    pub async fn serve(self, pages: PageHandler, stop: BoxFuture<()>) {
        let service = tower::service_fn(move |request: Request<tonic::body::Body>| {
            let response = handle_request(Arc::clone(&pages), request.map(Body::new));
            async move { Ok::<_, !>(response.await.map(tonic::body::Body::new)) }
        });
        // There is no per-address limit, because all visitors may share one proxy. If the site is full, the address
        // with the most connections gives one up.
        let counts = Limits { total: self.max_connections, per_address: u32::MAX, per_player: u32::MAX };
        let limits = ConnectionLimits { counts, max_age: None };
        listener::serve(self.listener, limits, self.tls, Transport::new(service).with_cookies(), stop).await;
    }
}

async fn handle_request(pages: PageHandler, mut request: Request<Body>) -> Response<Body> {
    let peer = request.extensions_mut().remove::<Peer>().unwrap_or_default();
    if peer.admit(None, false).is_err() {
        return too_many_visitors(&peer);
    }

    if let Some(address) = peer.address_for_log() {
        request.extensions_mut().insert(address);
    }
    let Some(response) = panics::catch_panics(async move { pages(request).await }).await else {
        return error_response(
            StatusCode::INTERNAL_SERVER_ERROR,
            "Internal error. See the server's log for details.\n",
        );
    };

    let kind = response.headers().get(CONTENT_TYPE);
    let is_endless = kind.is_some_and(|kind| kind.as_bytes().starts_with(b"text/event-stream"));
    let Ok(slot) = peer.admit(None, is_endless) else { return too_many_visitors(&peer) };
    let end = is_endless.then(|| -> BoxFuture<()> { Box::pin(peer.closing.wait()) });
    response.map(|body| Body::new(PageBody { body, budget: peer.budget, end, _slot: slot }))
}

fn too_many_visitors(peer: &Peer) -> Response<Body> {
    let mut response =
        error_response(StatusCode::SERVICE_UNAVAILABLE, "There are too many visitors. Try again later.\n");
    if peer.is_http1 {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

fn error_response(status: StatusCode, text: &'static str) -> Response<Body> {
    let mut response = Response::new(Body::from(text));
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/plain; charset=utf-8"));
    response
}

/// Wraps a response body, so that its unread bytes are counted and a panic fails only this response.
struct PageBody {
    body: Body,
    budget: Arc<Budget>,
    /// A future that ends the body when the connection begins to close. It is set only for event streams, which the
    /// browser resumes. A download must not end this way, because the truncated file would look complete.
    end: Option<BoxFuture<()>>,
    _slot: Option<StreamSlot>,
}

impl HttpBody for PageBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        if self.end.take_if(|end| end.as_mut().poll(cx).is_ready()).is_some() {
            self.body = Body::empty();
        }
        let Some(polled) = panics::run_catching_panics(|| Pin::new(&mut self.body).poll_frame(cx)) else {
            return Poll::Ready(Some(Err(axum::Error::new("the response body panicked"))));
        };
        polled.map_ok(|frame| frame.map_data(|bytes| self.budget.track_unread(bytes, ())))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use futures_util::stream::poll_fn;
    use http_body_util::BodyExt;

    use super::*;

    #[tokio::test]
    async fn panic_in_page_handler_fails_only_that_response() {
        let pages: PageHandler = Arc::new(|request: Request<Body>| -> BoxFuture<Response<Body>> {
            assert!(request.uri() == "/stream", "a planted panic");
            let chunks = poll_fn(|_| -> Poll<Option<Result<Bytes, !>>> { panic!("a planted panic") });
            Box::pin(std::future::ready(Response::new(Body::from_stream(chunks))))
        });
        let get =
            |path: &str| handle_request(Arc::clone(&pages), Request::get(path).body(Body::empty()).expect("a request"));

        assert_eq!(get("/page").await.status(), StatusCode::INTERNAL_SERVER_ERROR);
        assert!(get("/stream").await.into_body().collect().await.is_err());
    }
}
