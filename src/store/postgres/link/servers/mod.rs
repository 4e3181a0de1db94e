//! Knows which server is in use. `connect` opens sessions on it, and `beats` is the interface to the heartbeats.
//!
//! A single server is always used, unless its URL requires a primary. Otherwise `needs_primary` is set, and a server is
//! used only while it confirms commits. A former primary cannot confirm commits, because they wait for a standby that
//! no longer follows it. A dealer that reaches only the former primary therefore stops serving instead of returning
//! stale data.

mod beats;
mod connect;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

pub(crate) use connect::Deadline;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::timeout;

use super::budget::SessionBudget;
use super::condition::{Condition, Need, Observation};
use super::endpoint::Endpoint;
use super::primary::{ClusterState, Primary, ServerStatus};
use super::readers::Readers;
use super::session::{Session, decide_disposal};
use crate::store::interface::{Epoch, Link, StoreError};
use crate::store::postgres::error::Failure;
use crate::store::postgres::settings::PostgresSettings;
use crate::store::postgres::warnings::SYNCHRONOUS_REFUSAL;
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
