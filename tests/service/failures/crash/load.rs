//! Kills the dealer with `kill -9` at random moments under load. After each kill, the records are compared with a
//! journal of the responses that the callers received, and every acknowledged request is retried.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::sync::{Arc, Mutex};

use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::players::{Bots, Dice};
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::store::{Position, Store};
use razz_dealer::pb;
use support::command::ServeProcess;
use support::errors::reason;
use support::journal::{self, Records};
use support::six_max::{
    NO_DELAY, Reply, Request, SixMaxTable, clear_settle_time, decode_view, expected_retry_reply, send_ok,
};
use support::test_dealer::HOUR_MS;
use support::wait::eventually;
use tokio::task::JoinHandle;

const TABLES: u8 = 8;
const CHIPS: i64 = 100_000;

/// The acknowledged requests. Each is written to the file as one line before its caller continues. The requests and
/// their responses are also held in memory, so that they can be retried.
struct Journal {
    file: File,
    sent: BTreeMap<String, (Request, Reply)>,
}

impl Journal {
    fn acknowledge(&mut self, request: &Request, done: &Reply) {
        let stream = match done {
            Reply { hand: Some(hand), .. } => format!("hand {}", hand.hand_id),
            Reply { table: Some(table), .. } => format!("table {}", table.table_id),
            Reply { wallet, .. } => format!("wallet {}", wallet.as_ref().expect("a wallet").player_id),
        };
        writeln!(self.file, "{stream} {}", request.id()).expect("written");
        self.file.flush().expect("flushed");
        self.sent.insert(request.id().to_owned(), (request.clone(), done.clone()));
    }
}

/// A client that plays at one table, one request at a time. After a crash, it first retries the request that got no
/// response.
struct Caller {
    table: SixMaxTable,
    bots: Bots,
    dice: Dice,
    /// The requests still to be sent, in reverse order.
    pending: Vec<Request>,
    hand: Option<pb::Hand>,
}

impl Caller {
    fn new(number: u8) -> Caller {
        let mut table = SixMaxTable::new(number, CHIPS, if number.is_multiple_of(2) { NO_DELAY } else { HOUR_MS });
        let mut pending = table.setup_requests();
        pending.reverse();
        let seed = u64::from(number);
        Caller { table, bots: Bots::new(seed), dice: Dice::new(5, seed), pending, hand: None }
    }

    fn next_request(&mut self) -> Request {
        if let Some(request) = self.pending.last() {
            return request.clone();
        }

        let request = match &self.hand {
            _ if self.dice.chance(4) => self.table.add_chips(1 + u8::try_from(self.dice.below(6)).expect("a seat"), 10),
            Some(hand) if hand.status() == pb::HandStatus::PlayedOut => self.table.settle(hand),
            Some(hand) => match self.bots.choose(&decode_view(hand)) {
                Some((_, action)) => self.table.act(hand, action, ""),
                None => self.table.deal(hand.hand_number + 1),
            },
            None => self.table.deal(1),
        };
        self.pending.push(request.clone());
        request
    }

    /// Sends requests until the connection to the service is lost.
    async fn play(mut self, mut client: Client, journal: Arc<Mutex<Journal>>) -> Caller {
        loop {
            let request = self.next_request();
            match request.send(&mut client).await {
                Ok(done) => {
                    journal.lock().expect("the journal").acknowledge(&request, &done);
                    self.pending.pop();
                    self.hand = done.hand.or(self.hand);
                }
                // An error without a reason is a transport error: the connection is dead.
                Err(status) if reason(&status).is_empty() => return self,
                Err(status) => panic!("{request:?}: {status:?}"),
            }
        }
    }
}

/// Opens the database that a killed process left behind, and compares it with the journal. Returns each table's
/// position.
async fn check_against_journal(database: &Path, journal: &Path) -> BTreeMap<TableId, Position> {
    Records::from_sqlite(database).await.assert_contains(&journal::read(journal));

    let store = SqliteStore::open(database).await.expect("the process is gone");
    let mut positions = BTreeMap::new();
    for number in 1..=TABLES {
        let id = SixMaxTable::new(number, CHIPS, HOUR_MS).table_id();
        if let Some(table) = store.table(id).await.expect("read") {
            let position = store.position(id, table.latest.map(|hand| hand.id)).await.expect("read");
            positions.insert(id, position.expect("a table"));
        }
    }

    let reconciled = support::audits::reconcile(&store, None).await;
    assert_eq!(reconciled.findings, []);
    store.close().await;
    positions
}

#[tokio::test(flavor = "multi_thread")]
async fn acknowledged_commands_survive_sigkill_exactly_once() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = folder.path().join("load.db");
    let journal_path = folder.path().join("journal");
    let file = File::create(&journal_path).expect("the journal");
    let journal = Arc::new(Mutex::new(Journal { file, sent: BTreeMap::new() }));
    let mut callers: Vec<Caller> = (1..=TABLES).map(Caller::new).collect();
    let mut dice = Dice::new(17, 0);
    let mut retried = 0;
    let kills = support::sample::size("RAZZ_CRASH_KILLS", 2, 5_u16);

    for round in 0..kills {
        let serve = ServeProcess::start(&database);
        let mut playing = Vec::new();
        for caller in callers.drain(..) {
            playing.push(tokio::spawn(caller.play(serve.client().await, Arc::clone(&journal))));
        }

        // Kill the dealer after 60 to 259 more acknowledged commands.
        let enough = retried + 60 + usize::try_from(dice.below(200)).expect("a small number");
        let is_any_playing = |playing: &[JoinHandle<Caller>]| playing.iter().any(|caller| !caller.is_finished());
        eventually("enough commands", async || {
            journal.lock().expect("the journal").sent.len() >= enough || !is_any_playing(&playing)
        })
        .await;
        serve.kill();
        for caller in playing {
            callers.push(caller.await.expect("a caller"));
        }

        let before = check_against_journal(&database, &journal_path).await;
        retried = retry_acknowledged(&database, &journal_path, &journal, retried).await;
        assert_eq!(
            check_against_journal(&database, &journal_path).await,
            before,
            "round {round}: repeats change nothing"
        );
    }

    let hands = callers.iter().filter_map(|caller| Some(caller.hand.as_ref()?.hand_number)).sum::<i32>();
    let is_enough = retried > 50 * usize::from(kills) && hands > i32::from(kills);
    assert!(is_enough, "too little happened: {retried} requests, {hands} hands");
}

/// Restarts the service after a crash, retries all requests acknowledged since the previous round, and kills the
/// service again. Returns the total number of journal lines retried so far.
async fn retry_acknowledged(database: &Path, journal_path: &Path, journal: &Mutex<Journal>, done: usize) -> usize {
    let serve = ServeProcess::start(database);
    let mut client = serve.client().await;
    let lines = journal::read(journal_path);

    for (_, id) in &lines[done..] {
        let (request, first) = journal.lock().expect("the journal").sent[id].clone();
        let now = expected_retry_reply(&mut client, &request, &first).await;
        assert_eq!(
            clear_settle_time(send_ok(&mut client, &request).await),
            now,
            "{request:?} is answered with the present state"
        );
    }

    serve.kill();
    lines.len()
}
