//! What `--state` carries from one run to the next: the marks, and the findings that no full check has cleared.

use std::collections::BTreeSet;

use anyhow::ensure;
use serde::{Deserialize, Serialize};

use super::outcome::{Earlier, Outcome};
use crate::audit::{Extent, Marks, Scope};
use crate::evidence::{Checkpoint, TreeHash};
use crate::pb::{self, FindingType};
use crate::store::{Store, StoreError};

/// A lost month has a finding for each hand, and the file must not grow with the hands.
pub(super) const MAX_FINDINGS: usize = 1_000;

#[derive(Default)]
pub(super) struct State {
    pub house: House,
    /// In RFC 3339. Empty before the first.
    pub last_full_check: String,
    pub marks: Marks,
    pub findings: Vec<KeptFinding>,
}

/// What tells one house from another. A new key can change the name of its log, and fraud its first leaf.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct House {
    origin: Option<String>,
    first_leaf: Option<String>,
}

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct KeptFinding {
    found_at: String,
    needs: Needs,
    #[serde(with = "FindingFields")]
    finding: pb::Finding,
}

/// What a full check must cover to clear a finding. With less, it might only have overlooked it.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Needs {
    Records,
    AllDecks,
    /// One of at least this size that matches.
    Checkpoint(u64),
}

/// A run that has ended.
pub(super) struct Run<'a> {
    pub extent: Extent,
    pub scope: &'a Scope,
    /// In RFC 3339.
    pub began_at: String,
    pub house: House,
    pub marks: Option<Marks>,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "pb::Finding")]
struct FindingFields {
    r#type: i32,
    text: String,
    table_id: String,
    hand_id: String,
    hand_number: i64,
    player_id: String,
    currency: String,
    seq: i32,
}

impl House {
    pub async fn of(store: &dyn Store) -> Result<House, StoreError> {
        let Some(log) = store.log() else { return Ok(House::default()) };
        let note = match log.state().await {
            // The audit names it.
            Err(StoreError::Corrupt(_)) => None,
            state => state?.checkpoint,
        };
        let origin = note.and_then(|note| Some(note.parse::<Checkpoint>().ok()?.origin().to_owned()));
        let first_leaf = log.leaves(0..1).await?.first().map(|leaf| TreeHash::of_leaf(&leaf.bytes).to_string());
        Ok(House { origin, first_leaf })
    }
}

impl State {
    pub fn check_house(&self, found: &House) -> anyhow::Result<()> {
        let House { origin, first_leaf } = &self.house;
        ensure!(
            first_leaf.is_none() || *first_leaf == found.first_leaf || origin.is_some() && *origin == found.origin,
            "it is of another house: the log of this database lacks its first leaf. Give each database its own file, \
             and begin that with --full. If both are the right ones, the whole log was replaced: keep the file as \
             evidence"
        );
        Ok(())
    }

    /// Takes the result of a run, and adds to it what the earlier runs have left.
    pub fn update(&mut self, run: Run<'_>, outcome: &mut Outcome) {
        let repeated = self.keep_findings(&run, outcome);
        let Run { extent, began_at, house, marks, .. } = run;
        let is_first = self.last_full_check.is_empty();
        if extent == Extent::Full {
            self.last_full_check = began_at;
        }
        outcome.earlier = Some(Earlier {
            extent,
            is_first,
            has_only_grown: marks.is_some(),
            last_full_check: self.last_full_check.clone(),
            leaves: self.marks.log.size(),
            hands: self.marks.hands(),
            unopened_decks: self.marks.unopened_decks(),
            findings: repeated.len(),
            has_dropped_findings: self.findings.len() >= MAX_FINDINGS,
        });
        outcome.summary.finding_count += i64::try_from(repeated.len()).unwrap_or_default();
        outcome.findings.extend(repeated);
        if is_first || marks.is_some() {
            self.house = house;
        }
        // A log with a finding must not become the one that later logs are compared with.
        if let Some(marks) = marks {
            self.marks = marks;
        }
    }

    /// Keeps the findings of this run. Returns the earlier ones that it has neither found again nor cleared.
    fn keep_findings(&mut self, run: &Run<'_>, outcome: &Outcome) -> Vec<pb::Finding> {
        let mut new: BTreeSet<&str> = outcome.findings.iter().map(|finding| finding.text.as_str()).collect();
        let mut repeated = Vec::new();
        self.findings.retain(|KeptFinding { found_at, needs, finding }| {
            if new.remove(finding.text.as_str()) {
                return true;
            }
            // A night does not read old leaves, so it cannot tell a repair from a rewrite of a record with its leaf.
            let is_cleared = run.extent == Extent::Full && needs.are_met(&outcome.summary);
            if !is_cleared {
                let text = format!("{} (found at {found_at}: once it is mended, run {})", finding.text, needs.advice());
                repeated.push(pb::Finding { text, ..finding.clone() });
            }
            !is_cleared
        });
        for finding in outcome.findings.iter().filter(|finding| new.remove(finding.text.as_str())) {
            let needs = Needs::of(finding, run.scope);
            // Beyond the limit, one finding stands for all that need the same.
            if self.findings.len() < MAX_FINDINGS || self.findings.iter().all(|kept| kept.needs != needs) {
                self.findings.push(KeptFinding { found_at: run.began_at.clone(), needs, finding: finding.clone() });
            }
        }
        repeated
    }
}

impl Needs {
    fn of(finding: &pb::Finding, scope: &Scope) -> Needs {
        let sizes = scope.checkpoints.iter().map(|head| head.size);
        match finding.r#type() {
            FindingType::Deck | FindingType::Replay if scope.keys.is_some() => Needs::AllDecks,
            FindingType::Checkpoint => sizes.max().map_or(Needs::Records, Needs::Checkpoint),
            _ => Needs::Records,
        }
    }

    fn are_met(self, summary: &pb::ReconcileSummary) -> bool {
        let coverage = summary.coverage.unwrap_or_default();
        match self {
            Needs::Records => true,
            Needs::AllDecks => coverage.opened_deck_count == summary.hand_count,
            Needs::Checkpoint(size) => coverage.covered_leaf_count.unsigned_abs() >= size,
        }
    }

    fn advice(self) -> String {
        match self {
            Needs::Records => "--full".to_owned(),
            Needs::AllDecks => "--full with the keys of all decks".to_owned(),
            Needs::Checkpoint(size) => format!("--full with a --checkpoint of size {size} or more"),
        }
    }
}
