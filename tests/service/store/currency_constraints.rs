//! Tests that the schema rejects SQL that moves chips between currencies, whether the role `razz_dealer` runs it in
//! Postgres or it is run by mistake in `SQLite`.

use razz_dealer::internal::store::Store;
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::{AssertSqlSafe, ConnectOptions, Connection, PgConnection};
use support::database::{Database, url};
use support::model::{Model, currency};
use support::test_dealer::TestDb;

/// SQL statements, each with part of the error expected from Postgres and from `SQLite`. An empty string means that the
/// statement must succeed.
///
/// `transfer:` is followed by the wallet, its next sequence number, the amount, the seat and the table's currency. Each
/// table has its first player in seat 1, and `{p3}` is a placeholder for the column of seat 3.
const ATTEMPTS: &[(&str, &str, &str)] = &[
    // As a control, transfers within one currency succeed.
    ("transfer: 'p1-of-1', 3, 10, 1, ''", "", ""),
    ("transfer: 'p1-of-2 cup', 3, 10, 1, 'cup'", "", ""),
    ("UPDATE tables SET {p3} = 'p2-of-2' | transfer: 'p2-of-2 cup', 2, -10, 3, 'cup'", "", ""),
    // Cash-outs, buy-ins and rake across currencies.
    ("transfer: 'p1-of-1 cup', 1, 10, 1, ''", "another currency", "currency of the table"),
    ("transfer: 'p1-of-2', 1, 10, 1, 'cup'", "another currency", "currency of the table"),
    ("transfer: 'p1-of-2 play', 1, 10, 1, 'cup'", "another currency", "currency of the table"),
    ("transfer: 'p1-of-1 ', 1, 10, 1, ''", "another currency", "currency of the table"),
    ("transfer: 'house', 1, 10, 0, 'cup'", "another currency", "currency of the table"),
    ("transfer: 'house cup', 1, 10, 0, ''", "another currency", "currency of the table"),
    (
        "UPDATE tables SET {p3} = 'p2-of-2' | transfer: 'p2-of-2 cup', 2, -10, 3, ''",
        "another currency",
        "currency of the table",
    ),
    // A seat whose player ID is the key of a wallet in another currency.
    (
        "UPDATE tables SET {p3} = 'p2-of-2 cup' | transfer: 'p2-of-2 cup', 2, -10, 3, ''",
        "seats_name_no_currency",
        "currency of the table",
    ),
    // Attempts to change a table's currency.
    ("UPDATE tables SET currency = ''", "permission denied", "a table keeps its currency"),
    (
        "INSERT INTO tables (id, seq, hash, small_bet, seat_count, closed) SELECT id, 1, hash, 10, 8, false \
         FROM tables WHERE true ON CONFLICT (id) DO UPDATE SET currency = ''",
        "permission denied",
        "a table begins with its first record",
    ),
];

/// Creates one table in the default currency and one in "cup". The second "cup" player has chips but no seat.
async fn create_tables(store: &dyn Store) {
    Model::with_players(store, 1, &[100]).await;
    let mut cup = Model::with_players_in(store, 2, currency("cup"), &[100]).await;
    cup.commit(store, cup.deposit(2, "deposit", 50)).await.expect("deposited");
    store.close().await;
}

fn expand_sql(attempt: &str, third_seat: &str) -> AssertSqlSafe<String> {
    let statement = |part: &str| match part.strip_prefix("transfer: ").and_then(|values| values.rsplit_once(", ")) {
        Some((values, currency)) => format!(
            "INSERT INTO wallet_records (player, seq, amount, seat, table_id, table_seq, actor, request_id, hash, \
             bytes) SELECT {values}, id, 9000, 'a test', 'a test', hash, hash FROM tables WHERE currency = {currency}"
        ),
        None => part.replace("{p3}", third_seat),
    };
    AssertSqlSafe(attempt.split(" | ").map(statement).collect::<Vec<_>>().join("; "))
}

fn check_outcome<T: std::fmt::Debug>(attempt: &str, outcome: &sqlx::Result<T>, expected: &str) {
    let is_expected = match outcome {
        Ok(_) => expected.is_empty(),
        Err(error) => !expected.is_empty() && error.to_string().contains(expected),
    };
    assert!(is_expected, "{attempt}: {outcome:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn postgres_schema_rejects_mixing_currencies() {
    let database = Database::create().await;
    create_tables(&*database.store().await).await;
    let mut conn =
        PgConnection::connect(&url(&Database::server_url(), None, database.name())).await.expect("a connection");

    let by_owner = sqlx::raw_sql("UPDATE tables SET currency = ''").execute(&mut conn).await;
    check_outcome("by the owner", &by_owner, "a table keeps its currency");

    // Act as that role without needing its password.
    sqlx::raw_sql("SET SESSION AUTHORIZATION razz_dealer").execute(&mut conn).await.expect("set");
    let currency_with_space = "INSERT INTO tables (id, seq, hash, small_bet, seat_count, closed, currency) \
                     SELECT gen_random_uuid(), 1, hash, 10, 8, false, 'a cup' FROM tables";
    let deposit_by_dealer = "INSERT INTO wallet_records (player, seq, amount, actor, request_id, hash, bytes) \
                        VALUES ('p2-of-2 play', 1, 10, 'a test', 'a test', sha256(''), '')";
    let postgres_only = [(currency_with_space, "currency_name", ""), (deposit_by_dealer, "razz_cashier", "")];

    for (attempt, expected, _) in ATTEMPTS.iter().chain(&postgres_only) {
        let mut transaction = conn.begin().await.expect("begun");
        check_outcome(attempt, &sqlx::raw_sql(expand_sql(attempt, "p3")).execute(&mut *transaction).await, expected);
        transaction.rollback().await.expect("rolled back");
    }
    conn.close().await.expect("closed");
}

#[tokio::test]
async fn sqlite_schema_rejects_mixing_currencies() {
    let db = TestDb::sqlite();
    create_tables(&*db.store().await).await;
    let options = SqliteConnectOptions::new().filename(db.url()).foreign_keys(false);
    let mut conn = options.connect().await.expect("a connection");

    for (attempt, _, expected) in ATTEMPTS {
        let mut transaction = conn.begin().await.expect("begun");
        check_outcome(
            attempt,
            &sqlx::raw_sql(expand_sql(attempt, "player3")).execute(&mut *transaction).await,
            expected,
        );
        transaction.rollback().await.expect("rolled back");
    }
    conn.close().await.expect("closed");
}
