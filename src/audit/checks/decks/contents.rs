//! Decrypts the decks of a table, and compares them with the hands that were dealt from them.

use super::envelopes::{check_envelope, deck_reader};
use super::lost::LostDecks;
use super::seeds::RecentSeeds;
use crate::audit::context::{Findings, Inputs, Yielder};
use crate::audit::data::{Finding, FindingLocation};
use crate::engine::{DeckOrigin, RecordedDeck};
use crate::fairness::{DeckSecret, HandRef, SaltedDeck, SealError, SealingKeys};
use crate::ledger::{HandId, TableId};
use crate::record::HandRecord;
use crate::replay::{KnownDeck, RuleViolation, check_hand_follows_rules};
use crate::store::{AuditedHand, SealedDeck, StoreError};

/// A hand whose deck has not been decrypted and checked yet.
pub struct PendingDeck {
    pub stored: AuditedHand,
    /// The deck commitment in the hand's first record. `None` if the hand cannot be replayed.
    pub bond: Option<RecordedDeck>,
    /// Whether the next incremental audit will start after this hand.
    pub is_in_baseline: bool,
}

#[derive(Default)]
pub struct DeckCheck {
    /// Recently replayed hands, whose decks are read in one batch.
    pub pending: Vec<PendingDeck>,
    seeds: RecentSeeds,
    yielder: Yielder,
}

impl DeckCheck {
    /// Decrypts the deck of each pending hand, and compares it with the hand's deck root and records. Without the
    /// deck's key, checks only its envelope. Returns the number of decrypted decks whose hand has `is_in_baseline` set.
    pub async fn check_decks(
        &mut self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        lost: &mut LostDecks,
        table: TableId,
    ) -> Result<u64, StoreError> {
        let hands = std::mem::take(&mut self.pending);
        let Some(reads) = deck_reader(inputs).filter(|_| !hands.is_empty()) else { return Ok(0) };
        let read_result = reads.decks_of(&hands.iter().map(|hand| hand.stored.id).collect::<Vec<_>>()).await;
        let Some(sealed_decks) = findings.report_if_corrupt(&FindingLocation::table(table), read_result)? else {
            return Ok(0);
        };

        let mut opened_in_baseline = 0;
        for hand in hands {
            let decrypted = self.open_and_note_deck(inputs, findings, lost, table, &hand, &sealed_decks);
            let PendingDeck { stored, bond, is_in_baseline } = hand;
            let at = FindingLocation::hand(table, stored.number, stored.id);

            // A missing or invalid deck counts too: it is not skipped, but gets a finding below.
            let lacks_key = matches!(decrypted, Ok(None));
            let counts_as_opened = inputs.scope.keys.is_some() && !lacks_key;
            findings.coverage().opened_decks += u64::from(counts_as_opened);
            opened_in_baseline += u64::from(counts_as_opened && is_in_baseline);

            let is_replayable = bond.is_some();
            let is_finished = !stored.results.is_empty();
            match decrypted {
                Err(what) => findings.add(Finding::Deck { at, what }),
                // Skip open hands, because a finding could reveal something about hidden cards to a player.
                Ok(Some(deck)) if is_replayable && is_finished => {
                    replay_hand_with_deck(findings, at, &stored, &deck);
                }
                Ok(_) => {}
            }
            self.yielder.yield_periodically().await;
        }
        Ok(opened_in_baseline)
    }

    /// Finds a hand's deck in `sealed_decks`, decrypts it, and notes whether it was opened. Returns `None` if its key
    /// is not available, and the text of a finding if the deck is missing or invalid.
    fn open_and_note_deck(
        &mut self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        lost: &mut LostDecks,
        table: TableId,
        PendingDeck { stored, bond, .. }: &PendingDeck,
        sealed_decks: &[(HandId, SealedDeck)],
    ) -> Result<Option<SaltedDeck>, String> {
        let sealed_or_missing =
            sealed_decks.iter().find(|(id, _)| *id == stored.id).ok_or_else(|| "it is missing".to_owned());

        // Check for reused seeds here only in a single-table audit. An audit of all tables has a separate job for that.
        let is_finished = !stored.results.is_empty();
        if let Ok((_, sealed_deck)) = sealed_or_missing
            && inputs.scope.only.is_some()
            && is_finished
        {
            self.seeds.check_seed_reuse(
                inputs,
                findings,
                &FindingLocation::hand(table, stored.number, stored.id),
                sealed_deck,
            );
        }

        let keys = inputs.scope.keys.as_ref();
        let decrypted =
            sealed_or_missing.clone().and_then(|(_, sealed_deck)| decrypt_deck(keys, stored, *bond, sealed_deck));
        match (&decrypted, sealed_or_missing) {
            (Ok(Some(_)), _) => lost.note_opened_deck(inputs, findings, table, stored.number),
            (Ok(None), Ok((_, sealed_deck))) => lost.note_deck_without_key(inputs, table, stored, sealed_deck),
            // The deck is missing or invalid. `decrypted` holds the error in both cases.
            _ => {}
        }
        decrypted
    }
}

/// Runs each of the hand's commands through the engine again. With the whole deck, this also detects a mucked hand
/// that would have won.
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

/// Decrypts a deck and compares it with the commitment in the hand's first record. Returns `None` if `keys` does not
/// contain its key.
fn decrypt_deck(
    keys: Option<&SealingKeys>,
    hand: &AuditedHand,
    recorded: Option<RecordedDeck>,
    sealed_deck: &SealedDeck,
) -> Result<Option<SaltedDeck>, String> {
    check_envelope(sealed_deck)?;

    let Some(keys) = keys else { return Ok(None) };
    let secret = match keys.open(hand.id.0, hand.number, &sealed_deck.sealed) {
        Ok(secret) => secret,
        Err(SealError::WrongKey { .. }) => return Ok(None),
        Err(error) => return Err(error.to_string()),
    };
    let deck = secret.dealt();

    // A hand that cannot be replayed has no commitment to compare with.
    let Some(recorded) = recorded else { return Ok(Some(deck)) };
    if recorded.root != deck.commit(HandRef(hand.id.0)).root().0 {
        return Err("it was replaced by a deck that does not have the root in the first record".to_owned());
    }

    match (secret, recorded.origin) {
        (DeckSecret::Script { .. }, DeckOrigin::OsEntropy) => {
            Err("it is a script, but the first record calls it random".to_owned())
        }
        (DeckSecret::Seed(_), DeckOrigin::Scripted) => {
            Err("it comes from a seed, but the first record calls it scripted".to_owned())
        }
        _ => Ok(Some(deck)),
    }
}
