//! A fixture for tables of cases: an SQLite database with a signed log, which is quick to damage and to restore.

use std::sync::Arc;

use razz_dealer::internal::audit::{Baselines, Extent, Report, Scope, check_since};
use razz_dealer::internal::engine::TableCommand;
use razz_dealer::internal::record::Micros;
use razz_dealer::internal::store::{Store, StoreError};
use razz_dealer::internal::tlog::Log;
use sqlx::sqlite::{SqliteConnectOptions, SqliteSynchronous};
use sqlx::{AssertSqlSafe, Connection, SqliteConnection};
use support::forged_db::{Dialect, ForgedDb, Operation, Step};
use support::model::{chips, player, seat};
use support::test_dealer::TestDb;
use support::wait::{TIMEOUT, WithTimeout};
use support::witness::KEY;

/// The time at which each history begins, which is 2026-01-15T08:00:00Z.
const START: Micros = Micros(1_768_464_000_000_000);

/// The index of the only hand's leaf in [`SignedDb::with_leaves`].
pub const HAND_LEAF: usize = 7;
/// A log of this size has one stored hash, which covers its first 256 leaves.
pub const OVER_ONE_TILE: usize = 260;

pub struct SignedDb {
    pub store: Arc<dyn Store>,
    /// The contents before any damage.
    pub books: ForgedDb,
    pub file: TestDb,
    owner: SqliteConnection,
    restore_sql: String,
}

impl SignedDb {
    /// Stores a history in which Ann and Bob play one hand. Each later leaf is a deposit of Cy's.
    pub async fn with_leaves(count: usize) -> SignedDb {
        let sit =
            |number, name| TableCommand::TakeSeat { seat: Some(seat(number)), player: player(name), chips: chips(200) };
        let mut operations = vec![
            Operation::Deposit(player("ann"), 200),
            Operation::Deposit(player("bob"), 200),
            Operation::Create(1),
            Operation::Change(1, sit(1, "ann")),
            Operation::Change(1, sit(2, "bob")),
            Operation::Hand { table: 1, seed: 1, calls: 1 },
        ];
        operations.extend(vec![Operation::Deposit(player("cy"), 1); count - HAND_LEAF - 1]);

        let history: Vec<Step> = (0..).zip(operations).map(|(id, operation)| Step { id, operation }).collect();
        SignedDb::with_history(&history).await
    }

    /// Stores `history` in a database without triggers, and signs its log.
    pub async fn with_history(history: &[Step]) -> SignedDb {
        let file = TestDb::sqlite();
        let store = file.store().await;
        let options = SqliteConnectOptions::new().filename(file.url()).foreign_keys(false).busy_timeout(TIMEOUT);
        let options = options.synchronous(SqliteSynchronous::Off).pragma("ignore_check_constraints", "ON");
        let owner = SqliteConnection::connect_with(&options).await.expect("the file");
        let books = ForgedDb::from_history(START, history).expect("a possible history");
        let mut db = SignedDb { store, books, file, owner, restore_sql: String::new() };

        let drop_triggers = db.sql_for_each("trigger", "DROP TRIGGER NAME;").await;
        db.run(&[drop_triggers, db.books.records_sql(Dialect::Sqlite), db.books.leaves_sql(Dialect::Sqlite)].concat())
            .await;
        db.new_log().sign_first_checkpoint().await.expect("started");

        db.save().await;
        db
    }

    /// Returns the log as a newly started dealer sees it.
    pub fn new_log(&self) -> Log {
        Log::new(Arc::clone(&self.store), vec![KEY.clone()])
    }

    /// Returns the assignments that set a stored head or cursor to the first `size` intact leaves.
    pub fn head_columns(&self, size: usize) -> String {
        format!("size = {size}, root = {}", Dialect::Sqlite.bytes_literal(&self.books.head(size).root.0))
    }

    /// Saves the current rows for [`SignedDb::restore_and_run`].
    pub async fn save(&mut self) {
        let copy = "DROP TABLE IF EXISTS saved_NAME; CREATE TEMP TABLE saved_NAME AS SELECT * FROM NAME;";
        let copy = self.sql_for_each("table", copy).await;
        self.run(&copy).await;
        self.restore_sql =
            self.sql_for_each("table", "DELETE FROM NAME; INSERT INTO NAME SELECT * FROM saved_NAME;").await;
    }

    /// Restores the saved rows, and then runs `sql`. Changes to the schema are not undone.
    pub async fn restore_and_run(&mut self, sql: &str) {
        self.run(&format!("{}{sql}", self.restore_sql)).await;
    }

    /// Runs `sql` in one transaction.
    pub async fn run(&mut self, sql: &str) {
        let statements = sqlx::raw_sql(AssertSqlSafe(format!("BEGIN IMMEDIATE; {sql}; COMMIT")));
        statements.execute(&mut self.owner).await.expect("changed");
    }

    /// Runs an audit, which is incremental if `earlier` is given. Needs a multi-threaded runtime.
    ///
    /// The SQL in `meanwhile` runs when the audit first reports its progress. By then, the audit has read the state of
    /// the log and the sums of the reports, but has checked no table or wallet.
    pub async fn audit(
        &mut self,
        scope: &Scope,
        earlier: Option<&Baselines>,
        meanwhile: &str,
    ) -> (Report, Result<Option<Baselines>, StoreError>) {
        let store = Arc::clone(&self.store);
        let mut pending = Some(meanwhile);
        let mut on_progress = |_| {
            if let Some(sql) = pending.take() {
                tokio::task::block_in_place(|| tokio::runtime::Handle::current().block_on(self.run(sql)));
            }
        };

        let extent = if earlier.is_some() { Extent::New } else { Extent::Full };
        let earlier = earlier.cloned().unwrap_or_default();
        check_since(&*store, scope, Some(&earlier), extent, None, &mut on_progress).with_timeout("the audit").await
    }

    /// Repeats `template` for each object of this kind in the schema, with the object's name in place of `NAME`.
    async fn sql_for_each(&mut self, kind: &str, template: &str) -> String {
        let sql = "SELECT group_concat(replace(?, 'NAME', name), '') FROM sqlite_schema WHERE type = ?";
        sqlx::query_scalar(sql).bind(template).bind(kind).fetch_one(&mut self.owner).await.expect("the schema")
    }
}
