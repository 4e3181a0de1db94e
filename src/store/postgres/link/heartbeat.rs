//! The heartbeat of one address, which judges whether the server there responds and confirms commits.
//!
//! A beat reads the server's status once a second, on a connection of its own, and waits for no table's lock. It also
//! makes an empty commit if a caller is waiting for one, if the last one failed, or if the URL requires a primary. So
//! an idle room with a single host writes nothing. Callers who arrive during a beat share the next one.

use std::sync::Arc;
use std::time::Duration;

use sqlx::{Connection as _, PgConnection};
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};

use super::options::Workload;
use super::primary::{ConfirmedServer, Identity, UnusableServer};
use super::servers::{BeatRequest, READ_ONLY_MESSAGE, RETRY_INTERVAL, Servers};
use super::session::decide_disposal;
use super::status_queries::{self, EmptyCommit, Rights, Status};
use crate::store::interface::{LinkFault, StoreError};
use crate::store::postgres::error::{ConnectError, ConnectErrorKind, Failure, connect_error};
use crate::store::postgres::settings::PostgresSettings;
use crate::store::postgres::warnings::SYNCHRONOUS_REFUSAL;
use crate::world::{Stopwatch, World};

const INTERVAL: Duration = Duration::from_secs(1);

/// The shortest time between two checks for abandoned sessions.
const MIN_INTERVAL: Duration = Duration::from_millis(5);

/// How long the connection is kept if the store was never able to write, which is usually intended.
const READ_ONLY_CONNECTION_AGE: Duration = Duration::from_secs(5);

/// How often the role's rights are read again while one is missing.
const RIGHTS_INTERVAL: Duration = Duration::from_secs(10);

/// Runs the first beat of each address, and selects the server to use. The caller must run the heartbeats.
pub(crate) async fn find_server(settings: PostgresSettings) -> Result<(Arc<Servers>, Vec<Heartbeat>), StoreError> {
    let (servers, queues) = Servers::new(settings)?;
    let servers = Arc::new(servers);

    let mut heartbeats = Vec::new();
    for (index, requests) in queues.into_iter().enumerate() {
        let mut heartbeat = Heartbeat::new(&servers, index, requests)?;
        match heartbeat.check_server(Plan::default()).await {
            // A configuration error is permanent, so fail at once.
            Err(UnusableServer::Failed(error @ StoreError::Unusable(_))) => return Err(error),
            Err(UnusableServer::Failed(error)) if !servers.settings.needs_primary => return Err(error),
            result => heartbeat.record_check(result),
        }
        heartbeat.connect_timeout = servers.settings.acquire_timeout;
        heartbeats.push(heartbeat);
    }

    servers.select_first_server()?;
    heartbeats.iter().for_each(Heartbeat::publish_health);
    Ok((servers, heartbeats))
}

/// Opens one connection to the primary, for a migration. It has no timeouts, because a migration can take long.
pub(crate) async fn connect_to_primary(settings: &PostgresSettings) -> Result<PgConnection, StoreError> {
    // Pooler mode applies no session settings.
    let settings = PostgresSettings { pooler: true, ..settings.clone() };
    // A single server may have to wake up first, so only its URL's `connect_timeout` limits the wait.
    if !settings.needs_primary {
        let (servers, _) = Servers::new(settings)?;
        return Ok(servers.endpoint(0).connect(Workload::Writes).await?);
    }

    let (servers, mut heartbeats) = find_server(settings).await?;
    let primary = servers.wait_for_primary().await;
    let connection = heartbeats.swap_remove(primary.index).connection;
    connection.ok_or_else(no_response_error)
}

/// What a check does besides reading the status.
#[derive(Clone, Copy, Default)]
struct Plan {
    commits: bool,
    checks_locks: bool,
}

