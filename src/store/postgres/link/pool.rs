//! The connections for reads, and for the few commands that need a transaction of their own.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use sqlx::postgres::{PgArguments, PgRow};
use sqlx::query::{Query, QueryAs};
use sqlx::{AssertSqlSafe, Connection as _, Execute as _, FromRow, Postgres};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, oneshot};
use tokio::time::{sleep, timeout};

use super::options::{CLIENT_CHECK_INTERVAL, Reading, Workload, begin, check_client};
use super::servers::{Servers, Session};
use crate::store::StoreError;
use crate::store::postgres::error::Failure;
use crate::store::postgres::warnings::with_warning;
use crate::telemetry::in_current_call;
use crate::world::Stopwatch;

/// A connection that was idle for longer is checked before a read. A firewall may have dropped it silently.
const IDLE: Duration = Duration::from_secs(5);

/// How long a statement waits for its share of the pool.
const SHARE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a read of a share goes on without its caller. Most end by then, and keep their connections.
const GRACE: Duration = Duration::from_millis(250);

/// A statement with its values, and the rows that it gives.
pub(crate) type Rows<T> = QueryAs<'static, Postgres, T, PgArguments>;

/// What a row can be decoded into.
pub(crate) trait Decoded: for<'r> FromRow<'r, PgRow> + Send + Unpin + 'static {}

impl<T: for<'r> FromRow<'r, PgRow> + Send + Unpin + 'static> Decoded for T {}

/// A statement without the type of its rows. So the code that runs it is compiled once, and not for each type.
pub(crate) type Statement = Query<'static, Postgres, PgArguments>;

fn untyped<T: Decoded>(mut query: Rows<T>) -> Result<Statement, sqlx::Error> {
    let arguments = query.take_arguments().map_err(sqlx::Error::Encode)?;
    Ok(sqlx::query_with(query.sql(), arguments.unwrap_or_default()))
}

fn decoded<T: Decoded>(rows: Result<Vec<PgRow>, Failure>) -> Result<Vec<T>, StoreError> {
    let rows = rows.map_err(Failure::of_read)?;
    let mut all = Vec::with_capacity(rows.len());
    for row in rows {
        all.push(T::from_row(&row).map_err(|error| Failure::from(error).of_read())?);
    }
    Ok(all)
}

/// A pool of connections. They are opened on demand.
///
/// The pool of the driver is not used: it checks a connection after each use, and waits without limit for one that no
/// longer answers.
pub(crate) struct Pool {
    pub servers: Arc<Servers>,
    /// Each with the time since its last use.
    idle: Arc<Mutex<Vec<(Session, Stopwatch)>>>,
    permits: Arc<Semaphore>,
    /// The further limits of a share. The whole pool has none.
    limits: Vec<Arc<Semaphore>>,
}

/// A connection in use. If it is dropped in the middle of its use, it is closed.
pub(crate) struct Borrowed {
    pub session: Session,
    _permit: OwnedSemaphorePermit,
}

impl Pool {
    pub fn new(servers: Arc<Servers>) -> Pool {
        let permits = Arc::new(Semaphore::new(servers.settings.connections.max(1) as usize));
        Pool { servers, idle: Arc::default(), permits, limits: Vec::new() }
    }

    /// The same connections, for statements that also need a permit of each limit. Its reads end with their callers.
    pub fn share(&self, limits: Vec<Arc<Semaphore>>) -> Arc<Pool> {
        let Pool { servers, idle, permits, .. } = self;
        Arc::new(Pool { servers: Arc::clone(servers), idle: Arc::clone(idle), permits: Arc::clone(permits), limits })
    }

    async fn enter_share(&self) -> Result<Vec<OwnedSemaphorePermit>, Failure> {
        let mut permits = Vec::new();
        for limit in &self.limits {
            let permit = timeout(SHARE_TIMEOUT, Arc::clone(limit).acquire_owned()).await;
            // The semaphore is never closed.
            permits.extend(permit.map_err(|_| Failure::NotDone(StoreError::Busy))?);
        }
        Ok(permits)
    }

