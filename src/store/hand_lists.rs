//! Lists of hands, ordered either by start time (which is the order of their IDs) or by when they ended.

use async_trait::async_trait;

use super::StoreError;
use crate::engine::{Currencies, Currency, PlayerId};
use crate::ledger::{HandId, TableId};
use crate::record::{Micros, Sealed};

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
    /// The currencies to match. If `table` is set, the default currency means that table's currency.
    pub currencies: Currencies,
}

impl HandQuery {
    /// Returns a query that matches all hands in all currencies.
    pub(crate) fn everything() -> HandQuery {
        HandQuery { currencies: Currencies::All, ..HandQuery::default() }
    }

    /// Returns the currency that a hand must have, or `None` if any currency matches.
    #[doc(hidden)]
    pub fn currency(&self) -> Option<&Currency> {
        self.currencies.only().filter(|currency| self.table.is_none() || !currency.is_default())
    }

    /// Returns the half-open range of hand IDs that can match. If `before` is set, the range covers only older hands.
    pub fn ids(&self, before: Option<HandId>) -> (HandId, HandId) {
        let first = self.from.map_or(HandId([0; 16]), HandId::first_at);
        let end = self.until.map_or(HandId([u8::MAX; 16]), HandId::first_at);
        (first, before.map_or(end, |before| end.min(before)))
    }
}

/// The end of a hand. Ends are numbered from 1 across the whole database, with gaps.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct HandEnd {
    /// The number of this end.
    pub number: u64,
    /// The ID of the hand.
    pub hand: HandId,
}

/// A hand's ID and its records, in order.
pub type RecordsOf = (HandId, Vec<Sealed>);

/// The reads for listing and exporting hands.
#[async_trait]
pub trait HandLists: Send + Sync + 'static {
    /// Lists the matching hands, including open ones, newest first. The next page begins after the last hand. No hand
    /// is skipped or repeated.
    ///
    /// A player filter matches the open hand of every table where the player sits. Check the records to see whether
    /// they were dealt in.
    async fn hands(&self, query: &HandQuery, after: Option<HandId>, limit: u32) -> Result<Vec<HandId>, StoreError>;

    /// Returns the number of the latest end. No end with this number or a lower one will appear later.
    async fn last_end(&self) -> Result<u64, StoreError>;

    /// Lists the ends of the matching hands in order, from after `after` up to and including `until`.
    async fn ends(&self, query: &HandQuery, after: u64, until: u64, limit: u32) -> Result<Vec<HandEnd>, StoreError>;

    /// Loads the records of `hands`, ordered by hand ID. Hands without records are omitted.
    async fn records_of(&self, hands: &[HandId]) -> Result<Vec<RecordsOf>, StoreError>;
}

/// Groups records by hand. The input must be sorted by hand.
pub(super) fn group_by_hand(records: impl Iterator<Item = (HandId, Sealed)>) -> Vec<RecordsOf> {
    let mut hands: Vec<RecordsOf> = Vec::new();
    for (hand, record) in records {
        match hands.last_mut() {
            Some((last, records)) if *last == hand => records.push(record),
            _ => hands.push((hand, vec![record])),
        }
    }
    hands
}
