//! Storage for reports. Migrations 11 and 27 document the tables.

pub(in crate::store) mod rows;
mod slice;
mod totals;

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;
pub use slice::{Selection, Slice};
pub use totals::{ALL_PLAYERS, Figure, Span, Subtotal, TotalKey, Totals, TotalsQuery};

use super::error::StoreError;
use crate::engine::{Currencies, Currency, Micros, PlayerId};
use crate::evidence::Head;
use crate::ledger::{HandId, Party, Seq, TableId};

/// The position in the log up to which the reports are complete.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Cursor {
    /// The format version of the stored reports.
    pub version: i64,
    /// The number of times that the reports have been discarded.
    pub generation: i64,
    /// The size and root hash of the part of the log that the reports include.
    pub head: Head,
    /// The number of processed log entries whose records could not be read.
    pub unreadable: u64,
}

/// The time, table and log index of a report row.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Stamp {
    /// The index of the row's entry in the log.
    pub index: u64,
    /// The timestamp of the entry's record.
    pub at: Micros,
    /// The ID of the table.
    pub table: TableId,
    /// The sequence number of the table record. For a hand, it identifies the record that was the table's latest when
    /// the hand was dealt.
    pub table_seq: Seq,
}

/// The stored report row of a settled hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HandRow {
    /// When and where the hand was settled.
    pub stamp: Stamp,
    /// The ID of the hand.
    pub hand: HandId,
    /// The hand's number at its table.
    pub number: u64,
    /// The encoded summary of the hand from which reports are computed. The store does not interpret it.
    pub facts: Vec<u8>,
}

/// The kind of change to a player's seat.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SeatChange {
    /// The player took the seat.
    Taken = 0,
    /// The player added chips.
    ChipsAdded = 1,
    /// The player left the seat.
    Left = 2,
}

impl SeatChange {
    /// Returns how the number of the player's seats changes.
    pub(crate) const fn seats_gained(self) -> i128 {
        match self {
            SeatChange::Taken => 1,
            SeatChange::ChipsAdded => 0,
            SeatChange::Left => -1,
        }
    }

    fn from_kind(kind: i64) -> Result<SeatChange, StoreError> {
        let changes = [SeatChange::Taken, SeatChange::ChipsAdded, SeatChange::Left];
        changes.into_iter().find(|change| *change as i64 == kind).ok_or_else(damaged_row_error)
    }
}

/// A change to a player's seat.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SeatRow {
    /// When and where the change was recorded.
    pub stamp: Stamp,
    /// The kind of change.
    pub change: SeatChange,
    /// The chips brought to or taken from the seat.
    pub chips: i64,
}

/// The scope over which rake is summed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Scope {
    /// The whole room.
    Room = 0,
    /// One table.
    Table = 1,
    /// One player.
    Player = 2,
}

/// The key of a stored sum.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct SumKey {
    /// The currency of the sum.
    pub currency: Currency,
    /// Whether `name` identifies a table, a player or the room.
    pub scope: Scope,
    /// Whether the sum covers a day rather than a quarter-hour.
    pub is_day: bool,
    /// The start of the day or quarter-hour.
    pub start: Micros,
    /// The ID of the table or player. Empty for the room.
    pub name: String,
}

/// The total rake of a set of hands.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Sum {
    /// The rake, in chips.
    pub rake: i128,
    /// The number of hands.
    pub hands: i64,
}

impl std::ops::AddAssign for Sum {
    fn add_assign(&mut self, other: Sum) {
        self.rake += other.rake;
        self.hands += other.hands;
    }
}

/// The rake of a period.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Sums {
    /// The number of log entries that the sums cover.
    pub size: u64,
    /// The room's sums, keyed by start time.
    pub by_time: BTreeMap<Micros, Sum>,
    /// The sums per table or per player, keyed by ID.
    pub by_name: BTreeMap<String, Sum>,
}

/// A table record that opened a deck.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OpeningRow {
    /// The index of the record's entry in the log.
    pub index: u64,
    /// The ID of the table.
    pub table: TableId,
    /// The sequence number of the record.
    pub seq: Seq,
}

