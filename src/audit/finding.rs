//! What an audit can find.

use std::fmt;

use crate::engine::PlayerId;
use crate::ledger::{HandId, TableId};
use crate::record::Seq;
use crate::store::{Stray, Total};

/// What a finding is about. All that is known of it is set.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Place {
    /// The table.
    pub table: Option<TableId>,
    /// The hand, and its number at the table.
    pub hand: Option<(HandId, u64)>,
    /// The player whose seat it is, or the key of the wallet.
    pub player: Option<PlayerId>,
    /// The record, in the stream of the hand, else of the table, else of the wallet.
    pub seq: Option<Seq>,
}

impl Place {
    /// A table.
    pub fn table(table: TableId) -> Place {
        Place { table: Some(table), ..Place::default() }
    }

    /// The hand with this number at a table.
    pub fn hand(table: TableId, number: u64, hand: HandId) -> Place {
        Place { table: Some(table), hand: Some((hand, number)), ..Place::default() }
    }

    /// A wallet.
    pub fn wallet(player: PlayerId) -> Place {
        Place { player: Some(player), ..Place::default() }
    }

    /// A record of it.
    #[must_use]
    pub fn record(&self, seq: Seq) -> Place {
        Place { seq: Some(seq), ..self.clone() }
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.table, self.hand, &self.player) {
            (Some(table), Some((hand, number)), _) => write!(f, "table {table} hand {number} ({hand})")?,
            (Some(table), ..) => write!(f, "table {table}")?,
            (_, _, Some(key)) if key.currency().is_default() => write!(f, "wallet of {key}")?,
            (_, _, Some(key)) => write!(f, "wallet of {} in {}", key.owner(), key.currency().as_str())?,
            _ => f.write_str("database")?,
        }
        self.seq.map_or(Ok(()), |seq| write!(f, ", record {}", seq.0))
    }
}

/// Something that is wrong in the database.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Finding {
    /// A record, or what is stored beside it, was changed, or is missing, or stands in the wrong place.
    #[error("{at}: {what}")]
    Record {
        /// Where.
        at: Place,
        /// What is wrong.
        what: String,
    },
    /// What a record says cannot follow from the records before.
    #[error("{at}: {what}")]
    Replay {
        /// Where.
        at: Place,
        /// What is wrong.
        what: String,
    },
    /// A balance is not what the records make of it.
    #[error("{at}: {of} is {found}, replay gives {expected}")]
    Balance {
        /// Where.
        at: Place,
        /// Which balance, as in `balance of seat 4`.
        of: String,
        /// What is stored.
        found: i64,
        /// What the records make of it.
        expected: i64,
    },
    /// The chips of everybody together are too many or too few, in the default currency.
    #[error(
        "wallets have {} chips and tables {}, but deposits minus withdrawals are {}",
        .0.in_wallets, .0.at_tables, .0.deposited
    )]
    Total(Total),
    /// A deck cannot be the one that was stored when its hand began.
    #[error("{at}: its deck cannot be read: {what}")]
    Deck {
        /// The hand.
        at: Place,
        /// What is wrong.
        what: String,
    },
    /// A record was stored before the time that it gives, or has another time that no delay explains.
    #[error("{at}: its time is {seconds} s away from the time at which it was stored")]
    Time {
        /// Where.
        at: Place,
        /// How far away, in seconds.
        seconds: u64,
    },
    /// Something stored belongs to nothing.
    #[error("{}: the {} is missing", .0.what, .0.missing)]
    Stray(Stray),
    /// As [`Finding::Total`], in another currency.
    #[error("currency {currency}: {}", Finding::Total(*.total))]
    CurrencyTotal {
        /// Its name, as it is stored.
        currency: String,
        /// Its chips.
        total: Total,
    },
}

impl Finding {
    /// The type of the finding, as a word.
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

    /// What it is about. `None` if it is about the whole database.
    pub const fn place(&self) -> Option<&Place> {
        match self {
            Finding::Record { at, .. }
            | Finding::Replay { at, .. }
            | Finding::Balance { at, .. }
            | Finding::Deck { at, .. }
            | Finding::Time { at, .. } => Some(at),
            Finding::Total(_) | Finding::CurrencyTotal { .. } | Finding::Stray(_) => None,
        }
    }

    /// The table that it is about.
    pub fn table(&self) -> Option<TableId> {
        self.place()?.table
    }

    /// The hand that it is about.
    pub fn hand(&self) -> Option<HandId> {
        self.place()?.hand.map(|(hand, _)| hand)
    }

    /// The number of that hand at its table.
    pub fn hand_number(&self) -> Option<u64> {
        self.place()?.hand.map(|(_, number)| number)
    }

    /// The player whose seat it is about, or the key of the wallet.
    pub fn player(&self) -> Option<&PlayerId> {
        self.place()?.player.as_ref()
    }

    /// The record that it is about.
    pub fn seq(&self) -> Option<Seq> {
        self.place()?.seq
    }
}
