//! Alterations of an SQLite file's schema. `tests/compat/run` audits the files of older releases.

use std::path::Path;

use razz_dealer::internal::store::sqlite::SqliteStore;
use sqlx::migrate::Migrator;
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{ConnectOptions, Connection, Executor, SqliteConnection};
use support::command::{RunOutput, run};
use support::database::tamper;

use super::{Case, assert_passes, assert_schema_findings, reconcile};
use crate::audit::reconcile::played_db::{PlayedDb, TABLE, findings_match};

const ALTERATIONS: &[Case] = &[
    ("DROP TABLE webhooks", &["the table webhooks is missing"]),
    (
        "ALTER TABLE report_rake RENAME TO kept; CREATE VIEW report_rake AS SELECT * FROM kept",
        &["report_rake is a view instead of an ordinary table"],
    ),
    ("ALTER TABLE hands ADD COLUMN id BLOB", &["the table hands has another definition"]),
    ("ALTER TABLE hands ADD COLUMN id INTEGER AS (number + 1)", &["the table hands has another definition"]),
    ("ALTER TABLE hands DROP COLUMN sealed", &["the table hands has another definition"]),
    ("DROP INDEX transfers_by_table", &["the unique index transfers_by_table of wallet_records is missing"]),
    (
        "CREATE TRIGGER more AFTER UPDATE ON report_cursor BEGIN UPDATE report_rake SET rake = 0; END",
        &["the trigger \"more\" of report_cursor runs code that comes from no migration"],
    ),
    // A file that claims an older version must have that version's tables.
    (
        "DELETE FROM _sqlx_migrations WHERE version > 21",
        &[
            "the table tournament_clocks has another definition",
            "the table wallet_records has another definition",
            "the index \"active_or_stopped_clocks\"",
            "the index \"payments_by_currency\"",
            "the index \"payments_by_time\"",
        ],
    ),
];

/// Each case has a part of the definition of `wallet_records`, and its replacement.
const REDEFINITIONS: [(&str, &str); 5] = [
    ("amount     INTEGER NOT NULL", "amount     INTEGER"),
    ("amount     INTEGER", "amount     ANY"),
    ("seat       INTEGER", "seat       INTEGER COLLATE NOCASE"),
    ("PRIMARY KEY (player, seq)", "PRIMARY KEY (player, seq) ON CONFLICT REPLACE"),
    (") STRICT", ")"),
];

const HONEST_CHANGES: [&str; 5] = [
    "CREATE INDEX extra ON wallet_records (amount); CREATE UNIQUE INDEX expression ON wallets (lower(player)); \
     CREATE INDEX partial ON wallet_records (amount) WHERE seat IS NULL",
    "CREATE TABLE notes (id INTEGER PRIMARY KEY AUTOINCREMENT); CREATE VIEW rich AS SELECT * FROM wallets",
    "ANALYZE",
    "REINDEX",
    "VACUUM",
];

fn audit(path: &Path, more: &[&str]) -> RunOutput {
    reconcile(&path.display().to_string(), more)
}

/// Returns SQL that edits the stored definition of a table or an index, but not its contents.
fn redefine(name: &str, old: &str, new: &str) -> String {
    let edit = format!("UPDATE sqlite_schema SET sql = replace(sql, '{old}', '{new}') WHERE name = '{name}'");
    format!("PRAGMA writable_schema = ON; {edit}; PRAGMA writable_schema = RESET")
}

