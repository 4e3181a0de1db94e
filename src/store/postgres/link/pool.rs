//! The connection pool for reads, and for the few commands that need their own transaction.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use sqlx::postgres::{PgArguments, PgRow};
use sqlx::query::{Query, QueryAs};
use sqlx::{AssertSqlSafe, Connection as _, Execute as _, FromRow, Postgres};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::{sleep, timeout};

use super::options::{CLIENT_CHECK_INTERVAL, ReadMode, Workload, begin_sql, disconnect_check_sql};
use super::servers::{Servers, Session};
use crate::store::StoreError;
use crate::store::postgres::error::Failure;
use crate::store::postgres::warnings::capture_warning;
use crate::telemetry::{Wait, in_current_call};
use crate::world::Stopwatch;

/// A connection that has been idle for this long is pinged before a read, because a firewall may have dropped it
/// silently.
const PING_AFTER_IDLE: Duration = Duration::from_secs(5);

/// How long a statement waits if its kind of work is already using all the connections allowed by `PoolShares`.
const SHARE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a read that is limited by `PoolShares` keeps running after its caller stops waiting. Most reads finish in
/// this time, so their connections can be reused.
const ABANDONED_READ_GRACE: Duration = Duration::from_millis(250);

/// The times between two checks of where the address leads. See [`Pool::watch_address`].
const FAST_ADDRESS_CHECK: Duration = Duration::from_secs(5);
const SLOW_ADDRESS_CHECK: Duration = Duration::from_secs(30);

/// A query with bound parameters, whose rows are decoded as `T`.
pub(crate) type TypedQuery<T> = QueryAs<'static, Postgres, T, PgArguments>;

/// A type that a row can be decoded into.
pub(crate) trait DecodeRow: for<'r> FromRow<'r, PgRow> + Send + Unpin + 'static {}

impl<T: for<'r> FromRow<'r, PgRow> + Send + Unpin + 'static> DecodeRow for T {}

/// A query without a row type, so that the code that runs it is compiled once instead of once per type.
pub(crate) type Statement = Query<'static, Postgres, PgArguments>;

fn erase_row_type<T: DecodeRow>(mut query: TypedQuery<T>) -> Result<Statement, sqlx::Error> {
    let arguments = query.take_arguments().map_err(sqlx::Error::Encode)?;
    Ok(sqlx::query_with(query.sql(), arguments.unwrap_or_default()))
}

fn decode_rows<T: DecodeRow>(rows: Result<Vec<PgRow>, Failure>) -> Result<Vec<T>, StoreError> {
    let rows = rows.map_err(Failure::into_read_error)?;
    let mut all = Vec::with_capacity(rows.len());
    for row in rows {
        all.push(T::from_row(&row).map_err(|error| Failure::from(error).into_read_error())?);
    }
    Ok(all)
}

/// A pool of connections that are opened on demand.
///
/// The sqlx pool is not used, because it pings a connection after each use and waits indefinitely if the connection has
/// stopped responding.
#[derive(Clone)]
pub(crate) struct Pool {
    pub servers: Arc<Servers>,
    /// The idle sessions, each with the time since its last use.
    idle: Arc<Mutex<Vec<(Session, Stopwatch)>>>,
    permits: Arc<Semaphore>,
    /// The extra concurrency limits set by `Pool::new_limited_handle`. Empty for the main pool.
    limits: Vec<Arc<Semaphore>>,
}

/// A connection borrowed from the pool. The connection is closed on drop, unless it is returned with
/// `return_connection`.
pub(crate) struct PooledConnection {
    pub session: Session,
    _permit: OwnedSemaphorePermit,
}

impl Pool {
    pub fn new(servers: Arc<Servers>) -> Pool {
        let permits = Arc::new(Semaphore::new(servers.settings.connections.max(1) as usize));
        Pool { servers, idle: Arc::default(), permits, limits: Vec::new() }
    }

    /// Creates a share of this pool, which is a handle to the same connections with extra concurrency limits. Each
    /// statement needs a permit from every semaphore in `limits`. A read through this handle is cancelled soon after
    /// its caller stops waiting.
    pub fn new_limited_handle(&self, limits: Vec<Arc<Semaphore>>) -> Arc<Pool> {
        Arc::new(Pool { limits, ..self.clone() })
    }

