//! The report and the journal of `razz-dealer load`. The crash tests check that it continues after a dealer dies.

use std::fs::{self, File};
use std::path::Path;
use std::thread;

use sqlx::{Connection, SqliteConnection};
use support::command::{Process, ServeProcess, command, run};
use support::journal::{self, Records};
use support::wait::{TIMEOUT, eventually};

/// The journal lines of a table that plays three hands, apart from its actions: its creation, six deposits, six buy-ins
/// and three deals. No player runs out of chips in three hands.
const LINES_PER_TABLE: u64 = 1 + 6 + 6 + 3;
/// A lower bound on the average number of actions in a hand.
const MIN_ACTS_PER_HAND: u32 = 10;

/// Runs `load`, checks that it exits with code 0, and parses its report.
fn run_load(args: &[&str]) -> serde_json::Value {
    let ended = run(&[&["load", "--json"], args].concat());
    assert_eq!(ended.code, Some(0), "{args:?}: {}{}", ended.out, ended.err);
    parse_report(&ended.out)
}

fn parse_report(out: &str) -> serde_json::Value {
    serde_json::from_str(out).unwrap_or_else(|why| panic!("{why}: {out}"))
}

fn count(report: &serde_json::Value, name: &str) -> u64 {
    report[name].as_u64().unwrap_or_else(|| panic!("{name} is not a count in {report}"))
}

/// Checks that each journal line is recorded exactly once and at the right position, and that every recorded request is
/// in the journal. Returns the number of lines.
async fn check_journal(database: &Path, journal_path: &Path) -> u64 {
    let lines = journal::read(journal_path);
    Records::from_sqlite(database).await.assert_matches(&lines);
    lines.len() as u64
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn load_test_report_and_journal_match_the_database() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = folder.path().join("load.db");
    let journal_path = folder.path().join("journal");
    let url = format!("sqlite:{}", database.display());
    let path = journal_path.display().to_string();
    let args = ["--tables", "4", "--hands", "3", "--database", &url, "--journal", &path];

    let first = run_load(&args);

    assert_eq!((count(&first, "hands"), count(&first, "retries")), (4 * 3, 0), "{first}");
    assert_eq!(first["errors"], serde_json::json!({}));
    assert!(first["acts_per_hand"].as_f64() >= Some(f64::from(MIN_ACTS_PER_HAND)), "{first}");
    let latency = |name: &str| first["latency_ms"][name].as_f64().expect("a latency");
    let rising = ["p50", "p90", "p99", "p99.9", "max"].map(latency);
    assert!(rising[0] > 0.0 && rising.is_sorted(), "{first}");

    let expected_lines = |report| 4 * LINES_PER_TABLE + count(report, "acts");
    assert_eq!(check_journal(&database, &journal_path).await, expected_lines(&first));

    // A second run on the same database uses other tables and players, and appends to the journal.
    let second = run_load(&args);
    assert_eq!(check_journal(&database, &journal_path).await, expected_lines(&first) + expected_lines(&second));
}

#[tokio::test]
async fn dealer_embedded_in_load_test_keeps_reports_up_to_date() {
    let folder = tempfile::tempdir().expect("a folder");
    let url = format!("sqlite:{}", folder.path().join("load.db").display());
    let journal_path = folder.path().join("journal");

    let load = ["load", "--tables", "1", "--rate", "50", "--seconds", "600", "--database", &url];
    let _load = Process::start(&[&load[..], &["--journal", &journal_path.display().to_string()]].concat());
    eventually("the service to start", async || journal_path.exists()).await;

    let mut file = SqliteConnection::connect(&url).await.expect("the file");
    eventually("a counted hand", async || {
        sqlx::query("SELECT 1 FROM report_hands").fetch_optional(&mut file).await.expect("any tool can read")
    })
    .await;
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn load_test_plays_through_several_dealer_addresses() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = folder.path().join("load.db");
    let journal_path = folder.path().join("journal");
    let serve = ServeProcess::start(&database);
    let addrs = format!("{0},{0}", serve.addr());
    let path = journal_path.display().to_string();

    let report = run_load(&["--tables", "4", "--hands", "3", "--connect", &addrs, "--journal", &path]);

    assert_eq!((count(&report, "hands"), count(&report, "retries")), (4 * 3, 0), "{report}");
    assert_eq!(serve.terminate(), Some(0));
    assert!(check_journal(&database, &journal_path).await > 4 * 3 * u64::from(MIN_ACTS_PER_HAND), "{report}");
}

