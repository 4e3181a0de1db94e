//! Runs `razz-dealer load` with a journal while real dealer processes are killed with SIGKILL and the database server
//! crashes. `RAZZ_CRASH_KILLS` and `RAZZ_CRASH_DATABASE_KILLS` set the number of kills.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::audit;
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::world::World;
use support::command::{Process, RunOutput, ServeProcess, command, free_address, run};
use support::database::{Cluster, Database};
use support::fleet::{assert_never_held, stop_unheld};
use support::journal::{self, Records};
use support::wait::eventually;
use support::witness::{LogSnapshot, Witness, start_log};
use tempfile::TempDir;

const TABLES: u64 = 8;
/// How many hands each table plays in a round.
const HANDS: u64 = 30;
/// The time limit for a round.
const ROUND_TIMEOUT: Duration = Duration::from_mins(5);

/// Reads a count from the environment variable `name`, or returns `default` if it is unset.
pub fn count_from_env(name: &str, default: u64) -> u64 {
    std::env::var(name).map_or(default, |text| text.parse().unwrap_or_else(|_| panic!("{name} is {text:?}")))
}

/// The kind of process to kill.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Victim {
    Dealer,
    Database,
}

/// The database that holds the records.
pub enum Backend {
    Sqlite(PathBuf),
    // The field order matters: the database must be dropped before its server.
    Postgres(Database, Cluster),
}

/// A group of dealer processes that share a database. Each dealer keeps its address across restarts.
pub struct Deployment {
    backend: Backend,
    addrs: Vec<SocketAddr>,
    dealers: Vec<ServeProcess>,
    dice: Dice,
    folder: TempDir,
}

impl Deployment {
    pub async fn new(backend: Backend, folder: TempDir, dealers: usize) -> Deployment {
        let deployment = Deployment {
            backend,
            addrs: (0..dealers).map(|_| free_address()).collect(),
            dealers: Vec::new(),
            dice: Dice::new(31, 0),
            folder,
        };
        let key = run(&["keys", "new", &deployment.path("key")]);
        assert_eq!(key.code, Some(0), "{}", key.err);
        start_log(deployment.store().await, deployment.path("tlog-key").as_ref()).await;
        deployment
    }

    async fn store(&self) -> Arc<dyn Store> {
        match &self.backend {
            Backend::Sqlite(path) => Arc::new(SqliteStore::open(path).await.expect("a store")),
            Backend::Postgres(database, _) => database.store().await,
        }
    }

    fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }

    pub fn url(&self) -> String {
        match &self.backend {
            Backend::Sqlite(path) => format!("sqlite:{}", path.display()),
            Backend::Postgres(database, _) => database.dealer_url(),
        }
    }

    fn serve(&self, addr: SocketAddr) -> ServeProcess {
        let addr = addr.to_string();
        let url = self.url();
        let key = self.path("key");
        let mut serve = command(&["serve", "--listen", &addr, "--database", &url, "--key-file", &key, "--log-json"]);
        serve.args(["--tlog-key-file", &self.path("tlog-key")]);
        ServeProcess::spawn(serve)
    }

    pub fn addrs(&self) -> &[SocketAddr] {
        &self.addrs
    }

    /// Starts all dealers.
    pub fn start(&mut self) {
        self.dealers = self.addrs.iter().map(|&addr| self.serve(addr)).collect();
    }

    /// Shuts down the longest-running dealer, and restarts it.
    pub fn restart_oldest(&mut self) {
        let dealer = self.dealers.remove(0);
        let addr = dealer.addr();
        stop_unheld(dealer);
        self.dealers.push(self.serve(addr));
    }

    async fn sleep_randomly(&mut self, min_ms: u64, spread_ms: u64) {
        tokio::time::sleep(Duration::from_millis(min_ms + self.dice.below(spread_ms))).await;
    }

    /// Kills the victim once, and restarts it.
    async fn kill_and_restart(&mut self, victim: Victim) {
        match (victim, &self.backend) {
            (Victim::Dealer, _) => {
                let drawn = self.dice.below(self.addrs.len() as u64);
                let dealer = self.dealers.remove(usize::try_from(drawn).expect("a dealer"));
                let addr = dealer.addr();
                assert_never_held(&dealer);
                dealer.kill();
                self.dealers.push(self.serve(addr));
                self.sleep_randomly(100, 300).await;
            }
            (Victim::Database, Backend::Postgres(_, cluster)) => {
                let begun = World::system().now();
                cluster.crash();
                cluster.restart();
                println!("the database was down for {} ms", (World::system().now() - begun) / 1_000);
                self.sleep_randomly(500, 1_000).await;
            }
            (Victim::Database, Backend::Sqlite(_)) => panic!("a file is no server"),
        }
    }

    /// Runs `load` to completion and checks that it succeeds, while killing the victim up to `max_kills` times. Returns
    /// the number of kills.
    async fn run_round(&mut self, victim: Victim, max_kills: u64) -> u64 {
        self.start();
        let addrs = self.addrs.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
        let tables = TABLES.to_string();
        let hands = HANDS.to_string();
        let journal = self.path("journal");
        let args = ["--connect", &addrs, "--tables", &tables, "--hands", &hands, "--journal", &journal, "--json"];
        let written = || std::fs::metadata(&journal).map_or(0, |file| file.len());
        let before = written();
        let mut load = Process::start(&[&["load"], &args[..]].concat());

        let mut killed = 0;
        eventually("the first command of the load", async || written() > before).await;
        self.sleep_randomly(50, 200).await;
        while killed < max_kills && load.is_running() {
            self.kill_and_restart(victim).await;
            killed += 1;
        }

        let RunOutput { code, out, err } = load.finish(ROUND_TIMEOUT);
        assert_eq!(code, Some(0), "{victim:?}, after {killed} kills: {out}{err}");
        let report: serde_json::Value = serde_json::from_str(&out).unwrap_or_else(|why| panic!("{why}: {out}"));
        assert_eq!(report["hands"].as_u64(), Some(TABLES * HANDS), "{report}");
        assert!(report["retries"].as_u64() > Some(0), "no kill caused a retry: {report}");
        println!("{killed} kills of a {victim:?} in a round: {report}");

        for dealer in self.dealers.drain(..) {
            stop_unheld(dealer);
        }
        killed
    }

    /// Compares the database with the journal and the checkpoints in plain SQL, and then runs the dealer's built-in
    /// audits.
    async fn verify_database(&self, witness: &Witness) {
        let url = self.url();
        let (records, logged) = match &self.backend {
            Backend::Sqlite(path) => (Records::from_sqlite(path).await, LogSnapshot::from_sqlite(path).await),
            Backend::Postgres(database, _) => (
                Records::from_postgres(&database.owner_url()).await,
                LogSnapshot::from_postgres(&database.owner_url()).await,
            ),
        };
        witness.assert_consistent(&logged);

        let store = self.store().await;
        let journal = journal::read(&self.folder.path().join("journal"));
        records.assert_matches(&journal);
        println!("{} lines of the journal are in the record, in {} streams", journal.len(), records.stream_count());

        let mut after = None;
        let mut tables = 0;
        loop {
            let page = store.tables(after, 100).await.expect("tables");
            let Some(last) = page.last() else { break };
            after = Some(last.key);
            for table in &page {
                let verified = audit::verify_table(&*store, table.key).await;
                let verified = verified.unwrap_or_else(|finding| panic!("{finding}"));
                assert_eq!(verified.hands, HANDS, "each hand once");
                tables += 1;
            }
        }
        assert_eq!(tables % TABLES, 0, "{tables} tables");
        store.close().await;

        let reconciled = run(&["reconcile", "--database", &url]);
        assert_eq!(reconciled.code, Some(0), "{}{}", reconciled.out, reconciled.err);
        let open = run(&["recover", "--dry-run", "--database", &url]);
        let none = "0 wait for a player, 0 are played out and wait for Settle, 0 are due";
        assert_eq!((open.code, open.out.contains(none)), (Some(0), true), "{}{}", open.out, open.err);
    }

    /// Plays rounds until the victim has been killed `total_kills` times, and checks the database after each round.
    async fn survive_kills(&mut self, victim: Victim, total_kills: u64) {
        let mut left = total_kills;
        let witness = Witness::start(&self.addrs);
        while left > 0 {
            let killed = self.run_round(victim, left).await;
            assert!(killed > 0, "load ended before anything was killed");
            left -= killed;
            self.verify_database(&witness).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn play_under_load_survives_killing_the_dealer_on_sqlite() {
    let folder = tempfile::tempdir().expect("a folder");
    let backend = Backend::Sqlite(folder.path().join("crash.db"));
    let kills = count_from_env("RAZZ_CRASH_KILLS", 5);
    Deployment::new(backend, folder, 1).await.survive_kills(Victim::Dealer, kills).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn play_under_load_survives_killing_dealers_and_postgres() {
    let cluster = Cluster::start();
    let backend = Backend::Postgres(cluster.create_database().await, cluster);
    let mut deployment = Deployment::new(backend, tempfile::tempdir().expect("a folder"), 2).await;
    deployment.survive_kills(Victim::Dealer, count_from_env("RAZZ_CRASH_KILLS", 5)).await;
    deployment.survive_kills(Victim::Database, count_from_env("RAZZ_CRASH_DATABASE_KILLS", 3)).await;
}
