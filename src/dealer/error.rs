//! The errors that a request to the dealer can return.

use futures_util::FutureExt;

use super::turn::Turn;
use crate::engine::{Chips, DecideError, InvalidEvent, PlayerId, Rejection};
use crate::ledger::{HandId, TableId, WalletKey};
use crate::record::RecordError;
use crate::replay::InvalidRecord;
use crate::store::StoreError;
use crate::tlog::LogError;
use crate::world::NoEntropy;
use crate::world::panics::catch_panics;

/// The reason why a request was rejected or failed. Nothing has changed, unless the error says otherwise.
#[derive(Debug, thiserror::Error)]
pub enum DealerError {
    /// The request ID was already used for a different request.
    #[error(
        "this request_id was already used for a different request, which was carried out. To retry that one, send it \
         unchanged. A new request_id would carry out this one in addition"
    )]
    RequestIdReused,
    /// The table does not exist.
    #[error("there is no table {0}")]
    TableUnknown(TableId),
    /// A different request already created a table with this ID.
    #[error("table {0} already exists")]
    TableExists(TableId),
    /// The hand does not exist.
    #[error("there is no hand {0}")]
    HandUnknown(HandId),
    /// The hand has changed since the caller last saw it.
    #[error("expected_seq is {expected}, but the hand is at seq {latest}: read the current hand and decide again")]
    HandChanged {
        /// The `expected_seq` of the request.
        expected: u64,
        /// The sequence number of the hand's last record.
        latest: u64,
        /// The current turn, if a player must act.
        turn: Option<Box<Turn>>,
    },
    /// Some fields are inconsistent with each other or with the stored state.
    #[error("{0}")]
    Invalid(InvalidFields),
    /// The player is not in this hand.
    #[error("the player was not dealt into this hand")]
    NotInHand,
    /// The rules do not allow the request.
    #[error("{why}")]
    Rejected {
        /// The reason.
        why: Rejection,
        /// The hand that the rejection refers to.
        hand: Option<HandId>,
        /// The current turn, if a player must act.
        turn: Option<Box<Turn>>,
    },
    /// The wallet has too few chips.
    #[error("{} has {balance} chips in the wallet{}, but needs {needed}", key.owner(), currency_suffix(key))]
    BalanceTooLow {
        /// The key of the wallet.
        key: WalletKey,
        /// The wallet's balance.
        balance: i64,
        /// The number of chips that the request needs.
        needed: Chips,
    },
    /// A wallet or a table would hold too many chips.
    #[error("a wallet or a table can hold at most {max} chips", max = Chips::MAX)]
    ChipLimit,
    /// The hand's records are no longer in the database.
    #[error("hand {hand} of table {table} was archived: its records are no longer in this database")]
    HandArchived {
        /// The ID of the table.
        table: TableId,
        /// The hand's number.
        hand: u64,
    },
    /// The position in a watcher's resume token is not in the event log.
    #[error("this resume_token does not match any position in the history: start again without a resume_token")]
    PlaceUnknown,
    /// The watcher read its stream too slowly, and fell too far behind.
    #[error("the stream was read too slowly: watch again with the last resume_token that you received")]
    TooSlow,
    /// The dealer closed the stream early.
    #[error("the stream was closed by the dealer: watch again with the last resume_token that you received")]
    Closed,
    /// Other callers kept changing the table or wallet. The request can be retried.
    #[error("other callers are changing this table or wallet: try again")]
    Busy,
    /// The dealer is overloaded.
    #[error("{crowd} (the limit is {limit}): try again later")]
    Crowded {
        /// The kind of limit that was reached.
        crowd: LimitKind,
        /// The value of the limit.
        limit: u32,
    },
    /// The command was committed, but its result could not be read.
    #[error("the command was carried out, but its result cannot be read: {0}; retry with the same request_id")]
    AnswerUnread(Box<DealerError>),
    /// The operating system provided no random numbers, so no hand can be dealt.
    #[error("the operating system failed to provide random numbers, so no hand can be dealt: try again later")]
    NoEntropy,
    /// The hand's deck cannot be loaded or decrypted.
    #[error("the deck of hand {hand} cannot be read: {why}")]
    DeckUnreadable {
        /// The hand's number.
        hand: u64,
        /// A description of the problem. It never reveals a card.
        why: String,
        /// The month, if the deck may be in a partition that is missing.
        missing_month: Option<String>,
        /// Whether this dealer lacks the deck's key, and another dealer may have it.
        may_retry_elsewhere: bool,
    },
    /// The table's records were written by a newer version.
    #[error("the records of this table have format {0}, which this version is too old to read")]
    FormatTooNew(u32),
    /// The stored records are damaged.
    #[error("the records are damaged: {0}")]
    Corrupt(String),
    /// A bug: the engine produced an event that it cannot apply.
    #[error("internal error in the engine: {0}")]
    Broken(InvalidEvent),
    /// The request needs a feature that older dealers would mishandle, and they may still be using the database.
    #[error("{0} needs all dealers to be upgraded: stop the older ones, then run `razz-dealer migrate --finish`")]
    UpgradeNotFinished(&'static str),
    /// The signed log cannot serve the request.
    #[error(transparent)]
    Log(LogError),
    /// The store failed.
    #[error(transparent)]
    Store(StoreError),
    /// The player does not exist.
    #[error("there is no player {0}: no wallet belongs to this ID (IDs are case-sensitive)")]
    PlayerUnknown(PlayerId),
    /// A cash table has no clock to pause.
    #[error("table {0} is a cash table and has no tournament clock: use deal_after to start or stop dealing")]
    NotATournament(TableId),
    /// The request needs the `platform` role. A table manager's rights are not enough.
    #[error("only a platform may {what}")]
    PlatformOnly {
        /// The `cause` in the error's metadata.
        cause: &'static str,
        /// A description of what the request would do.
        what: &'static str,
    },
    /// A sandbox table cannot deal the scripted hand.
    #[error("{0}")]
    ScriptMismatch(String),
    /// Staff have stopped play at all tables.
    #[error("staff have stopped play at all tables: try again after they have resumed it")]
    PlayStopped {
        /// Whether the request was for a tournament table.
        is_tournament: bool,
    },
    /// Closing the table would leave players and their chips at it.
    #[error("players are still seated at this table: set after_hand, which cashes them out and then closes it")]
    PlayersSeated,
}

