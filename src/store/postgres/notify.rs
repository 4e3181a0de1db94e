//! Notifies other dealers of changed tables with `LISTEN` and `NOTIFY`, so that their watchers see changes promptly.
//!
//! Each notification is sent in a separate transaction. Sending it as part of the commit would serialise all commits in
//! the database. Notifications can be lost, so they are only hints about which tables to read.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use hex::FromHex;
use parking_lot::Mutex;
use sqlx::postgres::{PgConnectOptions, PgListener, PgPoolOptions};
use sqlx::{AssertSqlSafe, Row as _};
use tokio::sync::Notify;

use super::error::Failure;
use super::link::options::Workload;
use super::link::primary::Primary;
use super::link::servers::Servers;
use super::link::session::{Disposal, decide_disposal};
use crate::ledger::TableId;
use crate::world::Stopwatch;

const CHANNEL: &str = "razz_dealer";

/// The message by which a dealer announces that it has table watchers.
const WATCHING: &str = "watching";

/// The message that a dealer sends when it starts listening. Dealers with watchers reply at once.
const HELLO: &str = "hello";

/// How long to collect changed tables before sending them in one notification.
const BATCH_DELAY: Duration = Duration::from_millis(3);

/// How often a dealer announces that it has watchers. Other dealers stop sending table changes if they receive no such
/// announcement for three intervals.
const WATCHING_INTERVAL: Duration = Duration::from_secs(5);

/// How long the connection may be idle before it is checked. Without the check, a silently dropped connection would
/// never be replaced.
const IDLE_CHECK_INTERVAL: Duration = Duration::from_secs(3);

/// The listener's session settings. The timeout ends the session if the dealer stops checking the connection, because
/// Postgres keeps all notifications queued until every listener has read them. `synchronous_commit` is off because
/// notifications need not wait for a standby.
const LISTENER_SETTINGS: &str = "SET idle_session_timeout = '30s'; SET synchronous_commit = off";

/// How long to wait before reconnecting.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The maximum number of table IDs in one notification. Postgres limits the payload to 8,000 bytes.
const TABLES_PER_MESSAGE: usize = 200;

/// Buffers the changed tables that this dealer must announce, and those that other dealers have announced.
#[derive(Default)]
pub(super) struct Notifier {
    outgoing: Mutex<Outgoing>,
    to_send: Notify,
    incoming: Mutex<BTreeSet<TableId>>,
    arrived: Notify,
}

#[derive(Default)]
struct Outgoing {
    tables: BTreeSet<TableId>,
    /// The time since another dealer last announced that it has watchers.
    watching_received: Option<Stopwatch>,
    /// The time since this dealer last announced that it has watchers.
    watching_sent: Option<Stopwatch>,
    send_watching: bool,
    send_hello: bool,
    /// The time since this dealer last received its own `WATCHING` message, which proves that its listener works.
    watching_echoed: Option<Stopwatch>,
}

fn is_recent(since: Option<Stopwatch>, limit: Duration) -> bool {
    since.is_some_and(|since| since.elapsed() < limit)
}

impl Notifier {
    /// Queues a notification that the table has changed, if any other dealer has watchers.
    pub fn announce(&self, table: TableId) {
        let mut outgoing = self.outgoing.lock();
        if is_recent(outgoing.watching_received, 3 * WATCHING_INTERVAL) {
            outgoing.tables.insert(table);
            drop(outgoing);
            self.to_send.notify_one();
        }
    }

    /// Announces to the other dealers that this dealer has watchers, at most once per `WATCHING_INTERVAL`.
    pub fn announce_watchers(&self) {
        let mut outgoing = self.outgoing.lock();
        if !is_recent(outgoing.watching_sent, WATCHING_INTERVAL) {
            outgoing.watching_sent = Some(Stopwatch::start());
            outgoing.send_watching = true;
            drop(outgoing);
            self.to_send.notify_one();
        }
    }

    /// Returns whether this dealer can rely on notifications, which is the case if its own `WATCHING` message came back
    /// recently.
    pub fn is_working(&self) -> bool {
        is_recent(self.outgoing.lock().watching_echoed, WATCHING_INTERVAL + RETRY_INTERVAL)
    }

    /// Waits until other dealers announce changed tables, and returns their IDs.
    pub async fn wait_for_announced_tables(&self) -> Vec<TableId> {
        loop {
            let arrived = std::mem::take(&mut *self.incoming.lock());
            if !arrived.is_empty() {
                return arrived.into_iter().collect();
            }
            self.arrived.notified().await;
        }
    }

    /// Removes and returns the messages that are waiting to be sent.
    fn take_messages(&self) -> Vec<String> {
        let mut outgoing = self.outgoing.lock();
        let tables: Vec<TableId> = std::mem::take(&mut outgoing.tables).into_iter().collect();
        let watching = std::mem::take(&mut outgoing.send_watching).then(|| WATCHING.to_owned());
        let hello = std::mem::take(&mut outgoing.send_hello).then(|| HELLO.to_owned());
        let encode_ids = |tables: &[TableId]| tables.iter().map(|table| hex::encode(table.0)).collect();
        hello.into_iter().chain(watching).chain(tables.chunks(TABLES_PER_MESSAGE).map(encode_ids)).collect()
    }

