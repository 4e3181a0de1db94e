//! Tests that a database file allows one writing process and any number of readers.

use std::fs;
use std::path::Path;
use std::time::Duration;

use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::store::{Store, StoreError};
use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode, SqliteLockingMode};
use sqlx::{ConnectOptions, Connection, SqliteConnection, raw_sql};
use support::command::ServeProcess;
use support::model::Model;

use super::upgrade::create_old_database;
use super::{
    assert_exits, assert_matches_model, open_error, open_store, path_str, populate, raw_connection, run_sql,
    schema_version, temp_db_path,
};

/// Opens the file with the exclusive locking that release 0.1.0 uses.
async fn open_like_release_0_1(path: &Path) -> Result<SqliteConnection, sqlx::Error> {
    let options = SqliteConnectOptions::new().filename(path).busy_timeout(Duration::from_millis(250));
    let options = options.locking_mode(SqliteLockingMode::Exclusive).journal_mode(SqliteJournalMode::Wal);
    let mut conn = options.connect().await?;
    raw_sql("SELECT * FROM _sqlx_migrations").execute(&mut conn).await?;
    Ok(conn)
}

#[tokio::test]
async fn second_writer_is_rejected_even_if_file_is_linked_or_renamed() {
    let (folder, path) = temp_db_path();
    populate(&path).await;
    let serve = ServeProcess::start(&path);
    let [soft, hard, moved] = ["soft.db", "hard.db", "moved.db"].map(|name| folder.path().join(name));
    std::os::unix::fs::symlink(&path, &soft).expect("a link");
    fs::hard_link(&path, &hard).expect("a link");

    for name in [&path, &soft, &hard] {
        assert_eq!(open_error(name).await, StoreError::Held, "{name:?}");
    }
    assert_exits(&soft, &["reconcile"], 0, "");
    // A reader that used the hard link would not find the write-ahead log, so it must be rejected.
    assert_exits(&hard, &["reconcile"], 3, "another process is using the database");

    fs::remove_file(&hard).expect("deleted");
    fs::rename(&path, &moved).expect("moved");
    assert_eq!(open_error(&moved).await, StoreError::Held);
    fs::rename(&moved, &path).expect("moved back");

    // Once the dealer is gone, another writer is accepted.
    serve.kill();
    Model::with_open_hand(&open_store(&soft).await, 2).await;
}

#[tokio::test]
async fn second_store_in_same_process_preserves_file_locks() {
    let (folder, path) = temp_db_path();
    populate(&path).await;
    let _store = open_store(&path).await;

    assert_eq!(SqliteStore::open_existing(&path).await.err(), Some(StoreError::Held));
    SqliteStore::open_reader(&path).await.expect("a reader").close().await;

    // If the locks were lost, this command would assume that it is the last user and delete the write-ahead log.
    assert_exits(&path, &["keys", "list"], 0, "");
    assert!(folder.path().join("razz.db-wal").exists());
}

#[tokio::test]
async fn release_0_1_and_current_version_lock_each_other_out() {
    let (folder, path) = temp_db_path();
    populate(&path).await;
    let old = folder.path().join("old.db");
    let copy = folder.path().join("copy.db");
    create_old_database(&old, 1, &path).await;

    let _serve = ServeProcess::start(&path);
    assert!(open_like_release_0_1(&path).await.is_err_and(|error| error.to_string().contains("locked")));

    let released = open_like_release_0_1(&old).await.expect("nobody has it");
    for command in [&["serve", "--listen", "127.0.0.1:0"][..], &["reconcile"], &["backup", "--out", path_str(&copy)]] {
        assert_exits(&old, command, 3, "another process is using the database");
    }
    released.close().await.expect("closed");
    assert_eq!(schema_version(&old).await, 1);
}

#[tokio::test]
async fn reader_rejects_older_schema_while_writer_holds_lock() {
    const OLD_SCHEMA: i64 = 6;
    let (folder, path) = temp_db_path();
    let model = populate(&path).await;
    let old = folder.path().join("old.db");
    create_old_database(&old, OLD_SCHEMA, &path).await;

    let writer = fs::File::create(folder.path().join("old.db-lock")).expect("a file");
    writer.lock().expect("locked, as by a dealer of that schema");
    assert_eq!(SqliteStore::open_reader(&old).await.err(), Some(StoreError::Held));
    assert_eq!(schema_version(&old).await, OLD_SCHEMA);

    writer.unlock().expect("unlocked");
    assert_matches_model(&SqliteStore::open_reader(&old).await.expect("a reader"), &model).await;
}

#[tokio::test]
async fn reader_sees_successive_writers_and_cannot_write() {
    let (folder, path) = temp_db_path();
    let mut model = populate(&path).await;
    let reader = SqliteStore::open_reader(&path).await.expect("a reader");
    assert!(reader.is_shared(), "its caches must be checked");

    for request in ["one", "two"] {
        assert!(reader.commit(model.epoch, model.deposit(1, request, 5)).await.is_err());
        let store = open_store(&path).await;
        model.commit(&store, model.deposit(1, request, 5)).await.expect("deposited");
        assert_matches_model(&reader, &model).await;
        store.close().await;
    }

    reader.close().await;
    assert_eq!(fs::read_dir(folder.path()).expect("the folder").count(), 1, "only the database stays");
}

#[tokio::test]
async fn external_database_lock_causes_an_outage() {
    let (_folder, path) = temp_db_path();
    let store = open_store(&path).await;
    let mut model = Model::with_open_hand(&store, 1).await;

    let mut outside = raw_connection(&path).await;
    raw_sql("BEGIN IMMEDIATE").execute(&mut outside).await.expect("locked");
    let refused = store.commit(model.epoch, model.act("act")).await.expect_err("no write");
    assert!(refused.is_outage() && refused.to_string().contains("another program has locked"), "{refused}");
    assert_matches_model(&store, &model).await;
    assert_eq!(store.commit(model.epoch, model.act("act")).await, Err(refused));

    outside.close().await.expect("closed");
    // Other writers must be rejected even though the store has not reconnected yet.
    assert_eq!(open_error(&path).await, StoreError::Held);
    assert!(open_like_release_0_1(&path).await.is_err());
    model.commit(&store, model.act("act")).await.expect("the hand goes on");
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn long_read_blocks_no_commit_and_wal_shrinks_afterwards() {
    /// The size in bytes to which the store truncates its write-ahead log.
    const LIMIT: u64 = 128 << 20;
    let (_folder, path) = temp_db_path();
    let store = open_store(&path).await;
    let mut model = Model::with_open_hand(&store, 1).await;
    let wal_bytes = || fs::metadata(path.with_extension("db-wal")).expect("the log").len();

    let mut reader = raw_connection(&path).await;
    raw_sql("BEGIN; SELECT * FROM tables").execute(&mut reader).await.expect("a read that goes on");
    run_sql(&mut raw_connection(&path).await, &format!("CREATE TABLE ballast AS SELECT zeroblob({LIMIT})"))
        .await
        .expect("written");
    for request in ["one", "two"] {
        model.commit(&store, model.deposit(1, request, 5)).await.expect("deposited");
    }
    assert!(wal_bytes() > LIMIT);

    reader.close().await.expect("closed");
    for request in ["three", "four"] {
        model.commit(&store, model.deposit(1, request, 5)).await.expect("deposited");
    }
    assert!(wal_bytes() <= LIMIT);
}