/// The limit that was reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum LimitKind {
    /// The limit on commands in progress across all callers.
    Commands,
    /// The limit on commands in progress at one table.
    Table,
    /// The limit on commands in progress for one wallet. Wallets that share a queue also share this limit.
    Wallet,
    /// The limit on waiting reads.
    Reads,
    /// The limit on concurrent reconciliations.
    Reconciliations,
}

impl std::fmt::Display for LimitKind {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            LimitKind::Commands => "too many commands are in progress",
            LimitKind::Table => "too many commands are in progress at this table",
            LimitKind::Wallet => "too many commands are in progress for this wallet",
            LimitKind::Reads => "too many reads are waiting",
            LimitKind::Reconciliations => "another reconciliation is running",
        })
    }
}

/// The invalid fields of a request, or of the settings that it would produce.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct InvalidFields {
    /// The invalid fields, in the order of the request.
    pub fields: Vec<InvalidField>,
}

/// One invalid field of a request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InvalidField {
    /// The path of the field in the request.
    pub path: String,
    /// A description of the valid values.
    pub expected: String,
    /// The machine-readable reason of the API's `FieldViolation`. Most have none, and then it is empty.
    pub reason: &'static str,
}

impl InvalidField {
    pub(crate) fn new(path: impl Into<String>, expected: impl Into<String>) -> InvalidField {
        InvalidField { path: path.into(), expected: expected.into(), reason: "" }
    }
}

impl InvalidFields {
    pub(crate) fn one(path: &str, expected: impl Into<String>) -> InvalidFields {
        InvalidFields::with_reason(path, "", expected)
    }

