//! The store in one `SQLite` file, for one process. It needs no other software.
//!
//! One connection does everything. Whoever uses it has it alone, so a read never sees a batch that is not committed. A
//! commit is on the disk before it is acknowledged.

mod audit_reads;
mod connection;
mod deck_keys;
mod error;
mod file;
mod hand_lists;
mod hands;
mod lists;
mod log;
mod log_audit;
mod rows;
mod strays;
mod tables;
mod types;
mod wallet_lists;
mod writable;
mod writer;

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use async_trait::async_trait;
use sqlx::query::QueryAs;
use sqlx::sqlite::{SqliteArguments, SqliteRow};
use sqlx::{FromRow, Sqlite, query_as};
use tokio::sync::{Mutex, mpsc};

use super::batch::{QUEUE, Waiting, check, submit};
use super::{
    Commit, Epoch, InPlay, ListedTable, LobbyFilter, LogStore, OpenHand, Position, RequestKey, Row, SealedDeck, Store,
    StoreError, StoredHand, StoredTable, StoredTransfer, StoredWallet, TransferQuery, WalletLists,
};
use crate::engine::PlayerId;
use crate::ledger::{HandId, TableId};
use crate::record::{Hash, Micros, Sealed, Seq, Tip};
use connection::Connection;
pub(crate) use file::is_blank;
use rows::{EPOCH, idle};
use types::integer;

/// A store in an `SQLite` file.
pub struct SqliteStore {
    connection: Arc<Mutex<Connection>>,
    /// Held while a part of a long list is read. So only one such read waits for the connection, and commands do not
    /// have to wait for all of them.
    list_gate: Mutex<()>,
    queue: mpsc::Sender<Waiting>,
    /// A write has failed, and no trial write has succeeded since.
    has_failed: AtomicBool,
}

impl SqliteStore {
    /// Opens the database at this path. If there is none, it is created. Must be called within a runtime.
    ///
    /// # Errors
    /// `Held` if another process uses it, `NewerFormat` if a newer version wrote it, `Unusable` if it is from before
    /// 0.1.0, `Corrupt` if it is no database of this service, `Unreachable` if it cannot be read or created.
    pub async fn open(path: &Path) -> Result<SqliteStore, StoreError> {
        let connection = Arc::new(Mutex::new(Connection::open(path).await?));
        let (queue, received) = mpsc::channel(QUEUE);
        tokio::spawn(writer::run(Arc::clone(&connection), received));
        Ok(SqliteStore { connection, list_gate: Mutex::default(), queue, has_failed: AtomicBool::default() })
    }

    /// Reads a part of a long list.
    async fn read_list<R>(&self, query: QueryAs<'_, Sqlite, R, SqliteArguments>) -> Result<Vec<R>, StoreError>
    where
        R: for<'r> FromRow<'r, SqliteRow> + Send + Unpin,
    {
        let _gate = self.list_gate.lock().await;
        self.connection.lock().await.rows(query).await
    }

    /// Opens an existing database. Any other file is left as it is.
    ///
    /// # Errors
    /// As [`SqliteStore::open`]. An empty file is `Corrupt` too.
    pub async fn open_existing(path: &Path) -> Result<SqliteStore, StoreError> {
        if file::is_blank(path) {
            return Err(StoreError::Corrupt("it is not a database of this service: it is empty".to_owned()));
        }
        if !file::is_ours(path)? {
            return Err(StoreError::Corrupt("it is not a database of this service".to_owned()));
        }
        SqliteStore::open(path).await
    }
}

#[async_trait]
impl Store for SqliteStore {
    fn is_shared(&self) -> bool {
        false
    }

    fn now(&self) -> Option<Micros> {
        None
    }

    async fn table(&self, table: TableId) -> Result<Option<StoredTable>, StoreError> {
        let query = query_as(concat!(include_str!("tables.sql"), "WHERE tables.id = ?")).bind(table);
        Ok(self.connection.lock().await.rows(query).await?.pop())
    }

    async fn position(&self, table: TableId, _latest: Option<HandId>) -> Result<Option<Position>, StoreError> {
        let query = query_as(include_str!("position.sql")).bind(table);
        Ok(self.connection.lock().await.rows(query).await?.pop())
    }

