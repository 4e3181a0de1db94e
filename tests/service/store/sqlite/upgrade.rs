//! Tests that migrating an older file preserves its rows, schema rules and signed log, even though the `wallets` table
//! is recreated.

use std::path::Path;

use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::store::staff::{StaffQuery, StaffRecord};
use sqlx::migrate::Migrator;
use sqlx::{AssertSqlSafe, Connection, SqliteConnection};
use support::command::{OutputWithTimeout, command};
use support::model::{Model, currency};

use super::{assert_matches_model, open_store, populate, raw_connection, run_sql, temp_db_path};

async fn query_strings(conn: &mut SqliteConnection, sql: &str) -> Vec<String> {
    sqlx::query_scalar(AssertSqlSafe(sql)).fetch_all(conn).await.expect(sql)
}

/// Creates a database at `path` with the older version `schema`, and copies the rows of `source` into it.
pub(super) async fn create_old_database(path: &Path, schema: i64, source: &Path) {
    std::fs::write(path, "").expect("written");
    let mut conn = raw_connection(path).await;
    let migrator = Migrator::new(support::root().join("migrations/sqlite")).await.expect("the migrations");
    migrator.run_to(schema, &mut conn).await.expect("an older schema");

    sqlx::query("ATTACH ? AS source").bind(source.to_str()).execute(&mut conn).await.expect("attached");
    // Drop the triggers during the copy, so that the rows are inserted unchanged.
    let triggers = "FROM main.sqlite_schema WHERE type = 'trigger'";
    let drops = query_strings(&mut conn, &format!("SELECT 'DROP TRIGGER main.' || name {triggers}")).await;
    let creates = query_strings(&mut conn, &format!("SELECT sql {triggers}")).await;
    let copies = "SELECT format('INSERT OR REPLACE INTO main.%s SELECT %s FROM source.%s', one.name, \
                      (SELECT group_concat(name) FROM pragma_table_info(one.name, 'main')), one.name) \
                  FROM main.sqlite_schema AS one WHERE type = 'table' AND name <> '_sqlx_migrations'";
    let copies = query_strings(&mut conn, copies).await;
    let old_reports = (schema >= 11).then(|| "UPDATE report_cursor SET version = 1".to_owned()).into_iter().collect();
    run_sql(&mut conn, &[drops, copies, creates, old_reports].concat().join(";\n")).await.expect("copied");
    conn.close().await.expect("closed");
}

/// Returns all wallets, all leaves of the signed log, and the schema, as text.
async fn dump_database(path: &Path) -> Vec<String> {
    let mut conn = raw_connection(path).await;
    let sql = "SELECT concat_ws(' ', player, seq, hex(hash), balance) FROM wallets \
               UNION ALL SELECT hex(leaf) FROM tlog_leaves \
               UNION ALL SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL ORDER BY 1";
    let contents = query_strings(&mut conn, sql).await;
    conn.close().await.expect("closed");
    contents
}

#[tokio::test]
async fn migrated_database_keeps_data_and_supports_currencies() {
    let (folder, source) = temp_db_path();
    let model = populate(&source).await;

    for schema in [1, 6, 11] {
        let path = folder.path().join(format!("{schema}.db"));
        create_old_database(&path, schema, &source).await;

        open_store(&path).await.close().await;
        assert_eq!(dump_database(&path).await, dump_database(&source).await, "from schema {schema}");

        let store = open_store(&path).await;
        assert_matches_model(&store, &model).await;

        let mut model = model.clone();
        model.commit(&store, model.withdraw(1, "out", 100)).await.expect("an old wallet goes on");
        assert_matches_model(&store, &Model::with_players_in(&store, 2, currency("cup"), &[100]).await).await;
        assert_eq!(support::audits::reconcile(&store, None).await.findings, []);
    }
}

#[tokio::test]
async fn database_at_schema_11_is_read_without_a_temporary_copy() {
    let (folder, source) = temp_db_path();
    populate(&source).await;
    let path = folder.path().join("11.db");
    create_old_database(&path, 11, &source).await;

    // The temporary folder does not exist, so an attempt to copy the file would fail.
    for args in [&["reconcile"][..], &["export", "--format", "csv", "--out", "-"]] {
        let ended = command(args).arg("--database").arg(&path).env("TMPDIR", "/nowhere").output_with_timeout();
        assert!(ended.as_ref().is_ok_and(|ended| ended.status.success()), "{ended:?}");
    }
}

#[tokio::test]
async fn migration_preserves_staff_record_digest() {
    let (folder, source) = temp_db_path();
    populate(&source).await;
    let insert = "INSERT INTO staff_records (number, kind, subject, reason, caller, request_id, request_hash) \
                  VALUES (1, 'freeze', 'ann', 'why', 'desk', 'id', zeroblob(32))";
    run_sql(&mut raw_connection(&source).await, insert).await.expect("a record");

    let digests = async |store: SqliteStore| {
        let records = store.parts().staff.staff_records(StaffQuery::From(1), 10).await;
        store.close().await;
        records.expect("readable").iter().map(StaffRecord::digest).collect::<Vec<_>>()
    };

    // Each case has a schema, and the number of staff records in it. Schema 11 cannot store any.
    for (version, count) in [(11, 0), (19, 1)] {
        let path = folder.path().join(format!("{version}.db"));
        create_old_database(&path, version, &source).await;
        let before = digests(SqliteStore::open_reader(&path).await.expect("a reader")).await;
        assert_eq!((before.len(), super::schema_version(&path).await), (count, version));
        assert_eq!(digests(open_store(&path).await).await, before);
    }
}
