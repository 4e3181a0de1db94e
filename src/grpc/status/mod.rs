//! Converts errors into gRPC statuses. Each status has a `google.rpc.ErrorInfo` whose reason is a value of
//! `razz.dealer.v1.ErrorReason`. Other details list the invalid fields, the actions that `Act` would accept, and when
//! to retry.

pub(super) mod dealer;

use std::time::Duration;

use prost::Message;
use prost_types::Any;
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, Response};
use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Code, Status};
use tonic_types::pb::bad_request::FieldViolation;
use tonic_types::pb::{BadRequest as WrongFields, ErrorInfo, RetryInfo};

pub(super) use self::dealer::wallet_changed;
use super::convert::{self, BadRequest};
use super::net::admission::Limit;
use super::net::memory::MAX_REQUEST_BYTES;
use crate::dealer::{DealerError, Turn};
use crate::identity::Role;
use crate::pb::ErrorReason;
use crate::telemetry::{self, CallDetails};

/// The `domain` of every `google.rpc.ErrorInfo` that the dealer sends.
pub const DOMAIN: &str = "razz.dealer.v1";

/// The header or trailer that repeats an error's reason, for programs that cannot decode the error's details.
pub(super) const REASON_HEADER: &str = "razz-reason";

/// The message that callers receive for an internal error.
const INTERNAL_ERROR_MESSAGE: &str = "internal error; see the dealer's log for details";

/// How long a caller should wait before retrying, for example when the dealer is overloaded.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// The code, reason, metadata and details of a status, without its message.
struct StatusParts {
    code: Code,
    reason: ErrorReason,
    /// The cause in the log.
    cause: Option<&'static str>,
    metadata: Vec<(&'static str, String)>,
    details: Vec<Any>,
}

impl StatusParts {
    const fn new(code: Code, reason: ErrorReason) -> StatusParts {
        StatusParts { code, reason, cause: None, metadata: Vec::new(), details: Vec::new() }
    }

    const fn failed_precondition(reason: ErrorReason) -> StatusParts {
        StatusParts::new(Code::FailedPrecondition, reason)
    }

    fn with_metadata(mut self, name: &'static str, value: &dyn ToString) -> StatusParts {
        self.metadata.push((name, value.to_string()));
        self
    }

    /// Adds a `cause` to the metadata, to distinguish errors that share a reason. `error_reason.proto` lists the
    /// causes.
    fn with_cause(self, cause: &'static str) -> StatusParts {
        self.with_metadata("cause", &cause).with_logged_cause(cause)
    }

    /// Adds a cause that only the log shows.
    const fn with_logged_cause(mut self, cause: &'static str) -> StatusParts {
        self.cause = Some(cause);
        self
    }

    fn add_to_call_details(&self, message: &str, call: &mut CallDetails) {
        // Other messages can quote the request, or reveal the rejected action.
        let is_about_service = matches!(
            self.code,
            Code::Unauthenticated | Code::ResourceExhausted | Code::Unavailable | Code::Internal | Code::DataLoss
        );
        let is_about_form = self.reason == ErrorReason::RequestUnreadable || self.cause == Some("ROLE_MISSING");
        call.error = (is_about_service || is_about_form).then(|| message.to_owned());
        // The code that found the error may know a more exact cause than the API has.
        call.cause = call.cause.or(self.cause);
        call.seq = self.metadata.iter().find(|(name, _)| *name == "seq").and_then(|(_, seq)| seq.parse().ok());
    }

    fn retry_after(mut self, delay: Duration) -> StatusParts {
        self.details.push(pack_any("google.rpc.RetryInfo", &RetryInfo { retry_delay: delay.try_into().ok() }));
        self
    }

    fn with_turn(mut self, turn: Option<&Turn>) -> StatusParts {
        self.details.extend(turn.map(|turn| pack_any("razz.dealer.v1.Turn", &convert::turn_to_proto(turn))));
        self
    }