    pub(crate) fn with_reason(path: &str, reason: &'static str, expected: impl Into<String>) -> InvalidFields {
        InvalidFields { fields: vec![InvalidField { reason, ..InvalidField::new(path, expected) }] }
    }
}

impl std::fmt::Display for InvalidFields {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let describe = |field: &InvalidField| format!("{}: expected {}", field.path, field.expected);
        f.write_str(&self.fields.iter().map(describe).collect::<Vec<_>>().join("; "))
    }
}

impl DealerError {
    pub(crate) const fn platform_only(what: &'static str) -> DealerError {
        DealerError::PlatformOnly { cause: "PLATFORM_ONLY", what }
    }

    /// Returns the error for a hand whose records cannot be replayed.
    pub(super) fn from_hand_error(id: HandId, why: &InvalidRecord) -> DealerError {
        why.newer.map_or_else(|| DealerError::Corrupt(format!("hand {id}: {why}")), DealerError::FormatTooNew)
    }

    /// Returns the error for a table whose record cannot be read.
    pub(super) fn from_table_error(id: TableId, why: &InvalidRecord) -> DealerError {
        why.newer.map_or_else(|| DealerError::Corrupt(format!("table {id}: {why}")), DealerError::FormatTooNew)
    }

    /// Whether the store is unavailable, so that any other request would fail too.
    pub(crate) const fn is_outage(&self) -> bool {
        matches!(self, DealerError::Store(error) if error.is_outage())
    }

    /// Whether a retry can succeed without manual intervention.
    pub(crate) const fn is_transient(&self) -> bool {
        self.is_outage()
            || matches!(self, DealerError::Busy | DealerError::Crowded { .. } | DealerError::Store(StoreError::Busy))
    }

    /// Marks this error as having occurred after the commit. The caller then knows that the command took effect.
    #[must_use]
    pub fn after_commit(self) -> DealerError {
        match self {
            // These errors already report the outcome of the command.
            DealerError::AnswerUnread(_) | DealerError::RequestIdReused => self,
            failure => DealerError::AnswerUnread(Box::new(failure)),
        }
    }
}

/// Runs background work for one table, and converts a panic into an error. The panic must not end the process, because
/// a restarted dealer would panic on the same table again.
pub(super) fn catch_panic<T>(
    work: impl Future<Output = Result<T, DealerError>>,
) -> impl Future<Output = Result<T, DealerError>> {
    let panicked =
        || Err(DealerError::Corrupt("the dealer panicked while processing them, which may be a bug".to_owned()));
    catch_panics(work).map(move |result| result.unwrap_or_else(panicked))
}

impl From<DecideError> for DealerError {
    fn from(refused: DecideError) -> DealerError {
        match refused {
            DecideError::Rejected(why) => why.into(),
            DecideError::Broken(impossible) => DealerError::Broken(impossible),
        }
    }
}

impl From<Rejection> for DealerError {
    fn from(why: Rejection) -> DealerError {
        DealerError::Rejected { why, hand: None, turn: None }
    }
}

impl From<StoreError> for DealerError {
    fn from(error: StoreError) -> DealerError {
        DealerError::Store(error)
    }
}

impl From<LogError> for DealerError {
    fn from(error: LogError) -> DealerError {
        match error {
            LogError::Store(error) => DealerError::Store(error),
            other => DealerError::Log(other),
        }
    }
}

impl From<NoEntropy> for DealerError {
    fn from(_: NoEntropy) -> DealerError {
        DealerError::NoEntropy
    }
}

impl From<RecordError> for DealerError {
    fn from(error: RecordError) -> DealerError {
        match error {
            RecordError::NewerFormat(format) => DealerError::FormatTooNew(format),
            other => DealerError::Corrupt(other.to_string()),
        }
    }
}

/// Formats a wallet's currency for an error message. Returns an empty string for the default currency.
fn currency_suffix(key: &WalletKey) -> String {
    let currency = key.currency();
    if currency.is_default() { " for the default currency".to_owned() } else { format!(" for the currency {currency}") }
}
