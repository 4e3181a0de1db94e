//! Runs pgbouncer in transaction mode, for the tests of connection pooling.

use std::process::Command;

use razz_dealer::internal::store::postgres::PostgresSettings;
use sqlx::postgres::PgConnectOptions;
use sqlx::{Connection, PgConnection, Row};
use tempfile::TempDir;

use crate::command::OutputWithTimeout;
use crate::database::{Database, url};
use crate::relay::host_and_port;
use crate::wait::eventually;

/// A pgbouncer for one test, in front of the tests' Postgres server.
pub struct Pooler {
    folder: TempDir,
    pub url: String,
}

/// Runs `tests/postgres` with these arguments and returns its output.
pub fn run_postgres_script(args: &[&str]) -> String {
    let script = crate::root().join("tests/postgres");
    let output = Command::new(script).args(args).output_with_timeout().expect("the script");
    assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).expect("text").trim().to_owned()
}

impl Pooler {
    pub fn start() -> Pooler {
        Pooler::start_for(&Database::server_url())
    }

    /// Starts a pgbouncer in front of the Postgres server at the URL `server`.
    pub fn start_for(server: &str) -> Pooler {
        let folder = tempfile::tempdir().expect("a folder");
        let url = run_postgres_script(&["pooler", &folder.path().display().to_string(), server]);
        Pooler { folder, url }
    }

    /// Rewrites `url` to connect through the pooler.
    pub fn proxied_url(&self, url: &str) -> String {
        url.replace(&host_and_port(url), &host_and_port(&self.url))
    }

    /// Makes the pooler open several server sessions for the role and database in `url`. The pooler then uses the
    /// sessions in turn.
    pub async fn open_sessions(&self, url: &str) {
        let url = self.proxied_url(url);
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

    /// Makes the name of `database` lead to `target` on the same server. Open client connections follow.
    pub async fn redirect(&self, database: &Database, target: &Database) {
        let [settings, pid] = ["pgbouncer.ini", "pid"].map(|name| self.folder.path().join("pooler").join(name));
        let text = std::fs::read_to_string(&settings).expect("the settings");
        let entry = format!("\n{} = dbname={} host=", database.name(), target.name());
        std::fs::write(&settings, text.replace("\n* = host=", &entry)).expect("written");
        let pid = std::fs::read_to_string(pid).expect("the process ID");
        Command::new("kill").args(["-HUP", pid.trim()]).output_with_timeout().expect("a signal");

        let options = self.proxied_url(&database.dealer_url()).parse::<PgConnectOptions>().expect("a URL");
        let mut conn = PgConnection::connect_with(&options.extra_float_digits(None)).await.expect("the pooler");
        eventually("the pooler to reload", async || {
            let rows = sqlx::raw_sql("SELECT current_database()::text").fetch_all(&mut conn).await.expect("a name");
            rows[0].get::<&str, _>(0) == target.name()
        })
        .await;
    }

    /// Returns the store settings for connecting to `database` through the pooler.
    pub fn settings(&self, database: &Database) -> PostgresSettings {
        let url = url(&self.url, Some("dealer"), database.name());
        PostgresSettings { pooler: true, ..PostgresSettings::new(&url) }
    }
}

impl Drop for Pooler {
    fn drop(&mut self) {
        run_postgres_script(&["stop", &self.folder.path().display().to_string()]);
    }
}
