//! Hashes the leaves, and compares the result with the stored hashes, the stored head, and the checkpoints.

use std::ops::Range;

use super::series::{Fingerprint, LeafSeries};
use super::signature::check_stored_signature;
use crate::audit::context::{Findings, Inputs, LogSnapshot, PAGE};
use crate::audit::data::{FindingLocation, Witness};
use crate::evidence::tree::TILE_HEIGHT;
use crate::evidence::{Checkpoint, Frontier, Head, Leaf, Subtree};
use crate::store::{StoreError, StoredLeaf, StoredLog};
use crate::tlog::{LogError, RecentTiles, Tiles};

/// Reads the state of the log, and verifies the signature of its checkpoint. Returns `None` if its head is corrupt,
/// which is reported as a finding.
pub async fn read_log_state(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<Option<StoredLog>, StoreError> {
    let log = inputs.store.parts().log;
    match log.read_log_state().await {
        Err(StoreError::Corrupt(what)) => {
            findings.add_log_finding(FindingLocation::default(), format!("{what}, so the log cannot be checked"));
            Ok(None)
        }
        state => {
            let state = state?;
            check_stored_signature(findings, &state, inputs.scope);
            Ok(Some(state))
        }
    }
}

/// The number of leaves read per page.
pub const LEAVES_PER_PAGE: u32 = 4 * PAGE;

/// The maximum number of leaves that a finding lists individually when it locates a change between two checkpoints.
const MAX_LISTED_LEAVES: u32 = 10;

/// The number of levels of stored hashes in a log with fewer than 2^40 leaves.
const LEVELS: u32 = 4;

/// A tree head (size and root hash) that must match a prefix of the log, with its source and whether it matched.
struct ClaimedHead {
    head: Head,
    source: HeadSource,
    is_valid: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum HeadSource {
    StoredHead,
    StoredCheckpoint,
    EarlierAudit,
    External,
    ForkAlarm,
}

pub struct HashedTree {
    /// The fingerprint of the leaves that were hashed.
    pub fingerprint: Fingerprint,
    /// The tree's frontier at the next audit's resume point. Set only if the log's hashes are correct.
    pub resume_point: Option<Frontier>,
}

/// Checks the Merkle tree over the leaves that existed when the audit began. Returns `None` if it cannot.
pub async fn check_tree(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<Option<HashedTree>, StoreError> {
    let Some(log) = inputs.log else { return Ok(None) };
    check_surplus_hashes(findings, log).await?;

    let mut tree = inputs.starting_baselines().map_or_else(Frontier::default, |start| start.log.clone());
    let first = tree.size();
    let size = log.state.head.size.min(log.state.leaves);
    if size < first {
        let what = format!("it had {first} hashed leaves at the last check, but has only {size}, as after a restore");
        findings.add_head_finding(Witness::Checkpoint, what);
        return Ok(None);
    }

    let mut claims = collect_heads(inputs, findings, log);
    let older = verify_older_heads(log, &mut claims, tree.head()).await?;
    let mut undecided = claims[older..].iter_mut().peekable();

    let boundary = inputs.first_leaf_of_next_audit();
    let mut at_boundary = None;
    let mut decide = |tree: &Frontier| {
        if tree.size() == boundary {
            at_boundary = Some(tree.clone());
        }
        while let Some(claim) = undecided.next_if(|claim| claim.head.size == tree.size()) {
            claim.is_valid = claim.head == tree.head();
        }
    };

    let mut fingerprint = Fingerprint::default();
    let mut next = first;
    decide(&tree);
    while next < log.state.leaves {
        let page = log.reads.first_leaves_in_range(next..log.state.leaves, LEAVES_PER_PAGE).await?;
        if page.is_empty() {
            report_gap(findings, next..log.state.leaves);
            break;
        }

        let mut filled = Vec::new();
        for leaf in page {
            report_gap(findings, next..leaf.index);
            next = leaf.index + 1;
            fingerprint_leaf(inputs, findings, &mut fingerprint, &leaf);
            filled.extend(tree.push(&leaf.bytes));
            decide(&tree);
        }
        compare_hashes(findings, log, &filled).await?;
    }

    findings.coverage().is_hashed = true;
    report_invalid_stored_heads(inputs, findings, &claims, tree.size());
    let forks: Vec<_> = claims.extract_if(.., |claim| claim.source == HeadSource::ForkAlarm).collect();
    claims.retain(|claim| claim.source == HeadSource::External);
    report_invalid_external_heads(findings, log, &claims, tree.size()).await?;

    // Advance the log's resume point only if the tree has no findings. Those of other jobs are not in `findings`.
    let resume_point = at_boundary.filter(|_| findings.is_empty());

    // A fork alarm does not hold the resume point back. One of its checkpoints contradicts even an intact log for good,
    // and the records that are written meanwhile still need the protection of the state file.
    report_invalid_fork_heads(inputs, findings, forks, tree.size()).await?;
    Ok(Some(HashedTree { fingerprint, resume_point }))
}

/// Collects all tree heads that the log must match, sorted by size.
fn collect_heads(inputs: &Inputs<'_>, findings: &mut Findings, log: LogSnapshot<'_>) -> Vec<ClaimedHead> {
    let mut heads = vec![(log.state.head, HeadSource::StoredHead)];
    match log.state.checkpoint.as_deref().map(str::parse::<Checkpoint>) {
        Some(Ok(checkpoint)) => heads.push((checkpoint.head(), HeadSource::StoredCheckpoint)),
        Some(Err(why)) => {
            findings
                .add_log_finding(FindingLocation::default(), format!("the stored checkpoint cannot be read: {why}"));
        }
        None => {}
    }
    heads.extend(inputs.scope.checkpoints.iter().map(|head| (*head, HeadSource::External)));
    heads.extend(inputs.scope.fork_checkpoints.iter().map(|head| (*head, HeadSource::ForkAlarm)));
    heads.extend(inputs.earlier.map(|earlier| (earlier.log.head(), HeadSource::EarlierAudit)));
    heads.sort_by_key(|(head, _)| head.size);
    heads.into_iter().map(|(head, source)| ClaimedHead { head, source, is_valid: false }).collect()
}

fn report_gap(findings: &mut Findings, missing: Range<u64>) {
    if !missing.is_empty() {
        findings.add_log_finding(
            FindingLocation::default(),
            format!("there is a gap at {}", describe_leaf_range(&missing)),
        );
    }
}

fn fingerprint_leaf(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    hashed: &mut Fingerprint,
    StoredLeaf { index, bytes }: &StoredLeaf,
) {
    match Leaf::decode(bytes) {
        Ok(leaf) if LeafSeries::from_subject(&leaf.subject).0.is_in_scope(inputs.scope) => {
            hashed.add_leaf(inputs.scope.salt, *index, bytes);
        }
        Ok(_) => {}
        Err(why) => findings.add_log_finding(FindingLocation::default(), format!("leaf {index} cannot be read: {why}")),
    }
}

/// Compares the computed subtree hashes with the stored hashes. Skips subtrees that lie beyond the log's stored
/// head.
async fn compare_hashes(findings: &mut Findings, log: LogSnapshot<'_>, filled: &[Subtree]) -> Result<(), StoreError> {
    for level in 1..=LEVELS {
        let is_stored = |one: &&Subtree| one.level == level && leaf_range(one).end <= log.state.head.size;
        let expected: Vec<&Subtree> = filled.iter().filter(is_stored).collect();
        let (Some(first), Some(last)) = (expected.first(), expected.last()) else { continue };
        let stored = log.store.subtrees(level, first.index..last.index + 1).await;
        let Some(stored) = findings.report_if_corrupt(&FindingLocation::default(), stored)? else { continue };
        for subtree in expected.into_iter().filter(|subtree| !stored.contains(subtree)) {
            let how = if stored.iter().any(|one| one.index == subtree.index) { "is wrong" } else { "is missing" };
            let what = format!("the stored hash of {} {how}", describe_leaf_range(&leaf_range(subtree)));
            findings.add_log_finding(FindingLocation::default(), what);
        }
    }
    Ok(())
}

/// Reports stored hashes that lie beyond the log's stored head. Hashes are always stored together with a new head,
/// so such hashes are valid only if the head has advanced since the audit began.
async fn check_surplus_hashes(findings: &mut Findings, log: LogSnapshot<'_>) -> Result<(), StoreError> {
    let mut beyond = Vec::new();
    for level in 1..=LEVELS {
        let stored = log.store.subtrees(level, log.state.head.size >> (level * TILE_HEIGHT)..u64::MAX).await;
        beyond.extend(findings.report_if_corrupt(&FindingLocation::default(), stored)?.unwrap_or_default());
    }

    if !beyond.is_empty() {
        let size = log.store.read_log_state().await?.head.size;
        for leaves in beyond.iter().map(leaf_range).filter(|leaves| leaves.end > size) {
            let what =
                format!("there is a hash of {}, but the stored head has {size} leaves", describe_leaf_range(&leaves));
            findings.add_log_finding(FindingLocation::default(), what);
        }
    }
    Ok(())
}

fn report_invalid_stored_heads(inputs: &Inputs<'_>, findings: &mut Findings, claims: &[ClaimedHead], size: u64) {
    for claim in claims.iter().filter(|claim| !claim.is_valid) {
        let (source, witness) = match claim.source {
            HeadSource::StoredHead => ("the stored head", Witness::Database),
            HeadSource::StoredCheckpoint => ("the stored checkpoint", Witness::Database),
            HeadSource::EarlierAudit => ("the last check's tree", Witness::Checkpoint),
            HeadSource::External | HeadSource::ForkAlarm => continue,
        };
        let what = match (describe_head_mismatch(source, claim.head, size), inputs.first_leaf_index()) {
            (what, 0) => what,
            (what, old) => format!("{what}. The first {old} were taken from the last check, and may have changed"),
        };
        findings.add_head_finding(witness, what);
    }
}

/// Reports the external checkpoints that do not match the log. A modified leaf breaks every checkpoint that covers
/// it, so consecutive mismatches get one finding. The last matching checkpoint before them shows how far the log is
/// intact.
async fn report_invalid_external_heads(
    findings: &mut Findings,
    log: LogSnapshot<'_>,
    claims: &[ClaimedHead],
    log_size: u64,
) -> Result<(), StoreError> {
    let matching_sizes = || claims.iter().filter(|claim| claim.is_valid).map(|claim| claim.head.size);
    let covered_size = matching_sizes().max().unwrap_or(0);
    findings.coverage().checkpoints = claims.len() as u64;
    findings.coverage().covered_leaves = covered_size;

    for run in claims.chunk_by(|one, next| one.is_valid == next.is_valid) {
        let Some(first) = run.first().filter(|first| !first.is_valid) else { continue };

        let mut parts = vec![describe_head_mismatch("the checkpoint", first.head, log_size)];
        let intact_size = matching_sizes().filter(|size| *size < first.head.size).max().unwrap_or(0);
        if covered_size >= first.head.size {
            parts.push(format!("The checkpoint of size {covered_size} matches, so two different logs were signed"));
        } else {
            if intact_size > 0 {
                parts.push(format!("The checkpoint of size {intact_size} matches"));
            }
            parts.push(describe_changed_range(log, intact_size..first.head.size).await?);
        }
        if run.len() > 1 {
            parts.push(format!("Later checkpoints that fail too: {}", run.len() - 1));
        }

        findings.add_head_finding(Witness::Checkpoint, parts.join(". "));
    }
    Ok(())
}

/// Reports each checkpoint of a fork alarm that does not match the log. The texts leave out the log's size, so that a
/// state file keeps one finding while the log grows.
async fn report_invalid_fork_heads(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    mut claims: Vec<ClaimedHead>,
    log_size: u64,
) -> Result<(), StoreError> {
    // A standby may not have received the leaves yet, so it cannot decide about a larger checkpoint.
    let is_larger = |claim: &ClaimedHead| claim.head.size > log_size;
    if claims.iter().any(is_larger) && inputs.last_replayed_commit().await?.is_some() {
        claims.retain(|claim| !is_larger(claim));
    }
    findings.coverage().fork_checkpoints = claims.len() as u64;

    for Head { size, root } in claims.iter().filter(|claim| !claim.is_valid).map(|claim| claim.head) {
        let mismatch = if size > log_size {
            "but the log has fewer leaves. Signed entries were lost, or another log was signed"
        } else {
            "which the leaves do not give. A log was signed that is not the one in this database"
        };
        let what = format!("the checkpoint of size {size} in a fork alarm has the root {root}, {mismatch}");
        findings.add_head_finding(Witness::Checkpoint, what);
    }
    Ok(())
}

/// Uses consistency proofs to check the tree heads that are smaller than `start`, and returns how many it checked.
/// First removes from `claims` all but the largest of the external checkpoints below `start`. Each proof needs database
/// reads, and a log watcher's newest checkpoint covers its older ones. It does not cover those of fork alarms, so all
/// of them are kept.
async fn verify_older_heads(
    log: LogSnapshot<'_>,
    claims: &mut Vec<ClaimedHead>,
    start: Head,
) -> Result<usize, StoreError> {
    let is_old = |claim: &ClaimedHead| claim.source == HeadSource::External && claim.head.size < start.size;
    let largest = claims.iter().rfind(|claim| is_old(claim)).map(|claim| claim.head.size);
    claims.retain(|claim| !is_old(claim) || Some(claim.head.size) == largest);

    let recent = RecentTiles::default();
    let mut tiles = Tiles::new(log.store, start.size, &recent);
    let older = claims.partition_point(|claim| claim.head.size < start.size);
    for claim in &mut claims[..older] {
        claim.is_valid = match tiles.consistency_proof(claim.head.size).await {
            Ok(proof) => start.extends(claim.head, &proof),
            Err(LogError::Store(error)) if !matches!(error, StoreError::Corrupt(_)) => return Err(error),
            Err(_) => false,
        };
    }
    Ok(older)
}

fn describe_head_mismatch(source: &str, head: Head, size: u64) -> String {
    if head.size > size {
        format!("{source} has the size {}, but the log has only {size} leaves", head.size)
    } else {
        format!("{source} of size {} has the root {}, which the leaves do not give", head.size, head.root)
    }
}

/// Describes the range of leaves that contains the first change. If the range is short, also lists the records that its
/// leaves refer to. A long list would not help, because it would be mostly intact records.
async fn describe_changed_range(log: LogSnapshot<'_>, leaves: Range<u64>) -> Result<String, StoreError> {
    let end = leaves.end.min(log.state.leaves);
    if end.saturating_sub(leaves.start) > u64::from(MAX_LISTED_LEAVES) {
        return Ok(format!("The first change is in {}", describe_leaf_range(&leaves)));
    }
    let page = log.reads.first_leaves_in_range(leaves.start..end, MAX_LISTED_LEAVES).await?;
    let name = |stored: &StoredLeaf| match Leaf::decode(&stored.bytes) {
        Ok(leaf) => leaf.subject.to_string(),
        Err(_) => "an unreadable leaf".to_owned(),
    };
    let names: Vec<String> = page.iter().map(name).collect();
    let names = if names.is_empty() { "nothing".to_owned() } else { names.join("; ") };
    Ok(format!("The first change is in {}, where the log has: {names}", describe_leaf_range(&leaves)))
}

fn leaf_range(subtree: &Subtree) -> Range<u64> {
    let width: u64 = 1 << (subtree.level * TILE_HEIGHT);
    let start = subtree.index.saturating_mul(width);
    start..start.saturating_add(width)
}

fn describe_leaf_range(leaves: &Range<u64>) -> String {
    match leaves.end - leaves.start {
        0 | 1 => format!("leaf {}", leaves.start),
        _ => format!("leaves {} to {}", leaves.start, leaves.end - 1),
    }
}
