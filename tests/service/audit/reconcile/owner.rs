//! A fixture that writes to a database as its owner, with triggers disabled, and a short history to store in it.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use razz_dealer::internal::audit::{Baselines, Extent, Report, Scope, check};
use razz_dealer::internal::engine::TableCommand;
use razz_dealer::internal::evidence::Signer;
use razz_dealer::internal::record::Micros;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::PostgresStore;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::tlog::Log;
use razz_dealer::internal::world::World;
use sqlx::sqlite::{SqliteConnectOptions, SqliteSynchronous};
use sqlx::{AssertSqlSafe, Connection, PgConnection, SqliteConnection};
use support::audits::{audit_at_paces, sampled_paces};
use support::database::{Database, url};
use support::forged_db::{Dialect, ForgedDb, Operation, Step};
use support::model::{chips, player, seat};
use tempfile::TempDir;

/// A start for tests that expect exact times: 2026-01-15 at 08:00 UTC.
pub const FIXED_START: Micros = Micros(1_768_464_000_000_000);

/// Indexes into [`history`].
pub mod step {
    pub const ANNS_FIRST_DEPOSIT: usize = 0;
    pub const FIRST_HAND: usize = 5;
    pub const CYS_DEPOSIT: usize = 7;
    pub const HAND_AT_SECOND_TABLE: usize = 11;
    pub const LAST_HAND: usize = 13;
    pub const DECK_OPENING: usize = 14;
    pub const ANNS_LAST_DEPOSIT: usize = 15;
}

/// Returns a history with two tables and three players. Each kind of step is the last in at least one stream.
pub fn history() -> Vec<Step> {
    let sit = |table, number, name| {
        Operation::Change(
            table,
            TableCommand::TakeSeat { seat: Some(seat(number)), player: player(name), chips: chips(200) },
        )
    };
    let steps = [
        Operation::Deposit(player("ann"), 1_000),
        Operation::Deposit(player("bob"), 1_000),
        Operation::Create(1),
        sit(1, 1, "ann"),
        sit(1, 2, "bob"),
        Operation::Hand { table: 1, seed: 1, calls: 1 },
        Operation::Create(2),
        Operation::Deposit(player("cy"), 300),
        sit(2, 1, "bob"),
        Operation::Change(1, add_chips("ann", 20)),
        sit(2, 2, "ann"),
        Operation::Hand { table: 2, seed: 2, calls: 1 },
        Operation::Deposit(player("bob"), -50),
        Operation::Hand { table: 1, seed: 3, calls: 2 },
        Operation::Change(1, open_deck("eve")),
        Operation::Deposit(player("ann"), 70),
    ];
    (0..).zip(steps).map(|(id, operation)| Step { id, operation }).collect()
}

pub fn add_chips(name: &str, amount: i64) -> TableCommand {
    TableCommand::AddChips { player: player(name), chips: chips(amount) }
}

pub fn open_deck(auditor: &str) -> TableCommand {
    TableCommand::OpenDeck { hand: 1, auditor: auditor.into(), reason: "a complaint".into(), quiet: false }
}

pub struct DbOwner {
    /// The time at which the history begins.
    pub start: Micros,
    database: Backend,
    /// The number of audits so far.
    audits: AtomicUsize,
}

enum Backend {
    File(TempDir),
    Server(Box<PgConnection>, Arc<PostgresStore>, Database),
}

impl DbOwner {
    /// Creates an SQLite database, in `/dev/shm` if that is available.
    pub async fn sqlite() -> DbOwner {
        let folder = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).expect("a folder");
        let path = database_path(&folder);
        SqliteStore::open(&path).await.expect("a store").close().await;

        let mut connection = connect(&path).await;
        let drops = "SELECT group_concat('DROP TRIGGER ' || name, ';') FROM sqlite_schema WHERE type = 'trigger'";
        let drops: String = sqlx::query_scalar(drops).fetch_one(&mut connection).await.expect("triggers");
        sqlx::raw_sql(AssertSqlSafe(drops)).execute(&mut connection).await.expect("dropped");
        connection.close().await.expect("closed");

