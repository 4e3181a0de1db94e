//! Kills the dealer with `kill -9` at random moments under load. After each kill, the records are compared with a
//! journal of the responses that the callers received, and every acknowledged request is retried.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Write;
use std::path::Path;
use std::sync::{Arc, Mutex};

use razz_dealer::audit;
use razz_dealer::client::{Client, reason};
use razz_dealer::lab::players::{Bots, Dice};
use razz_dealer::ledger::TableId;
use razz_dealer::pb;
use razz_dealer::store::sqlite::SqliteStore;
use razz_dealer::store::{Position, Store};
use support::command::Serve;
use support::house::AN_HOUR;
use support::journal::{self, Records};
use support::sixes::{AT_ONCE, Done, Request, Sixes, present, read, sent, undated};
use support::wait::eventually;
use tokio::task::JoinHandle;

const TABLES: u8 = 8;
const CHIPS: i64 = 100_000;

/// The acknowledged requests. Each is written to the file as one line before its caller continues. The requests and
/// their responses are also held in memory, so that they can be retried.
struct Journal {
    file: File,
    sent: BTreeMap<String, (Request, Done)>,
}

impl Journal {
    fn acknowledge(&mut self, request: &Request, done: &Done) {
        let stream = match done {
            Done { hand: Some(hand), .. } => format!("hand {}", hand.hand_id),
            Done { table: Some(table), .. } => format!("table {}", table.table_id),
            Done { wallet, .. } => format!("wallet {}", wallet.as_ref().expect("a wallet").player_id),
        };
        writeln!(self.file, "{stream} {}", request.id()).expect("written");
        self.file.flush().expect("flushed");
        self.sent.insert(request.id().to_owned(), (request.clone(), done.clone()));
    }
}

/// A client that plays at one table, one request at a time. After a crash, it first retries the request that got no
/// response.
struct Caller {
    table: Sixes,
    bots: Bots,
    dice: Dice,
    /// The requests still to be sent, in reverse order.
    waiting: Vec<Request>,
    hand: Option<pb::Hand>,
}

impl Caller {
    fn new(number: u8) -> Caller {
        let mut table = Sixes::new(number, CHIPS, if number.is_multiple_of(2) { AT_ONCE } else { AN_HOUR });
        let mut waiting = table.set_up();
        waiting.reverse();
        let seed = u64::from(number);
        Caller { table, bots: Bots::new(seed), dice: Dice::new(5, seed), waiting, hand: None }
    }

    fn next(&mut self) -> Request {
        if let Some(request) = self.waiting.last() {
            return request.clone();
        }
        let request = match &self.hand {
            _ if self.dice.chance(4) => self.table.add_chips(1 + u8::try_from(self.dice.below(6)).expect("a seat"), 10),
            Some(hand) if hand.status() == pb::HandStatus::PlayedOut => self.table.settle(hand),
            Some(hand) => match self.bots.choose(&read(hand)) {
                Some((_, action)) => self.table.act(hand, action, ""),
                None => self.table.deal(hand.hand_number + 1),
            },
            None => self.table.deal(1),
        };
        self.waiting.push(request.clone());
        request
    }

    /// Sends requests until the connection to the service is lost.
    async fn play(mut self, mut client: Client, journal: Arc<Mutex<Journal>>) -> Caller {
        loop {
            let request = self.next();
            match request.send(&mut client).await {
                Ok(done) => {
                    journal.lock().expect("the journal").acknowledge(&request, &done);
                    self.waiting.pop();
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
async fn check(database: &Path, journal: &Path) -> BTreeMap<TableId, Position> {
    Records::in_file(database).await.bear_out(&journal::read(journal));
    let store = SqliteStore::open(database).await.expect("the process is gone");
    let mut stands = BTreeMap::new();
    for number in 1..=TABLES {
        let id = Sixes::new(number, CHIPS, AN_HOUR).table();
        if let Some(table) = store.table(id).await.expect("read") {
            let position = store.position(id, table.latest.map(|hand| hand.id)).await.expect("read");
            stands.insert(id, position.expect("a table"));
        }
    }
    let reconciled = audit::reconcile(&store, None, &mut |_| {}).await.expect("reconciled");
    assert_eq!(reconciled.findings, []);
    store.close().await;
    stands
}

#[tokio::test(flavor = "multi_thread")]
async fn every_acknowledged_command_survives_kill_9_exactly_once() {
    let folder = tempfile::tempdir().expect("a folder");
    let (database, written) = (folder.path().join("load.db"), folder.path().join("journal"));
    let file = File::create(&written).expect("the journal");
    let journal = Arc::new(Mutex::new(Journal { file, sent: BTreeMap::new() }));
    let mut callers: Vec<Caller> = (1..=TABLES).map(Caller::new).collect();
    let (mut dice, mut repeated) = (Dice::new(17, 0), 0);
    let kills = support::sample::size("RAZZ_CRASH_KILLS", 2, 10_u16);
    for round in 0..kills {
        let serve = Serve::start(&database);
        let mut playing = Vec::new();
        for caller in callers.drain(..) {
            playing.push(tokio::spawn(caller.play(serve.client().await, Arc::clone(&journal))));
        }
        let enough = repeated + 60 + usize::try_from(dice.below(200)).expect("a small number");
        let plays = |playing: &[JoinHandle<Caller>]| playing.iter().any(|caller| !caller.is_finished());
        eventually("enough commands", async || {
            journal.lock().expect("the journal").sent.len() >= enough || !plays(&playing)
        })
        .await;
        serve.kill();
        for caller in playing {
            callers.push(caller.await.expect("a caller"));
        }
        let before = check(&database, &written).await;
        repeated = repeat(&database, &written, &journal, repeated).await;
        assert_eq!(check(&database, &written).await, before, "round {round}: repeats change nothing");
    }
    let hands = callers.iter().filter_map(|caller| Some(caller.hand.as_ref()?.hand_number)).sum::<i32>();
    let is_enough = repeated > 50 * usize::from(kills) && hands > i32::from(kills);
    assert!(is_enough, "too little happened: {repeated} requests, {hands} hands");
}

/// Restarts the service after a crash, retries all requests acknowledged since the previous round, and kills the
/// service again. Returns the total number of journal lines retried so far.
async fn repeat(database: &Path, written: &Path, journal: &Mutex<Journal>, done: usize) -> usize {
    let serve = Serve::start(database);
    let mut client = serve.client().await;
    let lines = journal::read(written);
    for (_, id) in &lines[done..] {
        let (request, first) = journal.lock().expect("the journal").sent[id].clone();
        let now = present(&mut client, &request, &first).await;
        assert_eq!(undated(sent(&mut client, &request).await), now, "{request:?} is answered with the present state");
    }
    serve.kill();
    lines.len()
}
