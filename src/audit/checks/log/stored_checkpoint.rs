//! Checks that the stored checkpoint has not been erased, or replaced by an older one. Dealers would then stop signing,
//! and could not prove the latest hands.

use super::tree::HashedTree;
use crate::audit::context::{Findings, Inputs};
use crate::audit::data::FindingLocation;
use crate::evidence::Checkpoint;
use crate::store::StoreError;

/// Returns the size of the largest stored checkpoint that this audit or an earlier one has seen.
pub async fn check_stored_checkpoint(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    tree: Option<&HashedTree>,
) -> Result<Option<u64>, StoreError> {
    let seen = inputs.earlier.and_then(|earlier| earlier.signed_size);
    // A tree without a resume point has a finding already.
    let is_tree_intact = tree.is_some_and(|tree| tree.resume_point.is_some());
    let Some(log) = inputs.log.filter(|_| is_tree_intact) else { return Ok(seen) };

    let checkpoint = log.state.checkpoint.as_deref().and_then(|note| note.parse::<Checkpoint>().ok());
    let stored = checkpoint.map(|checkpoint| checkpoint.head().size);
    let what = match (stored, seen) {
        (Some(stored), Some(seen)) if stored < seen => {
            format!("the stored checkpoint has the size {stored}, but an earlier check saw one of size {seen}")
        }
        (None, Some(seen)) => format!("no checkpoint is stored, but an earlier check saw one of size {seen}"),
        // A standby may not have received the first checkpoint yet.
        (None, None) if !inputs.scope.checkpoints.is_empty() && inputs.last_replayed_commit().await?.is_none() => {
            "no checkpoint is stored, although the given checkpoints show that this log was signed".to_owned()
        }
        _ => return Ok(stored),
    };
    findings.add_log_finding(FindingLocation::default(), what);
    Ok(seen)
}
