//! A store may keep the hands of each month apart. Then a whole month can be missing.

use async_trait::async_trait;

use super::{Store, StoreError, StoredHand};
use crate::ledger::HandId;
use crate::record::Micros;

/// The ids of all months.
pub(crate) const ALL_HANDS: (HandId, HandId) = (HandId([0; 16]), HandId([u8::MAX; 16]));

#[async_trait]
pub(crate) trait Months: Send + Sync {
    /// Fails with the name of a missing month that has ids from the first to before the second.
    async fn check(&self, ids: (HandId, HandId)) -> Result<(), StoreError>;
}

/// [`Months::check`], if the store has months.
pub(crate) async fn check(store: &dyn Store, ids: (HandId, HandId)) -> Result<(), StoreError> {
    let Some(months) = store.parts().months else { return Ok(()) };
    months.check(ids).await
}

/// A hand that somebody asks for. It fails if the month is missing, because "no such hand" could then be false.
pub(crate) async fn find_hand(store: &dyn Store, id: HandId) -> Result<Option<StoredHand>, StoreError> {
    let stored = store.hand(id).await?;
    if !stored.records.is_empty() {
        return Ok(Some(stored));
    }
    check_hand(store, id).await.map(|()| None)
}

/// Fails if the hand is old, and its month is missing.
pub(crate) async fn check_hand(store: &dyn Store, id: HandId) -> Result<(), StoreError> {
    // Requests for newer hands hold a permit of the game, so a wrong id must stay cheap.
    if store.now().is_some_and(|now| id.is_old(now)) {
        check(store, (id, HandId::first_at(Micros(id.began_at().0 + 1_000)))).await?;
    }
    Ok(())
}
