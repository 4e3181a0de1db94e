//! Advances the signed log by one step, called a *turn*: appends the queued leaves, hashes them, and signs the new
//! head.
//!
//! Every dealer runs turns, and there is no leader. The database assigns each leaf its index, so all dealers compute
//! the same tree. If two dealers store a head concurrently, one of them discards its result.

use super::checks::{SEEN, check_all_leaves, load_and_verify_tree, lost_head_error};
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
        let store = self.log_store()?;
        let mut known = self.known.lock().await;
        let mut stored = store.read_log_state().await?;

        let mut queue_progress = Ok(Progress::Done);
        if stored.has_queued {
            let appended = store.append_queued_leaves(BATCH).await;
            stored = store.read_log_state().await?;
            queue_progress = appended.map(|appended| match appended {
                0 if stored.has_queued => Progress::Blocked,
                appended if appended == u64::from(BATCH) => Progress::Backlog,
                _ => Progress::Done,
            });
        }

        let signing = self.signing_state(stored.checkpoint.as_deref())?;
        let progress = match self.hash_and_sign(store, &stored, &signing, policy, &mut known).await {
            // A failover between two reads can look like a fork, so ignore the error if the epoch has changed.
            Err(LogError::Forked(_)) if store.read_log_state().await?.epoch != stored.epoch => Progress::Blocked,
            Err(LogError::Store(StoreError::Conflict)) => Progress::Blocked,
            // Report an error from `append_queued_leaves` only after hashing, so that a dealer that cannot write still
            // picks up the heads that other dealers store.
            Ok(Progress::Done) => queue_progress?,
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

    async fn hash_and_sign(
        &self,
        store: &dyn LogStore,
        stored: &StoredLog,
        signing: &SigningState,
        policy: SigningPolicy,
        known: &mut Head,
    ) -> Result<Progress, LogError> {
        let starts = policy == SigningPolicy::Start && *signing == SigningState::NotStarted;
        let suspect = *self.suspect.lock();
        let is_quiet =
            *known == stored.head && stored.leaves == stored.head.size && !signing.is_signature_due(stored.head);
        if is_quiet && !starts && suspect.is_none() && self.fork_error().is_none() {
            self.publish_head(stored.head, stored.checkpoint.as_deref());
            return Ok(Progress::Done);
        }

        let mut tree = load_and_verify_tree(store, &self.recent_tiles, stored, *known, signing, suspect).await?;
        if starts {
            check_all_leaves(store, stored.head).await?;
        }

        let mut subtrees = Vec::new();
        if known.size > tree.size() {
            // The stored head is behind what this process has seen. That is not a fork as long as the leaves are
            // unchanged.
            subtrees = push_leaves(store, &mut tree, known.size.min(stored.leaves)).await?;
            if tree.head() != *known {
                return Err(lost_head_error(*known, SEEN));
            }
        }

        *known = tree.head();
        self.suspect.lock().take_if(|index| Some(*index) == suspect);
        self.publish_head(stored.head, stored.checkpoint.as_deref());

        let end = stored.leaves.min(tree.size() + u64::from(BATCH));
        subtrees.extend(push_leaves(store, &mut tree, end).await?);
        let head = tree.head();
        let signs = starts || signing.is_signature_due(head);
        if head == stored.head && !signs {
            return Ok(Progress::Done);
        }

        // A signature or resume token must never cover a leaf that a failover could lose. Wait until the standby has
        // everything that was read, and check that no failover happened between the reads.
        self.store.confirm(stored.epoch).await?;
        *known = head;

        let checkpoint = if signs { Checkpoint::sign(head, &self.keys) } else { None };
        let advance = HeadUpdate { head, checkpoint, subtrees };
        let has_advanced = store.update_head(stored, &advance).await?;
        if has_advanced {
            self.publish_head(head, advance.checkpoint.as_deref().or(stored.checkpoint.as_deref()));
        }

        if head.size < stored.leaves {
            return Ok(Progress::Backlog);
        }
        Ok(if has_advanced { Progress::Done } else { Progress::Overtaken })
    }
}
