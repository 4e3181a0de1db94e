//! Translates the body of a gRPC response to a Connect response, a Connect stream or server-sent events.

use std::future::ready;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use futures_util::stream::{self, Stream, StreamExt};
use futures_util::{FutureExt, TryStreamExt};
use http_body::Frame;
use http_body_util::{BodyExt, Full, StreamBody};
use prost::Message;
use prost_reflect::DynamicMessage;
use prost_types::Any;
use serde::Serialize;
use serde_json::Value;
use tokio::task::yield_now;
use tokio::time::timeout;
use tonic::body::Body;
use tonic::codegen::Bytes;
use tonic::codegen::http::header::{ALLOW, WWW_AUTHENTICATE};
use tonic::codegen::http::{HeaderMap, HeaderValue, Response, StatusCode};
use tonic::{Code, Status};

use super::{Codec, Format, frame_header};
use crate::grpc::json::write::{JsonWriter, Layout};
use crate::grpc::json::{DESCRIPTORS, WITH_ZERO_VALUES};
use crate::grpc::layers::budget::MESSAGE_HEADER_BYTES;
use crate::grpc::net::BoxFuture;
use crate::grpc::net::memory::Budget;
use crate::grpc::status;
use crate::grpc::status::REASON_HEADER;
use crate::pb::ErrorReason;

/// The size of a piece of JSON. The transport asks for the next piece only when it has room for it.
const PIECE_BYTES: usize = 8 * 1024;
/// The longest silence in an event stream, so that proxies do not close it.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(15);
/// A comment without a blank line after it, which some clients would report as an empty event.
const KEEP_ALIVE: &[u8] = b": keep-alive\n";
/// Tells a client how many milliseconds to wait before it reconnects. Stock clients would wait a second or more, and
/// their player would count as disconnected. Like `KEEP_ALIVE`, it is a line of the next event.
const RETRY: &[u8] = b"retry: 500\n";

/// Reads the messages of a gRPC response.
pub(super) struct Messages {
    /// The call, until its response headers have arrived.
    call: Option<BoxFuture<Response<Body>>>,
    body: Body,
    /// The messages that remain of the last frame. tonic never splits a message across frames.
    rest: Bytes,
}

/// A message with its gRPC prefix, or the final status, which may be `OK`.
type Item = Result<Bytes, Status>;

impl Messages {
    pub fn new(call: impl Future<Output = Response<Body>> + Send + 'static) -> Messages {
        Messages { call: Some(call.boxed()), body: Body::empty(), rest: Bytes::new() }
    }

    /// Waits for the response headers, and returns their status if they have one. Cancel safe.
    async fn read_headers(&mut self) -> Result<(), Status> {
        let Some(call) = &mut self.call else { return Ok(()) };
        let (head, body) = call.await.into_parts();
        self.call = None;
        self.body = body;
        Status::from_header_map(&head.headers).map_or(Ok(()), Err)
    }

    /// Returns the next item. The message is not copied, so it still counts against the connection's memory budget.
    /// Cancel safe.
    async fn next(&mut self) -> Item {
        self.read_headers().await?;
        while self.rest.is_empty() {
            let frame = self.body.frame().await.ok_or_else(status::internal_error)??;
            self.rest = frame.into_data().map_err(|frame| read_status(&frame.into_trailers().unwrap_or_default()))?;
        }
        let Some(&[_, a, b, c, d]) = self.rest.first_chunk() else { return Err(status::internal_error()) };
        let length = MESSAGE_HEADER_BYTES + u32::from_be_bytes([a, b, c, d]) as usize;
        match length.cmp(&self.rest.len()) {
            std::cmp::Ordering::Less => Ok(self.rest.split_to(length)),
            std::cmp::Ordering::Equal => Ok(std::mem::take(&mut self.rest)),
            std::cmp::Ordering::Greater => Err(status::internal_error()),
        }
    }

