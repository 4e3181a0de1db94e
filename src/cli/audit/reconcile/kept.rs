//! The findings saved in a state file. A finding stays there until a full check clears it. Until then it fails every
//! run, unless the auditor has acknowledged it.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, bail, ensure};
use serde::{Deserialize, Serialize};

use super::finding_hash;
use super::outcome::{Acknowledged, Outcome};
use super::state::Run;
use crate::audit::{Extent, REBUILD_REPORTS, Scope};
use crate::pb::{self, FindingType};
use crate::store::{Store, StoreError};

/// The maximum number of unacknowledged findings to save. This bounds the file's size, since losing a month of records
/// causes one finding for each hand.
pub(super) const MAX_FINDINGS: usize = 1_000;

/// The placeholder for findings beyond the limit, so that acknowledging all saved findings does not make a run pass.
const OVERFLOW: &str = "database: there were more findings than the state file keeps";

/// The length of a finding's ID, which is a prefix of its hex hash.
const ID_DIGITS: usize = 16;
const MAX_REASON_CHARS: usize = 500;

#[derive(Default)]
pub(super) struct KeptFindings(pub Vec<KeptFinding>);

#[derive(Clone, Serialize, Deserialize)]
pub(super) struct KeptFinding {
    found_at: String,
    needs: Needs,
    #[serde(with = "FindingFields")]
    finding: pb::Finding,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    acknowledgement: Option<Acknowledgement>,
    /// The finding's current hash. Every run recomputes it, so that even an incremental check detects a change to an
    /// acknowledged record.
    #[serde(skip)]
    hash: Option<String>,
}

#[derive(Clone, Serialize, Deserialize)]
struct Acknowledgement {
    /// The hash of the finding when it was acknowledged.
    hash: String,
    time: String,
    reason: String,
}

/// The coverage that a full check needs to clear a finding. A check with less coverage could simply have missed it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Needs {
    Records,
    AllDecks,
    Reports,
    /// A matching checkpoint of at least this size.
    Checkpoint(u64),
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

impl KeptFindings {
    /// Drops the findings that this run has cleared, and adds its new ones.
    pub fn update(&mut self, run: &Run<'_>, outcome: &Outcome) {
        let mut new: BTreeSet<&str> = outcome.findings.iter().map(|finding| finding.text.as_str()).collect();
        // Only a full check clears findings. An incremental check does not read old leaves, so it cannot distinguish a
        // repair from a record that was rewritten together with its leaf.
        let is_covered = |needs: Needs| run.extent == Extent::Full && needs.are_met(&outcome.summary);
        self.0.retain(|kept| new.remove(kept.finding.text.as_str()) || !is_covered(kept.needs));
        let room = MAX_FINDINGS.saturating_sub(self.0.iter().filter(|kept| kept.acknowledgement.is_none()).count());
        let mut added = outcome.findings.iter().filter(|finding| new.remove(finding.text.as_str()));
        for finding in added.by_ref().take(room) {
            self.push(finding.clone(), Needs::of(finding, run.scope), &run.began_at);
        }
        self.add_overflow(added.map(|finding| Needs::of(finding, run.scope)).collect(), &run.began_at);
    }

    /// Marks a full list of findings as incomplete, because version 1 of the file did not record whether any were
    /// dropped.
    pub fn upgrade_from_version_1(&mut self) {
        if let Some(found_at) = self.0.get(MAX_FINDINGS - 1).map(|last| last.found_at.clone()) {
            self.add_overflow(self.0.iter().map(|kept| kept.needs).collect(), &found_at);
        }
    }

    pub fn has_overflow(&self) -> bool {
        self.0.iter().any(KeptFinding::is_overflow)
    }

    fn add_overflow(&mut self, dropped: BTreeSet<Needs>, found_at: &str) {
        let finding = pb::Finding { r#type: FindingType::Record.into(), text: OVERFLOW.into(), ..Default::default() };
        for needs in dropped {
            if !self.0.iter().any(|kept| kept.is_overflow() && kept.needs == needs) {
                self.push(finding.clone(), needs, found_at);
            }
        }
    }

    fn push(&mut self, finding: pb::Finding, needs: Needs, found_at: &str) {
        self.0.push(KeptFinding { found_at: found_at.to_owned(), needs, finding, acknowledgement: None, hash: None });
    }

    /// Hashes each finding together with its currently stored records.
    pub async fn compute_hashes(&mut self, store: &dyn Store) -> Result<(), StoreError> {
        for kept in self.0.iter_mut().filter(|kept| !kept.is_overflow()) {
            kept.hash = finding_hash::of(store, &kept.finding).await?;
        }
        Ok(())
    }

    /// Acknowledges the findings with the given IDs. If any of them cannot be acknowledged, none is.
    pub fn acknowledge(&mut self, ids: &[String], reason: &str, run: &Run<'_>) -> anyhow::Result<()> {
        for id in ids {
            let kept = self.0.iter().find(|kept| kept.id() == Some(id)).with_context(|| {
                format!("no finding has the ID {id}. IDs change when their records do, so use one from the latest run")
            })?;
            kept.check_acknowledgeable(run).with_context(|| format!("finding {id} cannot be acknowledged"))?;
        }
        for kept in self.0.iter_mut().filter(|kept| ids.iter().any(|id| kept.id() == Some(id))) {
            let (time, reason) = (run.began_at.clone(), reason.to_owned());
            kept.acknowledgement = kept.hash.clone().map(|hash| Acknowledgement { hash, time, reason });
        }
        Ok(())
    }

    /// Assigns IDs to the findings in `outcome`, separates the acknowledged ones, and adds the findings of earlier
    /// runs. Returns the number of findings added.
    pub fn apply_to(&self, outcome: &mut Outcome) -> usize {
        let found = std::mem::take(&mut outcome.findings);
        let by_text: BTreeMap<&str, &KeptFinding> = self.0.iter().map(|kept| (&*kept.finding.text, kept)).collect();
        for finding in &found {
            match by_text.get(finding.text.as_str()) {
                Some(kept) => kept.add_to(outcome, ""),
                None => outcome.findings.push(finding.clone()),
            }
        }
        let (own, texts) = (outcome.findings.len(), found.iter().map(|it| &it.text).collect::<BTreeSet<_>>());
        for kept in self.0.iter().filter(|kept| !texts.contains(&kept.finding.text)) {
            let (found_at, advice) = (&kept.found_at, kept.needs.advice());
            kept.add_to(outcome, &format!(" (found at {found_at}: once it is mended, run {advice})"));
        }
        outcome.summary.finding_count = i64::try_from(outcome.findings.len()).unwrap_or(i64::MAX);
        outcome.findings.len() - own
    }
}

impl KeptFinding {
    fn id(&self) -> Option<&str> {
        self.hash.as_ref()?.get(..ID_DIGITS)
    }

