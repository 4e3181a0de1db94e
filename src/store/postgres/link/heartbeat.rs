//! The heartbeat of one address, which alone judges whether the server there is usable.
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
use super::servers::{BeatRequest, RETRY_INTERVAL, Servers};
use super::status_queries::{self, EmptyCommit, Rights, Status};
use crate::store::postgres::error::{Failure, connect_error};
use crate::store::postgres::settings::PostgresSettings;
use crate::store::{LinkFault, StoreError};
use crate::world::{Stopwatch, World};

const INTERVAL: Duration = Duration::from_secs(1);

/// The shortest time between two checks for abandoned sessions.
const MIN_INTERVAL: Duration = Duration::from_millis(5);

/// How long the connection is kept if the store was never able to write, which is usually intended.
const READ_ONLY_CONNECTION_AGE: Duration = Duration::from_secs(5);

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
        return servers.endpoint(0).connect(Workload::Writes).await;
    }

    let (servers, mut heartbeats) = find_server(settings).await?;
    let primary = servers.wait_for_primary().await;
    let connection = heartbeats.swap_remove(primary.index).connection;
    connection.map(|connection| connection.conn).ok_or_else(no_response_error)
}

/// What a check does besides reading the status.
#[derive(Clone, Copy, Default)]
struct Plan {
    commits: bool,
    checks_locks: bool,
}

struct Connection {
    conn: PgConnection,
    rights: Rights,
    age: Stopwatch,
}

pub(crate) struct Heartbeat {
    servers: Arc<Servers>,
    index: usize,
    requests: mpsc::UnboundedReceiver<BeatRequest>,
    /// The connection is kept only while its statements succeed.
    connection: Option<Connection>,
    connect_timeout: Duration,
    /// The key of the advisory lock that each empty commit takes.
    commit_key: i64,
    has_failed_commit: bool,
    /// The system identifier, and the server from which it was read.
    system: Option<(i64, Identity)>,
    /// The result of the latest check, and the time since then.
    checked: Result<Status, UnusableServer>,
    since_check: Stopwatch,
    /// The result of the latest trial, and the time since one was last considered.
    trial: Result<(), StoreError>,
    since_trial: Stopwatch,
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
            connect_timeout: servers.startup_timeout(),
            commit_key: i64::from_le_bytes(key),
            has_failed_commit: false,
            system: None,
            checked: Err(UnusableServer::Failed(no_response_error())),
            since_check: Stopwatch::start(),
            trial: Ok(()),
            since_trial: Stopwatch::start(),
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

            if self.since_trial.elapsed() >= INTERVAL && self.servers.uses_address(self.index) {
                self.run_trial_if_needed().await;
                self.since_trial = Stopwatch::start();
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

        let has_moved = requests.iter().any(|request| matches!(request, BeatRequest::Reconnect));
        let max_age = if has_moved { Duration::ZERO } else { self.max_connection_age() };
        if let Some(old) = self.connection.take_if(|old| old.age.elapsed() >= max_age) {
            _ = timeout(RETRY_INTERVAL, old.conn.close()).await;
        }

        // The loss of one connection says nothing about the server, so try a new one.
        let had_connection = self.connection.is_some();
        let mut result = self.check_server(plan).await;
        if had_connection && self.connection.is_none() {
            result = self.check_server(plan).await;
        }

        self.record_check(result);
        self.servers.update_primary();
    }