pub(super) async fn check_alterations(cases: &[Case]) {
    let played = PlayedDb::new().await;

    for (change, expected) in cases {
        let path = played.damaged_copy(change).await;

        assert_schema_findings(&audit(&path, &[]), expected, change);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn altered_tables_are_reported() {
    check_alterations(ALTERATIONS).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn printed_pragma_repairs_a_file_that_was_loaded_from_a_dump() {
    let played = PlayedDb::new().await;
    let path = played.damaged_copy("PRAGMA application_id = 0").await;

    let refusal = audit(&path, &[]);
    tamper(&path, refusal.err.rsplit('`').nth(1).expect("a statement")).await;

    assert_eq!(refusal.code, Some(2), "{}", refusal.err);
    assert_passes(&audit(&path, &[]), &refusal.err);
}

#[tokio::test(flavor = "multi_thread")]
async fn file_in_utf16_is_reported() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("wide.db");
    let options = SqliteConnectOptions::new().filename(&path).create_if_missing(true).pragma("encoding", "'UTF-16le'");
    let mut conn = options.connect().await.expect("open");
    let migrator = Migrator::new(support::root().join("migrations/sqlite")).await.expect("the migrations");
    migrator.run_direct(None, &mut conn, false).await.expect("migrated");
    conn.close().await.expect("closed");

    assert_schema_findings(&audit(&path, &[]), &["the file's text is not in UTF-8"], "UTF-16");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn redefined_table_is_reported() {
    let played = PlayedDb::new().await;

    for (old, new) in REDEFINITIONS {
        let path = played.damaged_copy(&redefine("wallet_records", old, new)).await;

        assert_schema_findings(&audit(&path, &[]), &["the table wallet_records has another definition"], new);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn false_index_is_reported_by_a_full_audit() {
    let played = PlayedDb::new().await;
    // The index holds no rows, but claims to hold all payments.
    let create = "CREATE INDEX deposits ON wallet_records (stored_at, amount) WHERE amount > 1e15";
    let path =
        played.damaged_copy(&format!("{create}; {}", redefine("deposits", "amount > 1e15", "seat IS NULL"))).await;

    let full = audit(&path, &[]);
    let one_table = audit(&path, &["--table", &TABLE.to_string()]);

    assert_eq!(full.code, Some(1), "{}", full.err);
    assert!(full.out.contains("integrity check: \"row 1 missing from index deposits\""), "{}", full.out);
    assert_passes(&one_table, "only a full audit reads the whole file");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn maintenance_and_backups_cause_no_finding() {
    let played = PlayedDb::new().await;
    let path = played.copy();

    for change in HONEST_CHANGES {
        tamper(&path, change).await;

        assert_passes(&audit(&path, &[]), change);
    }

    let copy = path.with_file_name("backup.db");
    let [from, to] = [&path, &copy].map(|path| path.display().to_string());
    assert_passes(&run(&["backup", "--database", &from, "--out", &to]), "a backup");
    assert_passes(&audit(&copy, &[]), "a backup");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn file_of_each_schema_version_passes() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("old.db");
    let migrator = Migrator::new(support::root().join("migrations/sqlite")).await.expect("the migrations");

    for migration in migrator.iter() {
        let mut conn =
            SqliteConnectOptions::new().filename(&path).create_if_missing(true).connect().await.expect("open");
        migrator.run_direct(Some(migration.version), &mut conn, false).await.expect("migrated");
        conn.close().await.expect("closed");

        assert_passes(&audit(&path, &[]), &migration.description);
    }
}

/// A query fails partway through the audit. The error must include the findings up to that point.
#[tokio::test(flavor = "multi_thread")]
async fn aborted_audit_keeps_earlier_findings() {
    let played = PlayedDb::new().await;
    let path = played.damaged_copy("UPDATE tables SET player1 = 'thief' WHERE id = :T").await;
    let mut connection = SqliteConnection::connect(&format!("sqlite:{}", path.display())).await.expect("the file");
    connection.execute("DROP TABLE wallets").await.expect("dropped");
    connection.close().await.expect("closed");
    let store = SqliteStore::open(&path).await.expect("a store");

    let unfinished =
        razz_dealer::audit::reconcile_with_warnings(&store, None, &mut |_| {}).await.expect_err("there are no wallets");

    let findings = played.names.describe(&unfinished.so_far.findings);
    let expected =
        ["record: database: *the table wallets is missing", "record: table T: the player of seat 1 is thief"];
    assert!(findings_match(&findings, &expected), "{findings:#?}");
    assert!(unfinished.to_string().starts_with("not finished after "), "{unfinished}");
}