    /// Returns `first`, if there is one, and all further items up to the status. If `reports_silence` is set,
    /// `None` stands for a silence of `KEEP_ALIVE_INTERVAL`.
    fn into_stream(self, first: Option<Item>, reports_silence: bool) -> impl Stream<Item = Option<Item>> + Send {
        stream::unfold(Some((self, first)), move |state| async move {
            let (mut messages, first) = state?;
            let item = match first {
                Some(first) => Some(first),
                None if reports_silence => timeout(KEEP_ALIVE_INTERVAL, messages.next()).await.ok(),
                None => Some(messages.next().await),
            };
            let has_ended = matches!(item, Some(Err(_)));
            Some((item, (!has_ended).then_some((messages, None))))
        })
    }
}

fn read_status(trailers: &HeaderMap) -> Status {
    Status::from_header_map(trailers).unwrap_or_else(status::internal_error)
}

/// The bytes to send for one item: a prefix, and then optionally a message as JSON with a suffix.
#[derive(Clone)]
struct Pieces {
    prefix: Bytes,
    json: Option<(JsonWriter, &'static [u8])>,
}

impl Pieces {
    fn raw(bytes: impl Into<Bytes>) -> Pieces {
        Pieces { prefix: bytes.into(), json: None }
    }

    fn json(prefix: Vec<u8>, layout: &'static Layout, frame: &Bytes, suffix: &'static [u8]) -> Pieces {
        Pieces {
            prefix: prefix.into(),
            json: Some((JsonWriter::new(layout, frame.slice(MESSAGE_HEADER_BYTES..)), suffix)),
        }
    }
}

impl Iterator for Pieces {
    type Item = Result<Bytes, Status>;

    fn next(&mut self) -> Option<Result<Bytes, Status>> {
        let prefix = std::mem::take(&mut self.prefix);
        let Some((mut writer, suffix)) = self.json.take() else { return (!prefix.is_empty()).then_some(Ok(prefix)) };

        let mut piece = Vec::with_capacity(PIECE_BYTES + PIECE_BYTES / 4);
        piece.extend_from_slice(&prefix);
        if let Err(error) = writer.write_piece(&mut piece, PIECE_BYTES) {
            tracing::error!(%error, "a response cannot be written as JSON");
            return Some(Err(status::internal_error()));
        }

        if writer.is_finished() {
            piece.extend_from_slice(suffix);
            // The transport may queue many short pieces, and counts only their lengths.
            piece.shrink_to_fit();
        } else {
            self.json = Some((writer, suffix));
        }
        Some(Ok(piece.into()))
    }
}

/// Builds the body of a response from the messages of a gRPC response.
pub(super) struct Translator {
    /// The type of the messages, or `None` if the method does not exist.
    pub layout: Option<&'static Layout>,
    pub budget: Arc<Budget>,
}

impl Translator {
    /// Returns the body of a unary response. Only a body that fits into one piece has a known length.
    pub async fn into_unary(self, mut messages: Messages, codec: Codec) -> Result<Body, Status> {
        let frame = messages.next().await?;
        let end = messages.next().await.err().unwrap_or_else(status::internal_error);
        if end.code() != Code::Ok {
            return Err(end);
        }
        if codec == Codec::Proto {
            return Ok(Body::new(Full::new(frame.slice(MESSAGE_HEADER_BYTES..))));
        }
        let mut pieces = Pieces::json(Vec::new(), self.layout.ok_or_else(status::internal_error)?, &frame, b"\n");
        let first = pieces.next().transpose()?.unwrap_or_default();
        if pieces.json.is_none() {
            return Ok(Body::new(Full::new(self.budget.track_unread(first, ()))));
        }
        Ok(self.build_body(stream::iter([Pieces::raw(first), pieces])))
    }

    /// Returns the body of a Connect stream, unless the call fails before its response headers.
    pub async fn into_connect_stream(self, mut messages: Messages, codec: Codec) -> Result<Body, Status> {
        messages.read_headers().await?;
        let layout = if codec == Codec::Json { self.layout } else { None };
        let items = messages.into_stream(None, false).filter_map(ready).then(move |item| async move {
            match (item, layout) {
                (Ok(frame), Some(layout)) => add_length_prefix(Pieces::json(Vec::new(), layout, &frame, b"")).await,
                (Ok(frame), None) => Pieces::raw(frame),
                (Err(end), _) => Pieces::raw(to_last_frame(&end)),
            }
        });
        Ok(self.build_body(items))
    }

