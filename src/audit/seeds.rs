//! Detects hands that were dealt from the same seed. Anyone who saw the first hand would know cards of the second.

use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

use super::context::Audit;
use super::{Finding, FindingLocation};
use crate::fairness::{DeckSecret, Seed};
use crate::ledger::HandId;
use crate::record::Micros;
use crate::store::{SealedDeck, StoreError};

/// The minimum number of earlier seeds that each seed is compared with. Up to twice as many are kept in memory, which
/// takes about 50 MB.
pub(super) const SEED_WINDOW: usize = 500_000;

/// How many days an incremental audit looks back from its first new hand when it checks for reused seeds.
pub(crate) const SEED_DAYS: i64 = 7;

/// The most recent seeds, each with the last hand that used it. Only hashes are stored, because a seed reveals all
/// cards.
#[derive(Default)]
pub(super) struct RecentSeeds {
    newer: BTreeMap<u128, HandId>,
    older: BTreeMap<u128, HandId>,
}

impl RecentSeeds {
    /// Adds a seed, and returns the previous hand that used it, if that hand is still remembered.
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
    /// Checks the hands of all tables for reused seeds, in the order in which they were dealt. Call this after checking
    /// the tables.
    pub(super) async fn check_all_seeds(&mut self) -> Result<(), StoreError> {
        let mut after = None;
        if self.starting_baselines().is_some() {
            let Some(first) = self.with_next_baselines(|reached| reached.first_hand).flatten() else { return Ok(()) };
            after = Some(HandId::first_at(Micros(first.began_at().0.saturating_sub(SEED_DAYS * 86_400_000_000))));
        }
        while let Some(page) = self.read_next_decks(&mut after).await? {
            // Skip open hands, because a finding would reveal their hidden cards.
            for stored in page.iter().filter(|stored| !stored.in_use) {
                self.check_seed_reuse(&FindingLocation::hand(stored.table, stored.number, stored.hand), &stored.deck);
                self.yield_periodically().await;
            }
        }
        Ok(())
    }

    /// Reports a finding if a finished hand reuses an earlier seed. Ignores a deck that cannot be decrypted, which
    /// other checks report.
    pub(super) fn check_seed_reuse(&mut self, at: &FindingLocation, deck: &SealedDeck) {
        if let (Some(keys), Some((hand, number))) = (&self.scope.keys, at.hand)
            && let Ok(DeckSecret::Seed(seed)) = keys.open(hand.0, number, &deck.sealed)
            && let Some(earlier) = self.seeds.insert(&seed, hand, SEED_WINDOW)
        {
            self.add_finding(Finding::Replay {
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
    fn seed_reused_within_the_window_is_detected() {
        const WINDOW: u8 = 4;
        let insert = |seeds: &mut RecentSeeds, seed, hand| {
            seeds.insert(&Seed::new([seed; 32]), HandId([hand; 16]), WINDOW.into())
        };

        for count in WINDOW..5 * WINDOW {
            for earlier in count - WINDOW..count {
                let mut seeds = RecentSeeds::default();
                for number in 0..count {
                    assert_eq!(insert(&mut seeds, number, number), None);
                    assert!(seeds.newer.len() + seeds.older.len() <= usize::from(2 * WINDOW));
                }

                let first_use = insert(&mut seeds, earlier, count);

                assert_eq!(first_use, Some(HandId([earlier; 16])));
            }
        }
    }
}
