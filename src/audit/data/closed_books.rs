//! Defines what a state file remembers about the time that audits have closed.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The time up to which the books are audited, and what has been added to that time since.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ClosedBooks {
    /// The time before which no new transfer or settlement may count, in microseconds. It never moves back.
    pub until: Option<i64>,
    /// The logged entries that did count before it. They are kept because a later audit no longer sees them as new.
    pub additions: Additions,
}

/// The entries that were added to closed books, by currency and by the number of their day since 1970 in UTC.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Additions(pub BTreeMap<String, BTreeMap<i64, Addition>>);

#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Addition {
    /// The location of one entry. It is the first in alphabetical order, so the order of the replays does not matter.
    pub example: String,
    pub transfers: u64,
    pub into_wallets: i64,
    pub out_of_wallets: i64,
    pub hands: u64,
    pub rake: i64,
}

impl Additions {
    pub fn add(&mut self, currency: &str, day: i64, more: &Addition) {
        let sum = self.0.entry(currency.to_owned()).or_default().entry(day).or_default();
        if sum.example.is_empty() || more.example < sum.example {
            sum.example.clone_from(&more.example);
        }

        sum.transfers += more.transfers;
        sum.into_wallets = sum.into_wallets.saturating_add(more.into_wallets);
        sum.out_of_wallets = sum.out_of_wallets.saturating_add(more.out_of_wallets);
        sum.hands += more.hands;
        sum.rake = sum.rake.saturating_add(more.rake);
    }

    pub fn merge(&mut self, other: &Additions) {
        for (currency, day, more) in other.days() {
            self.add(currency, day, more);
        }
    }

    pub fn days(&self) -> impl Iterator<Item = (&str, i64, &Addition)> {
        self.0.iter().flat_map(|(currency, days)| days.iter().map(move |(day, sum)| (currency.as_str(), *day, sum)))
    }
}
