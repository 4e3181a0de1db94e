//! A pgbouncer in transaction mode.

use std::process::Command;

use razz_dealer::store::postgres::PostgresSettings;
use tempfile::TempDir;

use crate::database::{Database, url};

/// A pgbouncer for one test, in front of the tests' Postgres server.
pub struct Pooler {
    folder: TempDir,
    pub url: String,
}

/// Runs `tests/postgres` with these arguments and returns its output.
pub fn script(args: &[&str]) -> String {
    let script = crate::root().join("tests/postgres");
    let ended = Command::new(script).args(args).output().expect("the script");
    assert!(ended.status.success(), "{args:?}: {}", String::from_utf8_lossy(&ended.stderr));
    String::from_utf8(ended.stdout).expect("text").trim().to_owned()
}

impl Pooler {
    pub fn start() -> Pooler {
        let folder = tempfile::tempdir().expect("a folder");
        let url = script(&["pooler", &folder.path().display().to_string(), &Database::server()]);
        Pooler { folder, url }
    }

    /// The settings with which a dealer reaches the database through the pooler.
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
