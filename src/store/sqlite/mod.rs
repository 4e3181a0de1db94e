//! A store in a single SQLite file, which needs no other software. One process writes to the file, and any number may
//! read it.
//!
//! One connection does all writes, and the short reads that commands need. Only one task uses that connection at a
//! time, so a read never sees an uncommitted batch. Lists and slow reads have separate connections. A commit is on disk
//! before it is acknowledged, and before any other connection sees it.

mod audit;
mod backup;
mod connection;
mod currencies;
mod deck_keys;
mod error;
mod file;
mod lease;
mod lists;
mod lock;
mod log;
mod read_only;
mod reports;
mod rows;
mod schema;
pub(super) mod snapshot;
mod staff;
mod stamps;
mod statements;
mod tournaments;
mod webhooks;
mod writable;
mod writer;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
pub(crate) use backup::{BackupSummary, back_up};
use connection::Connection;
pub(crate) use file::{JOURNAL, SUFFIXES, Schema, auxiliary_path, is_blank, read_only_error};
pub(crate) use lock::has_writer;
pub(crate) use read_only::has_foreign_wal;
use rows::{EPOCH, idle_duration, to_integer};
use sqlx::query::QueryAs;
use sqlx::sqlite::{SqliteArguments, SqliteRow};
use sqlx::{FromRow, Sqlite, query_as};
use tokio::sync::{Mutex, mpsc};

use super::interface::{
    Commit, Epoch, ListedTable, LobbyFilter, OpenHand, Parts, PlayTotals, Position, RequestKey, Row, SealedDeck, Store,
    StoreError, StoredHand, StoredTable, StoredTransfer, StoredWallet, TransferQuery,
};
use super::shared::batch::{PendingCommit, QUEUE_CAPACITY, submit_commit, validate_commit};
use crate::ledger::{HandId, TableId, WalletKey};
use crate::os::{self, TempFolder};
use crate::record::{ChainedRecord, Hash, Micros, Seq, Tip};
use crate::world::World;

/// How often a slow read checks whether it has been cancelled, in steps of SQLite's virtual machine.
const STEPS_PER_CANCEL_CHECK: i32 = 100_000;

/// A store in an `SQLite` file.
pub struct SqliteStore {
    /// The absolute path of the file.
    path: PathBuf,
    connection: Arc<Mutex<Connection>>,
    /// The connection for lists and the feed. It is opened at startup, so that the `-shm` file and the shared lock
    /// survive while the writer reconnects. On a full disk, the `-shm` file could not be recreated.
    lists: Mutex<Connection>,
    /// The connection for slow reads, such as reports and audits.
    slow_reads: Mutex<Connection>,
    is_writer: bool,
    /// Whether this is a reader of a backup that no writer has stamped as a copy yet.
    reads_backup: bool,
    /// The birth time of the file that was opened, even if this store reads a temporary copy of it.
    birth: Option<i64>,
    queue: mpsc::Sender<PendingCommit>,
    /// Whether a commit has failed because of an outage or `check_writable` has failed to write, and no trial write has
    /// succeeded since.
    has_failed: AtomicBool,
    /// The folder of a temporary database, if it cannot be deleted until the store is closed.
    temp_folder: Mutex<Option<TempFolder>>,
}

impl SqliteStore {
    /// Opens the database at `path`, creating it if it does not exist. Must be called within a Tokio runtime.
    ///
    /// # Errors
    /// Returns `Held` if another process is writing to the file, `NewerFormat` if a newer version wrote it, `Unusable`
    /// if it predates 0.1.0, `ForeignDatabase` or `Unrecognised` if it is not ours, and `Unreachable` if it cannot be
    /// read or created.
    pub async fn open(path: &Path) -> Result<SqliteStore, StoreError> {
        let store = SqliteStore::from_connection(Box::pin(Connection::open_writer(path)).await?, path).await?;
        // A file on a full disk must still open, and the next writer tries again.
        if let Err(error) = Box::pin(store.stamp_if_unstamped()).await {
            tracing::warn!(%error, "the database file cannot be stamped, so a copy of it may not be noticed");
        }
        Ok(store)
    }

