//! Checks the encrypted decks. Without a deck's key, the audit can check only the envelope around the ciphertext.

use super::context::Audit;
use super::rows::PAGE;
use super::{Finding, FindingLocation};
use crate::engine::{DeckOrigin, RecordedDeck};
use crate::fairness::{DeckSecret, HandRef, SaltedDeck, SealError, SealingKeys, sealed_with};
use crate::ledger::{HandId, TableId};
use crate::record::HandRecord;
use crate::replay::{KnownDeck, RuleViolation, check_hand_follows_rules};
use crate::store::{AuditedHand, LogAudit, SealedDeck, StoreError, StoredDeck, months};

/// A hand whose deck has not been decrypted and checked yet.
pub(super) struct PendingDeck {
    pub stored: AuditedHand,
    /// The deck commitment in the hand's first record. `None` if the hand cannot be replayed.
    pub bond: Option<RecordedDeck>,
    /// Whether the next incremental audit will start after this hand.
    pub is_in_baseline: bool,
}

impl<'a> Audit<'a> {
    /// Returns the reader for decks if this audit reads them table by table, and `None` otherwise. An audit reads decks
    /// table by table if it has keys to decrypt them, or if it is incremental.
    pub(super) fn deck_reader(&self) -> Option<&'a dyn LogAudit> {
        self.reads.filter(|_| self.scope.keys.is_some() || self.starting_baselines().is_some())
    }

    /// Checks the envelopes of all decks. Does nothing if decks are read table by table.
    pub(super) async fn check_all_deck_envelopes(&mut self) -> Result<(), StoreError> {
        let mut after = None;
        while self.deck_reader().is_none()
            && let Some(page) = self.read_next_decks(&mut after).await?
        {
            for stored in page {
                if let Err(what) = check_envelope(&stored.deck) {
                    self.add_finding(Finding::Deck {
                        at: FindingLocation::hand(stored.table, stored.number, stored.hand),
                        what,
                    });
                }
            }
        }
        Ok(())
    }

    /// Reads the next page of decks, in the order in which they were dealt, and advances `after` to the end of the
    /// page.
    pub(super) async fn read_next_decks(
        &mut self,
        after: &mut Option<HandId>,
    ) -> Result<Option<Vec<StoredDeck>>, StoreError> {
        let page = self.store.decks(*after, 4 * PAGE).await;
        // If a monthly partition is missing, reading past the last deck fails. Ignore that error, because the missing
        // partition has already been reported.
        if let Err(error @ StoreError::Corrupt(_)) = &page
            && months::check_partitions_exist(self.store, months::ALL_HANDS).await.as_ref() == Err(error)
        {
            return Ok(None);
        }
        let page = self.report_if_corrupt(&FindingLocation::default(), page)?.unwrap_or_default();
        *after = page.last().map(|last| last.hand);
        Ok(after.map(|_| page))
    }

    /// Decrypts the deck of each hand in `hands`, and compares it with the hand's deck root and records. Without the
    /// deck's key, checks only its envelope. Returns the number of decrypted decks whose hand has `is_in_baseline` set.
    pub(super) async fn check_decks(&mut self, table: TableId, hands: Vec<PendingDeck>) -> Result<u64, StoreError> {
        let Some(reads) = self.deck_reader().filter(|_| !hands.is_empty()) else { return Ok(0) };
        let read_result = reads.decks_of(&hands.iter().map(|hand| hand.stored.id).collect::<Vec<_>>()).await;
        let Some(sealed_decks) = self.report_if_corrupt(&FindingLocation::table(table), read_result)? else {
            return Ok(0);
        };

        let mut opened_in_baseline = 0;
        for PendingDeck { stored, bond, is_in_baseline } in hands {
            let at = FindingLocation::hand(table, stored.number, stored.id);
            let decrypted = self.open_and_note_deck(&at, table, &stored, bond, &sealed_decks);

            // A missing or invalid deck counts too: it is not skipped, but gets a finding below.
            let lacks_key = matches!(decrypted, Ok(None));
            let counts_as_opened = self.scope.keys.is_some() && !lacks_key;
            self.report.coverage.opened_decks += u64::from(counts_as_opened);
            opened_in_baseline += u64::from(counts_as_opened && is_in_baseline);

            let is_replayable = bond.is_some();
            let is_finished = !stored.results.is_empty();
            match decrypted {
                Err(what) => self.add_finding(Finding::Deck { at, what }),
                // Skip open hands, because a finding could reveal something about hidden cards to a player.
                Ok(Some(deck)) if is_replayable && is_finished => {
                    self.replay_hand_with_deck(at, &stored, &deck);
                }
                Ok(_) => {}
            }
            self.yield_periodically().await;
        }
        Ok(opened_in_baseline)
    }

    /// Finds a hand's deck in `sealed_decks`, decrypts it, and notes whether it was opened. Returns `None` if its key
    /// is not available, and the text of a finding if the deck is missing or invalid.
    fn open_and_note_deck(
        &mut self,
        at: &FindingLocation,
        table: TableId,
        stored: &AuditedHand,
        recorded: Option<RecordedDeck>,
        sealed_decks: &[(HandId, SealedDeck)],
    ) -> Result<Option<SaltedDeck>, String> {
        let sealed_or_missing =
            sealed_decks.iter().find(|(id, _)| *id == stored.id).ok_or_else(|| "it is missing".to_owned());

        // Check for reused seeds here only in a single-table audit. An audit of all tables has a separate job for that.
        let is_finished = !stored.results.is_empty();
        if let Ok((_, sealed_deck)) = sealed_or_missing
            && self.scope.only.is_some()
            && is_finished
        {
            self.check_seed_reuse(at, sealed_deck);
        }

        let keys = self.scope.keys.as_ref();
        let decrypted =
            sealed_or_missing.clone().and_then(|(_, sealed_deck)| decrypt_deck(keys, stored, recorded, sealed_deck));
        match (&decrypted, sealed_or_missing) {
            (Ok(Some(_)), _) => self.note_opened_deck(table, stored.number),
            (Ok(None), Ok((_, sealed_deck))) => self.note_deck_without_key(table, stored, sealed_deck),
            // The deck is missing or invalid. `decrypted` holds the error in both cases.
            _ => {}
        }
        decrypted
    }

    /// Runs each of the hand's commands through the engine again. With the whole deck, this also detects a mucked hand
    /// that would have won.
    fn replay_hand_with_deck(&mut self, at: FindingLocation, stored: &AuditedHand, deck: &SaltedDeck) {
        // No record is dropped here, because the replay has already decoded all of them.
        let records = stored.records.iter().filter_map(|row| HandRecord::decode(&row.record.bytes).ok());
        let records: Vec<HandRecord> = records.collect();
        let cards = (0..).zip(deck.deck.order().iter().copied());

        match KnownDeck::from_cards(cards.chain(records.iter().flat_map(HandRecord::revealed))) {
            Err(_) => {
                self.add_finding(Finding::Replay {
                    at,
                    what: "it shows a card that its deck has elsewhere".to_owned(),
                });
            }
            Ok(known) => {
                if let Err(RuleViolation { seq, what, .. }) = check_hand_follows_rules(&records, &known) {
                    self.add_finding(Finding::Replay { at: at.record(seq), what });
                }
            }
        }
    }
}

/// Checks that the encrypted deck's envelope is well formed, and has the same key ID as the deck's row.
fn check_envelope(deck: &SealedDeck) -> Result<(), String> {
    match sealed_with(&deck.sealed) {
        Ok(key) if key.0 == *deck.key_id => Ok(()),
        Ok(key) => Err(format!("it is encrypted with key {key}, not with the key in its row")),
        Err(error) => Err(error.to_string()),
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
