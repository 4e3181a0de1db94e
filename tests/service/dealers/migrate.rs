//! Tests `migrate` on a Postgres server where the owner is not an administrator.

use sqlx::{Connection as _, PgConnection};
use support::command;
use support::database::{Cluster, Database, run, url};
use support::test_server::TestServer;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn suggested_grants_let_the_schema_owner_migrate() {
    let cluster = Cluster::start();
    for sql in ["CREATE ROLE plain LOGIN", "CREATE DATABASE razz"] {
        run(cluster.url(), sql).await;
    }
    let [admin, owner] = [None, Some("plain")].map(|role| url(cluster.url(), role, "razz"));
    // A schema named after the role comes first in the default search path.
    run(&admin, "CREATE SCHEMA plain AUTHORIZATION plain").await;

    // `migrate` fails twice, and each error suggests an SQL statement in backticks.
    for _ in 0..2 {
        let refused = command::run(&["migrate", "--database", &owner]);
        assert_eq!(refused.code, Some(2), "{}", refused.err);
        let advice = refused.err.split('`').nth(1).unwrap_or_else(|| panic!("no advice: {}", refused.err));
        run(&admin, advice).await;
    }

    for verb in ["migrate", "migrate", "reconcile"] {
        let done = command::run(&[verb, "--database", &owner]);
        assert!(done.code == Some(0) && !done.out.contains("--finish"), "{verb}: {}{}", done.out, done.err);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn migration_by_an_administrator_leaves_our_objects_to_the_owner() {
    let database = Database::create().await;
    let admin = url(&Database::server_url(), None, database.name());
    // The first two statements have the effect of an administrator's migration from 0.2.0.
    let sql = "ALTER FUNCTION razz_next OWNER TO CURRENT_USER; ALTER TABLE staff_records OWNER TO CURRENT_USER; \
               CREATE TABLE unrelated ()";
    run(&admin, sql).await;

    let ended = command::run(&["migrate", "--database", &admin]);

    assert_eq!(ended.code, Some(0), "{}", ended.err);
    TestServer::with_store(database.store().await).await.deposit(1, 5).await;
    let sql = "SELECT relname::text FROM pg_class JOIN pg_roles ON pg_roles.oid = relowner AND rolname = current_user \
               WHERE relnamespace = 'public'::regnamespace";
    let mut session = PgConnection::connect(&admin).await.expect("a session");
    assert_eq!(sqlx::query_scalar::<_, String>(sql).fetch_all(&mut session).await.expect("names"), ["unrelated"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn migration_by_an_administrator_leaves_her_own_objects_alone() {
    let database = Database::create().await;
    let admin = url(&Database::server_url(), None, database.name());
    // She takes every function of ours, so this test also fails if `ownership.sql` lacks one.
    let sql = "DO $$ DECLARE ours regprocedure; BEGIN \
                   FOR ours IN SELECT oid FROM pg_proc WHERE pronamespace = 'public'::regnamespace LOOP \
                       EXECUTE format('ALTER FUNCTION %s OWNER TO CURRENT_USER', ours); \
                   END LOOP; \
               END $$; \
               CREATE FUNCTION razz_backup() RETURNS integer LANGUAGE sql SECURITY DEFINER RETURN 1; \
               CREATE FUNCTION razz_next(integer) RETURNS integer LANGUAGE sql RETURN 1; \
               CREATE PROCEDURE razz_tidy() LANGUAGE sql AS 'SELECT 1'; \
               CREATE TABLE notes (); GRANT SELECT ON notes TO razz_dealer";
    run(&admin, sql).await;

    let ended = command::run(&["migrate", "--database", &admin]);

    assert_eq!(ended.code, Some(0), "{}", ended.err);
    let sql = "SELECT name FROM ( \
                   SELECT oid::regprocedure::text, proowner, pronamespace FROM pg_proc \
                   UNION ALL SELECT oid::regclass::text, relowner, relnamespace FROM pg_class \
               ) AS objects (name, owner_id, schema_id) \
               WHERE pg_get_userbyid(owner_id) = current_user AND schema_id = 'public'::regnamespace ORDER BY name";
    let mut session = PgConnection::connect(&admin).await.expect("a session");
    let hers = sqlx::query_scalar::<_, String>(sql).fetch_all(&mut session).await.expect("names");
    assert_eq!(hers, ["notes", "razz_backup()", "razz_next(integer)", "razz_tidy()"]);
}
