//! The text mode of gRPC-Web, which sends the binary frames encoded as base64. The official browser client uses this
//! mode by default.
//!
//! `tonic_web` supports the mode too, but has two problems. It copies each response and drops the original, so the
//! connection's budget would not count unread responses. It also rejects requests with base64 padding in the middle,
//! although the protocol allows that.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use http_body::{Body as HttpBody, Frame};
use tokio::sync::oneshot;
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::http::header::{ACCEPT, CONTENT_LENGTH, CONTENT_TYPE};
use tonic::codegen::http::{HeaderMap, HeaderValue, Request, Response};
use tonic::codegen::{Bytes, Service};

use crate::grpc::net::BoxFuture;

const BINARY: &str = "application/grpc-web+proto";
const TEXT: &str = "application/grpc-web-text+proto";

/// How many bytes of a response are encoded at a time. This is a multiple of 3, so that base64 padding appears only at
/// the end of a message.
const CHUNK_BYTES: usize = 12 * 1024;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    Binary,
    Text,
}

impl Mode {
    /// Returns the mode of a media type, or `None` if it is not gRPC-Web.
    fn from_media_type(media_type: &str) -> Option<Mode> {
        let name = media_type.split(';').next()?.trim().to_ascii_lowercase();
        match name.trim_suffix("+proto") {
            "application/grpc-web" => Some(Mode::Binary),
            "application/grpc-web-text" => Some(Mode::Text),
            _ => None,
        }
    }

    /// Returns the modes of the request and the response. The response uses the request's mode, unless the `Accept`
    /// header lists only the other mode.
    fn negotiate_modes(headers: &HeaderMap) -> Option<(Mode, Mode)> {
        let request = Mode::from_media_type(headers.get(CONTENT_TYPE)?.to_str().ok()?)?;
        let lists = headers.get_all(ACCEPT).iter().filter_map(|list| list.to_str().ok());
        let accepted = lists.flat_map(|list| list.split(',')).filter_map(Mode::from_media_type);
        Some((request, accepted.min_by_key(|mode| *mode != request).unwrap_or(request)))
    }
}

pub(in crate::grpc::layers) fn is_grpc_web(media_type: &str) -> bool {
    Mode::from_media_type(media_type).is_some()
}

/// Translates between text and binary mode, for an inner service that accepts only binary gRPC-Web.
#[derive(Clone)]
pub(in crate::grpc) struct TextModeService<S>(pub S);

impl<S> Service<Request<Body>> for TextModeService<S>
where
    S: Service<Request<Body>, Response = Response<Body>>,
    S::Future: Send + 'static,
{
    type Response = S::Response;
    type Error = S::Error;
    type Future = BoxFuture<Result<S::Response, S::Error>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.0.poll_ready(context)
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        let Some((sent, wanted)) = Mode::negotiate_modes(request.headers()) else {
            return Box::pin(self.0.call(request));
        };

        request.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(BINARY));
        request.headers_mut().remove(ACCEPT);
        if sent == Mode::Text {
            request = request.map(|text| Body::new(DecodingBody { text, rest: Vec::new(), has_ended: false }));
        }

        let response = self.0.call(request);
        Box::pin(async move {
            let mut response = response.await?;
            if wanted == Mode::Binary || response.headers().get(CONTENT_TYPE).is_none_or(|kind| kind != BINARY) {
                return Ok(response);
            }

            response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(TEXT));
            response.headers_mut().remove(CONTENT_LENGTH);
            Ok(response.map(|binary| Body::new(EncodingBody { binary, rest: Bytes::new(), in_flight: None })))
        })
    }
}

/// A request body that is decoded from base64. The usual size and time limits apply to the decoded bytes.
struct DecodingBody {
    text: Body,
    /// Leftover input that does not yet fill a group of four characters.
    rest: Vec<u8>,
    has_ended: bool,
}

/// Decodes base64 in which any group of four characters may be padded. Padding is optional for the last group.
fn decode_base64_frame(text: &[u8]) -> Result<Frame<Bytes>, Status> {
    let mut bytes = Vec::with_capacity(text.len() / 4 * 3);
    for group in text.chunks(4) {
        let engine = if group.len() == 4 { &STANDARD } else { &STANDARD_NO_PAD };
        // `status::add_error_reason` turns this into INVALID_ARGUMENT, as for any request that cannot be decoded.
        engine.decode_vec(group, &mut bytes).map_err(|_| Status::internal("the request is not valid base64"))?;
    }
    Ok(Frame::data(bytes.into()))
}

