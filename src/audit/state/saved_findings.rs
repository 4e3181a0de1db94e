//! The findings saved in a state file, and the hashes that identify the acknowledged ones. A finding stays there until
//! a full check clears it. Until then it fails every run, unless the auditor has acknowledged it.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, bail, ensure};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use uuid::Uuid;

use crate::audit::checks::decks::lost::{LOST_DECKS, UNCHECKED_DECKS};
use crate::audit::checks::log::signature::FALSE_SIGNATURE;
use crate::audit::checks::reports::REBUILD_REPORTS;
use crate::audit::context::{Extent, Scope};
use crate::audit::data::Baselines;
use crate::engine::{Currency, PlayerId};
use crate::evidence::{Checkpoint, TreeHash};
use crate::ledger::{PlayerResult, TableId, WalletKey};
use crate::pb;
use crate::pb::FindingType;
use crate::record::{ChainedRecord, Seq};
use crate::replay::PlayedHand;
use crate::store::{Store, StoreError, StoredRecord, TransferQuery, TransferScope};

/// The maximum number of unacknowledged findings to save. This bounds the file's size, since losing a month of records
/// causes one finding for each hand.
pub const MAX_FINDINGS: usize = 1_000;

/// The text of a placeholder that stands for all findings beyond the limit. It keeps a run from passing just because
/// all saved findings were acknowledged.
const OVERFLOW_TEXT: &str = "database: there were more findings than the state file keeps";

/// The length of a finding's ID, which is a prefix of its hex hash.
const ID_DIGITS: usize = 16;
const MAX_REASON_CHARS: usize = 500;

#[derive(Default)]
pub struct SavedFindings(pub Vec<SavedFinding>);

#[derive(Clone, Serialize, Deserialize)]
pub struct SavedFinding {
    found_at: String,
    needs: RequiredCoverage,
    #[serde(with = "FindingFields")]
    finding: pb::Finding,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    acknowledgement: Option<Acknowledgement>,
    /// The finding's current hash. Every run recomputes it, so that even an incremental check detects a change to an
    /// acknowledged record.
    #[serde(skip)]
    hash: Option<String>,
    /// Whether another run saved the finding while this one was under way. This one may have read the rows too early.
    #[serde(skip)]
    is_later: bool,
}

#[derive(Clone, Serialize, Deserialize)]
struct Acknowledgement {
    /// The hash of the finding when it was acknowledged.
    hash: String,
    time: String,
    reason: String,
}

/// What a full check must have covered before it may clear a finding. A check that covered less could simply have
/// missed the finding.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum RequiredCoverage {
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

/// The findings that a run reports.
#[derive(Default)]
pub struct ListedFindings {
    /// The findings that fail the run.
    pub failing: Vec<pb::Finding>,
    pub acknowledged: Vec<Acknowledged>,
    /// The IDs for `--acknowledge`, keyed by the text of the finding.
    pub ids: BTreeMap<String, String>,
}

pub struct Acknowledged {
    pub finding: pb::Finding,
    /// When the finding was acknowledged, in RFC 3339 format.
    pub time: String,
    pub reason: String,
}

impl SavedFindings {
    /// Gives the findings of an earlier release their present text. `texts` is keyed by the former text. An
    /// acknowledgement carries over only if it still applies to the stored records.
    pub async fn reword(&mut self, store: &dyn Store, texts: &BTreeMap<String, String>) -> Result<(), StoreError> {
        for saved in &mut self.0 {
            let Some(text) = texts.get(&saved.finding.text) else { continue };
            let former_hash = compute_finding_hash(store, &saved.finding).await?;
            saved.finding.text.clone_from(text);
            let present_hash = compute_finding_hash(store, &saved.finding).await?;

            if let Some(acknowledgement) = &mut saved.acknowledgement
                && former_hash.as_ref() == Some(&acknowledgement.hash)
                && let Some(hash) = present_hash
            {
                acknowledgement.hash = hash;
            }
        }
        Ok(())
    }