pub(crate) struct Heartbeat {
    servers: Arc<Servers>,
    index: usize,
    requests: mpsc::UnboundedReceiver<BeatRequest>,
    connection: Option<PgConnection>,
    /// The time since the last attempt to open the connection.
    since_connect: Stopwatch,
    /// The role's rights, and the time since they were read. They are read again after a failed statement.
    rights: Option<(Rights, Stopwatch)>,
    has_failed_statement: bool,
    connect_timeout: Duration,
    /// The key of the advisory lock that each empty commit takes.
    commit_key: i64,
    has_failed_commit: bool,
    /// The system identifier, and the server from which it was read.
    system: Option<(i64, Identity)>,
    /// The result of the latest check, and the time since then.
    checked: Result<Status, UnusableServer>,
    since_check: Stopwatch,
}

impl Heartbeat {
    fn new(
        servers: &Arc<Servers>,
        index: usize,
        requests: mpsc::UnboundedReceiver<BeatRequest>,
    ) -> Result<Heartbeat, StoreError> {
        let key = World::system().random().map_err(|error| StoreError::Unusable(error.to_string()))?;
        Ok(Heartbeat {
            servers: Arc::clone(servers),
            index,
            requests,
            connection: None,
            since_connect: Stopwatch::start(),
            rights: None,
            has_failed_statement: false,
            connect_timeout: servers.startup_timeout(),
            commit_key: i64::from_le_bytes(key),
            has_failed_commit: false,
            system: None,
            checked: Err(UnusableServer::Failed(no_response_error())),
            since_check: Stopwatch::start(),
        })
    }

    /// Beats for as long as the store is open.
    pub async fn run(mut self) {
        loop {
            let mut requests = Vec::new();
            let pause = self.time_until_check();
            tokio::select! {
                biased;
                _ = self.requests.recv_many(&mut requests, usize::MAX) => {}
                () = self.servers.budget(self.index).wait_for_abandoned_session() => continue,
                () = sleep(pause) => {}
            }

            self.beat(&requests).await;
            for request in requests {
                self.respond(request);
            }
            self.publish_health();
        }
    }

    fn time_until_check(&self) -> Duration {
        let budget = self.servers.budget(self.index);
        let interval = match &self.checked {
            // While commits are fast, this releases the permit of a lost connection quickly.
            Ok(status) if budget.has_abandoned_sessions() => {
                status.activity.oldest_write.clamp(MIN_INTERVAL, RETRY_INTERVAL)
            }
            _ if budget.has_abandoned_sessions() || budget.is_stalled() || self.servers.in_use().is_none() => {
                RETRY_INTERVAL
            }
            _ => INTERVAL,
        };
        interval.saturating_sub(self.since_check.elapsed())
    }

    /// Does what the requests need, and leaves the result in `checked`.
    async fn beat(&mut self, requests: &[BeatRequest]) {
        let checks_locks = requests.iter().any(|request| matches!(request, BeatRequest::CheckPlay(_)));
        let confirms = requests.iter().filter(|request| matches!(request, BeatRequest::Confirm(_))).count();
        let plan = Plan { commits: checks_locks || confirms > 0, checks_locks };

        // Between two checks, a confirmation needs only the commit.
        let is_check_due = confirms == 0 || confirms < requests.len() || self.time_until_check().is_zero();
        if !is_check_due
            && let Ok(Status { identity, .. }) = self.checked
            && self.commit(identity).await.is_ok()
        {
            return;
        }

        if requests.iter().any(|request| matches!(request, BeatRequest::Reconnect)) {
            self.close_connection().await;
        } else if self.connection.is_some() && self.since_connect.elapsed() >= self.max_connection_age() {
            self.renew_connection().await;
        }

        // The failure of one statement or connection says nothing about the server, so try again.
        let had_connection = self.connection.is_some();
        let mut result = self.check_server(plan).await;
        if had_connection && self.has_failed_statement {
            result = self.check_server(plan).await;
        }

        self.record_check(result);
        self.servers.update_primary();
    }

    /// While beats fail, the connection is replaced regularly. Only a new one shows that the address has moved, or that
    /// the role's settings have changed.
    fn max_connection_age(&self) -> Duration {
        if self.servers.beats_succeed() {
            Duration::MAX
        } else if self.servers.link.has_seen_writable_server() {
            INTERVAL
        } else {
            READ_ONLY_CONNECTION_AGE
        }
    }

