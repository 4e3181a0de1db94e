//! Runs `razz-dealer load` with a journal while real dealer processes are killed with SIGKILL and the database server
//! crashes. `RAZZ_CRASH_KILLS` and `RAZZ_CRASH_DATABASE_KILLS` set the number of kills.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::audit;
use razz_dealer::lab::players::Dice;
use razz_dealer::store::Store;
use razz_dealer::store::sqlite::SqliteStore;
use razz_dealer::world::World;
use support::command::{Ended, Running, Serve, command, free_address, run};
use support::database::{Cluster, Database};
use support::journal::{self, Records};
use support::wait::eventually;
use support::witness::{Logged, Witness, start_log};
use tempfile::TempDir;

const TABLES: u64 = 8;
/// How many hands each table plays in a round.
const HANDS: u64 = 30;
/// The time limit for a round.
const ROUND: Duration = Duration::from_mins(5);

/// Reads a count from the environment variable `name`, or returns `usual` if it is unset.
pub fn told(name: &str, usual: u64) -> u64 {
    std::env::var(name).map_or(usual, |text| text.parse().unwrap_or_else(|_| panic!("{name} is {text:?}")))
}

/// The kind of process to kill.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Victim {
    Dealer,
    Database,
}

/// The database that holds the records.
pub enum Base {
    File(PathBuf),
    // The field order matters: the database must be dropped before its server.
    Server(Database, Cluster),
}

/// A group of dealer processes that share a database. Each dealer keeps its address across restarts.
pub struct House {
    base: Base,
    addrs: Vec<SocketAddr>,
    dealers: Vec<Serve>,
    dice: Dice,
    folder: TempDir,
}

impl House {
    pub async fn over(base: Base, folder: TempDir, dealers: usize) -> House {
        let house = House {
            base,
            addrs: (0..dealers).map(|_| free_address()).collect(),
            dealers: Vec::new(),
            dice: Dice::new(31, 0),
            folder,
        };
        let key = run(&["keys", "new", &house.path("key")]);
        assert_eq!(key.code, Some(0), "{}", key.err);
        start_log(house.store().await, house.path("tlog-key").as_ref()).await;
        house
    }

    async fn store(&self) -> Arc<dyn Store> {
        match &self.base {
            Base::File(path) => Arc::new(SqliteStore::open(path).await.expect("a store")),
            Base::Server(database, _) => database.store().await,
        }
    }

    fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }

    pub fn url(&self) -> String {
        match &self.base {
            Base::File(path) => format!("sqlite:{}", path.display()),
            Base::Server(database, _) => database.dealer(),
        }
    }

    fn serve(&self, addr: SocketAddr) -> Serve {
        let (addr, url, key) = (addr.to_string(), self.url(), self.path("key"));
        let mut serve = command(&["serve", "--listen", &addr, "--database", &url, "--key-file", &key, "--log-json"]);
        serve.args(["--tlog-key-file", &self.path("tlog-key")]);
        Serve::spawn(serve)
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
        assert_eq!(dealer.terminate(), Some(0), "a clean shutdown");
        self.dealers.push(self.serve(addr));
    }

    async fn pause(&mut self, least: u64, more: u64) {
        tokio::time::sleep(Duration::from_millis(least + self.dice.below(more))).await;
    }

    /// Kills the victim once, and restarts it.
    async fn strike(&mut self, victim: Victim) {
        match (victim, &self.base) {
            (Victim::Dealer, _) => {
                let drawn = self.dice.below(self.addrs.len() as u64);
                let dealer = self.dealers.remove(usize::try_from(drawn).expect("a dealer"));
                let addr = dealer.addr();
                dealer.kill();
                self.dealers.push(self.serve(addr));
                self.pause(100, 300).await;
            }
            (Victim::Database, Base::Server(_, cluster)) => {
                let begun = World::system().now();
                cluster.crash();
                cluster.start_again();
                println!("the database was down for {} ms", (World::system().now() - begun) / 1_000);
                self.pause(500, 1_000).await;
            }
            (Victim::Database, Base::File(_)) => panic!("a file is no server"),
        }
    }

    /// Runs `load` to completion and checks that it succeeds, while killing the victim up to `most` times. Returns the
    /// number of kills.
    async fn round(&mut self, victim: Victim, most: u64) -> u64 {
        self.start();
        let addrs = self.addrs.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
        let (tables, hands, journal) = (TABLES.to_string(), HANDS.to_string(), self.path("journal"));
        let args = ["--connect", &addrs, "--tables", &tables, "--hands", &hands, "--journal", &journal, "--json"];
        let written = || std::fs::metadata(&journal).map_or(0, |file| file.len());
        let before = written();
        let mut load = Running::start(&[&["load"], &args[..]].concat());
        let mut struck = 0;
        eventually("the first command of the load", async || written() > before).await;
        self.pause(50, 200).await;
        while struck < most && load.is_running() {
            self.strike(victim).await;
            struck += 1;
        }
        let Ended { code, out, err } = load.ended(ROUND);
        assert_eq!(code, Some(0), "{victim:?}, after {struck} kills: {out}{err}");
        let report: serde_json::Value = serde_json::from_str(&out).unwrap_or_else(|why| panic!("{why}: {out}"));
        assert_eq!(report["hands"].as_u64(), Some(TABLES * HANDS), "{report}");
        assert!(report["retries"].as_u64() > Some(0), "no kill caused a retry: {report}");
        println!("{struck} kills of a {victim:?} in a round: {report}");
        for dealer in self.dealers.drain(..) {
            assert_eq!(dealer.terminate(), Some(0), "a clean shutdown");
        }
        struck
    }

    /// Compares the database with the journal and the checkpoints in plain SQL, and then runs the dealer's built-in
    /// audits.
    async fn compare(&self, witness: &Witness) {
        let url = self.url();
        let (records, logged) = match &self.base {
            Base::File(path) => (Records::in_file(path).await, Logged::in_file(path).await),
            Base::Server(database, _) => {
                (Records::on_server(&database.owner()).await, Logged::on_server(&database.owner()).await)
            }
        };
        witness.confirms(&logged);
        let store = self.store().await;
        let journal = journal::read(&self.folder.path().join("journal"));
        records.are_all_in(&journal);
        println!("{} lines of the journal are in the record, in {} streams", journal.len(), records.streams());
        let (mut after, mut tables) = (None, 0);
        loop {
            let page = store.tables(after, 100).await.expect("tables");
            let Some(last) = page.last() else { break };
            after = Some(last.key);
            for table in &page {
                let whole = audit::verify_table(&*store, table.key).await;
                let whole = whole.unwrap_or_else(|finding| panic!("{finding}"));
                assert_eq!(whole.hands, HANDS, "each hand once");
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

    /// Plays rounds until the victim has been killed `blows` times, and checks the database after each round.
    async fn withstands(&mut self, victim: Victim, blows: u64) {
        let (mut left, witness) = (blows, Witness::of(&self.addrs));
        while left > 0 {
            let struck = self.round(victim, left).await;
            assert!(struck > 0, "load ended before anything was killed");
            left -= struck;
            self.compare(&witness).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn load_over_a_file_whose_dealer_is_killed() {
    let folder = tempfile::tempdir().expect("a folder");
    let base = Base::File(folder.path().join("crash.db"));
    let kills = support::sample::size("RAZZ_CRASH_KILLS", 5, 20);
    House::over(base, folder, 1).await.withstands(Victim::Dealer, kills).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn load_over_two_dealers_and_a_server_that_are_killed() {
    let cluster = Cluster::start();
    let base = Base::Server(cluster.database().await, cluster);
    let mut house = House::over(base, tempfile::tempdir().expect("a folder"), 2).await;
    house.withstands(Victim::Dealer, told("RAZZ_CRASH_KILLS", 20)).await;
    house.withstands(Victim::Database, told("RAZZ_CRASH_DATABASE_KILLS", 3)).await;
}
