//! Advances the signed log by one step, called a *turn*: appends the queued leaves, hashes them, and signs the new
//! head.
//!
//! Every dealer runs turns, and there is no leader. The database assigns each leaf its index, so all dealers compute
//! the same tree. If two dealers store a head concurrently, one of them discards its result.

use super::checks::{catch_up_to_known, check_all_leaves, load_and_verify_tree};
use super::signing::SigningState;
use super::tiles::push_leaves;
use super::{Log, LogError};
use crate::evidence::{Checkpoint, Head};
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
