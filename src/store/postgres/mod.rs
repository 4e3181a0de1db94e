//! The store in a Postgres database (15 or newer) that many dealers share.
//!
//! Actions, new hands and ends of hands go through writers in batches, one statement each. All other commands have a
//! transaction of their own. Dealers connect as a member of `razz_dealer`, which can add records but not change them.
//! The schema belongs to another role, which migrates it.

mod audit_reads;
mod clock;
mod connection;
mod deck_keys;
mod error;
mod hand_lists;
mod lists;
mod migrate;
mod news;
mod pool;
mod primary;
mod read;
mod servers;
mod statements;
mod store;
mod transaction;
mod warnings;
mod writer;

use std::sync::{Arc, PoisonError, RwLock};
use std::time::Duration;

use sqlx::postgres::PgRow;
use sqlx::{AssertSqlSafe, Connection as _, FromRow};
use tokio::sync::{Mutex, mpsc};
use tokio::task::{AbortHandle, JoinHandle};

pub use migrate::{Migrated, migrate};

use crate::record::Micros;
use crate::store::batch::{QUEUE, Waiting};
use crate::store::{Commit, StoreError};
use crate::telemetry::in_current_call;
use crate::world::Stopwatch;
use clock::Clock;
use connection::{Connection, begin};
use error::Failure;
use news::News;
use pool::{Borrowed, Pool};
use read::Rows;
use servers::Servers;
use warnings::with_warning;
use writer::Kind;

/// At a locked table, the dealer may first try to change it, and must still time out the player to act.
const MAX_LOCK_TIMEOUT: Duration = Duration::from_millis(1_500);

/// How to use a database.
#[derive(Clone, PartialEq, Eq)]
pub struct PostgresSettings {
    /// A URL for each server: `postgres://role@host:port/database?sslmode=verify-full&sslrootcert=...`, as for libpq.
    pub urls: Vec<String>,
    /// Use only a server that is the primary and confirms commits, and follow a failover. Else the first one is used,
    /// whatever it is.
    pub needs_primary: bool,
    /// The most connections for reads, and for commands with a transaction of their own.
    pub connections: u32,
    /// The number of connections that write actions. New hands and ends of hands have one more each.
    pub writers: u32,
    /// How long a caller waits for a connection.
    pub acquire_timeout: Duration,
    /// How long the server may take for a statement.
    pub statement_timeout: Duration,
    /// The URL leads to a pooler such as pgbouncer, which shares connections between transactions.
    pub pooler: bool,
    /// Commands share statements. Without this, each has a transaction of its own. This shows what sharing gains.
    pub batches: bool,
}

impl PostgresSettings {
    /// How long a change to a table or a wallet waits for a lock. It is shorter than the time for a statement. So a
    /// lock that another session keeps does not look like a database that is too slow for everybody.
    fn lock_timeout(&self) -> Duration {
        MAX_LOCK_TIMEOUT.min(self.statement_timeout / 2)
    }

    /// The defaults of `serve` for this URL of a single server.
    pub fn new(url: &str) -> PostgresSettings {
        PostgresSettings::of(&[url.to_owned()], false)
    }

    /// The defaults of `serve` for these URLs.
    pub fn of(urls: &[String], needs_primary: bool) -> PostgresSettings {
        PostgresSettings {
            urls: urls.to_vec(),
            needs_primary,
            connections: 8,
            writers: 2,
            acquire_timeout: Duration::from_secs(2),
            statement_timeout: Duration::from_secs(5),
            pooler: false,
            batches: true,
        }
    }
}

impl std::fmt::Debug for PostgresSettings {
    /// Without the URL, because it may hold a password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("PostgresSettings").field("pooler", &self.pooler).finish_non_exhaustive()
    }
}

/// The queues of the writers.
struct Queues {
    acts: mpsc::Sender<Waiting>,
    deals: mpsc::Sender<Waiting>,
    ends: mpsc::Sender<Waiting>,
}

impl Drop for PostgresStore {
    fn drop(&mut self) {
        self.tasks.iter().for_each(AbortHandle::abort);
    }
}

