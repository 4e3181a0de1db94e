//! Classifies a failed call as a rejected request or a server failure.

use tonic::{Code, Status};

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