    fn is_overflow(&self) -> bool {
        self.finding.text == OVERFLOW
    }

    fn check_acknowledgeable(&self, run: &Run<'_>) -> anyhow::Result<()> {
        if matches!(self.finding.r#type(), FindingType::Log | FindingType::Checkpoint) {
            bail!("it is about the signed log or a checkpoint, on which all later checks rely");
        }
        ensure!(self.needs != Needs::Reports, "it is about the reports. {REBUILD_REPORTS}");
        // An unreadable hash in the signed log is reported as a `record` finding without a table or player.
        let has_place = !(self.finding.table_id.is_empty() && self.finding.player_id.is_empty());
        ensure!(has_place || run.marks.is_some(), "a finding about the signed log's hashes must be resolved first");
        Ok(())
    }

    /// Adds this finding to `outcome`, as either acknowledged or failing. Appends `note` to the text of a failing
    /// finding.
    fn add_to(&self, outcome: &mut Outcome, note: &str) {
        let text = &self.finding.text;
        let text = match self.acknowledgement.clone() {
            Some(Acknowledgement { hash, time, reason }) if Some(&hash) == self.hash.as_ref() => {
                outcome.acknowledged.push(Acknowledged { finding: self.finding.clone(), time, reason });
                outcome.ids.extend(self.id().map(|id| (text.clone(), id.to_owned())));
                return;
            }
            Some(Acknowledgement { time, .. }) => format!("{text} (changed since it was acknowledged at {time}){note}"),
            None => format!("{text}{note}"),
        };
        outcome.ids.extend(self.id().map(|id| (text.clone(), id.to_owned())));
        outcome.findings.push(pb::Finding { text, ..self.finding.clone() });
    }
}

impl Needs {
    fn of(finding: &pb::Finding, scope: &Scope) -> Needs {
        let sizes = scope.checkpoints.iter().map(|head| head.size);
        match finding.r#type() {
            FindingType::Deck | FindingType::Replay if scope.keys.is_some() => Needs::AllDecks,
            FindingType::Checkpoint => sizes.max().map_or(Needs::Records, Needs::Checkpoint),
            _ if finding.text.ends_with(REBUILD_REPORTS) => Needs::Reports,
            _ => Needs::Records,
        }
    }

    fn are_met(self, summary: &pb::ReconcileSummary) -> bool {
        let coverage = summary.coverage.unwrap_or_default();
        match self {
            Needs::Records => true,
            Needs::AllDecks => coverage.opened_deck_count == summary.hand_count,
            Needs::Reports => coverage.report_leaf_count.is_some(),
            Needs::Checkpoint(size) => coverage.covered_leaf_count.unsigned_abs() >= size,
        }
    }

    fn advice(self) -> String {
        match self {
            Needs::Records | Needs::Reports => "--full".to_owned(),
            Needs::AllDecks => "--full with the keys of all decks".to_owned(),
            Needs::Checkpoint(size) => format!("--full with a --checkpoint of size {size} or more"),
        }
    }
}

pub(super) fn parse_id(text: &str) -> Result<String, String> {
    let id = text.trim().to_ascii_lowercase();
    let is_valid = id.len() == ID_DIGITS && id.bytes().all(|digit| digit.is_ascii_hexdigit());
    is_valid
        .then_some(id)
        .ok_or_else(|| format!("expected the {ID_DIGITS} hex digits that --state prints after a finding"))
}

pub(super) fn parse_reason(text: &str) -> Result<String, String> {
    let reason = text.trim();
    let is_valid = (1..=MAX_REASON_CHARS).contains(&reason.chars().count());
    is_valid.then(|| reason.to_owned()).ok_or_else(|| format!("expected 1 to {MAX_REASON_CHARS} characters"))
}
