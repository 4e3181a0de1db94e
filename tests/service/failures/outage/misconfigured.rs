//! Tests for a database that is reachable but misconfigured. The error must say what is wrong, and the exit code must
//! show that a retry will not help.

use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use support::database::{Database, run, url};
use support::pooler::Pooler;
use support::test_dealer::player;
use support::{command, wallet_of};

const EXIT_MISCONFIGURED: i32 = 2;
const EXIT_UNREACHABLE: i32 = 3;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn misconfiguration_and_outage_have_different_exit_codes() {
    let database = Database::create().await;
    let pooler = Pooler::start();
    let server = Database::server_url();
    let stranger = "DO $$ BEGIN CREATE ROLE stranger LOGIN; EXCEPTION WHEN duplicate_object OR unique_violation THEN \
                    NULL; END $$";
    run(&server, stranger).await;
    let empty = format!("{}_empty", database.name());
    run(&server, &format!("CREATE DATABASE {empty}")).await;
    let name = database.name();
    let unreachable = "postgres://dealer@127.0.0.1:1/razz".to_owned();

    // Each case has a command, its database, the exit code, and parts of the error.
    let cases: [(&str, String, i32, &[&str]); 8] = [
        (
            "reconcile",
            url(&server, Some("nobody_of_this_name"), name),
            EXIT_MISCONFIGURED,
            &["cannot be used", "nobody_of_this_name"],
        ),
        (
            "reconcile",
            url(&server, Some("dealer"), "nowhere_of_this_name"),
            EXIT_MISCONFIGURED,
            &["cannot be used", "does not exist"],
        ),
        (
            "reconcile",
            url(&server, Some("stranger"), name),
            EXIT_MISCONFIGURED,
            &["cannot be used", "permission denied"],
        ),
        (
            "reconcile",
            url(&server, Some("dealer"), &empty),
            EXIT_MISCONFIGURED,
            &["the schema has version 0", "razz-dealer migrate"],
        ),
        (
            "migrate",
            url(&server, Some("stranger"), &empty),
            EXIT_MISCONFIGURED,
            &["cannot be used", "permission denied"],
        ),
        (
            "reconcile",
            url(&pooler.settings(&database).urls[0], None, name),
            EXIT_MISCONFIGURED,
            &["cannot be used", "--database-pooler"],
        ),
        ("reconcile", unreachable.clone(), EXIT_UNREACHABLE, &["the database is unreachable"]),
        ("migrate", unreachable, EXIT_UNREACHABLE, &["the database is unreachable"]),
    ];

    for (verb, url, code, words) in cases {
        let ended = command::run(&[verb, "--database", &url]);
        assert_eq!(ended.code, Some(code), "{verb} {url}: {}{}", ended.out, ended.err);
        for word in words {
            assert!(ended.err.contains(word), "{verb} {url}: {word:?} is not in: {}", ended.err);
        }
        assert!(!ended.err.contains("at line"), "the error names a line of the server's source code: {}", ended.err);
    }

    run(&server, &format!("DROP DATABASE {empty}")).await;
}

/// An error from Postgres must be passed on with its cause, and not be reported as a lost connection or a timeout.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn store_error_includes_cause_from_postgres() {
    let database = Database::create().await;
    let admin = url(&Database::server_url(), None, database.name());
    let name = database.name();
    let store = PostgresStore::open(PostgresSettings::of(&[database.dealer_url()], true)).await.expect("a store");

    // Postgres ends the store's connections and refuses new ones.
    let limit = format!("ALTER DATABASE {name} CONNECTION LIMIT 0");
    let end = "SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity \
               WHERE datname = current_database() AND usename = 'dealer'";
    run(&admin, &limit).await;
    run(&admin, end).await;

    let why = store.wallet(&wallet_of(&player(1))).await.expect_err("no connection").to_string();
    assert!(why.contains("too many connections") && !why.contains("127.0.0.1"), "{why}");
    store.close().await;

    // Postgres denies both the function and the row lock with which the store can confirm a commit.
    run(&admin, "REVOKE UPDATE ON tlog_head FROM razz_dealer").await;
    run(&admin, &format!("ALTER DATABASE {name} CONNECTION LIMIT -1")).await;
    let revoke = "SELECT format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', oid::regprocedure) FROM pg_proc \
                  WHERE proname = 'pg_logical_emit_message'";
    run(&admin, &format!("DO $$ DECLARE one text; BEGIN FOR one IN {revoke} LOOP EXECUTE one; END LOOP; END $$")).await;
    let store = database.connect().await;
    let (epoch, _) = store.wallet(&wallet_of(&player(1))).await.expect("a wallet");

    let why = store.confirm(epoch).await.expect_err("no empty commit").to_string();
    assert!(why.contains("permission denied"), "{why}");
    store.close().await;
}