    pub fn has_unacknowledged(&self) -> bool {
        self.0.iter().any(|saved| saved.acknowledgement.is_none())
    }

    /// Replaces the findings with those that other runs have saved since these were read.
    pub fn take_over(&mut self, mut saved: SavedFindings) {
        let known: BTreeSet<&str> = self.0.iter().map(|own| own.finding.text.as_str()).collect();
        for finding in &mut saved.0 {
            finding.is_later = !known.contains(finding.finding.text.as_str());
        }
        *self = saved;
    }

    /// Drops the findings that this run has cleared, and adds its new ones.
    pub fn update_from_run(&mut self, run: &CompletedRun<'_>) {
        let mut new: BTreeSet<&str> = run.findings.iter().map(|finding| finding.text.as_str()).collect();
        // Only a full check clears findings. An incremental check does not read old leaves, so it cannot distinguish a
        // repair from a record that was rewritten together with its leaf.
        let is_covered = |saved: &SavedFinding| {
            run.extent == Extent::Full && !saved.is_later && saved.is_covered_by(run.scope, &run.summary)
        };
        self.0.retain(|saved| new.remove(saved.finding.text.as_str()) || !is_covered(saved));
        let room = MAX_FINDINGS.saturating_sub(self.0.iter().filter(|saved| saved.acknowledgement.is_none()).count());
        let mut added = run.findings.iter().filter(|finding| new.remove(finding.text.as_str()));
        let needs = |finding| RequiredCoverage::for_finding(finding, run.scope, &run.summary);
        for finding in added.by_ref().take(room) {
            self.push(finding.clone(), needs(finding), &run.began_at);
        }
        self.note_dropped_findings(added.map(needs).collect(), &run.began_at);
    }

    /// Adds the overflow placeholder if the list of findings is at its limit, because version 1 of the file did not
    /// record whether any findings were dropped.
    pub fn upgrade_from_version_1(&mut self) {
        if let Some(found_at) = self.0.get(MAX_FINDINGS - 1).map(|last| last.found_at.clone()) {
            self.note_dropped_findings(self.0.iter().map(|saved| saved.needs).collect(), &found_at);
        }
    }

    pub fn has_dropped_findings(&self) -> bool {
        self.0.iter().any(SavedFinding::is_overflow_marker)
    }

