//! A connection to the database file: the one that writes, or one that only reads.

use std::path::{Path, PathBuf};
use std::time::Duration;

use sqlx::query::QueryAs;
use sqlx::sqlite::{SqliteArguments, SqliteConnectOptions, SqliteLockingMode, SqliteRow, SqliteSynchronous};
use sqlx::{ConnectOptions, Connection as _, Execute as _, FromRow, Sqlite, SqliteConnection, Transaction};

use super::error::{is_busy, meaning};
use super::file::{self, Schema};
use super::lock::{WriterLock, has_writer};
use super::untouched::{self, PrivateCopy, Stamp};
use crate::record::Micros;
use crate::store::StoreError;
use crate::world::World;

/// How long the writer waits for a lock of `SQLite`. All commands wait with it.
const WRITER_PATIENCE: Duration = Duration::from_millis(250);
/// A reader waits only while another process recovers the file, or closes it.
const READER_PATIENCE: Duration = Duration::from_secs(2);

/// Twice the size at which the write-ahead log normally starts again.
const LONG_WAL_BYTES: u64 = 128 << 20;

// These settings read the file, so they can fail. As options, sqlx would then close the connection in the background,
// and a command could end before its `-wal` and `-shm` files are deleted.
//
// With `FULL`, a commit is on the disk before it is acknowledged. Whoever closes the file last makes a checkpoint, so
// readers need it too.
const WRITER_SETTINGS: &str = "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA cache_size = -65536";
const READER_SETTINGS: &str = "PRAGMA synchronous = FULL; PRAGMA cache_size = -16384";

/// A connection. After an outage it is closed, and opened again when it is next used.
pub(super) struct Connection {
    options: SqliteConnectOptions,
    identity: Option<(u64, u64)>,
    open: Option<SqliteConnection>,
    /// The writer has it, also during an outage.
    lock: Option<WriterLock>,
    /// The file belongs to somebody else, and must stay as it is.
    is_guest: bool,
    /// The files as they were at the opening, if the connection takes no locks.
    stamp: Option<Box<Stamp>>,
    wal: PathBuf,
    /// The size of the write-ahead log at the last look, in units of [`LONG_WAL_BYTES`].
    wal_units: u64,
    is_closed: bool,
    /// The clock of a simulation.
    clock: Option<World>,
}

fn options(path: &Path) -> SqliteConnectOptions {
    SqliteConnectOptions::new()
        .filename(path)
        // On macOS, a plain fsync does not reach the disk.
        .pragma("fullfsync", "ON")
        .pragma("checkpoint_fullfsync", "ON")
        // What is sorted, and what a savepoint may have to restore, is kept in memory.
        .pragma("temp_store", "MEMORY")
        .busy_timeout(WRITER_PATIENCE)
        .disable_statement_logging()
}

/// Not `read_only`: such a connection cannot remove the `-wal` and `-shm` files when it is the last one.
fn reader_options(path: &Path) -> SqliteConnectOptions {
    options(path).pragma("query_only", "ON").busy_timeout(READER_PATIENCE)
}

/// Refuses a file that is open under another name: a hard link, a mount of the file alone, or its name before a move.
/// That name has its own lock and write-ahead log. Whoever shares ours has made the `-shm` file.
async fn check_no_alias(path: &Path) -> Result<(), StoreError> {
    if file::may_be_open(path) {
        return Ok(());
    }
    // `synchronous` reads the file, and so takes the lock.
    match options(path).locking_mode(SqliteLockingMode::Exclusive).synchronous(SqliteSynchronous::Full).connect().await
    {
        Ok(alone) => alone.close().await.map_err(meaning),
        Err(error) if is_busy(&error) && !file::may_be_open(path) => Err(StoreError::Held),
        // The real connection reports any other error.
        Err(_) => Ok(()),
    }
}

/// Begins a transaction that writes. One that reads first would not wait for the write lock, which even a reader
/// takes for a moment now and then.
pub(super) async fn begin_write(conn: &mut SqliteConnection) -> Result<Transaction<'_, Sqlite>, sqlx::Error> {
    conn.begin_with("BEGIN IMMEDIATE").await
}

impl Connection {
    fn new(options: SqliteConnectOptions, lock: Option<WriterLock>) -> Connection {
        let wal = file::beside(options.get_filename(), file::WAL);
        Connection {
            options,
            identity: None,
            open: None,
            lock,
            is_guest: false,
            stamp: None,
            wal,
            wal_units: 0,
            is_closed: false,
            clock: None,
        }
    }

