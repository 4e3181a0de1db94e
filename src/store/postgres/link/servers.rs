//! Finds the primary server, connects to it, and follows failovers.
//!
//! A single server is always used, unless its URL requires a primary. Otherwise `needs_primary` is set: each server is
//! probed regularly, and is used only while it confirms commits. A former primary cannot confirm commits, because they
//! wait for a standby that no longer follows it. A dealer that reaches only the former primary therefore stops serving
//! instead of returning stale data.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use sqlx::PgConnection;
use tokio::sync::{Notify, watch};

use super::budget::{SessionBudget, SessionPermit, WriteActivity};
use super::endpoint::Endpoint;
use super::options::Workload;
use super::primary::{ClusterState, ConfirmedServer, Primary, ServerStatus, UnusableServer};
use super::probe::Probe;
use super::status_queries;
pub(crate) use super::status_queries::confirm_commits;
use crate::store::StoreError;
use crate::store::postgres::error::Failure;
use crate::store::postgres::settings::PostgresSettings;

/// The margin that the dealer adds to the server's own timeout. The margin runs out only if the connection is
/// unresponsive.
const TIMEOUT_MARGIN: Duration = Duration::from_secs(2);

/// The time between two probes of a server.
const PROBE_INTERVAL: Duration = Duration::from_secs(1);

/// The time between probes or connection attempts while there is no primary.
const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// The shortest time between two checks for abandoned sessions.
const MIN_CHECK_INTERVAL: Duration = Duration::from_millis(5);

/// How long `monitor_single_server` keeps the probe's connection open while it is unused.
const PROBE_IDLE_TIMEOUT: Duration = Duration::from_secs(10);

const STALLED_MESSAGE: &str = "the database does not confirm commits: is its synchronous standby running?";

/// The configured database servers, and the one that is currently in use.
pub(crate) struct Servers {
    pub settings: PostgresSettings,
    endpoints: Vec<Endpoint>,
    /// The session limit of each server. The sessions of the probe and of the notification listener do not count
    /// towards it.
    budgets: Vec<Arc<SessionBudget>>,
    cluster: Mutex<ClusterState>,
    in_use: watch::Sender<Option<Primary>>,
    /// Wakes the probes when a connection to the server in use fails.
    probe_now: Notify,
    /// The error of the last attempt to connect to the server in use, if that attempt failed.
    last_connect_error: Mutex<Option<String>>,
}

/// An open connection, with its server and its session permit.
pub(crate) struct Session {
    pub conn: PgConnection,
    pub server: Primary,
    pub permit: SessionPermit,
    /// Whether [`super::options::disconnect_check_sql`] has run on this session.
    pub checks_client: bool,
}

impl Servers {
    pub fn new(settings: PostgresSettings) -> Result<Servers, StoreError> {
        let endpoints = settings.urls.iter().map(|url| Endpoint::new(&settings, url));
        let endpoints = endpoints.collect::<Result<Vec<_>, StoreError>>()?;
        if endpoints.is_empty() {
            return Err(StoreError::Unusable("no server URL is configured".to_owned()));
        }
        let budgets = endpoints.iter().map(|_| SessionBudget::new(settings.max_sessions())).collect();
        let cluster = Mutex::new(ClusterState::new(endpoints.len()));
        let (in_use, _) = watch::channel((!settings.needs_primary).then(Primary::default));
        let probe_now = Notify::new();
        let last_connect_error = Mutex::default();
        Ok(Servers { settings, endpoints, budgets, cluster, in_use, probe_now, last_connect_error })
    }

    /// Returns the timeout for the first connection. It can be longer than `acquire_timeout`, because the server may
    /// have to wake up first.
    pub fn startup_timeout(&self) -> Duration {
        self.endpoints[0].connect_timeout.unwrap_or_default().max(self.settings.acquire_timeout)
    }

