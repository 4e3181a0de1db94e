//! Searches for leaks of hidden cards (promise 3). The same hands are played in two runs, whose decks differ only in
//! cards that are never revealed. Everything that the service sends, stores or logs must be the same in both. The only
//! exceptions are ciphertext, roots, salts, proof paths and hashes, whose lengths must still be equal. One test plants
//! each kind of leak, to check that the comparison finds it.

mod answers;
mod body;
mod compare;
mod dump;
mod plants;
mod play;
mod records;
mod scan;
mod service;
mod signed;
mod streams;
mod told;
mod worlds;

use std::path::{Path, PathBuf};

use support::database::Cluster;

use body::Body;
use service::Plan;
use worlds::Worlds;

/// A log filter that enables everything. It produces thousands of lines per hand, mostly about HTTP/2 frames.
const ALL: &str = "trace,sqlx=trace,h2=trace,hyper=trace,hyper_util=trace,tower=trace,tonic=trace,mio=trace,want=trace";
/// A log filter without the directives for the transport crates, for runs with many hands.
const OWN: &str = "trace,sqlx=trace";

/// Returns the number of hands and the log filter for a short and a long comparison. `RAZZ_LEAK_HANDS` sets the number
/// of hands in the long one, and is 150 under `tests/run --long`. With a small sample, only the short comparison runs.
fn pairs(usual: [u64; 2]) -> Vec<(u64, &'static str)> {
    let many = support::sample::size("RAZZ_LEAK_HANDS", 8, usual[1]);
    if many > usual[0] { vec![(usual[0], ALL), (many, OWN)] } else { vec![(many, ALL)] }
}

/// The two runs of a comparison. Each runs its own service, which writes its real log at the most detailed level.
pub struct Twins {
    _folder: tempfile::TempDir,
    pub worlds: Worlds,
    pub runs: [compare::Run; 2],
}

impl Twins {
    async fn played(url: impl AsyncFn(&Path) -> (String, Vec<PathBuf>), (hands, log): (u64, &str), seed: u64) -> Twins {
        let folder = tempfile::tempdir().expect("a folder");
        let mut runs = Vec::new();
        let mut worlds = Worlds::first(seed, hands);
        for name in ["one", "other"] {
            let place = folder.path().join(name);
            std::fs::create_dir_all(&place).expect("a folder");
            let (url, files) = url(&place).await;
            let plan = Plan { url, seed, decks: worlds.decks().to_vec(), log: log.into() };
            let answers = play::run(&place, &plan).await;
            let run = compare::Run::read(&place, &plan, files, answers).await;
            if name == "one" {
                worlds.make_other(&run);
            }
            runs.push(run);
        }
        Twins { _folder: folder, worlds, runs: runs.try_into().ok().expect("two") }
    }

    async fn over_sqlite(what: (u64, &str), seed: u64) -> Twins {
        let url = async |place: &Path| {
            let folder = place.join("db");
            std::fs::create_dir_all(&folder).expect("a folder");
            (folder.join("x.db").display().to_string(), vec![folder])
        };
        Twins::played(url, what, seed).await
    }
}

fn nothing_leaks(twins: &Twins, (hands, log): (u64, &str)) {
    // An empty log would prove nothing. Without the transport crates, however, a run on SQLite may log very little.
    let logged = std::fs::metadata(&twins.runs[0].log).expect("a log").len();
    assert!(log == OWN || logged > 100_000, "only {logged} bytes were logged");
    let told = std::fs::read_to_string(twins.runs[0].told.join("lines")).expect("what the collector was told");
    for kind in ["- span razz_dealer commit", "- metric razz_dealer razz.rake", "- INFO razz_dealer hand settled"] {
        assert!(told.contains(kind), "{kind} is not among {} bytes that the collector was told", told.len());
    }
    assert!(twins.worlds.differing() as u64 > hands * 3 / 4, "only {} hands differ", twins.worlds.differing());
    let opened = twins.runs[0].opened.len() as u64;
    assert!(opened > hands / 5, "only {opened} hands have an open deck");
    let files = twins.runs[0].answers.iter().filter(|answer| matches!(answer.body, Body::Evidence(..))).count() as u64;
    assert!(files > hands * 3, "only {files} calls got evidence");
    assert_eq!(compare::leaks(twins), Vec::<String>::new());
}

#[tokio::test]
async fn nothing_hidden_shows_over_sqlite() {
    for (what, seed) in pairs([20, 40]).into_iter().zip(5..) {
        nothing_leaks(&Twins::over_sqlite(what, seed).await, what);
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn each_planted_leak_is_found() {
    // Part of the comparison is repeated for each planted leak, so the runs must be short.
    plants::each_is_found(Twins::over_sqlite((8, OWN), 7).await);
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn nothing_hidden_shows_over_postgres() {
    let cluster = Cluster::start();
    for (what, seed) in pairs([10, 40]).into_iter().zip(8..) {
        let databases = tokio::sync::Mutex::new(Vec::new());
        let url = async |_: &Path| {
            let database = cluster.database().await;
            let url = database.dealer();
            databases.lock().await.push(database);
            (url, vec![cluster.folder().join("data/pg_wal"), cluster.folder().join("data/base")])
        };
        nothing_leaks(&Twins::played(url, what, seed).await, what);
    }
}
