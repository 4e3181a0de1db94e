//! The loops that call `Log::run_once`. One runs forever, one until the log has caught up, and one until the first
//! checkpoint is signed.

use std::time::Duration;

use tokio::time::sleep;

use super::turn::{Progress, SigningPolicy, SigningState, StepResult};
use super::{Log, LogError};
use crate::evidence::{Checkpoint, Head};
use crate::store::{HeadUpdate, StoreError};
use crate::world::Stopwatch;

/// The interval between calls to `Log::run_once`. A finished hand takes about this long to appear in the feed.
const TURN_INTERVAL: Duration = Duration::from_millis(250);
/// The delay after `Log::run_once` fails.
const BACKOFF: Duration = Duration::from_secs(1);
/// The retry delay while another dealer is advancing the log.
const RETRY_DELAY: Duration = Duration::from_millis(20);

impl Log {
    /// Advances the log by one step: appends, hashes and signs a batch of leaves, and updates [`Log::status`].
    ///
    /// # Errors
    /// If the store fails or the log has forked. In that case nothing is hashed, but play continues.
    pub async fn run_once(&self) -> Result<Progress, LogError> {
        Ok(self.advance_and_update_status(SigningPolicy::Continue).await?.progress)
    }

    /// Advances the log forever. Writes one log line when a problem appears and one when it is resolved. Database
    /// outages are reported elsewhere.
    pub async fn run(&self) {
        let _only_runner = self.runner.lock().await;
        let mut reported = None;
        loop {
            let result = self.advance_and_update_status(SigningPolicy::Continue).await;
            report_problem_if_changed(&result, &mut reported);
            if result.is_ok() {
                // Learn the room's ID before an outage can prevent it. After an error, the next turn tries again.
                _ = self.room_id().await;
            }

            match result {
                Ok(StepResult { progress: Progress::Backlog, .. }) => tokio::task::yield_now().await,
                Ok(_) => sleep(TURN_INTERVAL).await,
                Err(_) => sleep(BACKOFF).await,
            }
        }
    }

    /// Advances the log until everything committed so far is hashed and, if this dealer may sign, also signed.
    ///
    /// # Errors
    /// The same as for [`Log::run_once`].
    pub async fn catch_up(&self) -> Result<(), LogError> {
        loop {
            match self.run_once().await? {
                Progress::Done => return Ok(()),
                Progress::Backlog => {}
                Progress::Overtaken | Progress::Blocked => sleep(RETRY_DELAY).await,
            }
        }
    }

    /// Signs the first checkpoint under the name of this log's keys, and returns `true`. The checkpoint covers the
    /// leaves that are already hashed, plus one more batch. Later checkpoints cover the rest. Returns `false` if the
    /// keys have already signed the stored checkpoint.
    ///
    /// This signs whatever is in the database, so call it only if the keys are new or a person has requested it.
    ///
    /// # Errors
    /// `NotSigned` if there is no key, `OtherKey` if a different key has the same name, and any error of
    /// [`Log::run_once`].
    pub async fn sign_first_checkpoint(&self) -> Result<bool, LogError> {
        let mut is_new = false;
        loop {
            let StepResult { progress, signing } = self.advance_and_update_status(SigningPolicy::Start).await?;
            match signing {
                SigningState::NoKey => return Err(LogError::NotSigned),
                SigningState::OtherKey(origin) => return Err(LogError::OtherKey(origin)),
                SigningState::Own { .. } => return Ok(is_new),
                // Loop again to confirm that the checkpoint was stored.
                SigningState::NotStarted => is_new = true,
            }
            if progress == Progress::Blocked {
                sleep(RETRY_DELAY).await;
            }
        }
    }

    /// Signs the empty tree, unless a leaf or a checkpoint exists. Unlike [`Log::sign_first_checkpoint`], this is safe
    /// without a person's approval: the signature vouches for no entries, and concurrent callers cannot replace each
    /// other's checkpoint.
    pub(crate) async fn start_if_empty(&self) -> Result<(), StoreError> {
        let store = self.log_store();
        let head = Head::default();
        let stored = store.read_log_state().await?;
        if stored.is_empty() {
            let checkpoint = Checkpoint::sign(head, &self.keys);
            store.update_head(&stored, &HeadUpdate { head, checkpoint, subtrees: Vec::new() }).await?;
        }
        Ok(())
    }

    /// Discards the stored hashes and closes gaps between leaves, so that [`Log::sign_first_checkpoint`] can sign a
    /// damaged log in its current state. Requires the schema owner's privileges, and no dealer may be running.
    ///
    /// # Errors
    /// `NameTaken` if the stored checkpoint has the name of this log's keys, because two different histories must never
    /// be signed under the same name.
    pub async fn reset(&self) -> Result<(), LogError> {
        let store = self.log_store();
        match SigningState::from_checkpoint(store.read_log_state().await?.checkpoint.as_deref(), &self.keys) {
            Ok(SigningState::NotStarted) => store.reset_tree().await?,
            Ok(SigningState::NoKey) => return Err(LogError::NotSigned),
            _ => return Err(LogError::NameTaken),
        }
        *self.known.lock().await = Head::default();
        Ok(())
    }

    async fn advance_and_update_status(&self, policy: SigningPolicy) -> Result<StepResult, LogError> {
        let began = Stopwatch::start();
        let mut result = self.advance_log(policy).await;
        if let (Err(LogError::Forked(_)), Some(guard)) = (&result, self.guard.get()) {
            // If the fork is a loss, the dealer is held, and reports only that.
            result = guard.recheck().await.map_err(LogError::from).and(result);
        }

        match &result {
            Ok(StepResult { progress: Progress::Done | Progress::Overtaken, signing }) => {
                *self.hashed_at.lock() = began;
                if signing.unsigned_reason().is_none() {
                    *self.complete_at.lock() = began;
                }
            }
            Err(LogError::Forked(why)) => self.hashed.send_modify(|hashed| hashed.fork = Some(why.clone())),
            _ => {}
        }
        result
    }
}

/// A problem that prevents a dealer from hashing or signing the log.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LogProblem {
    Fork,
    Unsigned,
    Store,
}

fn report_problem_if_changed(result: &Result<StepResult, LogError>, reported: &mut Option<LogProblem>) {
    let problem = match result {
        Ok(result) => result.signing.unsigned_reason().map(|why| (LogProblem::Unsigned, why)),
        // Outages are reported elsewhere, so log only at debug level.
        Err(LogError::Store(error)) if error.is_outage() => return tracing::debug!(%error, "the log cannot advance"),
        Err(error @ LogError::Store(_)) => Some((LogProblem::Store, error.to_string())),
        Err(error) => Some((LogProblem::Fork, error.to_string())),
    };

    let kind = problem.as_ref().map(|(kind, _)| *kind);
    if std::mem::replace(reported, kind) == kind {
        return;
    }

    match problem {
        Some((LogProblem::Fork, why)) => {
            tracing::error!("this dealer has stopped adding entries to the signed log, but play continues: {why}");
        }
        Some((LogProblem::Unsigned, why)) => tracing::error!("this dealer does not sign the log: {why}"),
        Some((LogProblem::Store, why)) => tracing::warn!("this dealer cannot add new entries to the signed log: {why}"),
        None => tracing::info!("the signed log has recovered"),
    }
}
