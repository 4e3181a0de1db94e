//! Sends requests to the heartbeats, and applies their results.

use std::sync::atomic::Ordering;

use tokio::sync::oneshot;
use tokio::time::timeout;

use super::{BeatRequest, READ_ONLY_MESSAGE, STALLED_MESSAGE, Servers};
use crate::store::interface::{Epoch, LinkFault, StoreError};
use crate::store::postgres::error::Failure;
use crate::store::postgres::link::condition::{Fault, Observation};
use crate::store::postgres::link::primary::{ConfirmedServer, Primary, ServerStatus, UnusableServer};
use crate::store::postgres::link::status_queries::Status;
use crate::store::postgres::warnings::SYNCHRONOUS_REFUSAL;
use crate::telemetry::{LineClass, Wait};

/// Requests to the heartbeats.
impl Servers {
    /// Waits until the server of `epoch` has confirmed a commit that began after this call.
    pub async fn confirm(&self, epoch: Epoch) -> Result<(), StoreError> {
        let confirmed_in = self.request_commit(BeatRequest::Confirm).await?;
        if confirmed_in == epoch { Ok(()) } else { Err(StoreError::Conflict) }
    }

    /// Checks that an action could be committed. Fails with `Busy` if a lock on a table or index blocks actions.
    pub async fn check_play(&self) -> Result<(), StoreError> {
        self.request_commit(BeatRequest::CheckPlay).await
    }

    /// Returns the result of a commit. If the server sent a warning, first confirms that the commit is durable.
    pub async fn confirm_commit_after_warning<T>(
        &self,
        server: Primary,
        committed: Result<(T, Option<String>), Failure>,
    ) -> Result<T, Failure> {
        let (result, warning) = committed?;
        // The standby was added during this commit, so a warning may have gone unnoticed.
        if let Some(why) = SYNCHRONOUS_REFUSAL.filter(|_| self.link.confirmations.is_synchronous(server.identity.start))
        {
            return Err(Failure::Lost(why.to_owned()));
        }
        if let Some(warning) = warning {
            tracing::warn!(warning, "the database sent a warning during a commit: checking that the commit is durable");
            // The server may have become synchronous since the last beat.
            self.link.confirmations.observe_primary(server.identity.start, true);
            self.confirm(server.identity.start).await.map_err(|error| Failure::Lost(error.to_string()))?;
        }
        Ok(result)
    }

    async fn request_commit<T>(
        &self,
        request: fn(oneshot::Sender<Result<T, StoreError>>) -> BeatRequest,
    ) -> Result<T, StoreError> {
        let _wait = Wait::Commit.begin();
        self.wait_until_ready_to_commit().await.map_err(Failure::into_read_error)?;
        let server = timeout(self.settings.acquire_timeout, self.wait_for_primary()).await;
        let server = server.map_err(|_| StoreError::Unreachable(self.no_primary_message(false)))?;

        // If the heartbeat has stopped, this drops the request, and so ends the wait below.
        let (caller, response) = oneshot::channel();
        _ = self.heartbeats[server.index].send(request(caller));

        let response = self.with_timeout(server, self.settings.statement_timeout, async { Ok(response.await) }).await;
        let response = response.map_err(|_| StoreError::OutcomeUnknown)?;
        response.map_err(|_| StoreError::Unreachable("the store is closed".to_owned()))?
    }

    pub(super) fn check_all_servers(&self) {
        for heartbeat in &self.heartbeats {
            _ = heartbeat.send(BeatRequest::Check);
        }
    }

    pub fn beats_succeed(&self) -> bool {
        self.beats_succeed.load(Ordering::Relaxed)
    }
}

/// The methods that the heartbeats call.
impl Servers {
    pub fn uses_address(&self, index: usize) -> bool {
        self.in_use().is_some_and(|server| server.index == index)
    }

