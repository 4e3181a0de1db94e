//! Tests of the schema's shape. An audit must report each alteration that can change an answer, and nothing that an
//! honest operator does. A dealer must not start without a unique key.

pub mod false_declarations;
mod keys;
mod postgres;
mod postgres_honest;
mod row_security;
mod settings;
mod sqlite;

use razz_dealer::internal::store::Store;
use sqlx::{AssertSqlSafe, Connection, SqliteConnection};
use support::command::{RunOutput, run};
use support::database::{self, Database};
use support::test_dealer::TestDb;

use super::played_db::{TABLE, findings_match, play_history};

support::on_both_stores!(
    every_kind_of_audit_checks_the_schema,
    check_that_the_schema_stops_has_findings_and_keeps_the_state_file,
    check_through_a_service_reports_the_schema_although_it_stops,
    acknowledged_schema_finding_stays_acknowledged,
);

const SCHEMA_DIFFERS: &str = "database: the schema is not as expected: ";

/// SQL that alters the schema, and the prefix of each expected finding about the schema.
type Case = (&'static str, &'static [&'static str]);

fn reconcile(url: &str, more: &[&str]) -> RunOutput {
    run(&[&["reconcile", "--database", url], more].concat())
}

fn schema_findings(output: &RunOutput) -> Vec<String> {
    output.out.lines().filter_map(|line| line.strip_prefix(SCHEMA_DIFFERS)).map(str::to_owned).collect()
}

#[track_caller]
fn assert_schema_findings(output: &RunOutput, expected: &[&str], change: &str) {
    let RunOutput { code, out, err } = output;
    let is_reported = *code == Some(1) && findings_match(&schema_findings(output), expected);
    assert!(is_reported, "{change}\nleads to {code:?}\n{out}{err}and not to {expected:#?}");
}

/// Asserts that the audit passed, and has no warning about the schema either.
#[track_caller]
fn assert_passes(output: &RunOutput, change: &str) {
    let RunOutput { code, out, err } = output;
    assert!(*code == Some(0) && !out.contains("database: the schema"), "{change}\nleads to {code:?}\n{out}{err}");
}

async fn play(db: &TestDb) {
    let store = db.store().await;
    play_history(&*store).await;
    store.close().await;
}

async fn create_played_database() -> Database {
    let database = Database::create().await;
    let store = database.store().await;
    play_history(&*store).await;
    store.close().await;
    database
}

/// Runs SQL without any special rights or settings.
async fn run_as_owner(db: &TestDb, sql: &str) {
    if let TestDb::Postgres(_) = db {
        return database::run(&db.url(), sql).await;
    }
    let mut conn = SqliteConnection::connect(&db.dealer_url()).await.expect("the file");
    sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut conn).await.unwrap_or_else(|error| panic!("{sql}: {error}"));
    conn.close().await.expect("closed");
}

/// Returns the SQL that lets a payment be booked twice.
const fn drop_request_key(db: &TestDb) -> &'static str {
    match db {
        TestDb::Sqlite(_) => "DROP INDEX deposits_by_request",
        TestDb::Postgres(_) => "DROP INDEX wallet_requests",
    }
}

const NO_REQUEST_KEY: &str = "the unique index * of wallet_records is missing or disabled. Repair it with `CREATE";

async fn every_kind_of_audit_checks_the_schema(db: &TestDb) {
    play(db).await;
    let folder = tempfile::tempdir().expect("a folder");
    let state = folder.path().join("state").display().to_string();
    assert_passes(&reconcile(&db.dealer_url(), &["--state", &state, "--full"]), "nothing");
    let table = TABLE.to_string();

    db.tamper(drop_request_key(db)).await;

    for options in [&[][..], &["--table", &table], &["--state", &state], &["--state", &state, "--full"]] {
        assert_schema_findings(&reconcile(&db.dealer_url(), options), &[NO_REQUEST_KEY], &options.join(" "));
    }
}

async fn check_that_the_schema_stops_has_findings_and_keeps_the_state_file(db: &TestDb) {
    play(db).await;
    let folder = tempfile::tempdir().expect("a folder");
    let state = folder.path().join("state").display().to_string();
    assert_passes(&reconcile(&db.dealer_url(), &["--state", &state, "--full"]), "nothing");
    let saved = std::fs::read(&state).expect("a state file");

    // The first table is read during the audit. The second is read before it, to identify the house.
    for table in ["hand_players", "tlog_head"] {
        run_as_owner(db, &format!("ALTER TABLE {table} RENAME TO kept_{table}")).await;
        let output = reconcile(&db.dealer_url(), &["--state", &state, "--full"]);

        assert_eq!(output.code, Some(1), "{table}: {}", output.err);
        assert!(schema_findings(&output).contains(&format!("the table {table} is missing")), "{}", output.out);
        assert!(output.err.contains("the check could not finish"), "{}", output.err);
        assert_eq!(std::fs::read(&state).expect("a state file"), saved);
    }
}

async fn check_through_a_service_reports_the_schema_although_it_stops(db: &TestDb) {
    play(db).await;
    let serve = db.serve();
    run_as_owner(db, "ALTER TABLE tlog_head RENAME TO kept").await;

    let output = run(&["reconcile", "--connect", &serve.addr().to_string()]);

    assert_schema_findings(&output, &["the table tlog_head is missing"], "a renamed table");
    assert!(output.err.contains("the check could not finish"), "{}", output.err);
}

async fn acknowledged_schema_finding_stays_acknowledged(db: &TestDb) {
    play(db).await;
    let folder = tempfile::tempdir().expect("a folder");
    let state = folder.path().join("state").display().to_string();
    let check = |more: &[&str]| reconcile(&db.dealer_url(), &[&["--state", &state], more].concat());
    db.tamper("ALTER TABLE webhooks ADD COLUMN note text").await;
    let finding = schema_findings(&check(&["--full"])).pop().expect("a finding");
    let (_, id) = finding.trim_end_matches(']').rsplit_once("[id ").expect("an ID");

    let acknowledged = check(&["--acknowledge", id, "--reason", "our own column"]);
    let later = [check(&[]), check(&["--full"])];
    db.tamper("ALTER TABLE webhooks ADD COLUMN other text").await;

    assert_eq!([acknowledged.code, later[0].code, later[1].code], [Some(0); 3], "{}", acknowledged.err);
    assert_eq!(check(&[]).code, Some(1), "a further change is a new finding");
}
