//! During an upgrade, old and new dealers serve together. Until `migrate --finish`, all play by the old rules.

use std::sync::atomic::{AtomicI64, Ordering};

use super::State;
use crate::dealer::error::DealerError;
use crate::engine::RULES_REVISION;

/// The first schema whose dealers know revision 2 of the rules.
const SCHEMA_OF_REVISION_2: i64 = 2;
/// The first schema whose dealers know quiet openings of decks.
const SCHEMA_OF_QUIET_OPENINGS: i64 = 6;
/// The first schema whose dealers know record format 4: currencies, tournament tables and names.
const SCHEMA_OF_FORMAT_4: i64 = 7;

#[derive(Debug, Default)]
pub(super) struct Upgrade {
    /// The schema of the oldest dealers, as last read. It only grows.
    oldest_dealer: AtomicI64,
}

impl State {
    /// The revision of the rules that is in force.
    pub async fn rules_revision(&self) -> Result<u32, DealerError> {
        Ok(if self.all_dealers_know(SCHEMA_OF_REVISION_2).await? { RULES_REVISION } else { 1 })
    }

    /// Whether decks can be opened quietly. An older dealer cannot read such a record.
    pub async fn allows_quiet_openings(&self) -> Result<bool, DealerError> {
        self.all_dealers_know(SCHEMA_OF_QUIET_OPENINGS).await
    }

    /// Refuses a feature that needs record format 4, until all dealers know it. An older one would take the chips of
    /// any currency for cash.
    pub async fn require_format_4(&self, feature: &'static str) -> Result<(), DealerError> {
        let is_known = self.all_dealers_know(SCHEMA_OF_FORMAT_4).await?;
        if is_known { Ok(()) } else { Err(DealerError::UpgradeNotFinished(feature)) }
    }

    /// Until they do, each call asks the store. So `migrate --finish` takes effect at every dealer at once.
    async fn all_dealers_know(&self, schema: i64) -> Result<bool, DealerError> {
        let oldest = &self.upgrade.oldest_dealer;
        if oldest.load(Ordering::Relaxed) < schema {
            oldest.fetch_max(self.store.oldest_dealer().await?, Ordering::Relaxed);
        }
        Ok(oldest.load(Ordering::Relaxed) >= schema)
    }
}
