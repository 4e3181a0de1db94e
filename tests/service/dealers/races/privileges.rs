//! Tests what an attacker could do in plain SQL with a dealer's database connection. A role that is a member of
//! `razz_dealer` but not of `razz_cashier` can neither create chips nor change or delete a record.

use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::database::url;
use support::fleet::{Fleet, shut_down};
use support::six_max::{NO_DELAY, SixMaxTable, next_request, send_ok, set_up_table};

/// A query that summarises all chips and all records. Its result must not change.
const STATE_QUERY: &str = "\
    SELECT format('%s %s %s %s %s %s %s', \
        (SELECT sum(balance) FROM wallets) + (SELECT sum(s1 + s2 + s3 + s4 + s5 + s6 + s7 + s8 + rake) FROM tables), \
        (SELECT sum(bank) FROM tables) - (SELECT sum(s1 + s2 + s3 + s4 + s5 + s6 + s7 + s8 + rake) FROM tables), \
        (SELECT md5(string_agg(one::text, '' ORDER BY hand, seq)) FROM hand_records AS one), \
        (SELECT md5(string_agg(one::text, '' ORDER BY table_id, seq)) FROM table_records AS one), \
        (SELECT md5(string_agg(one::text, '' ORDER BY player, seq)) FROM wallet_records AS one), \
        (SELECT md5(string_agg(one::text, '' ORDER BY hand)) FROM hands AS one), \
        (SELECT md5(string_agg(one::text, '' ORDER BY hand, seat)) FROM hand_players AS one))";

/// Attempts to create chips, rewrite history or bypass the guards, each with its expected error.
const VIOLATIONS: &[(&str, &str)] = &[
    // Create chips out of nothing.
    ("UPDATE tables SET s1 = s1 + 100", "a table only moves forward"),
    ("UPDATE tables SET s1 = s1 + 100, s2 = s2 - 100", "a table only moves forward"),
    ("UPDATE tables SET s1 = s1 + 100, hand_open = false WHERE hand_open", "no_chip_made"),
    ("UPDATE tables SET rake = rake + 100", "no_chip_made"),
    ("UPDATE tables SET hand = NULL", "a table only moves forward"),
    ("UPDATE tables SET s1 = s1 + 100, bank = bank + 100", "permission denied"),
    (
        "INSERT INTO tables (id, seq, hash, small_bet, closed, bank, s1) \
      SELECT gen_random_uuid(), 1, hash, 1, false, 100, 100 FROM tables",
        "permission denied",
    ),
    ("UPDATE wallets SET balance = balance + 100", "permission denied"),
    ("INSERT INTO wallets SELECT 'thief', 1, hash, 100 FROM tables", "permission denied"),
    ("transfer: 'thief', 1, 100, NULL, NULL, NULL", "razz_cashier"),
    ("transfer: '01-1', 3, 100, NULL, NULL, NULL", "razz_cashier"),
    ("transfer: '01-1', 3, -100, NULL, NULL, NULL", "razz_cashier"),
    // Take another player's chips, or more chips than are available.
    ("transfer: 'thief', 1, 100, id, 9000, 1", "the seat belongs to another player"),
    ("transfer: '01-1', 3, 100, id, 9000, 0", "the seat belongs to another player"),
    ("transfer: '01-1', 3, 100000000, id, 9000, 1", "none_below_zero"),
    ("transfer: '01-1', 3, -100000000, id, 9000, 1", "balance_too_low"),
    ("transfer: '01-1', 4, 100, id, 9000, 1", "the wallet has moved on"),
    ("UPDATE tables SET p1 = 'thief'", "a player with chips at the table keeps the seat"),
    // Copy a live deck into a forged hand, so that a dealer would reveal it.
    (
        "INSERT INTO hands (hand, table_id, number, key_id, sealed) \
      SELECT razz_first_id(now()), table_id, number, key_id, sealed FROM hands LIMIT 1",
        "a new hand is the latest one of its table",
    ),
    // Forge a record's time, attach the privileged trigger to another table, or disable the guards.
    (
        "INSERT INTO hand_records (hand, seq, hash, bytes, stored_at) SELECT hand, 9000, hash, bytes, now() \
      FROM hand_records",
        "permission denied",
    ),
    (
        "CREATE TEMP TABLE mine (LIKE wallet_records); \
      CREATE TRIGGER mine AFTER INSERT ON mine FOR EACH ROW EXECUTE FUNCTION razz_move_chips()",
        "permission denied",
    ),
    ("ALTER TABLE wallet_records DISABLE TRIGGER ALL", "must be owner"),
    ("DROP TABLE wallet_records", "must be owner"),
    ("CREATE TABLE public.mine (x int)", "permission denied"),
    ("SET session_replication_role = replica", "permission denied"),
    ("SET ROLE razz_cashier", "permission denied"),
];

