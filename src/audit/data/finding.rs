//! Defines the problems and the warnings that an audit can report, and their locations.

use std::fmt;

use crate::ledger::{HandId, TableId, WalletKey};
use crate::record::Seq;
use crate::store::{Orphan, Total};

/// The location of a finding. Only the fields that are known are set.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct FindingLocation {
    /// The ID of the affected table.
    pub table: Option<TableId>,
    /// The ID of the affected hand, and its number at the table.
    pub hand: Option<(HandId, u64)>,
    /// The player in the affected seat, or the key of the affected wallet.
    pub player: Option<WalletKey>,
    /// The sequence number of the affected record. The record belongs to the hand if `hand` is set, otherwise to the
    /// table, and otherwise to the wallet.
    pub seq: Option<Seq>,
}

impl FindingLocation {
    /// Returns the location of a table.
    pub fn table(table: TableId) -> FindingLocation {
        FindingLocation { table: Some(table), ..FindingLocation::default() }
    }

    /// Returns the location of a hand, given its table, number and ID.
    pub fn hand(table: TableId, number: u64, hand: HandId) -> FindingLocation {
        FindingLocation { table: Some(table), hand: Some((hand, number)), ..FindingLocation::default() }
    }

    /// Returns the location of a wallet.
    pub fn wallet(player: WalletKey) -> FindingLocation {
        FindingLocation { player: Some(player), ..FindingLocation::default() }
    }

    /// Returns the location of record `seq` in the same stream.
    #[must_use]
    pub fn record(&self, seq: Seq) -> FindingLocation {
        FindingLocation { seq: Some(seq), ..self.clone() }
    }
}

impl fmt::Display for FindingLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.table, self.hand, &self.player) {
            (Some(table), Some((hand, number)), _) => write!(f, "table {table} hand {number} ({hand})")?,
            (Some(table), ..) => write!(f, "table {table}")?,
            (_, _, Some(key)) if key.currency().is_default() => write!(f, "wallet of {}", key.owner())?,
            (_, _, Some(key)) => write!(f, "wallet of {} in {}", key.owner(), key.currency().as_str())?,
            _ => f.write_str("database")?,
        }
        self.seq.map_or(Ok(()), |seq| write!(f, ", record {}", seq.0))
    }
}

/// A problem that an audit found in the database.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Finding {
    /// A record, or data stored with it, is modified, missing or out of place.
    #[error("{at}: {what}")]
    Record {
        /// The location of the problem.
        at: FindingLocation,
        /// A description of the problem.
        what: String,
    },
    /// A record contradicts the records before it.
    #[error("{at}: {what}")]
    Replay {
        /// The location of the problem.
        at: FindingLocation,
        /// A description of the problem.
        what: String,
    },
    /// A stored balance differs from the balance computed from the records.
    #[error("{at}: {of} is {found}, replay gives {expected}")]
    Balance {
        /// The location of the problem.
        at: FindingLocation,
        /// The name of the balance, such as `balance of seat 4`.
        of: String,
        /// The stored balance.
        found: i64,
        /// The balance computed from the records.
        expected: i64,
    },
    /// The total chips in the default currency do not equal deposits minus withdrawals.
    #[error(
        "wallets have {} chips and tables {}, but deposits minus withdrawals are {}",
        .0.in_wallets, .0.at_tables, .0.deposited
    )]
    Total(Total),
    /// A hand's stored deck is missing or damaged, or is not the deck that the hand was dealt from.
    #[error("{at}: its deck cannot be read: {what}")]
    Deck {
        /// The hand that the deck belongs to.
        at: FindingLocation,
        /// A description of the problem.
        what: String,
    },
    /// A record's timestamp is later than the time at which it was stored, or is wrong in another way that no delay
    /// explains.
    #[error("{at}: its time is {seconds} s away from the time at which it was stored")]
    Time {
        /// The location of the problem.
        at: FindingLocation,
        /// The difference between the two times, in seconds.
        seconds: u64,
    },
    /// Stored data belongs to a hand, table or wallet that does not exist.
    #[error("{}: the {} is missing", .0.what, .0.missing)]
    Stray(Orphan),
    /// Like [`Finding::Total`], for a currency other than the default.
    #[error("currency {currency}: {}", Finding::Total(*.total))]
    CurrencyTotal {
        /// The currency's name, as stored.
        currency: String,
        /// The currency's chip totals.
        total: Total,
    },
}

