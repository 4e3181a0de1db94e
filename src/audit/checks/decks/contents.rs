//! Reads the encrypted decks, and checks their envelopes, their seeds and the hands that were dealt from them.

use std::collections::BTreeMap;

use sha2::{Digest, Sha256};

use super::lost::LostDecks;
use crate::audit::context::{Findings, Inputs, PAGE, Yielder};
use crate::audit::data::{Finding, FindingLocation};
use crate::engine::{DeckOrigin, Hand, RecordedDeck};
use crate::fairness::{DeckSecret, HandRef, SaltedDeck, SealError, SealingKeys, Seed, sealed_with};
use crate::ledger::{HandId, TableId};
use crate::record::{HandRecord, Micros};
use crate::replay::{KnownDeck, RuleViolation, check_hand_follows_rules, is_decided_by_engine};
use crate::store::{AuditedHand, LogAudit, SealedDeck, StoreError, StoredDeck};

/// The findings about decks are listed after those of this many hands.
const HANDS_PER_BATCH: u32 = 100;

/// A hand's deck. It is decrypted before the hand is replayed, so that one replay serves both checks.
pub struct HandDeck {
    /// `None` if the deck is missing.
    sealed: Option<SealedDeck>,
    /// `None` if the key is not available. The error is the text of a finding.
    decrypted: Result<Option<(DeckSecret, SaltedDeck)>, String>,
    /// Whether the engine gives each record so far when it has this deck.
    follows_rules: bool,
}

impl HandDeck {
    /// Compares the next record with what the engine does in the hand `before` it.
    pub fn observe_record(&mut self, before: &Hand, record: &HandRecord) {
        if let Ok(Some((_, deck))) = &self.decrypted {
            self.follows_rules = self.follows_rules && is_decided_by_engine(before, &record.events, &deck.deck);
        }
    }
}

#[derive(Default)]
pub struct DeckCheck {
    /// The findings of the current batch.
    deferred: Findings,
    hands_in_batch: u32,
    seeds: RecentSeeds,
}

impl DeckCheck {
    /// Decrypts a hand's deck, and reads it first unless it is `known`. Returns `None` if this audit does not read
    /// decks with their hands, or if the deck's row is unreadable.
    pub async fn open_deck(
        &mut self,
        inputs: &Inputs<'_>,
        table: TableId,
        hand: &AuditedHand,
        known: Option<SealedDeck>,
    ) -> Result<Option<HandDeck>, StoreError> {
        let Some(reads) = deck_reader(inputs) else { return Ok(None) };
        self.hands_in_batch += 1;

        let mut sealed = known;
        if sealed.is_none() {
            let read = reads.decks_of(&[hand.id]).await;
            let Some(found) = self.deferred.report_if_corrupt(&FindingLocation::table(table), read)? else {
                return Ok(None);
            };
            sealed = found.into_iter().next().map(|(_, deck)| deck);
        }

        let present = sealed.as_ref().ok_or_else(|| "it is missing".to_owned());
        let decrypted = present.and_then(|sealed| decrypt_deck(inputs.scope.keys.as_ref(), hand, sealed));
        Ok(Some(HandDeck { sealed, decrypted, follows_rules: true }))
    }

    /// Compares a deck with its hand's records, and with the commitment `bond` in the first one, which is `None` if the
    /// hand cannot be replayed. Returns whether the deck counts as opened.
    pub fn check_deck(
        &mut self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        lost: &mut LostDecks,
        (table, stored): (TableId, &AuditedHand),
        bond: Option<RecordedDeck>,
        HandDeck { sealed, decrypted, follows_rules }: HandDeck,
    ) -> bool {
        let at = FindingLocation::hand(table, stored.number, stored.id);
        let is_finished = !stored.results.is_empty();

        // Check for reused seeds here only in a single-table audit. An audit of all tables has a separate job for that.
        if let Some(sealed) = sealed.as_ref().filter(|_| inputs.scope.only.is_some() && is_finished) {
            self.seeds.check_seed_reuse(inputs, &mut self.deferred, &at, sealed);
        }

        let mut has_key = inputs.scope.keys.is_some();
        match decrypted {
            // A missing or invalid deck counts as opened too: it is not skipped, but gets a finding.
            Err(what) => self.deferred.add(Finding::Deck { at, what }),
            Ok(None) => {
                has_key = false;
                sealed.inspect(|sealed| lost.note_deck_without_key(inputs, table, stored, sealed));
            }
            Ok(Some((secret, deck))) => {
                if let Some(Err(what)) = bond.map(|bond| check_bond(stored, bond, &secret, &deck)) {
                    self.deferred.add(Finding::Deck { at, what: what.to_owned() });
                } else {
                    lost.note_opened_deck(inputs, findings, table, stored.number);
                    // Skip open hands, because a finding could reveal something about hidden cards to a player.
                    if bond.is_some() && is_finished && !follows_rules {
                        replay_hand_with_deck(&mut self.deferred, at, stored, &deck);
                    }
                }
            }
        }

        findings.coverage().opened_decks += u64::from(has_key);
        has_key
    }