/// Returns the SQL for an attempt, expanding the shorthand `transfer: player, seq, amount, table, table_seq, seat`.
fn expand_sql(violation: &str) -> String {
    let Some(values) = violation.strip_prefix("transfer: ") else { return violation.to_owned() };
    format!(
        "INSERT INTO wallet_records (player, seq, amount, table_id, table_seq, seat, actor, request_id, hash, bytes) \
         SELECT {values}, 'a test', 'a test', hash, hash FROM tables"
    )
}

/// Runs `sql` in a transaction that is rolled back. Returns the resulting state, or the error if the SQL is rejected.
async fn run_and_roll_back(conn: &mut PgConnection, sql: &str) -> Result<String, String> {
    let mut transaction = conn.begin().await.expect("begun");
    let outcome = async {
        sqlx::raw_sql(AssertSqlSafe(sql.to_owned())).execute(&mut *transaction).await?;
        sqlx::raw_sql("SET CONSTRAINTS ALL IMMEDIATE").execute(&mut *transaction).await?;
        sqlx::query_scalar(STATE_QUERY).fetch_one(&mut *transaction).await
    };
    let outcome = outcome.await.map_err(|error: sqlx::Error| error.to_string());
    transaction.rollback().await.expect("rolled back");
    outcome
}

/// Generates an INSERT, a DELETE and a TRUNCATE for every table in the schema, and UPDATEs for every column.
async fn all_write_statements(conn: &mut PgConnection) -> Vec<String> {
    let columns = "SELECT relname, attname FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid \
                   WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') AND attnum > 0 \
                   AND NOT attisdropped ORDER BY 1, 2";
    let columns: Vec<(String, String)> = sqlx::query_as(columns).fetch_all(&mut *conn).await.expect("the columns");

    let mut statements = Vec::new();
    for (table, column) in &columns {
        statements.push(format!("UPDATE {table} SET {column} = {column}"));
        statements.push(format!("UPDATE {table} SET {column} = DEFAULT"));
    }

    let mut tables: Vec<&String> = columns.iter().map(|(table, _)| table).collect();
    tables.dedup();
    assert!(tables.len() >= 17, "eight tables, and a partition of three of them for each of three months: {tables:?}");
    for table in tables {
        let insert = format!("INSERT INTO {table} SELECT * FROM {table}");
        statements.extend([insert, format!("DELETE FROM {table}"), format!("TRUNCATE {table} CASCADE")]);
    }
    statements
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_role_cannot_create_chips_or_alter_records() {
    let fleet = Fleet::create().await;
    let members = fleet.start_members(1, 55).await;
    let mut table = SixMaxTable::new(1, 20_000, NO_DELAY);
    let mut client = members[0].client.clone();
    set_up_table(&mut client, &mut table).await;
    let mut bots = razz_dealer::internal::lab::players::Bots::new(55);
    let mut done = send_ok(&mut client, &table.deal(1)).await;
    while done.hand.as_ref().is_some_and(|hand| hand.hand_number < 3) {
        done = send_ok(&mut client, &next_request(&mut table, &mut bots, &done)).await;
    }

    let server = url(&support::database::Database::server_url(), None, fleet.database.name());
    let mut conn = PgConnection::connect(&server).await.expect("a connection");
    // Act as if logged in with that role, without needing its password.
    sqlx::raw_sql("SET SESSION AUTHORIZATION razz_dealer").execute(&mut conn).await.expect("set");
    let before: String = sqlx::query_scalar(STATE_QUERY).fetch_one(&mut conn).await.expect("the state");

    let mut refused = 0;
    for sql in all_write_statements(&mut conn).await {
        match run_and_roll_back(&mut conn, &sql).await {
            Ok(after) => assert_eq!(after, before, "{sql}"),
            Err(_) => refused += 1,
        }
    }
    assert!(refused > 200, "{refused} statements were refused");

    for (violation, why) in VIOLATIONS {
        let result = run_and_roll_back(&mut conn, &expand_sql(violation)).await;
        assert!(result.as_ref().is_err_and(|error| error.contains(why)), "{violation}: {result:?}");
    }
    let after: String = sqlx::query_scalar(STATE_QUERY).fetch_one(&mut conn).await.expect("the state");
    assert_eq!(after, before);

    // A cashier may make the same transfer, which shows that only the missing role caused the rejection.
    let mut cashier = PgConnection::connect(&fleet.database.dealer_url()).await.expect("a connection");
    let deposit = expand_sql("transfer: '01-1', 3, 100, NULL, NULL, NULL");
    run_and_roll_back(&mut cashier, &deposit).await.expect("a cashier can bring chips in");

    cashier.close().await.expect("closed");
    conn.close().await.expect("closed");
    shut_down(members).await;
    fleet.reconcile().await;
}
