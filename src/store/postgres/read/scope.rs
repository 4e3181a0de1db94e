//! Keeps the cost of a poll independent of the number of monthly partitions.
//!
//! If a statement takes hand IDs from a join, Postgres plans for every partition, and locks them all. A poll therefore
//! also gets a [`HandScope`] as parameters, from which the planner can tell the partitions.

use std::sync::Arc;

use sqlx::types::Uuid;

use crate::ledger::HandId;
use crate::record::Micros;
use crate::store::interface::StoreError;
use crate::store::postgres::link::pool::{DecodeRow, Pool, TypedQuery};
use crate::store::postgres::values::uuid;

const DAY_MICROS: i64 = 24 * 60 * 60 * 1_000_000;

/// The longest list of hands. Further hands widen the range, so that thousands of old hands need only a few reads.
const MAX_OTHERS: usize = 100;

/// The hands whose rows a statement may read: the range of recent hands, and a list of others. One range for all would
/// span every month as soon as one table's latest hand is old.
pub(crate) struct HandScope {
    first: Uuid,
    last: Uuid,
    others: Vec<Uuid>,
}

impl HandScope {
    /// Returns the scope of the hands that began within a day of `now`, or of all hands if the time is unknown.
    pub fn recent(now: Option<Micros>) -> HandScope {
        let [first, last] = match now {
            Some(now) => [-DAY_MICROS, DAY_MICROS].map(|offset| uuid(HandId::first_at(Micros(now.0 + offset)).0)),
            None => [Uuid::nil(), Uuid::max()],
        };
        // With an empty list, Postgres would skip no partition. The nil ID is in none of them.
        HandScope { first, last, others: vec![Uuid::nil()] }
    }

    /// Adds hands to the scope, and returns whether any of them was outside it.
    pub fn include(&mut self, hands: impl Iterator<Item = Uuid>) -> bool {
        let mut has_grown = false;
        for hand in hands {
            if (self.first..=self.last).contains(&hand) || self.others.contains(&hand) {
                continue;
            }

            has_grown = true;
            if self.others.len() < MAX_OTHERS {
                self.others.push(hand);
            } else {
                (self.first, self.last) = (self.first.min(hand), self.last.max(hand));
            }
        }
        has_grown
    }

    /// Binds the first and the last ID of the range.
    pub fn bind_range<T>(&self, query: TypedQuery<T>) -> TypedQuery<T> {
        query.bind(self.first).bind(self.last)
    }

    /// Binds the range, and then the list of other hands.
    pub fn bind<T>(&self, query: TypedQuery<T>) -> TypedQuery<T> {
        self.bind_range(query).bind(self.others.clone())
    }

    /// Runs a query that finds its hands itself. It must return a row for each hand that it could not examine, because
    /// the hand is outside the scope. In that rare case, the query runs again with those hands included.
    pub async fn read_until_complete<T: DecodeRow>(
        mut self,
        pool: &Arc<Pool>,
        query: impl Fn() -> TypedQuery<T> + Send + Sync,
        hand_of: fn(&T) -> Uuid,
    ) -> Result<Vec<T>, StoreError> {
        loop {
            let rows = pool.read(|| self.bind(query())).await?;
            if !self.include(rows.iter().map(hand_of)) {
                return Ok(rows);
            }
        }
    }
}
