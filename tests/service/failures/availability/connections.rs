//! Tests which connections a dealer keeps, and that its readiness follows its reads. `tests/system/liveness` combines
//! such faults at random.

use std::assert_matches;
use std::time::Duration;

use futures_util::future::join_all;
use razz_dealer::internal::engine::Action;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::internal::store::{AuditReads, DeckKeys, Heartbeat, Store, StoreError};
use sqlx::{AssertSqlSafe, Connection, PgConnection};
use support::command::ServeProcess;
use support::database::{Database, run, url};
use support::errors::{DATABASE_UNAVAILABLE, assert_error};
use support::fleet::Fleet;
use support::pooler::Pooler;
use support::requests::deposit;
use support::six_max::{SixMaxTable, send_ok, set_up_table};
use support::test_dealer::{HOUR_MS, player};
use support::wait::{TIMEOUT, eventually};
use support::wallet_of;

use super::wait_until;

/// The dealer's sessions in the test's database.
const SESSIONS: &str = "FROM pg_stat_activity WHERE datname = current_database() AND usename = 'dealer'";

/// A superuser's session, which stays open while the database refuses new ones.
struct Admin {
    conn: PgConnection,
    database: String,
}

impl Admin {
    async fn connect(database: &Database) -> Admin {
        let conn = PgConnection::connect(&url(&Database::server_url(), None, database.name())).await;
        Admin { conn: conn.expect("the server"), database: database.name().to_owned() }
    }

    async fn run(&mut self, sql: &str) {
        sqlx::raw_sql(AssertSqlSafe(sql)).execute(&mut self.conn).await.expect(sql);
    }

    async fn allow_logins(&self, allows: bool) {
        run(&Database::server_url(), &format!("ALTER DATABASE {} ALLOW_CONNECTIONS {allows}", self.database)).await;
    }

    async fn pids(&mut self, condition: &str) -> Vec<i32> {
        self.run("SELECT pg_stat_clear_snapshot()").await;
        let sql = format!("SELECT pid {SESSIONS} AND {condition} ORDER BY pid");
        sqlx::query_scalar(AssertSqlSafe(sql)).fetch_all(&mut self.conn).await.expect("the sessions")
    }

    async fn wait_for_blocked_reads(&mut self, count: usize) {
        eventually("blocked reads", async || self.pids("wait_event = 'relation'").await.len() == count).await;
    }

    /// Makes the store's pool open `count` connections, by blocking that many reads.
    async fn open_readers(&mut self, store: &PostgresStore, count: usize) {
        self.run("BEGIN; LOCK wallets").await;
        let unlock = async {
            self.wait_for_blocked_reads(count).await;
            self.run("ROLLBACK").await;
        };
        let (reads, ()) = tokio::join!(join_all((0..count).map(|_| read_wallet(store))), unlock);
        assert_eq!(reads, vec![Ok(()); count]);
    }
}

/// Opens a store whose timeouts a busy machine does not reach.
async fn open_store(settings: PostgresSettings) -> PostgresStore {
    let settings = PostgresSettings { acquire_timeout: TIMEOUT, statement_timeout: TIMEOUT, ..settings };
    PostgresStore::open(settings).await.expect("a store")
}

async fn read_wallet(store: &PostgresStore) -> Result<(), StoreError> {
    store.wallet(&wallet_of(&player(1))).await.map(drop)
}

/// Runs a read of the share for lists.
async fn list_hands(store: &PostgresStore) -> Result<(), StoreError> {
    store.hands_of(TableId([0; 16]), 0, 1).await.map(drop)
}

