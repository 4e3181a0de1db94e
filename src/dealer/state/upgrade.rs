//! Holds back new features during an upgrade, while old and new dealers share a database. All dealers follow the old
//! rules until `migrate --finish`.

use std::sync::atomic::{AtomicI64, Ordering};

use super::State;
use crate::dealer::error::DealerError;
use crate::engine::RULES_REVISION;
use crate::record::{ChainedRecord, FORMAT, Record, Stream, Tip};
use crate::store::staff::FIRST_SCHEMA_WITH_CASES;

/// The first schema whose dealers support revision 2 of the rules.
const SCHEMA_OF_REVISION_2: i64 = 2;
/// The first schema whose dealers accept a `generation` in a report's page token.
const SCHEMA_OF_REPORT_GENERATIONS: i64 = 14;
/// The first schema whose dealers support quiet deck openings.
const SCHEMA_OF_QUIET_OPENINGS: i64 = 6;
/// The first schema whose dealers enforce suspensions, revocations and pauses.
const SCHEMA_OF_STAFF: i64 = 18;
/// The first schema whose dealers hide private tables.
const SCHEMA_OF_GUESTS: i64 = 19;
/// The first schema whose dealers know the fields that make a payment safe to retry, and page tokens that are bound to
/// their list.
const SCHEMA_OF_SAFE_RETRIES: i64 = 21;
/// The first schema whose dealers obey a stop of all play, and know `sit_players_out`.
const SCHEMA_OF_PLAY_STOPS: i64 = 22;
/// The first schema whose dealers can read the staff record of a seizure, and mark its withdrawal in the feed.
const SCHEMA_OF_SEIZURES: i64 = 23;
/// For each record format, starting with format 1, the first schema whose dealers can read it. The entry for format 1
/// is 0, so that an action never has to query the store.
const SCHEMA_OF_FORMAT: [i64; FORMAT as usize] =
    [0, SCHEMA_OF_REVISION_2, SCHEMA_OF_QUIET_OPENINGS, 7, SCHEMA_OF_GUESTS];

#[derive(Debug, Default)]
pub(super) struct Upgrade {
    /// The schema of the oldest dealers, as last read from the store. It never decreases.
    oldest_dealer: AtomicI64,
}

impl State {
    /// Returns the revision of the rules that is in force.
    pub async fn rules_revision(&self) -> Result<u32, DealerError> {
        Ok(if self.all_dealers_support(SCHEMA_OF_REVISION_2).await? { RULES_REVISION } else { 1 })
    }

    /// Whether decks can be opened without notifying watchers. An older dealer cannot read the record of such an
    /// opening.
    pub async fn allows_quiet_deck_openings(&self) -> Result<bool, DealerError> {
        self.all_dealers_support(SCHEMA_OF_QUIET_OPENINGS).await
    }

    pub async fn allows_report_generations(&self) -> Result<bool, DealerError> {
        self.all_dealers_support(SCHEMA_OF_REPORT_GENERATIONS).await
    }

    pub async fn allows_staff_records(&self) -> Result<bool, DealerError> {
        self.all_dealers_support(SCHEMA_OF_STAFF).await
    }

    pub async fn allows_play_stops(&self) -> Result<bool, DealerError> {
        self.all_dealers_support(SCHEMA_OF_PLAY_STOPS).await
    }

    pub async fn allows_seizures(&self) -> Result<bool, DealerError> {
        self.all_dealers_support(SCHEMA_OF_SEIZURES).await
    }

    pub async fn allows_sitting_players_out(&self) -> Result<bool, DealerError> {
        self.all_dealers_support(SCHEMA_OF_PLAY_STOPS).await
    }

    /// Whether suspensions can have separate cases. An older dealer would end all of a player's cases with one
    /// reinstatement.
    pub async fn allows_cases(&self) -> Result<bool, DealerError> {
        self.all_dealers_support(FIRST_SCHEMA_WITH_CASES).await
    }

    /// Rejects a request that sets `field` of a payment or of its lookup, if an older dealer would ignore that field.
    pub async fn require_payment_field(&self, field: &'static str) -> Result<(), DealerError> {
        let is_known = self.all_dealers_support(SCHEMA_OF_SAFE_RETRIES).await?;
        if is_known { Ok(()) } else { Err(DealerError::UpgradeNotFinished(field)) }
    }

    pub async fn allows_bound_page_tokens(&self) -> Result<bool, DealerError> {
        self.all_dealers_support(SCHEMA_OF_SAFE_RETRIES).await
    }

    /// Appends a record to its stream's hash chain. Rejects the record if any dealer may be too old to read it. Every
    /// record must pass through here before its commit, and `tests/tidy` enforces that.
    pub async fn chain(&self, stream: &Stream, tip: Tip, record: &impl Record) -> Result<ChainedRecord, DealerError> {
        let format = record.format();
        if !self.all_dealers_support(SCHEMA_OF_FORMAT[format.number as usize - 1]).await? {
            return Err(DealerError::UpgradeNotFinished(format.feature));
        }
        Ok(ChainedRecord::next(stream, tip, record.to_bytes()))
    }

    /// Whether all dealers support `schema`. Until they do, each call queries the store, so that `migrate --finish`
    /// takes effect on every dealer immediately.
    async fn all_dealers_support(&self, schema: i64) -> Result<bool, DealerError> {
        let oldest = &self.upgrade.oldest_dealer;
        if oldest.load(Ordering::Relaxed) < schema {
            oldest.fetch_max(self.store.oldest_dealer_schema().await?, Ordering::Relaxed);
        }
        Ok(oldest.load(Ordering::Relaxed) >= schema)
    }
}