    fn note_dropped_findings(&mut self, dropped: BTreeSet<RequiredCoverage>, found_at: &str) {
        let finding =
            pb::Finding { r#type: FindingType::Record.into(), text: OVERFLOW_TEXT.into(), ..Default::default() };
        for needs in dropped {
            if !self.0.iter().any(|saved| saved.is_overflow_marker() && saved.needs == needs) {
                self.push(finding.clone(), needs, found_at);
            }
        }
    }

    fn push(&mut self, finding: pb::Finding, needs: RequiredCoverage, found_at: &str) {
        self.0.push(SavedFinding {
            found_at: found_at.to_owned(),
            needs,
            finding,
            acknowledgement: None,
            hash: None,
            is_later: false,
        });
    }

    /// Hashes each finding together with its currently stored records.
    pub async fn compute_hashes(&mut self, store: &dyn Store) -> Result<(), StoreError> {
        for saved in self.0.iter_mut().filter(|saved| !saved.is_overflow_marker()) {
            saved.hash = compute_finding_hash(store, &saved.finding).await?;
        }
        Ok(())
    }

    /// Acknowledges the findings with the given IDs. If any of them cannot be acknowledged, none is.
    pub fn acknowledge(&mut self, ids: &[String], reason: &str, run: &CompletedRun<'_>) -> anyhow::Result<()> {
        for id in ids {
            let saved = self.0.iter().find(|saved| saved.id() == Some(id)).with_context(|| {
                format!("no finding has the ID {id}: use an ID from the latest check, because IDs can change")
            })?;
            saved.check_acknowledgeable(run).with_context(|| format!("finding {id} cannot be acknowledged"))?;
        }
        for saved in self.0.iter_mut().filter(|saved| ids.iter().any(|id| saved.id() == Some(id))) {
            let time = run.began_at.clone();
            let reason = reason.to_owned();
            saved.acknowledgement = saved.hash.clone().map(|hash| Acknowledgement { hash, time, reason });
        }
        Ok(())
    }

    /// Assigns IDs to the findings of this run, separates the acknowledged ones, and adds the findings of earlier runs.
    /// Also returns how many of the added findings fail the run.
    pub fn list_with(&self, found: &[pb::Finding]) -> (ListedFindings, usize) {
        let mut listed = ListedFindings::default();
        let by_text: BTreeMap<&str, &SavedFinding> = self.0.iter().map(|saved| (&*saved.finding.text, saved)).collect();
        for finding in found {
            match by_text.get(finding.text.as_str()) {
                Some(saved) => saved.add_to(&mut listed, ""),
                None => listed.failing.push(finding.clone()),
            }
        }

        let current_count = listed.failing.len();
        let texts = found.iter().map(|it| &it.text).collect::<BTreeSet<_>>();
        for saved in self.0.iter().filter(|saved| !texts.contains(&saved.finding.text)) {
            let found_at = &saved.found_at;
            let keys = if is_about_signature(&saved.finding) { " with --verifier-key" } else { "" };
            let advice = saved.needs.required_options() + keys;
            saved.add_to(&mut listed, &format!(" (found at {found_at}: once it is mended, run {advice})"));
        }

        let carried_over = listed.failing.len() - current_count;
        (listed, carried_over)
    }
}

impl SavedFinding {
    fn id(&self) -> Option<&str> {
        self.hash.as_ref()?.get(..ID_DIGITS)
    }

    fn is_overflow_marker(&self) -> bool {
        self.finding.text == OVERFLOW_TEXT
    }

    /// Whether a full check would have repeated this finding if it still applied.
    fn is_covered_by(&self, scope: &Scope, summary: &pb::ReconcileSummary) -> bool {
        if scope.require_all_decks && is_about_unchecked_decks(&self.finding) {
            return true;
        }
        if is_about_signature(&self.finding) {
            return !scope.verifier_keys.is_empty();
        }
        // The state file remembers which decks have opened, so a check with any key reports all that are still lost.
        if is_about_lost_decks(&self.finding) { scope.keys.is_some() } else { self.needs.is_met_by(summary) }
    }

    fn check_acknowledgeable(&self, run: &CompletedRun<'_>) -> anyhow::Result<()> {
        if matches!(self.finding.r#type(), FindingType::Log | FindingType::Checkpoint) {
            bail!("the finding is about the signed log or a checkpoint, and later checks need both to be intact");
        }
        ensure!(self.needs != RequiredCoverage::Reports, "the finding is about the reports. {REBUILD_REPORTS}");
        // An unreadable hash in the signed log is reported as a `record` finding without a table or player.
        let has_location = !(self.finding.table_id.is_empty() && self.finding.player_id.is_empty());
        ensure!(
            has_location || run.baselines.is_some(),
            "a finding about the signed log's hashes must be resolved first"
        );
        Ok(())
    }

