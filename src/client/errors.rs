//! Reads the details of a failed call.

use std::collections::BTreeMap;
use std::error::Error;
use std::time::Duration;

use tonic::{Code, Status};
use tonic_types::{FieldViolation, StatusExt};

use super::Address;

/// The metadata key that marks the status of a connection that was lost during a call.
const CONNECTION_LOST: &str = "razz-connection-lost";

/// Returns the name of the status's `razz.dealer.v1.ErrorReason` without its prefix, or an empty string if the status
/// has no reason.
pub fn reason(status: &Status) -> String {
    status.get_details_error_info().map_or_default(|info| info.reason)
}

/// Returns the status message if `error` is a gRPC status.
pub fn status_message(error: &(dyn Error + 'static)) -> Option<String> {
    error.downcast_ref::<Status>().map(|status| status.message().to_owned())
}

/// Returns the value of `name` in the status's `ErrorInfo` metadata.
pub fn error_info_value(status: &Status, name: &str) -> Option<String> {
    status.get_details_error_info()?.metadata.get(name).cloned()
}

/// Returns whether `error` means that the dealer is unreachable or overloaded, or that the connection was lost during a
/// call.
pub fn is_unavailable(error: &(dyn Error + 'static)) -> bool {
    let status = error.downcast_ref::<Status>();
    error.is::<tonic::transport::Error>()
        || status.is_some_and(|status| FailedCall::from(status.clone()).again)
        || error.downcast_ref::<FailedCall>().is_some_and(|failed| failed.again)
}

/// Replaces a transport error during a call with a readable message. A status that the dealer sent is recognised by
/// having no source error, and is returned unchanged.
pub(crate) fn explain_connection_loss(status: Status, address: &Address) -> Status {
    if status.source().is_none() || !is_unavailable(&status) {
        return status;
    }
    let mut lost = Status::unavailable(format!("the connection to the service at {address} was lost"));
    lost.metadata_mut().insert(CONNECTION_LOST, 1.into());
    lost
}

/// Returns whether [`explain_connection_loss`] has made this error.
pub(crate) fn is_connection_loss(error: &(dyn Error + 'static)) -> bool {
    error.downcast_ref::<Status>().is_some_and(|status| status.metadata().contains_key(CONNECTION_LOST))
}

/// The error of a failed call.
#[derive(Debug)]
pub enum CallError {
    /// The dealer rejected the request, with this message.
    Refused(String),
    /// The call failed for a reason other than an invalid request.
    Failed(anyhow::Error),
}

impl From<Status> for CallError {
    fn from(status: Status) -> CallError {
        match status.code() {
            Code::InvalidArgument | Code::NotFound | Code::AlreadyExists | Code::FailedPrecondition | Code::Aborted => {
                CallError::Refused(status.message().to_owned())
            }
            _ => CallError::Failed(status.into()),
        }
    }
}

/// The category of a problem, which determines what the caller can do about it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ProblemKind {
    /// The caller needs a different token.
    NotAuthenticated,
    /// The caller is not permitted to make the request.
    NotAllowed,
    /// The requested resource does not exist.
    NotFound,
    /// The request was rejected and had no effect. It must be changed before it is sent again.
    Refused,
    /// The call failed and can be retried later. A command may have taken effect.
    Failed,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Problem {
    pub kind: ProblemKind,
    /// The name of an `ErrorReason`, or empty if the status has none.
    pub reason: String,
    /// The error message, for display only. Base decisions on `reason` and `metadata`.
    pub message: String,
    /// The metadata of the `ErrorInfo`.
    pub metadata: BTreeMap<String, String>,
    pub fields: Vec<InvalidField>,
    /// How long to wait before retrying.
    pub retry_after: Option<Duration>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct InvalidField {
    pub path: String,
    /// A description of the expected value.
    pub description: String,
    /// The machine-readable reason for the violation. Empty for most violations.
    pub reason: String,
}

impl From<FieldViolation> for InvalidField {
    fn from(wrong: FieldViolation) -> InvalidField {
        InvalidField { reason: wrong.reason, path: wrong.field, description: wrong.description }
    }
}

impl Problem {
    pub fn new(kind: ProblemKind, message: impl Into<String>) -> Problem {
        Problem {
            kind,
            reason: String::new(),
            message: message.into(),
            metadata: BTreeMap::new(),
            fields: Vec::new(),
            retry_after: None,
        }
    }

    /// Returns the metadata value for `key`.
    pub fn metadata_value(&self, key: &str) -> Option<&str> {
        self.metadata.get(key).map(String::as_str)
    }
}

impl From<Status> for Problem {
    fn from(status: Status) -> Problem {
        // Only transport errors have a source. Retry soon, since the connection may just have reached its maximum age.
        if status.source().is_some() {
            let lost = Problem::new(ProblemKind::Failed, "the dealer cannot be reached");
            return Problem { retry_after: Some(Duration::from_millis(100)), ..lost };
        }
        if status.code() == Code::Unimplemented {
            return Problem::new(ProblemKind::Refused, "this feature needs a newer dealer");
        }

        let kind = match status.code() {
            Code::Unauthenticated => ProblemKind::NotAuthenticated,
            Code::PermissionDenied => ProblemKind::NotAllowed,
            Code::NotFound => ProblemKind::NotFound,
            Code::InvalidArgument | Code::AlreadyExists | Code::FailedPrecondition | Code::Aborted => {
                ProblemKind::Refused
            }
            _ => ProblemKind::Failed,
        };

        let violations = status.get_details_bad_request().map_or_default(|bad| bad.field_violations);
        let (reason, metadata) = status.get_details_error_info().map_or_default(|info| (info.reason, info.metadata));

        Problem {
            reason,
            metadata: metadata.into_iter().collect(),
            fields: violations.into_iter().map(InvalidField::from).collect(),
            retry_after: status.get_details_retry_info().and_then(|info| info.retry_delay),
            ..Problem::new(kind, status.message())
        }
    }
}

/// The error of a call that was rejected or got no response.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{reason}: {message}")]
pub struct FailedCall {
    /// The name of a `razz.dealer.v1.ErrorReason` without its prefix. If the status has no reason, this is `NO_ANSWER`,
    /// `DEADLINE_EXCEEDED` or the name of the gRPC code.
    pub reason: String,
    /// Whether a retry may succeed, at this dealer or another. The request takes effect at most once, however often it
    /// is sent.
    pub again: bool,
    /// The error message from the dealer or the transport.
    pub message: String,
    /// The error's metadata, such as `balance`. `error_reason.proto` lists the keys for each reason.
    pub facts: BTreeMap<String, String>,
}

pub(super) const DEADLINE_EXCEEDED: &str = "DEADLINE_EXCEEDED";

impl FailedCall {
    pub(crate) fn new(reason: &str, again: bool, message: &str) -> FailedCall {
        FailedCall { reason: reason.to_owned(), again, message: message.to_owned(), facts: BTreeMap::new() }
    }

    /// Returns the metadata value whose key is `fact`, parsed as an integer.
    pub fn number(&self, fact: &str) -> Option<i64> {
        self.facts.get(fact)?.parse().ok()
    }
}

impl From<Status> for FailedCall {
    fn from(status: Status) -> FailedCall {
        let failed = |reason: &str, again| FailedCall::new(reason, again, status.message());
        match (reason(&status), status.code()) {
            (_, Code::DeadlineExceeded) => failed(DEADLINE_EXCEEDED, true),
            // A status with a reason comes from the dealer itself.
            (reason, code) if !reason.is_empty() => {
                let facts = status.get_details_error_info().map(|info| info.metadata.into_iter().collect());
                let again = matches!(code, Code::Unavailable | Code::ResourceExhausted);
                FailedCall { facts: facts.unwrap_or_default(), ..failed(&reason, again) }
            }
            // tonic reports lost connections and its own timeouts with these codes.
            (_, Code::Unavailable | Code::Unknown | Code::Internal | Code::Cancelled) => failed("NO_ANSWER", true),
            (_, code) => failed(&format!("{code:?}"), false),
        }
    }
}
