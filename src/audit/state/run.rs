//! What one completed audit contributes to the state.

use serde::{Deserialize, Serialize};

use crate::audit::context::{Extent, Scope};
use crate::audit::data::Baselines;
use crate::evidence::{Checkpoint, TreeHash};
use crate::pb;
use crate::store::{Store, StoreError};

/// A completed run of `reconcile`.
pub struct CompletedRun<'a> {
    pub extent: Extent,
    pub scope: &'a Scope,
    /// When the run started, in RFC 3339 format.
    pub began_at: String,
    pub house: HouseIdentity,
    pub findings: Vec<pb::Finding>,
    pub summary: pb::ReconcileSummary,
    pub baselines: Option<Baselines>,
}

impl CompletedRun<'_> {
    pub fn has_compared_reports(&self) -> bool {
        self.summary.coverage.is_some_and(|coverage| coverage.report_leaf_count.is_some())
    }
}

/// Identifies the house that a state file belongs to. One matching field is enough, because a new key can change the
/// log's name, and tampering can change the log's first leaf.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct HouseIdentity {
    pub(super) origin: Option<String>,
    pub(super) first_leaf: Option<String>,
}

impl HouseIdentity {
    pub async fn read(store: &dyn Store) -> Result<HouseIdentity, StoreError> {
        let log = store.parts().log;
        let note = match log.read_log_state().await {
            // Ignore the corruption here, because the audit reports it as a finding.
            Err(StoreError::Corrupt(_)) => None,
            state => state?.checkpoint,
        };
        let origin = note.and_then(|note| Some(note.parse::<Checkpoint>().ok()?.origin().to_owned()));
        let first_leaf = log.leaves(0..1).await?.first().map(|leaf| TreeHash::of_leaf(&leaf.bytes).to_string());
        Ok(HouseIdentity { origin, first_leaf })
    }
}
