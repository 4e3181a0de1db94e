//! Copies of a database, and the connection through which their owner alters them.

use std::path::PathBuf;
use std::sync::Arc;

use razz_dealer::internal::store::postgres::PostgresStore;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::store::{Store, StoreError};
use sqlx::sqlite::{SqliteConnectOptions, SqliteSynchronous};
use sqlx::{AssertSqlSafe, Connection, PgConnection, Row, SqliteConnection};
use support::database::{Database, url};
use support::test_dealer::TestDb;
use tempfile::TempDir;

/// A database that is deleted when this value is dropped.
pub enum Location {
    File(TempDir),
    Server(Database),
}

fn file_in(folder: &TempDir) -> PathBuf {
    folder.path().join("x.db")
}

impl Location {
    /// Returns a copy of the empty database `db`.
    pub async fn copy_of(db: &TestDb) -> Location {
        match db {
            TestDb::Sqlite(_) => Location::File(tempfile::tempdir().expect("a folder")),
            TestDb::Postgres(fleet) => Location::Server(fleet.database.copy().await),
        }
    }

    /// Returns a copy without stamps, which a dealer serves.
    pub async fn copy(&self) -> Location {
        let (copy, remove_stamps) = match self {
            Location::File(folder) => {
                let copy = tempfile::tempdir().expect("a folder");
                std::fs::copy(file_in(folder), file_in(&copy)).expect("a copy");
                (Location::File(copy), "PRAGMA user_version = 0")
            }
            Location::Server(database) => (Location::Server(database.copy().await), "DELETE FROM stamps"),
        };

        let mut owner = copy.connect().await;
        owner.run(remove_stamps).await.expect("no stamps");
        owner.close().await;
        copy
    }

    /// Opens the store as a dealer does.
    pub async fn open(&self) -> Result<Arc<dyn Store>, StoreError> {
        Ok(match self {
            Location::File(folder) => Arc::new(SqliteStore::open(&file_in(folder)).await?),
            Location::Server(database) => Arc::new(PostgresStore::open(database.settings()).await?),
        })
    }

    /// Opens the store as `reconcile` does.
    pub async fn open_for_audit(&self) -> Result<Arc<dyn Store>, StoreError> {
        match self {
            Location::File(folder) => Ok(Arc::new(SqliteStore::open_reader(&file_in(folder)).await?)),
            Location::Server(_) => self.open().await,
        }
    }

    /// Connects without foreign keys. Postgres then runs no triggers, and SQLite ignores its `CHECK` constraints.
    pub async fn connect(&self) -> Owner {
        let (mut owner, setup) = match self {
            Location::File(folder) => {
                let options = SqliteConnectOptions::new().filename(file_in(folder)).foreign_keys(false);
                let file = SqliteConnection::connect_with(&options.synchronous(SqliteSynchronous::Off)).await;
                (Owner::File(file.expect("the file")), "PRAGMA ignore_check_constraints = ON")
            }
            Location::Server(database) => {
                let server = PgConnection::connect(&url(&Database::server_url(), None, database.name())).await;
                (Owner::Server(Box::new(server.expect("the server"))), "SET session_replication_role = replica")
            }
        };
        owner.run(setup).await.expect("a setting");
        owner
    }
}

/// A connection that may change anything.
pub enum Owner {
    File(SqliteConnection),
    Server(Box<PgConnection>),
}

impl Owner {
    pub const fn is_postgres(&self) -> bool {
        matches!(self, Owner::Server(_))
    }

    /// Runs SQL statements, and returns the number of changed rows.
    pub async fn run(&mut self, sql: &str) -> sqlx::Result<u64> {
        let sql = sqlx::raw_sql(AssertSqlSafe(sql));
        Ok(match self {
            Owner::File(file) => sql.execute(file).await?.rows_affected(),
            Owner::Server(server) => sql.execute(&mut **server).await?.rows_affected(),
        })
    }

