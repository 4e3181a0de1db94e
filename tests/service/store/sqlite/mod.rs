//! Tests that are specific to the `SQLite` store: a file with a single writer, and schema rules that apply to every
//! program that opens it.

mod backup;
mod constraints;
mod incomplete_files;
mod read_only;
mod sharing;
mod upgrade;

use std::assert_matches;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::store::{AuditReads, LobbyFilter, Store, StoreError};
use sqlx::sqlite::{SqliteConnectOptions, SqliteConnection};
use sqlx::{AssertSqlSafe, ConnectOptions, Connection};
use support::model::Model;
use tempfile::TempDir;

use super::{SharedStore, assert_matches_model};

/// Opens a new store, and returns it with its temporary directory.
pub(super) async fn fresh() -> (SharedStore, TempDir) {
    let (folder, path) = temp_db_path();
    (Arc::new(open_store(&path).await), folder)
}

fn temp_db_path() -> (TempDir, PathBuf) {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("razz.db");
    (folder, path)
}

async fn open_store(path: &Path) -> SqliteStore {
    support::timeouts::tolerate_busy_machine();
    SqliteStore::open(path).await.expect("a store")
}

async fn open_error(path: &Path) -> StoreError {
    SqliteStore::open(path).await.err().expect("a database that must be refused")
}

/// Opens the file directly, as a generic database tool would.
async fn raw_connection(path: &Path) -> SqliteConnection {
    SqliteConnectOptions::new().filename(path).foreign_keys(false).connect().await.expect("a connection")
}

/// Runs the statements in `sql` in one transaction.
async fn run_sql(conn: &mut SqliteConnection, sql: &str) -> Result<(), String> {
    let mut transaction = conn.begin().await.expect("a transaction");
    sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut *transaction).await.map_err(|error| error.to_string())?;
    transaction.commit().await.map_err(|error| error.to_string())
}

/// Returns the schema version of a database file.
async fn schema_version(path: &Path) -> i64 {
    let mut conn = raw_connection(path).await;
    let version = sqlx::query_scalar("SELECT max(version) FROM _sqlx_migrations").fetch_one(&mut conn).await;
    conn.close().await.expect("closed");
    version.expect("a version")
}

fn path_str(path: &Path) -> &str {
    path.to_str().expect("UTF-8")
}

/// Runs a CLI command on `database`, and checks that it exits with `code` and prints `expected`. Returns its stdout and
/// stderr combined.
fn assert_exits(database: &Path, command: &[&str], code: i32, expected: &str) -> String {
    let ended = support::command::run(&[command, &["--database", path_str(database)]].concat());
    let output = ended.out + &ended.err;
    assert!(ended.code == Some(code) && output.contains(expected), "{command:?} ended with {:?}: {output}", ended.code);
    output
}

/// Creates a database with one settled hand and one open hand, closes it, and returns its model.
async fn populate(path: &Path) -> Model {
    let store = open_store(path).await;
    let mut model = Model::with_played_hand(&store, 1).await;
    model.commit(&store, model.settle("settle")).await.expect("settled");
    model.commit(&store, model.deposit(1, "more", 100)).await.expect("deposited");
    model.commit(&store, model.deal("deal again")).await.expect("dealt");
    store.close().await;
    model
}

#[tokio::test]
async fn reopened_database_keeps_its_data() {
    let (_folder, path) = temp_db_path();
    let mut model = populate(&path).await;

    let store = SqliteStore::open_existing(&path).await.expect("a store");

    assert_matches_model(&store, &model).await;
    model.commit(&store, model.act("act")).await.expect("the hand goes on");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn large_sums_are_exact() {
    let (store, _folder) = fresh().await;
    super::audit::large_sums_are_exact(store).await;
}

#[tokio::test]
async fn database_files_are_readable_only_by_owner() {
    let (folder, path) = temp_db_path();
    let store = open_store(&path).await;
    Model::with_open_hand(&store, 1).await;

    for file in std::fs::read_dir(folder.path()).expect("the folder") {
        let file = file.expect("a file");
        let mode = file.metadata().expect("its rights").permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "{:?}", file.path());
    }
}

#[tokio::test]
async fn closed_store_returns_unreachable_error() {
    let (_folder, path) = temp_db_path();
    let store = open_store(&path).await;
    let model = Model::with_open_hand(&store, 1).await;

    store.close().await;

    let assert_unreachable = |error: Option<StoreError>| assert_matches!(error, Some(StoreError::Unreachable(_)));
    assert_unreachable(store.commit(model.epoch, model.act("act")).await.err());
    assert_unreachable(store.table(model.id).await.err());
    assert_unreachable(store.parts().log_audit.chip_totals_by_currency().await.err());
    store.close().await;
}

