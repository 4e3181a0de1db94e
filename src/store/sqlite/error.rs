//! Converts SQLite errors to `StoreError`.

use crate::store::interface::StoreError;

/// SQLite's result codes. A primary code is the low byte of the extended code.
mod code {
    pub const BUSY: i64 = 5;
    pub const READ_ONLY: i64 = 8;
    pub const CORRUPT: i64 = 11;
    pub const FULL: i64 = 13;
    pub const CONSTRAINT: i64 = 19;
    pub const NOT_A_DATABASE: i64 = 26;
    /// This constant and the following ones are extended result codes.
    pub const WRITE_FAILED: i64 = 778;
    pub const LOCK_FAILED: i64 = 3850;
    pub const SHM_WRITE_FAILED: i64 = 4874;
}

/// The constraint and trigger violations that a valid command can cause, keyed by SQLite's error message.
const KNOWN_VIOLATIONS: [(&str, StoreError); 4] = [
    ("CHECK constraint failed: balance_too_low", StoreError::BalanceTooLow),
    ("CHECK constraint failed: chip_limit", StoreError::ChipLimit),
    ("the key is retired", StoreError::KeyRetired),
    ("UNIQUE constraint failed: staff_records.subject, staff_records.request_id", StoreError::DuplicateRequest),
];

/// Converts an sqlx error to a `StoreError`.
#[expect(clippy::needless_pass_by_value, reason = "what `map_err` takes")]
pub(super) fn to_store_error(error: sqlx::Error) -> StoreError {
    if let Some(cause) = write_failure_cause(&error) {
        return StoreError::Unreachable(cause.to_owned());
    }

    let message = error.as_database_error().map_or_default(sqlx::error::DatabaseError::message);
    match (primary_code(&error), &error) {
        (Some(code::CONSTRAINT), _) => {
            let known = KNOWN_VIOLATIONS.into_iter().find(|(violation, _)| *violation == message);
            known.map_or_else(|| StoreError::RejectedChange(message.to_owned()), |(_, mapped)| mapped)
        }
        (Some(code::BUSY), _) => {
            StoreError::Unreachable("another program has locked the file: end its transaction".to_owned())
        }
        (Some(code::NOT_A_DATABASE), _) => {
            StoreError::Unrecognised("it is not a database of this service, or its header was overwritten".to_owned())
        }
        (Some(code::CORRUPT), _) | (_, sqlx::Error::ColumnDecode { .. } | sqlx::Error::Decode(_)) => {
            StoreError::Corrupt(error.to_string())
        }
        _ => StoreError::Unreachable(error.to_string()),
    }
}

/// Returns the cause if the disk rejected a write. Such a commit has definitely failed, because its last frame never
/// reached the write-ahead log. A failed sync does not count, because that commit may have succeeded.
pub(super) fn write_failure_cause(error: &sqlx::Error) -> Option<&'static str> {
    match (primary_code(error)?, extended_code(error)?) {
        (code::FULL, _) => Some("the disk is full"),
        (code::READ_ONLY, _) => Some("the file or its disk is read-only"),
        (_, code::WRITE_FAILED | code::SHM_WRITE_FAILED) => {
            Some("the disk rejects writes: a quota or size limit has been reached, or the disk is failing")
        }
        (_, code::LOCK_FAILED) => {
            Some("the file cannot be locked: it or its disk is read-only, or locks are not supported")
        }
        _ => None,
    }
}

/// Whether the error means that another process has locked the file.
pub(super) fn is_busy(error: &sqlx::Error) -> bool {
    primary_code(error) == Some(code::BUSY)
}

fn primary_code(error: &sqlx::Error) -> Option<i64> {
    Some(extended_code(error)? & 0xff)
}

fn extended_code(error: &sqlx::Error) -> Option<i64> {
    error.as_database_error()?.code()?.parse().ok()
}
