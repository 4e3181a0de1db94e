//! Verifies the signature of the checkpoint that is stored in the database.

use crate::audit::context::{Findings, Scope};
use crate::audit::data::{FindingLocation, WarningKind, Witness};
use crate::evidence::Checkpoint;
use crate::store::StoredLog;

/// The part of a finding's text by which a state file knows that only a check with verifier keys can clear it.
pub const FALSE_SIGNATURE: &str = "the stored checkpoint has a false signature";

/// Reports a stored checkpoint with an altered signature of one of the verifier keys. Only warns if none of them has
/// signed it, because the house may have rotated its key. A dealer checks with its own keys, and logs that by itself.
pub fn check_stored_signature(findings: &mut Findings, log: &StoredLog, scope: &Scope) {
    let keys = &scope.verifier_keys;
    // The check of the tree reports a checkpoint that cannot be read.
    let stored = log.checkpoint.as_deref().and_then(|note| note.parse::<Checkpoint>().ok());
    let Some(checkpoint) = stored.filter(|_| !keys.is_empty()) else { return };

    if let Some(key) = keys.iter().find(|key| checkpoint.has_altered_signature(key)) {
        findings.add_head_finding(Witness::Database, format!("{FALSE_SIGNATURE} of the key {}", key.label()));
    } else if !scope.shares_store && checkpoint.verify(keys).is_err() {
        let what = "none of the given verifier keys has signed the stored checkpoint. If the house has rotated its \
                    key or started a new log, add the new key with --verifier-key";
        findings.warn(WarningKind::CheckpointKeyUnknown, &FindingLocation::default(), what);
    }
}