async fn is_ready(dealer: &ServeProcess) -> bool {
    crate::json::HttpClient::new(dealer.addr(), false).probe("GET", "/readyz").await == 200
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn failed_payments_close_no_connection_while_logins_fail() {
    let fleet = Fleet::create().await;
    let mut admin = Admin::connect(&fleet.database).await;
    let dealer = fleet.serve_with(&fleet.database.dealer_url(), &["--database-wait-ms", "60000"]);
    let mut client = dealer.client().await;
    client.wallets.deposit(deposit(1, 100)).await.expect("a deposit");
    admin.allow_logins(false).await;
    let before = admin.pids("true").await;

    // Each retry violates a unique key, and the new payments meet an error of the server.
    admin.run("CREATE FUNCTION cancel() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE query_canceled; END'").await;
    for _ in 0..10 {
        client.wallets.deposit(deposit(1, 100)).await.expect("a retry");
    }
    admin.run("CREATE TRIGGER cancel BEFORE INSERT ON wallet_records EXECUTE FUNCTION cancel()").await;
    for _ in 0..10 {
        assert_error(&client.wallets.deposit(deposit(2, 100)).await.expect_err("cancelled"), DATABASE_UNAVAILABLE);
    }
    admin.run("DROP FUNCTION cancel CASCADE").await;

    dealer.wait_for_log("new database connections fail");
    client.wallets.deposit(deposit(2, 100)).await.expect("a deposit");
    let after = admin.pids("true").await;
    assert!(before.iter().all(|pid| after.contains(pid)), "before: {before:?}, after: {after:?}");

    admin.allow_logins(true).await;
    dealer.wait_for_log("new database connections work again");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn callers_share_the_open_connections_while_logins_fail() {
    for needs_primary in [false, true] {
        let database = Database::create().await;
        let mut admin = Admin::connect(&database).await;
        let store = open_store(PostgresSettings { needs_primary, ..database.settings() }).await;
        admin.open_readers(&store, 3).await;
        admin.allow_logins(false).await;
        admin.run(&format!("SELECT pg_terminate_backend(max(pid), 60000) {SESSIONS} AND query ~ 'wallets'")).await;

        let reads = join_all((0..100).map(|_| read_wallet(&store))).await;

        assert_eq!(reads, vec![Ok(()); 100]);
        assert_eq!(store.wait_for_beat().await, Ok(()));

        // The pool reaches its full size again.
        admin.allow_logins(true).await;
        admin.open_readers(&store, 8).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn abandoned_reads_are_cancelled_and_cost_one_connection_while_logins_fail() {
    let database = Database::create().await;
    let mut admin = Admin::connect(&database).await;
    // In a pool of this size, the lists run one at a time.
    let store = open_store(PostgresSettings { connections: 4, ..database.settings() }).await;
    admin.open_readers(&store, 4).await;
    admin.allow_logins(false).await;
    let before = admin.pids("true").await.len();

    admin.run("BEGIN; LOCK hands").await;
    for _ in 0..3 {
        tokio::select! {
            _ = list_hands(&store) => panic!("the lock must block the read"),
            () = admin.wait_for_blocked_reads(1) => {}
        }
        admin.wait_for_blocked_reads(0).await;
    }

    assert_eq!(admin.pids("true").await.len(), before - 1);
    admin.allow_logins(true).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn slow_lists_leave_a_reader_for_play_while_logins_fail() {
    let database = Database::create().await;
    let mut admin = Admin::connect(&database).await;
    let store = open_store(database.settings()).await;
    admin.open_readers(&store, 3).await;
    admin.allow_logins(false).await;
    // These reads need more connections, so the store learns that logins fail.
    join_all((0..20).map(|_| read_wallet(&store))).await;

    admin.run("BEGIN; LOCK hands").await;
    let play = async {
        admin.wait_for_blocked_reads(2).await;
        assert_eq!(read_wallet(&store).await, Ok(()));
        assert_eq!(admin.pids("wait_event = 'relation'").await.len(), 2);
        admin.run("ROLLBACK").await;
    };
    let (lists, ()) = tokio::join!(join_all((0..3).map(|_| list_hands(&store))), play);

    assert_eq!(lists, vec![Ok(()); 3]);
    admin.allow_logins(true).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn writers_take_spare_readers_while_logins_are_refused() {
    let fleet = Fleet::create().await;
    let mut admin = Admin::connect(&fleet.database).await;
    let options = ["--database-wait-ms", "60000", "--database-timeout-ms", "60000"];
    let dealer = fleet.serve_with(&fleet.database.dealer_url(), &options);
    let mut client = dealer.client().await;
    let mut table = SixMaxTable::new(1, 1_000, HOUR_MS);
    set_up_table(&mut client, &mut table).await;

    // Blocked payments make the pool open its connections.
    admin.run("BEGIN; LOCK wallets").await;
    let unlock = async {
        admin.wait_for_blocked_reads(8).await;
        admin.run("ROLLBACK").await;
    };
    let pay = async |number| client.clone().wallets.deposit(deposit(number, 100)).await.expect("a deposit");
    tokio::join!(join_all((11..=18).map(pay)), unlock);
    admin.allow_logins(false).await;

    let hand = send_ok(&mut client, &table.deal(1)).await.hand.expect("a hand");
    send_ok(&mut client, &table.act(&hand, Action::BringIn, "")).await;

    assert!(is_ready(&dealer).await);
    admin.allow_logins(true).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn heartbeat_takes_a_spare_connection_but_not_the_last_reader() {
    let database = Database::create().await;
    let mut admin = Admin::connect(&database).await;
    let store = open_store(database.settings()).await;
    admin.open_readers(&store, 2).await;
    admin.allow_logins(false).await;
    let end_heartbeat = format!("SELECT pg_terminate_backend(pid, 60000) {SESSIONS} AND query ~ 'AS start'");

    admin.run(&end_heartbeat).await;
    assert_eq!(store.wait_for_beat().await, Ok(()));

    admin.run(&end_heartbeat).await;
    assert!(store.wait_for_beat().await.is_err_and(|error| error.to_string().contains("not currently accepting")));
    assert_eq!(read_wallet(&store).await, Ok(()));
    admin.allow_logins(true).await;
}

/// Without the rollback, the session would stay in a failed transaction, and would keep its place in the pooler.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn failed_transaction_is_rolled_back_before_its_error_is_returned() {
    let database = Database::create().await;
    let mut admin = Admin::connect(&database).await;
    let pooler = Pooler::start_for(&Database::server_url());
    let settings = PostgresSettings::new(&pooler.proxied_url(&database.dealer_url()));
    let store = open_store(PostgresSettings { pooler: true, connections: 1, ..settings }).await;

    // The first fails the message that begins the transaction, and the second fails the read itself.
    for right in ["EXECUTE ON FUNCTION pg_postmaster_start_time", "SELECT ON deck_keys"] {
        admin.run(&format!("REVOKE {right} FROM PUBLIC, razz_dealer")).await;
        assert_matches!(store.old_keys().await, Err(StoreError::Unusable(_)), "{right}");
        assert_eq!(admin.pids("state ~ 'aborted'").await, [0; 0], "{right}");

        admin.run(&format!("GRANT {right} TO razz_dealer")).await;
        assert_eq!(read_wallet(&store).await, Ok(()), "{right}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn connection_with_an_outdated_prepared_statement_is_replaced() {
    let database = Database::create().await;
    let store = open_store(database.settings()).await;
    assert_eq!(store.oldest_dealer_schema().await.map(drop), Ok(()));

    // This changes the type of the statement's result, but not to one that the dealer cannot decode.
    let change = "CREATE DOMAIN version AS bigint; DROP FUNCTION razz_oldest_dealer CASCADE; \
                  CREATE FUNCTION razz_oldest_dealer() RETURNS version LANGUAGE sql RETURN 7";
    run(&database.owner_url(), change).await;

    assert_eq!(store.oldest_dealer_schema().await, Ok(7));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_is_not_ready_while_it_cannot_read_a_table_of_play() {
    // Each case has a fault, its repair, and the cause that the dealer logs.
    let cases = [
        ("REVOKE SELECT ON tables FROM razz_dealer", "GRANT SELECT ON tables TO razz_dealer", "for table tables"),
        ("REVOKE SELECT ON wallets FROM razz_dealer", "GRANT SELECT ON wallets TO razz_dealer", "for table wallets"),
        ("ALTER TABLE staff_records RENAME kind TO x", "ALTER TABLE staff_records RENAME x TO kind", "does not exist"),
    ];

    for (fault, repair, cause) in cases {
        let fleet = Fleet::create().await;
        let dealer = fleet.serve();
        // A dealer accepts no connection until it has read the staff records, which it does after logging its address.
        eventually("the start", async || is_ready(&dealer).await).await;

        // The dealer's own polls meet the other faults, but nothing reads a wallet unless it is called.
        run(&fleet.database.owner_url(), fault).await;
        _ = dealer.client().await.wallets.deposit(deposit(1, 100)).await;
        eventually(fault, async || !is_ready(&dealer).await).await;
        let is_logged = |line: &str| line.contains("does not accept reads") && line.contains(cause);
        eventually(cause, async || dealer.log().lines().any(is_logged)).await;

        run(&fleet.database.owner_url(), repair).await;
        eventually(repair, async || is_ready(&dealer).await).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_is_not_ready_while_it_lacks_a_right_that_play_needs() {
    let fleet = Fleet::create().await;
    let dealer = fleet.serve();
    let mut client = dealer.client().await;

    run(&fleet.database.owner_url(), "REVOKE INSERT ON wallet_records FROM razz_dealer, razz_cashier").await;
    client.wallets.deposit(deposit(1, 100)).await.expect_err("no right");

    dealer.wait_for_log("lacks the right INSERT on wallet_records");
    assert!(!is_ready(&dealer).await);
    run(&fleet.database.owner_url(), "GRANT INSERT ON wallet_records TO razz_dealer").await;
    eventually("the dealer to be ready", async || is_ready(&dealer).await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn sessions_with_a_fault_of_their_own_are_replaced() {
    let fleet = Fleet::create().await;
    let mut admin = Admin::connect(&fleet.database).await;
    admin.run("CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END'").await;
    let trigger = "CREATE TRIGGER fail BEFORE INSERT ON wallet_records \
                   WHEN (current_setting('test.fails', true) = 'on') EXECUTE FUNCTION fail()";
    admin.run(trigger).await;
    admin.run(&format!("ALTER DATABASE {} SET test.fails = on", fleet.database.name())).await;
    let dealer = fleet.serve();
    let mut client = dealer.client().await;
    client.wallets.deposit(deposit(1, 100)).await.expect_err("the trigger");

    admin.run(&format!("ALTER DATABASE {} RESET test.fails", fleet.database.name())).await;

    eventually("a payment", async || client.wallets.deposit(deposit(1, 100)).await.is_ok()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and spare CPU time: tests/run"]
async fn locks_a_busy_pool_and_failed_reports_leave_the_dealer_ready() {
    let fleet = Fleet::create().await;
    let mut admin = Admin::connect(&fleet.database).await;
    let dealer = fleet.serve_with(&fleet.database.dealer_url(), &["--database-connections", "2"]);
    let client = dealer.client().await;
    eventually("the start", async || is_ready(&dealer).await).await;

    admin.run("REVOKE ALL ON report_cursor FROM razz_dealer").await;
    admin.run("BEGIN; LOCK wallets, staff_records, tables").await;
    let pay = async |number| client.clone().wallets.deposit(deposit(number, 100)).await.is_ok();
    // A read waits five seconds for a lock, and readiness changes after three more.
    let (are_paid, ()) = tokio::join!(join_all((1..=6).map(pay)), tokio::time::sleep(Duration::from_secs(12)));
    admin.run("ROLLBACK").await;

    assert_eq!(are_paid, [false; 6]);
    assert!(!dealer.log().contains("not ready"), "{}", dealer.log());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn only_a_lock_on_the_dealers_own_table_blocks_play() {
    let database = Database::create().await;
    // The tables of a copy have the same object IDs.
    let copy = database.copy().await;
    let own_view = "CREATE SCHEMA razz_views; CREATE VIEW razz_views.hands AS SELECT";
    run(&database.owner_url(), &format!("CREATE SCHEMA other; CREATE TABLE other.hands (); {own_view}")).await;
    let store = open_store(database.settings()).await;

    let cases = [
        (&database, "other.hands", Ok(())),
        (&database, "razz_views.hands", Ok(())),
        (&copy, "public.hands", Ok(())),
        (&database, "public.hands", Err(StoreError::Busy)),
    ];
    for (locked, table, expected) in cases {
        let [mut holder, mut waiter] = [Admin::connect(locked).await, Admin::connect(locked).await];
        holder.run(&format!("BEGIN; LOCK {table}")).await;
        let check = async {
            let has_waited = format!(
                "EXISTS (SELECT FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE datname = current_database() \
                 AND relation = '{table}'::regclass AND waitstart < now() - interval '300 ms')"
            );
            wait_until(&locked.owner_url(), &has_waited).await;
            assert_eq!(store.wait_for_beat().await, expected, "{table}");
            holder.run("ROLLBACK").await;
        };

        let read = format!("SELECT FROM {table}");
        tokio::join!(waiter.run(&read), check);
    }
}