    /// Returns the body of an event stream, unless the call fails before its first message.
    ///
    /// The events of a watch stream have their resume tokens as IDs. Such a stream has its own heartbeat, and must not
    /// send comments: if the client left one unread, the stream would stall in the middle of a read from the store.
    pub async fn into_events(self, mut messages: Messages, is_watch: bool) -> Result<Body, Status> {
        // An `Err` item is the final status of the call, which may be `OK`.
        let first = match timeout(KEEP_ALIVE_INTERVAL, messages.next()).await {
            Ok(Err(error)) if error.code() != Code::Ok => return Err(error),
            Ok(item) => Some(item),
            Err(_elapsed) => None,
        };
        let layout = self.layout.ok_or_else(status::no_such_method)?;

        let preamble = if is_watch {
            Some(Pieces::raw(RETRY))
        } else if first.is_none() {
            // The first message is late, and some proxies forward the headers only with the first bytes of the body.
            Some(Pieces::raw(KEEP_ALIVE))
        } else {
            None
        };

        let reports_silence = !is_watch;
        let events = messages.into_stream(first, reports_silence).map(move |item_or_silence| match item_or_silence {
            Some(item) => format_event(item, layout, is_watch),
            None => Pieces::raw(KEEP_ALIVE),
        });
        Ok(self.build_body(stream::iter(preamble).chain(events)))
    }

    /// If a piece cannot be written, the body fails. The client then sees a broken response, never a complete one.
    fn build_body(self, items: impl Stream<Item = Pieces> + Send + 'static) -> Body {
        let frames = items.flat_map(stream::iter).map_ok(move |piece| Frame::data(self.budget.track_unread(piece, ())));
        Body::new(StreamBody::new(frames))
    }
}

/// Formats a message or the final status as a server-sent event.
fn format_event(item: Item, layout: &'static Layout, is_watch: bool) -> Pieces {
    match item {
        Ok(frame) => {
            // A resume token is base64, so it cannot contain a line break.
            let token = if is_watch { layout.find_resume_token(&frame[MESSAGE_HEADER_BYTES..]) } else { None };
            let prefix = match token {
                Some(token) => [b"id: ", token, b"\ndata: "].concat(),
                None => b"data: ".to_vec(),
            };
            Pieces::json(prefix, layout, &frame, b"\n\n")
        }
        // Clients ignore an event without data.
        Err(end) if end.code() == Code::Ok => Pieces::raw("event: end\ndata: {}\n\n"),
        Err(error) => Pieces::raw(format!("event: error\ndata: {}\n\n", to_json(&error))),
    }
}

/// Puts Connect's prefix before a message. The prefix has the length of the JSON, so a message that needs more than one
/// piece is written twice, and the first result is only measured.
async fn add_length_prefix(mut pieces: Pieces) -> Pieces {
    let unwritten = pieces.clone();
    // After an error, the second attempt fails too, and so ends the body.
    let Some(Ok(first)) = pieces.next() else { return unwritten };
    let mut length = first.len();
    for piece in pieces.clone() {
        length += piece.map_or(0, |piece| piece.len());
        yield_now().await;
    }
    Pieces { prefix: [&frame_header(0, length)[..], &first].concat().into(), ..pieces }
}

/// The flag that marks the last frame of a Connect stream.
const END_OF_STREAM: u8 = 2;

#[derive(Serialize)]
struct ErrorBody<'a> {
    code: &'a str,
    message: &'a str,
    details: Vec<Detail<'a>>,
}

#[derive(Serialize)]
struct Detail<'a> {
    r#type: &'a str,
    value: String,
    debug: Option<Value>,
}

/// Returns the error as one line of JSON.
pub(super) fn to_json(error: &Status) -> String {
    let (code, _) = to_connect_code(error.code());
    let details = tonic_types::pb::Status::decode(error.details()).unwrap_or_default().details;
    let body = ErrorBody { code, message: error.message(), details: details.iter().map(to_connect_detail).collect() };
    serde_json::to_string(&body).unwrap_or_default()
}

