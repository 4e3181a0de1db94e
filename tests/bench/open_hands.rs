//! Measures the memory used by an open hand, and whether calls slow down as tables are added. Opens a hand at each of
//! 100,000 tables, in one process on SQLite.
//!
//! `cargo bench -p razz-dealer-bench --bench open_hands [-- TABLES]`

use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Decks, Limits, RequestContext, RequestId, TableRequest};
use razz_dealer::internal::engine::{Chips, PlayerId, Preset, Seat, Settings, Stakes, TableCommand, Viewer};
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::world::World;
use support::wallet_of;

/// The number of concurrent callers.
const CALLERS: u32 = 128;
/// The number of consecutive tables over which latency is averaged.
const SAMPLE_TABLES: u32 = 2_000;

fn main() {
    let tables = std::env::args().filter_map(|arg| arg.parse().ok()).next_back().unwrap_or(100_000);
    tokio::runtime::Runtime::new().expect("a runtime").block_on(measure_open_hands(tables));
}

async fn measure_open_hands(tables: u32) {
    let folder = tempfile::tempdir().expect("a folder");
    let store = Arc::new(SqliteStore::open(&folder.path().join("open.db")).await.expect("a store"));
    let limits = Limits { cache_bytes: 1024 * 1024 * 1024, ..Limits::default() };
    let world = World::system();
    let key = SealingKey::new([7; 32]);
    let dealer = Dealer::with_limits(Arc::clone(&store) as Arc<dyn Store>, world, key, Decks::OsEntropy, limits);
    let dealer = Arc::new(dealer);
    for seat in 1..=6 {
        for caller in 0..CALLERS {
            let chips = Chips::new(1_000_000_000).expect("chips");
            dealer.deposit(wallet_of(&player_id(caller, seat)), chips, &context("in")).await.expect("a deposit");
        }
    }
    let before = resident_mib();
    println!("{before:.1} MiB resident before the first table");
    let mut opened = 0;
    for step in [SAMPLE_TABLES.min(tables / 2), tables / 2, tables] {
        open_hands(&dealer, opened, step).await;
        opened = step;
        let mib = resident_mib() - before;
        println!("{opened} open hands: {mib:.1} MiB more, {:.0} bytes each", mib * 1024.0 * 1024.0 / f64::from(opened));
    }
    let sample = SAMPLE_TABLES.min(tables / 2);
    for round in 0..3 {
        let first = mean_action_micros(&dealer, 0, sample, round).await;
        let last = mean_action_micros(&dealer, tables - sample, tables, round).await;
        println!("a look and an act at the first {sample} tables: {first:.1} us, at the last: {last:.1} us");
    }
    store.close().await;
}

/// Creates the tables numbered `from..to`, each with six players and an open hand.
async fn open_hands(dealer: &Arc<Dealer>, from: u32, to: u32) {
    let mut callers = tokio::task::JoinSet::new();
    for caller in 0..CALLERS {
        let dealer = Arc::clone(dealer);
        callers.spawn(async move {
            for number in (from..to).filter(|number| number % CALLERS == caller) {
                let table = table_id(number);
                dealer.create_table(table, settings().into(), &context("make")).await.expect("a table");
                for seat in 1..=6 {
                    let chips = Chips::new(1_000).expect("chips");
                    let sit = TableCommand::TakeSeat { seat: Seat::new(seat), player: player_id(caller, seat), chips };
                    dealer.change_table(table, sit, &context(&format!("sit{seat}"))).await.expect("a seat");
                }
                send_request(&dealer, number, "deal", &TableRequest::Deal { hand: 1 }).await;
            }
        });
    }
    callers.join_all().await;
}

/// Returns the average time, in microseconds, that a single caller needs to read a hand and act in it.
async fn mean_action_micros(dealer: &Dealer, from: u32, to: u32, round: u32) -> f64 {
    let clock = World::system();
    let start = clock.now();
    for number in from..to {
        let hand = dealer.table(table_id(number), &Viewer::Public).await.expect("a table").hand.expect("a hand");
        let to_act = hand.view.seats.iter().find(|seat| Some(seat.seat) == hand.view.legal.seat);
        let player = to_act.expect("somebody must act").player.clone();
        let action = hand.view.legal.offers().last().expect("something is legal").action;
        let request = TableRequest::Act { hand: 1, player, action, expected_seq: Some(hand.tip.seq.0) };
        send_request(dealer, number, &format!("act{round}"), &request).await;
    }
    #[expect(clippy::cast_precision_loss, reason = "microseconds of a few seconds")]
    let micros = (clock.now() - start) as f64;
    micros / f64::from(to - from)
}

async fn send_request(dealer: &Dealer, number: u32, id: &str, request: &TableRequest) {
    dealer.play(table_id(number), &context(id), request, &Viewer::Public).await.expect("played");
}

fn context(id: &str) -> RequestContext {
    let request_id = RequestId::new(id).expect("an id");
    RequestContext { request_id, actor: "bench".to_owned(), caller: String::new(), trace: String::new(), hand: None }
}

fn table_id(number: u32) -> TableId {
    let mut id = [0; 16];
    id[..4].copy_from_slice(&number.to_be_bytes());
    TableId(id)
}

fn player_id(caller: u32, seat: u8) -> PlayerId {
    PlayerId::new(&format!("0198c0de-0000-7000-8000-{caller:08x}{seat:04x}")).expect("a player id")
}

fn settings() -> Settings {
    let chips = |units| Chips::new(units).expect("chips");
    let stakes = Stakes::new(chips(2), chips(5), chips(20)).expect("stakes");
    let rules = Preset::Pokerstars.rules();
    Settings::new(stakes, rules)
}

/// Returns the resident memory of this process in MiB, as Linux reports it.
fn resident_mib() -> f64 {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kib: f64 = line.and_then(|line| line.split_whitespace().next()?.parse().ok()).unwrap_or_default();
    kib / 1024.0
}
