//! Tests that need access to the store's private connections.

use std::time::Duration;

use std::sync::atomic::{AtomicBool, Ordering};
use tokio::time::timeout;

use sqlx::{query_as, raw_sql};

use super::SqliteStore;
use crate::ledger::HandId;
use crate::record::{Hash, Sealed, Seq};
use crate::store::{Act, Commit, Epoch, LobbyFilter, Store, StoreError, Writable};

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
async fn commands_lists_and_slow_reads_do_not_wait_for_each_other() {
    let (store, _folder) = fresh().await;
    let mut slow = store.aside.lock().await;
    let read = raw_sql("BEGIN; SELECT * FROM hand_records");
    read.execute(slow.get().await.expect("a connection")).await.expect("an open read transaction");
    let list = store.lists.lock().await;
    act(&store, 2, 10).await.expect("a command");
    drop(list);
    let _command = store.connection.lock().await;
    store.lobby(&LobbyFilter::default(), None, 10).await.expect("a list");
}

#[tokio::test]
async fn a_slow_read_sees_each_commit_and_cannot_write() {
    let (store, _folder) = fresh().await;
    for seq in 2..4 {
        act(&store, seq, 10).await.expect("a command");
        assert_eq!(store.read_aside(query_as("SELECT count(*) FROM hand_records")).await, Ok(vec![(seq,)]));
        assert!(store.read_aside::<()>(query_as("CREATE TABLE notes (text)")).await.is_err());
    }
}

#[tokio::test]
async fn a_slow_read_ends_with_its_caller() {
    let (store, _folder) = fresh().await;
    let read = |sql, millis| timeout(Duration::from_millis(millis), store.read_aside::<(i64,)>(query_as(sql)));
    let endless = "WITH RECURSIVE ones (one) AS (SELECT 1 UNION ALL SELECT 1 FROM ones) SELECT count(*) FROM ones";
    assert!(read(endless, 200).await.is_err());
    assert_eq!(read("SELECT 7", 60_000).await, Ok(Ok(vec![(7,)])));
}

#[tokio::test]
async fn a_deleted_lock_is_taken_again() {
    let (store, folder) = fresh().await;
    std::fs::remove_file(folder.path().join("razz.db-lock")).expect("deleted");
    store.check_writable().await.expect("healthy");
    assert_eq!(SqliteStore::open(&folder.path().join("razz.db")).await.err(), Some(StoreError::Held));
    act(&store, 2, 10).await.expect("a command");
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
    // The store has reconnected, which removed the hook.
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
        sqlx::query("PRAGMA max_page_count = 1").fetch_all(conn).await.expect("the page limit is set");
    }
    let full = act(&store, 2, 200_000).await;
    assert!(matches!(full, Err(StoreError::Unreachable(_))), "{full:?}");
    // The store has reconnected, which removed the page limit.
    assert_eq!(records(&store).await, 1, "nothing was committed");
    act(&store, 2, 200_000).await.expect("there is room again");
    assert_eq!(records(&store).await, 2);
}