/// Returns the frame that ends a Connect stream with this status.
fn to_last_frame(end: &Status) -> Vec<u8> {
    let text = if end.code() == Code::Ok {
        "{}".to_owned()
    } else {
        let reasons = Value::from_iter(find_reason(end));
        format!(r#"{{"error":{},"metadata":{{"{REASON_HEADER}":{reasons}}}}}"#, to_json(end))
    };
    [&frame_header(END_OF_STREAM, text.len()), text.as_bytes()].concat()
}

fn find_reason(error: &Status) -> Option<&str> {
    error.metadata().get(REASON_HEADER)?.to_str().ok()
}

/// If `error` is about the resume token, adds that the token came from a header and not from the body.
pub(super) fn mention_event_id(error: Status) -> Status {
    if find_reason(&error) != Some(ErrorReason::ResumeTokenInvalid.name()) {
        return error;
    }
    let message = format!("{}. This request's token is the header Last-Event-ID", error.message());
    Status::with_details_and_metadata(error.code(), message, error.details().to_vec().into(), error.metadata().clone())
}

/// Builds the response to a call that has failed before its first message.
pub(super) fn build_error_response(error: &Status, format: Format, budget: &Arc<Budget>) -> Response<Body> {
    let to_body = |bytes: Vec<u8>| Body::new(Full::new(budget.track_unread(bytes.into(), ())));
    if let Format::Stream(_) = format {
        return format.build_response(to_body(to_last_frame(error)));
    }
    let mut response = Format::Unary(Codec::Json).build_response(to_body((to_json(error) + "\n").into_bytes()));
    let (_, http) = to_connect_code(error.code());
    set_status(&mut response, StatusCode::from_u16(http).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR));
    if let Some(reason) = find_reason(error).and_then(|reason| reason.parse().ok()) {
        response.headers_mut().insert(REASON_HEADER, reason);
    }
    response
}

/// Sets the HTTP status code, and adds any header that HTTP requires for that code.
pub(super) fn set_status(response: &mut Response<Body>, status: StatusCode) {
    *response.status_mut() = status;
    let (name, value) = match status {
        StatusCode::UNAUTHORIZED => (WWW_AUTHENTICATE, "Bearer"),
        StatusCode::METHOD_NOT_ALLOWED => (ALLOW, "POST"),
        _ => return,
    };
    response.headers_mut().insert(name, HeaderValue::from_static(value));
}

fn to_connect_detail(any: &Any) -> Detail<'_> {
    let name = any.type_url.rsplit('/').next().unwrap_or_default();
    let debug = DESCRIPTORS.get_message_by_name(name).and_then(|descriptor| {
        let message = DynamicMessage::decode(descriptor, &any.value[..]).ok()?;
        message.serialize_with_options(serde_json::value::Serializer, &WITH_ZERO_VALUES).ok()
    });
    Detail { r#type: name, value: STANDARD_NO_PAD.encode(&any.value), debug }
}

/// Returns the name and HTTP status that the Connect protocol defines for a gRPC code.
const fn to_connect_code(code: Code) -> (&'static str, u16) {
    match code {
        Code::Cancelled => ("canceled", 499),
        Code::Ok | Code::Unknown => ("unknown", 500),
        Code::InvalidArgument => ("invalid_argument", 400),
        Code::DeadlineExceeded => ("deadline_exceeded", 504),
        Code::NotFound => ("not_found", 404),
        Code::AlreadyExists => ("already_exists", 409),
        Code::PermissionDenied => ("permission_denied", 403),
        Code::ResourceExhausted => ("resource_exhausted", 429),
        Code::FailedPrecondition => ("failed_precondition", 400),
        Code::Aborted => ("aborted", 409),
        Code::OutOfRange => ("out_of_range", 400),
        Code::Unimplemented => ("unimplemented", 501),
        Code::Internal => ("internal", 500),
        Code::Unavailable => ("unavailable", 503),
        Code::DataLoss => ("data_loss", 500),
        Code::Unauthenticated => ("unauthenticated", 401),
    }
}