#[test]
#[ignore = "needs spare CPU time: tests/run"]
fn load_test_can_watch_another_load_tests_tables() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = ServeProcess::start(&folder.path().join("load.db"));
    let addr = serve.addr().to_string();
    let load = |args: &[&str]| run_load(&[&["--connect", &addr, "--tables", "2", "--warm-up", "0"], args].concat());

    let watched = thread::scope(|scope| {
        // The watchers start first, so they must wait for the tables to be created.
        let watchers = scope.spawn(|| load(&["--watchers", "6", "--seconds", "5"]));
        load(&["--rate", "50", "--seconds", "8"]);
        watchers.join().expect("no panic")
    });

    // Seating the players accounts for at most six updates per watcher, so any others come from play.
    assert!(count(&watched, "updates") > 6 * 6 && count(&watched, "retries") == 0, "{watched}");
    assert_eq!(count(&watched, "active_watchers"), 6, "{watched}");
    let delay = watched["delay_ms"]["p50"].as_f64().expect("a delay");
    assert!(delay > 0.0 && delay < 60_000.0, "{watched}");

    // Once play has ended, there is nothing to measure.
    let late = ["load", "--connect", &addr, "--tables", "2", "--watchers", "6", "--seconds", "1"];
    let waiting = run(&[&late[..], &["--repeat"]].concat());
    assert!(waiting.code == Some(0) && waiting.out.is_empty(), "no line, so no measurement: {}", waiting.err);
    let too_late = run(&late);
    assert!(too_late.code != Some(0) && too_late.err.contains("tables are idle"), "{}", too_late.err);
}

#[test]
fn repeated_load_test_reuses_its_tables() {
    let folder = tempfile::tempdir().expect("a folder");
    let input = folder.path().join("input");
    let journal_path = folder.path().join("journal");
    // Each line of input starts one measurement.
    fs::write(&input, "\n\n\n").expect("written");
    let path = journal_path.display().to_string();
    let mut load = command(&["load", "--json", "--repeat", "--tables", "2", "--hands", "1", "--journal", &path]);
    load.stdin(File::open(&input).expect("a file"));

    let ended = Process::spawn(load).finish(TIMEOUT);

    assert!(ended.code == Some(0) && ended.err.starts_with("Ready"), "{}{}", ended.out, ended.err);
    let reports: Vec<_> = ended.out.lines().map(parse_report).collect();
    assert_eq!(reports.iter().map(|report| count(report, "hands")).collect::<Vec<_>>(), [2, 2, 2]);
    for report in &reports {
        let histogram: Vec<(u64, u64)> =
            serde_json::from_value(report["latency_histogram_us"].clone()).expect("a histogram");
        assert_eq!(histogram.iter().map(|(_, count)| count).sum::<u64>(), count(report, "acts"), "{report}");
    }

    // Each table is created and filled once, and then has three deals.
    let acts: u64 = reports.iter().map(|report| count(report, "acts")).sum();
    assert_eq!(journal::read(&journal_path).len() as u64, 2 * LINES_PER_TABLE + acts);
}

#[test]
#[ignore = "needs an idle machine: tests/run"]
fn load_test_reports_throughput_relative_to_each_echo_baseline() {
    let folder = tempfile::tempdir().expect("a folder");
    let scratch = format!("sqlite:{}", folder.path().join("scratch.db").display());

    let report = run_load(&["--tables", "2", "--seconds", "2", "--warm-up", "0", "--echo", "--scratch", &scratch]);

    let acts = report["acts_per_second"].as_f64().expect("acts");
    for name in ["echo", "committing_echo"] {
        let echo = |value: &str| report[name][value].as_f64().unwrap_or_default();
        let ratio = echo("ratio");
        let echoes = echo("calls_per_second");
        assert!(ratio > 0.0 && (ratio - acts / echoes).abs() < 1e-9, "{name}: {report}");
        assert!(echo("answer_bytes") > 200.0, "{name}: {report}");
    }
}

#[test]
fn load_command_rejects_missing_or_conflicting_options() {
    for args in [
        &["--tables", "1"][..],
        &["--tables", "1", "--seconds", "1", "--hands", "1"],
        &["--tables", "0", "--hands", "1"],
        &["--tables", "1", "--hands", "1", "--echo"],
        &["--tables", "1", "--seconds", "1", "--echo", "--repeat"],
        &["--tables", "1", "--hands", "1", "--scratch", "sqlite:x.db"],
        &["--tables", "1", "--hands", "1", "--connect", "127.0.0.1:1", "--database", "sqlite:x.db"],
        &["--tables", "1", "--hands", "1", "--database", "mysql://x"],
        &["--tables", "1", "--seconds", "1", "--watchers", "1"],
        &["--tables", "1", "--seconds", "1", "--watchers", "1", "--database", "sqlite:x.db"],
        &["--tables", "1", "--seconds", "1", "--watchers", "1", "--connect", "127.0.0.1:1", "--timed"],
    ] {
        assert_eq!(run(&[&["load"], args].concat()).code, Some(2), "{args:?}");
    }
}

#[test]
fn load_test_on_a_held_database_names_the_hold() {
    let folder = tempfile::tempdir().expect("a folder");
    let url = format!("sqlite:{}", folder.path().join("load.db").display());
    let load = ["load", "--tables", "1", "--hands", "1", "--database", &url];
    assert_eq!(run(&load).code, Some(0));
    assert_eq!(run(&["recover", "--hold", "--database", &url]).code, Some(0));

    let ended = run(&load);

    assert!(ended.code != Some(0) && ended.err.contains("an operator has begun a restore"), "{}", ended.err);
}