    async fn hand(&self, hand: HandId) -> Result<StoredHand, StoreError> {
        let sql = "SELECT seq, hash, bytes, CAST(unixepoch('subsec') * 1000000 AS INTEGER) - stored_at \
                   FROM hand_records WHERE hand = ? ORDER BY seq";
        let rows: Vec<(Seq, Hash, Vec<u8>, i64)> = self.connection.lock().await.rows(query_as(sql).bind(hand)).await?;
        let idle = idle(rows.last().map_or(0, |last| last.3));
        Ok(StoredHand {
            records: rows.into_iter().map(|(seq, hash, bytes, _)| Sealed { seq, hash, bytes }).collect(),
            idle,
        })
    }

    async fn hand_id(&self, table: TableId, number: u64) -> Result<Option<HandId>, StoreError> {
        let query = query_as("SELECT hand FROM hands WHERE table_id = ? AND number = ?").bind(table);
        let row = self.connection.lock().await.rows(query.bind(integer(number))).await?.pop();
        Ok(row.map(|(hand,)| hand))
    }

    async fn wallet(&self, player: &PlayerId) -> Result<(Epoch, StoredWallet), StoreError> {
        let query = query_as("SELECT * FROM wallets WHERE player = ?").bind(player.as_str());
        let wallet = self.connection.lock().await.rows(query).await?.pop();
        let empty = || StoredWallet { player: player.clone(), tip: Tip::default(), balance: 0 };
        Ok((EPOCH, wallet.unwrap_or_else(empty)))
    }

    async fn table_request(&self, table: TableId, key: &RequestKey) -> Result<Option<Sealed>, StoreError> {
        let sql = "SELECT * FROM table_records WHERE table_id = ? AND actor = ? AND request_id = ?";
        let query = query_as(sql).bind(table).bind(&key.actor).bind(&key.id);
        Ok(self.connection.lock().await.rows(query).await?.pop())
    }

    async fn wallet_request(&self, player: &PlayerId, key: &RequestKey) -> Result<Option<Sealed>, StoreError> {
        let sql = "SELECT * FROM wallet_records \
                   WHERE player = ? AND actor = ? AND request_id = ? AND table_id IS NULL";
        let query = query_as(sql).bind(player.as_str()).bind(&key.actor).bind(&key.id);
        Ok(self.connection.lock().await.rows(query).await?.pop())
    }

    async fn transfers(
        &self,
        query: &TransferQuery,
        after: Option<Seq>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        self.read_list(lists::transfers(query, after, limit)).await
    }

    async fn lobby(
        &self,
        filter: &LobbyFilter,
        before: Option<(Micros, TableId)>,
        limit: u32,
    ) -> Result<Vec<Row<(Micros, TableId), ListedTable>>, StoreError> {
        self.read_list(lists::lobby(filter, before, limit)).await
    }

    async fn tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<Row<TableId, StoredTable>>, StoreError> {
        let sql = concat!(include_str!("tables.sql"), "WHERE tables.id > coalesce(?, x'') ORDER BY tables.id LIMIT ?");
        self.connection.lock().await.rows(query_as(sql).bind(after).bind(limit)).await
    }

    async fn open_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        let query = query_as(include_str!("open_hands.sql")).bind(after).bind(limit);
        let rows: Vec<(TableId, HandId, u64, Seq, i64)> = self.connection.lock().await.rows(query).await?;
        let open = |(table, hand, number, seq, micros)| OpenHand { table, hand, number, seq, idle: idle(micros) };
        Ok(rows.into_iter().map(open).collect())
    }