    fn into_status(mut self, message: String) -> Status {
        let name = self.reason.name();
        telemetry::describe_call(|call| {
            call.reason = Some(name);
            self.add_to_call_details(&message, call);
        });

        let metadata = self.metadata.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
        let info = ErrorInfo { reason: name.to_owned(), domain: DOMAIN.to_owned(), metadata };
        self.details.insert(0, pack_any("google.rpc.ErrorInfo", &info));
        let status =
            tonic_types::pb::Status { code: self.code.into(), message: message.clone(), details: self.details };
        let mut metadata = MetadataMap::new();
        metadata.insert(REASON_HEADER, MetadataValue::from_static(name));
        Status::with_details_and_metadata(self.code, message, status.encode_to_vec().into(), metadata)
    }
}

fn pack_any(name: &str, message: &impl Message) -> Any {
    Any { type_url: format!("type.googleapis.com/{name}"), value: message.encode_to_vec() }
}

/// Returns the status for a call that missed its deadline.
pub(super) fn deadline_exceeded() -> Status {
    let message = "the call did not finish within its deadline; retry with the same request_id to learn its outcome";
    StatusParts::new(Code::DeadlineExceeded, ErrorReason::OutcomeUnknown).into_status(message.to_owned())
}

/// Returns the status for a request that did not arrive completely within `limit`. The request was not executed.
pub(super) fn request_timed_out(limit: Duration) -> Status {
    let message = format!("the request did not arrive within {} seconds", limit.as_secs());
    let parts = StatusParts::new(Code::DeadlineExceeded, ErrorReason::OutcomeUnknown);
    parts.with_logged_cause("REQUEST_INCOMPLETE").into_status(message)
}

/// Returns the status for a request that the server cannot decode.
pub(super) fn unreadable_request(code: Code, message: impl Into<String>) -> Status {
    StatusParts::new(code, ErrorReason::RequestUnreadable).into_status(message.into())
}

/// Returns the status for a request that exceeds the size limit, before or after decompression.
pub(super) fn request_too_long() -> Status {
    let parts = StatusParts::new(Code::InvalidArgument, ErrorReason::RequestUnreadable);
    parts
        .with_metadata("limit", &MAX_REQUEST_BYTES)
        .into_status(format!("the request is longer than {MAX_REQUEST_BYTES} bytes"))
}

/// Returns the status for an internal error. The details are only in the dealer's log.
pub(super) fn internal_error() -> Status {
    StatusParts::new(Code::Internal, ErrorReason::Internal).into_status(INTERNAL_ERROR_MESSAGE.to_owned())
}

/// Returns the status for an export whose `resume_token` is malformed or was issued for a different filter.
pub(super) fn invalid_export_token() -> Status {
    let message = "the resume_token is not from an export with this filter; omit the token to restart the export";
    StatusParts::new(Code::InvalidArgument, ErrorReason::ResumeTokenInvalid).into_status(message.to_owned())
}

/// Returns the status for a malformed `resume_token` in `WatchLog`.
pub(super) fn invalid_feed_token() -> Status {
    let message =
        "the resume_token is not from WatchLog: pass a token unchanged, or omit it to start at the first entry";
    StatusParts::new(Code::InvalidArgument, ErrorReason::ResumeTokenInvalid).into_status(message.to_owned())
}

/// Returns the status for a command whose caller lost access during the call. The command may still be committed.
pub(super) fn command_interrupted(why: &dyn std::fmt::Display) -> Status {
    let message = format!("{why}; retry with the same request_id to learn its outcome");
    StatusParts::new(Code::Unavailable, ErrorReason::OutcomeUnknown).into_status(message)
}

/// Returns the status for a call to an unknown method.
pub(super) fn no_such_method() -> Status {
    let message = "there is no such method: expected a path such as /razz.dealer.v1.DealerService/Act. If the path is \
                   right, the service is older than the client";
    StatusParts::new(Code::Unimplemented, ErrorReason::MethodNotFound).into_status(message.to_owned())
}

/// Returns the status for a large request on a connection that already has too many incomplete requests.
pub(super) fn too_many_partial_requests() -> Status {
    let parts = StatusParts::new(Code::ResourceExhausted, ErrorReason::Overloaded).retry_after(RETRY_DELAY);
    parts.into_status("too many requests on this connection are incomplete".to_owned())
}

/// Returns the status for a call that exceeds one of its caller's limits. `what` says what is limited, in the plural,
/// such as "open streams".
pub(super) fn rate_limited(what: &str, limit: u32, retry_after: Duration) -> Status {
    let parts = StatusParts::new(Code::ResourceExhausted, ErrorReason::RateLimited).with_metadata("limit", &limit);
    parts.retry_after(retry_after).into_status(format!("too many {what}: the limit for each caller is {limit}"))
}

/// Returns the status for a call on a connection that exceeds a connection limit.
pub(super) fn too_many_connections(limit: Limit) -> Status {
    let (count, scope) = describe_limit(limit);
    let advice = match limit {
        Limit::Streams(_) => {
            "retry later, share an HTTP/2 connection between streams, or raise the dealer's \
             --max-connections and --max-connections-per-address"
        }
        _ => "reuse an open connection, or retry later",
    };
    let message = format!("too many connections {scope} (the limit is {count}): {advice}");
    let parts = StatusParts::new(Code::ResourceExhausted, ErrorReason::Overloaded).with_metadata("limit", &count);
    parts.retry_after(RETRY_DELAY).into_status(message)
}

/// Returns the final status of a stream whose connection is closing. If the connection was evicted, `evicted_for` is
/// the limit that caused the eviction.
pub(super) fn stream_closed(evicted_for: Option<Limit>) -> Status {
    let Some((count, scope)) = evicted_for.map(describe_limit) else {
        // The dealer is stopping, or the connection has reached its maximum age.
        telemetry::describe_call(|call| call.is_routine = true);
        return DealerError::Closed.into();
    };

    let message = format!(
        "this connection was closed for a newer one, because there are too many connections {scope} \
         (the limit is {count}): resume the stream, and share connections between calls"
    );
    let parts = StatusParts::new(Code::Unavailable, ErrorReason::StreamClosed).with_metadata("limit", &count);
    parts.with_logged_cause("CONNECTION_LIMIT").retry_after(RETRY_DELAY).into_status(message)
}

/// Returns the status for a call to a dealer that has not loaded its state.
pub(super) fn not_started(message: String) -> Status {
    let parts = StatusParts::new(Code::Unavailable, ErrorReason::DatabaseUnavailable);
    parts.with_logged_cause("NOT_STARTED").into_status(message)
}

/// Returns the status for a call to a held dealer. The message says why it is held, and what to run.
pub(super) fn room_held(message: String) -> Status {
    StatusParts::new(Code::Unavailable, ErrorReason::RoomHeld).into_status(message)
}

/// Returns the final status of a watch stream that may be out of date.
pub(super) fn link_interrupted() -> Status {
    let message = "this dealer's database is unavailable, or has restarted or failed over: resume the stream, at \
                   another dealer if possible";
    let parts = StatusParts::new(Code::Unavailable, ErrorReason::StreamClosed);
    parts.with_logged_cause("DATABASE_INTERRUPTED").into_status(message.to_owned())
}

/// Returns the final status of a watch stream whose next message does not fit into its connection's memory budget.
pub(super) fn no_room_for_message() -> Status {
    let message =
        "this connection has too many large responses that are still unread: read them, and resume the stream";
    let parts = StatusParts::new(Code::Unavailable, ErrorReason::StreamClosed).retry_after(RETRY_DELAY);
    parts.with_logged_cause("RESPONSES_UNREAD").into_status(message.to_owned())
}

const fn describe_limit(limit: Limit) -> (u32, &'static str) {
    match limit {
        Limit::Total(count) => (count, "to this dealer"),
        Limit::Address(count) => (count, "from one address"),
        Limit::Player(count) => (count, "from one player"),
        Limit::Streams(count) => (count, "with open streams"),
    }
}

/// Encodes a status as response trailers.
pub(super) fn status_to_trailers(status: &Status) -> HeaderMap {
    let mut trailers = HeaderMap::new();
    add_status_headers(&mut trailers, status);
    trailers
}

fn add_status_headers(headers: &mut HeaderMap, status: &Status) {
    if let Err(error) = status.add_header(headers) {
        tracing::error!(%error, "failed to encode an error status into the response headers");
    }
}

/// Adds an `ErrorReason` to the response if it is a transport error, that is, an error that occurred before the request
/// reached its service.
pub(super) fn add_error_reason(mut response: Response<Body>) -> Response<Body> {
    let bare = Status::from_header_map(response.headers()).filter(|status| status.details().is_empty());
    let Some(status) = bare.as_ref().and_then(convert_transport_error) else { return response };
    add_status_headers(response.headers_mut(), &status);
    response
}

/// Converts a transport error into a status with a reason. Returns `None` if the code is not that of a transport error.
fn convert_transport_error(status: &Status) -> Option<Status> {
    Some(match status.code() {
        Code::Internal => unreadable_request(Code::InvalidArgument, status.message()),
        Code::OutOfRange => request_too_long(),
        Code::Unimplemented => no_such_method(),
        _ => return None,
    })
}

impl From<BadRequest> for Status {
    fn from(error: BadRequest) -> Status {
        invalid_field_parts(&error).into_status(error.to_string())
    }
}

/// Builds a `FIELD_INVALID` status that lists each invalid field and what was expected there.
fn invalid_field_parts(error: &BadRequest) -> StatusParts {
    telemetry::describe_call(|call| call.field = error.fields.first().map(|field| field.path.clone()));

    let violations = error.fields.iter().map(|field| FieldViolation {
        field: field.path.clone(),
        description: format!("expected {}", field.expected),
        reason: field.reason.to_owned(),
        ..FieldViolation::default()
    });
    let fields = WrongFields { field_violations: violations.collect() };
    let mut parts = StatusParts::new(Code::InvalidArgument, ErrorReason::FieldInvalid);
    parts.details.push(pack_any("google.rpc.BadRequest", &fields));
    parts
}

pub(super) fn not_authenticated(cause: Option<&'static str>, message: String) -> Status {
    let parts = StatusParts::new(Code::Unauthenticated, ErrorReason::NotAuthenticated);
    match cause {
        Some(cause) => parts.with_cause(cause).into_status(message),
        None => parts.into_status(message),
    }
}

/// Returns the status that ends a stream when the caller's token expires.
pub(super) fn token_expired() -> Status {
    let message = "the token has expired: retry with a new token, and pass the last resume_token if you have one";
    not_authenticated(Some("TOKEN_EXPIRED"), message.to_owned())
}

pub(super) fn not_allowed(cause: &'static str, message: String) -> Status {
    permission_denied(cause).into_status(message)
}

/// Returns the status for a call from another machine to a dealer without access control.
pub(super) fn not_local() -> Status {
    let message = "the dealer has no access control, so it answers only at localhost, and to no proxy. Start it with \
                   --token-keys, or with --trust-callers if only your own platform can reach it";
    not_allowed("WRONG_HOST", message.to_owned())
}

/// Returns the status for a caller who has none of the `needed` roles.
pub(super) fn role_missing(needed: &[Role], message: String) -> Status {
    let names: Vec<_> = needed.iter().map(|role| role.name()).collect();
    permission_denied("ROLE_MISSING").with_metadata("neededRoles", &names.join(",")).into_status(message)
}

/// Returns the words that follow the missing role in a message, if the caller needs two roles at once.
pub(super) fn describe_second_role(role: Option<Role>) -> String {
    role.map_or_default(|role| format!(", together with the role {}", role.name()))
}

/// Returns the status for a player who requests a hand that they did not play, or that does not exist.
pub(super) fn not_dealt_in_status() -> Status {
    not_allowed("NOT_OWN_HAND", "you may only request hands that you were dealt into".to_owned())
}

fn permission_denied(cause: &'static str) -> StatusParts {
    StatusParts::new(Code::PermissionDenied, ErrorReason::NotAllowed).with_cause(cause)
}