    /// Adds this finding to `listed`, as either acknowledged or failing. Appends `note` to the text of a failing
    /// finding.
    fn add_to(&self, listed: &mut ListedFindings, note: &str) {
        let text = &self.finding.text;
        let text = match self.acknowledgement.clone() {
            Some(Acknowledgement { hash, time, reason }) if Some(&hash) == self.hash.as_ref() => {
                listed.acknowledged.push(Acknowledged { finding: self.finding.clone(), time, reason });
                listed.ids.extend(self.id().map(|id| (text.clone(), id.to_owned())));
                return;
            }
            Some(Acknowledgement { time, .. }) => format!("{text} (changed since it was acknowledged at {time}){note}"),
            None => format!("{text}{note}"),
        };
        listed.ids.extend(self.id().map(|id| (text.clone(), id.to_owned())));
        listed.failing.push(pb::Finding { text, ..self.finding.clone() });
    }
}

impl RequiredCoverage {
    fn for_finding(finding: &pb::Finding, scope: &Scope, summary: &pb::ReconcileSummary) -> RequiredCoverage {
        // A checkpoint of a fork alarm can state any size, so require no more than the log has.
        let leaves = summary.coverage.unwrap_or_default().leaf_count.unsigned_abs();
        let fork_sizes = scope.fork_checkpoints.iter().map(|head| head.size.min(leaves));
        let sizes = scope.checkpoints.iter().map(|head| head.size).chain(fork_sizes);
        match finding.r#type() {
            FindingType::Deck | FindingType::Replay if scope.keys.is_some() => RequiredCoverage::AllDecks,
            FindingType::Checkpoint => sizes.max().map_or(RequiredCoverage::Records, RequiredCoverage::Checkpoint),
            _ if finding.text.ends_with(REBUILD_REPORTS) => RequiredCoverage::Reports,
            _ => RequiredCoverage::Records,
        }
    }

    fn is_met_by(self, summary: &pb::ReconcileSummary) -> bool {
        let coverage = summary.coverage.unwrap_or_default();
        match self {
            RequiredCoverage::Records => true,
            RequiredCoverage::AllDecks => coverage.opened_deck_count == summary.hand_count,
            RequiredCoverage::Reports => coverage.report_leaf_count.is_some(),
            RequiredCoverage::Checkpoint(size) => coverage.covered_leaf_count.unsigned_abs() >= size,
        }
    }

    fn required_options(self) -> String {
        match self {
            RequiredCoverage::Records | RequiredCoverage::Reports => "--full".to_owned(),
            RequiredCoverage::AllDecks => "--full with the keys of all decks".to_owned(),
            RequiredCoverage::Checkpoint(size) => format!("--full with a --checkpoint of size {size} or more"),
        }
    }
}

pub fn is_about_lost_decks(finding: &pb::Finding) -> bool {
    finding.r#type() == FindingType::Deck && finding.text.contains(LOST_DECKS)
}

fn is_about_signature(finding: &pb::Finding) -> bool {
    finding.r#type() == FindingType::Log && finding.text.contains(FALSE_SIGNATURE)
}

pub fn is_about_unchecked_decks(finding: &pb::Finding) -> bool {
    finding.r#type() == FindingType::Deck && finding.text.contains(UNCHECKED_DECKS)
}

pub fn parse_id(text: &str) -> Result<String, String> {
    let id = text.trim().to_ascii_lowercase();
    let is_valid = id.len() == ID_DIGITS && id.bytes().all(|digit| digit.is_ascii_hexdigit());
    if !is_valid {
        return Err(format!("expected the {ID_DIGITS} hex digits that --state prints after a finding"));
    }
    Ok(id)
}

pub fn parse_reason(text: &str) -> Result<String, String> {
    let reason = text.trim();
    if !(1..=MAX_REASON_CHARS).contains(&reason.chars().count()) {
        return Err(format!("expected 1 to {MAX_REASON_CHARS} characters"));
    }
    Ok(reason.to_owned())
}

// Computes the hash that identifies an acknowledged finding. It covers the finding's text, which includes its location
// and values, and the records at that location. State files store these hashes, so the encoding must not change.

/// Returns the hex hash of a finding and its currently stored records, or `None` if those records are corrupt.
async fn compute_finding_hash(store: &dyn Store, finding: &pb::Finding) -> Result<Option<String>, StoreError> {
    let mut hasher = FindingHasher { store, hash: Sha256::new() };
    hasher.add_bytes(&finding.text);
    match hasher.add_referenced_records(finding).await {
        Err(StoreError::Corrupt(_)) => Ok(None),
        added => added.map(|()| Some(hex::encode(hasher.hash.finalize()))),
    }
}

