//! Dealers tell each other which tables have moved on, so that watchers of one dealer soon see what another one does.
//!
//! Each notification is sent in a transaction of its own. Sent by the commit itself, it would make all commits of the
//! database wait for each other. Notifications can get lost: they only say where to look.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use hex::FromHex;
use parking_lot::Mutex;
use sqlx::postgres::{PgListener, PgPoolOptions};
use tokio::sync::Notify;

use super::error::Failure;
use super::link::connection::Connection;
use super::link::servers::Servers;
use crate::ledger::TableId;
use crate::world::Stopwatch;

const CHANNEL: &str = "razz_dealer";

/// The message of a dealer whose clients watch tables.
const WATCHING: &str = "watching";

/// The message of a dealer that has begun to listen. Dealers with watchers answer it at once.
const HELLO: &str = "hello";

/// How long tables are collected for one notification.
const COLLECT: Duration = Duration::from_millis(3);

/// How often a dealer says that its clients watch tables. The others are silent if they have not heard it for three
/// times as long.
const REMIND: Duration = Duration::from_secs(5);

/// How long to wait before the next attempt to connect.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// How many tables fit into a notification. The database allows 8,000 bytes.
const TABLES_PER_MESSAGE: usize = 200;

/// The tables to announce, and those that others have announced.
#[derive(Default)]
pub(super) struct Notifier {
    outgoing: Mutex<Outgoing>,
    to_send: Notify,
    incoming: Mutex<BTreeSet<TableId>>,
    arrived: Notify,
    /// The server process that sends, to tell own notifications from those of others.
    sender_pid: AtomicU32,
}

#[derive(Default)]
struct Outgoing {
    tables: BTreeSet<TableId>,
    /// Since the last message from another dealer whose clients watch tables.
    heard: Option<Stopwatch>,
    /// Since the last time that this dealer has sent such a message.
    reminded: Option<Stopwatch>,
    remind: bool,
    greet: bool,
    /// Since such a message has last come back to this dealer. That proves that its listener works.
    echoed: Option<Stopwatch>,
}

fn is_recent(since: Option<Stopwatch>, limit: Duration) -> bool {
    since.is_some_and(|since| since.elapsed() < limit)
}

impl Notifier {
    /// Sends this table to the other dealers, if their clients watch tables.
    pub fn announce(&self, table: TableId) {
        let mut outgoing = self.outgoing.lock();
        if is_recent(outgoing.heard, 3 * REMIND) {
            outgoing.tables.insert(table);
            drop(outgoing);
            self.to_send.notify_one();
        }
    }

    /// Tells the other dealers now and then that clients of this one watch tables.
    pub fn remind(&self) {
        let mut outgoing = self.outgoing.lock();
        if !is_recent(outgoing.reminded, REMIND) {
            outgoing.reminded = Some(Stopwatch::start());
            outgoing.remind = true;
            drop(outgoing);
            self.to_send.notify_one();
        }
    }

    /// Whether other dealers know of the watchers here, and their notifications arrive.
    pub fn is_working(&self) -> bool {
        is_recent(self.outgoing.lock().echoed, REMIND + RETRY_INTERVAL)
    }

    /// Waits for tables from others.
    pub async fn announced(&self) -> Vec<TableId> {
        loop {
            let arrived = std::mem::take(&mut *self.incoming.lock());
            if !arrived.is_empty() {
                return arrived.into_iter().collect();
            }
            self.arrived.notified().await;
        }
    }

    /// Takes the messages that wait to be sent.
    fn take_messages(&self) -> Vec<String> {
        let mut outgoing = self.outgoing.lock();
        let tables: Vec<TableId> = std::mem::take(&mut outgoing.tables).into_iter().collect();
        let remind = std::mem::take(&mut outgoing.remind).then(|| WATCHING.to_owned());
        let greet = std::mem::take(&mut outgoing.greet).then(|| HELLO.to_owned());
        let ids = |tables: &[TableId]| tables.iter().map(|table| hex::encode(table.0)).collect();
        greet.into_iter().chain(remind).chain(tables.chunks(TABLES_PER_MESSAGE).map(ids)).collect()
    }

    fn receive(&self, message: &str, is_own: bool) {
        match message {
            WATCHING if is_own => self.outgoing.lock().echoed = Some(Stopwatch::start()),
            _ if is_own => {}
            WATCHING => self.outgoing.lock().heard = Some(Stopwatch::start()),
            HELLO => {
                let mut outgoing = self.outgoing.lock();
                outgoing.remind |= is_recent(outgoing.reminded, 2 * REMIND);
                drop(outgoing);
                self.to_send.notify_one();
            }
            tables => self.receive_tables(tables),
        }
    }

    fn receive_tables(&self, message: &str) {
        let ids = message.as_bytes().chunks(32).filter_map(|id| FromHex::from_hex(id).ok());
        self.incoming.lock().extend(ids.map(TableId));
        self.arrived.notify_one();
    }

    /// Sends what there is to send, until the task is aborted.
    pub async fn send(self: Arc<Notifier>, mut connection: Connection) {
        loop {
            self.to_send.notified().await;
            tokio::time::sleep(COLLECT).await;
            for message in self.take_messages() {
                if self.notify(&mut connection, &message).await.is_err() {
                    connection.discard();
                    tokio::time::sleep(RETRY_INTERVAL).await;
                }
            }
        }
    }

    async fn notify(&self, connection: &mut Connection, message: &str) -> Result<(), Failure> {
        let servers = Arc::clone(&connection.servers);
        let session = connection.get().await?;
        let sql = "SELECT pg_backend_pid(), pg_notify($1, $2)::text";
        let query = sqlx::query_as::<_, (i32, String)>(sql).bind(CHANNEL).bind(message);
        let (pid, _) = servers
            .with_timeout(session.server, servers.settings.statement_timeout, query.fetch_one(&mut session.conn))
            .await?;
        self.sender_pid.store(pid.unsigned_abs(), Ordering::Relaxed);
        Ok(())
    }

    /// Receives what others send, until the task is aborted.
    pub async fn listen(self: Arc<Notifier>, servers: Arc<Servers>) {
        loop {
            let server = servers.primary().await;
            let pool = PgPoolOptions::new().max_connections(1).max_lifetime(None).idle_timeout(None);
            let pool = pool.connect_lazy_with(servers.read_options(server));
            tokio::select! {
                Err(error) = self.listen_over(&pool) => tracing::debug!(%error, "no notifications from other dealers"),
                () = servers.until_out_of_use(server) => {}
            }
            self.outgoing.lock().echoed = None;
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }

    async fn listen_over(&self, pool: &sqlx::PgPool) -> Result<(), sqlx::Error> {
        let mut listener = PgListener::connect_with(pool).await?;
        listener.listen(CHANNEL).await?;
        self.outgoing.lock().greet = true;
        self.to_send.notify_one();
        // `recv` would reconnect by itself, and hide that notifications were lost.
        while let Some(message) = listener.try_recv().await? {
            // An own message that slips through does no harm.
            self.receive(message.payload(), message.process_id() == self.sender_pid.load(Ordering::Relaxed));
        }
        Err(sqlx::Error::Io(std::io::ErrorKind::ConnectionAborted.into()))
    }
}
