//! A failed call, with the details that a person needs.

use std::error::Error;
use std::time::Duration;

use tonic::{Code, Status};
use tonic_types::StatusExt;

/// What the caller can do about a problem.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ProblemKind {
    /// Get another token.
    NotAuthenticated,
    /// Nothing, with this role.
    NotAllowed,
    /// Ask for something that exists.
    NotFound,
    /// Change the request. Nothing was done.
    Refused,
    /// Repeat the request later. A command may have been carried out.
    Failed,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Problem {
    pub kind: ProblemKind,
    /// A name of `ErrorReason`, or empty.
    pub reason: String,
    pub message: String,
    /// Each wrong field, and what would be right.
    pub fields: Vec<(String, String)>,
    /// When a retry can succeed.
    pub retry_after: Option<Duration>,
}

impl Problem {
    pub fn new(kind: ProblemKind, message: impl Into<String>) -> Problem {
        Problem { kind, reason: String::new(), message: message.into(), fields: Vec::new(), retry_after: None }
    }
}

impl From<Status> for Problem {
    fn from(status: Status) -> Problem {
        let kind = match status.code() {
            // An answer of the service has no source. The connection may only have reached its age.
            _ if status.source().is_some() => {
                let lost = Problem::new(ProblemKind::Failed, "the dealer cannot be reached");
                return Problem { retry_after: Some(Duration::from_millis(100)), ..lost };
            }
            Code::Unimplemented => return Problem::new(ProblemKind::Refused, "this needs a newer dealer"),
            Code::Unauthenticated => ProblemKind::NotAuthenticated,
            Code::PermissionDenied => ProblemKind::NotAllowed,
            Code::NotFound => ProblemKind::NotFound,
            Code::InvalidArgument | Code::AlreadyExists | Code::FailedPrecondition | Code::Aborted => {
                ProblemKind::Refused
            }
            _ => ProblemKind::Failed,
        };
        let wrong = status.get_details_bad_request().map(|bad| bad.field_violations).unwrap_or_default();
        Problem {
            reason: super::reason(&status),
            fields: wrong.into_iter().map(|wrong| (wrong.field, wrong.description)).collect(),
            retry_after: status.get_details_retry_info().and_then(|info| info.retry_delay),
            ..Problem::new(kind, status.message())
        }
    }
}
