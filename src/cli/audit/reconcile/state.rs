//! The state that `--state` carries between runs: how far the audit got, and the findings that no full check has
//! cleared.

use anyhow::ensure;
use serde::{Deserialize, Serialize};

use super::outcome::{CheckOutcome, EarlierRuns};
use super::saved_findings::SavedFindings;
use super::serious_warnings::ReportedWarnings;
use crate::audit::{Baselines, Extent, Scope};
use crate::evidence::{Checkpoint, TreeHash};
use crate::record::Micros;
use crate::store::{Store, StoreError};

#[derive(Default)]
pub(super) struct State {
    pub house: HouseIdentity,
    /// When the last full check started, in RFC 3339 format. Empty if there has been none.
    pub last_full_check: String,
    /// Whether any full check has compared the reports.
    pub has_compared_reports: bool,
    pub baselines: Baselines,
    pub findings: SavedFindings,
    pub reported_warnings: ReportedWarnings,
}

/// Identifies the house that a state file belongs to. One matching field is enough, because a new key can change the
/// log's name, and tampering can change the log's first leaf.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct HouseIdentity {
    origin: Option<String>,
    first_leaf: Option<String>,
}

/// A completed run of `reconcile`.
pub(super) struct CompletedRun<'a> {
    pub extent: Extent,
    pub scope: &'a Scope,
    /// When the run started, in RFC 3339 format.
    pub began_at: String,
    pub house: HouseIdentity,
    pub baselines: Option<Baselines>,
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

impl State {
    pub fn check_same_house(&self, found: &HouseIdentity) -> anyhow::Result<()> {
        let HouseIdentity { origin, first_leaf } = &self.house;
        ensure!(
            first_leaf.is_none() || *first_leaf == found.first_leaf || origin.is_some() && *origin == found.origin,
            "the file belongs to another house, because it describes a different signed log from this database's. \
             Each database needs its own state file, created with --full. If this file was created for this \
             database, the whole log has been replaced, so keep the file as evidence"
        );
        Ok(())
    }

    /// Whether this full check skipped the reports although an earlier check compared them. This must fail the run:
    /// with only a warning, the house could disable the comparison by revoking a grant, and the job would still pass.
    pub fn has_lost_reports(&self, extent: Extent, outcome: &CheckOutcome) -> bool {
        self.has_compared_reports && extent == Extent::Full && !were_reports_compared(outcome)
    }

    /// Stores the resume points of `run`, and adds the results of earlier runs to `outcome`. Update `findings` before
    /// this call.
    pub fn record_completed_run(&mut self, run: CompletedRun<'_>, outcome: &mut CheckOutcome) {
        let carried_over = self.findings.apply_to(outcome);
        let CompletedRun { extent, began_at, house, baselines: new_baselines, .. } = run;
        // A run has no new resume points if there is a finding about the log's hashes.
        let has_only_grown = new_baselines.is_some();

        self.has_compared_reports |= were_reports_compared(outcome);
        let is_first = self.last_full_check.is_empty();
        if extent == Extent::Full {
            self.last_full_check = began_at;
        }

        let staff_records = self.baselines.staff.len();
        let new_staff_records = new_baselines.as_ref().map_or(0, |new| new.staff.len().saturating_sub(staff_records));
        outcome.earlier = Some(EarlierRuns {
            extent,
            is_first,
            has_only_grown,
            last_full_check: self.last_full_check.clone(),
            leaves: self.baselines.log.size(),
            hands: self.baselines.hand_count(),
            unopened_decks: self.baselines.unopened_deck_count(),
            lacks_pins: self.baselines.lacks_pins(),
            closed_before: self.baselines.closed_books.until.map(Micros),
            closed_until: new_baselines.as_ref().unwrap_or(&self.baselines).closed_books.until.map(Micros),
            staff_records,
            new_staff_records,
            findings: carried_over,
            has_dropped_findings: self.findings.has_dropped_findings(),
        });

        // Without new resume points, keep the old ones, so that a bad log never becomes the baseline for later checks.
        if let Some(new_baselines) = new_baselines {
            self.baselines = new_baselines;
            self.house = house;
        } else if is_first {
            // A bad log must not replace the house's identity either, but the first run has none to keep.
            self.house = house;
        }
    }
}

fn were_reports_compared(outcome: &CheckOutcome) -> bool {
    outcome.summary.coverage.is_some_and(|coverage| coverage.report_leaf_count.is_some())
}
