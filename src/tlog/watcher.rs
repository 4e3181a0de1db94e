//! The log watcher's core check: whether a dealer's checkpoint extends the one that the watcher has saved.

use super::release_time;
use crate::evidence::{Checkpoint, Malformed, SignatureError, TreeHash, Verifier};

/// A dealer's response to a log watcher, which requests the latest checkpoint and a proof that it extends the saved
/// checkpoint.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CheckpointResponse {
    /// The dealer has a checkpoint.
    Signed {
        /// The signed note.
        note: String,
        /// The hashes of the consistency proof.
        proof: Vec<Vec<u8>>,
    },
    /// The dealer has no checkpoint.
    Unsigned,
    /// The dealer reports that its log is damaged, for this reason.
    Forked(String),
}

/// The result of checking a valid response.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Verdict {
    /// The log has grown, or this is its first checkpoint. The watcher should save the checkpoint.
    Grown(Checkpoint),
    /// The tree is the same as in the saved checkpoint.
    Unchanged(Checkpoint),
    /// There has never been a checkpoint.
    NotStarted,
}

/// A problem that the watcher found in a dealer's response.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Alarm {
    /// The note is not a valid checkpoint.
    #[error("the dealer's checkpoint cannot be read: {0}")]
    Unreadable(#[from] Malformed),
    /// The checkpoint belongs to a different log.
    #[error(
        "the origin of the log has changed: expected {expected}, but the dealer's checkpoint is of {found}{}",
        explain_new_origin(.expected, .found)
    )]
    OtherOrigin {
        /// The origin of the saved checkpoint, or the name of the key.
        expected: String,
        /// The origin of the dealer's checkpoint.
        found: String,
    },
    /// No trusted key has signed the checkpoint.
    #[error("the dealer's checkpoint has a bad signature: {0}")]
    Signature(#[from] SignatureError),
    /// Both checkpoints are signed, but the new one does not extend the saved one.
    #[error("the log has forked: its {size} entries do not begin with the {kept} entries that were signed before")]
    Fork {
        /// The size of the saved checkpoint.
        kept: u64,
        /// The size of the dealer's checkpoint.
        size: u64,
    },
    /// The dealer's checkpoint is smaller than the saved one.
    #[error("the log has shrunk: it has {size} entries, but {kept} were signed before")]
    Shrunk {
        /// The size of the saved checkpoint.
        kept: u64,
        /// The size of the dealer's checkpoint.
        size: u64,
    },
    /// The dealer no longer has a checkpoint.
    #[error("the log has lost its checkpoint: {0} entries were signed before")]
    Erased(u64),
    /// The dealer cannot produce the consistency proof.
    #[error("the dealer cannot prove that the log has only grown. It says: {0}")]
    Unproved(String),
}

/// Says what a name that a restore would choose means. Nothing has verified that name.
fn explain_new_origin(expected: &str, found: &str) -> &'static str {
    let root_names = [Some(expected), expected.rsplit_once('/').map(|(root, _)| root)];
    if root_names.into_iter().flatten().all(|root| release_time(root, found).is_none()) {
        return "";
    }
    ". Such a name claims that the house has restored its database, which can lose signed entries. Ask the house what \
     was lost, and for the new verifier key. Then watch the new log in a new folder"
}

impl Alarm {
    /// Returns whether a failover can cause this alarm temporarily. A failover preserves all signed leaves, but can
    /// lose the latest checkpoint and its hashes until a dealer next advances the log.
    pub const fn may_be_transient(&self) -> bool {
        matches!(self, Alarm::Shrunk { .. } | Alarm::Erased(_) | Alarm::Unproved(_))
    }

    /// Returns a one-word name for the kind of alarm.
    pub const fn name(&self) -> &'static str {
        match self {
            Alarm::Unreadable(_) => "unreadable",
            Alarm::OtherOrigin { .. } => "origin",
            Alarm::Signature(_) => "signature",
            Alarm::Fork { .. } => "fork",
            Alarm::Shrunk { .. } => "shrunk",
            Alarm::Erased(_) => "erased",
            Alarm::Unproved(_) => "unproved",
        }
    }
}

/// Checks a dealer's response against the newest saved checkpoint and the trusted keys.
///
/// # Errors
/// If the response does not prove that the log has only grown.
pub fn verify_checkpoint_response(
    saved: Option<&Checkpoint>,
    keys: &[Verifier],
    response: &CheckpointResponse,
) -> Result<Verdict, Alarm> {
    let (note, proof) = match (response, saved) {
        (CheckpointResponse::Signed { note, proof }, _) => (note, proof),
        (CheckpointResponse::Unsigned, None) => return Ok(Verdict::NotStarted),
        (CheckpointResponse::Unsigned, Some(saved)) => return Err(Alarm::Erased(saved.head().size)),
        (CheckpointResponse::Forked(why), _) => return Err(Alarm::Unproved(why.clone())),
    };

    let offered: Checkpoint = note.parse()?;
    check_origin(offered.origin(), saved, keys)?;
    offered.verify(keys)?;

    let Some(old) = saved.map(Checkpoint::head) else { return Ok(Verdict::Grown(offered)) };
    let new = offered.head();
    if new == old {
        return Ok(Verdict::Unchanged(offered));
    }
    if new.size < old.size {
        return Err(Alarm::Shrunk { kept: old.size, size: new.size });
    }

    // A hash of the wrong length makes the whole proof invalid.
    let parsed_proof: Option<Vec<_>> = proof.iter().map(|hash| hash.as_slice().try_into().ok().map(TreeHash)).collect();
    if parsed_proof.is_some_and(|proof| new.extends(old, &proof)) {
        Ok(Verdict::Grown(offered))
    } else {
        Err(Alarm::Fork { kept: old.size, size: new.size })
    }
}

/// Checks that `origin` is that of the saved checkpoint or, if none is saved, the name of a trusted key.
fn check_origin(origin: &str, saved: Option<&Checkpoint>, keys: &[Verifier]) -> Result<(), Alarm> {
    // If no key has this name, the alarm reports the name of the last key.
    let key = keys.iter().find(|key| key.name() == origin).or(keys.last());
    if let Some(expected) = saved.map(Checkpoint::origin).or(key.map(Verifier::name))
        && expected != origin
    {
        return Err(Alarm::OtherOrigin { expected: expected.to_owned(), found: origin.to_owned() });
    }
    Ok(())
}