        // Begin a minute ago, so that a test can make a row late without moving it into the future.
        DbOwner { start: Micros(World::system().now() - 60_000_000), database: Backend::File(folder), audits: 0.into() }
    }

    pub async fn postgres() -> DbOwner {
        let database = Database::create().await;
        let superuser = url(&Database::server_url(), None, database.name());
        let mut connection = PgConnection::connect(&superuser).await.expect("a connection");
        sqlx::raw_sql("SET session_replication_role = replica").execute(&mut connection).await.expect("no triggers");
        let database = Backend::Server(Box::new(connection), database.store().await, database);
        DbOwner { start: Micros(World::system().now()), database, audits: 0.into() }
    }

    pub const fn dialect(&self) -> Dialect {
        match self.database {
            Backend::File(_) => Dialect::Sqlite,
            Backend::Server(..) => Dialect::Postgres,
        }
    }

    /// Returns the URL to pass as `--database`.
    pub fn url(&self) -> String {
        match &self.database {
            Backend::File(folder) => format!("sqlite:{}", database_path(folder).display()),
            Backend::Server(.., database) => database.dealer_url(),
        }
    }

    /// Computes the records and leaves of `history`, which must be valid.
    pub fn books(&self, history: &[Step]) -> ForgedDb {
        ForgedDb::from_history(self.start, history).expect("a possible history")
    }

    /// Overwrites the stored records, leaves and log head, taking each from the corresponding argument.
    pub async fn write(&mut self, records: &ForgedDb, leaves: &ForgedDb, head: &ForgedDb) {
        let sql = self.dialect();
        self.run(&[records.records_sql(sql), leaves.leaves_sql(sql), head.head_sql(sql)].concat()).await;
    }

    pub async fn run(&mut self, statements: &str) {
        let statements = sqlx::raw_sql(AssertSqlSafe(format!("BEGIN; {statements}; COMMIT")));
        match &mut self.database {
            Backend::File(folder) => {
                let mut connection = connect(&database_path(folder)).await;
                statements.execute(&mut connection).await.expect("changed");
                connection.close().await.expect("closed");
            }
            Backend::Server(connection, ..) => drop(statements.execute(&mut **connection).await.expect("changed")),
        }
    }

    /// Overwrites the database with `books`, then hashes and signs the log as a dealer would. Returns the checkpoint.
    pub async fn write_and_sign(&mut self, books: &ForgedDb) -> String {
        self.write(books, books, &ForgedDb::default()).await;
        self.run("DELETE FROM tlog_hashes").await;
        if self.dialect() == Dialect::Postgres {
            self.run("DELETE FROM tlog_queue").await;
        }

        let store = self.open().await;
        let log = Log::new(Arc::clone(&store), vec![signer(1)]);
        log.sign_first_checkpoint().await.expect("started");
        let note = log.checkpoint(0).await.expect("a checkpoint").note;
        self.close(&*store).await;
        note
    }

    /// Runs a full audit and returns its report.
    pub async fn audit(&self, scope: &Scope) -> Report {
        let store = self.open().await;
        let (report, ended) = check(&*store, scope, &mut |_| {}).await;
        for pace in sampled_paces(self.audits.fetch_add(1, Ordering::Relaxed)) {
            assert_eq!(check(&*store, &Scope { pace: *pace, ..scope.clone() }, &mut |_| {}).await.0, report);
        }
        self.close(&*store).await;
        ended.expect("a whole audit");
        report
    }

    pub async fn audit_since(&self, earlier: &Baselines, extent: Extent) -> (Report, Option<Baselines>) {
        let store = self.open().await;
        let paces = sampled_paces(self.audits.fetch_add(1, Ordering::Relaxed));
        let (report, baselines) = audit_at_paces(&*store, &Scope::default(), (earlier, extent), paces).await;
        self.close(&*store).await;
        (report, baselines.expect("a whole audit"))
    }

    async fn open(&self) -> Arc<dyn Store> {
        match &self.database {
            Backend::File(folder) => Arc::new(SqliteStore::open(&database_path(folder)).await.expect("a store")),
            Backend::Server(_, store, _) => Arc::<PostgresStore>::clone(store),
        }
    }

    /// Closes an SQLite store, because the owner cannot change a file that is in use.
    async fn close(&self, store: &dyn Store) {
        if self.dialect() == Dialect::Sqlite {
            store.close().await;
        }
    }
}

pub fn signer(seed: u8) -> Signer {
    Signer::new("house.example/log", &[seed; 32]).expect("a key")
}

fn database_path(folder: &TempDir) -> PathBuf {
    folder.path().join("house.db")
}

async fn connect(path: &Path) -> SqliteConnection {
    let options = SqliteConnectOptions::new().filename(path).foreign_keys(false).synchronous(SqliteSynchronous::Off);
    SqliteConnection::connect_with(&options.pragma("locking_mode", "EXCLUSIVE")).await.expect("the file")
}
