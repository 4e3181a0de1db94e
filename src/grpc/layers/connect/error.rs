//! Converts a gRPC status to a Connect error.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use http_body_util::Full;
use prost::Message;
use prost_reflect::DynamicMessage;
use prost_types::Any;
use serde::Serialize;
use serde_json::Value;
use tonic::body::Body;
use tonic::codegen::http::header::{ALLOW, WWW_AUTHENTICATE};
use tonic::codegen::http::{HeaderValue, Response, StatusCode};
use tonic::{Code, Status};

use super::{Codec, Format, frame_header};
use crate::grpc::json::{DESCRIPTORS, WITH_ZERO_VALUES};
use crate::grpc::net::memory::Budget;
use crate::grpc::status::REASON_HEADER;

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
pub(super) fn to_last_frame(end: &Status) -> Vec<u8> {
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
    if find_reason(&error) != Some("RESUME_TOKEN_INVALID") {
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