impl Finding {
    /// Returns a one-word name for the kind of finding.
    pub const fn kind(&self) -> &'static str {
        match self {
            Finding::Record { .. } => "record",
            Finding::Replay { .. } => "replay",
            Finding::Balance { .. } => "balance",
            Finding::Total(_) | Finding::CurrencyTotal { .. } => "total",
            Finding::Deck { .. } => "deck",
            Finding::Time { .. } => "time",
            Finding::Stray(_) => "stray",
        }
    }

    /// Returns the finding's location, or `None` if this kind of finding has none.
    pub const fn place(&self) -> Option<&FindingLocation> {
        match self {
            Finding::Record { at, .. }
            | Finding::Replay { at, .. }
            | Finding::Balance { at, .. }
            | Finding::Deck { at, .. }
            | Finding::Time { at, .. } => Some(at),
            Finding::Total(_) | Finding::CurrencyTotal { .. } | Finding::Stray(_) => None,
        }
    }

    /// Returns the ID of the affected table, if any.
    pub fn table(&self) -> Option<TableId> {
        self.place()?.table
    }

    /// Returns the ID of the affected hand, if any.
    pub fn hand(&self) -> Option<HandId> {
        self.place()?.hand.map(|(hand, _)| hand)
    }

    /// Returns the affected hand's number at its table, if any.
    pub fn hand_number(&self) -> Option<u64> {
        self.place()?.hand.map(|(_, number)| number)
    }

    /// Returns the player in the affected seat, or the key of the affected wallet, if any.
    pub fn player(&self) -> Option<&WalletKey> {
        self.place()?.player.as_ref()
    }

    /// Returns the sequence number of the affected record, if any.
    pub fn seq(&self) -> Option<Seq> {
        self.place()?.seq
    }
}

/// The kind of a warning. Each kind has a stable code in the API, and a row in `docs/audit/reconcile-reference.md`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum WarningKind {
    /// A record of a hand or a table was stored more than 5 seconds after its timestamp.
    RecordStoredLate,
    /// A transfer was stored more than 5 seconds after its timestamp, which can move it to a later day of the books.
    TransferStoredLate,
    /// A record of a hand or a table was stored before its timestamp or in the future, and other records show that the
    /// clock was set back.
    RecordMisdated,
    /// A transfer was stored before its timestamp or in the future, and other records show that the clock was set back.
    TransferMisdated,
    /// A record is more than 1 second older than the one before it.
    RecordOutOfOrder,
    /// The time of a staff record is out of order, or in the future.
    StaffRecordMisdated,
    /// A suspended player bought in, sat in, or was dealt in at a cash table.
    PlayInSuspension,
    /// A player withdrew chips during a suspension that blocks withdrawals.
    WithdrawalInSuspension,
    /// A hand was dealt while play was stopped.
    DealInStop,
    /// A player who had been away was timed out early.
    EarlyTimeout,
    /// The reports were not compared with the records.
    ReportsNotChecked,
    /// The staff records could not be read, so suspensions and stops of play were not checked.
    StaffRecordsNotChecked,
    /// The schema of the database was not checked, or only in part.
    SchemaNotChecked,
    /// The clocks of the tournaments were not checked.
    TournamentClocksNotChecked,
    /// None of the given verifier keys has signed the checkpoint that is stored in the database.
    CheckpointKeyUnknown,
}

/// An anomaly that may be fraud but may also be harmless, or a check that was not made.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct AuditWarning {
    /// The kind of the warning. Unlike the text, it is stable. It converts into the API's [`crate::pb::WarningCode`].
    pub kind: WarningKind,
    /// A description for people.
    pub text: String,
}