    async fn overdue_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        let query = query_as(include_str!("overdue_hands.sql")).bind(after).bind(limit);
        let rows: Vec<(TableId, HandId, u64, Seq, i64)> = self.connection.lock().await.rows(query).await?;
        let open = |(table, hand, number, seq, micros)| OpenHand { table, hand, number, seq, idle: idle(micros) };
        Ok(rows.into_iter().map(open).collect())
    }

    async fn idle_tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<TableId>, StoreError> {
        let query = query_as(include_str!("idle_tables.sql")).bind(after).bind(limit);
        let rows: Vec<(TableId,)> = self.connection.lock().await.rows(query).await?;
        Ok(rows.into_iter().map(|(table,)| table).collect())
    }

    async fn in_play(&self) -> Result<InPlay, StoreError> {
        let sql = "SELECT count(*), coalesce(sum(iif(currency = '', bank - rake, 0)), 0) FROM tables WHERE hand_open";
        let query = query_as(sql);
        let row: Option<(u64, u64)> = self.connection.lock().await.rows(query).await?.pop();
        Ok(row.map_or_else(InPlay::default, |(hands, chips)| InPlay { hands, chips }))
    }

    async fn deck(&self, hand: HandId) -> Result<Option<SealedDeck>, StoreError> {
        let query = query_as("SELECT key_id, sealed FROM hands WHERE hand = ?").bind(hand);
        Ok(self.connection.lock().await.rows(query).await?.pop())
    }

    async fn commit(&self, epoch: Epoch, commit: Commit) -> Result<(), StoreError> {
        check(&commit)?;
        let outcome = submit(&self.queue, epoch, commit).await;
        if outcome.as_ref().is_err_and(StoreError::is_outage) {
            self.has_failed.store(true, Ordering::Relaxed);
        }
        outcome
    }

    fn wallet_lists(&self) -> Option<&dyn WalletLists> {
        Some(self)
    }

    fn log(&self) -> Option<&dyn LogStore> {
        Some(self)
    }

    async fn close(&self) {
        self.connection.lock().await.close().await;
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicBool, Ordering};

    use tokio::sync::mpsc;
    use tokio::task::yield_now;

    use super::SqliteStore;
    use crate::ledger::HandId;
    use crate::record::{Hash, Sealed, Seq};
    use crate::store::{Act, Commit, Epoch, LobbyFilter, Store, StoreError};

    const HAND: HandId = HandId([1; 16]);

    async fn act(store: &SqliteStore, seq: u8, bytes: usize) -> Result<(), StoreError> {
        let record = Sealed { seq: Seq(seq.into()), hash: Hash([seq; 32]), bytes: vec![7; bytes] };
        store.commit(Epoch(0), Commit::Act(Act { hand: HAND, record })).await
    }

    async fn fresh() -> (SqliteStore, tempfile::TempDir) {
        let folder = tempfile::tempdir().expect("a folder");
        let store = SqliteStore::open(&folder.path().join("razz.db")).await.expect("a store");
        act(&store, 1, 10).await.expect("the first record");
        (store, folder)
    }

    #[tokio::test]
    async fn a_command_does_not_wait_for_all_long_lists() {
        let (store, _folder) = fresh().await;
        let store = Arc::new(store);
        let (ended, mut order) = mpsc::unbounded_channel();
        let busy = store.connection.lock().await;
        for _ in 0..5 {
            let (store, ended) = (Arc::clone(&store), ended.clone());
            tokio::spawn(async move {
                store.lobby(&LobbyFilter::default(), None, 10).await.expect("a list");
                ended.send("list").expect("the test listens");
            });
        }
        // Now the lists wait, and after them the command.
        yield_now().await;
        let command = Arc::clone(&store);
        tokio::spawn(async move {
            act(&command, 2, 10).await.expect("a command");
            ended.send("command").expect("the test listens");
        });
        for _ in 0..10 {
            yield_now().await;
        }
        drop(busy);
        assert_eq!(order.recv().await, Some("list"));
        assert_eq!(order.recv().await, Some("command"));
    }

    async fn records(store: &SqliteStore) -> usize {
        store.hand(HAND).await.expect("the hand").records.len()
    }

    #[tokio::test]
    async fn after_a_failed_commit_the_store_goes_on() {
        static FAILS: AtomicBool = AtomicBool::new(false);
        let (store, _folder) = fresh().await;
        {
            let mut connection = store.connection.lock().await;
            let conn = connection.get().await.expect("a connection");
            conn.lock_handle().await.expect("its handle").set_commit_hook(|| !FAILS.load(Ordering::Relaxed));
        }
        act(&store, 2, 10).await.expect("the hook lets it pass");
        FAILS.store(true, Ordering::Relaxed);
        assert_eq!(act(&store, 3, 10).await, Err(StoreError::OutcomeUnknown));
        // The hook belonged to the old connection.
        assert_eq!(records(&store).await, 2, "nothing was committed");
        act(&store, 3, 10).await.expect("a new attempt");
        assert_eq!(records(&store).await, 3);
    }

    #[tokio::test]
    async fn after_a_full_disk_the_store_goes_on() {
        let (store, _folder) = fresh().await;
        {
            let mut connection = store.connection.lock().await;
            let conn = connection.get().await.expect("a connection");
            sqlx::query("PRAGMA max_page_count = 1").fetch_all(conn).await.expect("no page more");
        }
        let full = act(&store, 2, 200_000).await;
        assert!(matches!(full, Err(StoreError::Unreachable(_))), "{full:?}");
        // The limit belonged to the old connection.
        assert_eq!(records(&store).await, 1, "nothing was committed");
        act(&store, 2, 200_000).await.expect("there is room again");
        assert_eq!(records(&store).await, 2);
    }
}
