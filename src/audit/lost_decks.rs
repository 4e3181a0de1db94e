//! Reports the decks that an earlier audit opened, but whose key this audit lacks.
//!
//! The database's owner can destroy a deck and give it an invented key ID, which looks like a key that the auditor was
//! not given. Decks are remembered by their hand rather than by their key, because a rotation changes the key.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::baselines::TableBaseline;
use super::context::Audit;
use super::{Finding, FindingLocation};
use crate::ledger::TableId;
use crate::store::{AuditedHand, SealedDeck};

/// The words that identify a finding about lost decks. State files store them, so they must not change.
pub(crate) const LOST_DECKS: &str = "Decks with this key ID that opened in an earlier check";

/// The decks of one table that any audit has opened.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct OpenedDecks {
    /// The first and last number of each run of consecutive hands.
    hands: BTreeMap<u64, u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    counted: Option<CountedDecks>,
}

/// All but `unopened` of the decks up to `last_hand` were opened, but the state file did not say which.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct CountedDecks {
    last_hand: u64,
    unopened: u64,
}

impl OpenedDecks {
    /// Converts the count of opened decks, which is all that state files up to version 0.4.0 have.
    pub(crate) fn from_count(baseline: &TableBaseline) -> Option<OpenedDecks> {
        let last_hand = baseline.hand.number;
        (baseline.opened_decks > 0).then(|| match last_hand.saturating_sub(baseline.opened_decks) {
            0 => OpenedDecks { hands: [(1, last_hand)].into(), counted: None },
            unopened => OpenedDecks { hands: BTreeMap::new(), counted: Some(CountedDecks { last_hand, unopened }) },
        })
    }

    /// Returns the first number of the run that contains the hand `number`.
    fn find_run(&self, number: u64) -> Option<u64> {
        let (first, last) = self.hands.range(..=number).next_back()?;
        (number <= *last).then_some(*first)
    }

    fn insert(&mut self, number: u64) {
        if self.find_run(number).is_none() {
            let first = self.find_run(number.saturating_sub(1)).unwrap_or(number);
            let last = self.hands.remove(&number.saturating_add(1)).unwrap_or(number);
            self.hands.insert(first, last);
        }
    }
}

/// Decks that do not open, by key ID.
#[derive(Default)]
pub(super) struct LostDecks(BTreeMap<Vec<u8>, DeckGroup>);

struct DeckGroup {
    first: FindingLocation,
    count: u64,
    /// Whether each of the decks is known to have opened before.
    is_exact: bool,
    /// Covers all of the decks, so that an acknowledgement applies to no others.
    hash: [u8; 32],
}

impl LostDecks {
    fn add(&mut self, key_id: Vec<u8>, more: DeckGroup) {
        match self.0.entry(key_id) {
            Entry::Vacant(entry) => _ = entry.insert(more),
            Entry::Occupied(entry) => {
                let group = entry.into_mut();
                group.count += more.count;
                group.is_exact &= more.is_exact;
                group.hash = Sha256::new().chain_update(group.hash).chain_update(more.hash).finalize().into();
            }
        }
    }

    pub fn merge(&mut self, other: LostDecks) {
        for (key_id, group) in other.0 {
            self.add(key_id, group);
        }
    }
}

impl<'a> Audit<'a> {
    /// Returns `None` in an audit without keys, which tries no deck.
    fn decks_expected_to_open(&self, table: TableId) -> Option<&'a OpenedDecks> {
        self.scope.keys.as_ref()?;
        self.incremental?.earlier.opened_decks.get(&table)
    }

    pub(super) fn note_opened_deck(&mut self, table: TableId, number: u64) {
        self.report.has_intact_deck = true;
        self.with_next_baselines(|next| next.opened_decks.entry(table).or_default().insert(number));
    }

    pub(super) fn note_deck_without_key(&mut self, table: TableId, hand: &AuditedHand, deck: &SealedDeck) {
        let Some(earlier) = self.decks_expected_to_open(table) else { return };
        let is_exact = earlier.find_run(hand.number).is_some();
        let hash = Sha256::new().chain_update(hand.id.0).chain_update(&deck.sealed).finalize().into();
        let group = DeckGroup { first: FindingLocation::hand(table, hand.number, hand.id), count: 1, is_exact, hash };

        if is_exact {
            self.deferred.lost_decks.add(deck.key_id.clone(), group);
        } else if earlier.counted.is_some_and(|counted| hand.number <= counted.last_hand) {
            self.possibly_lost_decks.add(deck.key_id.clone(), group);
        }
    }

    /// Treats a table's unopened decks as lost if there are more of them than an earlier audit counted. Call this after
    /// checking the table's decks.
    pub(super) fn compare_deck_count(&mut self, table: TableId) {
        let Some(counted) = self.decks_expected_to_open(table).and_then(|earlier| earlier.counted) else { return };
        let unopened = std::mem::take(&mut self.possibly_lost_decks);

        if unopened.0.values().map(|group| group.count).sum::<u64>() > counted.unopened {
            self.deferred.lost_decks.merge(unopened);
        } else if self.reads_all_hands() {
            self.with_next_baselines(|next| next.opened_decks.entry(table).or_default().counted = None);
        }
    }

    /// Adds one finding for each key ID, at its first deck. Call this after checking all tables.
    pub(super) fn report_lost_decks(&mut self) {
        for (key_id, DeckGroup { first, count, is_exact, hash }) in std::mem::take(&mut self.deferred.lost_decks).0 {
            let [key_id, hash] = [&key_id[..], &hash[..16]].map(hex::encode);
            let bound = if is_exact { "" } else { "up to " };
            let what = format!(
                "key {key_id} was not given, or the deck was overwritten. {LOST_DECKS}: {bound}{count} (hash {hash})"
            );
            self.add_finding(Finding::Deck { at: first, what });
        }
    }
}
