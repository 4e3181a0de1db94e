//! The service for one run. It runs in a separate process, so that its log contains nothing from the test or the
//! client. Its clock and IDs are deterministic.

use std::io::Write;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::engine::{Card, Deck};
use razz_dealer::internal::evidence::Signer;
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::grpc;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::telemetry::{self, Telemetry};
use razz_dealer::internal::world::World;
use serde_json::{Value, json};
use support::collector::Collector;
use support::command::lines_with_timeout;
use support::wait::TIMEOUT;
use tokio::net::TcpListener;
use tokio::task::spawn_blocking;

use super::telemetry_dump;

/// The environment variable that tells the child process which folder contains its plan.
const PLAN_FOLDER_VAR: &str = "RAZZ_LEAK_RUN";
/// The prefix of the service's lines on standard output, which distinguishes them from the test harness's lines.
const REPLY_PREFIX: &str = "reply: ";

/// The secret key of the signed log.
pub const LOG_SEED: [u8; 32] = *b"nobody may ever see this log key";

/// The configuration of one run.
pub struct Plan {
    pub url: String,
    pub seed: u64,
    pub decks: Vec<Deck>,
    /// The log filter.
    pub log: String,
}

impl Plan {
    fn to_json(&self) -> String {
        let decks: Vec<Vec<u8>> =
            self.decks.iter().map(|deck| deck.order().iter().map(|card| card.index()).collect()).collect();
        json!({ "url": self.url, "seed": self.seed, "decks": decks, "log": self.log }).to_string()
    }

    fn read(folder: &Path) -> Plan {
        let text = std::fs::read_to_string(folder.join("plan.json")).expect("a plan");
        let plan: Value = serde_json::from_str(&text).expect("JSON");
        let deck = |deck: &Value| {
            let card =
                |index: &Value| Card::from_index(u8::try_from(index.as_u64().expect("a number")).expect("small"));
            let cards = deck.as_array().expect("a list").iter().map(|index| card(index).expect("a card"));
            Deck::new(cards.collect::<Vec<_>>().try_into().expect("52 cards")).expect("a deck")
        };

        Plan {
            url: plan["url"].as_str().expect("a text").to_owned(),
            seed: plan["seed"].as_u64().expect("a number"),
            log: plan["log"].as_str().expect("a text").to_owned(),
            decks: plan["decks"].as_array().expect("a list").iter().map(deck).collect(),
        }
    }

    pub fn is_postgres(&self) -> bool {
        self.url.starts_with("postgres")
    }
}

/// Returns a scripted clock and random source, which produce the same values in both runs.
pub fn scripted_world(seed: u64) -> World {
    World::scripted(1_750_000_000_000_000, 1_000, seed)
}

/// A handle to the service process, which exits when its standard input is closed.
pub struct Service {
    child: Child,
    replies: Box<dyn Iterator<Item = String> + Send>,
    log: PathBuf,
}

impl Service {
    /// Starts a service that writes its log and telemetry to `folder`.
    pub fn start(folder: &Path, plan: &Plan) -> (Service, SocketAddr) {
        std::fs::write(folder.join("plan.json"), plan.to_json()).expect("written");
        let log = folder.join("log");

        let mut command = Command::new(std::env::current_exe().expect("this test"));
        // On a busy machine, a rejected call or a heartbeat would make the two runs differ.
        command.env(support::timeouts::VARIABLE, "queue,heartbeat");
        // Make sure that no telemetry is sampled out or dropped from a full queue.
        command.env("OTEL_TRACES_SAMPLER", "always_on");
        command.env("OTEL_BSP_MAX_QUEUE_SIZE", "100000").env("OTEL_BLRP_MAX_QUEUE_SIZE", "100000");
        command
            .args(["--exact", "cards::leaks::service::run_service_subprocess", "--ignored", "--nocapture"])
            .env(PLAN_FOLDER_VAR, folder);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(std::fs::File::create(&log).expect("a file"));

        let mut child = command.spawn().expect("it starts");
        let replies = Box::new(lines_with_timeout(child.stdout.take().expect("a pipe")));
        let mut service = Service { child, replies, log };
        let address = service.read_reply().parse().expect("an address");
        (service, address)
    }

    /// Waits until the signed log includes everything stored so far. Retrying calls instead would make the runs differ.
    pub fn catch_up(&mut self) {
        writeln!(self.child.stdin.as_mut().expect("a pipe")).expect("written");
        self.read_reply();
    }

    /// Stops the service, and waits until it has written all its files.
    pub fn stop(mut self) {
        drop(self.child.stdin.take());
        self.read_reply();
    }

    fn read_reply(&mut self) -> String {
        let reply = self.replies.find_map(|line| Some(line.split_once(REPLY_PREFIX)?.1.to_owned()));
        reply.unwrap_or_else(|| {
            let log = String::from_utf8_lossy(&std::fs::read(&self.log).expect("a log")).into_owned();
            let why = log.find("panicked at").map_or("", |at| &log[at..]);
            panic!("the service has ended: {}", why.lines().take(5).collect::<Vec<_>>().join("\n"));
        })
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let _ = self.child.kill();
        }
        drop(self.child.stdin.take());
        support::command::wait(&mut self.child, TIMEOUT);
    }
}

async fn start_dealer(plan: Plan) -> Arc<Dealer> {
    let store: Arc<dyn Store> = if plan.is_postgres() {
        Arc::new(PostgresStore::open(PostgresSettings::new(&plan.url)).await.expect("a store"))
    } else {
        Arc::new(SqliteStore::open(Path::new(&plan.url)).await.expect("a store"))
    };

    let world = scripted_world(plan.seed);
    let key = SealingKey::new(world.random().expect("scripted"));
    let scripted = move |_, hand: u64| plan.decks.get(usize::try_from(hand).ok()? - 1).cloned();
    let signer = Signer::new("example.com/leaks", &LOG_SEED).expect("a key");
    let dealer = Dealer::new(store, world, key, Decks::Scripted(Arc::new(scripted))).with_log_keys(vec![signer]);

    dealer.log().sign_first_checkpoint().await.expect("the log starts");
    Arc::new(dealer)
}

#[test]
#[ignore = "helper of hidden_cards_do_not_leak_on_sqlite"]
fn run_service_subprocess() {
    let folder = PathBuf::from(std::env::var(PLAN_FOLDER_VAR).expect("the twin tests start this one"));
    let plan = Plan::read(&folder);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(async {
        let (received, collector) = Collector::start().await;
        let otlp_endpoint = Some(format!("http://{collector}"));
        let settings = telemetry::Settings { log: plan.log.clone(), otlp_endpoint, ..telemetry::Settings::default() };
        let telemetry = Telemetry::start(&settings, &World::system()).await.expect("telemetry");

        let dealer = start_dealer(plan).await;
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        println!("{REPLY_PREFIX}{}", listener.local_addr().expect("an address"));
        let incoming = grpc::Incoming::from(listener).with_http_json(true);
        tokio::spawn(grpc::serve(incoming, Arc::clone(&dealer), std::future::pending()));

        let next_line = || std::io::stdin().lines().next();
        while spawn_blocking(next_line).await.expect("joined").is_some() {
            dealer.log().catch_up().await.expect("the log");
            println!("{REPLY_PREFIX}caught up");
        }

        telemetry.end().await;
        telemetry_dump::write(&received, &folder.join("told"));
        println!("{REPLY_PREFIX}done");
        // Exit without a clean shutdown, so that the write-ahead log is left in place.
        std::process::exit(0);
    });
}
