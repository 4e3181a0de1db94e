//! The stored totals from which the books, statements and balances are computed.

use std::ops::{AddAssign, Range};

use crate::engine::{Currency, Micros};
use crate::ledger::Purpose;

/// The name under which the totals of all players are stored, without the house and the prize pool. No player has an
/// empty ID.
pub const ALL_PLAYERS: &str = "";

/// The length of time that a stored total covers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Span {
    /// One microsecond. Only transfers have such totals, because each hand has a row of its own.
    Instant = 0,
    /// A quarter-hour. These work for all time zones, because in every zone a day begins on a quarter-hour.
    QuarterHour = 1,
    /// A day in UTC, which makes long periods cheap to query.
    Day = 2,
    /// All time.
    AllTime = 3,
}

impl Span {
    pub(super) const ALL: [Span; 4] = [Span::Instant, Span::QuarterHour, Span::Day, Span::AllTime];

    /// Returns the length in microseconds.
    pub const fn length(self) -> i64 {
        match self {
            Span::Instant => 1,
            Span::QuarterHour => 15 * 60 * 1_000_000,
            Span::Day => 24 * 60 * 60 * 1_000_000,
            Span::AllTime => i64::MAX,
        }
    }

    /// Returns the start of the span that contains the time `at`.
    pub const fn round_down(self, at: Micros) -> Micros {
        Micros(at.0.saturating_sub(at.0.rem_euclid(self.length())))
    }
}

/// What a total adds up. The amount of a transfer is what its wallet gained.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Figure {
    /// The net winnings from hands. Those of all players add up to minus the rake.
    Results = 0,
    /// Deposits.
    Deposits = 1,
    /// Withdrawals, which are negative.
    Withdrawals = 2,
    /// Bonuses, which are negative for the house.
    Bonuses = 3,
    /// Refunds, which are negative for the house.
    Refunds = 4,
    /// Cash-outs minus buy-ins.
    SeatTransfers = 5,
    /// The rake that the house has collected from tables.
    CollectedRake = 6,
    /// Seats taken minus seats left. Adding chips counts as a change with the amount 0.
    SeatChanges = 7,
    /// Prizes, which are negative for the pool.
    Prizes = 8,
    /// Returned entries, which are negative for the pool.
    ReturnedEntries = 9,
    /// Entries, which are negative for a player.
    Entries = 10,
    /// Fees, which are negative for a player.
    Fees = 11,
    /// Corrections, which are negative for a player.
    Corrections = 12,
    /// Guarantees, which are negative for the house.
    Guarantees = 13,
}

impl Figure {
    pub(super) const ALL: [Figure; 14] = [
        Figure::Results,
        Figure::Deposits,
        Figure::Withdrawals,
        Figure::Bonuses,
        Figure::Refunds,
        Figure::SeatTransfers,
        Figure::CollectedRake,
        Figure::SeatChanges,
        Figure::Prizes,
        Figure::ReturnedEntries,
        Figure::Entries,
        Figure::Fees,
        Figure::Corrections,
        Figure::Guarantees,
    ];

    /// Returns the figure that adds up the internal payments with this purpose.
    pub const fn of_payments(purpose: Purpose) -> Figure {
        match purpose {
            Purpose::Bonus => Figure::Bonuses,
            Purpose::Refund => Figure::Refunds,
            Purpose::Prize => Figure::Prizes,
            Purpose::ReturnedEntry => Figure::ReturnedEntries,
            Purpose::Entry => Figure::Entries,
            Purpose::Fee => Figure::Fees,
            Purpose::Correction => Figure::Corrections,
            Purpose::Guarantee => Figure::Guarantees,
        }
    }
}

/// The key of a stored total.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TotalKey {
    /// The currency of the total.
    pub currency: Currency,
    /// The ID of a player, of the house or of the prize pool, or [`ALL_PLAYERS`].
    pub player: String,
    /// The length of time that the total covers.
    pub span: Span,
    /// The start of that time.
    pub start: Micros,
    /// What the total adds up.
    pub figure: Figure,
}

/// The sum of some amounts, and their number.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Subtotal {
    /// The sum of the amounts.
    pub amount: i128,
    /// The number of amounts.
    pub entries: i64,
}

impl AddAssign for Subtotal {
    fn add_assign(&mut self, other: Subtotal) {
        self.amount += other.amount;
        self.entries += other.entries;
    }
}

/// A query for stored totals.
#[derive(Clone, Debug)]
pub struct TotalsQuery {
    pub(crate) currency: Currency,
    /// The names whose totals are read. `None` reads those of each owner of a wallet.
    pub(crate) players: Option<Vec<String>>,
    /// Each range selects the totals of a span that start in it.
    pub(crate) ranges: Vec<(Span, Range<Micros>)>,
    /// Whether each quarter-hour has its own rows. Otherwise the totals of a range are added up, and get its start.
    pub(crate) by_quarter_hour: bool,
}

/// The answer to a [`TotalsQuery`]. All of it comes from one snapshot of the database.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Totals {
    /// The number of log entries that the totals cover.
    pub size: u64,
    /// The number of those entries that could not be read.
    pub unreadable: u64,
    /// The totals, in no particular order.
    pub rows: Vec<(TotalKey, Subtotal)>,
}
