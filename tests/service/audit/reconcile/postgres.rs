//! Damages a Postgres database as its superuser, with triggers disabled. The audit logic is the same as for SQLite, but
//! it reads through different queries.

use razz_dealer::internal::audit::{Baselines, Extent, Scope, check, check_since};
use razz_dealer::internal::store::{Store, StoreError};
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::database::{Database, run, url};

use super::incremental::assert_clean_audit;
use super::played_db::{findings_match, play_history};

/// Each case has an SQL statement, and the prefix of each expected finding. `T` is the table, and `H1` to `H4` are its
/// hands.
const CASES: &[(&str, &[&str])] = &[
    ("SELECT 1", &[]),
    (
        "UPDATE tables SET s1 = s1 + 1, s2 = s2 - 1 WHERE id = :T",
        &["balance: table T: the balance of seat 1 is", "balance: table T: the balance of seat 2 is"],
    ),
    ("UPDATE tables SET p1 = 'thief' WHERE id = :T", &["record: table T: the player of seat 1 is thief"]),
    (
        "UPDATE table_records SET request_id = 'other' WHERE table_id = :T AND seq = 3",
        &["record: table T, record 3: the request id in its row is other"],
    ),
    (
        "UPDATE table_records SET stored_at = stored_at - interval '9 seconds' WHERE table_id = :T AND seq = 3",
        &["time: table T, record 3: its time is 9 s away"],
    ),
    (
        "UPDATE hand_records SET bytes = '' WHERE hand = :H2 AND seq = 5",
        &["record: hand H2, record 5: its hash does not"],
    ),
    (
        "DELETE FROM hands WHERE hand = :H4",
        &[
            "record: table T: the number of hands is 4, replay gives 3",
            "record: table T: the latest hand is H4, replay gives H3",
            "stray: records of hand H4: the hand is missing",
        ],
    ),
    ("UPDATE hands SET key_id = '' WHERE hand = :H2", &["deck: hand H2: "]),
    ("UPDATE hand_players SET won = won + 1 WHERE hand = :H2 AND seat = 1", &["record: hand H2: the result is"]),
    (
        "UPDATE wallets SET balance = balance - 5 WHERE player = 'p1-of-2'",
        &["balance: wallet of p1-of-2: the balance is 95, replay gives 100", "total: "],
    ),
    (
        "UPDATE wallet_records SET amount = amount + 1 WHERE player = 'p1-of-2' AND seq = 2",
        &["record: wallet of p1-of-2, record 2: the transfer in its row is 31 from outside", "total: "],
    ),
];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn damaged_rows_are_reported_on_postgres() {
    let database = Database::create().await;
    let names = {
        let store = database.store().await;
        let names = play_history(&*store).await;
        store.close().await;
        names
    };

    for (change, expected) in CASES {
        let copy = database.copy().await;
        let server = url(&Database::server_url(), None, copy.name());
        let mut connection = PgConnection::connect(&server).await.expect("a connection");
        let change = names.expand_sql(change, |id| format!("'{id}'"));
        let sql = format!("SET session_replication_role = replica; {change}");
        sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut connection).await.expect("changed");
        connection.close().await.expect("closed");

        let store = copy.store().await;
        let findings = names.describe(&support::audits::reconcile(&*store, None).await.findings);

        assert!(findings_match(&findings, expected), "{change}\nleads to {findings:#?}\nand not to {expected:#?}");
        store.close().await;
    }
}

/// The owner could otherwise hide play during a suspension by revoking the right to read the staff records.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn audit_of_the_database_fails_if_it_may_not_read_the_staff_records() {
    let database = Database::create().await;
    let store = database.store().await;
    let scope = Scope::default();
    let insert = "INSERT INTO staff_records (number, kind, subject, reason, caller, request_id, request_hash) \
                  VALUES (1, 'revoke', 'ann', 'why', 'desk', 'id', sha256(''))";
    run(&database.owner_url(), insert).await;
    let with_record = assert_clean_audit(&*store, &Baselines::default(), Extent::Full).await;
    run(&database.owner_url(), "REVOKE SELECT ON staff_records FROM razz_dealer").await;

    let (_, plain_end) = check(&*store, &scope, &mut |_| {}).await;
    let (_, first_end) =
        check_since(&*store, &scope, Some(&Baselines::default()), Extent::Full, None, &mut |_| {}).await;
    let (_, later_end) = check_since(&*store, &scope, Some(&with_record), Extent::Full, None, &mut |_| {}).await;
    store.close().await;

    for error in [plain_end.err(), first_end.err(), later_end.err()] {
        let names_remedy = matches!(&error, Some(StoreError::Unusable(why)) if why.contains("needs SELECT"));
        assert!(names_remedy, "{error:?}");
    }
}
