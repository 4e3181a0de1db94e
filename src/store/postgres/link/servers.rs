//! Knows which server is in use, opens sessions on it, and passes requests to the heartbeats.
//!
//! A single server is always used, unless its URL requires a primary. Otherwise `needs_primary` is set, and a server is
//! used only while it confirms commits. A former primary cannot confirm commits, because they wait for a standby that
//! no longer follows it. A dealer that reaches only the former primary therefore stops serving instead of returning
//! stale data.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use sqlx::AssertSqlSafe;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{sleep, timeout};

use super::budget::SessionBudget;
use super::condition::{Condition, Need, Observation};
use super::endpoint::Endpoint;
use super::primary::{ClusterState, Primary, ServerStatus};
use super::readers::Readers;
use super::session::{Session, decide_disposal};
use crate::store::interface::{Epoch, Link, LinkFault, StoreError};
use crate::store::postgres::error::{ConnectError, ConnectErrorKind, Failure};
use crate::store::postgres::link::budget::SessionPermit;
use crate::store::postgres::link::condition::Fault;
use crate::store::postgres::link::options::Workload;
use crate::store::postgres::link::primary::{ConfirmedServer, UnusableServer};
use crate::store::postgres::link::status_queries;
use crate::store::postgres::link::status_queries::Status;
use crate::store::postgres::settings::PostgresSettings;
use crate::store::postgres::warnings::SYNCHRONOUS_REFUSAL;
use crate::telemetry::{LineClass, Wait};
use crate::world::Stopwatch;

/// The margin that the dealer adds to the server's own timeout. The margin runs out only if the connection is
/// unresponsive.
const TIMEOUT_MARGIN: Duration = Duration::from_secs(2);

/// The time between beats or connection attempts while there is no primary.
pub(super) const RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// After this many failed statements, a session is replaced if a login succeeds and the session then fails again.
const MAX_SESSION_FAILURES: u8 = 2;

/// How long a successful login shows that another one would work too.
const RECENT_LOGIN: Duration = Duration::from_secs(2);

pub(super) const READ_ONLY_MESSAGE: &str = "the server or this dealer's role is read-only";

const STALLED_MESSAGE: &str = "the database does not confirm commits: is its synchronous standby running?";

/// Asks a heartbeat to beat now.
pub(super) enum BeatRequest {
    /// Check the server, because a statement or a connection has failed.
    Check,
    /// Check the server on a new connection, because the address leads elsewhere now.
    Reconnect,
    /// Make an empty commit, and respond with the epoch of the server that confirmed it.
    Confirm(oneshot::Sender<Result<Epoch, StoreError>>),
    /// Check that an action could be committed.
    CheckPlay(oneshot::Sender<Result<(), StoreError>>),
}

/// The configured database servers, and the one that is currently in use.
pub(crate) struct Servers {
    pub settings: PostgresSettings,
    pub link: Link,
    endpoints: Vec<Endpoint>,
    /// The session limit of each server. The sessions of the heartbeat and of the notification listener do not count
    /// towards it.
    budgets: Vec<Arc<SessionBudget>>,
    heartbeats: Vec<mpsc::UnboundedSender<BeatRequest>>,
    cluster: Mutex<ClusterState>,
    in_use: watch::Sender<Option<Primary>>,
    /// The error of the last attempt to connect to the server in use, if it failed.
    connect_error: Mutex<Option<String>>,
    /// The time since the newest session was opened. A failed attempt must not reset this, because that session may
    /// lead to a restored database that nobody has checked yet.
    since_login: Mutex<Stopwatch>,
    /// The condition of each address.
    conditions: Vec<Mutex<Condition>>,
    /// Whether the latest beat found that the server in use accepts writes.
    beats_succeed: AtomicBool,
    pub(super) readers: Readers,
    /// Counts the calls of `replace_sessions`.
    generation: AtomicU64,
}