struct FindingHasher<'a> {
    store: &'a dyn Store,
    hash: Sha256,
}

impl FindingHasher<'_> {
    async fn add_referenced_records(&mut self, finding: &pb::Finding) -> Result<(), StoreError> {
        let before = u64::from(finding.seq.unsigned_abs()).checked_sub(1).map(Seq);
        let wallet = PlayerId::new_owner(&finding.player_id).zip(Currency::new(&finding.currency));

        match (Uuid::try_parse(&finding.table_id).map(|id| TableId(id.into_bytes())), wallet, before) {
            (Ok(table), ..) if !finding.hand_id.is_empty() => self.add_hand(table, finding).await,
            (Ok(table), _, Some(before)) => {
                for record in self.store.table_records(table, before, 1).await? {
                    self.add_record(&record);
                }
                self.add_transfer(TransferScope::Table(table), before).await
            }
            (_, Some((player, currency)), Some(before)) => {
                self.add_transfer(TransferScope::wallet(WalletKey::new(&player, &currency)), before).await
            }
            // The finding does not refer to a record. It may be about a balance or a total, for example.
            _ => Ok(()),
        }
    }

    async fn add_hand(&mut self, table: TableId, finding: &pb::Finding) -> Result<(), StoreError> {
        let previous_number = finding.hand_number.unsigned_abs().saturating_sub(1);
        let hands = self.store.hands_of(table, previous_number, 1).await?;
        let Some(hand) = hands.iter().find(|hand| hand.id.to_string() == finding.hand_id) else { return Ok(()) };
        let records: Vec<ChainedRecord> = hand.records.iter().map(|row| row.record.clone()).collect();

        // Hash all records if the finding has no `seq`, or if the hand is damaged. An audit stops at a damaged record,
        // so only this hash can detect a change to a later one. Otherwise leave out the records after the finding,
        // because an open hand may still get more records.
        let covers_all = finding.seq == 0 || PlayedHand::replay(hand.id, &records).is_err();
        for row in hand.records.iter().filter(|row| covers_all || row.record.seq.0 <= finding.seq.unsigned_abs().into())
        {
            self.add_record(row);
        }
        if covers_all {
            for PlayerResult { player, seat, put_in, won, rake } in &hand.results {
                self.add_bytes(format!("{player} {seat} {put_in} {won} {rake}"));
            }
        }

        // Hash the deck only for findings about the deck, because a key rotation re-encrypts it.
        if finding.r#type() == FindingType::Deck
            && let Some(deck) = self.store.deck(hand.id).await?
        {
            self.add_bytes(&deck.key_id);
            self.add_bytes(&deck.sealed);
        }
        Ok(())
    }

    /// Hashes the transfer of the record that follows `before`, if that record has one.
    async fn add_transfer(&mut self, of: TransferScope, before: Seq) -> Result<(), StoreError> {
        let query = TransferQuery::all(of);
        let rows = self.store.transfers(&query, Some(before), 1).await?;
        for row in rows.iter().filter(|row| query.of.position(row) == before.next()) {
            self.add_record(&row.stored);
            self.add_bytes(row.transfer.to_string());
        }
        Ok(())
    }

    /// Hashes a record's bytes as well as its stored hash, because an attacker can change the bytes and leave the hash.
    fn add_record(&mut self, StoredRecord { record, stored_at, request }: &StoredRecord) {
        self.add_bytes(format!("{} {} {}", record.seq.0, record.hash, stored_at.0));
        self.add_bytes(&record.bytes);
        if let Some(request) = request {
            self.add_bytes(&request.actor);
            self.add_bytes(&request.id);
        }
    }

    fn add_bytes(&mut self, bytes: impl AsRef<[u8]>) {
        self.hash.update((bytes.as_ref().len() as u64).to_be_bytes());
        self.hash.update(bytes);
    }
}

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
