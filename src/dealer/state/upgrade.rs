//! Holds back new features during an upgrade, while old and new dealers share a database, until
//! `migrate --finish`.

use std::sync::atomic::{AtomicI64, Ordering};

use super::State;
use crate::dealer::error::DealerError;
use crate::record::{ChainedRecord, FORMAT, Record, Stream, Tip};
use crate::store::StoreError;

/// For each record format, starting with format 1, the first schema whose dealers can read it. An entry is 0 if all
/// dealers that may share the database can read the format, so that its records need no query of the store.
const SCHEMA_OF_FORMAT: [i64; FORMAT as usize] = [0, 0, 0, 0, 0, 0, 28];

#[derive(Debug, Default)]
pub(super) struct Upgrade {
    /// The schema of the oldest dealers, as last read from the store. It never decreases.
    oldest_dealer: AtomicI64,
}

impl Upgrade {
    /// Rejects `feature` unless all dealers support `schema`. Until they do, each call runs `read_oldest_dealer`, so
    /// that `migrate --finish` takes effect on every dealer immediately.
    async fn require_schema<F: Future<Output = Result<i64, StoreError>>>(
        &self,
        schema: i64,
        feature: &'static str,
        read_oldest_dealer: impl FnOnce() -> F,
    ) -> Result<(), DealerError> {
        let oldest = &self.oldest_dealer;
        if oldest.load(Ordering::Relaxed) < schema {
            oldest.fetch_max(read_oldest_dealer().await?, Ordering::Relaxed);
        }
        if oldest.load(Ordering::Relaxed) < schema { Err(DealerError::UpgradeNotFinished(feature)) } else { Ok(()) }
    }
}

impl State {
    /// Appends a record to its stream's hash chain. Rejects the record if any dealer may be too old to read it. Every
    /// record must pass through here before its commit, and `tests/tidy` enforces that.
    pub async fn chain(&self, stream: &Stream, tip: Tip, record: &impl Record) -> Result<ChainedRecord, DealerError> {
        let format = record.format();
        let schema = SCHEMA_OF_FORMAT[format.number as usize - 1];
        self.upgrade.require_schema(schema, format.feature, || self.store.oldest_dealer_schema()).await?;
        Ok(ChainedRecord::next(stream, tip, record.to_bytes()))
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    #[tokio::test]
    async fn new_feature_is_rejected_until_the_upgrade_is_finished() {
        let upgrade = Upgrade::default();

        let before = upgrade.require_schema(28, "a feature", || ready(Ok(27))).await;
        let after = upgrade.require_schema(28, "a feature", || ready(Ok(28))).await;

        assert!(matches!(before, Err(DealerError::UpgradeNotFinished("a feature"))), "{before:?}");
        assert!(after.is_ok(), "{after:?}");
    }

    #[tokio::test]
    async fn store_is_not_read_for_a_feature_that_is_known_to_be_allowed() {
        let upgrade = Upgrade::default();
        let failing_read = || ready(Err(StoreError::Busy));

        let old_feature = upgrade.require_schema(0, "a feature", failing_read).await;
        upgrade.require_schema(28, "a feature", || ready(Ok(28))).await.expect("a finished upgrade");
        let new_feature = upgrade.require_schema(28, "a feature", failing_read).await;

        assert!(old_feature.is_ok() && new_feature.is_ok(), "{old_feature:?}, {new_feature:?}");
    }
}