    fn new_probe(&self, index: usize) -> Probe<'_> {
        Probe::new(&self.settings, &self.endpoints[index], &self.budgets[index])
    }

    /// Probes all servers once, and selects the primary. Does nothing unless `needs_primary` is set.
    pub async fn find_primary(&self) -> Result<(), StoreError> {
        if !self.settings.needs_primary {
            return Ok(());
        }
        for index in 0..self.endpoints.len() {
            let mut probe = self.new_probe(index);
            probe.connect_timeout = self.startup_timeout();
            match probe.verify_server().await {
                // A configuration error is permanent, so fail at once.
                Err(UnusableServer::Failed(error @ StoreError::Unusable(_))) => return Err(error),
                result => self.cluster.lock().servers[index] = Some(result),
            }
        }
        self.update_primary();
        let found = self.in_use.borrow().is_some();
        if found { Ok(()) } else { Err(StoreError::Unreachable(self.no_primary_message(true))) }
    }

    /// Probes a server for as long as the store is open.
    pub async fn monitor_server(self: Arc<Servers>, index: usize) {
        let mut probe = self.new_probe(index);
        let mut in_use = self.in_use.subscribe();
        if !self.settings.needs_primary {
            return self.monitor_single_server(probe).await;
        }

        loop {
            let result = probe.verify_server().await;
            self.cluster.lock().servers[index] = Some(result);
            self.update_primary();

            let interval = if in_use.borrow_and_update().is_none() { RETRY_INTERVAL } else { PROBE_INTERVAL };
            let mut pause = pin!(tokio::time::sleep(interval));
            let mut probe_requested = pin!(self.probe_now.notified());
            // Wait until the next probe is due. Meanwhile, poll the writes in progress whenever the server is stalled
            // or has abandoned sessions. Polling releases the permits of the sessions that have ended.
            loop {
                tokio::select! {
                    biased;
                    () = &mut pause => break,
                    () = &mut probe_requested => break,
                    _ = in_use.changed() => break,
                    () = self.budgets[index].wait_until_polling_is_needed() => {
                        let activity = probe.read_activity().await.ok();
                        tokio::time::sleep(poll_interval(activity)).await;
                    }
                }
            }
        }
    }

    /// Monitors the single server when `needs_primary` is false. The server is probed only while it is stalled or has
    /// abandoned commits.
    async fn monitor_single_server(&self, mut probe: Probe<'_>) {
        loop {
            while tokio::time::timeout(PROBE_IDLE_TIMEOUT, self.budgets[0].wait_until_polling_is_needed())
                .await
                .is_err()
            {
                probe.disconnect();
            }
            let activity = probe.read_activity().await;
            *self.last_connect_error.lock() = activity.as_ref().err().map(UnusableServer::reason);
            let activity = activity.ok();
            self.set_stalled(activity);
            tokio::time::sleep(poll_interval(activity)).await;
        }
    }

    /// Checks at startup whether the server is already stalled, unless `needs_primary` is set. Without this check, each
    /// new dealer would add more sessions that wait for the standby.
    pub async fn detect_stall_at_startup(&self, session: &mut Session) -> Result<(), Failure> {
        if !self.settings.needs_primary {
            let activity = status_queries::query_write_activity(&mut session.conn);
            self.set_stalled(Some(self.with_timeout(session.server, self.settings.statement_timeout, activity).await?));
        }
        Ok(())
    }

    fn set_stalled(&self, activity: Option<WriteActivity>) {
        let is_stalled = activity.is_some_and(|activity| activity.oldest_wait > self.settings.statement_timeout);
        match (self.budgets[0].set_stalled(is_stalled), is_stalled) {
            (true, true) => tracing::error!("{STALLED_MESSAGE} Commands fail until commits are confirmed again"),
            (true, false) if activity.is_some() => tracing::info!("the database confirms commits again"),
            _ => {}
        }
    }

    /// Waits briefly for a stalled server to recover, and fails if it does not. Call this before each commit, because a
    /// stalled commit would tie up a session that is needed for reads.
    pub async fn wait_until_ready_to_commit(&self) -> Result<(), Failure> {
        // This check matters only if `needs_primary` is false. Otherwise, a stalled server is taken out of use.
        let budget = &self.budgets[0];
        if !budget.is_stalled() {
            return Ok(());
        }
        let ready = tokio::time::timeout(self.settings.acquire_timeout, budget.wait_while_stalled()).await;
        ready.map_err(|_| Failure::NotExecuted(StoreError::Unreachable(STALLED_MESSAGE.to_owned())))
    }

    /// Opens a connection to the primary. Waits while there is no primary or no free permit.
    pub async fn connect(&self, workload: Workload) -> Result<Session, Failure> {
        loop {
            let server = self.wait_for_primary().await;
            let permit = tokio::select! {
                permit = self.budgets[server.index].acquire() => permit,
                // Start again if the primary changes during the wait.
                () = self.wait_while_in_use(server) => continue,
            };

            let opened = self.endpoint(server).connect(workload).await;
            *self.last_connect_error.lock() =
                opened.as_ref().err().map(|error| UnusableServer::Failed(error.clone()).reason());
            match opened {
                Ok(mut conn) => {
                    if self.has_same_start_time(server, &mut conn).await {
                        return Ok(Session { conn, server, permit, checks_client: false });
                    }
                }
                Err(StoreError::Unreachable(_)) if self.settings.needs_primary => {}
                Err(error) => return Err(Failure::NotExecuted(error)),
            }

            // The server may have restarted, or a failover may be under way, so probe again now.
            self.probe_now.notify_waiters();
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    /// Builds the error for a caller that timed out waiting for a connection. The message is the cause if one is known,
    /// and `fallback` otherwise.
    pub fn connect_timeout_error(&self, fallback: &str) -> Failure {
        let (in_use, connect_error) = (*self.in_use.borrow(), self.last_connect_error.lock().clone());
        Failure::NotExecuted(StoreError::Unreachable(match (in_use, connect_error) {
            // API clients see this error, so leave out the host names.
            (None, _) => self.no_primary_message(false),
            (_, Some(connect_error)) => connect_error,
            (Some(server), _) if self.budgets[server.index].is_stalled() => STALLED_MESSAGE.to_owned(),
            _ => fallback.to_owned(),
        }))
    }

    fn no_primary_message(&self, include_hosts: bool) -> String {
        let cluster = self.cluster.lock();
        let why = self.endpoints.iter().enumerate().filter_map(|(index, endpoint)| {
            let name = if include_hosts { format!("{}: ", endpoint.name()) } else { String::new() };
            match cluster.status(index, None)? {
                ServerStatus::Unusable(why) => Some(format!("; {name}{}", why.reason())),
                ServerStatus::RivalPrimary => Some(format!("; {name}another server also claims to be the primary")),
                _ => None,
            }
        });
        format!("no server is the primary{}", why.collect::<String>())
    }

    /// Returns whether the server has not restarted since it was probed. A server that has crashed and restarted may
    /// show commits that its standby does not have yet.
    async fn has_same_start_time(&self, server: Primary, conn: &mut PgConnection) -> bool {
        !self.settings.needs_primary || status_queries::query_server_start_time(conn).await.ok() == Some(server.start)
    }

    /// Returns the server in use, waiting until there is one.
    pub async fn wait_for_primary(&self) -> Primary {
        let mut in_use = self.in_use.subscribe();
        loop {
            let now = *in_use.borrow_and_update();
            if let Some(server) = now {
                return server;
            }
            // This cannot fail: `self` holds the sender.
            let _ = in_use.changed().await;
        }
    }

    pub fn endpoint(&self, server: Primary) -> &Endpoint {
        &self.endpoints[server.index]
    }

    pub fn is_in_use(&self, server: Primary) -> bool {
        *self.in_use.borrow() == Some(server)
    }

    /// Waits until `server` is no longer the one in use.
    pub async fn wait_while_in_use(&self, server: Primary) {
        let mut in_use = self.in_use.subscribe();
        // This cannot fail: `self` holds the sender.
        let _ = in_use.wait_for(|now| *now != Some(server)).await;
    }

    /// Runs `work` with a timeout slightly longer than the server's `limit`. Also gives up as soon as `server` is no
    /// longer the primary.
    pub async fn with_timeout<T>(
        &self,
        server: Primary,
        limit: Duration,
        work: impl Future<Output = Result<T, sqlx::Error>>,
    ) -> Result<T, Failure> {
        tokio::select! {
            biased;
            result = work => Ok(result?),
            () = self.wait_while_in_use(server) => Err(Failure::Lost("the server is no longer the primary".to_owned())),
            () = tokio::time::sleep(limit + TIMEOUT_MARGIN) => {
                Err(Failure::Lost("the database did not respond in time".to_owned()))
            }
        }
    }

    /// Returns the result of a commit. If the server sent a warning, first makes an empty commit, whose success proves
    /// that the original commit is durable.
    pub async fn confirm_commit_after_warning<T>(
        &self,
        session: &mut Session,
        committed: Result<(T, Option<String>), Failure>,
    ) -> Result<T, Failure> {
        let (result, warning) = committed?;
        if let Some(warning) = warning {
            tracing::warn!(warning, "the database sent a warning during a commit: checking that the commit is durable");
            let confirmed =
                self.with_timeout(session.server, self.settings.statement_timeout, confirm_commits(&mut session.conn));
            confirmed.await.map_err(|failure| Failure::Lost(failure.to_string()))?;
        }
        Ok(result)
    }

    /// Selects the server to use from the latest probe results, and logs any status changes.
    fn update_primary(&self) {
        let mut cluster = self.cluster.lock();
        let changed = self.in_use.send_if_modified(|in_use| {
            let next = cluster.choose_primary(*in_use);
            std::mem::replace(in_use, next) != next
        });

        let in_use = *self.in_use.borrow();
        if changed && in_use.is_none() {
            tracing::error!("the database has no primary that confirms commits: requests wait or fail");
        }

        for index in 0..self.endpoints.len() {
            let status = cluster.status(index, in_use);
            if status != cluster.logged[index] {
                self.log_status(index, status.as_ref(), cluster.servers[index].as_ref());
                cluster.logged[index] = status;
            }
        }
    }

    /// Logs the new status of a server.
    fn log_status(
        &self,
        index: usize,
        status: Option<&ServerStatus>,
        result: Option<&Result<ConfirmedServer, UnusableServer>>,
    ) {
        let server = self.endpoints[index].name();
        match status {
            Some(ServerStatus::Primary) => {
                tracing::info!(server, "this database server is the primary");
                if result.is_some_and(|result| result.as_ref().is_ok_and(|server| !server.is_synchronous)) {
                    tracing::warn!(
                        server,
                        "the primary has no synchronous standby: a failover can lose acknowledged commands"
                    );
                }
            }
            Some(ServerStatus::SecondAddress) => tracing::info!(server, "this address also leads to the primary"),
            Some(ServerStatus::FormerPrimary) => {
                tracing::error!(
                    server,
                    "this server is a former primary, and is not used: make it a standby of the new one. If it is a \
                     restored backup that is meant to serve, restart the dealers instead"
                );
            }
            Some(ServerStatus::OldCluster) => tracing::error!(
                server,
                "this server is not used: the database has moved to another cluster, so the data here may be out of \
                 date. Stop this server. To return to it instead, stop the other cluster and restart the dealers"
            ),
            Some(ServerStatus::RivalPrimary) => {
                tracing::error!(server, "this server is not used: another server also claims to be the primary");
            }
            Some(ServerStatus::Unusable(UnusableServer::Standby)) => {
                tracing::info!(server, "this database server is a standby");
            }
            Some(ServerStatus::Unusable(why)) => tracing::warn!(server, %why, "this database server cannot be used"),
            None => {}
        }
    }
}

/// Returns the delay before the next check for abandoned sessions. The delay is short while commits are fast, so that
/// the permit of a lost connection is released quickly.
fn poll_interval(activity: Option<WriteActivity>) -> Duration {
    activity.map_or(RETRY_INTERVAL, |activity| activity.oldest_write.clamp(MIN_CHECK_INTERVAL, RETRY_INTERVAL))
}