    async fn acquire_share_permits(&self) -> Result<Vec<OwnedSemaphorePermit>, Failure> {
        let mut permits = Vec::new();
        for limit in &self.limits {
            let _wait = Wait::Queue.begin();
            let permit = timeout(SHARE_TIMEOUT, Arc::clone(limit).acquire_owned()).await;
            // The only possible error is a timeout, because the semaphore is never closed.
            permits.extend(permit.map_err(|_| Failure::NotExecuted(StoreError::Busy))?);
        }
        Ok(permits)
    }

    /// Opens the first connection.
    pub async fn open_first_connection(&self) -> Result<(), Failure> {
        let opened = timeout(self.servers.startup_timeout(), self.servers.connect(Workload::Reads)).await;
        let session = opened.map_err(|_| self.servers.connect_timeout_error("the server does not respond"))??;
        self.idle.lock().push((session, Stopwatch::start()));
        Ok(())
    }

    /// Runs a read, and retries once on another connection if the first one is broken or a standby cancelled the read.
    pub async fn read<T: DecodeRow>(
        self: &Arc<Pool>,
        query: impl Fn() -> TypedQuery<T> + Send + Sync,
    ) -> Result<Vec<T>, StoreError> {
        decode_rows(self.read_with_retry(&|| erase_row_type(query()), ReadMode::Normal).await)
    }

    /// Like [`Pool::read`], but disables sorting. Use it for a page that an index returns in the right order.
    pub async fn read_in_index_order<T: DecodeRow>(
        self: &Arc<Pool>,
        query: impl Fn() -> TypedQuery<T> + Send + Sync,
    ) -> Result<Vec<T>, StoreError> {
        decode_rows(self.read_with_retry(&|| erase_row_type(query()), ReadMode::InOrder).await)
    }

    /// Like [`Pool::read`], but returns `Busy` instead of waiting for a lock. A held lock is not an outage, because
    /// other statements still work.
    pub async fn read_unless_locked<T: DecodeRow>(
        self: &Arc<Pool>,
        query: impl Fn() -> TypedQuery<T> + Send + Sync,
    ) -> Result<Vec<T>, StoreError> {
        match self.read_with_retry(&|| erase_row_type(query()), ReadMode::UnlessLocked).await {
            Err(Failure::Locked) => Err(StoreError::Busy),
            rows => decode_rows(rows),
        }
    }

    /// Like [`Pool::read`], but nothing in the schema `public` can change what the query means.
    pub async fn read_catalog<T: DecodeRow>(
        self: &Arc<Pool>,
        query: impl Fn() -> TypedQuery<T> + Send + Sync,
    ) -> Result<Vec<T>, StoreError> {
        decode_rows(self.read_with_retry(&|| erase_row_type(query()), ReadMode::Catalog).await)
    }

    async fn read_with_retry(
        self: &Arc<Pool>,
        query: &(dyn Fn() -> Result<Statement, sqlx::Error> + Sync),
        mode: ReadMode,
    ) -> Result<Vec<PgRow>, Failure> {
        let first = self.try_read(query()?, mode).await;
        if first.as_ref().is_err_and(|failure| failure.needs_new_connection() || matches!(failure, Failure::Raced(_))) {
            self.try_read(query()?, mode).await
        } else {
            first
        }
    }

    /// Runs a read with a timeout of one hour.
    pub async fn run_slow_read<T: DecodeRow>(self: &Arc<Pool>, query: TypedQuery<T>) -> Result<Vec<T>, StoreError> {
        decode_rows(async { self.try_read(erase_row_type(query)?, ReadMode::Slow).await }.await)
    }

    /// Like [`Pool::run_slow_read`], for a query that sums most of a table.
    pub async fn scan_table<T: DecodeRow>(self: &Arc<Pool>, query: TypedQuery<T>) -> Result<Vec<T>, StoreError> {
        decode_rows(async { self.try_read(erase_row_type(query)?, ReadMode::Scan).await }.await)
    }

    /// Runs one attempt of a read in a separate task, so that the read can finish even if the caller stops waiting.
    /// Cancelling the read would close the connection, and reconnecting costs the server more than finishing a quick
    /// read.
    async fn try_read(self: &Arc<Pool>, query: Statement, mode: ReadMode) -> Result<Vec<PgRow>, Failure> {
        let share = self.acquire_share_permits().await?;
        let _wait = Wait::Read.begin();
        let pool = Arc::clone(self);
        let borrowed = self.borrow_connection(false).await?;
        let epoch = borrowed.session.server.identity.start;

        let (_caller, caller_gone) = oneshot::channel::<()>();
        let read = async move {
            let abandoned = async {
                let _ = caller_gone.await;
                sleep(ABANDONED_READ_GRACE).await;
            };
            tokio::select! {
                biased;
                rows = pool.read_on_connection(borrowed, query, mode) => return rows,
                () = abandoned, if !share.is_empty() => {}
            }

            // Cancelling the read closed the connection. Hold the permits until the server has noticed and ended the
            // session.
            sleep(CLIENT_CHECK_INTERVAL).await;
            Err(unreachable_failure("the caller cancelled the read"))
        };

        let rows = tokio::spawn(in_current_call(read)).await.map_err(|error| Failure::Lost(error.to_string()))??;
        // Every read passes here, so no call can show one without a confirmation.
        self.servers.link.confirmations.record_read(epoch);
        Ok(rows)
    }

