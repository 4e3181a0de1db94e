//! Detects missing partitions in a store that partitions its hands by month.

use super::error::StoreError;
use super::state::StoredHand;
use super::store::Store;
use crate::ledger::HandId;
use crate::record::Micros;

/// The range of all hand IDs, which covers every month.
pub(crate) const ALL_HANDS: (HandId, HandId) = (HandId([0; 16]), HandId([u8::MAX; 16]));

/// Calls `MonthlyPartitions::check_partitions_exist` if the store has monthly partitions.
pub(crate) async fn check_partitions_exist(store: &dyn Store, ids: (HandId, HandId)) -> Result<(), StoreError> {
    let Some(months) = store.parts().months else { return Ok(()) };
    months.check_partitions_exist(ids).await
}

/// Loads a hand, or returns `None` if it does not exist. Fails if the partition for the hand's month is missing,
/// because the hand might be in that partition.
pub(crate) async fn find_hand(store: &dyn Store, id: HandId) -> Result<Option<StoredHand>, StoreError> {
    let stored = store.hand(id).await?;
    if !stored.records.is_empty() {
        return Ok(Some(stored));
    }
    require_partition_for_hand(store, id).await.map(|()| None)
}

/// Fails if the hand is over a day old and the partition for its month is missing.
pub(crate) async fn require_partition_for_hand(store: &dyn Store, id: HandId) -> Result<(), StoreError> {
    // Skip the check for recent IDs. A request for one holds a read permit that live play needs, so it must be quick
    // even if the ID is unknown.
    if store.now().is_some_and(|now| id.is_over_a_day_old(now)) {
        check_partitions_exist(store, (id, HandId::first_at(Micros(id.began_at().0 + 1_000)))).await?;
    }
    Ok(())
}