    fn handle_notification(&self, message: &str, is_own: bool) {
        match message {
            WATCHING if is_own => self.outgoing.lock().watching_echoed = Some(Stopwatch::start()),
            _ if is_own => {}
            WATCHING => self.outgoing.lock().watching_received = Some(Stopwatch::start()),
            HELLO => {
                let mut outgoing = self.outgoing.lock();
                outgoing.send_watching |= is_recent(outgoing.watching_sent, 2 * WATCHING_INTERVAL);
                drop(outgoing);
                self.to_send.notify_one();
            }
            tables => self.queue_announced_tables(tables),
        }
    }

    fn queue_announced_tables(&self, message: &str) {
        let ids = message.as_bytes().chunks(32).filter_map(|id| FromHex::from_hex(id).ok());
        self.incoming.lock().extend(ids.map(TableId));
        self.arrived.notify_one();
    }

    /// Sends and receives notifications over one connection, until the task is aborted.
    pub async fn run(self: Arc<Notifier>, servers: Arc<Servers>) {
        loop {
            let server = servers.wait_for_primary().await;
            tokio::select! {
                biased;
                // Nothing changes during a stall. Free this session, because the heartbeat may leave one waiting.
                () = servers.wait_for_stall() => {}
                Err(error) = self.run_listener_session(&servers, server) => {
                    tracing::debug!(%error, "notification listener failed");
                }
                () = servers.wait_while_in_use(server) => {}
            }
            self.outgoing.lock().watching_echoed = None;
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    async fn run_listener_session(&self, servers: &Servers, server: Primary) -> Result<(), Failure> {
        let time_limit = servers.settings.statement_timeout;
        let opened_in_time = tokio::time::timeout(
            time_limit,
            servers.endpoint(server.index).open_connection(Workload::Reads, connect_listener),
        )
        .await;
        let opened =
            opened_in_time.map_err(|_| servers.connect_timeout_error("the database does not accept connections"))?;
        let mut listener = opened.map_err(|refusal| Failure::NotExecuted(refusal.error))?;
        let own_pid = servers.with_timeout(server, time_limit, listen(&mut listener)).await?;

        self.outgoing.lock().send_hello = true;
        loop {
            for message in self.take_messages() {
                send_on_listener(servers, server, &mut listener, Some(&message)).await?;
            }

            // Receive until there is something to send. If nothing is sent for a while, ping to check the connection.
            let wait_for_outgoing = async {
                let is_idle = tokio::time::timeout(IDLE_CHECK_INTERVAL, self.to_send.notified()).await.is_err();
                tokio::time::sleep(BATCH_DELAY).await;
                is_idle
            };
            tokio::select! {
                Err(error) = self.receive_notifications(&mut listener, own_pid) => return Err(error.into()),
                is_idle = wait_for_outgoing => if is_idle {
                    send_on_listener(servers, server, &mut listener, None).await?;
                }
            }
        }
    }

    /// Receives notifications until the connection is lost. Cancelling this future loses no message.
    async fn receive_notifications(&self, listener: &mut PgListener, own_pid: u32) -> Result<(), sqlx::Error> {
        // Use `try_recv`, because `recv` would reconnect automatically and hide that notifications were lost.
        while let Some(message) = listener.try_recv().await? {
            self.handle_notification(message.payload(), message.process_id() == own_pid);
        }
        Err(sqlx::Error::Io(std::io::ErrorKind::ConnectionAborted.into()))
    }
}

async fn connect_listener(options: PgConnectOptions) -> Result<PgListener, sqlx::Error> {
    let pool = PgPoolOptions::new().max_connections(1).max_lifetime(None).idle_timeout(None);
    let mut listener = PgListener::connect_with(&pool.connect_lazy_with(options)).await?;
    listener.eager_reconnect(false);
    Ok(listener)
}

/// Starts listening. Returns the backend's process ID, which distinguishes this dealer's notifications from others.
async fn listen(listener: &mut PgListener) -> Result<u32, sqlx::Error> {
    let sql = format!("LISTEN {CHANNEL}; {LISTENER_SETTINGS}; SELECT pg_backend_pid()");
    let rows = sqlx::raw_sql(AssertSqlSafe(sql)).fetch_all(listener).await?;
    Ok(rows.first().ok_or(sqlx::Error::RowNotFound)?.try_get::<i32, _>(0)?.unsigned_abs())
}

/// Runs [`notify_or_ping`], and fails only if the connection must be closed. A lost message is only a lost hint, and
/// the statement leaves no transaction to roll back.
async fn send_on_listener(
    servers: &Servers,
    server: Primary,
    listener: &mut PgListener,
    message: Option<&str>,
) -> Result<(), Failure> {
    match servers.with_timeout(server, servers.settings.statement_timeout, notify_or_ping(listener, message)).await {
        Err(failure) if decide_disposal(Some(&failure), false) == Disposal::Close => Err(failure),
        _ => Ok(()),
    }
}

/// Sends `message`, or just checks the connection if it is `None`. The repeated `LISTEN` has no effect, but identifies
/// the session's purpose in `pg_stat_activity`.
async fn notify_or_ping(listener: &mut PgListener, message: Option<&str>) -> Result<(), sqlx::Error> {
    // Messages contain only letters and digits, so they need no escaping.
    let notify = message.map_or_default(|message| format!("; NOTIFY {CHANNEL}, '{message}'"));
    sqlx::raw_sql(AssertSqlSafe(format!("LISTEN {CHANNEL}{notify}"))).execute(listener).await.map(drop)
}
