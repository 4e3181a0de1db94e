//! Queries for verifying a hand: its evidence and its stored records.

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::HandEvidence;
use crate::engine::Viewer;
use crate::ledger::HandId;
use crate::record::Sealed;

/// The size limit of a page, in bytes. It keeps a page within one message, whatever the database owner has stored.
const PAGE_BYTES: usize = 1 << 20;

/// A page of the records of a hand.
pub(crate) struct RecordPage {
    /// The records, in sequence order.
    pub records: Vec<Sealed>,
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