    /// Runs a write that adds no record to the event log, in its own transaction.
    pub async fn write<T: DecodeRow>(&self, query: TypedQuery<T>) -> Result<Vec<T>, StoreError> {
        self.write_with_preconditions(Vec::new(), query).await
    }

    /// Runs the statements in `first` and then `query`, in one transaction. If a statement in `first` matches no row,
    /// the transaction is rolled back and no rows are returned.
    pub async fn write_with_preconditions<T: DecodeRow>(
        &self,
        first: Vec<Statement>,
        query: TypedQuery<T>,
    ) -> Result<Vec<T>, StoreError> {
        let _share = self.acquire_share_permits().await.map_err(Failure::into_read_error)?;
        let _wait = Wait::Commit.begin();
        let mut borrowed = self.borrow_pinged_connection().await.map_err(Failure::into_read_error)?;

        let settings = &self.servers.settings;
        let session = &mut borrowed.session;
        let begin = session.check_identity_after(begin_sql(settings), settings);
        let write = capture_warning(async {
            let mut transaction = session.conn.begin_with(AssertSqlSafe(begin)).await?;
            for statement in first {
                if statement.persistent(!settings.pooler).execute(&mut *transaction).await?.rows_affected() == 0 {
                    transaction.rollback().await?;
                    return Ok(Vec::new());
                }
            }

            let rows = query.persistent(!settings.pooler).fetch_all(&mut *transaction).await?;
            transaction.commit().await?;
            Ok(rows)
        });

        let result = self.servers.with_timeout(session.server, settings.statement_timeout, write).await;
        let result = self.servers.confirm_commit_after_warning(session.server, result).await;
        // A write that is rejected or changes no row does not wait for the standby, so it counts as a read.
        self.servers.link.confirmations.record_read(session.server.identity.start);
        self.return_connection(borrowed, &result);
        result.map_err(Failure::into_commit_error)
    }

    /// Runs a read on a borrowed connection, and returns the connection to the pool if the read succeeds.
    async fn read_on_connection(
        &self,
        mut borrowed: PooledConnection,
        query: Statement,
        mode: ReadMode,
    ) -> Result<Vec<PgRow>, Failure> {
        let settings = &self.servers.settings;
        let session = &mut borrowed.session;
        // Only a share of the pool has limits. The server must abort its reads if the client disconnects.
        let aborts_on_disconnect = !self.limits.is_empty();

        let read = self.servers.with_timeout(session.server, mode.timeout(settings), async {
            // Enable the check once per session. Behind a pooler, `begin_sql` enables it per transaction instead.
            if aborts_on_disconnect && !settings.pooler && !session.checks_client {
                session.checks_client = true;
                sqlx::raw_sql(AssertSqlSafe(disconnect_check_sql(settings))).execute(&mut session.conn).await?;
            }
            let Some(begin) = mode.begin_sql(settings, aborts_on_disconnect) else {
                return query.fetch_all(&mut session.conn).await;
            };

            let begin = session.check_identity_after(begin, settings);
            let mut transaction = session.conn.begin_with(AssertSqlSafe(begin)).await?;
            let rows = query.persistent(!settings.pooler).fetch_all(&mut *transaction).await?;
            transaction.rollback().await?;
            Ok(rows)
        });
        let result = read.await;

        self.return_connection(borrowed, &result);
        result
    }

    /// Borrows a connection for a commit. The connection is pinged first, because committing on one that is already
    /// broken would needlessly make the outcome unknown.
    pub async fn borrow_pinged_connection(&self) -> Result<PooledConnection, Failure> {
        self.servers.wait_until_ready_to_commit().await?;
        let mut borrowed = self.borrow_connection(true).await?;
        borrowed.session.permit.is_committing = true;
        Ok(borrowed)
    }