    /// Lists the findings if their batch is full. Call this after each hand.
    pub fn end_hand(&mut self, findings: &mut Findings) {
        if self.hands_in_batch >= HANDS_PER_BATCH {
            self.end_batch(findings);
        }
    }

    pub fn end_batch(&mut self, findings: &mut Findings) {
        self.hands_in_batch = 0;
        findings.add_deferred(&mut self.deferred);
    }
}

/// Runs each of the hand's commands through the engine again, to say which rule is broken. With the whole deck, this
/// also detects a mucked hand that would have won.
fn replay_hand_with_deck(findings: &mut Findings, at: FindingLocation, stored: &AuditedHand, deck: &SaltedDeck) {
    // No record is dropped here, because the replay has already decoded all of them.
    let records = stored.records.iter().filter_map(|row| HandRecord::decode(&row.record.bytes).ok());
    let records: Vec<HandRecord> = records.collect();
    let cards = (0..).zip(deck.deck.order().iter().copied());

    match KnownDeck::from_cards(cards.chain(records.iter().flat_map(HandRecord::revealed))) {
        Err(_) => {
            findings.add(Finding::Replay { at, what: "it shows a card that its deck has elsewhere".to_owned() });
        }
        Ok(known) => {
            if let Err(RuleViolation { seq, what, .. }) = check_hand_follows_rules(&records, &known) {
                findings.add(Finding::Replay { at: at.record(seq), what });
            }
        }
    }
}

/// Returns `None` if `keys` does not contain the deck's key.
fn decrypt_deck(
    keys: Option<&SealingKeys>,
    hand: &AuditedHand,
    sealed: &SealedDeck,
) -> Result<Option<(DeckSecret, SaltedDeck)>, String> {
    check_envelope(sealed)?;

    match keys.map(|keys| keys.open(hand.id.0, hand.number, &sealed.sealed)) {
        None | Some(Err(SealError::WrongKey { .. })) => Ok(None),
        Some(Err(error)) => Err(error.to_string()),
        Some(Ok(secret)) => {
            let deck = secret.dealt();
            Ok(Some((secret, deck)))
        }
    }
}

/// Compares a deck with the commitment in its hand's first record.
fn check_bond(
    hand: &AuditedHand,
    bond: RecordedDeck,
    secret: &DeckSecret,
    deck: &SaltedDeck,
) -> Result<(), &'static str> {
    if bond.root != deck.commit(HandRef(hand.id.0)).root().0 {
        return Err("it was replaced by a deck that does not have the root in the first record");
    }

    match (secret, bond.origin) {
        (DeckSecret::Script { .. }, DeckOrigin::OsEntropy) => {
            Err("it is a script, but the first record calls it random")
        }
        (DeckSecret::Seed(_), DeckOrigin::Scripted) => {
            Err("it comes from a seed, but the first record calls it scripted")
        }
        _ => Ok(()),
    }
}

// Reads the decks, and checks the envelope around each ciphertext. That is all that can be checked without its key.

/// Returns the reader for decks if this audit reads them with their hands, and `None` otherwise. An audit does so
/// if it has keys to decrypt them, or if it is incremental.
pub fn deck_reader<'a>(inputs: &Inputs<'a>) -> Option<&'a dyn LogAudit> {
    (inputs.scope.keys.is_some() || inputs.starting_baselines().is_some()).then(|| inputs.store.parts().log_audit)
}

/// Checks the envelopes of all decks after the hand `after`. Does nothing if decks are read with their hands.
pub async fn check_all_deck_envelopes(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    mut after: Option<HandId>,
) -> Result<(), StoreError> {
    while deck_reader(inputs).is_none()
        && let Some(page) = read_next_decks(inputs, findings, &mut after).await?
    {
        for stored in page {
            if let Err(what) = check_envelope(&stored.deck) {
                findings
                    .add(Finding::Deck { at: FindingLocation::hand(stored.table, stored.number, stored.hand), what });
            }
        }
    }
    Ok(())
}

/// Reads the next page of decks, in the order in which they were dealt, and advances `after` to the end of the
/// page.
async fn read_next_decks(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    after: &mut Option<HandId>,
) -> Result<Option<Vec<StoredDeck>>, StoreError> {
    let page = inputs.store.decks(*after, 4 * PAGE).await;
    // If a monthly partition is missing, reading past the last deck fails. Ignore that error, because the missing
    // partition has already been reported.
    if let Err(StoreError::MissingMonth(_)) = page {
        return Ok(None);
    }
    let page = findings.report_if_corrupt(&FindingLocation::default(), page)?.unwrap_or_default();
    *after = page.last().map(|last| last.hand);
    Ok(after.map(|_| page))
}

/// Checks that the encrypted deck's envelope is well formed, and has the same key ID as the deck's row.
pub fn check_envelope(deck: &SealedDeck) -> Result<(), String> {
    match sealed_with(&deck.sealed) {
        Ok(key) if key.0 == *deck.key_id => Ok(()),
        Ok(key) => Err(format!("it is encrypted with key {key}, not with the key in its row")),
        Err(error) => Err(error.to_string()),
    }
}

// Detects hands that were dealt from the same seed. Anyone who saw the first hand would know cards of the second.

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
    fn check_seed_reuse(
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