    /// Answers a caller, who may have stopped waiting.
    fn respond(&self, request: BeatRequest) {
        let checked = self.checked.as_ref().map_err(UnusableServer::to_commit_error);
        match request {
            BeatRequest::Confirm(caller) => _ = caller.send(checked.map(|status| status.identity.start)),
            BeatRequest::CheckPlay(caller) => {
                _ = caller.send(match &self.checked {
                    Ok(status) if status.is_locked => Err(StoreError::Busy),
                    _ => {
                        let health = self.health().and_then(|()| self.servers.condition(self.index).health());
                        health.map_err(|fault| StoreError::Unreachable(fault.into_cause()))
                    }
                });
            }
            BeatRequest::Check | BeatRequest::Reconnect => {}
        }
    }

    async fn check_server(&mut self, plan: Plan) -> Result<Status, UnusableServer> {
        let PostgresSettings { needs_primary, statement_timeout, .. } = self.servers.settings;
        let status = self.read_status(plan.checks_locks).await.map_err(UnusableServer::Failed)?;
        self.servers.record_status(self.index, &status);

        if status.identity.is_standby() || (needs_primary && status.is_read_only) {
            return Err(UnusableServer::Standby);
        }
        if let Some(why) = SYNCHRONOUS_REFUSAL.filter(|_| status.is_synchronous) {
            return Err(UnusableServer::WarningsDisabled(why));
        }
        // Commit nothing while commits are stuck, or each new dealer would leave one more session waiting.
        if status.activity.oldest_wait > statement_timeout {
            return Err(UnusableServer::Unconfirmed);
        }
        if plan.commits || needs_primary || self.has_failed_commit {
            self.commit(status.identity).await?;
        }
        Ok(status)
    }

    async fn read_status(&mut self, checks_locks: bool) -> Result<Status, StoreError> {
        let (mut conn, rights) = self.take_or_connect().await?;
        let settings = &self.servers.settings;
        let known_system = &mut self.system;

        let read = async {
            let status = status_queries::query_status(&mut conn, settings, rights, checks_locks).await?;
            if settings.needs_primary && known_system.is_none_or(|(_, identity)| identity != status.identity) {
                *known_system = Some((status_queries::system_identifier(&mut conn).await?, status.identity));
            }
            Ok(status)
        };
        let result = timeout(self.connect_timeout, read).await.map_err(|_| no_response_error())?;
        self.finish_statement(conn, result).await
    }

    /// Checks that the server with this identity confirms a commit in time.
    async fn commit(&mut self, identity: Identity) -> Result<(), UnusableServer> {
        self.has_failed_commit = true;
        let (mut conn, rights) = self.take_or_connect().await.map_err(UnusableServer::Failed)?;

        let commit = status_queries::commit_nothing(&mut conn, &self.servers.settings, rights, self.commit_key);
        let outcome = timeout(self.servers.settings.statement_timeout, commit).await;
        let outcome = outcome.map_err(|_| UnusableServer::Unconfirmed)?;
        let outcome = self.finish_statement(conn, outcome).await.map_err(UnusableServer::Failed)?;

        match outcome {
            EmptyCommit::Confirmed(server) if server == identity => {
                self.has_failed_commit = false;
                Ok(())
            }
            EmptyCommit::Confirmed(_) => Err(UnusableServer::Interrupted("another server responded".to_owned())),
            EmptyCommit::Warned(warning) => Err(UnusableServer::Interrupted(warning)),
            EmptyCommit::Skipped => Err(UnusableServer::Unconfirmed),
        }
    }

    fn record_check(&mut self, result: Result<Status, UnusableServer>) {
        let server = result.as_ref().map_err(UnusableServer::clone).map(|status| ConfirmedServer {
            identity: status.identity,
            system: self.system.map_or(0, |(system, _)| system),
            timeline: status.timeline,
            is_synchronous: status.is_synchronous,
        });
        self.servers.record_check(self.index, server);

        self.checked = result;
        self.since_check = Stopwatch::start();
    }

