//! Remembers which decks audits have opened, so that a later audit notices if one is destroyed.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The decks of one table that any audit has opened, or has reported as unchecked.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct OpenedDecks {
    /// The first and last number of each run of consecutive hands.
    hands: BTreeMap<u64, u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counted: Option<CountedDecks>,
    /// The number of the last hand in each batch of unchecked decks.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub batches: BTreeMap<DeckBatch, u64>,
}

/// Identifies the audit that first reported some decks as unchecked, by the size of the log in its state file. A full
/// audit groups decks by their batch, so that it repeats the findings that were acknowledged after incremental ones.
pub type DeckBatch = u64;

/// All but `unopened` of the decks up to `last_hand` were opened, but the state file did not say which.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct CountedDecks {
    pub last_hand: u64,
    pub unopened: u64,
}

impl OpenedDecks {
    /// Converts the count of opened decks, which is all that state files up to version 0.4.0 have.
    pub fn from_count(last_hand: u64, opened: u64) -> Option<OpenedDecks> {
        (opened > 0).then(|| match last_hand.saturating_sub(opened) {
            0 => OpenedDecks { hands: [(1, last_hand)].into(), ..OpenedDecks::default() },
            unopened => OpenedDecks { counted: Some(CountedDecks { last_hand, unopened }), ..OpenedDecks::default() },
        })
    }

    /// Returns the first number of the run that contains the hand `number`.
    pub fn find_run(&self, number: u64) -> Option<u64> {
        let (first, last) = self.hands.range(..=number).next_back()?;
        (number <= *last).then_some(*first)
    }

    pub fn find_batch(&self, number: u64) -> Option<DeckBatch> {
        self.batches.iter().find(|(_, last)| number <= **last).map(|(batch, _)| *batch)
    }

    /// Adds the decks that `other` lists as opened.
    pub fn add_opened(&mut self, other: &OpenedDecks) {
        let mut runs: Vec<_> = std::mem::take(&mut self.hands).into_iter().chain(other.hands.clone()).collect();
        runs.sort_unstable();
        for (first, last) in runs {
            match self.hands.values_mut().next_back().filter(|end| first <= end.saturating_add(1)) {
                Some(end) => *end = last.max(*end),
                None => _ = self.hands.insert(first, last),
            }
        }
    }

    pub fn insert(&mut self, number: u64) {
        if self.find_run(number).is_none() {
            let first = self.find_run(number.saturating_sub(1)).unwrap_or(number);
            let last = self.hands.remove(&number.saturating_add(1)).unwrap_or(number);
            self.hands.insert(first, last);
        }
    }
}