    /// Opens an existing database. A file that is not a database of this service is left unchanged.
    ///
    /// # Errors
    /// The same as [`SqliteStore::open`], and `Unrecognised` if the file is empty.
    pub async fn open_existing(path: &Path) -> Result<SqliteStore, StoreError> {
        file::validate_database_file(path)?;
        SqliteStore::open(path).await
    }

    /// Opens an existing database for reading, without changing it. The file may be write-protected. A dealer can run,
    /// start and stop while it is open.
    ///
    /// # Errors
    /// The same as [`SqliteStore::open_existing`], except that a running dealer causes `Held` only if it is an older
    /// version or has opened the file under another name.
    #[doc(hidden)]
    pub async fn open_reader(path: &Path) -> Result<SqliteStore, StoreError> {
        file::validate_database_file(path)?;
        let reads_backup = read_only::is_backup(&file::absolute_path(path)?);
        let (connection, copy) = Box::pin(Connection::open_migrated_reader(path)).await?;
        let mut store = SqliteStore::from_connection(connection, path).await?;
        store.reads_backup = reads_backup;
        Ok(store.with_temp_folder(copy.map(|copy| copy.0)))
    }

    /// Takes the folder that contains this store's files, and deletes it as early as the system allows. On Unix that is
    /// now: the store keeps using its open files, and the system frees their space when the process ends.
    pub(crate) fn with_temp_folder(mut self, folder: Option<TempFolder>) -> SqliteStore {
        if !os::CAN_DELETE_OPEN_FILES {
            *self.temp_folder.get_mut() = folder;
        }
        self
    }

    /// Timestamps records with `clock`, and stops commits from waiting for the disk. Use this only on a temporary
    /// database. Idle times are still measured against real time, so do not run jobs while `clock` differs from it.
    pub(crate) async fn use_simulated_clock(&self, clock: World) -> Result<(), StoreError> {
        self.connection.lock().await.use_simulated_clock(clock).await
    }

    async fn from_connection(connection: Connection, original: &Path) -> Result<SqliteStore, StoreError> {
        let mut lists = Mutex::new(connection.new_reader());
        let mut slow_reads = Mutex::new(connection.new_reader());
        lists.get_mut().get_or_reconnect().await?;
        // Connect now, because a temporary database is deleted as soon as it has been opened.
        slow_reads.get_mut().get_or_reconnect().await?;

        let (path, is_writer) = (connection.path().to_owned(), connection.is_writer());
        let connection = Arc::new(Mutex::new(connection));
        let (queue, received) = mpsc::channel(QUEUE_CAPACITY);
        tokio::spawn(writer::run_writer(Arc::clone(&connection), received));

        Ok(SqliteStore {
            path,
            connection,
            lists,
            slow_reads,
            is_writer,
            reads_backup: false,
            birth: stamps::read_birth(original),
            queue,
            has_failed: AtomicBool::default(),
            temp_folder: Mutex::default(),
        })
    }

