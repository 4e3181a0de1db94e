//! Advances the signed log by one step, called a *turn*: appends the queued leaves, hashes them, and signs the new
//! head.
//!
//! Every dealer runs turns, and there is no leader. The database assigns each leaf its index, so all dealers compute
//! the same tree. If two dealers store a head concurrently, one of them discards its result.

use super::tiles::{RecentTiles, Tiles, push_leaves, read_leaves};
use super::{Log, LogError};
use crate::evidence::{Checkpoint, Frontier, Head, SignatureError, Signer, Subtree};
use crate::store::{HeadUpdate, LogStore, StoreError, StoredLog};

/// The maximum number of leaves that one call to `Log::run_once` appends or hashes.
pub(super) const BATCH: u32 = 10_000;

/// The progress made by one call to `Log::run_once`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Progress {
    /// Everything committed before the call is hashed. It is also signed if this dealer may sign.
    Done,
    /// One batch was processed, and more leaves are waiting.
    Backlog,
    /// Another dealer stored a new head first.
    Overtaken,
    /// Another dealer is appending, or the database has failed over.
    Blocked,
}

/// The result of advancing the log by one step.
pub(super) struct StepResult {
    pub progress: Progress,
    pub signing: SigningState,
}

/// Whether the dealer may sign a log that its key has not signed before.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SigningPolicy {
    Continue,
    Start,
}

impl Log {
    pub(super) async fn advance_log(&self, policy: SigningPolicy) -> Result<StepResult, LogError> {
        let store = self.log_store();
        let mut known = self.known.lock().await;
        self.admit().await?;
        let (stored, append_progress) = append_batch_and_read_state(store).await?;
        self.room.record_leaf_count(stored.leaves);

        let signing = self.signing_state(stored.checkpoint.as_deref())?;
        let result = self.hash_and_sign(store, &stored, &signing, policy, &mut known).await;
        if let Some(guard) = self.guard.get() {
            guard.record_head(*known);
        }

        let progress = match result {
            // A failover between two reads can look like a fork, so ignore the error if the epoch has changed.
            Err(LogError::Forked(_)) if store.read_log_state().await?.epoch != stored.epoch => Progress::Blocked,
            Err(LogError::Store(StoreError::Conflict)) => Progress::Blocked,
            // Report an error from `append_queued_leaves` only after hashing, so that a dealer that cannot write still
            // picks up the heads that other dealers store.
            Ok(Progress::Done) => append_progress?,
            other => other?,
        };
        Ok(StepResult { progress, signing })
    }

    /// Verifies the signatures of the stored checkpoint, unless it is the same text as in the previous step.
    fn signing_state(&self, checkpoint: Option<&str>) -> Result<SigningState, LogError> {
        let mut last = self.last_verified.lock();
        if let Some((note, state)) = last.as_ref()
            && checkpoint == Some(note.as_str())
        {
            return Ok(state.clone());
        }
        let state = SigningState::from_checkpoint(checkpoint, &self.keys)?;
        *last = checkpoint.map(|note| (note.to_owned(), state.clone()));
        Ok(state)
    }

    /// Verifies the stored tree, hashes one batch of new leaves, and stores the new head, signed if a signature is due.
    /// `known` is the largest durable tree that this process has verified.
    async fn hash_and_sign(
        &self,
        store: &dyn LogStore,
        stored: &StoredLog,
        signing: &SigningState,
        policy: SigningPolicy,
        known: &mut Head,
    ) -> Result<Progress, LogError> {
        let starts_signing = policy == SigningPolicy::Start && *signing == SigningState::NotStarted;
        // The index of a leaf that a reader failed to prove, which must be checked again.
        let suspect_leaf = *self.suspect.lock();
        let is_up_to_date =
            *known == stored.head && stored.leaves == stored.head.size && !signing.is_signature_due(stored.head);
        if is_up_to_date && !starts_signing && suspect_leaf.is_none() && self.fork_error().is_none() {
            self.publish_head(stored.head, stored.checkpoint.as_deref());
            return Ok(Progress::Done);
        }

        let mut tree = load_and_verify_tree(store, &self.recent_tiles, stored, *known, signing, suspect_leaf).await?;
        if starts_signing {
            check_all_leaves(store, stored.head).await?;
        }
        let mut subtrees = catch_up_to_known(store, &mut tree, *known, stored.leaves).await?;

        // The tree now ends at the stored head or at `known`, whichever is larger. It has no new leaves yet, so it is
        // already durable.
        *known = tree.head();
        // Clear the suspect leaf only if this check covered it. A reader may have set it since the check began.
        self.suspect.lock().take_if(|index| Some(*index) == suspect_leaf);
        self.publish_head(stored.head, stored.checkpoint.as_deref());

        let batch_end = stored.leaves.min(tree.size() + u64::from(BATCH));
        subtrees.extend(push_leaves(store, &mut tree, batch_end).await?);
        let new_head = tree.head();
        let should_sign = starts_signing || signing.is_signature_due(new_head);
        if new_head == stored.head && !should_sign {
            return Ok(Progress::Done);
        }

        // A signature or resume token must never cover a leaf that a failover could lose. Wait until the standby has
        // everything that was read, and check that no failover happened between the reads.
        self.store.confirm(stored.epoch).await?;
        if let Some(guard) = self.guard.get() {
            guard.admit_commit(Some(stored.epoch)).await?;
        }
        *known = new_head;

        let checkpoint = if should_sign { Checkpoint::sign(new_head, &self.keys) } else { None };
        self.store_and_publish_head(store, stored, &HeadUpdate { head: new_head, checkpoint, subtrees }).await
    }