    /// Borrows a connection. Unless `checked` is set, the connection may have broken while it was idle.
    async fn borrow_connection(&self, checked: bool) -> Result<PooledConnection, Failure> {
        let limit = self.servers.acquire_timeout();
        if let Ok(found) = timeout(limit, self.take_or_connect(checked)).await {
            return found;
        }
        self.drop_idle_connections();
        Err(self.servers.connect_timeout_error(if self.permits.available_permits() == 0 {
            "timed out waiting for a free connection: all are in use, so look for locks or slow statements"
        } else {
            "timed out waiting for a free connection"
        }))
    }

    async fn take_or_connect(&self, checked: bool) -> Result<PooledConnection, Failure> {
        let permit =
            Arc::clone(&self.permits).acquire_owned().await.map_err(|_| unreachable_failure("the store is closed"))?;
        while let Some((mut session, idle)) = self.pop_idle() {
            let is_trusted = !checked && idle.elapsed() < PING_AFTER_IDLE;
            if self.servers.is_current(&session) && (is_trusted || self.responds_to_ping(&mut session).await) {
                return Ok(PooledConnection { session, _permit: permit });
            }
            self.drop_idle_connections();
        }
        Ok(PooledConnection { session: self.servers.connect(Workload::Reads).await?, _permit: permit })
    }

    /// Returns whether the session responds to a ping soon enough to leave time for opening another connection.
    async fn responds_to_ping(&self, session: &mut Session) -> bool {
        let limit = self.servers.settings.acquire_timeout / 2;
        matches!(timeout(limit, session.conn.ping()).await, Ok(Ok(())))
    }

    /// Takes an idle session. This is a separate function so that the lock is not held in the body of a `while let`
    /// loop.
    fn pop_idle(&self) -> Option<(Session, Stopwatch)> {
        self.idle.lock().pop()
    }

    /// Returns a connection to the pool if `outcome` shows that it is still usable, and drops it otherwise.
    pub fn return_connection<T>(&self, mut borrowed: PooledConnection, outcome: &Result<T, Failure>) {
        borrowed.session.permit.is_committing &= matches!(outcome, Err(Failure::Lost(_)));

        let mut idle = self.idle.lock();
        let is_retired = self.permits.is_closed() || !self.servers.is_current(&borrowed.session);
        match outcome {
            Ok(_) if !is_retired => idle.push((borrowed.session, Stopwatch::start())),
            Err(failure) if failure.needs_new_connection() => idle.clear(),
            // Drop the connection, because its transaction has failed or it is retired.
            _ => {}
        }
    }

    /// Regularly opens a new connection, for as long as the store is open. An address can move while its old server
    /// keeps responding on the open connections.
    pub async fn watch_address(self: Arc<Pool>) {
        let servers = &self.servers;
        loop {
            let server = servers.wait_for_primary().await;
            // If a primary is required, each beat commits, which a synchronous server cannot do after a failover.
            let can_miss_failover =
                !servers.settings.needs_primary && servers.link.confirmations.is_synchronous(server.identity.start);
            sleep(if can_miss_failover { FAST_ADDRESS_CHECK } else { SLOW_ADDRESS_CHECK }).await;

            let has_room = servers.budget(server.index).free_permits() > 0 || self.take_longest_idle().is_some();
            if has_room && let Err(error) = servers.test_new_connection().await {
                tracing::debug!(%error, "cannot check where the database's address leads");
            }
        }
    }

    fn take_longest_idle(&self) -> Option<(Session, Stopwatch)> {
        let mut idle = self.idle.lock();
        if idle.is_empty() { None } else { Some(idle.remove(0)) }
    }

    /// Closes idle sessions as soon as they are retired, for as long as the store is open.
    pub async fn close_retired_sessions(self: Arc<Pool>) {
        let mut generation = self.servers.generation.subscribe();
        while generation.changed().await.is_ok() {
            self.drop_idle_connections();
        }
    }

    fn drop_idle_connections(&self) {
        self.idle.lock().clear();
    }

    /// Closes all connections.
    pub async fn close(&self) {
        // Wait for reads that are still running although their callers have stopped waiting.
        let all = self.permits.acquire_many(self.servers.settings.connections.max(1));
        let _ = timeout(self.servers.settings.acquire_timeout, all).await;
        self.permits.close();
        while let Some((session, _)) = self.pop_idle() {
            let closed = timeout(self.servers.settings.acquire_timeout, session.conn.close());
            if let Ok(Err(error)) = closed.await {
                tracing::debug!(%error, "a database connection did not close cleanly");
            }
        }
    }
}

fn unreachable_failure(why: &str) -> Failure {
    Failure::NotExecuted(StoreError::Unreachable(why.to_owned()))
}
