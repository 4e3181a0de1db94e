//! What shows that a hand happened as it is told: its evidence, and its stored records.

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::HandEvidence;
use crate::engine::Viewer;
use crate::ledger::HandId;
use crate::record::Sealed;

/// A page ends before it has more bytes than this. So it fits into a message, whatever the owner has stored.
const PAGE_BYTES: usize = 1 << 20;

/// A page of the records of a hand.
pub(crate) struct RecordPage {
    /// In the order of their seq.
    pub records: Vec<Sealed>,
    /// How many records lie before the next page. `None` after the last page.
    pub next: Option<u64>,
}

impl Dealer {
    /// The evidence of a hand that is over, for everybody or for one of its players.
    ///
    /// # Errors
    /// If the hand is unknown or open, no checkpoint covers it, or its records are not those that were logged.
    pub(crate) async fn evidence(&self, hand: HandId, viewer: &Viewer) -> Result<HandEvidence, DealerError> {
        HandEvidence::of(&self.state, self.log(), hand, viewer).await
    }

    /// The records of a hand as they are stored, after the first `skip` of them. Nothing is decoded or checked. Pages
    /// count records, because the seqs of a damaged hand can be anything.
    ///
    /// # Errors
    /// [`DealerError::HandUnknown`] if there are none at all.
    pub(crate) async fn hand_records(&self, hand: HandId, skip: u64, limit: u32) -> Result<RecordPage, DealerError> {
        let _permit = self.state.permits.list().await?;
        let stored = self.state.stored_hand(hand).await?.records;
        let (mut records, mut bytes) = (Vec::new(), 0);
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
