//! Times the reports at 100,000 and at 1,000,000 hands.
//!
//! `cargo bench -p razz-dealer-bench --bench reports [-- POSTGRES_URL]` runs on Postgres, or on SQLite if no URL
//! is given. The Postgres database must be empty, and the role must be a superuser.
//!
//! The engine plays the hands of 200 simulated players. The hands are counted as if 25 tables each dealt one a minute.
//! No records are stored, so the timings of the results report exclude looking up the names for a page.

use jiff::tz::TimeZone;
use razz_dealer::internal::engine::{Currency, Micros, PlayerId};
use razz_dealer::internal::evidence::Head;
use razz_dealer::internal::ledger::{HandId, Seq, TableId};
use razz_dealer::internal::reports::facts::Facts;
use razz_dealer::internal::reports::suspicion::Detector;
use razz_dealer::internal::reports::{Grouping, Period, Snapshot, count};
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore, migrate};
use razz_dealer::internal::store::reports::{Batch, ReportStore, SeatChange, SeatRow, Stamp};
use razz_dealer::internal::store::sqlite::SqliteStore;
use razz_dealer::internal::world::Stopwatch;
use support::room::{Plan, Relationship, SESSION_HANDS, player_id};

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

    if let Some(url) = std::env::args().find(|arg| arg.starts_with("postgres")) {
        migrate(&PostgresSettings::new(&url)).await.expect("a schema");
        let store = PostgresStore::open(PostgresSettings::new(&url)).await.expect("a store");
        measure_load("Postgres", &store, &hands).await;
    } else {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("reports.db");
        measure_load("SQLite", &SqliteStore::open(&file).await.expect("a store"), &hands).await;
    }
}

async fn measure_load(name: &str, store: &dyn Store, hands: &[Facts]) {
    let reports = store.parts().reports;
    let mut now = START;
    for (round, hands) in (1..).zip(hands.chunks(100_000)) {
        for shift in hands.chunks(TABLES * SESSION_HANDS) {
            now = add_sessions(reports, shift, now).await;
        }

        if [1, 10].contains(&round) {
            println!("{name}, {} hands", round * hands.len());
            let period = Period::new(Some(Micros(START)), Some(Micros(now)));
            time_all_reports(reports, &period).await;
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
            let seat = |batch: &mut Batch, player, stamp, change| {
                let player = PlayerId::new(player).expect("an id");
                count::add_seat_change(batch, &Currency::default(), &player, SeatRow { stamp, change, chips: 1 });
            };
            if number == 0 {
                facts.players().for_each(|player| seat(&mut batch, player, next(table, now), SeatChange::Taken));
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
                facts.players().for_each(|player| seat(&mut batch, player, next(table, now), SeatChange::Left));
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
        let mut sessions = snapshot.sessions(currency, &players[0], period, usize::MAX).await.expect("sessions");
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

/// Runs `work` five times and prints the timings. `work` returns the number of hands or rows that its report covers.
async fn time_report<T: std::fmt::Display>(name: &str, work: impl AsyncFn() -> T) {
    let mut millis = [0; 5];
    let mut hands = String::new();
    for run in &mut millis {
        let watch = Stopwatch::start();
        hands = work().await.to_string();
        *run = watch.elapsed().as_millis();
    }
    millis.sort_unstable();
    println!("  {name}: {} ms ({} to {}), covering {hands}", millis[2], millis[0], millis[4]);
}
