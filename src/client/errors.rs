//! Reads the details of a failed call.

use std::error::Error;

use tonic::{Code, Status};
use tonic_types::StatusExt;

use super::{Address, FailedCall};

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
