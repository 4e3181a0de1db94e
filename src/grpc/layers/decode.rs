//! Turns every request body into uncompressed gRPC frames, which is all that the services accept.
//!
//! This layer is the innermost one. A body is therefore buffered, inflated and parsed only after its caller has been
//! admitted, and the limits on size and time also apply to the bytes on the wire.

use std::sync::Arc;
use std::task::{Context, Poll};

use futures_util::FutureExt;
use futures_util::future::Either;
use futures_util::stream::try_unfold;
use http_body::Frame;
use http_body_util::{BodyExt, Full, StreamBody};
use prost::bytes::{Buf, BytesMut};
use prost_reflect::MessageDescriptor;
use tonic::body::Body;
use tonic::codegen::http::{HeaderName, HeaderValue, Request, Response};
use tonic::codegen::{Bytes, Service};
use tonic::service::Routes;
use tonic::{Code, Status};
use tower::ServiceExt;

use super::budget::{MESSAGE_HEADER_BYTES, read_to_end};
use super::connect::{Codec, Format, read_json};
use super::gzip::{GzipError, Inflater};
use crate::grpc::json::find_method;
use crate::grpc::net::BoxFuture;
use crate::grpc::net::memory::{Budget, MAX_REQUEST_BYTES};
use crate::grpc::net::peer::Peer;
use crate::grpc::status;

/// The header that names a request's compression. The other protocols' headers are translated to it.
pub(super) const ENCODING: HeaderName = HeaderName::from_static("grpc-encoding");
/// The header in which an SSE client sends the `id` of the last event that it received.
pub(super) const LAST_EVENT_ID: HeaderName = HeaderName::from_static("last-event-id");

const NOT_FRAMED: &str = "expected each message to follow a prefix of 5 bytes with its flags and length. To send plain \
                          JSON instead, use Content-Type: application/json";
const NOT_ANNOUNCED: &str =
    "a message is compressed: expected the header grpc-encoding or Connect-Content-Encoding, with the value gzip";

/// Decodes compressed requests and Connect requests, and passes other calls through unchanged.
#[derive(Clone)]
pub(in crate::grpc) struct Decode(pub Routes);

impl Service<Request<Body>> for Decode {
    type Response = Response<Body>;
    type Error = !;
    type Future = Either<<Routes as Service<Request<Body>>>::Future, BoxFuture<Result<Response<Body>, !>>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), !>> {
        Service::<Request<Body>>::poll_ready(&mut self.0, context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let is_uncompressed = request.headers().get(ENCODING).is_none_or(|encoding| encoding == "identity");
        if is_uncompressed && request.extensions().get::<Format>().is_none() {
            return Either::Left(self.0.call(request));
        }
        let routes = self.0.clone();
        let respond = async move {
            match decode_request(request).await {
                Ok(request) => routes.oneshot(request).await,
                Err(error) => Ok(error.into_http()),
            }
        };
        Either::Right(respond.boxed())
    }
}

async fn decode_request(request: Request<Body>) -> Result<Request<Body>, Status> {
    let (mut head, mut body) = request.into_parts();
    let format = head.extensions.get::<Format>().copied();
    let json_type = if format.is_some_and(|format| format.codec() == Codec::Json) {
        Some(find_method(head.uri.path()).ok_or_else(status::no_such_method)?.input())
    } else {
        None
    };
    let mut decoder = MessageDecoder {
        json_type,
        resume_token: head.headers.remove(LAST_EVENT_ID).map(|id| String::from_utf8_lossy(id.as_bytes()).into_owned()),
        is_gzip: parse_encoding(head.headers.remove(ENCODING).as_ref())?,
        inflater: Inflater::default(),
        room: MAX_REQUEST_BYTES,
        budget: head.extensions.get::<Peer>().map_or_default(|peer| Arc::clone(&peer.budget)),
    };

    let body = if let Some(Format::Unary(_) | Format::Events) = format {
        Body::new(Full::new(decoder.decode_message(&read_to_end(&mut body).await?, decoder.is_gzip)?))
    } else {
        // Decode each message as it arrives, because a reflection client waits for a response before it sends more.
        let frames = try_unfold((decoder, body, BytesMut::new()), |(mut decoder, mut body, mut buffer)| async move {
            let Some((is_compressed, message)) = read_frame(&mut body, &mut buffer).await? else { return Ok(None) };
            let frame = Frame::data(decoder.decode_message(&message, is_compressed)?);
            Ok::<_, Status>(Some((frame, (decoder, body, buffer))))
        });
        Body::new(StreamBody::new(frames))
    };
    Ok(Request::from_parts(head, body))
}

