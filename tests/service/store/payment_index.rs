//! Tests how `migrate` builds the indexes of payments in a database that is in use.

use razz_dealer::internal::store::postgres::{PostgresSettings, migrate};
use sqlx::{Connection as _, PgConnection, query_scalar, raw_sql};
use support::database::{Database, run};
use support::test_server::TestServer;
use support::wait::{WithTimeout, eventually};

/// Has a row for each index of payments, even an incomplete one.
const INDEXES: &str = "SELECT indisvalid FROM pg_index WHERE indexrelid::regclass::text LIKE 'razz_payment%'";
const CANCEL_BUILD: &str =
    "SELECT pg_cancel_backend(pid) FROM pg_stat_progress_create_index WHERE datname = current_database()";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn index_build_blocks_no_payment_and_is_repeated_after_an_interruption() {
    let database = Database::create().await;
    let url = database.owner_url();
    let mut server = TestServer::with_store(database.store().await).await;
    let mut observer = PgConnection::connect(&url).await.expect("a session");
    let mut are_valid = async || query_scalar::<_, bool>(INDEXES).fetch_all(&mut observer).await.expect("rows");
    run(&url, "DROP INDEX razz_payment_times, razz_payment_currencies").await;

    // The build waits for this transaction, as it would for a backup.
    let mut backup = PgConnection::connect(&url).await.expect("a session");
    raw_sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1").execute(&mut backup).await.expect("a snapshot");
    let settings = PostgresSettings::new(&url);
    let (interrupted, ()) = tokio::join!(migrate(&settings), async {
        eventually("the build", async || !are_valid().await.is_empty()).await;
        server.deposit(1, 5).with_timeout("a deposit during the build").await;
        run(&url, CANCEL_BUILD).await;
    });
    interrupted.expect("the index is optional");
    assert_eq!(are_valid().await, [false]);

    backup.close().await.expect("closed");
    migrate(&settings).await.expect("a migration");
    assert_eq!(are_valid().await, [true, true]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn index_build_that_times_out_names_the_settings() {
    let database = Database::create().await;
    let url = database.owner_url();
    run(&url, &format!("DROP INDEX razz_payment_times; ALTER DATABASE {} SET lock_timeout = 200", database.name()))
        .await;
    let mut backup = PgConnection::connect(&url).await.expect("a session");
    raw_sql("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1").execute(&mut backup).await.expect("a snapshot");

    let ended = support::command::run(&["migrate", "--database", &url]);

    // A setting for the role in one database overrides all others.
    let names_both =
        ["IN DATABASE name SET statement_timeout = 0", "SET lock_timeout = 0"].iter().all(|it| ended.err.contains(it));
    assert!(ended.code == Some(0) && names_both, "{}", ended.err);
}
