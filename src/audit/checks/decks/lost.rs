//! Reports the decks whose key this audit lacks, if an earlier audit opened them or if all decks are required.
//!
//! The database's owner can destroy a deck and give it an invented key ID, which looks like a key that the auditor was
//! not given. Decks are remembered by their hand rather than by their key, because a rotation changes the key.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use sha2::{Digest, Sha256};

use crate::audit::context::{Findings, Inputs};
use crate::audit::data::{DeckBatch, Finding, FindingLocation, OpenedDecks};
use crate::ledger::TableId;
use crate::store::{AuditedHand, SealedDeck};

/// The words that identify a finding about lost decks. State files store them, so they must not change.
pub(crate) const LOST_DECKS: &str = "Decks with this key ID that opened in an earlier check";

/// Like [`LOST_DECKS`], for the findings that only `Scope::require_all_decks` gives.
pub(crate) const UNCHECKED_DECKS: &str = "Decks with this key ID that could not be checked";

/// Decks that do not open, by cause and key ID.
#[derive(Default)]
struct DeckGroups(BTreeMap<(Cause, Vec<u8>), DeckGroup>);

/// Why a deck that does not open is a finding.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Cause {
    OpenedBefore,
    Required(DeckBatch),
}

#[derive(Clone)]
struct DeckGroup {
    first: FindingLocation,
    count: u64,
    /// Whether each of the decks is known to have opened before.
    is_exact: bool,
    /// For each table, a hash of its decks. The finding states the hash of these, so that an acknowledgement applies to
    /// no other decks.
    table_hashes: BTreeMap<TableId, DeckHash>,
    /// The hash that release 0.9.0 states instead. It depends on which tables share a job.
    job_hash: DeckHash,
}

type DeckHash = [u8; 32];

/// State files store the results, so this must not change.
fn chain_hashes(earlier: DeckHash, later: DeckHash) -> DeckHash {
    Sha256::new().chain_update(earlier).chain_update(later).finalize().into()
}

impl DeckGroups {
    fn add(&mut self, cause: Cause, key_id: Vec<u8>, more: DeckGroup) {
        match self.0.entry((cause, key_id)) {
            Entry::Vacant(entry) => _ = entry.insert(more),
            Entry::Occupied(entry) => {
                let group = entry.into_mut();
                group.count += more.count;
                group.is_exact &= more.is_exact;
                group.job_hash = chain_hashes(group.job_hash, more.job_hash);
                for (table, later) in more.table_hashes {
                    group
                        .table_hashes
                        .entry(table)
                        .and_modify(|hash| *hash = chain_hashes(*hash, later))
                        .or_insert(later);
                }
            }
        }
    }

    fn merge(&mut self, other: DeckGroups) {
        for ((cause, key_id), group) in other.0 {
            self.add(cause, key_id, group);
        }
    }
}

#[derive(Default)]
pub struct LostDecks {
    lost: DeckGroups,
    /// The current table's decks that do not open, and that an earlier audit may have opened.
    possibly_lost: DeckGroups,
    /// The state to save for the next audit, for each table whose state has changed.
    pub opened: BTreeMap<TableId, OpenedDecks>,
}

impl LostDecks {
    pub fn merge(&mut self, other: LostDecks) {
        self.lost.merge(other.lost);
        self.opened.extend(other.opened);
    }

    pub fn has_any(&self) -> bool {
        !self.lost.0.is_empty()
    }

    /// Changes the state to save for a table. Does nothing if this audit saves no state.
    fn update_opened(&mut self, inputs: &Inputs<'_>, table: TableId, change: impl FnOnce(&mut OpenedDecks)) {
        if let Some(earlier) = inputs.earlier {
            let saved = || earlier.opened_decks.get(&table).cloned().unwrap_or_default();
            change(self.opened.entry(table).or_insert_with(saved));
        }
    }

    pub fn note_opened_deck(&mut self, inputs: &Inputs<'_>, findings: &mut Findings, table: TableId, number: u64) {
        findings.note_intact_deck();
        self.update_opened(inputs, table, |opened| opened.insert(number));
    }

