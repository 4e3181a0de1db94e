//! Tests that migrating an older file preserves its rows, schema rules and signed log, even though the `wallets` table
//! is recreated.

use std::path::Path;

use razz_dealer::audit::reconcile;
use razz_dealer::store::Store;
use razz_dealer::store::sqlite::SqliteStore;
use razz_dealer::store::staff::{StaffQuery, StaffRecord};
use sqlx::migrate::Migrator;
use sqlx::{AssertSqlSafe, Connection, SqliteConnection};
use support::command::{OutputInTime, command};
use support::model::{Model, currency};

use super::{filled, open, place, plain, run, stands};

async fn texts(conn: &mut SqliteConnection, sql: &str) -> Vec<String> {
    sqlx::query_scalar(AssertSqlSafe(sql)).fetch_all(conn).await.expect(sql)
}

/// Creates a database at `path` with the older version `schema`, and copies the rows of `source` into it.
pub(super) async fn write_old(path: &Path, schema: i64, source: &Path) {
    std::fs::write(path, "").expect("written");
    let mut conn = plain(path).await;
    let migrator = Migrator::new(support::root().join("migrations/sqlite")).await.expect("the migrations");
    migrator.run_to(schema, &mut conn).await.expect("an older schema");
    sqlx::query("ATTACH ? AS source").bind(source.to_str()).execute(&mut conn).await.expect("attached");
    // Drop the triggers during the copy, so that the rows are inserted unchanged.
    let triggers = "FROM main.sqlite_schema WHERE type = 'trigger'";
    let drops = texts(&mut conn, &format!("SELECT 'DROP TRIGGER main.' || name {triggers}")).await;
    let creates = texts(&mut conn, &format!("SELECT sql {triggers}")).await;
    let copies = "SELECT format('INSERT OR REPLACE INTO main.%s SELECT %s FROM source.%s', one.name, \
                      (SELECT group_concat(name) FROM pragma_table_info(one.name, 'main')), one.name) \
                  FROM main.sqlite_schema AS one WHERE type = 'table' AND name <> '_sqlx_migrations'";
    let copies = texts(&mut conn, copies).await;
    run(&mut conn, &[drops, copies, creates].concat().join(";\n")).await.expect("copied");
    conn.close().await.expect("closed");
}

/// Returns all wallets, all leaves of the signed log, and the schema, as text.
async fn contents(path: &Path) -> Vec<String> {
    let mut conn = plain(path).await;
    let sql = "SELECT concat_ws(' ', player, seq, hex(hash), balance) FROM wallets \
               UNION ALL SELECT hex(leaf) FROM tlog_leaves \
               UNION ALL SELECT sql FROM sqlite_schema WHERE sql IS NOT NULL ORDER BY 1";
    let contents = texts(&mut conn, sql).await;
    conn.close().await.expect("closed");
    contents
}

#[tokio::test]
async fn an_older_file_keeps_everything_and_takes_currencies() {
    let (folder, source) = place();
    let model = filled(&source).await;
    for schema in [1, 6, 11] {
        let path = folder.path().join(format!("{schema}.db"));
        write_old(&path, schema, &source).await;
        open(&path).await.close().await;
        assert_eq!(contents(&path).await, contents(&source).await, "from schema {schema}");
        let store = open(&path).await;
        stands(&store, &model).await;
        let mut model = model.clone();
        model.commit(&store, model.withdraw(1, "out", 100)).await.expect("an old wallet goes on");
        stands(&store, &Model::seated_in(&store, 2, currency("cup"), &[100]).await).await;
        assert_eq!(reconcile(&store, None, &mut |_| {}).await.expect("reconciled").findings, []);
    }
}

#[tokio::test]
async fn schema_11_is_read_without_a_copy() {
    let (folder, source) = place();
    filled(&source).await;
    let path = folder.path().join("11.db");
    write_old(&path, 11, &source).await;
    for args in [&["reconcile"][..], &["export", "--format", "csv", "--out", "-"]] {
        let ended = command(args).arg("--database").arg(&path).env("TMPDIR", "/nowhere").output_in_time();
        assert!(ended.as_ref().is_ok_and(|ended| ended.status.success()), "{ended:?}");
    }
}

#[tokio::test]
async fn a_staff_record_has_the_same_digest_before_and_after_the_migration() {
    let (folder, source) = place();
    filled(&source).await;
    let insert = "INSERT INTO staff_records (number, kind, subject, reason, caller, request_id, request_hash) \
                  VALUES (1, 'freeze', 'ann', 'why', 'desk', 'id', zeroblob(32))";
    run(&mut plain(&source).await, insert).await.expect("a record");
    let digests = async |store: SqliteStore| {
        let records = store.parts().staff.expect("the part").staff_records(StaffQuery::From(1), 10).await;
        store.close().await;
        records.expect("readable").iter().map(StaffRecord::digest).collect::<Vec<_>>()
    };
    for (version, count) in [(11, 0), (19, 1)] {
        let path = folder.path().join(format!("{version}.db"));
        write_old(&path, version, &source).await;
        let before = digests(SqliteStore::open_reader(&path).await.expect("a reader")).await;
        assert_eq!((before.len(), super::schema(&path).await), (count, version));
        assert_eq!(digests(open(&path).await).await, before);
    }
}
