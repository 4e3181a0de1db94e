//! What an honest operator does to a Postgres database must cause no finding. `tests/system/move-month` audits moved
//! months, and `tests/compat/run` the databases of older releases.

use std::path::Path;
use std::process::Command;

use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::command::OutputWithTimeout;
use support::database::{Cluster, Database, run, url};
use support::fleet::Fleet;
use support::pooler::Pooler;
use support::wait::eventually;

use super::keys::assert_retried_payment_is_booked_once;
use super::row_security::{create_exempt_login, try_to_serve};
use super::{assert_passes, assert_schema_findings, create_played_database, reconcile};

/// The superuser runs these one after the other, on the same database.
const HONEST_CHANGES: &[&str] = &[
    "CREATE INDEX ON wallet_records (amount); CREATE INDEX ON hands (number); \
     CREATE INDEX invalid ON ONLY hand_players (won)",
    "ALTER TABLE tables VALIDATE CONSTRAINT currency_name, VALIDATE CONSTRAINT seats_name_no_currency; \
     ALTER TABLE wallets ADD CHECK (balance < 1e9) NOT VALID; CREATE STATISTICS rich ON (balance / 100) FROM wallets",
    "CREATE TABLE other_hands PARTITION OF hands DEFAULT",
    // Rooms define these before Postgres has them.
    "CREATE FUNCTION uuidv7(timestamptz = now()) RETURNS uuid RETURN gen_random_uuid(); \
     CREATE FUNCTION gcd(integer, integer) RETURNS integer RETURN 0",
    "REINDEX TABLE CONCURRENTLY wallet_records",
    "REINDEX TABLE CONCURRENTLY hands",
    "ALTER INDEX wallet_requests RENAME TO payments; ALTER TABLE hands RENAME CONSTRAINT hands_pkey TO hand_ids",
    "CREATE UNIQUE INDEX covering ON table_records (table_id, actor, request_id) INCLUDE (seq); \
     ALTER TABLE table_records DROP CONSTRAINT table_requests",
    "CREATE TABLE notes (player text, note text); ALTER TABLE notes ENABLE ROW LEVEL SECURITY; \
     CREATE VIEW rich AS SELECT * FROM wallets WHERE balance > 100; \
     CREATE FUNCTION twice(n int) RETURNS int RETURN 2 * n",
    "CREATE SCHEMA other; CREATE TABLE other.wallets (id int); CREATE FUNCTION other.div(int) RETURNS int RETURN 0",
    "ALTER TABLE wallets SET (fillfactor = 90), ADD mistake text; ALTER TABLE wallets DROP mistake",
    "CREATE EXTENSION pgcrypto; CREATE EXTENSION citext; CREATE EXTENSION pg_trgm; CREATE EXTENSION hstore; \
     CREATE EXTENSION btree_gist; CREATE EXTENSION pg_stat_statements",
    "CREATE INDEX ON wallets USING gin (player gin_trgm_ops)",
    "VACUUM FULL",
    "DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET quote_all_identifiers = on', current_database()); END $$",
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn maintenance_causes_no_finding() {
    let database = create_played_database().await;

    for change in HONEST_CHANGES {
        run(&url(&Database::server_url(), None, database.name()), change).await;

        assert_passes(&reconcile(&database.dealer_url(), &[]), change);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn months_that_were_detached_concurrently_and_attached_again_cause_no_finding() {
    let database = create_played_database().await;
    let mut conn = PgConnection::connect(&database.owner_url()).await.expect("the server");
    let sql = "SELECT inhparent::regclass::text, relname::text, pg_get_expr(relpartbound, oid) \
               FROM pg_inherits JOIN pg_class ON oid = inhrelid WHERE relkind = 'r'";
    let months: Vec<(String, String, String)> = sqlx::query_as(sql).fetch_all(&mut conn).await.expect("the months");

    for (table, month, bounds) in &months {
        run(&database.owner_url(), &format!("ALTER TABLE {table} DETACH PARTITION {month} CONCURRENTLY")).await;
        run(&database.owner_url(), &format!("ALTER TABLE {table} ATTACH PARTITION {month} {bounds}")).await;
    }

    assert_ne!(months, []);
    assert_passes(&reconcile(&database.dealer_url(), &[]), "DETACH CONCURRENTLY");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn detached_month_is_named_as_the_only_cause() {
    let database = create_played_database().await;
    let bounds = "FOR VALUES FROM (razz_first_id('2020-01-01 UTC')) TO (razz_first_id('2020-02-01 UTC'))";
    run(&database.owner_url(), &format!("CREATE TABLE hands_2020_01 PARTITION OF hands {bounds}")).await;

    let ended = reconcile(&database.dealer_url(), &[]);

    let is_named = ended.out.contains("a partition of 2020-01 is missing");
    assert!(ended.code == Some(1) && is_named && !ended.out.contains("false index"), "{}{}", ended.out, ended.err);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn running_or_cancelled_reindex_disturbs_neither_audits_nor_payments() {
    // In the second phase, the old index has another name, but still rejects duplicates.
    for (lock, phase) in [
        ("ROW EXCLUSIVE", "waiting for writers before build"),
        ("ACCESS SHARE", "waiting for readers before marking dead"),
    ] {
        let fleet = Fleet::with_database(create_played_database().await);
        let owner = fleet.database.owner_url();
        let connect = async || PgConnection::connect(&owner).await.expect("the server");
        let (mut blocker, mut builder, mut watcher) = (connect().await, connect().await, connect().await);
        let block = format!("BEGIN; LOCK wallet_records IN {lock} MODE");
        sqlx::raw_sql(AssertSqlSafe(block)).execute(&mut blocker).await.expect("locked");

        let reindex = sqlx::raw_sql("REINDEX TABLE CONCURRENTLY wallet_records").execute(&mut builder);
        let (reindexed, ()) = tokio::join!(reindex, async {
            let sql = "SELECT pid FROM pg_stat_progress_create_index WHERE datname = current_database() AND phase = $1";
            let pid: i32 = eventually(phase, async || {
                sqlx::query_scalar(sql).bind(phase).fetch_optional(&mut watcher).await.expect("the progress")
            })
            .await;
            assert_passes(&reconcile(&fleet.database.dealer_url(), &[]), phase);
            assert_retried_payment_is_booked_once(&fleet.serve(), 1).await;
            sqlx::query("SELECT pg_cancel_backend($1)").bind(pid).execute(&mut watcher).await.expect("cancelled");
        });

        reindexed.expect_err("it was cancelled");
        assert_passes(&reconcile(&fleet.database.dealer_url(), &[]), phase);
        assert_retried_payment_is_booked_once(&fleet.serve(), 2).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn restored_dump_passes_for_a_read_only_login_and_on_a_standby() {
    let original = create_played_database().await;
    let cluster = Cluster::start_newer();
    let folder = tempfile::tempdir().expect("a folder");
    let dump = folder.path().join("dump").display().to_string();
    let run_client = |name: &str, args: &[&str]| {
        let output = Command::new(Path::new(&cluster.bin_dir()).join(name)).args(args).output_with_timeout();
        let output = output.expect("a client of Postgres");
        assert!(output.status.success(), "{name}: {}", String::from_utf8_lossy(&output.stderr));
    };

    run_client("pg_dump", &["--format=custom", "--file", &dump, &original.owner_url()]);
    run_client("pg_restore", &["--no-owner", "--no-privileges", "--dbname", cluster.url(), &dump]);
    run(cluster.url(), "CREATE ROLE auditor LOGIN; GRANT SELECT ON ALL TABLES IN SCHEMA public TO auditor").await;
    run(cluster.url(), "CREATE ROLE razz_dealer; CREATE ROLE razz_cashier").await;
    let standby = cluster.start_standby();

    for server in [&cluster, &standby] {
        assert_passes(&reconcile(&url(server.url(), Some("auditor"), "postgres"), &[]), server.url());
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn schema_is_checked_through_a_pooler() {
    let database = create_played_database().await;
    let pooler = Pooler::start();
    pooler.open_sessions(&database.dealer_url()).await;
    let audit = || reconcile(&pooler.proxied_url(&database.dealer_url()), &["--database-pooler"]);

    let intact = audit();
    run(&database.owner_url(), "ALTER TABLE webhooks ENABLE ROW LEVEL SECURITY").await;

    assert_passes(&intact, "a pooler");
    assert_schema_findings(&audit(), &["the table webhooks has row security"], "a pooler");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn locked_partition_does_not_delay_the_start_of_a_dealer() {
    let fleet = Fleet::create().await;
    let mut blocker = PgConnection::connect(&fleet.database.owner_url()).await.expect("the server");
    let lock = "BEGIN; DO $$ BEGIN EXECUTE (SELECT format('LOCK %s', min(inhrelid)::regclass) \
                FROM pg_inherits WHERE inhparent = 'hands'::regclass); END $$";
    sqlx::raw_sql(lock).execute(&mut blocker).await.expect("locked");

    let serve = fleet.serve();

    assert!(!serve.log().contains("the unique keys were not checked"), "{}", serve.log());
}

/// The repair of a key takes such a lock.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn locked_table_does_not_let_a_dealer_start_without_a_key() {
    let fleet = Fleet::create().await;
    let owner = fleet.database.owner_url();
    run(&owner, "ALTER TABLE table_records DROP CONSTRAINT table_requests").await;
    let mut blocker = PgConnection::connect(&owner).await.expect("the server");
    sqlx::raw_sql("BEGIN; LOCK wallet_records").execute(&mut blocker).await.expect("locked");

    let refusal = try_to_serve(&fleet, &fleet.database.dealer_url(), &["--database-timeout-ms", "2000"]);

    // Older releases of Postgres describe an index without waiting for its table.
    let waited = refusal.code == Some(3) && refusal.err.contains("cannot check the unique keys");
    assert!(waited || refusal.err.contains("the schema is not complete"), "{}", refusal.err);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn unknown_objects_of_a_newer_schema_are_only_a_warning() {
    let database = create_played_database().await;
    let migration = "ALTER TABLE tables ADD mood text; CREATE INDEX moody ON tables (id) WHERE mood <> ''; \
                     INSERT INTO _sqlx_migrations (version, description, success, checksum, execution_time) \
                         SELECT max(version) + 1, 'next', true, '', 0 FROM _sqlx_migrations";
    run(&database.owner_url(), migration).await;

    let output = reconcile(&database.dealer_url(), &[]);

    assert_eq!(output.code, Some(0), "{}{}", output.out, output.err);
    assert!(output.out.contains("these were not checked: the column \"mood\" of tables"), "{}", output.out);
    assert!(output.out.contains("the index \"moody\" of tables"), "{}", output.out);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn unreadable_catalogue_is_only_a_warning() {
    let fleet = Fleet::with_database(create_played_database().await);
    run(&url(&Database::server_url(), None, fleet.database.name()), "REVOKE SELECT ON pg_index FROM PUBLIC").await;

    let output = reconcile(&fleet.database.dealer_url(), &[]);
    let serve = fleet.serve();

    assert_eq!(output.code, Some(0), "{}{}", output.out, output.err);
    assert!(output.out.contains("the schema was not checked: permission denied"), "{}", output.out);
    serve.wait_for_log("the unique keys were not checked");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn acknowledged_row_security_covers_only_its_present_policies() {
    let database = create_played_database().await;
    let folder = tempfile::tempdir().expect("a folder");
    let state = folder.path().join("audit.state").display().to_string();
    let exempt = create_exempt_login(&database).await;
    let check = |more: &[&str]| reconcile(&exempt, &[&["--state", &state, "--full"], more].concat());
    let policy =
        "ALTER TABLE wallet_records ENABLE ROW LEVEL SECURITY; CREATE POLICY open ON wallet_records USING (true)";
    run(&database.owner_url(), policy).await;
    let found = check(&[]).out;
    let id = &found.split_once("[id ").expect("a finding").1[..16];

    let accepted = check(&["--acknowledge", id, "--reason", "a harmless policy"]);
    run(&database.owner_url(), "ALTER POLICY open ON wallet_records USING (current_user <> 'analyst')").await;
    let altered = check(&[]);

    assert_eq!((accepted.code, altered.code), (Some(0), Some(1)), "{}{}", accepted.out, altered.out);
    assert!(accepted.out.contains("not checked: the dealer's answers"), "{}", accepted.out);
    assert!(accepted.out.contains("not checked: what the acknowledged changes of the schema"), "{}", accepted.out);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn catalogue_that_an_earlier_check_could_read_must_stay_readable() {
    let database = create_played_database().await;
    let folder = tempfile::tempdir().expect("a folder");
    let state = folder.path().join("audit.state").display().to_string();
    let check = || reconcile(&database.dealer_url(), &["--state", &state, "--full"]);
    assert_eq!(check().code, Some(0));

    run(&url(&Database::server_url(), None, database.name()), "REVOKE SELECT ON pg_index FROM PUBLIC").await;

    for output in [check(), check()] {
        assert_eq!(output.code, Some(1), "{}{}", output.out, output.err);
        assert!(output.out.contains("the schema could not be checked, although an earlier"), "{}", output.out);
    }
}