    fn health(&self) -> Result<(), LinkFault> {
        match &self.checked {
            Err(UnusableServer::Failed(error @ StoreError::Unusable(_))) if self.connection.is_none() => {
                Err(LinkFault::RefusesConnections(error.to_string()))
            }
            Err(UnusableServer::Failed(error)) => Err(LinkFault::NotResponding(error.to_string())),
            Err(unusable) => Err(LinkFault::RejectsWrites(unusable.to_string())),
            Ok(status) if status.is_read_only => Err(LinkFault::RejectsWrites(READ_ONLY_MESSAGE.to_owned())),
            Ok(_) => Ok(()),
        }
    }

    fn publish_health(&self) {
        self.servers.publish_health(self.index, self.health());
    }
}

/// The heartbeat's connection.
impl Heartbeat {
    /// Takes the connection for a statement, which counts as failed until [`Heartbeat::finish_statement`] gets its
    /// result. So a connection that does not respond in time is closed.
    async fn take_or_connect(&mut self) -> Result<(PgConnection, Rights), StoreError> {
        let has_failed = std::mem::replace(&mut self.has_failed_statement, true);
        let mut conn = match self.connection.take() {
            Some(conn) => conn,
            None => self.connect().await.or_else(|refusal| self.take_spare_reader(refusal))?,
        };
        if let Some((rights, age)) = self.rights
            && !has_failed
            && (rights.are_complete() || age.elapsed() < RIGHTS_INTERVAL)
        {
            return Ok((conn, rights));
        }

        let rights = timeout(self.connect_timeout, status_queries::query_rights(&mut conn)).await;
        let rights = match rights.map_err(|_| no_response_error())? {
            Ok(rights) => rights,
            Err(error) => return self.finish_statement(conn, Err(error)).await,
        };
        // The checks at startup warn of the first rights.
        if self.rights.replace((rights, Stopwatch::start())).is_some_and(|(before, _)| before != rights) {
            rights.warn_if_missing();
        }
        Ok((conn, rights))
    }

    /// Puts the connection back if it is to be kept, and returns the statement's result.
    async fn finish_statement<T>(
        &mut self,
        mut conn: PgConnection,
        result: Result<T, sqlx::Error>,
    ) -> Result<T, StoreError> {
        let result = result.map_err(|error| (connect_error(&error), Failure::from(error)));
        let failure = result.as_ref().err().map(|(_, failure)| failure);
        self.has_failed_statement = failure.is_some();

        if decide_disposal(failure, false).keeps(&mut conn, self.connect_timeout).await {
            self.connection = Some(conn);
        }
        result.map_err(|(error, _)| error)
    }

    async fn connect(&mut self) -> Result<PgConnection, ConnectError> {
        let opened = timeout(self.connect_timeout, self.servers.endpoint(self.index).connect(Workload::Writes)).await;
        self.since_connect = Stopwatch::start();
        opened.unwrap_or_else(|_| Err(ConnectError::unanswered(None)))
    }

    /// Takes a connection from the pool, if the server is there but refuses a new one. Without a heartbeat, the dealer
    /// could use none of its other connections.
    fn take_spare_reader(&self, refusal: ConnectError) -> Result<PgConnection, StoreError> {
        if refusal.kind == ConnectErrorKind::Unanswered || !self.servers.uses_address(self.index) {
            return Err(refusal.error);
        }
        let spare = self.servers.readers.take_spare().filter(|session| self.servers.is_in_use(session.server));
        spare.map(|session| session.conn).ok_or(refusal.error)
    }

    /// Replaces the connection, but keeps it if no new one can be opened. At a limit, it must give up its place first.
    async fn renew_connection(&mut self) {
        let Some(_permit) = self.servers.budget(self.index).try_acquire() else { return self.close_connection().await };
        match self.connect().await {
            Ok(conn) => {
                self.close_connection().await;
                self.connection = Some(conn);
            }
            Err(refusal) if refusal.kind == ConnectErrorKind::Limit => self.close_connection().await,
            Err(_) => {}
        }
    }

    async fn close_connection(&mut self) {
        if let Some(old) = self.connection.take() {
            _ = timeout(RETRY_INTERVAL, old.close()).await;
        }
    }
}

fn no_response_error() -> StoreError {
    ConnectError::unanswered(None).error
}
