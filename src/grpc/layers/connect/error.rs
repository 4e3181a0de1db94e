//! Converts a gRPC status to a Connect error response.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use prost::Message;
use prost_reflect::DynamicMessage;
use prost_types::Any;
use serde::Serialize;
use serde_json::Value;
use tonic::body::Body;
use tonic::codegen::http::header::{ALLOW, WWW_AUTHENTICATE};
use tonic::codegen::http::{HeaderName, HeaderValue, Response, StatusCode};
use tonic::{Code, Status};
use tonic_types::StatusExt;

use super::Codec;
use super::json::{DESCRIPTORS, WITH_ZERO_VALUES};
use crate::grpc::net::memory::Budget;

/// The header that carries an error's reason, for programs without a protobuf library.
pub(in crate::grpc) const REASON: HeaderName = HeaderName::from_static("razz-reason");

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

pub(super) fn build_error_response(error: &Status, budget: &Arc<Budget>) -> Response<Body> {
    let (code, http) = to_connect_code(error.code());
    let details = tonic_types::pb::Status::decode(error.details()).unwrap_or_default().details;
    let body = ErrorBody { code, message: error.message(), details: details.iter().map(to_connect_detail).collect() };
    let text = serde_json::to_string(&body).unwrap_or_default() + "\n";
    let mut response = Codec::Json.build_response(budget.track_unread(text.into(), None));
    set_status(&mut response, StatusCode::from_u16(http).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR));
    if let Some(reason) = error.get_details_error_info().and_then(|info| info.reason.parse().ok()) {
        response.headers_mut().insert(REASON, reason);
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
