//! Times the reports at 100,000 and at 1,000,000 hands.
//!
//! `cargo bench -p razz-dealer-bench --bench reports [-- POSTGRES_URL]` runs on SQLite, and also on Postgres if a URL
//! is given. The Postgres database must be empty.
//!
//! The engine plays the hands of 200 simulated players. The hands are counted as if 25 tables each dealt one a minute.
//! No records are stored, so the timings of the results report exclude looking up the names for a page.

use jiff::tz::TimeZone;
use razz_dealer::engine::{Currency, Micros, PlayerId};
use razz_dealer::evidence::Head;
use razz_dealer::lab::room::{Plan, Relationship, SESSION_HANDS, player_id};
use razz_dealer::ledger::{HandId, Seq, TableId};
use razz_dealer::reports::facts::Facts;
use razz_dealer::reports::suspicion::Detector;
use razz_dealer::reports::{Grouping, Period, Snapshot, count};
use razz_dealer::store::LogStore;
use razz_dealer::store::postgres::{PostgresSettings, PostgresStore, migrate};
use razz_dealer::store::reports::{Batch, ReportStore, SeatChange, SeatRow, Stamp};
use razz_dealer::store::sqlite::SqliteStore;
use razz_dealer::world::Stopwatch;

/// Use the same allocator as the `razz-dealer` binary.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const TABLES: usize = 25;
const MINUTE: i64 = 60_000_000;
/// The start of play. It is just after midnight, so the period begins with individual hands and a day of quarter-hour
/// sums.
const START: i64 = (20_000 * 1440 + 1) * MINUTE;

#[tokio::main]
async fn main() {
    let pairs = vec![Relationship::SoftPlay];
    let plan = Plan { seed: 1, players: 200, hands: 1_000_000, pairs, shared_hands: 10_000, cheating: 1.0 };
    let hands: Vec<Facts> = plan.simulate_hands().map(|(hand, events)| Facts::from_hand(&hand, &events)).collect();
    let folder = tempfile::tempdir().expect("a folder");
    measure_load("SQLite", &SqliteStore::open(&folder.path().join("reports.db")).await.expect("a store"), &hands).await;
    if let Some(url) = std::env::args().find(|arg| arg.starts_with("postgres")) {
        migrate(&PostgresSettings::new(&url)).await.expect("a schema");
        measure_load("Postgres", &PostgresStore::open(PostgresSettings::new(&url)).await.expect("a store"), &hands)
            .await;
    }
}

async fn measure_load(name: &str, store: &dyn LogStore, hands: &[Facts]) {
    let store = store.reports().expect("reports");
    let mut now = START;
    for (round, hands) in (1..).zip(hands.chunks(100_000)) {
        for shift in hands.chunks(TABLES * SESSION_HANDS) {
            now = add_sessions(store, shift, now).await;
        }
        if [1, 10].contains(&round) {
            println!("{name}, {} hands", round * hands.len());
            time_all_reports(store, &Period::new(Some(Micros(START)), Some(Micros(now)))).await;
        }
    }
}

/// Adds one session at each table to the reports, and returns the time at which the sessions end.
async fn add_sessions(store: &dyn ReportStore, hands: &[Facts], mut now: i64) -> i64 {
    let cursor = store.report_cursor().await.expect("a cursor");
    let mut batch = Batch::default();
    let mut index = cursor.head.size;
    let mut next = |table: u8, at: i64| {
        index += 1;
        Stamp { index: index - 1, at: Micros(at), table: TableId([table; 16]), table_seq: Seq(index) }
    };
    for number in 0..SESSION_HANDS {
        for (table, facts) in (1..).zip(hands.iter().skip(number).step_by(SESSION_HANDS)) {
            let seat = |player, stamp, change| {
                (Currency::default(), PlayerId::new(player).expect("an id"), SeatRow { stamp, change, chips: 1 })
            };
            if number == 0 {
                batch.seats.extend(facts.players().map(|player| seat(player, next(table, now), SeatChange::Taken)));
            }
            let stamp = next(table, now);
            count::add_settled_hand(
                &mut batch,
                &Currency::default(),
                stamp,
                HandId::first_at(stamp.at),
                stamp.index,
                facts,
            );
            if number + 1 == SESSION_HANDS {
                batch.seats.extend(facts.players().map(|player| seat(player, next(table, now), SeatChange::Left)));
            }
        }
        now += MINUTE;
    }
    assert_eq!(store.add_batch(&cursor, Head { size: index, ..cursor.head }, &batch).await, Ok(true));
    now
}

async fn time_all_reports(store: &dyn ReportStore, period: &Period) {
    let snapshot = Snapshot::load(store, 0).await.expect("a snapshot");
    let currency = &Currency::default();
    let players = [0, 1].map(|number| PlayerId::new(&player_id(number)).expect("an id"));
    let by_day = Grouping::Day(TimeZone::get("Europe/Berlin").expect("a zone"));
    for (name, by) in
        [("rake by day", by_day), ("rake by table", Grouping::Table), ("rake by player", Grouping::Player)]
    {
        time_report(name, async || snapshot.rake(currency, period, &by).await.expect("a report").total.hands).await;
    }
    time_report("all sessions of a player", async || {
        let mut sessions = snapshot.sessions(currency, &players[0], period).await.expect("sessions");
        snapshot.fill_in_results(&players[0], &mut sessions).await.expect("hands");
        sessions.iter().map(|session| session.played.hands).sum::<i64>()
    })
    .await;
    let pair = async || snapshot.pair_report(currency, players.each_ref(), period).await.expect("a report").hands.len();
    time_report("a pair", pair).await;
    for (name, table) in [("results", None), ("results of a table", Some(TableId([1; 16])))] {
        let selection = snapshot.build_selection(currency, table, period);
        time_report(name, async || snapshot.results(&selection).await.expect("results").total.played.hands).await;
    }
    time_report("quick losses", async || snapshot.quick_losses(currency, period).await.expect("a list").hands).await;
    time_report("suspicious pairs", async || {
        let mut scan = snapshot.scan_hands(currency, period);
        let mut detector = Detector::default();
        while let Some(hands) = scan.next_hands().await.expect("hands") {
            for (row, facts) in &hands {
                detector.add_hand(row.hand, facts);
            }
        }
        detector.into_verdict().hands
    })
    .await;
}

/// Runs `work` five times and prints the timings. `work` returns the number of hands that its report covers.
async fn time_report<T: std::fmt::Display>(name: &str, work: impl AsyncFn() -> T) {
    let mut millis = [0; 5];
    let mut hands = String::new();
    for run in &mut millis {
        let watch = Stopwatch::start();
        hands = work().await.to_string();
        *run = watch.elapsed().as_millis();
    }
    millis.sort_unstable();
    println!("  {name}: {} ms ({} to {}), {hands} hands", millis[2], millis[0], millis[4]);
}