    /// Opens the database as its only writer. If there is none, it is created for its owner only. Its schema is brought
    /// up to date.
    ///
    /// The first release has no [`WriterLock`], but needs the exclusive lock of `SQLite`. Each open connection has the
    /// shared one, so whichever comes second is refused.
    pub async fn open_writer(path: &Path) -> Result<Connection, StoreError> {
        let path = file::create(path)?;
        file::check_not_protected(&path)?;
        let lock = WriterLock::take(&path).await?;
        check_no_alias(&path).await?;
        let options = options(&path)
            .foreign_keys(true)
            // A batch changes hundreds of pages, most of them again and again. So they are copied from the log to the
            // database every 64 MiB, not every 4.
            .pragma("wal_autocheckpoint", "16384")
            .pragma("journal_size_limit", LONG_WAL_BYTES.to_string())
            // There is a statement for each number of rows, and to prepare one takes longer than to run it.
            .statement_cache_capacity(512);
        let mut connection = Connection::new(options, Some(lock));
        if let Err(error) = file::migrate(connection.get().await?).await {
            connection.disconnect().await;
            return Err(error);
        }
        Ok(connection)
    }

    /// Opens an existing database for reading, whether it has a writer or not. If it cannot be read as it is, a copy is
    /// opened. Keep that until all connections are open.
    pub async fn open_reader(path: &Path) -> Result<(Connection, Schema, Option<PrivateCopy>), StoreError> {
        let path = file::absolute(path)?;
        loop {
            untouched::check_no_hidden_writer(&path).await?;
            let copy = if untouched::needs_copy(&path) {
                let Some(copy) = PrivateCopy::of(&path).await? else { continue };
                Some(copy)
            } else {
                None
            };
            let options = reader_options(&copy.as_ref().map_or_else(|| path.clone(), PrivateCopy::path));
            let mut connection = Connection { is_guest: copy.is_none(), ..Connection::new(options, None) };
            let schema = file::schema(connection.get().await?).await;
            let is_outdated = connection.is_outdated();
            if schema.is_err() || is_outdated {
                connection.disconnect().await;
            }
            if !is_outdated {
                return Ok((connection, schema?, copy));
            }
        }
    }

    /// The same, but an older schema is brought up to date in a copy.
    pub async fn open_current_reader(path: &Path) -> Result<(Connection, Option<PrivateCopy>), StoreError> {
        loop {
            let (mut connection, schema, mut copy) = Connection::open_reader(path).await?;
            if schema == Schema::Current {
                return Ok((connection, copy));
            }
            connection.close().await;
            if has_writer(path) {
                return Err(StoreError::Held);
            }
            if copy.is_none() {
                copy = PrivateCopy::of(path).await?;
            }
            if let Some(copy) = copy {
                Connection::open_writer(&copy.path()).await?.close().await;
                let mut connection = Connection::new(reader_options(&copy.path()), None);
                connection.get().await?;
                return Ok((connection, Some(copy)));
            }
        }
    }

    /// Another connection to the same file, which only reads. It is opened when it is first used.
    pub fn reader(&self) -> Connection {
        Connection {
            identity: self.identity,
            is_guest: self.is_guest,
            ..Connection::new(reader_options(self.path()), None)
        }
    }

    /// See [`super::SqliteStore::simulate`].
    pub async fn simulate(&mut self, clock: World) -> Result<(), StoreError> {
        sqlx::query("PRAGMA synchronous = OFF").execute(self.get().await?).await.map_err(meaning)?;
        self.clock = Some(clock);
        Ok(())
    }

    /// The time for new rows. `None` outside a simulation: then the database reads its own clock.
    pub fn simulated_time(&self) -> Option<Micros> {
        self.clock.as_ref().map(|clock| Micros(clock.now()))
    }

    pub const fn is_writer(&self) -> bool {
        self.lock.is_some()
    }

    fn path(&self) -> &Path {
        self.options.get_filename()
    }

    /// The connection. It is opened again if it was lost.
    pub async fn get(&mut self) -> Result<&mut SqliteConnection, StoreError> {
        if self.is_closed {
            return Err(StoreError::Unreachable(format!("{} is closed", self.path().display())));
        }
        if self.is_outdated() {
            self.disconnect().await;
        }
        let open = if let Some(open) = self.open.take() { open } else { Box::pin(self.connect()).await? };
        Ok(self.open.insert(open))
    }

    /// Whether a dealer has come since the file was opened without locks. The last read must then be repeated, whatever
    /// its result was.
    pub fn is_outdated(&self) -> bool {
        self.stamp.as_deref().is_some_and(Stamp::has_changed)
    }

    async fn connect(&mut self) -> Result<SqliteConnection, StoreError> {
        loop {
            let options;
            (options, self.stamp) =
                if self.is_guest { untouched::options(&self.options) } else { (self.options.clone(), None) };
            let open = self.connect_with(&options).await;
            if open.is_ok() || !self.is_outdated() {
                return open;
            }
        }
    }