impl Servers {
    /// Returns the servers, and the queue of requests for the heartbeat of each.
    pub(super) fn new(
        settings: PostgresSettings,
    ) -> Result<(Servers, Vec<mpsc::UnboundedReceiver<BeatRequest>>), StoreError> {
        let endpoints = settings.urls.iter().map(|url| Endpoint::new(&settings, url));
        let mut endpoints = endpoints.collect::<Result<Vec<_>, StoreError>>()?;
        if endpoints.is_empty() {
            return Err(StoreError::Unusable("no server URL is configured".to_owned()));
        }
        if !settings.needs_primary {
            endpoints.truncate(1);
        }

        let (heartbeats, queues) = endpoints.iter().map(|_| mpsc::unbounded_channel()).unzip();
        let servers = Servers {
            link: Link::default(),
            budgets: endpoints.iter().map(|_| SessionBudget::new(settings.max_sessions())).collect(),
            heartbeats,
            cluster: Mutex::new(ClusterState::new(endpoints.len())),
            in_use: watch::Sender::new(None),
            connect_error: Mutex::default(),
            since_login: Mutex::new(Stopwatch::start()),
            conditions: endpoints.iter().map(|_| Mutex::default()).collect(),
            beats_succeed: AtomicBool::default(),
            readers: Readers::default(),
            generation: AtomicU64::default(),
            endpoints,
            settings,
        };
        Ok((servers, queues))
    }

    /// Returns the timeout for the first connection. It can be longer than `acquire_timeout`, because the server may
    /// have to wake up first.
    pub fn startup_timeout(&self) -> Duration {
        self.endpoints[0].connect_timeout.unwrap_or_default().max(self.acquire_timeout())
    }

    /// Returns how long a caller waits for a connection. It includes the round trip that checks the server's identity.
    pub fn acquire_timeout(&self) -> Duration {
        self.settings.acquire_timeout + self.link.round_trip()
    }

    /// Waits briefly for a stalled server to recover, and fails if it does not. Call this before each commit, because a
    /// stalled commit would tie up a session that is needed for reads.
    pub async fn wait_until_ready_to_commit(&self) -> Result<(), Failure> {
        if let Some(why) = SYNCHRONOUS_REFUSAL.filter(|_| self.has_synchronous_standby()) {
            return Err(Failure::NotExecuted(StoreError::Unusable(why.to_owned())));
        }

        // This check matters only if `needs_primary` is false. Otherwise, a stalled server is taken out of use.
        let budget = &self.budgets[0];
        if !budget.is_stalled() {
            return Ok(());
        }
        let ready = timeout(self.settings.acquire_timeout, budget.wait_until_stalled_is(false)).await;
        ready.map_err(|_| Failure::NotExecuted(StoreError::Unreachable(STALLED_MESSAGE.to_owned())))
    }

    fn has_synchronous_standby(&self) -> bool {
        let primary = self.in_use().filter(|server| !server.identity.is_standby());
        primary.is_some_and(|server| self.link.confirmations.is_synchronous(server.identity.start))
    }

