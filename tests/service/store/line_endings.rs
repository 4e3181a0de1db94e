//! Tests databases that a build from a checkout with CRLF line endings has created.

use sqlx::migrate::{Migrate, Migration, Migrator};
use sqlx::{AssertSqlSafe, Connection, PgConnection, SqlSafeStr, SqliteConnection};
use support::command::run;
use support::database::{self, Cluster};

/// The schema of the old build. Later migrations add LF checksums to the same database.
const OLD_SCHEMA: i64 = 19;
const DAMAGE: &str = "UPDATE _sqlx_migrations SET checksum = \
                      (SELECT checksum FROM _sqlx_migrations WHERE version = 1) WHERE version = 2";

async fn stored_checksums(conn: &mut impl Migrate) -> Vec<Vec<u8>> {
    let applied = conn.list_applied_migrations("_sqlx_migrations").await.expect("the migrations");
    applied.iter().map(|migration| migration.checksum.to_vec()).collect()
}

/// Creates the old schema with CRLF, and checks that the commands work on it without rewriting a checksum.
async fn check_commands(store: &str, conn: &mut impl Migrate, url: &str, commands: &[&str]) {
    let files = Migrator::new(support::root().join("migrations").join(store)).await.expect("the migrations");
    let with_crlf = files.iter().map(|file| {
        let sql = AssertSqlSafe(file.sql.as_str().replace('\n', "\r\n")).into_sql_str();
        Migration::new(file.version, file.description.clone(), file.migration_type, sql, file.no_tx)
    });
    let migrator = Migrator::with_migrations(with_crlf.collect());
    migrator.run_direct(Some(OLD_SCHEMA), conn, false).await.expect("the old schema");
    let mut expected = stored_checksums(conn).await;
    expected.extend(files.iter().filter(|file| file.version > OLD_SCHEMA).map(|file| file.checksum.to_vec()));

    for command in commands {
        let ended = run(&command.split(' ').chain(["--database", url]).collect::<Vec<_>>());
        assert_eq!(ended.code, Some(0), "{command}: {}{}", ended.out, ended.err);
    }

    assert_eq!(stored_checksums(conn).await, expected);
}

fn assert_damage_is_found(command: &str, url: &str) {
    let ended = run(&[command, "--database", url]);
    assert!(ended.code == Some(2) && ended.err.contains("migration 2"), "{}", ended.err);
}

#[tokio::test]
async fn sqlite_file_with_crlf_checksums_opens() {
    let folder = tempfile::tempdir().expect("a folder");
    let url = format!("sqlite:{}?mode=rwc", folder.path().join("razz.db").display());
    let mut conn = SqliteConnection::connect(&url).await.expect("a file");
    // Every release has used a write-ahead log. A file without one is a backup, which is held.
    sqlx::raw_sql("PRAGMA journal_mode = WAL").execute(&mut conn).await.expect("a write-ahead log");

    check_commands("sqlite", &mut conn, &url, &["reconcile", "load --tables 1 --hands 1", "reconcile"]).await;

    sqlx::raw_sql(DAMAGE).execute(&mut conn).await.expect("changed");
    conn.close().await.expect("closed");
    assert_damage_is_found("reconcile", &url);
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn postgres_database_with_crlf_checksums_opens() {
    let cluster = Cluster::start();
    database::run(cluster.url(), "CREATE DATABASE razz").await;
    let url = database::url(cluster.url(), None, "razz");
    let mut conn = PgConnection::connect(&url).await.expect("a connection");

    let commands = ["migrate", "migrate --finish", "load --tables 1 --hands 1", "reconcile"];
    check_commands("postgres", &mut conn, &url, &commands).await;

    database::run(&url, DAMAGE).await;
    assert_damage_is_found("migrate", &url);
}
