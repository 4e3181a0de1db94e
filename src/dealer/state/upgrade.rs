//! Holds back new features during an upgrade, while old and new dealers share a database, until
//! `migrate --finish`.

use std::sync::atomic::{AtomicI64, Ordering};

use super::State;
use crate::dealer::error::DealerError;
use crate::record::{ChainedRecord, FORMAT, Record, Stream, Tip};

/// For each record format, starting with format 1, the first schema whose dealers can read it. The entry for format 1
/// is 0, so that an action never has to query the store.
const SCHEMA_OF_FORMAT: [i64; FORMAT as usize] = [0, 2, 6, 7, 19, 26];

#[derive(Debug, Default)]
pub(super) struct Upgrade {
    /// The schema of the oldest dealers, as last read from the store. It never decreases.
    oldest_dealer: AtomicI64,
}

impl State {
    /// Appends a record to its stream's hash chain. Rejects the record if any dealer may be too old to read it. Every
    /// record must pass through here before its commit, and `tests/tidy` enforces that.
    pub async fn chain(&self, stream: &Stream, tip: Tip, record: &impl Record) -> Result<ChainedRecord, DealerError> {
        let format = record.format();
        self.require_schema(SCHEMA_OF_FORMAT[format.number as usize - 1], format.feature).await?;
        Ok(ChainedRecord::next(stream, tip, record.to_bytes()))
    }

    /// Rejects `feature` unless all dealers support `schema`. Until they do, each call queries the store, so that
    /// `migrate --finish` takes effect on every dealer immediately.
    pub async fn require_schema(&self, schema: i64, feature: &'static str) -> Result<(), DealerError> {
        let oldest = &self.upgrade.oldest_dealer;
        if oldest.load(Ordering::Relaxed) < schema {
            oldest.fetch_max(self.store.oldest_dealer_schema().await?, Ordering::Relaxed);
        }
        if oldest.load(Ordering::Relaxed) < schema { Err(DealerError::UpgradeNotFinished(feature)) } else { Ok(()) }
    }
}
