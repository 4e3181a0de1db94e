//! Finds hands that were dealt from the same seed. Whoever saw the first hand knew cards of the second.

use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

use super::walk::Audit;
use super::{Finding, Place};
use crate::fairness::{DeckSecret, Seed};
use crate::ledger::HandId;
use crate::record::Micros;
use crate::store::{SealedDeck, StoreError};

/// Each seed is compared with at least this many before it. Twice as many are in memory, which takes about 50 MB.
pub(super) const SEED_WINDOW: usize = 500_000;

/// How far before its first new hand an incremental audit begins to compare seeds.
pub(crate) const SEED_DAYS: i64 = 7;

/// The latest seeds, each with the last hand that had it. Only hashes are kept, because a seed reveals all cards.
#[derive(Default)]
pub(super) struct RecentSeeds {
    newer: BTreeMap<u128, HandId>,
    older: BTreeMap<u128, HandId>,
}

impl RecentSeeds {
    /// Returns the previous hand with this seed.
    fn insert(&mut self, seed: &Seed, hand: HandId, window: usize) -> Option<HandId> {
        if self.newer.len() >= window {
            self.older = std::mem::take(&mut self.newer);
        }
        let hash = Sha256::digest(seed.bytes());
        let key = u128::from_be_bytes(std::array::from_fn(|at| hash[at]));
        self.newer.insert(key, hand).or_else(|| self.older.get(&key).copied())
    }
}

impl Audit<'_> {
    /// Compares the seeds of all tables, in the order of their deals. Call it after the tables were checked.
    pub(super) async fn all_seeds(&mut self) -> Result<(), StoreError> {
        let mut after = None;
        if self.start().is_some() {
            let Some(first) = self.reached(|reached| reached.first_hand).flatten() else { return Ok(()) };
            after = Some(HandId::first_at(Micros(first.began_at().0.saturating_sub(SEED_DAYS * 86_400_000_000))));
        }
        while let Some(page) = self.next_decks(&mut after).await? {
            // A finding about an open hand would reveal its hidden cards.
            for stored in page.iter().filter(|stored| !stored.in_use) {
                self.compare_seed(&Place::hand(stored.table, stored.number, stored.hand), &stored.deck);
                self.share_thread().await;
            }
        }
        Ok(())
    }

    /// Compares the seed of an ended hand with the earlier ones. Other checks report a deck that cannot be opened.
    pub(super) fn compare_seed(&mut self, at: &Place, deck: &SealedDeck) {
        if let (Some(keys), Some((hand, number))) = (&self.scope.keys, at.hand)
            && let Ok(DeckSecret::Seed(seed)) = keys.open(hand.0, number, &deck.sealed)
            && let Some(earlier) = self.seeds.insert(&seed, hand, SEED_WINDOW)
        {
            self.find(Finding::Replay {
                at: at.clone(),
                what: format!("its deck has the same seed as hand {earlier}"),
            });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeat_within_the_window_is_found_in_bounded_memory() {
        for (count, distance) in (4..20).flat_map(|count| (1..=4).map(move |distance| (count, distance))) {
            let mut seeds = RecentSeeds::default();
            for number in 0..count {
                assert_eq!(seeds.insert(&Seed::new([number; 32]), HandId([number; 16]), 4), None);
                assert!(seeds.newer.len() + seeds.older.len() <= 8);
            }
            let earlier = count - distance;
            assert_eq!(seeds.insert(&Seed::new([earlier; 32]), HandId([count; 16]), 4), Some(HandId([earlier; 16])));
        }
    }
}
