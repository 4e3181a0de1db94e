//! Tests that a database file allows one writing process and any number of readers.

use std::fs;
use std::path::Path;
use std::time::Duration;

use razz_dealer::store::sqlite::SqliteStore;
use razz_dealer::store::{Store, StoreError};
use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode, SqliteLockingMode};
use sqlx::{ConnectOptions, Connection, SqliteConnection, raw_sql};
use support::command::Serve;
use support::model::Model;

use super::upgrade::write_old;
use super::{ends, filled, open, place, plain, refusal, run, schema, stands, text};

/// Opens the file with the exclusive locking that release 0.1.0 uses.
async fn as_released(path: &Path) -> Result<SqliteConnection, sqlx::Error> {
    let options = SqliteConnectOptions::new().filename(path).busy_timeout(Duration::from_millis(250));
    let options = options.locking_mode(SqliteLockingMode::Exclusive).journal_mode(SqliteJournalMode::Wal);
    let mut conn = options.connect().await?;
    raw_sql("SELECT * FROM _sqlx_migrations").execute(&mut conn).await?;
    Ok(conn)
}

#[tokio::test]
async fn a_second_writer_is_refused_under_every_name() {
    let (folder, path) = place();
    filled(&path).await;
    let serve = Serve::start(&path);
    let [soft, hard, moved] = ["soft.db", "hard.db", "moved.db"].map(|name| folder.path().join(name));
    std::os::unix::fs::symlink(&path, &soft).expect("a link");
    fs::hard_link(&path, &hard).expect("a link");
    for name in [&path, &soft, &hard] {
        assert_eq!(refusal(name).await, StoreError::Held, "{name:?}");
    }
    ends(&soft, &["reconcile"], 0, "");
    // A reader that used the hard link would not find the write-ahead log, so it must be rejected.
    ends(&hard, &["reconcile"], 3, "another process is using the database");
    fs::remove_file(&hard).expect("deleted");
    fs::rename(&path, &moved).expect("moved");
    assert_eq!(refusal(&moved).await, StoreError::Held);
    fs::rename(&moved, &path).expect("moved back");
    serve.kill();
    Model::dealt(&open(&soft).await, 2).await;
}

#[tokio::test]
async fn a_second_store_in_the_process_does_not_end_the_locks_of_the_first() {
    let (folder, path) = place();
    filled(&path).await;
    let _store = open(&path).await;
    assert_eq!(SqliteStore::open_existing(&path).await.err(), Some(StoreError::Held));
    SqliteStore::open_reader(&path).await.expect("a reader").close().await;
    // If the locks were lost, this command would assume that it is the last user and delete the write-ahead log.
    ends(&path, &["keys", "list"], 0, "");
    assert!(folder.path().join("razz.db-wal").exists());
}

#[tokio::test]
async fn the_last_release_and_this_version_refuse_each_other() {
    let (folder, path) = place();
    filled(&path).await;
    let (old, copy) = (folder.path().join("old.db"), folder.path().join("copy.db"));
    write_old(&old, 1, &path).await;
    let _serve = Serve::start(&path);
    assert!(as_released(&path).await.is_err_and(|error| error.to_string().contains("locked")));

    let released = as_released(&old).await.expect("nobody has it");
    for command in [&["serve", "--listen", "127.0.0.1:0"][..], &["reconcile"], &["backup", "--out", text(&copy)]] {
        ends(&old, command, 3, "another process is using the database");
    }
    released.close().await.expect("closed");
    assert_eq!(schema(&old).await, 1);
}

#[tokio::test]
async fn an_older_schema_is_read_only_without_a_writer() {
    let (folder, path) = place();
    let model = filled(&path).await;
    let old = folder.path().join("old.db");
    write_old(&old, 6, &path).await;
    let writer = fs::File::create(folder.path().join("old.db-lock")).expect("a file");
    writer.lock().expect("locked, as by a dealer of that schema");
    assert_eq!(SqliteStore::open_reader(&old).await.err(), Some(StoreError::Held));
    assert_eq!(schema(&old).await, 6);
    writer.unlock().expect("unlocked");
    stands(&SqliteStore::open_reader(&old).await.expect("a reader"), &model).await;
}

#[tokio::test]
async fn a_reader_follows_writers_that_come_and_go_and_cannot_write() {
    let (folder, path) = place();
    let mut model = filled(&path).await;
    let reader = SqliteStore::open_reader(&path).await.expect("a reader");
    assert!(reader.is_shared(), "its caches must be checked");
    for request in ["one", "two"] {
        assert!(reader.commit(model.epoch, model.deposit(1, request, 5)).await.is_err());
        let store = open(&path).await;
        model.commit(&store, model.deposit(1, request, 5)).await.expect("deposited");
        stands(&reader, &model).await;
        store.close().await;
    }
    reader.close().await;
    assert_eq!(fs::read_dir(folder.path()).expect("the folder").count(), 1, "only the database stays");
}

#[tokio::test]
async fn an_outside_write_lock_is_an_outage_in_which_no_other_writer_gets_in() {
    let (_folder, path) = place();
    let store = open(&path).await;
    let mut model = Model::dealt(&store, 1).await;
    let mut outside = plain(&path).await;
    raw_sql("BEGIN IMMEDIATE").execute(&mut outside).await.expect("locked");
    let refused = store.commit(model.epoch, model.act("act")).await.expect_err("no write");
    assert!(refused.is_outage() && refused.to_string().contains("another program has locked"), "{refused}");
    stands(&store, &model).await;
    assert_eq!(store.commit(model.epoch, model.act("act")).await, Err(refused));
    outside.close().await.expect("closed");
    // Other writers must be rejected even though the store has not reconnected yet.
    assert_eq!(refusal(&path).await, StoreError::Held);
    assert!(as_released(&path).await.is_err());
    model.commit(&store, model.act("act")).await.expect("the hand goes on");
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn a_long_read_stops_no_command_and_the_write_ahead_log_shrinks_after_it() {
    const LIMIT: u64 = 128 << 20;
    let (_folder, path) = place();
    let store = open(&path).await;
    let mut model = Model::dealt(&store, 1).await;
    let wal_bytes = || fs::metadata(path.with_extension("db-wal")).expect("the log").len();
    let mut reader = plain(&path).await;
    raw_sql("BEGIN; SELECT * FROM tables").execute(&mut reader).await.expect("a read that goes on");
    run(&mut plain(&path).await, &format!("CREATE TABLE ballast AS SELECT zeroblob({LIMIT})")).await.expect("written");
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
