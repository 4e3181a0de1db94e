//! Decodes a failed call into the details needed to explain it to a user.

use std::collections::BTreeMap;
use std::error::Error;
use std::time::Duration;

use tonic::{Code, Status};
use tonic_types::{FieldViolation, StatusExt};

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