    /// Opens the first connection.
    pub async fn start(&self) -> Result<(), Failure> {
        let opened = timeout(self.servers.start_timeout(), self.servers.connect(Workload::Reads)).await;
        let mut session = opened.map_err(|_| self.servers.no_connection_in_time("it does not answer"))??;
        self.servers.check_stalled(&mut session).await?;
        self.idle.lock().push((session, Stopwatch::start()));
        Ok(())
    }

    /// Runs a read. If the connection is broken, this retries once with another one.
    pub async fn read<T: Decoded>(
        self: &Arc<Pool>,
        query: impl Fn() -> Rows<T> + Send + Sync,
    ) -> Result<Vec<T>, StoreError> {
        decoded(self.read_with_retry(&|| untyped(query()), Reading::Usual).await)
    }

    /// As [`Pool::read`], for a page that an index has in the right order.
    pub async fn read_in_order<T: Decoded>(
        self: &Arc<Pool>,
        query: impl Fn() -> Rows<T> + Send + Sync,
    ) -> Result<Vec<T>, StoreError> {
        decoded(self.read_with_retry(&|| untyped(query()), Reading::InOrder).await)
    }

    /// As [`Pool::read`], but `Busy` if it would wait for a lock. That is no outage: all else goes on.
    pub async fn read_unless_locked<T: Decoded>(
        self: &Arc<Pool>,
        query: impl Fn() -> Rows<T> + Send + Sync,
    ) -> Result<Vec<T>, StoreError> {
        match self.read_with_retry(&|| untyped(query()), Reading::UnlessLocked).await {
            Err(Failure::Locked) => Err(StoreError::Busy),
            rows => decoded(rows),
        }
    }

    async fn read_with_retry(
        self: &Arc<Pool>,
        query: &(dyn Fn() -> Result<Statement, sqlx::Error> + Sync),
        how: Reading,
    ) -> Result<Vec<PgRow>, Failure> {
        let first = self.try_read(query()?, how).await;
        if matches!(first, Err(Failure::Lost(_))) { self.try_read(query()?, how).await } else { first }
    }

    /// Runs a read that may take an hour.
    pub async fn read_slowly<T: Decoded>(self: &Arc<Pool>, query: Rows<T>) -> Result<Vec<T>, StoreError> {
        decoded(async { self.try_read(untyped(query)?, Reading::Slow).await }.await)
    }

    /// The read has its own task, so that it can finish if the caller stops waiting. Otherwise its connection would be
    /// closed, and a new one costs the server more than a quick read.
    async fn try_read(self: &Arc<Pool>, query: Statement, how: Reading) -> Result<Vec<PgRow>, Failure> {
        let share = self.enter_share().await?;
        let (pool, borrowed) = (Arc::clone(self), self.borrow(false).await?);
        let (_caller, caller_gone) = oneshot::channel::<()>();
        let read = async move {
            let abandoned = async {
                let _ = caller_gone.await;
                sleep(GRACE).await;
            };
            tokio::select! {
                biased;
                rows = pool.read_over(borrowed, query, how) => return rows,
                () = abandoned, if !share.is_empty() => {}
            }
            // The connection is closed now. Its session counts for the share until the server has noticed that.
            sleep(CLIENT_CHECK_INTERVAL).await;
            Err(unreachable("the caller is gone"))
        };
        tokio::spawn(in_current_call(read)).await.unwrap_or_else(|error| Err(Failure::Lost(error.to_string())))
    }

    /// Runs a write that adds no record, in a transaction of its own.
    pub async fn write<T: Decoded>(&self, query: Rows<T>) -> Result<Vec<T>, StoreError> {
        self.write_after(Vec::new(), query).await
    }

