//! Turns every request body into uncompressed gRPC frames, which is all that the services accept.
//!
//! This layer is the innermost one. A body is therefore buffered, inflated and parsed only after its caller has been
//! admitted, and the limits on size and time also apply to the bytes on the wire.

use std::sync::Arc;
use std::task::{Context, Poll};

use flate2::Crc;
use flate2::bufread::GzDecoder;
use futures_util::FutureExt;
use futures_util::future::Either;
use futures_util::stream::try_unfold;
use http_body::Frame;
use http_body_util::{BodyExt, Full, StreamBody};
use miniz_oxide::inflate::TINFLStatus;
use miniz_oxide::inflate::core::inflate_flags::{
    TINFL_FLAG_STOP_ON_BLOCK_BOUNDARY, TINFL_FLAG_USING_NON_WRAPPING_OUTPUT_BUF,
};
use miniz_oxide::inflate::core::{DecompressorOxide, decompress};
use prost::bytes::{Buf, BytesMut};
use prost_reflect::MessageDescriptor;
use tonic::body::Body;
use tonic::codegen::http::{HeaderValue, Request, Response};
use tonic::codegen::{Bytes, Service};
use tonic::service::Routes;
use tonic::{Code, Status};
use tower::ServiceExt;

use super::budget::{MESSAGE_HEADER_BYTES, read_to_end};
use super::connect::{Codec, ENCODING, Format, LAST_EVENT_ID, read_json};
use crate::grpc::json::find_method;
use crate::grpc::net::BoxFuture;
use crate::grpc::net::memory::{Budget, MAX_REQUEST_BYTES};
use crate::grpc::net::peer::Peer;
use crate::grpc::status;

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

// Decompresses gzip with limits on both the output and the work.
//
// A limit on the output is not enough. An empty deflate block takes ten bits and produces nothing, but the decoder
// builds new Huffman tables for it. `flate2` does not report blocks, so it parses only the headers here.

/// The maximum number of deflate blocks in all messages of a request. A typical message has one to three. Every gzip
/// member has a block, so this limits the members too.
const MAX_BLOCKS: usize = 512;
/// A block counts as this many bytes against the client's sending rate.
const BLOCK_COST_BYTES: usize = 256;
const FIRST_BUFFER_BYTES: usize = 512;

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(super) enum GzipError {
    #[error("it has more than {MAX_REQUEST_BYTES} bytes")]
    TooLong,
    #[error(
        "it has more than {MAX_BLOCKS} deflate blocks or gzip members. Compress each message in one piece, without \
         flushing, or send it uncompressed"
    )]
    TooManyBlocks,
    #[error("{0}")]
    Damaged(&'static str),
}

const TRUNCATED: GzipError = GzipError::Damaged("unexpected end of file");

/// Decompresses the messages of one request. They share the limits.
#[derive(Default)]
pub(super) struct Inflater {
    blocks: usize,
    bytes: usize,
}

impl Inflater {
    /// Returns the work done so far, as the number of plain bytes that would cost about as much.
    pub const fn cost(&self) -> usize {
        self.bytes + self.blocks * BLOCK_COST_BYTES
    }

    /// Decompresses a message, which is a sequence of gzip members.
    pub fn inflate(&mut self, mut input: &[u8]) -> Result<Vec<u8>, GzipError> {
        let mut message = Vec::new();
        while !input.is_empty() {
            // Creating the decoder consumes exactly the header.
            if GzDecoder::new(&mut input).header().is_none() {
                return Err(GzipError::Damaged("invalid gzip header"));
            }

            let member = self.inflate_blocks(&mut input)?;
            check_trailer(input.split_off(..8).ok_or(TRUNCATED)?, &member)?;
            message.extend(member);
        }
        Ok(message)
    }

