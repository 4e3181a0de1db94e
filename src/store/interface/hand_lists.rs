//! Lists of hands, ordered either by start time (which is the order of their IDs) or by when they ended.

use async_trait::async_trait;

use super::error::StoreError;
use crate::engine::{Currencies, Currency, PlayerId};
use crate::ledger::{HandId, TableId};
use crate::record::{ChainedRecord, Micros};

/// A filter for listing hands. A hand must match every field that is set.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct HandQuery {
    /// If set, matches only this player's hands.
    pub player: Option<PlayerId>,
    /// If set, matches only this table's hands.
    pub table: Option<TableId>,
    /// If set, matches only hands that began at or after this time. Times have millisecond precision.
    pub from: Option<Micros>,
    /// If set, matches only hands that began before this time.
    pub until: Option<Micros>,
    /// The currencies to match. If `table` is set and this is the default currency, the currency is not checked.
    pub currencies: Currencies,
}

impl HandQuery {
    /// Returns a query that matches all hands in all currencies.
    pub(crate) fn match_all_hands() -> HandQuery {
        HandQuery { currencies: Currencies::All, ..HandQuery::default() }
    }

    /// Returns the currency that a hand must have, or `None` if any currency matches.
    pub fn currency(&self) -> Option<&Currency> {
        self.currencies.single_currency().filter(|currency| self.table.is_none() || !currency.is_default())
    }

    /// Returns the half-open range of hand IDs that can match. If `before` is set, the range covers only older hands.
    pub fn ids(&self, before: Option<HandId>) -> (HandId, HandId) {
        let first = self.from.map_or(HandId([0; 16]), HandId::first_at);
        let end = self.until.map_or(HandId([u8::MAX; 16]), HandId::first_at);
        (first, before.map_or(end, |before| end.min(before)))
    }
}

/// A finished hand and its end number. End numbers count up from 1 across the whole database as hands end, and may have
/// gaps.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct HandEnd {
    /// The end number, which orders hands by when they ended.
    pub number: u64,
    /// The ID of the hand.
    pub hand: HandId,
}

/// A hand's ID and its records, in order.
pub type HandWithRecords = (HandId, Vec<ChainedRecord>);

/// The reads for listing and exporting hands.
#[async_trait]
pub trait HandLists: Send + Sync + 'static {
    /// Lists the matching hands, including open ones, newest first. To get the next page, pass the last hand as
    /// `after`. No hand is skipped or repeated.
    ///
    /// If `query.player` is set, the list includes the open hand of every table where that player sits. Check the
    /// hand's records to see whether the player was dealt in.
    async fn hands(&self, query: &HandQuery, after: Option<HandId>, limit: u32) -> Result<Vec<HandId>, StoreError>;

    /// Returns the highest end number so far. Every hand that ends later gets a higher number.
    async fn last_end(&self) -> Result<u64, StoreError>;

    /// Lists the matching hands whose end number is above `after` and at most `until`, ordered by that number.
    async fn ends(&self, query: &HandQuery, after: u64, until: u64, limit: u32) -> Result<Vec<HandEnd>, StoreError>;

    /// Loads the records of `hands`, ordered by hand ID. Hands without records are omitted.
    async fn records_of(&self, hands: &[HandId]) -> Result<Vec<HandWithRecords>, StoreError>;
}

/// Groups records by hand. The input must be sorted by hand.
pub(in crate::store) fn group_by_hand(records: impl Iterator<Item = (HandId, ChainedRecord)>) -> Vec<HandWithRecords> {
    let mut hands: Vec<HandWithRecords> = Vec::new();
    for (hand, record) in records {
        match hands.last_mut() {
            Some((last, records)) if *last == hand => records.push(record),
            _ => hands.push((hand, vec![record])),
        }
    }
    hands
}

#[async_trait]
pub trait MonthlyPartitions: Send + Sync {
    /// Fails if a partition that overlaps the half-open range `ids` is missing. The error says which month it is.
    async fn check_partitions_exist(&self, ids: (HandId, HandId)) -> Result<(), StoreError>;
}