    /// Like [`Owner::run`], but drops the SQLite triggers of the tables that `sql` names, and creates them again.
    pub async fn run_without_triggers(&mut self, sql: &str) -> sqlx::Result<u64> {
        if self.is_postgres() {
            return self.run(sql).await;
        }

        let mut triggers = self.rows("SELECT tbl_name, name, sql FROM sqlite_schema WHERE type = 'trigger'").await;
        triggers.retain(|trigger| sql.contains(&trigger[0]));
        for trigger in &triggers {
            self.run(&format!("DROP TRIGGER {}", trigger[1])).await?;
        }
        let result = self.run(sql).await;
        for trigger in &triggers {
            // This fails if a view has taken the table's place, and the table's triggers are then meant to be gone.
            _ = self.run(&trigger[2]).await;
        }
        result
    }

    /// Runs a query whose columns are all text, and never NULL.
    pub async fn try_rows(&mut self, sql: &str) -> sqlx::Result<Vec<Vec<String>>> {
        let sql = sqlx::raw_sql(AssertSqlSafe(sql));
        Ok(match self {
            Owner::File(file) => {
                let rows = sql.fetch_all(file).await?;
                rows.iter().map(|row| (0..row.len()).map(|index| row.get(index)).collect()).collect()
            }
            Owner::Server(server) => {
                let rows = sql.fetch_all(&mut **server).await?;
                rows.iter().map(|row| (0..row.len()).map(|index| row.get(index)).collect()).collect()
            }
        })
    }

    pub async fn rows(&mut self, sql: &str) -> Vec<Vec<String>> {
        self.try_rows(sql).await.unwrap_or_else(|error| panic!("{sql}: {error}"))
    }

    /// Returns the SQL that creates an SQLite table again, with its rows and indexes, after `edit` has changed its
    /// definition. That definition has no comments, and single spaces.
    pub async fn rebuild_sql(&mut self, table: &str, edit: impl FnOnce(&str) -> String) -> String {
        let sql = format!(
            "SELECT sql FROM sqlite_schema WHERE tbl_name = '{table}' AND type <> 'trigger' AND sql IS NOT NULL \
             ORDER BY type DESC"
        );
        let statements = self.rows(&sql).await.concat();
        let lines = statements[0].lines().filter_map(|line| line.split("--").next());
        let definition = lines.flat_map(str::split_whitespace).collect::<Vec<_>>().join(" ");
        format!(
            "CREATE TEMP TABLE moved AS SELECT * FROM {table}; DROP TABLE {table}; {}; \
             INSERT INTO {table} SELECT * FROM moved; DROP TABLE moved; {}",
            edit(&definition),
            statements[1..].iter().map(|index| [index, "; "].concat()).collect::<String>()
        )
    }

    /// Returns the literal for the bytes with the hexadecimal digits `hex`. On Postgres, it has no type yet.
    pub fn bytes_sql(&self, hex: &str) -> String {
        if self.is_postgres() { format!(r"'\x{hex}'") } else { format!("x'{hex}'") }
    }

    pub fn id_sql(&self, id: &str) -> String {
        if self.is_postgres() { format!("'{id}'") } else { self.bytes_sql(&id.replace('-', "")) }
    }

    /// Returns the SQL for a difference between two values of `stored_at`.
    pub fn duration_sql(&self, micros: i64) -> String {
        if self.is_postgres() { format!("interval '{micros} microseconds'") } else { micros.to_string() }
    }

    /// Returns the SQL for a value of `stored_at`.
    pub fn time_sql(&self, micros: i64) -> String {
        let epoch = if self.is_postgres() { "timestamptz 'epoch' + " } else { "" };
        format!("{epoch}{}", self.duration_sql(micros))
    }

    pub async fn close(self) {
        match self {
            Owner::File(file) => file.close().await.expect("closed"),
            Owner::Server(server) => server.close().await.expect("closed"),
        }
    }
}
