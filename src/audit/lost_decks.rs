//! Reports the decks whose key this audit lacks, if an earlier audit opened them or if all decks are required.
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

/// Like [`LOST_DECKS`], for the findings that only `Scope::require_all_decks` gives.
pub(crate) const UNCHECKED_DECKS: &str = "Decks with this key ID that could not be checked";

/// The decks of one table that any audit has opened, or has reported as unchecked.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct OpenedDecks {
    /// The first and last number of each run of consecutive hands.
    hands: BTreeMap<u64, u64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    counted: Option<CountedDecks>,
    /// The number of the last hand in each batch of unchecked decks.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    batches: BTreeMap<Batch, u64>,
}

/// Identifies the audit that first reported some decks as unchecked, by the size of the log in its state file. A full
/// audit groups decks by their batch, so that it repeats the findings that were acknowledged after incremental ones.
type Batch = u64;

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
            0 => OpenedDecks { hands: [(1, last_hand)].into(), ..OpenedDecks::default() },
            unopened => OpenedDecks { counted: Some(CountedDecks { last_hand, unopened }), ..OpenedDecks::default() },
        })
    }

    /// Returns the first number of the run that contains the hand `number`.
    fn find_run(&self, number: u64) -> Option<u64> {
        let (first, last) = self.hands.range(..=number).next_back()?;
        (number <= *last).then_some(*first)
    }

    fn find_batch(&self, number: u64) -> Option<Batch> {
        self.batches.iter().find(|(_, last)| number <= **last).map(|(batch, _)| *batch)
    }

    fn insert(&mut self, number: u64) {
        if self.find_run(number).is_none() {
            let first = self.find_run(number.saturating_sub(1)).unwrap_or(number);
            let last = self.hands.remove(&number.saturating_add(1)).unwrap_or(number);
            self.hands.insert(first, last);
        }
    }
}

/// Decks that do not open, by cause and key ID.
#[derive(Default)]
pub(super) struct LostDecks(BTreeMap<(Cause, Vec<u8>), DeckGroup>);

/// Why a deck that does not open is a finding.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    OpenedBefore,
    Required(Batch),
}

#[derive(Clone)]
struct DeckGroup {
    first: FindingLocation,
    count: u64,
    /// Whether each of the decks is known to have opened before.
    is_exact: bool,
    /// Covers all of the decks, so that an acknowledgement applies to no others.
    hash: [u8; 32],
}

impl LostDecks {
    fn add(&mut self, cause: Cause, key_id: Vec<u8>, more: DeckGroup) {
        match self.0.entry((cause, key_id)) {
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
        for ((cause, key_id), group) in other.0 {
            self.add(cause, key_id, group);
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
        let earlier = self.decks_expected_to_open(table);
        let is_exact = earlier.is_some_and(|earlier| earlier.find_run(hand.number).is_some());
        let hash = Sha256::new().chain_update(hand.id.0).chain_update(&deck.sealed).finalize().into();
        let group = DeckGroup { first: FindingLocation::hand(table, hand.number, hand.id), count: 1, is_exact, hash };

        if is_exact {
            return self.deferred.lost_decks.add(Cause::OpenedBefore, deck.key_id.clone(), group);
        }
        if earlier.and_then(|earlier| earlier.counted).is_some_and(|counted| hand.number <= counted.last_hand) {
            self.possibly_lost_decks.add(Cause::OpenedBefore, deck.key_id.clone(), group.clone());
        }
        if self.scope.require_all_decks
            && let Some(batch) = self.assign_batch(table, hand.number)
        {
            self.deferred.lost_decks.add(Cause::Required(batch), deck.key_id.clone(), group);
        }
    }

    /// Returns the batch in which to report an unchecked deck. Returns `None` if an incremental audit meets the deck
    /// again, as in an open hand, because the state file already has a finding for its whole batch.
    fn assign_batch(&self, table: TableId, number: u64) -> Option<Batch> {
        if let Some(batch) = self.decks_expected_to_open(table).and_then(|earlier| earlier.find_batch(number)) {
            return self.reads_all_hands().then_some(batch);
        }

        let batch = self.incremental.map_or(0, |since| since.earlier.log.size());
        self.with_next_baselines(|next| next.opened_decks.entry(table).or_default().batches.insert(batch, number));
        Some(batch)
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

    /// Adds one finding for each cause and key ID, at its first deck. Call this after checking all tables.
    pub(super) fn report_lost_decks(&mut self) {
        for ((cause, key_id), group) in std::mem::take(&mut self.deferred.lost_decks).0 {
            let DeckGroup { first, count, is_exact, hash } = group;
            let [key_id, hash] = [&key_id[..], &hash[..16]].map(hex::encode);
            let decks = match cause {
                Cause::OpenedBefore if is_exact => format!("{LOST_DECKS}: {count}"),
                Cause::OpenedBefore => format!("{LOST_DECKS}: up to {count}"),
                Cause::Required(_) => format!("{UNCHECKED_DECKS}: {count}"),
            };
            let what = format!("key {key_id} was not given, or the deck was overwritten. {decks} (hash {hash})");
            self.add_finding(Finding::Deck { at: first, what });
        }
    }
}