#[tokio::test]
async fn newer_schema_is_rejected_and_left_unchanged() {
    let (_folder, path) = temp_db_path();
    populate(&path).await;
    let known = schema_version(&path).await;
    let mut conn = raw_connection(&path).await;
    let newer = "INSERT INTO _sqlx_migrations (version, description, success, checksum, execution_time) \
                 VALUES (8000, 'later', TRUE, x'00', 0), (9000, 'later still', TRUE, x'00', 0)";
    run_sql(&mut conn, newer).await.expect("written by a later version");
    conn.close().await.expect("closed");
    let before = std::fs::read(&path).expect("the file");

    assert_eq!(open_error(&path).await, StoreError::NewerFormat { found: 9000, known });
    assert_eq!(SqliteStore::open_reader(&path).await.err(), Some(open_error(&path).await));
    assert!(before == std::fs::read(&path).expect("the file"), "the file was changed");
}

#[tokio::test]
async fn corrupt_or_foreign_database_cannot_be_opened() {
    let (folder, path) = temp_db_path();
    let assert_refused = |error: StoreError| {
        assert_matches!(error, StoreError::Unrecognised(_) | StoreError::ForeignDatabase);
        assert!(!error.to_string().contains("damaged"), "{error}");
    };

    std::fs::write(&path, "Dear diary, today I was dealt the wheel.".repeat(100)).expect("written");
    assert_refused(open_error(&path).await);

    let foreign = folder.path().join("foreign.db");
    std::fs::write(&foreign, "").expect("written");
    let mut conn = raw_connection(&foreign).await;
    run_sql(&mut conn, "CREATE TABLE recipes (name TEXT)").await.expect("somebody's table");
    conn.close().await.expect("closed");
    assert_refused(open_error(&foreign).await);

    let changed = folder.path().join("changed.db");
    populate(&changed).await;
    let mut conn = raw_connection(&changed).await;
    run_sql(&mut conn, "UPDATE _sqlx_migrations SET checksum = x'00'").await.expect("changed");
    conn.close().await.expect("closed");
    assert_refused(open_error(&changed).await);

    let empty = folder.path().join("empty.db");
    std::fs::write(&empty, "").expect("written");
    assert_refused(SqliteStore::open_existing(&empty).await.err().expect("an error"));
    assert_eq!(std::fs::read(&empty).expect("the file"), b"", "the file was changed");

    let nowhere = open_error(&folder.path().join("no/such/folder/razz.db")).await;
    assert_matches!(nowhere, StoreError::Unreachable(_));
}

/// Damages the database by dropping the protective triggers and then deleting rows.
#[tokio::test]
async fn deleted_rows_affect_only_their_own_table() {
    let (_folder, path) = temp_db_path();
    let model = populate(&path).await;
    let store = open_store(&path).await;
    let other = Model::with_open_hand(&store, 2).await;
    let hand = store.hand_id(model.id, 1).await.expect("an answer").expect("the settled hand");
    store.close().await;

    // Delete the first table's settled hand, its latest record, and the wallet of its first player.
    let mut conn = raw_connection(&path).await;
    let damage = "DROP TRIGGER hands_are_kept; DROP TRIGGER table_records_are_kept; DROP TRIGGER wallets_are_kept; \
                  DELETE FROM hands WHERE number = 1 AND table_id = (SELECT min(id) FROM tables); \
                  DELETE FROM table_records WHERE seq = 3 AND table_id = (SELECT min(id) FROM tables); \
                  DELETE FROM wallets WHERE player = 'p1-of-1'";
    run_sql(&mut conn, damage).await.expect("damaged");
    conn.close().await.expect("closed");

    let store = open_store(&path).await;
    let orphans = store.strays(9).await.expect("strays");
    let orphans: Vec<String> = orphans.iter().map(|orphan| format!("{}: no {}", orphan.what, orphan.missing)).collect();
    let expected = [
        format!("records of hand {hand}: no hand"),
        format!("results of hand {hand}: no hand"),
        "transfers of p1-of-1: no wallet".to_owned(),
    ];
    assert_eq!(orphans, expected);

    assert_matches!(store.table(model.id).await, Err(StoreError::Corrupt(_)));
    let tables = store.tables(None, 9).await.expect("both tables");
    assert!(tables[0].row.is_err() && tables[1].row.is_ok(), "{tables:?}");

    // The damaged table is the older one, so it is listed last. Its key still works as a page cursor.
    let lobby = store.lobby(&LobbyFilter::default(), None, 9).await.expect("both tables");
    assert!(lobby[0].row.is_ok() && matches!(lobby[1].row, Err(StoreError::Corrupt(_))), "{lobby:?}");
    assert_eq!(store.lobby(&LobbyFilter::default(), Some(lobby[1].key), 9).await, Ok(vec![]));
    assert_matches_model(&store, &other).await;
}
