//! Translates Connect calls and server-sent events to gRPC and back.
//!
//! [`handle_connect_request`] runs outside the other layers, so they see only gRPC. It translates the request's headers
//! and the whole response. The request's body is left to the innermost layer, `decode`.

pub(in crate::grpc) mod read_json;
mod response;

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures_util::FutureExt;
use http_body::{Body as HttpBody, Frame, SizeHint};
use tonic::body::Body;
use tonic::codegen::Bytes;
use tonic::codegen::http::header::{ACCEPT_ENCODING, CACHE_CONTROL, CONNECTION, CONTENT_ENCODING, CONTENT_TYPE};
use tonic::codegen::http::{HeaderMap, HeaderName, HeaderValue, Request, Response, StatusCode, Version};
use tonic::{Code, Status};

use self::response::{Messages, Translator};
use super::budget::MESSAGE_HEADER_BYTES;
use super::observe;
use crate::grpc::json;
use crate::grpc::json::write::Layout;
use crate::grpc::methods::{self, Kind};
use crate::grpc::net::BoxFuture;
use crate::grpc::net::memory::Budget;
use crate::grpc::net::peer::Peer;
use crate::grpc::status;
use crate::telemetry::RpcSystem;

/// The header that names a request's compression. The other protocols' headers are translated to it.
pub(super) const ENCODING: HeaderName = HeaderName::from_static("grpc-encoding");
/// The header in which an SSE client sends the `id` of the last event that it received.
pub(super) const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

pub(super) const GRPC: &str = "application/grpc";

/// The encoding of a call's messages.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Codec {
    Json,
    Proto,
}

/// The format of a call that is not gRPC. As a request extension, it tells the `decode` layer how to read the body.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    /// One plain message in each direction.
    Unary(Codec),
    /// Length-prefixed messages in both directions. The HTTP status is always 200, and the last frame has any error.
    Stream(Codec),
    /// A plain JSON request, and server-sent events.
    Events,
}

impl Format {
    /// Returns the format of a request with this media type. `Events` has the same type as a unary JSON call.
    pub fn from_media_type(media_type: &str) -> Option<Format> {
        let mut formats =
            [Codec::Json, Codec::Proto].into_iter().flat_map(|it| [Format::Unary(it), Format::Stream(it)]);
        formats.find(|format| format.media_type().eq_ignore_ascii_case(media_type))
    }

    /// Returns the media type of a successful response.
    const fn media_type(self) -> &'static str {
        match self {
            Format::Unary(Codec::Json) => "application/json",
            Format::Unary(Codec::Proto) => "application/proto",
            Format::Stream(Codec::Json) => "application/connect+json",
            Format::Stream(Codec::Proto) => "application/connect+proto",
            Format::Events => "text/event-stream",
        }
    }

    pub const fn codec(self) -> Codec {
        match self {
            Format::Unary(codec) | Format::Stream(codec) => codec,
            Format::Events => Codec::Json,
        }
    }

    /// Returns the header that names the request's compression, and the header that lists what the server accepts.
    const fn encoding_headers(self) -> (HeaderName, HeaderName) {
        match self {
            Format::Stream(_) => (
                HeaderName::from_static("connect-content-encoding"),
                HeaderName::from_static("connect-accept-encoding"),
            ),
            Format::Unary(_) | Format::Events => (CONTENT_ENCODING, ACCEPT_ENCODING),
        }
    }

    fn build_response(self, body: Body) -> Response<Body> {
        let mut response = Response::new(body);
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static(self.media_type()));
        if !matches!(self, Format::Unary(_)) {
            forbid_buffering(headers);
        }
        response
    }
}

/// Tells proxies to forward each message of a stream at once.
pub(super) fn forbid_buffering(headers: &mut HeaderMap) {
    // `no-transform` stops proxies from compressing, which would delay messages. nginx needs its own header.
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-cache, no-store, no-transform"));
    headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
}

/// Returns the prefix that gRPC and Connect streams put before a message.
pub(in crate::grpc) fn frame_header(flags: u8, length: usize) -> [u8; MESSAGE_HEADER_BYTES] {
    let [a, b, c, d] = u32::try_from(length).unwrap_or(u32::MAX).to_be_bytes();
    [flags, a, b, c, d]
}

