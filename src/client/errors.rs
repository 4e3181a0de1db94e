//! Reads the details of a failed call.

use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::time::Duration;

use tonic::{Code, Status};
use tonic_types::{FieldViolation, StatusExt};

use super::Address;
use crate::pb::ErrorReason;

/// The metadata key that marks the status of a connection that was lost during a call.
const CONNECTION_LOST: &str = "razz-connection-lost";

/// Why a call failed. It is displayed as the API writes it, such as `TABLE_FULL`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum Reason {
    /// The dealer has stated this reason.
    Stated(ErrorReason),
    /// A newer dealer has stated a reason that this release does not know.
    Newer(String),
    /// The connection has failed.
    NoAnswer,
    /// No response has arrived in time.
    DeadlineExceeded,
    /// The status has only this code, as that of a proxy does.
    Code(Code),
    /// The error has no reason, as when this program has made it.
    #[default]
    None,
}

impl Reason {
    /// Returns the reason that a dealer has stated in `status`, or [`Reason::None`].
    pub fn stated_in(status: &Status) -> Reason {
        status.get_details_error_info().map_or_default(|info| Reason::from_name(info.reason))
    }

    fn from_name(name: String) -> Reason {
        ErrorReason::from_name(&name).map_or(Reason::Newer(name), Reason::Stated)
    }

    /// Returns the dealer's reason, or `Unspecified` if it has stated none that this release knows.
    pub const fn stated(&self) -> ErrorReason {
        if let Reason::Stated(reason) = self { *reason } else { ErrorReason::Unspecified }
    }
}

impl PartialEq<ErrorReason> for Reason {
    fn eq(&self, other: &ErrorReason) -> bool {
        *self == Reason::Stated(*other)
    }
}

impl fmt::Display for Reason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Reason::Stated(reason) => f.write_str(reason.name()),
            Reason::Newer(name) => f.write_str(name),
            Reason::NoAnswer => f.write_str("NO_ANSWER"),
            Reason::DeadlineExceeded => f.write_str("DEADLINE_EXCEEDED"),
            Reason::Code(code) => write!(f, "{code:?}"),
            Reason::None => Ok(()),
        }
    }
}

/// The error of a call that was rejected or got no response.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{reason}: {message}")]
pub struct FailedCall {
    /// Why the call failed.
    pub reason: Reason,
    /// Whether a retry may succeed, at this dealer or another. The request takes effect at most once, however often it
    /// is sent.
    pub again: bool,
    /// The error message from the dealer or the transport.
    pub message: String,
    /// The error's metadata, such as `balance`. `error_reason.proto` lists the keys for each reason.
    pub facts: BTreeMap<String, String>,
}

impl FailedCall {
    pub(crate) fn new(reason: Reason, again: bool, message: &str) -> FailedCall {
        FailedCall { reason, again, message: message.to_owned(), facts: BTreeMap::new() }
    }

    /// Returns the metadata value whose key is `fact`, parsed as an integer.
    pub fn number(&self, fact: &str) -> Option<i64> {
        self.facts.get(fact)?.parse().ok()
    }
}

impl From<Status> for FailedCall {
    fn from(status: Status) -> FailedCall {
        let failed = |reason, again| FailedCall::new(reason, again, status.message());
        match (status.get_details_error_info(), status.code()) {
            (_, Code::DeadlineExceeded) => failed(Reason::DeadlineExceeded, true),
            // A status with a reason comes from the dealer itself.
            (Some(info), code) => {
                let again = matches!(code, Code::Unavailable | Code::ResourceExhausted);
                FailedCall {
                    facts: info.metadata.into_iter().collect(),
                    ..failed(Reason::from_name(info.reason), again)
                }
            }
            // tonic reports lost connections and its own timeouts with these codes.
            (None, Code::Unavailable | Code::Unknown | Code::Internal | Code::Cancelled) => {
                failed(Reason::NoAnswer, true)
            }
            (None, code) => failed(Reason::Code(code), false),
        }
    }
}

/// Returns the status message if `error` is a gRPC status.
pub fn status_message(error: &(dyn Error + 'static)) -> Option<String> {
    error.downcast_ref::<Status>().map(|status| status.message().to_owned())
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
    pub reason: Reason,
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
            reason: Reason::None,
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
        let metadata = status.get_details_error_info().map_or_default(|info| info.metadata);

        Problem {
            reason: Reason::stated_in(&status),
            metadata: metadata.into_iter().collect(),
            fields: violations.into_iter().map(InvalidField::from).collect(),
            retry_after: status.get_details_retry_info().and_then(|info| info.retry_delay),
            ..Problem::new(kind, status.message())
        }
    }
}

#[cfg(test)]
mod tests {
    use tonic_types::ErrorDetails;

    use super::*;

    #[test]
    fn failed_call_has_a_typed_reason_with_the_name_that_users_see() {
        let stating = |name| Status::with_error_details(Code::Aborted, "", ErrorDetails::with_error_info(name, "", []));
        let cases = [
            (stating("TABLE_FULL"), Reason::Stated(ErrorReason::TableFull), "TABLE_FULL"),
            (stating("FROM_THE_FUTURE"), Reason::Newer("FROM_THE_FUTURE".to_owned()), "FROM_THE_FUTURE"),
            (Status::deadline_exceeded(""), Reason::DeadlineExceeded, "DEADLINE_EXCEEDED"),
            (Status::unavailable(""), Reason::NoAnswer, "NO_ANSWER"),
            (Status::unimplemented(""), Reason::Code(Code::Unimplemented), "Unimplemented"),
        ];

        for (status, reason, name) in cases {
            let failed = FailedCall::from(status);

            assert_eq!((&failed.reason, failed.reason.to_string().as_str()), (&reason, name));
        }
    }
}