/// A table and a range of sequence numbers. Selects the hands that were dealt while the table's latest record was in
/// that range.
pub type TableRange = (TableId, Range<Seq>);

/// A snapshot of the chip totals of one currency.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Books {
    /// The sum of all deposits.
    pub deposits: i128,
    /// The sum of all withdrawals.
    pub withdrawals: i128,
    /// The chips in players' wallets.
    pub in_wallets: i128,
    /// The chips in the house's wallet.
    pub in_house_wallet: i128,
    /// The chips in the prize pool.
    pub in_prize_pool: i128,
    /// The chips at seats and in pots.
    pub at_seats: i128,
    /// The rake that is still at tables.
    pub uncollected_rake: i128,
}

impl Books {
    /// Returns the number of missing chips. This is 0 unless the database is damaged (promise 2 in
    /// `docs/guarantees.md`).
    pub const fn difference(&self) -> i128 {
        let held = self.in_wallets + self.in_house_wallet + self.in_prize_pool + self.at_seats + self.uncollected_rake;
        self.deposits - self.withdrawals - held
    }
}

/// The current books, with only those deposits and withdrawals that the reports have counted. All fields come from one
/// snapshot of the database.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CountedBooks {
    /// The books by the name of their currency.
    pub books: BTreeMap<String, Books>,
    /// The format version of the stored reports.
    pub version: i64,
    /// The number of counted log entries whose records could not be read.
    pub unreadable: u64,
    /// The number of leaves that the reports have not counted yet, including queued ones.
    pub later_leaves: u64,
    /// Those of these leaves that belong to a wallet.
    pub later_wallet_leaves: Vec<Vec<u8>>,
}

/// Reads and updates a database's reports.
#[async_trait]
pub trait ReportStore: Send + Sync {
    /// Reads the stored cursor.
    async fn report_cursor(&self) -> Result<Cursor, StoreError>;

    /// Adds a batch and advances the cursor in one transaction, and returns `true`. Does nothing and returns `false` if
    /// the cursor is not at `from`. This ensures that each entry is counted only once, even if several dealers try.
    async fn add_batch(&self, from: &Cursor, to: Head, batch: &Batch) -> Result<bool, StoreError>;

    /// Discards all reports. Does nothing if they have already been discarded since the caller read `generation`.
    async fn clear_reports(&self, generation: i64, version: i64) -> Result<(), StoreError>;

    /// Reads the sums for the room and for `scope`. The four `bounds` divide the period into three parts. The middle
    /// part uses daily sums, and the first and last parts use quarter-hour sums.
    async fn read_period_sums(
        &self,
        currency: &Currency,
        scope: Scope,
        bounds: [Micros; 4],
    ) -> Result<Sums, StoreError>;

    /// Lists the hands from `first` up to but excluding `end`, ordered by time and log index.
    async fn hands_by_time(
        &self,
        currency: &Currency,
        first: (Micros, u64),
        end: Micros,
        limit: u32,
    ) -> Result<Vec<HandRow>, StoreError>;

    /// Lists the hands whose log index is in `indexes`.
    async fn hands_by_index(&self, currency: &Currency, indexes: Range<u64>) -> Result<Vec<HandRow>, StoreError>;

    /// Lists the hands that were dealt in one of the given table ranges and settled during `period`. The list is
    /// ordered by log index, and begins at the index `first`.
    async fn hands_by_table_range(
        &self,
        stretches: &[TableRange],
        period: &Range<Micros>,
        first: u64,
        limit: u32,
    ) -> Result<Vec<HandRow>, StoreError>;

    /// Lists the changes to a player's seats whose log index is below `before`, newest first.
    async fn seat_changes(
        &self,
        currency: &Currency,
        player: &PlayerId,
        before: u64,
        limit: u32,
    ) -> Result<Vec<SeatRow>, StoreError>;

    /// Lists deck openings, newest first. `positions` are sequence numbers if `table` is set, and otherwise log
    /// indexes.
    async fn deck_openings(
        &self,
        table: Option<TableId>,
        positions: Range<u64>,
        limit: u32,
    ) -> Result<Vec<OpeningRow>, StoreError>;