    /// Decompresses one deflate stream, and advances `input` past it.
    fn inflate_blocks(&mut self, input: &mut &[u8]) -> Result<Vec<u8>, GzipError> {
        let flags = TINFL_FLAG_STOP_ON_BLOCK_BOUNDARY | TINFL_FLAG_USING_NON_WRAPPING_OUTPUT_BUF;
        let mut decoder = DecompressorOxide::new();
        let mut output = vec![0; FIRST_BUFFER_BYTES];
        let mut length = 0;

        self.count_block()?;
        loop {
            let (status, read, written) = decompress(&mut decoder, input, &mut output, length, flags);
            *input = &input[read..];
            length += written;
            self.bytes += written;
            if self.bytes > MAX_REQUEST_BYTES {
                return Err(GzipError::TooLong);
            }

            match status {
                TINFLStatus::Done => break,
                TINFLStatus::BlockBoundary => self.count_block()?,
                TINFLStatus::HasMoreOutput => output.resize((2 * output.len()).min(MAX_REQUEST_BYTES + 1), 0),
                TINFLStatus::FailedCannotMakeProgress => return Err(TRUNCATED),
                _ => return Err(GzipError::Damaged("corrupt deflate stream")),
            }
        }

        output.truncate(length);
        Ok(output)
    }

    fn count_block(&mut self) -> Result<(), GzipError> {
        self.blocks += 1;
        if self.blocks > MAX_BLOCKS { Err(GzipError::TooManyBlocks) } else { Ok(()) }
    }
}

/// Checks the CRC-32 and the length that follow a member.
fn check_trailer(trailer: &[u8], member: &[u8]) -> Result<(), GzipError> {
    let mut crc = Crc::new();
    crc.update(member);
    if trailer != [crc.sum(), crc.amount()].map(u32::to_le_bytes).as_flattened() {
        return Err(GzipError::Damaged("corrupt gzip stream does not have a matching checksum"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};

    use flate2::bufread::MultiGzDecoder;
    use flate2::{Compression, GzBuilder};

    use super::*;

    /// Compresses `plain` with all optional header fields, and flushes after every `piece` bytes.
    fn gzip(plain: &[u8], level: u32, piece: usize) -> Vec<u8> {
        let header = GzBuilder::new().filename("name").comment("comment").extra([1, 2]);
        let mut encoder = header.write(Vec::new(), Compression::new(level));
        for piece in plain.chunks(piece) {
            encoder.write_all(piece).and_then(|()| encoder.flush()).expect("written");
        }
        encoder.finish().expect("finished")
    }

    fn text(length: usize) -> Vec<u8> {
        (0_u64..).flat_map(|number| (number * number).to_string().into_bytes()).take(length).collect()
    }

    #[test]
    fn any_length_up_to_the_limit_is_restored() {
        for length in [0, 1, 511, 512, 513, 1024, 40_000, MAX_REQUEST_BYTES, MAX_REQUEST_BYTES + 1] {
            for (level, piece) in [(0, usize::MAX), (1, 512), (6, usize::MAX)] {
                let plain = text(length);
                let inflated = Inflater::default().inflate(&gzip(&plain, level, piece));

                let expected = if length > MAX_REQUEST_BYTES { Err(GzipError::TooLong) } else { Ok(plain) };
                assert!(inflated == expected, "{length} bytes at level {level}");
            }
        }
    }

    #[test]
    fn damaged_input_is_judged_as_flate2_judges_it() {
        let intact = [gzip(&text(600), 6, 400), gzip(b"second member", 0, 99)].concat();
        for at in 0..intact.len() {
            let mut flipped = intact.clone();
            flipped[at] ^= 1 << (at % 8);

            for input in [&flipped[..], &intact[..=at]] {
                let mut plain = Vec::new();
                let expected = MultiGzDecoder::new(input).read_to_end(&mut plain).map(|_| plain);
                assert_eq!(Inflater::default().inflate(input).ok(), expected.ok(), "at byte {at}");
            }
        }
    }

    #[test]
    fn messages_of_a_request_share_the_limit_on_blocks() {
        let mut inflater = Inflater::default();
        let empty = gzip(b"", 6, 1);
        for _ in 0..MAX_BLOCKS {
            assert_eq!(inflater.inflate(&empty), Ok(Vec::new()));
        }

        assert!(inflater.cost() >= MAX_REQUEST_BYTES);
        assert_eq!(inflater.inflate(&empty), Err(GzipError::TooManyBlocks));
    }
}
