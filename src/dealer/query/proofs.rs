//! Queries for the data that verifies a hand: its card proofs, its evidence and its stored records.

use std::time::Duration;

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, LoadedHand};
use crate::dealer::view::{HandEvidence, delay, show};
use crate::engine::{RecordedDeck, Seat, Viewer};
use crate::fairness::{CardProof, HandRef};
use crate::ledger::HandId;
use crate::record::ChainedRecord;
use crate::replay::HandCards;

/// The proofs of the cards that a viewer may see.
#[derive(Clone, Debug)]
pub struct CardProofs {
    /// The ID of the hand.
    pub hand: HandId,
    /// The commitment to the deck.
    pub bond: RecordedDeck,
    /// The proofs, ordered by deck position. The cards of the seat in `sealed` must not be shown unencrypted.
    pub cards: Vec<CardProof>,
    /// The viewer's seat and encrypted down cards, if the viewer's cards are sealed to their card key.
    pub sealed: Option<(Seat, Vec<u8>)>,
    /// The cards that the hand's records make public.
    pub public: HandCards,
}

#[doc(hidden)]
impl Dealer {
    /// Returns proofs for all cards of a hand that this viewer may see.
    ///
    /// # Errors
    /// If there is no such hand, or its deck cannot be read.
    pub async fn card_proofs(&self, hand: HandId, viewer: &Viewer) -> Result<CardProofs, DealerError> {
        let _permit = self.state.permits.acquire_hand_read(hand, self.state.store.now()).await?;
        match self.state.snapshot_with_hand(hand).await?.as_ref().and_then(|cached| cached.latest_hand()) {
            Some(latest) => self.build_proofs(latest, viewer).await,
            None => self.build_proofs(self.state.load_hand(hand).await?.as_borrowed(), viewer).await,
        }
    }

    async fn build_proofs(&self, hand: BorrowedHand<'_>, viewer: &Viewer) -> Result<CardProofs, DealerError> {
        let id = hand.log.id;
        let part = delay::load_visible_records(&self.state, hand, viewer).await?;
        let released = part.map(|part| self.state.replay_hand(id, &part, Duration::ZERO)).transpose()?;
        let hand = released.as_ref().map_or(hand, LoadedHand::as_borrowed);
        let mut records = self.state.read_hand_records(id).await?.records;
        // Ignore any records that were added after the visibility check.
        records.retain(|record| record.seq <= hand.log.tip.seq);
        let public = HandCards::of(id, &records).map_err(|why| DealerError::from_hand_error(id, &why))?;
        let deck = self.state.deck_of(hand).await?;
        let sealed = show::sealed_cards(&self.state, hand, viewer, &deck)?;
        let commitment = deck.commit(HandRef(id.0));
        let proofs = hand.visible(viewer).into_iter().filter_map(|position| commitment.card_proof(position).ok());
        Ok(CardProofs { hand: id, bond: hand.opening().bond, cards: proofs.collect(), sealed, public })
    }
}

/// The size limit of a page, in bytes. It keeps a page within one message, even if someone with access to the database
/// has stored oversized records.
const PAGE_BYTES: usize = 1 << 20;

/// A page of the records of a hand.
pub(crate) struct RecordPage {
    /// The records, in sequence order.
    pub records: Vec<ChainedRecord>,
    /// The number of records that precede the next page, or `None` on the last page.
    pub next: Option<u64>,
}

impl Dealer {
    /// Returns the evidence of a finished hand, either for the public or for one of its players.
    ///
    /// # Errors
    /// If the hand is unknown or open, no checkpoint covers it, or its records differ from those that were logged.
    pub(crate) async fn evidence(&self, hand: HandId, viewer: &Viewer) -> Result<HandEvidence, DealerError> {
        HandEvidence::collect(&self.state, self.log(), hand, viewer).await
    }

    /// Returns a page of a hand's raw records, skipping the first `skip`. The records are neither decoded nor checked.
    /// Pagination uses a record count, because a damaged hand can have arbitrary sequence numbers.
    ///
    /// # Errors
    /// [`DealerError::HandUnknown`] if the hand has no records.
    pub(crate) async fn hand_records(&self, hand: HandId, skip: u64, limit: u32) -> Result<RecordPage, DealerError> {
        let _permit = self.state.permits.acquire_list().await?;
        let stored = self.state.read_hand_records(hand).await?.records;
        let mut records = Vec::new();
        let mut bytes = 0;
        for (index, record) in (0..).zip(stored).skip_while(|(index, _)| *index < skip) {
            bytes += record.bytes.len();
            if !records.is_empty() && (records.len() >= limit as usize || bytes > PAGE_BYTES) {
                return Ok(RecordPage { records, next: Some(index) });
            }
            records.push(record);
        }
        Ok(RecordPage { records, next: None })
    }
}
