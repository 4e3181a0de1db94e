//! Searches for leaks of hidden cards (promise 3). The same hands are played in two runs, whose decks differ only in
//! cards that are never revealed. Everything that the service sends, stores or logs must be the same in both. The only
//! exceptions are ciphertext, roots, salts, proof paths and hashes, whose lengths must still be equal. One test plants
//! each kind of leak, to check that the comparison finds it.

mod body;
mod compare;
mod deck_pairs;
mod dump;
mod planted;
mod play;
mod records;
mod responses;
mod scan;
mod service;
mod signed_log;
mod streams;
mod telemetry_dump;

use std::cmp::Ordering;
use std::path::{Path, PathBuf};

use support::database::Cluster;

use body::Body;
use deck_pairs::DeckPairs;
use service::Plan;

/// A log filter that enables everything. It produces thousands of lines per hand, mostly about HTTP/2 frames.
const FULL_LOG: &str =
    "trace,sqlx=trace,h2=trace,hyper=trace,hyper_util=trace,tower=trace,tonic=trace,mio=trace,want=trace";
/// A log filter without the directives for the transport crates, for runs with many hands.
const APP_LOG: &str = "trace,sqlx=trace";

/// The number of hands in the comparison with the full log.
const FULL_LOG_HANDS: u64 = 10;

/// Returns the number of hands and the log filter of each comparison. The full log is most of a comparison's cost, so
/// the small sample leaves it out, and `tests/run --long` adds its 150 hands without it.
///
/// A run needs at least five hands, because an auditor opens every fifth deck.
fn comparisons() -> Vec<(u64, &'static str)> {
    let hands = support::sample::size("RAZZ_LEAK_HANDS", 5, FULL_LOG_HANDS);
    match hands.cmp(&FULL_LOG_HANDS) {
        Ordering::Less => vec![(hands, APP_LOG)],
        Ordering::Equal => vec![(hands, FULL_LOG)],
        Ordering::Greater => vec![(FULL_LOG_HANDS, FULL_LOG), (hands, APP_LOG)],
    }
}

/// The two runs of a comparison. Each runs its own service, which writes its real log at the most detailed level.
pub struct RunPair {
    _folder: tempfile::TempDir,
    pub decks: DeckPairs,
    pub runs: [compare::Run; 2],
}

impl RunPair {
    async fn play(url: impl AsyncFn(&Path) -> (String, Vec<PathBuf>), (hands, log): (u64, &str), seed: u64) -> RunPair {
        let folder = tempfile::tempdir().expect("a folder");
        let mut runs = Vec::new();
        let mut decks = DeckPairs::for_first_run(seed, hands);

        for name in ["one", "other"] {
            let place = folder.path().join(name);
            std::fs::create_dir_all(&place).expect("a folder");
            let (url, files) = url(&place).await;
            let plan = Plan { url, seed, decks: decks.for_next_run().to_vec(), log: log.into() };
            let responses = play::run(&place, &plan).await;
            let run = compare::Run::read(&place, &plan, files, responses).await;
            if name == "one" {
                decks.derive_second_run(&run);
            }
            runs.push(run);
        }

        RunPair { _folder: folder, decks, runs: runs.try_into().ok().expect("two") }
    }

    async fn play_on_sqlite(comparison: (u64, &str), seed: u64) -> RunPair {
        let url = async |place: &Path| {
            let folder = place.join("db");
            std::fs::create_dir_all(&folder).expect("a folder");
            (folder.join("x.db").display().to_string(), vec![folder])
        };
        RunPair::play(url, comparison, seed).await
    }
}

fn assert_no_leaks(pair: &RunPair, (hands, log): (u64, &str)) {
    // An empty log would prove nothing. Without the transport crates, however, a run on SQLite may log very little.
    let logged = std::fs::metadata(&pair.runs[0].log).expect("a log").len();
    assert!(log == APP_LOG || logged > 100_000, "only {logged} bytes were logged");
    let telemetry = std::fs::read_to_string(pair.runs[0].telemetry.join("lines")).expect("what the collector was told");
    for kind in [
        "- span razz_dealer commit",
        "- metric razz_dealer razz.rake",
        "- INFO razz_dealer hand settled",
        "razz_dealer command rejected",
    ] {
        assert!(telemetry.contains(kind), "{kind} is not among {} bytes that the collector was told", telemetry.len());
    }

    assert!(pair.decks.differing_count() as u64 > hands * 3 / 4, "only {} hands differ", pair.decks.differing_count());
    let opened = pair.runs[0].opened.len() as u64;
    assert!(opened > hands / 5, "only {opened} hands have an open deck");
    let files =
        pair.runs[0].responses.iter().filter(|response| matches!(response.body, Body::Evidence(..))).count() as u64;
    assert!(files > hands * 3, "only {files} calls got evidence");

    assert_eq!(compare::find_leaks(pair), Vec::<String>::new());
}

#[tokio::test]
async fn hidden_cards_do_not_leak_on_sqlite() {
    for (comparison, seed) in comparisons().into_iter().zip(5..) {
        assert_no_leaks(&RunPair::play_on_sqlite(comparison, seed).await, comparison);
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn leak_check_detects_every_planted_leak() {
    // Part of the comparison is repeated for each planted leak, so the runs must be short.
    planted::assert_all_detected(RunPair::play_on_sqlite((8, APP_LOG), 7).await);
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn hidden_cards_do_not_leak_on_postgres() {
    let cluster = Cluster::start();
    for (comparison, seed) in comparisons().into_iter().zip(8..) {
        let databases = tokio::sync::Mutex::new(Vec::new());
        let url = async |_: &Path| {
            let database = cluster.create_database().await;
            let url = database.dealer_url();
            databases.lock().await.push(database);
            (url, vec![cluster.folder().join("data/pg_wal"), cluster.folder().join("data/base")])
        };

        assert_no_leaks(&RunPair::play(url, comparison, seed).await, comparison);
    }
}
