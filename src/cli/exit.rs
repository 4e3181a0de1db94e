//! The exit codes, and how errors map to them.

use std::io::ErrorKind;

use crate::dealer::DealerError;
use crate::store::StoreError;
use crate::world::NoEntropy;

/// Exit code: the command succeeded and found no problems.
pub const CLEAN: u8 = 0;
/// Exit code: the command found a problem.
pub const FINDING: u8 = 1;
/// Exit code: the command line is invalid, or a file or folder that it specifies cannot be used.
pub const UNUSABLE: u8 = 2;
/// Exit code: something that the command needs is unavailable, such as an address, a database or the service.
pub const UNAVAILABLE: u8 = 3;

/// An error with a replacement message and the original error's exit code. The message is already terminal-safe.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(super) struct RewordedError {
    pub message: String,
    pub code: u8,
}

/// Returns whether the database or its setup must be fixed first, so that a retry would not help.
pub(super) const fn is_permanent(error: &StoreError) -> bool {
    use StoreError as E;
    error.is_damage()
        || matches!(error, E::RejectedChange(_) | E::UnstorableText(_) | E::KeyRetired | E::NotCashier | E::Unusable(_))
        || matches!(error, E::ForeignDatabase | E::Unrecognised(_) | E::NewerFormat { .. } | E::NotMigrated { .. })
}

/// Returns whether a retry may succeed, as when an address is in use or the disk is full. A file that is missing or
/// cannot be read or created is a permanent error, which the user must fix.
fn is_temporary(error: &std::io::Error) -> bool {
    use ErrorKind::{AddrInUse, AddrNotAvailable, FileTooLarge, QuotaExceeded, StorageFull};
    matches!(error.kind(), AddrInUse | AddrNotAvailable | FileTooLarge | QuotaExceeded | StorageFull)
}

/// Returns the exit code for an error: 3 if something is unavailable, or 2 if the input cannot be used.
pub fn exit_code(error: &anyhow::Error) -> u8 {
    if let Some(RewordedError { code, .. }) = error.downcast_ref() {
        return *code;
    }
    let unavailable = error.chain().any(|cause| {
        let dealer = cause.downcast_ref::<DealerError>();
        // Extract the `StoreError` from `DealerError::Store`, because it does not appear in the error chain.
        let store = if let Some(DealerError::Store(error)) = dealer { Some(error) } else { cause.downcast_ref() };
        store.is_some_and(|error| !is_permanent(error))
            || matches!(dealer, Some(DealerError::Busy | DealerError::Crowded { .. } | DealerError::NoEntropy))
            || cause.downcast_ref().is_some_and(is_temporary)
            || cause.is::<NoEntropy>()
            || crate::client::is_unavailable(cause)
    });
    if unavailable { UNAVAILABLE } else { UNUSABLE }
}
