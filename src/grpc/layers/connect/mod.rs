//! Translates unary calls of the Connect protocol to gRPC and back.
//!
//! The translation has two halves. [`handle_connect_request`] runs outside the other layers, and translates headers and
//! errors. [`Transcode`] runs inside them, and translates messages. Because of this split, a body is buffered only
//! after its caller has been admitted. The split also makes the limits on size, time and unread responses apply to the
//! actual bytes on the wire.

mod error;
mod json;
mod transcode;

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use http_body::{Body as HttpBody, Frame, SizeHint};
use http_body_util::{BodyExt, Full};
use parking_lot::Mutex;
use tonic::body::Body;
use tonic::codegen::Bytes;
use tonic::codegen::http::header::{CONNECTION, CONTENT_ENCODING, CONTENT_TYPE};
use tonic::codegen::http::{HeaderMap, HeaderValue, Request, Response, StatusCode, Version};
use tonic::{Code, Status};

pub(super) use self::error::REASON;
pub(in crate::grpc) use self::transcode::Transcode;
use crate::grpc::net::BoxFuture;
use crate::grpc::net::memory::{Budget, MAX_REQUEST_BYTES};
use crate::grpc::net::peer::Peer;
use crate::grpc::status;

pub(super) const GRPC: &str = "application/grpc";

/// How long to wait for the rest of the request before sending an error.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(500);
/// How long an HTTP/2 stream stays open after an error if its request has not been read in full. The delay is needed
/// because curl 7 drops a response that is immediately followed by a stream reset.
const LINGER: Duration = Duration::from_secs(2);

/// The encoding of a call's messages. As a request extension, it marks the request for [`Transcode`].
#[derive(Clone, Copy)]
pub(super) enum Codec {
    Json,
    Proto,
}

impl Codec {
    pub fn from_media_type(media_type: &str) -> Option<Codec> {
        [Codec::Json, Codec::Proto].into_iter().find(|codec| codec.media_type().eq_ignore_ascii_case(media_type))
    }

    const fn media_type(self) -> &'static str {
        match self {
            Codec::Json => "application/json",
            Codec::Proto => "application/proto",
        }
    }

    fn build_response(self, message: Bytes) -> Response<Body> {
        let mut response = Response::new(Body::new(Full::new(message)));
        response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(self.media_type()));
        response
    }
}

/// Handles a Connect request by passing it to a gRPC service that contains [`Transcode`].
pub(super) async fn handle_connect_request(
    mut request: Request<Body>,
    codec: Codec,
    grpc: impl FnOnce(Request<Body>) -> BoxFuture<Result<Response<Body>, Infallible>>,
) -> Response<Body> {
    let responder = ErrorResponder::from_request(&mut request);
    let outcome = async {
        if request.uri().query().is_some_and(|query| !query.is_empty()) {
            return Err(status::unreadable_request(
                Code::InvalidArgument,
                "expected all fields in the body, not in the URL",
            ));
        }
        translate_headers(request.headers_mut())?;
        *request.version_mut() = Version::HTTP_2;
        request.extensions_mut().insert(codec);
        let Ok(response) = grpc(request).await;
        read_response(response).await
    };
    match outcome.await {
        Ok(message) => codec.build_response(message),
        Err(error) => responder.respond(&error).await,
    }
}

/// Responds with `error` in Connect's format, but with the HTTP status `http`.
pub(super) async fn reject_request(mut request: Request<Body>, http: StatusCode, error: Status) -> Response<Body> {
    let mut response = ErrorResponder::from_request(&mut request).respond(&error).await;
    error::set_status(&mut response, http);
    response
}

fn translate_headers(headers: &mut HeaderMap) -> Result<(), Status> {
    let invalid = |why| status::unreadable_request(Code::InvalidArgument, why);
    if headers.get(CONTENT_ENCODING).is_some_and(|encoding| encoding != "identity") {
        return Err(status::unreadable_request(
            Code::Unimplemented,
            "Content-Encoding: expected identity, without compression",
        ));
    }
    if headers.get("connect-protocol-version").is_some_and(|version| version != "1") {
        return Err(invalid("Connect-Protocol-Version: expected 1"));
    }
    if let Some(timeout) = headers.get("connect-timeout-ms") {
        let millis = timeout.to_str().ok().and_then(|text| text.parse::<u64>().ok());
        // gRPC allows at most eight digits, which in milliseconds is more than a day.
        let timeout = millis.and_then(|millis| format!("{}m", millis.min(99_999_999)).parse().ok());
        let timeout = timeout.ok_or_else(|| invalid("Connect-Timeout-Ms: expected a whole number of milliseconds"))?;
        headers.insert("grpc-timeout", timeout);
    }
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(GRPC));
    Ok(())
}

/// Returns the body of a gRPC response if its status is `OK`. A body that consists of one frame is not copied, so it
/// still counts against the connection's memory budget.
async fn read_response(response: Response<Body>) -> Result<Bytes, Status> {
    let (head, body) = response.into_parts();
    let body = body.collect().await?;
    match Status::from_header_map(body.trailers().unwrap_or(&head.headers)).unwrap_or_else(status::internal_error) {
        status if status.code() == Code::Ok => Ok(body.to_bytes()),
        error => Err(error),
    }
}

/// The state needed to send an error after the request has been passed to the inner service.
struct ErrorResponder {
    body: SharedBody,
    budget: Arc<Budget>,
}

impl ErrorResponder {
    fn from_request(request: &mut Request<Body>) -> ErrorResponder {
        let body = Arc::new(Mutex::new(std::mem::take(request.body_mut())));
        let body = SharedBody { body, is_http2: request.version() == Version::HTTP_2 };
        *request.body_mut() = Body::new(body.clone());
        let budget = request.extensions().get::<Peer>().map(|peer| Arc::clone(&peer.budget)).unwrap_or_default();
        ErrorResponder { body, budget }
    }

    /// Reads the rest of the request, up to the size limit, and then builds the error response. If the request were
    /// left unread, HTTP/1.1 would close the connection and HTTP/2 would reset the stream. Some clients would report
    /// that instead of the error.
    async fn respond(mut self, error: &Status) -> Response<Body> {
        let is_drained = tokio::time::timeout(DRAIN_TIMEOUT, self.body.drain()).await.unwrap_or(false);
        let mut response = error::build_error_response(error, &self.budget);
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
        let error = || status::unreadable_request(Code::InvalidArgument, "the body is incomplete, or not valid HTTP");
        Poll::Ready((!is_complete).then(error).map(Err))
    }

    fn size_hint(&self) -> SizeHint {
        self.body.lock().size_hint()
    }
}
