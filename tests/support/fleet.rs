//! Several dealers that share one Postgres database and one key for sealing decks. A dealer runs either in-process,
//! with scripted decks, or as a child process.

use std::path::PathBuf;
use std::sync::Arc;

use razz_dealer::internal::audit::Finding;
use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::Dealer;
use razz_dealer::internal::grpc::Incoming;
use razz_dealer::internal::keyfile;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::internal::world::World;
use sqlx::{Connection, PgConnection};
use tempfile::TempDir;

use crate::command::{ServeProcess, command, run};
use crate::database::{ACQUIRE_TIMEOUT, Database};
use crate::test_server::{TestServer, seeded_decks};
use crate::wait::eventually;

/// A Postgres database and the key file that its dealers share.
pub struct Fleet {
    pub database: Database,
    folder: TempDir,
}

impl Fleet {
    pub async fn create() -> Fleet {
        Fleet::with_database(Database::create().await)
    }

    /// Creates a fleet on `database`, with a new key file.
    pub fn with_database(database: Database) -> Fleet {
        let fleet = Fleet { database, folder: tempfile::tempdir().expect("a folder") };
        let created = run(&["keys", "new", &fleet.key_file()]);
        assert_eq!(created.code, Some(0), "{}", created.err);
        fleet
    }

    pub fn key_file(&self) -> String {
        self.path("razz.key").display().to_string()
    }

    /// Creates a signing key and starts the signed log. Returns the path for `--tlog-key-file`, and the verifier key.
    pub fn start_log(&self) -> (String, String) {
        let file = self.path("razz.tlog-key").display().to_string();
        let created = run(&["tlog", "new-key", &file, "--name", "test.example/razz/1"]);
        let started = run(&["tlog", "start", "--database", &self.database.dealer_url(), "--tlog-key-file", &file]);
        assert_eq!((created.code, started.code), (Some(0), Some(0)), "{}{}", created.err, started.err);
        (file, created.out.trim().to_owned())
    }

    /// Returns a path in the fleet's temporary folder.
    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Starts a dealer process on the fleet's database.
    pub fn serve(&self) -> ServeProcess {
        self.serve_with(&self.database.dealer_url(), &["--database-wait-ms", &ACQUIRE_TIMEOUT.as_millis().to_string()])
    }

    /// Starts a dealer process like [`Fleet::serve`], but with the database URL `url` and the extra arguments `more`.
    pub fn serve_with(&self, url: &str, more: &[&str]) -> ServeProcess {
        let key = self.key_file();
        let args = ["serve", "--listen", "127.0.0.1:0", "--database", url, "--key-file", &key, "--log-json"];
        ServeProcess::spawn(command(&[&args[..], more].concat()))
    }

    /// Starts an in-process dealer whose decks are derived from `seed`.
    pub async fn start_member(&self, seed: u64) -> TestServer {
        self.start_member_with(self.database.settings(), seed).await
    }

    /// Starts an in-process dealer like [`Fleet::start_member`], but with custom store settings.
    pub async fn start_member_with(&self, settings: PostgresSettings, seed: u64) -> TestServer {
        let store = Arc::new(PostgresStore::open(settings).await.expect("a store"));
        let key = keyfile::load(&self.path("razz.key")).expect("a key file").expect("a key");
        let dealer = Dealer::new(store.clone(), World::system(), key, seeded_decks(seed));
        TestServer::serve(store, Arc::new(dealer), Incoming::from).await
    }

    pub async fn start_members(&self, count: usize, seed: u64) -> Vec<TestServer> {
        let mut members = Vec::new();
        for _ in 0..count {
            members.push(self.start_member(seed).await);
        }
        members
    }

    /// Audits the whole database, and asserts that there are no findings.
    pub async fn reconcile(&self) {
        assert_eq!(self.findings().await, []);
    }

    /// Audits the whole database and returns the findings.
    pub async fn findings(&self) -> Vec<Finding> {
        let store = self.database.store().await;
        let reconciled = crate::audits::reconcile(&*store as &dyn Store, None).await;
        assert!(reconciled.progress.records > 0, "there is something to reconcile");
        store.close().await;
        reconciled.findings
    }
}

/// Asserts that a dealer has never held its room, not even for a moment.
#[track_caller]
pub fn assert_never_held(dealer: &ServeProcess) {
    let log = dealer.log();
    assert!(!log.contains(r#""message":"held""#), "the dealer was held, although nothing was lost: {log}");
}

/// Stops a dealer that has met only events that lose nothing. It must never have been held, and must exit cleanly.
#[track_caller]
pub fn stop_unheld(dealer: ServeProcess) {
    assert_never_held(&dealer);
    assert_eq!(dealer.terminate(), Some(0));
}

pub fn clients(members: &[TestServer]) -> Vec<Client> {
    members.iter().map(|member| member.client.clone()).collect()
}

pub async fn shut_down(members: Vec<TestServer>) {
    for member in members {
        member.stop().await;
    }
}

/// Returns the number of deadlocks that Postgres has detected in the fleet's database. Stop all dealers first, because
/// a session reports its statistics when it ends.
pub async fn count_deadlocks(fleet: &Fleet) -> i64 {
    let mut conn = PgConnection::connect(&fleet.database.owner_url()).await.expect("the server");
    let sql = "SELECT deadlocks, xact_commit FROM pg_stat_database WHERE datname = current_database()";
    let deadlocks = eventually("the counts of the sessions", async || {
        let (deadlocks, commits) = sqlx::query_as::<_, (i64, i64)>(sql).fetch_one(&mut conn).await.expect("the counts");
        if commits > 200 { Ok(deadlocks) } else { Err(commits) }
    })
    .await;
    conn.close().await.expect("closed");
    deadlocks
}