/// A store in a Postgres database.
pub struct PostgresStore {
    pool: Arc<Pool>,
    /// `None` once the store is closed. The writers stop when they have written what is in their queues.
    queues: RwLock<Option<Queues>>,
    writers: Mutex<Vec<JoinHandle<()>>>,
    clock: Clock,
    servers: Arc<Servers>,
    news: Arc<News>,
    /// Tasks that end with the store.
    tasks: Vec<AbortHandle>,
}

impl PostgresStore {
    /// Connects to a database with the schema that this version needs. Must be called within a runtime.
    ///
    /// # Errors
    /// `NotMigrated` or `NewerFormat` if the schema is another one, `Unreachable` or `Unusable` if there is no
    /// connection. `Unusable` also if the schema is from before 0.1.0.
    pub async fn open(settings: PostgresSettings) -> Result<PostgresStore, StoreError> {
        let servers = Arc::new(Servers::new(settings)?);
        servers.find().await?;
        let (pool, settings, lost) = (Arc::new(Pool::new(Arc::clone(&servers))), &servers.settings, Arc::default());
        let mut writers = Vec::new();
        let mut start = |kind: Kind, count: u32| {
            let (queue, received) = mpsc::channel(QUEUE);
            let received = Arc::new(Mutex::new(received));
            for _ in 0..count.max(1) {
                let connection = Connection::new(Arc::clone(&servers), Arc::clone(&lost));
                writers.push(tokio::spawn(writer::run(kind, connection, Arc::clone(&received))));
            }
            queue
        };
        let (acts, deals, ends) = (start(Kind::Acts, settings.writers), start(Kind::Deals, 1), start(Kind::Ends, 1));
        let queues = RwLock::new(Some(Queues { acts, deals, ends }));
        let (clock, news) = (Clock::default(), Arc::<News>::default());
        let mut store =
            PostgresStore { pool, queues, writers: Mutex::new(writers), clock, servers, news, tasks: Vec::new() };
        store.follow_servers();
        store.check_schema().await?;
        store.read_clock().await?;
        store.exchange_news();
        Ok(store)
    }

    /// Begins to follow the servers, if only the primary will do.
    fn follow_servers(&mut self) {
        if self.servers.settings.needs_primary {
            let follow = |place| tokio::spawn(Arc::clone(&self.servers).follow(place)).abort_handle();
            self.tasks.extend((0..self.servers.settings.urls.len()).map(follow));
        }
    }

    /// Begins to exchange news with other dealers. A pooler does not pass notifications on.
    fn exchange_news(&mut self) {
        if self.servers.settings.pooler {
            return;
        }
        let connection = Connection::new(Arc::clone(&self.servers), Arc::default());
        let send = tokio::spawn(Arc::clone(&self.news).send(connection));
        let listen = tokio::spawn(Arc::clone(&self.news).listen(Arc::clone(&self.servers)));
        self.tasks.extend([send.abort_handle(), listen.abort_handle()]);
    }

    /// The queue for a command. `None` if it has a transaction of its own.
    fn queue(&self, commit: &Commit) -> Result<Option<mpsc::Sender<Waiting>>, StoreError> {
        let queues = self.queues.read().unwrap_or_else(PoisonError::into_inner);
        let queues = queues.as_ref().ok_or_else(|| StoreError::Unreachable("the store is closed".to_owned()))?;
        Ok(match commit {
            _ if !self.servers.settings.batches => None,
            Commit::Act(_) => Some(queues.acts.clone()),
            Commit::Deal(deal) if deal.end.is_none() => Some(queues.deals.clone()),
            Commit::End(_) => Some(queues.ends.clone()),
            Commit::Deal(_) | Commit::Table(_) | Commit::Transfer(_) => None,
        })
    }