    fn no_primary_message(&self, include_hosts: bool) -> String {
        let cluster = self.cluster.lock();
        let why = self.endpoints.iter().enumerate().filter_map(|(index, endpoint)| {
            let name = if include_hosts { format!("{}: ", endpoint.name()) } else { String::new() };
            match cluster.status(index, None)? {
                ServerStatus::Unusable(why) => Some(format!("; {name}{}", why.reason())),
                ServerStatus::RivalPrimary => Some(format!("; {name}another server also claims to be the primary")),
                ServerStatus::OtherDatabase => {
                    Some(format!("; {name}the address leads to a different database, so check the poolers"))
                }
                _ => None,
            }
        });
        format!("no server is the primary{}", why.collect::<String>())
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

    /// Returns the hosts and ports of all servers, and the name of the database. Their order in the URL has no effect.
    pub fn address(&self) -> String {
        let mut hosts: Vec<String> = self.endpoints.iter().map(Endpoint::name).collect();
        hosts.sort();
        format!("{}/{}", hosts.join(","), self.endpoints[0].database())
    }

    pub fn endpoint(&self, index: usize) -> &Endpoint {
        &self.endpoints[index]
    }

    pub(super) fn budget(&self, index: usize) -> &SessionBudget {
        &self.budgets[index]
    }

    pub fn in_use(&self) -> Option<Primary> {
        *self.in_use.borrow()
    }

    pub fn is_in_use(&self, server: Primary) -> bool {
        self.in_use() == Some(server)
    }

    pub(super) fn condition(&self, index: usize) -> Condition {
        self.conditions[index].lock().clone()
    }

    /// Updates the condition of an address.
    pub(super) fn observe(&self, index: usize, observation: Observation) {
        let mut condition = self.conditions[index].lock();
        let was_failing = condition.fault().is_some();
        *condition = std::mem::take(&mut *condition).after(observation);

        // The heartbeat publishes the health, so let it do that now.
        if condition.fault().is_some() != was_failing {
            _ = self.heartbeats[index].send(BeatRequest::Check);
        }
    }

    /// Requests a trial of the server in use, because a statement has failed.
    pub fn request_trial(&self, need: Need) {
        if let Some(server) = self.in_use() {
            self.observe(server.index, Observation::Failed(need));
        }
    }

    /// Closes the idle readers now, and the other sessions when they are next returned or needed.
    pub(super) fn replace_sessions(&self) {
        self.generation.fetch_add(1, Ordering::Relaxed);
        self.readers.close_idle();
    }

    /// Applies [`decide_disposal`], and returns whether the session may be used again. While no server is in use, none
    /// counts as the wrong one, because the same server may return.
    pub async fn keeps(&self, session: &mut Session, failure: Option<&Failure>) -> bool {
        let mut is_replaced = self.in_use().is_some_and(|server| server != session.server)
            || session.generation != self.generation.load(Ordering::Relaxed);

        // The fault may be in this session alone, for example in a setting that its role had at the login.
        if failure.is_some_and(Failure::may_be_outage) {
            let since_failure = session.since_failure.elapsed().min(RECENT_LOGIN);
            is_replaced |= session.failures >= MAX_SESSION_FAILURES
                && self.connect_error().is_none()
                && self.has_connected_within(since_failure);
            session.failures = session.failures.saturating_add(1);
            session.since_failure = Stopwatch::start();
        }
        decide_disposal(failure, is_replaced).keeps(&mut session.conn, self.settings.acquire_timeout).await
    }

    /// Waits until a single server is stalled.
    pub async fn wait_for_stall(&self) {
        self.budgets[0].wait_until_stalled_is(true).await;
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
            () = tokio::time::sleep(limit + TIMEOUT_MARGIN) => Err(Failure::silent()),
        }
    }
}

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

    fn check_all_servers(&self) {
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

/// How long the server gets to end a closed session, before its place is requested again.
const TIME_TO_END_SESSION: Duration = Duration::from_millis(50);

/// The time that a caller has for getting a connection.
#[derive(Clone, Copy)]
pub(crate) struct Deadline {
    since: Stopwatch,
    limit: Duration,
}

impl Deadline {
    pub fn after(limit: Duration) -> Deadline {
        Deadline { since: Stopwatch::start(), limit }
    }

    pub fn remaining(self) -> Duration {
        self.limit.saturating_sub(self.since.elapsed())
    }

    pub fn has_passed(self) -> bool {
        self.remaining().is_zero()
    }
}

/// Where a new connection leads.
enum Opened {
    ToServerInUse(Session),
    /// The address has moved. The connection is not used, so every read comes from the server in use, and no other
    /// server's commit can confirm it.
    Elsewhere,
}

impl Servers {
    /// Opens a connection to the primary. Waits while there is no primary or no free permit.
    pub fn connect(&self, workload: Workload, deadline: Deadline) -> BoxFuture<'_, Result<Session, Failure>> {
        Box::pin(async move {
            loop {
                let timed_out = || self.connect_timeout_error("timed out waiting for a free connection");
                if deadline.has_passed() {
                    return Err(timed_out());
                }
                let (server, permit) =
                    timeout(deadline.remaining(), self.wait_for_permit()).await.map_err(|_| timed_out())?;

                let opened = timeout(deadline.remaining(), self.open_session(server, permit, workload)).await;
                let error = match opened {
                    Ok(Ok(Opened::ToServerInUse(session))) => {
                        self.record_connection(server);
                        return Ok(session);
                    }
                    Ok(Ok(Opened::Elsewhere)) => {
                        _ = self.heartbeats[server.index].send(BeatRequest::Reconnect);
                        _ = timeout(RETRY_INTERVAL, self.wait_while_in_use(server)).await;
                        continue;
                    }
                    Ok(Err(error)) => error,
                    // An earlier cause says more, because this attempt may have had little time.
                    Err(_elapsed) => ConnectError::unanswered(self.connect_error().as_deref()),
                };
                *self.connect_error.lock() = Some(UnusableServer::Failed(error.error.clone()).reason());

                // A reader can use another connection, if there is one. A writer needs its own.
                let is_writer = workload == Workload::Writes;
                if is_writer && error.kind == ConnectErrorKind::Limit && self.readers.make_room() {
                    sleep(TIME_TO_END_SESSION).await;
                    continue;
                }
                if is_writer && error.kind == ConnectErrorKind::Refused && self.readers.count() > 1 {
                    if let Some(session) = self.convert_spare_reader(deadline).await {
                        return Ok(session);
                    }
                    sleep(RETRY_INTERVAL).await;
                    continue;
                }
                if is_writer {
                    self.observe(server.index, Observation::Failed(Need::Login));
                }

                let may_be_failover = self.settings.needs_primary && matches!(error.error, StoreError::Unreachable(_));
                if may_be_failover {
                    self.check_all_servers();
                }
                if !may_be_failover || (!is_writer && self.readers.count() > 0) {
                    return Err(Failure::NotExecuted(error.error));
                }
                _ = timeout(RETRY_INTERVAL.min(deadline.remaining()), self.wait_while_in_use(server)).await;
            }
        })
    }

    async fn wait_for_permit(&self) -> (Primary, SessionPermit) {
        loop {
            let server = self.wait_for_primary().await;
            tokio::select! {
                permit = self.budgets[server.index].acquire() => return (server, permit),
                // Start again if the primary changes during the wait.
                () = self.wait_while_in_use(server) => {}
            }
        }
    }

    async fn open_session(
        &self,
        server: Primary,
        permit: SessionPermit,
        workload: Workload,
    ) -> Result<Opened, ConnectError> {
        let generation = self.generation.load(Ordering::Relaxed);
        let mut conn = self.endpoint(server.index).connect(workload).await?;
        let (identity, pid) = status_queries::query_identity(&mut conn, &self.settings).await?;
        if identity != server.identity {
            return Ok(Opened::Elsewhere);
        }

        let since_failure = Stopwatch::start();
        let session = Session {
            conn,
            server,
            permit,
            pid,
            checks_client: false,
            has_known_history: false,
            generation,
            failures: 0,
            since_failure,
        };
        Ok(Opened::ToServerInUse(session))
    }

    fn record_connection(&self, server: Primary) {
        *self.since_login.lock() = Stopwatch::start();
        *self.connect_error.lock() = None;
        self.readers.allow_growth();
        self.observe(server.index, Observation::Connected);
    }

    /// Returns why the latest attempt to connect failed, or `None` if it succeeded.
    pub fn connect_error(&self) -> Option<String> {
        self.connect_error.lock().clone()
    }

    pub fn has_connected_within(&self, time: Duration) -> bool {
        self.since_login.lock().elapsed() < time
    }

    /// Turns a spare reader into a writer's session, if there is one that still works.
    async fn convert_spare_reader(&self, deadline: Deadline) -> Option<Session> {
        while let Some(mut session) = self.readers.take_spare() {
            let convert = sqlx::raw_sql(AssertSqlSafe(Workload::Writes.session_sql(&self.settings)));
            let converted = timeout(deadline.remaining(), convert.execute(&mut session.conn)).await.ok()?;
            if converted.is_ok() && self.keeps(&mut session, None).await {
                return Some(session);
            }
        }
        None
    }

    /// Builds the error for a caller that timed out waiting for a connection. The message is the cause if one is known,
    /// and `fallback` otherwise.
    pub fn connect_timeout_error(&self, fallback: &str) -> Failure {
        Failure::NotExecuted(StoreError::Unreachable(match (self.in_use(), self.connect_error()) {
            // API clients see this error, so leave out the host names.
            (None, _) => self.no_primary_message(false),
            (_, Some(connect_error)) => connect_error,
            (Some(server), _) if self.budgets[server.index].is_stalled() => STALLED_MESSAGE.to_owned(),
            _ => fallback.to_owned(),
        }))
    }

    /// Waits until there is a server in use. Until then, nobody can tell which open sessions are worth keeping.
    pub async fn require_primary(&self, deadline: Deadline) -> Result<(), Failure> {
        if self.in_use().is_none() && timeout(deadline.remaining(), self.wait_for_primary()).await.is_err() {
            return Err(Failure::NotExecuted(StoreError::Unreachable(self.no_primary_message(false))));
        }
        Ok(())
    }
}