    /// Replaces the stored head and publishes the new one, unless another dealer has stored a head first.
    async fn store_and_publish_head(
        &self,
        store: &dyn LogStore,
        stored: &StoredLog,
        update: &HeadUpdate,
    ) -> Result<Progress, LogError> {
        let has_advanced = store.update_head(stored, update).await?;
        if has_advanced {
            self.publish_head(update.head, update.checkpoint.as_deref().or(stored.checkpoint.as_deref()));
        }

        if update.head.size < stored.leaves {
            return Ok(Progress::Backlog);
        }
        Ok(if has_advanced { Progress::Done } else { Progress::Overtaken })
    }
}

/// Appends one batch of queued leaves, if there are any. Returns the log's state afterwards, and the result of the
/// append. Fails only if the state cannot be read.
async fn append_batch_and_read_state(
    store: &dyn LogStore,
) -> Result<(StoredLog, Result<Progress, StoreError>), StoreError> {
    let before = store.read_log_state().await?;
    if !before.has_queued {
        return Ok((before, Ok(Progress::Done)));
    }

    let append_result = store.append_queued_leaves(BATCH).await;
    let after = store.read_log_state().await?;
    let append_progress = append_result.map(|appended| match appended {
        // Leaves are waiting but none was appended, as when another dealer is appending.
        0 if after.has_queued => Progress::Blocked,
        appended if appended == u64::from(BATCH) => Progress::Backlog,
        _ => Progress::Done,
    });
    Ok((after, append_progress))
}

// Decides whether a dealer may sign, based on the stored checkpoint and the dealer's keys.
//
// A dealer extends only a checkpoint signed by one of its own keys. Otherwise the database owner could rewrite the
// log, delete the checkpoint, and get the forgery signed.

/// How the stored checkpoint relates to a dealer's keys.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum SigningState {
    /// The dealer has no key.
    NoKey,
    /// No checkpoint has the name of the dealer's keys.
    NotStarted,
    /// The checkpoint has the name of the dealer's keys, but none of them signed it.
    OtherKey(String),
    /// At least one of the dealer's keys signed the checkpoint.
    Own {
        head: Head,
        /// Whether all of the dealer's keys signed the checkpoint.
        has_all_keys: bool,
    },
}

impl SigningState {
    pub fn from_checkpoint(checkpoint: Option<&str>, keys: &[Signer]) -> Result<SigningState, LogError> {
        let Some(origin) = keys.first().map(|key| key.verifier().name()) else { return Ok(SigningState::NoKey) };
        let checkpoint = checkpoint.and_then(|note| note.parse::<Checkpoint>().ok());
        let Some(checkpoint) = checkpoint.filter(|checkpoint| checkpoint.origin() == origin) else {
            return Ok(SigningState::NotStarted);
        };

        let mut signed = 0;
        for key in keys {
            match checkpoint.verify([key.verifier()]) {
                Ok(_) => signed += 1,
                Err(SignatureError::UnknownKey) => {}
                Err(SignatureError::Invalid) => {
                    return Err(LogError::Forked("the signature of the stored checkpoint is false".to_owned()));
                }
            }
        }

        Ok(match signed {
            0 => SigningState::OtherKey(origin.to_owned()),
            _ => SigningState::Own { head: checkpoint.head(), has_all_keys: signed == keys.len() },
        })
    }

