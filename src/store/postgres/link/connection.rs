//! How to connect, the settings of a session, and the connection of a writer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use sqlx::Connection as _;
use sqlx::postgres::PgConnectOptions;

use super::PostgresSettings;
use super::error::Failure;
use super::servers::{Servers, Session};
use crate::store::StoreError;

/// The settings of each session. Every lookup is by key. Without statistics, the planner would otherwise read whole
/// tables.
const SESSION_SETTINGS: [(&str, &str); 8] = [
    ("default_transaction_isolation", "read committed"),
    // An acknowledged command survives a crash, whatever the defaults of the role are.
    ("synchronous_commit", "on"),
    // It warns of a commit that no standby has confirmed.
    ("client_min_messages", "warning"),
    ("search_path", "public"),
    ("enable_seqscan", "off"),
    ("enable_hashjoin", "off"),
    ("enable_mergejoin", "off"),
    ("jit", "off"),
];

/// If a dealer stops in the middle of a transaction, the server ends its session after this time, in milliseconds.
/// Others must not wait long for its locks.
const STALLED_MS: u16 = 1_000;

/// What a session is for. This decides how its statements are planned.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Use {
    /// Few large statements: plan them once.
    Writes,
    /// Lookups by hand: plan them for the id that is asked for, so that they use the partition of one month.
    Reads,
}

impl Use {
    const fn plan_cache_mode(self) -> &'static str {
        match self {
            Use::Writes => "force_generic_plan",
            Use::Reads => "force_custom_plan",
        }
    }
}

/// How to connect to a server. A pooler does not keep the settings of a session, so each transaction has to set them.
pub(super) fn options(settings: &PostgresSettings, url: &str, for_use: Use) -> Result<PgConnectOptions, StoreError> {
    let url = url.parse::<PgConnectOptions>();
    let url = url.map_err(|error| StoreError::Unusable(error.to_string()))?;
    let options = url.application_name("razz-dealer");
    if settings.pooler {
        return Ok(options.extra_float_digits(None).statement_cache_capacity(0));
    }
    let timeout = settings.statement_timeout.as_millis().to_string();
    let timeouts = [
        ("statement_timeout", timeout.clone()),
        ("lock_timeout", timeout),
        ("idle_in_transaction_session_timeout", STALLED_MS.to_string()),
    ];
    let plans = [("plan_cache_mode", for_use.plan_cache_mode())];
    Ok(options.options(SESSION_SETTINGS).options(timeouts).options(plans))
}

/// Begins a transaction with the settings of a session.
pub(super) fn begin(settings: &PostgresSettings) -> String {
    if !settings.pooler {
        return "BEGIN".to_owned();
    }
    let timeout = settings.statement_timeout.as_millis();
    let sql = format!(
        "BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = {timeout}; \
         SET LOCAL lock_timeout = {timeout}; SET LOCAL idle_in_transaction_session_timeout = {STALLED_MS}"
    );
    let settings = SESSION_SETTINGS.iter().skip(1).map(|(name, value)| format!("; SET LOCAL {name} = {value}"));
    std::iter::once(sql).chain(settings).collect()
}

/// The connection of a writer. It is made when it is needed, and dropped after an error.
pub(super) struct Connection {
    pub servers: Arc<Servers>,
    open: Option<Session>,
    /// How many connections all writers have lost, and how many of these this writer knows of.
    lost: Arc<AtomicU64>,
    known: u64,
}

impl Connection {
    /// A connection of one of several writers, which share the count of lost connections.
    pub const fn new(servers: Arc<Servers>, lost: Arc<AtomicU64>) -> Connection {
        Connection { servers, open: None, lost, known: 0 }
    }

    /// The open connection.
    pub async fn get(&mut self) -> Result<&mut Session, Failure> {
        let limit = self.servers.settings.acquire_timeout;
        let Ok(found) = tokio::time::timeout(limit, self.find()).await else {
            let why = "the database does not accept connections".to_owned();
            return Err(Failure::NotDone(StoreError::Unreachable(why)));
        };
        Ok(self.open.insert(found?))
    }

    /// Takes the open connection, or makes a new one.
    async fn find(&mut self) -> Result<Session, Failure> {
        let mut open = self.open.take().filter(|session| self.servers.is_in_use(session.server));
        let lost = self.lost.load(Ordering::Relaxed);
        if lost != self.known {
            // What broke another connection may have broken this one. Find out before a commit depends on it, and in
            // time for a new one.
            self.known = lost;
            let limit = self.servers.settings.acquire_timeout / 2;
            if let Some(session) = &mut open
                && !matches!(tokio::time::timeout(limit, session.open.ping()).await, Ok(Ok(())))
            {
                open = None;
            }
        }
        match open {
            Some(open) => Ok(open),
            None => self.servers.connect(Use::Writes).await,
        }
    }

    /// Drops the connection if it is broken. Call this while nothing is in progress.
    pub async fn check(&mut self) {
        let Some(session) = &mut self.open else { return };
        let alive = tokio::time::timeout(self.servers.settings.acquire_timeout, session.open.ping()).await;
        if !matches!(alive, Ok(Ok(()))) {
            tracing::warn!("an idle connection of a writer was lost");
            self.report_lost();
        }
    }

    /// Drops a broken connection, so that the other writers check theirs.
    pub fn report_lost(&mut self) {
        self.open = None;
        self.lost.fetch_add(1, Ordering::Relaxed);
    }

    /// Drops the connection, for a reason that does not concern the other writers.
    pub fn discard(&mut self) {
        self.open = None;
    }

    /// Closes the connection.
    pub async fn close(&mut self) {
        if let Some(session) = self.open.take()
            && let Err(error) = session.open.close().await
        {
            tracing::debug!(%error, "a database connection did not close cleanly");
        }
    }
}
