//! Tests that need access to the store's private connections.

use std::assert_matches;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use sqlx::{query_as, raw_sql};
use tokio::time::timeout;

use super::SqliteStore;
use crate::ledger::HandId;
use crate::record::{ChainedRecord, Hash, Seq};
use crate::store::interface::{Act, Commit, Epoch, LobbyFilter, Store, StoreError, Writable};

const HAND: HandId = HandId([1; 16]);

/// Sizes of records, in bytes. The large one needs new pages in the database file.
const SMALL_RECORD: usize = 10;
const LARGE_RECORD: usize = 200_000;

async fn commit_action(store: &SqliteStore, seq: u8, bytes: usize) -> Result<(), StoreError> {
    let record = ChainedRecord { seq: Seq(seq.into()), hash: Hash([seq; 32]), bytes: vec![7; bytes] };
    store.commit(Epoch(0), Commit::Act(Act { hand: HAND, record })).await
}

async fn new_store() -> (SqliteStore, tempfile::TempDir) {
    let folder = tempfile::tempdir().expect("a folder");
    let store = SqliteStore::open(&folder.path().join("razz.db")).await.expect("a store");
    commit_action(&store, 1, SMALL_RECORD).await.expect("the first record");
    (store, folder)
}

#[tokio::test]
async fn long_reads_do_not_block_commands() {
    let (store, _folder) = new_store().await;
    let mut slow = store.slow_reads.lock().await;
    let read = raw_sql("BEGIN; SELECT * FROM hand_records");
    read.execute(slow.get_or_reconnect().await.expect("a connection")).await.expect("an open read transaction");

    // A command succeeds while both reading connections are busy.
    let list = store.lists.lock().await;
    commit_action(&store, 2, SMALL_RECORD).await.expect("a command");
    drop(list);

    // A list succeeds while the connection for commands is busy.
    let _command = store.connection.lock().await;
    store.lobby(&LobbyFilter::default(), None, 10).await.expect("a list");
}

#[tokio::test]
async fn slow_read_sees_every_commit() {
    let (store, _folder) = new_store().await;
    for seq in 2..4 {
        commit_action(&store, seq, SMALL_RECORD).await.expect("a command");
        assert_eq!(store.run_slow_read(query_as("SELECT count(*) FROM hand_records")).await, Ok(vec![(seq,)]));
        // The connection is read-only.
        assert!(store.run_slow_read::<()>(query_as("CREATE TABLE notes (text)")).await.is_err());
    }
}

#[tokio::test]
async fn dropping_slow_read_cancels_its_query() {
    let (store, _folder) = new_store().await;
    let read = |sql, millis| timeout(Duration::from_millis(millis), store.run_slow_read::<(i64,)>(query_as(sql)));
    let endless = "WITH RECURSIVE ones (one) AS (SELECT 1 UNION ALL SELECT 1 FROM ones) SELECT count(*) FROM ones";

    assert!(read(endless, 200).await.is_err());
    assert_eq!(read("SELECT 7", 60_000).await, Ok(Ok(vec![(7,)])));
}

#[tokio::test]
async fn deleted_writer_lock_is_reacquired() {
    let (store, folder) = new_store().await;
    std::fs::remove_file(folder.path().join("razz.db-lock")).expect("deleted");

    store.check_writable().await.expect("healthy");

    assert_eq!(SqliteStore::open(&folder.path().join("razz.db")).await.err(), Some(StoreError::Held));
    commit_action(&store, 2, SMALL_RECORD).await.expect("a command");
}

async fn record_count(store: &SqliteStore) -> usize {
    store.hand(HAND).await.expect("the hand").records.len()
}

#[tokio::test]
async fn store_recovers_after_failed_commit() {
    static FAILS: AtomicBool = AtomicBool::new(false);
    let (store, _folder) = new_store().await;
    {
        let mut connection = store.connection.lock().await;
        let conn = connection.get_or_reconnect().await.expect("a connection");
        conn.lock_handle().await.expect("its handle").set_commit_hook(|| !FAILS.load(Ordering::Relaxed));
    }
    commit_action(&store, 2, SMALL_RECORD).await.expect("the hook lets it pass");

    FAILS.store(true, Ordering::Relaxed);
    assert_eq!(commit_action(&store, 3, SMALL_RECORD).await, Err(StoreError::OutcomeUnknown));

    // The store has reconnected, which removed the hook.
    assert_eq!(record_count(&store).await, 2, "nothing was committed");
    commit_action(&store, 3, SMALL_RECORD).await.expect("a new attempt");
    assert_eq!(record_count(&store).await, 3);
}

#[tokio::test]
async fn store_recovers_after_full_disk() {
    let (store, _folder) = new_store().await;
    {
        let mut connection = store.connection.lock().await;
        let conn = connection.get_or_reconnect().await.expect("a connection");
        sqlx::query("PRAGMA max_page_count = 1").fetch_all(conn).await.expect("the page limit is set");
    }

    let full = commit_action(&store, 2, LARGE_RECORD).await;
    assert_matches!(full, Err(StoreError::Unreachable(_)));

    // The store has reconnected, which removed the page limit.
    assert_eq!(record_count(&store).await, 1, "nothing was committed");
    commit_action(&store, 2, LARGE_RECORD).await.expect("there is room again");
    assert_eq!(record_count(&store).await, 2);
}
