//! The errors that a store returns.

/// An error from a store. Nothing was stored, unless the variant says otherwise.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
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
    /// The database cannot be used in its current configuration, or cannot store a request's text. An operator must
    /// fix it.
    #[error("{}{}", unusable_prefix(.0), .0)]
    Unusable(String),
    /// The database cannot be reached.
    #[error("the database is unreachable: {0}")]
    Unreachable(String),
    /// The connection was lost during the commit, which may or may not have succeeded.
    #[error("the connection to the database was lost during the commit: retry the call with the same request_id")]
    OutcomeUnknown,
    /// The stored data is invalid or inconsistent, a change would have made it so, or the database is not this
    /// service's. The message speaks of damage only in the first case.
    #[error("{}{}", damage_prefix(.0), .0)]
    Corrupt(String),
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

/// The text before and after the month in [`StoreError::missing_month`].
const MISSING_MONTH: (&str, &str) = ("a partition of ", " is missing: attach or restore it");

/// The start of the text in [`StoreError::rejected_change`].
const REJECTED_CHANGE: &str = "the change breaks a rule of the database, and was not stored";

/// How the text of a `Corrupt` begins if it shows no damage: for a rejected change, another program's file, and sqlx's
/// errors about the migrations of another build. They have no variants, because callers match on `StoreError`.
const NOT_DAMAGE: [&str; 3] = [REJECTED_CHANGE, "it is not a database of", "migration "];

fn damage_prefix(why: &str) -> &'static str {
    if NOT_DAMAGE.iter().any(|start| why.starts_with(start)) { "" } else { "the stored data is damaged: " }
}

/// The start of the text in [`StoreError::unstorable_text`].
const UNSTORABLE_TEXT: &str = "the database cannot store a character";

fn unusable_prefix(why: &str) -> &'static str {
    if why.starts_with(UNSTORABLE_TEXT) { "" } else { "the database cannot be used: " }
}

impl StoreError {
    /// Returns the error for a character that the database's encoding lacks. No retry can succeed, and other requests
    /// still work. The error is an `Unusable`, because adding a variant would break callers that match on `StoreError`.
    pub(crate) fn unstorable_text(why: &str) -> StoreError {
        StoreError::Unusable(format!(
            "{UNSTORABLE_TEXT} of the request or of the caller's name ({why}): use only ASCII characters, or move the \
             data to a database with the encoding UTF8"
        ))
    }

    pub(crate) const fn is_unstorable_text(&self) -> bool {
        let StoreError::Unusable(why) = self else { return false };
        // A `const fn` cannot call `starts_with`.
        let Some((start, _)) = why.as_str().split_at_checked(UNSTORABLE_TEXT.len()) else { return false };
        start.eq_ignore_ascii_case(UNSTORABLE_TEXT)
    }

    /// Returns the error for a change that violates a constraint. The fault may be in the change or in the stored data.
    pub(crate) fn rejected_change(why: &str) -> StoreError {
        StoreError::Corrupt(format!("{REJECTED_CHANGE}: {why}; run `razz-dealer reconcile` to check the stored data"))
    }

    /// Returns the error for a monthly partition that was detached or dropped. The error is a `Corrupt`, because adding
    /// a variant would break callers that match on `StoreError`.
    pub(crate) fn missing_month(month: &str) -> StoreError {
        StoreError::Corrupt([MISSING_MONTH.0, month, MISSING_MONTH.1].concat())
    }

    /// Extracts the month from the message of [`StoreError::missing_month`], or of an error that wraps it.
    pub(crate) fn parse_missing_month(message: &str) -> Option<&str> {
        Some(message.split_once(MISSING_MONTH.0)?.1.split_once(MISSING_MONTH.1)?.0)
    }

    /// Whether this error means that the whole store is failing, rather than just one request.
    pub const fn is_outage(&self) -> bool {
        use StoreError::{Held, NotMigrated, OutcomeUnknown, RoomHeld, Unreachable, Unusable};
        matches!(self, Unreachable(_) | Held | NotMigrated { .. } | OutcomeUnknown | Unusable(_) | RoomHeld(_))
            && !self.is_unstorable_text()
    }
}
