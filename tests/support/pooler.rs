//! Runs pgbouncer in transaction mode, for the tests of connection pooling.

use std::process::Command;

use razz_dealer::store::postgres::PostgresSettings;
use sqlx::postgres::PgConnectOptions;
use sqlx::{Connection, PgConnection};
use tempfile::TempDir;

use crate::command::OutputInTime;
use crate::database::{Database, url};
use crate::relay::server_of;

/// A pgbouncer for one test, in front of the tests' Postgres server.
pub struct Pooler {
    folder: TempDir,
    pub url: String,
}

/// Runs `tests/postgres` with these arguments and returns its output.
pub fn script(args: &[&str]) -> String {
    let script = crate::root().join("tests/postgres");
    let ended = Command::new(script).args(args).output_in_time().expect("the script");
    assert!(ended.status.success(), "{args:?}: {}", String::from_utf8_lossy(&ended.stderr));
    String::from_utf8(ended.stdout).expect("text").trim().to_owned()
}

impl Pooler {
    pub fn start() -> Pooler {
        Pooler::before(&Database::server())
    }

    /// Starts a pgbouncer in front of the Postgres server at the URL `server`.
    pub fn before(server: &str) -> Pooler {
        let folder = tempfile::tempdir().expect("a folder");
        let url = script(&["pooler", &folder.path().display().to_string(), server]);
        Pooler { folder, url }
    }

    /// Rewrites `url` to connect through the pooler.
    pub fn through(&self, url: &str) -> String {
        url.replace(&server_of(url), &server_of(&self.url))
    }

    /// Makes the pooler open several server sessions for the role and database in `url`. The pooler then uses the
    /// sessions in turn.
    pub async fn fill(&self, url: &str) {
        let url = self.through(url);
        let mut open = Vec::new();
        for _ in 0..3 {
            let options = url.parse::<PgConnectOptions>().expect("a URL").extra_float_digits(None);
            let mut conn = PgConnection::connect_with(&options).await.expect("the pooler");
            sqlx::raw_sql("BEGIN").execute(&mut conn).await.expect("a session");
            open.push(conn);
        }
        for mut conn in open {
            sqlx::raw_sql("COMMIT").execute(&mut conn).await.expect("committed");
        }
    }

    /// Returns the store settings for connecting to `database` through the pooler.
    pub fn settings(&self, database: &Database) -> PostgresSettings {
        let url = url(&self.url, Some("dealer"), database.name());
        PostgresSettings { pooler: true, ..PostgresSettings::new(&url) }
    }
}

impl Drop for Pooler {
    fn drop(&mut self) {
        script(&["stop", &self.folder.path().display().to_string()]);
    }
}