/// Handles a request by passing it to a gRPC service that contains the `decode` layer.
pub(super) async fn handle_connect_request(
    mut request: Request<Body>,
    format: Format,
    grpc: impl FnOnce(Request<Body>) -> BoxFuture<Result<Response<Body>, !>>,
) -> Response<Body> {
    request.extensions_mut().insert(RpcSystem::Connect);
    require_complete_body(&mut request);
    let budget = find_budget(&request);
    let kind = methods::lookup_method(request.uri().path()).kind;
    let occupies_connection = kind.is_endless() && request.version() < Version::HTTP_2;

    let layout = json::find_method(request.uri().path()).and_then(|method| Layout::of(&method.output()));
    let translator = Translator { layout, budget: Arc::clone(&budget) };
    // An export does not resume automatically, because that would hide the error that reports skipped hands.
    let is_resumable = format == Format::Events && kind == Kind::Watch;
    let has_event_id = is_resumable && request.headers().get(LAST_EVENT_ID).is_some_and(|id| !id.is_empty());

    // This block yields the body of the response, or the status of a call that fails before it has one.
    let run_call = async {
        if let Err(why) = translate_request(&mut request, format, is_resumable) {
            return Err(observe::record_rejection(&request, || status::unreadable_request(Code::InvalidArgument, why)));
        }
        let messages = Messages::new(grpc(request).map(|Ok(response)| response));
        match format {
            Format::Unary(codec) => translator.into_unary(messages, codec).await,
            Format::Stream(codec) => translator.into_connect_stream(messages, codec).await,
            Format::Events => translator.into_events(messages, is_resumable).await,
        }
    };

    let mut response = match run_call.await {
        Ok(body) => format.build_response(body),
        Err(error) => {
            let error = if has_event_id { response::mention_event_id(error) } else { error };
            build_failed_call_response(&error, format, &budget)
        }
    };

    if occupies_connection {
        // Free the slot as soon as the stream ends or is rejected.
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

fn find_budget(request: &Request<Body>) -> Arc<Budget> {
    request.extensions().get::<Peer>().map_or_default(|peer| Arc::clone(&peer.budget))
}

fn build_failed_call_response(error: &Status, format: Format, budget: &Arc<Budget>) -> Response<Body> {
    let mut response = response::build_error_response(error, format, budget);
    if error.code() == Code::Unimplemented {
        // The cause may be an unsupported compression, so name the supported one.
        let (_, accept_encoding) = format.encoding_headers();
        response.headers_mut().insert(accept_encoding, HeaderValue::from_static("gzip"));
    }
    response
}

/// Counts and traces a request that is rejected before the other layers. Responds with the error in Connect's unary
/// format, but with the HTTP status `http`.
pub(super) fn reject_request(
    request: &Request<Body>,
    http: StatusCode,
    error: impl FnOnce() -> Status,
) -> Response<Body> {
    let error = observe::record_rejection(request, error);
    let mut response = response::build_error_response(&error, Format::Unary(Codec::Json), &find_budget(request));
    response::set_status(&mut response, http);
    response
}

/// Makes the request look like a gRPC request, apart from its body.
fn translate_request(request: &mut Request<Body>, format: Format, is_resumable: bool) -> Result<(), &'static str> {
    if request.uri().query().is_some_and(|query| !query.is_empty()) {
        return Err("expected all fields in the body, not in the URL");
    }
    translate_headers(request.headers_mut(), format)?;
    if !is_resumable {
        request.headers_mut().remove(LAST_EVENT_ID);
    }
    *request.version_mut() = Version::HTTP_2;
    request.extensions_mut().insert(format);
    Ok(())
}

fn translate_headers(headers: &mut HeaderMap, format: Format) -> Result<(), &'static str> {
    if headers.get("connect-protocol-version").is_some_and(|version| version != "1") {
        return Err("Connect-Protocol-Version: expected 1");
    }

    if let Some(timeout) = headers.get("connect-timeout-ms") {
        let millis = timeout.to_str().ok().and_then(|text| text.parse::<u64>().ok());
        // gRPC allows at most eight digits, which in milliseconds is more than a day.
        let timeout = millis.and_then(|millis| format!("{}m", millis.min(99_999_999)).parse().ok());
        headers.insert("grpc-timeout", timeout.ok_or("Connect-Timeout-Ms: expected a whole number of milliseconds")?);
    }

    let encoding = headers.remove(format.encoding_headers().0);
    if headers.get(CONTENT_ENCODING).is_some_and(|encoding| encoding != "identity") {
        return Err(
            "a Connect stream compresses each message: expected Connect-Content-Encoding, not Content-Encoding",
        );
    }

    headers.insert(ENCODING, encoding.unwrap_or(HeaderValue::from_static("identity")));
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(GRPC));
    Ok(())
}

// Detects a request that was cut short. A unary Connect message has no length prefix, and a truncated protobuf message
// may still decode without an error.

/// Makes the body of `request` end with an error unless it is complete.
fn require_complete_body(request: &mut Request<Body>) {
    let is_http2 = request.version() == Version::HTTP_2;
    *request.body_mut() = Body::new(CompleteBody { body: std::mem::take(request.body_mut()), is_http2 });
}

struct CompleteBody {
    body: Body,
    is_http2: bool,
}

impl HttpBody for CompleteBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let is_complete = match ready!(Pin::new(&mut self.body).poll_frame(cx)) {
            Some(Ok(frame)) => return Poll::Ready(Some(Ok(frame))),
            Some(Err(_)) => false,
            // hyper can report a stream reset as a normal end.
            None => !self.is_http2 || self.body.is_end_stream(),
        };

        self.body = Body::empty();
        if is_complete {
            return Poll::Ready(None);
        }
        let error = status::unreadable_request(Code::InvalidArgument, "the body is incomplete, or not valid HTTP");
        Poll::Ready(Some(Err(error)))
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
