//! Knows which server is in use, and connects to it. `beats` is its interface to the heartbeats.
//!
//! A single server is always used, unless its URL requires a primary. Otherwise `needs_primary` is set, and a server is
//! used only while it confirms commits. A former primary cannot confirm commits, because they wait for a standby that
//! no longer follows it. A dealer that reaches only the former primary therefore stops serving instead of returning
//! stale data.

mod beats;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use sqlx::{Connection as _, PgConnection};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::timeout;

use super::budget::{SessionBudget, SessionPermit};
use super::endpoint::Endpoint;
use super::options::Workload;
use super::primary::{ClusterState, Primary, ServerStatus, UnusableServer};
use super::status_queries;
use crate::store::postgres::error::{Failure, connect_error};
use crate::store::postgres::settings::PostgresSettings;
use crate::store::{Epoch, Link, StoreError};

/// The margin that the dealer adds to the server's own timeout. The margin runs out only if the connection is
/// unresponsive.
const TIMEOUT_MARGIN: Duration = Duration::from_secs(2);

/// The time between beats or connection attempts while there is no primary.
pub(super) const RETRY_INTERVAL: Duration = Duration::from_millis(100);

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
    /// The error of the last attempt to connect to the server in use, if that attempt failed.
    last_connect_error: Mutex<Option<String>>,
    /// Whether play needed a connection that the server refused, and none has been opened since.
    is_locked_out: AtomicBool,
    /// Whether writes have failed or were impossible, and no trial write has succeeded since.
    needs_trial: AtomicBool,
    /// Counts the calls of `retire_pooled_sessions`.
    pub(super) generation: watch::Sender<u64>,
}

/// An open connection, with its server and its session permit.
pub(crate) struct Session {
    pub conn: PgConnection,
    pub server: Primary,
    pub permit: SessionPermit,
    /// Whether [`super::options::disconnect_check_sql`] has run on this session.
    pub checks_client: bool,
    /// The generation in which this session was opened.
    generation: u64,
}

impl Session {
    /// Extends the SQL that begins a transaction. Behind a pooler, which can send each transaction elsewhere, it then
    /// fails unless it reaches this session's server and database.
    pub fn check_identity_after(&self, begin: String, settings: &PostgresSettings) -> String {
        if !settings.pooler {
            return begin;
        }
        format!("{begin}; {}", status_queries::identity_check_sql(self.server.identity))
    }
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
            last_connect_error: Mutex::default(),
            is_locked_out: AtomicBool::default(),
            needs_trial: AtomicBool::default(),
            generation: watch::Sender::default(),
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
        // This check matters only if `needs_primary` is false. Otherwise, a stalled server is taken out of use.
        let budget = &self.budgets[0];
        if !budget.is_stalled() {
            return Ok(());
        }
        let ready = timeout(self.settings.acquire_timeout, budget.wait_until_stalled_is(false)).await;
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

            let generation = *self.generation.borrow();
            match self.open_connection(server, workload).await {
                Ok(Some(conn)) => return Ok(Session { conn, server, permit, checks_client: false, generation }),
                Ok(None) => _ = self.heartbeats[server.index].send(BeatRequest::Reconnect),
                // A failover may be under way.
                Err(StoreError::Unreachable(_)) if self.settings.needs_primary => self.check_all_servers(),
                Err(error) => return Err(Failure::NotExecuted(error)),
            }
            _ = timeout(RETRY_INTERVAL, self.wait_while_in_use(server)).await;
        }
    }

    /// Opens a connection, for a caller who holds a permit. Returns `None` if the address now leads to another server.
    /// So every read comes from the server in use, and no other server's commit can confirm it.
    async fn open_connection(&self, server: Primary, workload: Workload) -> Result<Option<PgConnection>, StoreError> {
        let open = async {
            let mut conn = self.endpoint(server.index).connect(workload).await?;
            let identity = status_queries::query_identity(&mut conn).await.map_err(|error| connect_error(&error))?;
            Ok::<_, StoreError>((identity == server.identity).then_some(conn))
        };
        let opened = open.await;

        *self.last_connect_error.lock() =
            opened.as_ref().err().map(|error| UnusableServer::Failed(error.clone()).reason());
        // A reader can use another connection, if there is one. A writer needs its own.
        let is_only_session = self.budgets[server.index].free_permits() + 1 == self.settings.max_sessions();
        if opened.is_ok() {
            self.is_locked_out.store(false, Ordering::Relaxed);
        } else if workload == Workload::Writes || is_only_session {
            self.is_locked_out.store(true, Ordering::Relaxed);
            self.request_trial();
            // This dealer's own idle sessions may be using up the server's limit.
            self.retire_pooled_sessions();
        }
        opened
    }

    /// Opens a connection and closes it again, which reveals a moved address or a server that refuses connections.
    pub(super) async fn test_new_connection(&self) -> Result<(), StoreError> {
        let test = async {
            _ = self.connect(Workload::Reads).await?.conn.close().await;
            Ok(())
        };
        let tested = timeout(self.acquire_timeout(), test).await;
        let tested = tested.unwrap_or_else(|_| Err(self.connect_timeout_error("the server does not respond")));
        tested.map_err(Failure::into_read_error)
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

    pub(super) fn no_primary_message(&self, include_hosts: bool) -> String {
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

    pub fn endpoint(&self, index: usize) -> &Endpoint {
        &self.endpoints[index]
    }

    pub(super) fn budget(&self, index: usize) -> &SessionBudget {
        &self.budgets[index]
    }

    pub(super) fn in_use(&self) -> Option<Primary> {
        *self.in_use.borrow()
    }

    pub fn is_in_use(&self, server: Primary) -> bool {
        self.in_use() == Some(server)
    }

    /// Makes the pool close its idle sessions now, and the borrowed ones when they are returned.
    fn retire_pooled_sessions(&self) {
        self.generation.send_modify(|generation| *generation += 1);
    }

    /// Whether a pooled session may be used again.
    pub fn is_current(&self, session: &Session) -> bool {
        self.is_in_use(session.server) && session.generation == *self.generation.borrow()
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
            () = tokio::time::sleep(limit + TIMEOUT_MARGIN) => {
                Err(Failure::Lost("the database did not respond in time".to_owned()))
            }
        }
    }
}
