//! Reads the decks, and checks the envelope around each ciphertext. That is all that can be checked without its key.

use crate::audit::context::{Findings, Inputs, PAGE};
use crate::audit::data::{Finding, FindingLocation};
use crate::fairness::sealed_with;
use crate::ledger::HandId;
use crate::store::{LogAudit, SealedDeck, StoreError, StoredDeck};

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
pub async fn read_next_decks(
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
