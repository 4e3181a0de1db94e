//! Updates a cached table incrementally, by applying the records that other dealers have added to its open hand.

use super::State;
use super::table::{CachedHand, CachedTable};
use crate::engine::Table;
use crate::store::{Position, Progress, ReadNumber, StoreError, StoredHand};

/// A copy of a dealer's cached table, which the simulation test uses for comparisons.
#[derive(PartialEq, Debug)]
pub struct TableCopy(pub(in crate::dealer) CachedTable);

/// A callback that receives each table after an incremental update.
pub(crate) type CatchUpObserver = Box<dyn Fn(TableCopy) + Send + Sync>;

impl State {
    /// Reads the table's position in the store. If the hand is open and the store supports it, also reads the hand's
    /// records after this snapshot.
    pub(super) async fn read_progress(&self, cached: &CachedTable) -> Result<Option<Progress>, StoreError> {
        let open = cached.latest_hand().filter(|latest| latest.is_open());
        if let Some((reads, hand)) = self.store.parts().catch_up.zip(open) {
            return reads.read_progress(cached.id, hand.log.id, hand.log.tip.seq).await;
        }
        let position = self.store.position(cached.id, cached.stored.map(|latest| latest.id)).await?;
        Ok(position.map(|position| Progress { position, added: StoredHand::default() }))
    }

    /// Applies the added records, and returns the updated table. Older records are not read again, so later damage to
    /// them goes unnoticed, as with any cached table.
    ///
    /// Returns `None` if anything other than the open hand has changed, or if a record does not follow from the
    /// previous one. A full load then finds the new state or reports the damage.
    pub(super) fn apply_new_records(&self, cached: &CachedTable, progress: &Progress) -> Option<CachedTable> {
        // The seats and chips are unchanged as long as the table's last record and its open hand are the same. This
        // holds only within one epoch, because a failover can lose records.
        let expected_position = Position { hand: progress.position.hand, ..cached.position() };
        if progress.position != expected_position {
            return None;
        }

        let table = &cached.table;
        let latest = cached.latest.as_ref()?;
        let mut hand = table.hand().clone();
        let mut log = latest.log.clone();
        for record in &progress.added.records {
            log.verify_and_apply_record(&mut hand, record).ok()?;
        }
        if log.tip != progress.position.hand || !hand.is_open() {
            return None;
        }

        let moved_at = self.last_record_time(&log, progress.added.idle);
        let caught_up = CachedTable {
            table: Table::restore(table.state().clone(), *table.chips(), table.next_number() - 1, hand),
            latest: Some(CachedHand { log, moved_at, deck: latest.deck.clone() }),
            read: ReadNumber::default(),
            ..*cached
        };

        if let Some(observer) = self.catch_up_observer.get() {
            observer(TableCopy(caught_up.clone()));
        }
        Some(caught_up)
    }
}