    pub fn note_deck_without_key(
        &mut self,
        inputs: &Inputs<'_>,
        table: TableId,
        hand: &AuditedHand,
        deck: &SealedDeck,
    ) {
        let earlier = decks_expected_to_open(inputs, table);
        let is_exact = earlier.is_some_and(|earlier| earlier.find_run(hand.number).is_some());
        let hash: DeckHash = Sha256::new().chain_update(hand.id.0).chain_update(&deck.sealed).finalize().into();
        let group = DeckGroup {
            first: FindingLocation::hand(table, hand.number, hand.id),
            count: 1,
            is_exact,
            table_hashes: [(table, hash)].into(),
            job_hash: hash,
        };

        if is_exact {
            return self.lost.add(Cause::OpenedBefore, deck.key_id.clone(), group);
        }
        if earlier.and_then(|earlier| earlier.counted).is_some_and(|counted| hand.number <= counted.last_hand) {
            self.possibly_lost.add(Cause::OpenedBefore, deck.key_id.clone(), group.clone());
        }
        if inputs.scope.require_all_decks
            && let Some(batch) = self.assign_batch(inputs, table, hand.number)
        {
            self.lost.add(Cause::Required(batch), deck.key_id.clone(), group);
        }
    }

    /// Returns the batch in which to report an unchecked deck. Returns `None` if an incremental audit meets the deck
    /// again, as in an open hand, because the state file already has a finding for its whole batch.
    fn assign_batch(&mut self, inputs: &Inputs<'_>, table: TableId, number: u64) -> Option<DeckBatch> {
        if let Some(batch) = decks_expected_to_open(inputs, table).and_then(|earlier| earlier.find_batch(number)) {
            return inputs.reads_all_hands().then_some(batch);
        }

        let batch = inputs.earlier.map_or(0, |earlier| earlier.log.size());
        self.update_opened(inputs, table, |opened| _ = opened.batches.insert(batch, number));
        Some(batch)
    }

    /// Treats a table's unopened decks as lost if there are more of them than an earlier audit counted. Call this after
    /// checking the table's decks.
    pub fn compare_deck_count(&mut self, inputs: &Inputs<'_>, table: TableId) {
        let Some(counted) = decks_expected_to_open(inputs, table).and_then(|earlier| earlier.counted) else { return };
        let unopened = std::mem::take(&mut self.possibly_lost);

        if unopened.0.values().map(|group| group.count).sum::<u64>() > counted.unopened {
            self.lost.merge(unopened);
        } else if inputs.reads_all_hands() {
            self.update_opened(inputs, table, |opened| opened.counted = None);
        }
    }

    /// Adds one finding for each cause and key ID, at its first deck. Call this after checking all tables.
    pub fn report_lost_decks(&mut self, findings: &mut Findings) {
        for ((cause, key_id), group) in std::mem::take(&mut self.lost).0 {
            let DeckGroup { first, count, is_exact, table_hashes, job_hash } = group;
            let hash = table_hashes.into_values().reduce(chain_hashes).expect("a group has a deck");
            let key_id = hex::encode(key_id);
            let decks = match cause {
                Cause::OpenedBefore if is_exact => format!("{LOST_DECKS}: {count}"),
                Cause::OpenedBefore => format!("{LOST_DECKS}: up to {count}"),
                Cause::Required(_) => format!("{UNCHECKED_DECKS}: {count}"),
            };

            let finding_with = |hash: DeckHash| {
                let hash = hex::encode(&hash[..16]);
                let what = format!("key {key_id} was not given, or the deck was overwritten. {decks} (hash {hash})");
                Finding::Deck { at: first.clone(), what }
            };
            findings.add_reworded(finding_with(hash), &finding_with(job_hash));
        }
    }
}

/// Returns `None` in an audit without keys, which tries no deck.
fn decks_expected_to_open<'a>(inputs: &Inputs<'a>, table: TableId) -> Option<&'a OpenedDecks> {
    inputs.scope.keys.as_ref()?;
    inputs.earlier?.opened_decks.get(&table)
}
