//! The errors that a store returns.

/// An error from a store. Nothing was stored, unless the variant says otherwise.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StoreError {
    /// Another command committed first, or the server was restarted. Reload and decide again.
    #[error("another command changed the same data first")]
    Conflict,
    /// The operation waited too long for other commands, a lock or a connection. Retry later.
    #[error("the database is too busy")]
    Busy,
    /// The request ID has already been used.
    #[error("there is already a record with this request ID")]
    DuplicateRequest,
    /// A wallet does not have enough chips.
    #[error("the wallet does not have enough chips")]
    BalanceTooLow,
    /// A wallet or a table would hold more than [`crate::engine::Chips::MAX`].
    #[error("the command was rejected, because a wallet or a table would exceed the maximum number of chips")]
    ChipLimit,
    /// This dealer's database role may not deposit or withdraw chips.
    #[error("this dealer cannot deposit or withdraw chips: its database role is not a member of razz_cashier")]
    NotCashier,
    /// The deck is encrypted with a retired key.
    #[error("the key for new decks is retired: put the new key first in --key-file")]
    KeyRetired,
    /// The key cannot be retired, because decks are still encrypted with it.
    #[error("some decks still need this key: run `razz-dealer keys rewrap` first")]
    KeyNeeded,
    /// The key cannot be retired, because no deck was ever encrypted with it.
    #[error("no deck was ever encrypted with this key")]
    KeyUnknown,
    /// The database cannot be used in its current configuration. An operator must fix it.
    #[error("the database cannot be used: {0}")]
    Unusable(String),
    /// The database's encoding lacks a character. No retry can succeed, and other requests still work.
    #[error(
        "the database cannot store a character of the request or of the caller's name ({0}): use only ASCII \
         characters, or move the data to a database with the encoding UTF8"
    )]
    UnstorableText(String),
    /// The database cannot be reached.
    #[error("the database is unreachable: {0}")]
    Unreachable(String),
    /// The connection was lost during the commit, which may or may not have succeeded.
    #[error("the connection to the database was lost during the commit: retry the call with the same request_id")]
    OutcomeUnknown,
    /// The stored data is invalid or inconsistent.
    #[error("the stored data is damaged: {0}")]
    Corrupt(String),
    /// The partition of a month, such as `2027-01`, was detached or dropped.
    #[error("the stored data is damaged: {}", StoreError::describe_missing_month(.0))]
    MissingMonth(String),
    /// A change violates a constraint. The fault may be in the change or in the stored data.
    #[error(
        "the change breaks a rule of the database, and was not stored: {0}; run `razz-dealer reconcile` to check the \
         stored data"
    )]
    RejectedChange(String),
    /// The file is another program's SQLite database. A dump leaves out the application ID by which ours are known.
    #[error(
        "it is not a database of this service. If it was loaded from the `.dump` of one, run `PRAGMA application_id = \
         1382120058;` on it"
    )]
    ForeignDatabase,
    /// The file is no database, or another build has migrated it. The text says which.
    #[error("{0}")]
    Unrecognised(String),
    /// Another process is using the database file.
    #[error("another process is using the database")]
    Held,
    /// The schema is not the one that this version needs.
    #[error("the schema has version {found}, but {needed} is needed: run `razz-dealer migrate` as the schema's owner")]
    NotMigrated {
        /// The database's schema version, or 0 if it has no schema.
        found: i64,
        /// The required schema version.
        needed: i64,
    },
    /// The database was written by a newer version.
    #[error("the database has format {found}; this version knows formats up to {known}")]
    NewerFormat {
        /// The database's format.
        found: i64,
        /// The newest format that this version supports.
        known: i64,
    },
    /// The command is forbidden because the player is suspended.
    #[error("the player is suspended: staff must reinstate them first")]
    Suspended,
    /// The dealer must not serve this database. The text says why, and what to run.
    #[error("{0}")]
    RoomHeld(String),
}

impl StoreError {
    /// An audit's finding has this text, whose hash is in saved acknowledgements.
    pub(crate) fn describe_missing_month(month: &str) -> String {
        format!("a partition of {month} is missing: attach or restore it")
    }

    /// Whether some stored data is invalid or missing. Other data may still be readable.
    pub(crate) const fn is_damage(&self) -> bool {
        matches!(self, StoreError::Corrupt(_) | StoreError::MissingMonth(_))
    }

    /// Whether this error means that the whole store is failing, rather than just one request.
    pub const fn is_outage(&self) -> bool {
        use StoreError::{Held, NotMigrated, OutcomeUnknown, RoomHeld, Unreachable, Unusable};
        matches!(self, Unreachable(_) | Held | NotMigrated { .. } | OutcomeUnknown | Unusable(_) | RoomHeld(_))
    }
}
