//! Tests database files that were cut off, damaged, or copied without some of their auxiliary files.

use std::assert_matches;
use std::fs;
use std::path::{Path, PathBuf};

use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::store::{Store, StoreError};
use sqlx::Connection;
use support::model::Model;
use tempfile::TempDir;

use super::{
    assert_exits, assert_matches_model, open_error, open_store, path_str, populate, raw_connection, run_sql,
    temp_db_path,
};

const PAGE_BYTES: u64 = 4096;

fn file_length(path: &Path) -> u64 {
    fs::metadata(path).expect("a file").len()
}

fn set_length(path: &Path, bytes: u64) {
    fs::File::options().write(true).open(path).and_then(|file| file.set_len(bytes)).expect("resized");
}

/// Checks that `backup` fails with `expected`, and that it leaves no file.
fn assert_backup_is_refused(path: &Path, expected: &str) {
    let folder = tempfile::tempdir().expect("a folder");

    assert_exits(path, &["backup", "--out", path_str(&folder.path().join("copy.db"))], 2, expected);

    assert_eq!(fs::read_dir(&folder).expect("the folder").count(), 0, "{expected}");
}

#[tokio::test]
async fn backup_refuses_a_file_that_is_cut_off() {
    let (_folder, path) = temp_db_path();
    populate(&path).await;
    let whole = file_length(&path);

    for (bytes, expected) in [
        (whole - 1, "the end of the file is cut off"),
        (whole - 256, "the end of the file is cut off"),
        (whole - PAGE_BYTES, "the stored data is damaged"),
        (PAGE_BYTES + 1, "the end of the file is cut off"),
        (PAGE_BYTES, "it is empty"),
        (0, "it is empty"),
    ] {
        set_length(&path, bytes);

        assert_backup_is_refused(&path, expected);
    }
}

#[tokio::test]
async fn backup_refuses_a_copy_that_fails_the_integrity_check() {
    // Each case creates something, then redefines it so that its rows no longer fit, and has the expected error.
    // SQLite copies such rows without complaint, and no audit of the records reads them.
    for (create, redefine, expected) in [
        (
            "CREATE INDEX extra ON wallet_records (amount)",
            "CREATE INDEX extra ON wallet_records (seq)",
            "missing from index extra",
        ),
        (
            "CREATE TABLE extra (note); INSERT INTO extra VALUES (NULL)",
            "CREATE TABLE extra (note NOT NULL)",
            "the stored data is damaged: NULL value in extra.note",
        ),
    ] {
        let (_folder, path) = temp_db_path();
        populate(&path).await;
        let mut conn = raw_connection(&path).await;
        let update = format!("UPDATE sqlite_schema SET sql = '{redefine}' WHERE name = 'extra'");
        run_sql(&mut conn, &format!("{create}; PRAGMA writable_schema = ON; {update}")).await.expect("damaged");
        conn.close().await.expect("closed");

        assert_backup_is_refused(&path, expected);
    }
}

/// The files of a database that was never closed. All but its first page is only in the write-ahead log.
struct YoungDatabase {
    main: Vec<u8>,
    wal: Vec<u8>,
    model: Model,
}

impl YoungDatabase {
    async fn create() -> YoungDatabase {
        let (_folder, path) = temp_db_path();
        let store = open_store(&path).await;
        let model = Model::with_open_hand(&store, 1).await;
        let [main, wal] = ["db", "db-wal"].map(|name| fs::read(path.with_extension(name)).expect("a file"));
        store.close().await;

        assert!(!main.windows(4).any(|bytes| bytes == b"Razz"), "the application ID must be only in the log");
        YoungDatabase { main, wal, model }
    }

    /// Writes the main file and the write-ahead log into a new folder, without the `-shm` file.
    fn copy(&self) -> (TempDir, PathBuf) {
        let (folder, path) = temp_db_path();
        fs::write(&path, &self.main).expect("written");
        fs::write(path.with_extension("db-wal"), &self.wal).expect("written");
        (folder, path)
    }
}

#[tokio::test]
async fn young_database_is_recovered_from_its_write_ahead_log_alone() {
    let young = YoungDatabase::create().await;

    // A checkpoint on a full disk can leave a part of the second page in the main file.
    for bytes in [PAGE_BYTES, PAGE_BYTES + 100] {
        let (folder, path) = young.copy();
        set_length(&path, bytes);

        assert_exits(&path, &["backup", "--out", path_str(&folder.path().join("copy.db"))], 0, "hands: 1");
        let reader = SqliteStore::open_reader(&path).await.expect("a reader");
        assert_matches_model(&reader, &young.model).await;
        reader.close().await;
        let writer = SqliteStore::open_existing(&path).await.expect("a writer");
        assert_matches_model(&writer, &young.model).await;
    }
}

#[tokio::test]
async fn write_ahead_log_is_kept_if_the_main_file_is_lost() {
    let young = YoungDatabase::create().await;

    for bytes in [None, Some(0), Some(PAGE_BYTES - 1)] {
        let (_folder, path) = young.copy();
        match bytes {
            Some(bytes) => set_length(&path, bytes),
            None => fs::remove_file(&path).expect("deleted"),
        }

        let error = open_error(&path).await;

        assert_matches!(&error, StoreError::Corrupt(why) if why.contains("but its -wal file is not"));
        assert!(fs::read(path.with_extension("db-wal")).is_ok_and(|wal| wal == young.wal), "{bytes:?}");
    }
}

#[tokio::test]
async fn foreign_file_is_not_called_cut_off() {
    let (_folder, path) = temp_db_path();
    fs::write(&path, [b'x'; 5000]).expect("written");
    // An empty write-ahead log cannot hold the header.
    fs::write(path.with_extension("db-wal"), "").expect("written");

    let error = SqliteStore::open_existing(&path).await.err();

    assert_eq!(error, Some(StoreError::ForeignDatabase));
}