    /// Sets the clock to the time of the database.
    async fn read_clock(&self) -> Result<(), StoreError> {
        let question = Stopwatch::start();
        let sql = "SELECT (extract(epoch FROM clock_timestamp()) * 1000000)::bigint";
        if let Some((now,)) = self.read(|| sqlx::query_as::<_, (i64,)>(sql)).await?.pop() {
            self.clock.set(Micros(now), question);
        }
        Ok(())
    }

    /// Reads something. If a connection turns out to be broken, this tries once more with another one.
    async fn read<T>(&self, query: impl Fn() -> Rows<T> + Send + Sync) -> Result<Vec<T>, StoreError>
    where
        T: for<'r> FromRow<'r, PgRow> + Send + Unpin + 'static,
    {
        let first = self.try_read(query()).await;
        let answer = if matches!(first, Err(Failure::Lost(_))) { self.try_read(query()).await } else { first };
        answer.map_err(Failure::of_read)
    }

    /// Reads something that may take an hour.
    async fn read_slowly<T>(&self, query: Rows<T>) -> Result<Vec<T>, StoreError>
    where
        T: for<'r> FromRow<'r, PgRow> + Send + Unpin,
    {
        // As behind a pooler, the transaction sets its own timeout.
        let settings = PostgresSettings {
            pooler: true,
            statement_timeout: Duration::from_hours(1),
            ..self.servers.settings.clone()
        };
        let borrowed = self.pool.borrow().await.map_err(Failure::of_read)?;
        read_over(borrowed, query, &self.pool, &self.servers, &settings).await.map_err(Failure::of_read)
    }

    async fn try_read<T>(&self, query: Rows<T>) -> Result<Vec<T>, Failure>
    where
        T: for<'r> FromRow<'r, PgRow> + Send + Unpin + 'static,
    {
        let borrowed = self.pool.borrow().await?;
        let (pool, servers) = (Arc::clone(&self.pool), Arc::clone(&self.servers));
        // In its own task, so that it ends even if the caller stops waiting. Otherwise its connection would be closed,
        // and a new one costs the server more than the read.
        let read = async move { read_over(borrowed, query, &pool, &servers, &servers.settings).await };
        let read = tokio::spawn(in_current_call(read)).await;
        read.unwrap_or_else(|error| Err(Failure::Lost(error.to_string())))
    }

    /// Writes something that is no record, in a transaction of its own.
    async fn write<T>(&self, query: Rows<T>) -> Result<Vec<T>, StoreError>
    where
        T: for<'r> FromRow<'r, PgRow> + Send + Unpin,
    {
        let mut borrowed = self.pool.borrow_checked().await.map_err(Failure::of_read)?;
        let (settings, session) = (&self.servers.settings, &mut borrowed.session);
        let done = with_warning(async {
            let mut transaction = session.open.begin_with(AssertSqlSafe(begin(settings))).await?;
            let rows = query.persistent(!settings.pooler).fetch_all(&mut *transaction).await?;
            transaction.commit().await?;
            Ok(rows)
        });
        let done = match self.servers.in_time(session.server, settings.statement_timeout, done).await {
            Ok(done) => self.servers.confirmed(session, done).await,
            Err(failure) => Err(failure),
        };
        self.pool.give_back(borrowed, &done);
        done.map_err(Failure::of_commit)
    }
}

/// Reads something over this connection, and gives it back.
async fn read_over<T>(
    mut borrowed: Borrowed,
    query: Rows<T>,
    pool: &Pool,
    servers: &Servers,
    settings: &PostgresSettings,
) -> Result<Vec<T>, Failure>
where
    T: for<'r> FromRow<'r, PgRow> + Send + Unpin,
{
    let session = &mut borrowed.session;
    let answer = servers.in_time(session.server, settings.statement_timeout, async {
        if !settings.pooler {
            return query.fetch_all(&mut session.open).await;
        }
        let mut transaction = session.open.begin_with(AssertSqlSafe(begin(settings))).await?;
        let answer = query.persistent(false).fetch_all(&mut *transaction).await?;
        transaction.rollback().await?;
        Ok(answer)
    });
    let answer = answer.await;
    pool.give_back(borrowed, &answer);
    answer
}