    /// The same, after other statements in that transaction. If one of them finds no row, nothing is written.
    pub async fn write_after<T: Decoded>(&self, first: Vec<Statement>, query: Rows<T>) -> Result<Vec<T>, StoreError> {
        let _share = self.enter_share().await.map_err(Failure::of_read)?;
        let mut borrowed = self.borrow_checked().await.map_err(Failure::of_read)?;
        let (settings, session) = (&self.servers.settings, &mut borrowed.session);
        let done = with_warning(async {
            let mut transaction = session.conn.begin_with(AssertSqlSafe(begin(settings))).await?;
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
        let done = self.servers.with_timeout(session.server, settings.statement_timeout, done).await;
        let done = self.servers.confirm_if_warned(session, done).await;
        self.give_back(borrowed, &done);
        done.map_err(Failure::of_commit)
    }

    /// Runs a read on this connection, and gives it back.
    async fn read_over(&self, mut borrowed: Borrowed, query: Statement, how: Reading) -> Result<Vec<PgRow>, Failure> {
        let (settings, session, is_share) = (&self.servers.settings, &mut borrowed.session, !self.limits.is_empty());
        let answer = self.servers.with_timeout(session.server, how.timeout(settings), async {
            if is_share && !settings.pooler && !std::mem::replace(&mut session.checks_client, true) {
                sqlx::raw_sql(AssertSqlSafe(check_client(settings))).execute(&mut session.conn).await?;
            }
            let Some(begin) = how.begin(settings, is_share) else { return query.fetch_all(&mut session.conn).await };
            let mut transaction = session.conn.begin_with(AssertSqlSafe(begin)).await?;
            let answer = query.persistent(!settings.pooler).fetch_all(&mut *transaction).await?;
            transaction.rollback().await?;
            Ok(answer)
        });
        let answer = answer.await;
        self.give_back(borrowed, &answer);
        answer
    }

    /// A connection for a commit. It has just answered, so that its loss later means that the outcome is unknown.
    pub async fn borrow_checked(&self) -> Result<Borrowed, Failure> {
        self.servers.ready_to_commit().await?;
        let mut borrowed = self.borrow(true).await?;
        borrowed.session.permit.is_committing = true;
        Ok(borrowed)
    }

    /// Without the check, the connection may have broken while it was idle.
    async fn borrow(&self, checked: bool) -> Result<Borrowed, Failure> {
        let limit = self.servers.settings.acquire_timeout;
        if let Ok(found) = timeout(limit, self.take_or_connect(checked)).await {
            return found;
        }
        self.drop_idle();
        Err(self.servers.no_connection_in_time("no connection was free in time"))
    }

    async fn take_or_connect(&self, checked: bool) -> Result<Borrowed, Failure> {
        let permit = Arc::clone(&self.permits).acquire_owned().await.map_err(|_| unreachable("the store is closed"))?;
        while let Some((mut session, idle)) = self.pop() {
            let is_trusted = !checked && idle.elapsed() < IDLE;
            if self.servers.is_in_use(session.server) && (is_trusted || self.answers(&mut session).await) {
                return Ok(Borrowed { session, _permit: permit });
            }
            self.drop_idle();
        }
        Ok(Borrowed { session: self.servers.connect(Workload::Reads).await?, _permit: permit })
    }

    /// Whether a connection answers, in time to open another one.
    async fn answers(&self, session: &mut Session) -> bool {
        let limit = self.servers.settings.acquire_timeout / 2;
        matches!(timeout(limit, session.conn.ping()).await, Ok(Ok(())))
    }

    /// A function of its own, so that no loop holds the lock.
    fn pop(&self) -> Option<(Session, Stopwatch)> {
        self.idle.lock().pop()
    }

    /// Takes a connection back, if its last use leaves it usable.
    pub fn give_back<T>(&self, mut borrowed: Borrowed, outcome: &Result<T, Failure>) {
        borrowed.session.permit.is_committing &= matches!(outcome, Err(Failure::Lost(_)));
        match outcome {
            Ok(_) if !self.permits.is_closed() => self.idle.lock().push((borrowed.session, Stopwatch::start())),
            // What broke this connection has probably broken the others.
            Err(Failure::Lost(_)) => self.drop_idle(),
            // Its transaction has failed.
            _ => {}
        }
    }

    pub fn drop_idle(&self) {
        self.idle.lock().clear();
    }

    /// Closes all connections.
    pub async fn close(&self) {
        // Reads whose callers are gone may still be in progress.
        let all = self.permits.acquire_many(self.servers.settings.connections.max(1));
        let _ = timeout(self.servers.settings.acquire_timeout, all).await;
        self.permits.close();
        while let Some((session, _)) = self.pop() {
            let closed = timeout(self.servers.settings.acquire_timeout, session.conn.close());
            if let Ok(Err(error)) = closed.await {
                tracing::debug!(%error, "a database connection did not close cleanly");
            }
        }
    }
}

fn unreachable(why: &str) -> Failure {
    Failure::NotDone(StoreError::Unreachable(why.to_owned()))
}