    /// While there is a fault, the connection is replaced regularly. Only a new one shows that the address has moved,
    /// or that the role's settings have changed.
    fn max_connection_age(&self) -> Duration {
        let link = &self.servers.link;
        if link.health().is_ok() && !self.servers.needs_trial() {
            Duration::MAX
        } else if link.has_seen_writable_server() {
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
                    _ => self.health().map_err(|fault| StoreError::Unreachable(fault.into_cause())),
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
        let mut connection = self.take_or_connect().await?;
        let Connection { conn, rights, .. } = &mut connection;
        let settings = &self.servers.settings;

        let status = self.with_timeout(status_queries::query_status(conn, settings, *rights, checks_locks)).await?;
        if settings.needs_primary && self.system.is_none_or(|(_, identity)| identity != status.identity) {
            self.system = Some((self.with_timeout(status_queries::system_identifier(conn)).await?, status.identity));
        }

        self.connection = Some(connection);
        Ok(status)
    }

    /// Checks that the server with this identity confirms a commit in time.
    async fn commit(&mut self, identity: Identity) -> Result<(), UnusableServer> {
        self.has_failed_commit = true;
        let mut connection = self.take_or_connect().await.map_err(UnusableServer::Failed)?;

        let commit = status_queries::commit_nothing(&mut connection.conn, connection.rights, self.commit_key);
        let outcome = timeout(self.servers.settings.statement_timeout, commit).await;
        let outcome = outcome.map_err(|_| UnusableServer::Unconfirmed)?;
        let outcome = outcome.map_err(|error| UnusableServer::Failed(connect_error(&error)))?;
        self.connection = Some(connection);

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

    /// Looks for the faults that an empty commit does not reveal: a server that refuses the connections which commands
    /// need, and a full disk. It does so only after a failure.
    async fn run_trial_if_needed(&mut self) {
        if !self.checked.as_ref().is_ok_and(|status| !status.is_read_only) || !self.servers.needs_trial() {
            return;
        }
        if let Err(error) = self.servers.check_not_locked_out().await {
            self.trial = Err(error);
            return;
        }
        let Some(mut connection) = self.connection.take() else { return };

        let settings = &self.servers.settings;
        let write = status_queries::run_trial_write(&mut connection.conn, settings);
        match timeout(settings.statement_timeout, write).await.map(|result| result.map_err(Failure::from)) {
            Ok(Ok(())) => {
                self.connection = Some(connection);
                self.trial = Ok(());
                self.servers.record_successful_trial();
            }
            // A lock says nothing about the link, so the last result stands.
            Ok(Err(Failure::Locked)) => {}
            Ok(Err(failure)) => self.trial = Err(failure.into_read_error()),
            Err(_elapsed) => self.trial = Err(no_response_error()),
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
            Err(UnusableServer::Failed(error)) => Err(LinkFault::NotResponding(error.to_string())),
            Err(unusable) => Err(LinkFault::RejectsWrites(unusable.to_string())),
            Ok(status) if status.is_read_only => {
                Err(LinkFault::RejectsWrites("the server or this dealer's role is read-only".to_owned()))
            }
            Ok(_) => self.trial.as_ref().copied().map_err(|error| LinkFault::RejectsWrites(error.to_string())),
        }
    }

    fn publish_health(&self) {
        let servers = &self.servers;
        match servers.in_use() {
            None => servers.link.record_beat(Err(LinkFault::NotResponding(servers.no_primary_message(true)))),
            Some(server) if server.index == self.index => servers.link.record_beat(self.health()),
            Some(_) => {}
        }
    }

    async fn take_or_connect(&mut self) -> Result<Connection, StoreError> {
        if let Some(connection) = self.connection.take() {
            return Ok(connection);
        }

        let opened = timeout(self.connect_timeout, self.servers.endpoint(self.index).connect(Workload::Writes)).await;
        let mut conn = opened.map_err(|_| no_response_error())??;
        let rights = self.with_timeout(status_queries::query_rights(&mut conn)).await?;
        Ok(Connection { conn, rights, age: Stopwatch::start() })
    }

    async fn with_timeout<T>(&self, query: impl Future<Output = Result<T, sqlx::Error>>) -> Result<T, StoreError> {
        let response = timeout(self.connect_timeout, query).await;
        response.map_err(|_| no_response_error())?.map_err(|error| connect_error(&error))
    }
}

fn no_response_error() -> StoreError {
    StoreError::Unreachable("the server does not respond".to_owned())
}