    /// Publishes the link's health. `beat` is the result of the latest beat of the address `index`.
    pub fn publish_health(&self, index: usize, beat: Result<(), LinkFault>) {
        let beat = match self.in_use() {
            None => Err(LinkFault::NotResponding(self.no_primary_message(true))),
            Some(server) if server.index == index => beat,
            Some(_) => return,
        };
        self.beats_succeed.store(beat.is_ok(), Ordering::Relaxed);
        self.link.record_beat(beat.and_then(|()| self.condition(index).health()));
    }

    /// Applies a server's status. This must not wait for the beat's commit, which can be stuck for seconds.
    pub fn record_status(&self, index: usize, status: &Status) {
        let Status { identity, is_synchronous, is_read_only, activity, .. } = *status;
        self.budgets[index].release_ended_sessions(&activity);
        if let Some(pid) = status.blocked_pid
            && LineClass::Storage.admit("WAITING_FOR_LOCK", "")
        {
            let holder = format!("SELECT * FROM pg_stat_activity WHERE pid = ANY (pg_blocking_pids({pid}))");
            tracing::warn!(pid, "a statement is waiting for a database lock. To see who holds it, run: {holder}");
        }
        if !identity.is_standby() {
            self.link.confirmations.observe_primary(identity.start, is_synchronous);
        }
        if !is_read_only {
            self.link.record_writable_server();
        }

        // A single server is used whatever its state. Its system identifier is not read, so each run counts as a
        // system.
        if !self.settings.needs_primary {
            let server = ConfirmedServer { identity, system: identity.start.0, timeline: 0, is_synchronous };
            self.cluster.lock().servers[index] = Some(Ok(server));
            self.update_primary();
        }

        if self.in_use().is_none_or(|server| server.index == index) {
            self.link.record_round_trip(activity.since_query.elapsed());
        }
        if is_read_only && self.uses_address(index) {
            self.observe(index, Observation::Found(Fault::ReadOnly, READ_ONLY_MESSAGE.to_owned()));
        }
    }

    /// Stores the result of a check. [`Servers::update_primary`] applies it.
    pub fn record_check(&self, index: usize, result: Result<ConfirmedServer, UnusableServer>) {
        if self.settings.needs_primary {
            self.cluster.lock().servers[index] = Some(result);
            return;
        }

        let is_stalled = result == Err(UnusableServer::Unconfirmed);
        let has_changed = self.budgets[index].set_stalled(is_stalled);
        if has_changed && is_stalled {
            tracing::error!("{STALLED_MESSAGE} Commands and uncached reads fail until commits are confirmed again");
        } else if has_changed && result.is_ok() {
            tracing::info!("the database confirms commits again");
        }
    }

    /// Selects a server after the first check of all addresses.
    pub fn select_first_server(&self) -> Result<(), StoreError> {
        self.update_primary();
        if self.in_use().is_some() { Ok(()) } else { Err(StoreError::Unreachable(self.no_primary_message(true))) }
    }

    /// Selects the server to use from the latest checks, and logs any status changes.
    pub fn update_primary(&self) {
        let mut cluster = self.cluster.lock();
        let previous = cluster.last_identity;
        let in_use = cluster.choose_primary(self.in_use());
        let has_changed = self.in_use.send_if_modified(|old| std::mem::replace(old, in_use) != in_use);

        if previous.is_some() && previous != cluster.last_identity {
            tracing::warn!("the database has restarted or failed over, so watch streams end and must be resumed");
            self.link.interrupt_streams();
        }
        if has_changed && in_use.is_none() {
            tracing::error!("the database has no primary that confirms commits: requests wait or fail");
            self.check_all_servers();
        }

        for (index, endpoint) in self.endpoints.iter().enumerate() {
            let status = cluster.status(index, in_use);
            let is_notable = self.settings.needs_primary || status == Some(ServerStatus::OtherDatabase);
            if is_notable
                && status != cluster.logged[index]
                && let Some(status) = &status
            {
                status.log(&endpoint.name());
            }
            cluster.logged[index] = status;
        }
    }
}
