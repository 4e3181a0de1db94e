//! Detects hands that were dealt from the same seed. Anyone who saw the first hand would know cards of the second.

use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

use super::envelopes::read_next_decks;
use crate::audit::context::{Findings, Inputs, Yielder};
use crate::audit::data::{Finding, FindingLocation};
use crate::fairness::{DeckSecret, Seed};
use crate::ledger::HandId;
use crate::record::Micros;
use crate::store::{SealedDeck, StoreError};

/// The minimum number of earlier seeds that each seed is compared with. Up to twice as many are kept in memory, which
/// takes about 50 MB.
pub const SEED_WINDOW: usize = 500_000;

/// How many days an incremental audit looks back from its first new hand when it checks for reused seeds.
pub(crate) const SEED_DAYS: i64 = 7;

/// The most recent seeds, each with the last hand that used it. Only hashes are stored, because a seed reveals all
/// cards.
#[derive(Default)]
pub struct RecentSeeds {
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

    /// Reports a finding if a finished hand reuses an earlier seed. Ignores a deck that cannot be decrypted, which
    /// other checks report.
    pub fn check_seed_reuse(
        &mut self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        at: &FindingLocation,
        deck: &SealedDeck,
    ) {
        if let (Some(keys), Some((hand, number))) = (&inputs.scope.keys, at.hand)
            && let Ok(DeckSecret::Seed(seed)) = keys.open(hand.0, number, &deck.sealed)
            && let Some(earlier) = self.insert(&seed, hand, SEED_WINDOW)
        {
            findings
                .add(Finding::Replay { at: at.clone(), what: format!("its deck has the same seed as hand {earlier}") });
        }
    }
}

/// Checks the hands of all tables for reused seeds, in the order in which they were dealt. `first_hand` is the
/// lowest ID among the finished hands that this audit has replayed.
pub async fn check_all_seeds(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    first_hand: Option<HandId>,
) -> Result<(), StoreError> {
    let mut after = None;
    if inputs.starting_baselines().is_some() {
        let Some(first) = first_hand else { return Ok(()) };
        after = Some(HandId::first_at(Micros(first.began_at().0.saturating_sub(SEED_DAYS * 86_400_000_000))));
    }

    let mut seeds = RecentSeeds::default();
    let mut yielder = Yielder::default();
    while let Some(page) = read_next_decks(inputs, findings, &mut after).await? {
        // Skip open hands, because a finding would reveal their hidden cards.
        for stored in page.iter().filter(|stored| !stored.in_use) {
            let at = FindingLocation::hand(stored.table, stored.number, stored.hand);
            seeds.check_seed_reuse(inputs, findings, &at, &stored.deck);
            yielder.yield_periodically().await;
        }
    }
    Ok(())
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
