//! Decrypts the decks of a table, and compares them with the hands that were dealt from them.

use super::envelopes::{check_envelope, deck_reader};
use super::lost::LostDecks;
use super::seeds::RecentSeeds;
use crate::audit::context::{Findings, Inputs};
use crate::audit::data::{Finding, FindingLocation};
use crate::engine::{DeckOrigin, Hand, RecordedDeck};
use crate::fairness::{DeckSecret, HandRef, SaltedDeck, SealError, SealingKeys};
use crate::ledger::TableId;
use crate::record::HandRecord;
use crate::replay::{KnownDeck, RuleViolation, check_hand_follows_rules, is_decided_by_engine};
use crate::store::{AuditedHand, SealedDeck, StoreError};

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
