//! The state that `--state` carries between runs: how far the audit got, and the findings that no full check has
//! cleared.

use std::collections::BTreeSet;

use anyhow::ensure;

use super::saved_findings::{CompletedRun, HouseIdentity, ListedFindings, SavedFindings};
use crate::audit::context::Extent;
use crate::audit::data::Baselines;
use crate::record::Micros;

/// The hashes of the warnings about records that earlier runs have reported.
pub type ReportedWarnings = BTreeSet<String>;

#[derive(Default)]
pub struct State {
    pub house: HouseIdentity,
    /// When the last full check started, in RFC 3339 format. Empty if there has been none.
    pub last_full_check: String,
    /// Whether any full check has compared the reports.
    pub has_compared_reports: bool,
    pub baselines: Baselines,
    pub findings: SavedFindings,
    pub reported_warnings: ReportedWarnings,
}

/// A summary of the earlier runs that used the same state file.
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct EarlierRuns {
    /// Whether the current run is full or incremental.
    pub extent: Extent,
    /// Whether the current run is the first.
    pub is_first: bool,
    /// Whether the log's hashes passed their check, which proves that the log extends the one that earlier runs saw.
    pub has_only_grown: bool,
    pub last_full_check: String,
    pub leaves: u64,
    pub hands: u64,
    pub unopened_decks: u64,
    /// Whether earlier runs have checked unsigned values without saving their hashes, as older versions did.
    pub lacks_pins: bool,
    /// The time up to which the books were closed before the current run.
    pub closed_before: Option<Micros>,
    /// The time up to which the books are closed now.
    pub closed_until: Option<Micros>,
    pub staff_records: usize,
    /// The number of staff records that no earlier run has seen.
    pub new_staff_records: usize,
    /// The number of findings carried over from earlier runs.
    pub findings: usize,
    pub has_dropped_findings: bool,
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
    pub fn has_lost_reports(&self, run: &CompletedRun<'_>) -> bool {
        self.has_compared_reports && run.extent == Extent::Full && !run.has_compared_reports()
    }

    /// Whether other runs may advance the resume points during a full check. Theirs are then kept, so this requires
    /// that the full check has nothing to correct in them.
    pub fn allows_runs_during_full_check(&self) -> bool {
        !self.last_full_check.is_empty() && !self.findings.has_unacknowledged() && !self.baselines.lacks_pins()
    }

    /// Takes over what other runs have saved since a full check read this state. Returns their resume points, if they
    /// have advanced them.
    pub fn take_over_later_runs(&mut self, saved: State) -> Option<Baselines> {
        let State { house, last_full_check, has_compared_reports, baselines, findings, reported_warnings } = saved;
        self.findings.take_over(findings);
        (self.house, self.last_full_check) = (house, last_full_check);
        (self.has_compared_reports, self.reported_warnings) = (has_compared_reports, reported_warnings);
        (baselines != self.baselines).then_some(baselines)
    }

    /// Stores the resume points of `run`, and returns its findings together with those of earlier runs. Update
    /// `findings` before this call. `later` has the resume points of runs that ended while this one was under way. They
    /// take precedence, because they protect what those runs have seen.
    pub fn record_completed_run(
        &mut self,
        run: CompletedRun<'_>,
        later: Option<Baselines>,
    ) -> (ListedFindings, EarlierRuns) {
        let (listed, carried_over) = self.findings.list_with(&run.findings);
        self.has_compared_reports |= run.has_compared_reports();
        let CompletedRun { extent, began_at, house, baselines: new_baselines, .. } = run;
        // A run has no new resume points if there is a finding about the log's hashes.
        let has_only_grown = new_baselines.is_some();

        let is_first = self.last_full_check.is_empty();
        if extent == Extent::Full {
            self.last_full_check = began_at;
        }

        let staff_records = self.baselines.staff.len();
        let new_staff_records = new_baselines.as_ref().map_or(0, |new| new.staff.len().saturating_sub(staff_records));
        let kept = later.as_ref().or(new_baselines.as_ref());
        let earlier = EarlierRuns {
            extent,
            is_first,
            has_only_grown,
            last_full_check: self.last_full_check.clone(),
            leaves: self.baselines.log.size(),
            hands: self.baselines.hand_count(),
            unopened_decks: self.baselines.unopened_deck_count(),
            lacks_pins: self.baselines.lacks_pins(),
            closed_before: self.baselines.closed_books.until.map(Micros),
            closed_until: kept.unwrap_or(&self.baselines).closed_books.until.map(Micros),
            staff_records,
            new_staff_records,
            findings: carried_over,
            has_dropped_findings: self.findings.has_dropped_findings(),
        };

        // Without new resume points, keep the old ones, so that a bad log never becomes the baseline for later checks.
        if let Some(later) = later {
            self.baselines = later;
            new_baselines.inspect(|own| self.baselines.add_opened_decks(own));
        } else if let Some(new_baselines) = new_baselines {
            self.baselines = new_baselines;
            self.house = house;
        } else if is_first {
            // A bad log must not replace the house's identity either, but the first run has none to keep.
            self.house = house;
        }
        (listed, earlier)
    }
}
