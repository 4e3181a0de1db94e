//! The error type of the signed log.

use crate::evidence::Subject;
use crate::store::StoreError;

/// An error from an operation on the signed log.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum LogError {
    /// There is no checkpoint.
    #[error(
        "the log is not signed: create a key with `razz-dealer tlog new-key`, run `razz-dealer tlog start`, and give \
         the key to `serve --tlog-key-file`"
    )]
    NotSigned,
    /// No checkpoint covers the leaf yet.
    #[error(
        "the hand is not in the signed log yet: try again in a second. If this persists, check that a dealer is \
         signing the log"
    )]
    NotLoggedYet,
    /// The log contradicts itself, its checkpoint, or a state that this process saw earlier.
    #[error("the log has forked: {0}. The database was restored or changed")]
    Forked(String),
    /// The stored records differ from those that were logged.
    #[error("{0} does not match the log: its records or its leaf were changed. Run `razz-dealer reconcile`")]
    Differs(Subject),
    /// The log was signed with a different key. A log can be extended only with a key that has already signed it.
    #[error("the log {0} was started with another key: add that key, or start a new log with a differently named key")]
    OtherKey(String),
    /// The log does not begin with the leaves that a feed reader has already received.
    #[error(
        "this resume_token does not match the log: either the token is from another log, or entries that you received \
         were lost in a database restore. Resume with an older token and skip the entries that you already have. \
         Review any entry that you received earlier but that is not sent again"
    )]
    CursorUnknown,
    /// The next feed entry contains a record whose format is too new for this dealer. The value is the format version.
    #[error("the next entry has record format {0}, which this dealer is too old to read: connect to a newer dealer")]
    TooNew(u32),
    /// A key with this name has already signed the log. A repaired log counts as a different log, so it needs a key
    /// with a new name.
    #[error("a key with this name has already signed the log: to repair the log, use a key with a new name")]
    NameTaken,
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}
