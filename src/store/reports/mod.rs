//! What the reports store. Migration 11 explains the tables.

pub(crate) mod audit;
pub(super) mod rows;
mod slice;

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;

use super::StoreError;
use crate::engine::{Currency, Micros, PlayerId};
use crate::evidence::Head;
use crate::ledger::{HandId, Seq, TableId};
pub use slice::{Selection, Slice};

/// How far the reports have read the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Cursor {
    /// The version of the stored contents.
    pub version: i64,
    /// How often the reports were discarded.
    pub generation: i64,
    /// The entries that are counted.
    pub head: Head,
    /// How many of them could not be read.
    pub unreadable: u64,
}

/// Where and when something happened.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Stamp {
    /// The index of its entry in the log.
    pub index: u64,
    /// The time in its record.
    pub at: Micros,
    /// Its table.
    pub table: TableId,
    /// Its record of the table. For a hand, the latest one at the deal.
    pub table_seq: Seq,
}

/// A settled hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HandRow {
    /// Its settlement.
    pub stamp: Stamp,
    /// Its id.
    pub hand: HandId,
    /// Its number at the table.
    pub number: u64,
    /// The store does not look into these bytes.
    pub facts: Vec<u8>,
}

/// What a player did at a seat.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SeatChange {
    /// Sat down.
    Taken = 0,
    /// Added chips.
    ChipsAdded = 1,
    /// Left.
    Left = 2,
}

impl SeatChange {
    fn of_kind(kind: i64) -> Result<SeatChange, StoreError> {
        let changes = [SeatChange::Taken, SeatChange::ChipsAdded, SeatChange::Left];
        changes.into_iter().find(|change| *change as i64 == kind).ok_or_else(damaged)
    }
}

/// A change of a player's seat.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SeatRow {
    /// Its record.
    pub stamp: Stamp,
    /// What happened.
    pub change: SeatChange,
    /// The chips that came or went.
    pub chips: i64,
}

/// Whose rake a sum is.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Scope {
    /// Everybody's.
    Room = 0,
    /// A table's.
    Table = 1,
    /// A player's.
    Player = 2,
}

/// The key of a stored sum.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct SumKey {
    /// Its currency.
    pub currency: Currency,
    /// What `name` is.
    pub scope: Scope,
    /// Whether it covers a day. Otherwise it covers a quarter of an hour.
    pub is_day: bool,
    /// When that begins.
    pub start: Micros,
    /// The id of the table or player. Empty for the room.
    pub name: String,
}

/// The rake of some hands.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Sum {
    /// In chips.
    pub rake: i128,
    /// How many hands.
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
    /// How many entries of the log they count.
    pub size: u64,
    /// The sums of the room, by their start.
    pub by_time: BTreeMap<Micros, Sum>,
    /// The sums of tables or of players, by id.
    pub by_name: BTreeMap<String, Sum>,
}

/// What some entries of the log add to the reports.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Batch {
    /// New rows.
    pub hands: Vec<(Currency, HandRow)>,
    /// New rows.
    pub seats: Vec<(Currency, PlayerId, SeatRow)>,
    /// What to add to each sum.
    pub sums: BTreeMap<SumKey, Sum>,
    /// How many of the entries could not be read.
    pub unreadable: u64,
}

/// The hands that a table dealt while one of these records was its latest.
pub type Stretch = (TableId, Range<Seq>);

/// The chips of one currency at one moment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Books {
    /// All that came in.
    pub deposits: i128,
    /// All that went out.
    pub withdrawals: i128,
    /// In the wallets of players.
    pub in_wallets: i128,
    /// In the wallet of the house.
    pub in_house_wallet: i128,
    /// At seats and in pots.
    pub at_seats: i128,
    /// The rake at tables.
    pub uncollected_rake: i128,
}

impl Books {
    /// The chips that are missing. 0 unless the database is damaged (promise 2).
    pub const fn difference(&self) -> i128 {
        let held = self.in_wallets + self.in_house_wallet + self.at_seats + self.uncollected_rake;
        self.deposits - self.withdrawals - held
    }
}

/// The reports of a database.
#[async_trait]
pub trait ReportStore: Send + Sync {
    /// The stored cursor.
    async fn report_cursor(&self) -> Result<Cursor, StoreError>;

    /// Adds a batch and moves the cursor in one transaction, if the cursor is still `from`. Returns whether it did. So
    /// each entry counts once, however many dealers try.
    async fn add_batch(&self, from: &Cursor, to: Head, batch: &Batch) -> Result<bool, StoreError>;

    /// Discards everything, unless this generation is gone already.
    async fn clear_reports(&self, generation: i64, version: i64) -> Result<(), StoreError>;

    /// The sums of the room and of a scope: the quarters of an hour between the first two bounds, then the days up to
    /// the third, then the quarters up to the last.
    async fn sums(&self, currency: &Currency, scope: Scope, bounds: [Micros; 4]) -> Result<Sums, StoreError>;

    /// The hands in the order of time and index, from `first` on and before `end`.
    async fn hands_by_time(
        &self,
        currency: &Currency,
        first: (Micros, u64),
        end: Micros,
        limit: u32,
    ) -> Result<Vec<HandRow>, StoreError>;

    /// The hands with these indexes.
    async fn hands_by_index(&self, currency: &Currency, indexes: Range<u64>) -> Result<Vec<HandRow>, StoreError>;

    /// The hands of these stretches that were settled in a period.
    async fn hands_by_stretch(&self, stretches: &[Stretch], period: &Range<Micros>)
    -> Result<Vec<HandRow>, StoreError>;

    /// All changes of a player's seats, in the order of the log.
    async fn seat_changes(&self, currency: &Currency, player: &PlayerId) -> Result<Vec<SeatRow>, StoreError>;

    /// Some thousand hands and changes of seats. `first` is [`Selection::first`], or the `next` of the slice before.
    async fn slice(&self, selection: &Selection, first: i64) -> Result<Slice, StoreError>;

    /// The record of the table in which each of these players last sat down, before the end of the selection.
    async fn seatings(&self, selection: &Selection, players: &[&str]) -> Result<Vec<Vec<u8>>, StoreError>;

    /// The tables that hold rake now, and how much.
    async fn uncollected(&self, currency: &Currency) -> Result<Vec<(TableId, i64)>, StoreError>;

    /// The books, from the wallets and tables themselves.
    async fn books(&self, currency: &Currency) -> Result<Books, StoreError>;
}

/// A sum as a 64-bit number. One that does not fit becomes the nearest one.
pub(crate) fn saturate(sum: i128) -> i64 {
    i64::try_from(sum).unwrap_or(if sum < 0 { i64::MIN } else { i64::MAX })
}

/// The error for a row that no dealer writes.
pub(crate) fn damaged() -> StoreError {
    StoreError::Corrupt("a row of the reports cannot be read: run `razz-dealer report rebuild`".to_owned())
}