    /// Returns whether the dealer must sign the tree `new`. After a key is added, even an unchanged tree is signed
    /// again, so that the old key can be removed while the room is idle.
    fn is_signature_due(&self, new: Head) -> bool {
        matches!(self, SigningState::Own { head, has_all_keys } if *head != new || !has_all_keys)
    }

    /// Returns the reason why a dealer that has a key cannot sign, if there is one.
    pub fn unsigned_reason(&self) -> Option<String> {
        match self {
            SigningState::NoKey | SigningState::Own { .. } => None,
            SigningState::NotStarted => Some(
                "the database has no checkpoint of this key. For a new key, run `razz-dealer tlog start`. If the key \
                 has signed before, the checkpoint was erased or replaced"
                    .to_owned(),
            ),
            SigningState::OtherKey(origin) => Some(LogError::OtherKey(origin.clone()).to_string()),
        }
    }
}

/// The endings of the error message in `lost_head_error`, which say where the expected head came from.
const SEEN: &str = "this dealer has seen";
const SIGNED: &str = "the stored checkpoint covers";
const HASHED: &str = "its head covers";

/// Loads the stored tree and checks it. The tree must extend the stored checkpoint if this dealer's key signed it. The
/// tree must also extend `known`, unless `known` is the larger of the two.
///
/// The tree's right edge is read from the store every time. With a cached edge, a new leaf that reused the index of a
/// deleted one would never be hashed. Older leaves are read only where a proof needs them, such as around the leaf at
/// index `suspect`.
pub(super) async fn load_and_verify_tree(
    store: &dyn LogStore,
    recent: &RecentTiles,
    stored: &StoredLog,
    known: Head,
    signing: &SigningState,
    suspect: Option<u64>,
) -> Result<Frontier, LogError> {
    let head = stored.head;
    if stored.leaves < head.size {
        return Err(lost_head_error(head, HASHED));
    }

    let mut tiles = Tiles::new(store, head.size, recent);
    let tree = tiles.frontier().await?;
    if tree.head() != head {
        return Err(lost_head_error(head, HASHED));
    }

    let seen = (known.size <= head.size).then_some((known, SEEN));
    let signed = if let SigningState::Own { head, .. } = signing { Some((*head, SIGNED)) } else { None };
    for (old, source) in seen.into_iter().chain(signed) {
        if !head.extends(old, &tiles.consistency_proof(old.size).await?) {
            return Err(lost_head_error(old, source));
        }
    }

    if let Some(index) = suspect.filter(|index| *index < head.size) {
        let leaf = read_leaves(store, index..index + 1).await?.concat();
        if !head.includes(index, &leaf, &tiles.inclusion_proof(index).await?) {
            return Err(LogError::Forked(format!("a leaf or a hash near leaf {index} was changed")));
        }
    }
    Ok(tree)
}

/// Extends `tree` to `known` if the stored head is behind what this process has seen, and returns the new subtrees.
/// Being behind is not a fork as long as the leaves are unchanged.
pub(super) async fn catch_up_to_known(
    store: &dyn LogStore,
    tree: &mut Frontier,
    known: Head,
    stored_leaves: u64,
) -> Result<Vec<Subtree>, LogError> {
    if known.size <= tree.size() {
        return Ok(Vec::new());
    }

    let subtrees = push_leaves(store, tree, known.size.min(stored_leaves)).await?;
    if tree.head() != known {
        return Err(lost_head_error(known, SEEN));
    }
    Ok(subtrees)
}

/// Recomputes the root and the subtree hashes from all leaves, and checks that they match the stored ones. This runs
/// before the first signature, which must not rely on stale hashes.
pub(super) async fn check_all_leaves(store: &dyn LogStore, head: Head) -> Result<(), LogError> {
    let mut tree = Frontier::default();
    let mut subtrees = push_leaves(store, &mut tree, head.size).await?;
    if tree.head() != head {
        return Err(lost_head_error(head, HASHED));
    }
    subtrees.sort_by_key(|subtree| subtree.level);
    for computed in subtrees.chunk_by(|one, next| one.level == next.level) {
        let Subtree { level, .. } = computed[0];
        if store.subtrees(level, 0..u64::MAX).await? != computed {
            return Err(LogError::Forked(format!("its hashes of level {level} are not those of its leaves")));
        }
    }
    Ok(())
}

pub(super) fn lost_head_error(old: Head, source: &str) -> LogError {
    LogError::Forked(format!("it does not have the {} leaves with the root {} that {source}", old.size, old.root))
}