    /// Reads a few thousand hands and seat changes. `first` is [`Selection::first_key`], or the previous slice's
    /// `next`.
    async fn read_selection_slice(&self, selection: &Selection, first: i64) -> Result<Slice, StoreError>;

    /// Loads, for each player, the table record of the last time that they took a seat before the selected period
    /// ended.
    async fn seat_taken_records(&self, selection: &Selection, players: &[&str]) -> Result<Vec<Vec<u8>>, StoreError>;

    /// Lists the tables that have uncollected rake, with the amounts.
    async fn uncollected_rake(&self, currency: &Currency) -> Result<Vec<(TableId, i64)>, StoreError>;

    /// Computes the books directly from the wallets and tables, in one scan. The keys are the names of the currencies
    /// that have a wallet, a payment or a table.
    async fn books(&self, currencies: &Currencies) -> Result<BTreeMap<String, Books>, StoreError>;

    /// Like [`ReportStore::books`], but reads the reports' totals instead of all payments. If `later_leaves` reaches
    /// `limit`, some leaves may be missing.
    async fn counted_books(&self, currencies: &Currencies, limit: u32) -> Result<CountedBooks, StoreError>;

    /// Reads stored totals.
    async fn read_totals(&self, query: &TotalsQuery) -> Result<Totals, StoreError>;

    /// On a standby, returns the time of its last replayed commit, or time 0 if it knows none. Returns `None` on a
    /// primary.
    async fn last_replayed_commit(&self) -> Result<Option<Micros>, StoreError>;
}

/// Converts a sum to `i64`, saturating if it is out of range.
pub(crate) fn saturating_i64(sum: i128) -> i64 {
    i64::try_from(sum).unwrap_or(if sum < 0 { i64::MIN } else { i64::MAX })
}

/// Returns the error for a report row that no dealer could have written.
pub(crate) fn damaged_row_error() -> StoreError {
    StoreError::Corrupt("a row of the reports cannot be read: run `razz-dealer report rebuild`".to_owned())
}

/// The rows and sums that a range of consecutive log entries adds to the reports. Each amount is listed only for its
/// shortest span. Many entries share a longer span, so it is cheaper to add those up once for the whole batch.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Batch {
    /// The new hand rows.
    pub hands: Vec<(Currency, HandRow)>,
    /// The new seat rows.
    pub seats: Vec<(Currency, PlayerId, SeatRow)>,
    /// The new deck openings.
    pub openings: Vec<OpeningRow>,
    /// The rake to add to each quarter-hour.
    pub sums: BTreeMap<SumKey, Sum>,
    /// The amounts to add to the totals of single players, of the house and of the prize pool.
    pub totals: BTreeMap<TotalKey, Subtotal>,
    /// The number of entries that could not be read.
    pub unreadable: u64,
}

impl Batch {
    /// Returns what to add to each stored sum of rake.
    pub(crate) fn all_sums(&self) -> BTreeMap<SumKey, Sum> {
        let mut all = self.sums.clone();
        for (key, sum) in &self.sums {
            let day = SumKey { is_day: true, start: Span::Day.round_down(key.start), ..key.clone() };
            *all.entry(day).or_default() += *sum;
        }
        all
    }

    /// Returns what to add to each stored total.
    pub(crate) fn all_totals(&self) -> BTreeMap<TotalKey, Subtotal> {
        // `None` stands for all players. Comparing empty strings is many times slower on processors with AVX-512.
        let mut all = BTreeMap::<_, Subtotal>::new();
        for (TotalKey { currency, player, span: shortest, start, figure }, subtotal) in &self.totals {
            for name in [Some(player.as_str())].into_iter().chain((Party::of(player) == Party::Player).then_some(None))
            {
                for span in Span::ALL.into_iter().filter(|span| span >= shortest) {
                    *all.entry((currency, name, span, span.round_down(*start), *figure)).or_default() += *subtotal;
                }
            }
        }

        let with_key = all.into_iter().map(|((currency, name, span, start, figure), subtotal)| {
            let player = name.unwrap_or(ALL_PLAYERS).to_owned();
            (TotalKey { currency: currency.clone(), player, span, start, figure }, subtotal)
        });
        with_key.collect()
    }
}