    async fn connect_with(&mut self, options: &SqliteConnectOptions) -> Result<SqliteConnection, StoreError> {
        self.check_file().await?;
        let refused = |error| if is_busy(&error) { StoreError::Held } else { meaning(error) };
        let mut open = options.connect().await.map_err(refused)?;
        let settings = if self.is_writer() { WRITER_SETTINGS } else { READER_SETTINGS };
        if let Err(error) = sqlx::raw_sql(settings).execute(&mut open).await {
            // The first error is the one to report.
            let _ = open.close().await;
            return Err(refused(error));
        }
        // Not earlier: an overlay file system copies a file when it is first opened for writing.
        self.identity = self.identity.or_else(|| file::identity(self.path()));
        Ok(open)
    }

    /// Fails if the path leads to another file than at the start. Commits would then go to a file that nobody finds.
    /// Takes the writer's lock again if somebody has deleted it.
    pub async fn check_file(&mut self) -> Result<(), StoreError> {
        if self.identity.is_some() && file::identity(self.path()) != self.identity {
            let path = self.path().display();
            return Err(StoreError::Unusable(format!("{path} was deleted or replaced while the dealer was running")));
        }
        if self.lock.as_ref().is_some_and(|lock| !lock.is_in_place()) {
            // Without a connection, nothing is written until the lock is back.
            self.disconnect().await;
            self.lock = Some(WriterLock::take(self.options.get_filename()).await?);
        }
        Ok(())
    }

    /// Whether it is time for [`Connection::empty_wal`]. The log starts again only at a moment without readers, and
    /// busy readers leave none. This is true once for each [`LONG_WAL_BYTES`], so a reader that stays costs few waits.
    pub fn wal_has_grown(&mut self) -> bool {
        let units = std::fs::metadata(&self.wal).map_or(0, |wal| wal.len().saturating_sub(1) / LONG_WAL_BYTES);
        std::mem::replace(&mut self.wal_units, units) < units
    }

    /// Moves the write-ahead log into the database, if this is the writer and the reads in progress end in time.
    pub async fn empty_wal(&mut self) {
        let (Some(open), Some(_)) = (&mut self.open, &self.lock) else { return };
        // If it fails, nothing is lost: the log is a part of the database.
        match sqlx::query_scalar::<_, bool>("PRAGMA wal_checkpoint(TRUNCATE)").fetch_one(open).await {
            Ok(false) => {}
            Ok(true) => tracing::warn!("the write-ahead log cannot be emptied while a long read is in progress"),
            Err(error) => tracing::warn!(%error, "the write-ahead log was not moved into the database"),
        }
    }

    /// The rows of one statement.
    pub async fn rows<R>(&mut self, query: QueryAs<'_, Sqlite, R, SqliteArguments>) -> Result<Vec<R>, StoreError>
    where
        R: for<'r> FromRow<'r, SqliteRow> + Send + Unpin,
    {
        let rows = if self.is_guest {
            Box::pin(self.rows_as_guest(query)).await
        } else {
            query.fetch_all(self.get().await?).await.map_err(meaning)
        };
        if rows.as_ref().is_err_and(StoreError::is_outage) {
            self.disconnect().await;
        }
        rows
    }

    async fn rows_as_guest<R>(
        &mut self,
        mut query: QueryAs<'_, Sqlite, R, SqliteArguments>,
    ) -> Result<Vec<R>, StoreError>
    where
        R: for<'r> FromRow<'r, SqliteRow> + Send + Unpin,
    {
        let arguments = query.take_arguments().map_err(sqlx::Error::Encode).map_err(meaning)?.unwrap_or_default();
        let sql = query.sql();
        loop {
            let rows = sqlx::query_as_with(sql.clone(), arguments.clone()).fetch_all(self.get().await?).await;
            if !self.is_outdated() {
                return rows.map_err(meaning);
            }
        }
    }

    /// Closes the connection after an outage.
    pub async fn disconnect(&mut self) {
        let Some(mut open) = self.open.take() else { return };
        if self.is_writer() {
            // On a full disk, this may let the next commit reuse the room of the write-ahead log.
            let _ = sqlx::query("PRAGMA wal_checkpoint(PASSIVE)").execute(&mut open).await;
        }
        if let Err(error) = open.close().await {
            tracing::warn!(%error, "the connection to the database was not closed cleanly");
        }
    }

    /// Closes the file for good.
    pub async fn close(&mut self) {
        self.is_closed = true;
        self.empty_wal().await;
        self.disconnect().await;
        self.lock = None;
    }
}