/// Returns whether the request is compressed with gzip.
fn parse_encoding(encoding: Option<&HeaderValue>) -> Result<bool, Status> {
    match encoding.map(|name| name.as_bytes().to_ascii_lowercase()).as_deref() {
        None | Some(b"" | b"identity") => Ok(false),
        Some(b"gzip" | b"x-gzip") => Ok(true),
        Some(other) => {
            let other: String = String::from_utf8_lossy(other).chars().take(40).collect();
            let message = format!("the compression {other:?} is not supported: expected gzip, or identity for none");
            let mut error = status::unreadable_request(Code::Unimplemented, message);
            error.metadata_mut().insert("grpc-accept-encoding", tonic::metadata::MetadataValue::from_static("gzip"));
            Err(error)
        }
    }
}

/// Reads the next length-prefixed message, and returns it with its compression flag. `buffer` keeps the bytes that
/// follow it.
async fn read_frame(body: &mut Body, buffer: &mut BytesMut) -> Result<Option<(bool, BytesMut)>, Status> {
    let not_framed = || status::unreadable_request(Code::InvalidArgument, NOT_FRAMED);
    loop {
        if let Some((&[flags, a, b, c, d], rest)) = buffer.split_first_chunk() {
            let length = u32::from_be_bytes([a, b, c, d]) as usize;
            if flags > 1 {
                return Err(not_framed());
            } else if length > MAX_REQUEST_BYTES {
                return Err(status::request_too_long());
            } else if rest.len() >= length {
                buffer.advance(MESSAGE_HEADER_BYTES);
                return Ok(Some((flags == 1, buffer.split_to(length))));
            }
        }

        match body.frame().await {
            Some(frame) => buffer.extend_from_slice(&frame?.into_data().unwrap_or_default()),
            None if buffer.is_empty() => return Ok(None),
            None => return Err(not_framed()),
        }
    }
}

/// Decodes the messages of one request.
struct MessageDecoder {
    /// The type of the messages, if they are JSON.
    json_type: Option<MessageDescriptor>,
    /// A token that replaces the one in the message, unless it is empty.
    resume_token: Option<String>,
    is_gzip: bool,
    inflater: Inflater,
    /// How many more uncompressed bytes the request's messages may have in total.
    room: usize,
    budget: Arc<Budget>,
}

impl MessageDecoder {
    /// Returns the message as an uncompressed gRPC frame.
    fn decode_message(&mut self, message: &[u8], is_compressed: bool) -> Result<Bytes, Status> {
        // Connect allows an empty message to stay empty, whatever the encoding.
        let inflated = if is_compressed && !message.is_empty() { Some(self.inflate(message)?) } else { None };
        let message = inflated.as_deref().unwrap_or(message);
        self.room = self.room.checked_sub(message.len()).ok_or_else(status::request_too_long)?;
        let resume_token = self.resume_token.take().filter(|token| !token.is_empty());
        let parsed =
            self.json_type.as_ref().map(|json| read_json::to_proto(json, message, resume_token)).transpose()?;
        let message = parsed.as_deref().unwrap_or(message);
        let header: [u8; MESSAGE_HEADER_BYTES] = super::connect::frame_header(0, message.len());
        Ok([&header[..], message].concat().into())
    }

    fn inflate(&mut self, compressed: &[u8]) -> Result<Vec<u8>, Status> {
        if !self.is_gzip {
            return Err(status::unreadable_request(Code::InvalidArgument, NOT_ANNOUNCED));
        }

        let earlier_cost = self.inflater.cost();
        let inflated = self.inflater.inflate(compressed);
        // Without this charge, a few compressed bytes could cause as much work as a long request.
        self.budget.charge_bytes(self.inflater.cost() - earlier_cost);

        inflated.map_err(|error| {
            if error == GzipError::TooLong {
                return status::request_too_long();
            }
            let message = format!("the request's encoding is gzip, but its body cannot be decompressed: {error}");
            status::unreadable_request(Code::InvalidArgument, message)
        })
    }
}