    /// Reads one page of a list, without blocking commands.
    async fn read_list_page<R>(&self, query: QueryAs<'_, Sqlite, R, SqliteArguments>) -> Result<Vec<R>, StoreError>
    where
        R: for<'r> FromRow<'r, SqliteRow> + Send + Unpin,
    {
        self.lists.lock().await.fetch_rows(query).await
    }

    /// Runs a slow read without blocking commands or lists. Dropping the future cancels the read. The caller must not
    /// hold the lock on `connection`.
    async fn run_slow_read<R>(&self, query: QueryAs<'_, Sqlite, R, SqliteArguments>) -> Result<Vec<R>, StoreError>
    where
        R: for<'r> FromRow<'r, SqliteRow> + Send + Unpin,
    {
        let mut slow_reads = self.slow_reads.lock().await;
        // Empty the write-ahead log now, while no slow read is running. During a slow read, the attempt would time out.
        if slow_reads.wal_has_grown() {
            self.connection.lock().await.truncate_wal().await;
        }

        // Interrupt the query if this future is dropped. Otherwise the driver's thread would keep running it, and delay
        // the next read.
        let caller = Arc::new(());
        let is_wanted = Arc::downgrade(&caller);
        let handle = slow_reads.get_or_reconnect().await?.lock_handle().await;
        handle
            .map_err(error::to_store_error)?
            .set_progress_handler(STEPS_PER_CANCEL_CHECK, move || is_wanted.strong_count() > 0);

        slow_reads.fetch_rows(query).await
    }
}

#[async_trait]
impl Store for SqliteStore {
    fn is_shared(&self) -> bool {
        !self.is_writer
    }

    /// Returns `i64::MAX`, because SQLite has no rolling upgrades: older dealers refuse to open a migrated file.
    async fn oldest_dealer_schema(&self) -> Result<i64, StoreError> {
        Ok(i64::MAX)
    }

    fn now(&self) -> Option<Micros> {
        None
    }

    async fn table(&self, table: TableId) -> Result<Option<StoredTable>, StoreError> {
        let query = query_as(concat!(include_str!("tables.sql"), "WHERE tables.id = ?")).bind(table);
        Ok(self.connection.lock().await.fetch_rows(query).await?.pop())
    }

    async fn position(&self, table: TableId, _latest: Option<HandId>) -> Result<Option<Position>, StoreError> {
        let query = query_as(include_str!("position.sql")).bind(table);
        Ok(self.connection.lock().await.fetch_rows(query).await?.pop())
    }

    async fn hand(&self, hand: HandId) -> Result<StoredHand, StoreError> {
        let sql = "SELECT seq, hash, bytes, \
                       CAST(CAST(unixepoch('subsec') * 1000000 AS INTEGER) - stored_at AS INTEGER) \
                   FROM hand_records WHERE hand = ? ORDER BY seq";
        let rows: Vec<(Seq, Hash, Vec<u8>, i64)> =
            self.connection.lock().await.fetch_rows(query_as(sql).bind(hand)).await?;
        let idle = idle_duration(rows.last().map_or(0, |last| last.3));
        Ok(StoredHand {
            records: rows.into_iter().map(|(seq, hash, bytes, _)| ChainedRecord { seq, hash, bytes }).collect(),
            idle,
        })
    }

    async fn hand_id(&self, table: TableId, number: u64) -> Result<Option<HandId>, StoreError> {
        let query = query_as("SELECT hand FROM hands WHERE table_id = ? AND number = ?").bind(table);
        let row = self.connection.lock().await.fetch_rows(query.bind(to_integer(number))).await?.pop();
        Ok(row.map(|(hand,)| hand))
    }

    async fn wallet(&self, wallet_key: &WalletKey) -> Result<(Epoch, StoredWallet), StoreError> {
        let query = query_as("SELECT * FROM wallets WHERE player = ?").bind(wallet_key.as_str());
        let wallet = self.connection.lock().await.fetch_rows(query).await?.pop();
        Ok((EPOCH, wallet.unwrap_or_else(|| StoredWallet { key: wallet_key.clone(), tip: Tip::default(), balance: 0 })))
    }

    async fn table_request(&self, table: TableId, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError> {
        let sql = "SELECT * FROM table_records WHERE table_id = ? AND actor = ? AND request_id = ?";
        let query = query_as(sql).bind(table).bind(&key.actor).bind(&key.id);
        Ok(self.connection.lock().await.fetch_rows(query).await?.pop())
    }

    async fn wallet_request(&self, wallet: &WalletKey, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError> {
        let sql = "SELECT * FROM wallet_records \
                   WHERE player = ? AND actor = ? AND request_id = ? AND table_id IS NULL";
        let query = query_as(sql).bind(wallet.as_str()).bind(&key.actor).bind(&key.id);
        Ok(self.connection.lock().await.fetch_rows(query).await?.pop())
    }

    async fn transfers(
        &self,
        query: &TransferQuery,
        after: Option<Seq>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        let select = lists::transfers_query(query, after, limit);
        if query.is_point_read(limit) {
            return self.connection.lock().await.fetch_rows(select).await;
        }
        self.read_list_page(select).await
    }

    async fn lobby(
        &self,
        filter: &LobbyFilter,
        before: Option<(Micros, TableId)>,
        limit: u32,
    ) -> Result<Vec<Row<(Micros, TableId), ListedTable>>, StoreError> {
        self.read_list_page(lists::lobby_query(filter, before, limit)).await
    }

    async fn tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<Row<TableId, StoredTable>>, StoreError> {
        let sql = concat!(include_str!("tables.sql"), "WHERE tables.id > coalesce(?, x'') ORDER BY tables.id LIMIT ?");
        self.connection.lock().await.fetch_rows(query_as(sql).bind(after).bind(limit)).await
    }

    async fn open_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        let query = query_as(include_str!("open_hands.sql")).bind(after).bind(limit);
        let rows: Vec<(TableId, HandId, u64, Seq, i64)> = self.connection.lock().await.fetch_rows(query).await?;
        let hands = rows.into_iter().map(|(table, hand, number, seq, micros)| OpenHand {
            table,
            hand,
            number,
            seq,
            idle: idle_duration(micros),
        });
        Ok(hands.collect())
    }

    async fn overdue_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        let query = query_as(include_str!("overdue_hands.sql")).bind(after).bind(limit);
        let rows: Vec<(TableId, HandId, u64, Seq, i64)> = self.connection.lock().await.fetch_rows(query).await?;
        let hands = rows.into_iter().map(|(table, hand, number, seq, micros)| OpenHand {
            table,
            hand,
            number,
            seq,
            idle: idle_duration(micros),
        });
        Ok(hands.collect())
    }

    async fn idle_tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<TableId>, StoreError> {
        let query = query_as(include_str!("idle_tables.sql")).bind(after).bind(limit);
        let rows: Vec<(TableId,)> = self.connection.lock().await.fetch_rows(query).await?;
        Ok(rows.into_iter().map(|(table,)| table).collect())
    }

    async fn in_play(&self) -> Result<PlayTotals, StoreError> {
        let sql = "SELECT count(*), coalesce(sum(iif(currency = '', bank - rake, 0)), 0), \
             (SELECT count(player1) + count(player2) + count(player3) + count(player4) + count(player5) \
              + count(player6) + count(player7) + count(player8) FROM tables WHERE NOT closed) \
             FROM tables WHERE hand_open";
        let query = query_as(sql);
        let row: Option<(u64, u64, u64)> = self.connection.lock().await.fetch_rows(query).await?.pop();
        Ok(row.map_or_default(|(hands, chips, seats)| PlayTotals { hands, chips, seats }))
    }

    async fn deck(&self, hand: HandId) -> Result<Option<SealedDeck>, StoreError> {
        let query = query_as("SELECT key_id, sealed FROM hands WHERE hand = ?").bind(hand);
        Ok(self.connection.lock().await.fetch_rows(query).await?.pop())
    }

    async fn commit(&self, epoch: Epoch, commit: Commit) -> Result<(), StoreError> {
        validate_commit(&commit)?;
        let outcome = submit_commit(&self.queue, epoch, commit).await;
        if outcome.as_ref().is_err_and(StoreError::is_outage) {
            self.has_failed.store(true, Ordering::Relaxed);
        }
        outcome
    }

    fn parts(&self) -> Parts<'_> {
        Parts { bulk_audit: Some(self), ..Parts::required(self) }
    }

    async fn close(&self) {
        // Close the writer last, so that no read prevents it from emptying the write-ahead log.
        for connection in [&self.slow_reads, &self.lists, &*self.connection] {
            connection.lock().await.close().await;
        }
        *self.temp_folder.lock().await = None;
    }
}

#[cfg(test)]
mod tests;
