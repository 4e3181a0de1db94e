//! Lists of hands: in the order in which they began, which their ids have, and in the order in which they have ended.

use async_trait::async_trait;

use super::StoreError;
use crate::engine::{Currencies, Currency, PlayerId};
use crate::ledger::{HandId, TableId};
use crate::record::{Micros, Sealed};

/// Which hands to list. A hand must match everything that is set.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct HandQuery {
    /// Only hands of this player.
    pub player: Option<PlayerId>,
    /// Only hands of this table.
    pub table: Option<TableId>,
    /// Only hands that began at this time or later. Times are exact to the millisecond.
    pub from: Option<Micros>,
    /// Only hands that began before this time.
    pub until: Option<Micros>,
    /// Only hands in these currencies. With `table`, the default stands for the currency of that table.
    pub currencies: Currencies,
}

impl HandQuery {
    /// All hands, in all currencies.
    pub(crate) fn everything() -> HandQuery {
        HandQuery { currencies: Currencies::All, ..HandQuery::default() }
    }

    /// The currency that a hand must have. `None` if any will do.
    #[doc(hidden)]
    pub fn currency(&self) -> Option<&Currency> {
        self.currencies.only().filter(|currency| self.table.is_none() || !currency.is_default())
    }

    /// The ids that can match: the first one, and the one to stop before. The list goes on with older hands than
    /// `before`.
    pub fn ids(&self, before: Option<HandId>) -> (HandId, HandId) {
        let first = self.from.map_or(HandId([0; 16]), HandId::first_at);
        let end = self.until.map_or(HandId([u8::MAX; 16]), HandId::first_at);
        (first, before.map_or(end, |before| end.min(before)))
    }
}

/// The end of a hand. The ends of all hands of a database are numbered from 1, with gaps.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct HandEnd {
    /// Its number.
    pub number: u64,
    /// The hand.
    pub hand: HandId,
}

/// The records of a hand, in order.
pub type RecordsOf = (HandId, Vec<Sealed>);

/// What lists of hands need.
#[async_trait]
pub trait HandLists: Send + Sync + 'static {
    /// The hands that match, those that are still played included, the newest first. The next page begins after the
    /// last one. No hand is skipped or repeated.
    ///
    /// Of the hands that are still played, a player gets those of the tables where they sit. The records say whether
    /// they were dealt in.
    async fn hands(&self, query: &HandQuery, after: Option<HandId>, limit: u32) -> Result<Vec<HandId>, StoreError>;

    /// The number of the latest end. No end with this number or a smaller one will appear later.
    async fn last_end(&self) -> Result<u64, StoreError>;

    /// The ends of the hands that match, in their order, after one number and up to another.
    async fn ends(&self, query: &HandQuery, after: u64, until: u64, limit: u32) -> Result<Vec<HandEnd>, StoreError>;

    /// The records of these hands, in the order of their ids. A hand without records is left out.
    async fn records_of(&self, hands: &[HandId]) -> Result<Vec<RecordsOf>, StoreError>;
}

/// Puts the records of each hand together. They come in the order of the hands.
pub(super) fn by_hand(records: impl Iterator<Item = (HandId, Sealed)>) -> Vec<RecordsOf> {
    let mut hands: Vec<RecordsOf> = Vec::new();
    for (hand, record) in records {
        match hands.last_mut() {
            Some((last, records)) if *last == hand => records.push(record),
            _ => hands.push((hand, vec![record])),
        }
    }
    hands
}