impl HttpBody for DecodingBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        if self.has_ended {
            return Poll::Ready(None);
        }
        let frame = ready!(Pin::new(&mut self.text).poll_frame(cx)).transpose()?;
        let mut text = std::mem::take(&mut self.rest);
        match frame.and_then(|frame| frame.into_data().ok()) {
            Some(data) => {
                text.extend_from_slice(&data);
                self.rest = text.split_off(text.len() / 4 * 4);
            }
            None => self.has_ended = true,
        }
        Poll::Ready(Some(decode_base64_frame(&text)))
    }
}

/// A response body that is encoded as base64. Only one encoded chunk exists at a time, so it needs little more memory
/// than the binary form.
struct EncodingBody {
    binary: Body,
    /// The part of the current frame that has not been encoded yet.
    rest: Bytes,
    /// A channel that closes once the transport has dropped the previous chunk.
    in_flight: Option<oneshot::Receiver<()>>,
}

/// An encoded chunk of a response.
struct Chunk {
    text: String,
    /// Keeps the original bytes alive, because the budget counts a response as unread only while they exist.
    _binary: Bytes,
    _in_flight: oneshot::Sender<()>,
}

impl AsRef<[u8]> for Chunk {
    fn as_ref(&self) -> &[u8] {
        self.text.as_bytes()
    }
}

impl HttpBody for EncodingBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        if let Some(in_flight) = &mut self.in_flight {
            let _closed = ready!(Pin::new(in_flight).poll(cx));
            self.in_flight = None;
        }

        while self.rest.is_empty() {
            let Some(frame) = ready!(Pin::new(&mut self.binary).poll_frame(cx)) else { return Poll::Ready(None) };
            // gRPC-Web sends trailers as data, so there are no other kinds of frame.
            self.rest = frame?.into_data().unwrap_or_default();
        }

        // Use `take` for the last chunk. After `split_to`, the empty `rest` would keep the frame alive, so the frame
        // would count against the budget while the stream is idle.
        let binary = if self.rest.len() > CHUNK_BYTES {
            self.rest.split_to(CHUNK_BYTES)
        } else {
            std::mem::take(&mut self.rest)
        };

        let (sender, in_flight) = oneshot::channel();
        self.in_flight = Some(in_flight);
        let chunk = Chunk { text: STANDARD.encode(&binary), _binary: binary, _in_flight: sender };
        Poll::Ready(Some(Ok(Frame::data(Bytes::from_owner(chunk)))))
    }

    fn is_end_stream(&self) -> bool {
        self.rest.is_empty() && self.binary.is_end_stream()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use futures_util::FutureExt;
    use http_body_util::{BodyExt, Full};
    use tonic_web::GrpcWebLayer;
    use tower::{Layer, ServiceExt, service_fn};

    use super::*;
    use crate::grpc::net::memory::Budget;

    #[tokio::test]
    async fn unread_text_response_uses_the_memory_budget() {
        let unread = Arc::new(AtomicUsize::new(0));
        let has_unread = || unread.load(Ordering::Relaxed) > 0;
        let counted = Arc::new(Budget::new(Arc::clone(&unread)));
        let service = service_fn(move |_| {
            let response = counted.track_unread(vec![7; CHUNK_BYTES + 1].into(), ());
            std::future::ready(Ok::<_, !>(Response::new(Full::new(response))))
        });

        let request = Request::post("/").header(CONTENT_TYPE, TEXT).body(Body::empty()).expect("a request");
        let response = TextModeService(GrpcWebLayer::new().layer(service)).oneshot(request).await;
        let mut text = response.expect("a response").into_body();
        let mut next = || text.frame().now_or_never().map(|frame| frame?.ok()?.into_data().ok());

        // In base64, three bytes of 7 are "BwcH", and one is "Bw==".
        let first = next().flatten().expect("a chunk");
        assert_eq!(first, "BwcH".repeat(CHUNK_BYTES / 3));
        assert_eq!(next(), None, "the next chunk waits for the transport");

        drop(first);
        let last = next().flatten().expect("a chunk");
        assert!(last == "Bw==" && has_unread());

        drop(last);
        assert!(!has_unread());
        assert_eq!(next(), Some(None));
    }
}
