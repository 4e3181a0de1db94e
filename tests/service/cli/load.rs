//! The report and the journal of `razz-dealer load`. The crash tests check that it continues after a dealer dies.

use std::fs::{self, File};
use std::path::Path;
use std::thread;

use sqlx::{Connection, SqliteConnection};
use support::command::{Running, Serve, command, run};
use support::journal::{self, Records};
use support::wait::{PATIENCE, eventually};

/// Runs `load`, checks that it exits with code 0, and parses its report.
fn report(args: &[&str]) -> serde_json::Value {
    let ended = run(&[&["load", "--json"], args].concat());
    assert_eq!(ended.code, Some(0), "{args:?}: {}{}", ended.out, ended.err);
    read(&ended.out)
}

fn read(out: &str) -> serde_json::Value {
    serde_json::from_str(out).unwrap_or_else(|why| panic!("{why}: {out}"))
}

fn count(report: &serde_json::Value, name: &str) -> u64 {
    report[name].as_u64().unwrap_or_else(|| panic!("{name} is not a count in {report}"))
}

/// Checks that each journal line is recorded exactly once and at the right position, and that every recorded request is
/// in the journal. Returns the number of lines.
async fn check(database: &Path, written: &Path) -> u64 {
    let lines = journal::read(written);
    Records::in_file(database).await.are_all_in(&lines);
    lines.len() as u64
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn it_counts_what_it_plays_and_its_journal_is_the_record() {
    let folder = tempfile::tempdir().expect("a folder");
    let (database, written) = (folder.path().join("load.db"), folder.path().join("journal"));
    let (url, path) = (format!("sqlite:{}", database.display()), written.display().to_string());
    let args = ["--tables", "4", "--hands", "3", "--database", &url, "--journal", &path];
    let first = report(&args);
    assert_eq!((count(&first, "hands"), count(&first, "retries")), (12, 0), "{first}");
    assert_eq!(first["errors"], serde_json::json!({}));
    assert!(first["acts_per_hand"].as_f64() >= Some(10.0), "{first}");
    let latency = |name: &str| first["latency_ms"][name].as_f64().expect("a latency");
    let rising = ["p50", "p90", "p99", "p99.9", "max"].map(latency);
    assert!(rising[0] > 0.0 && rising.is_sorted(), "{first}");
    // For each of the four tables, the journal has one table creation, six deposits, six buy-ins, three deals, and the
    // actions. No player runs out of chips in three hands.
    let made = |report| 4 * (1 + 6 + 6 + 3) + count(report, "acts");
    assert_eq!(check(&database, &written).await, made(&first));
    // A second run on the same database uses other tables and players, and appends to the journal.
    let second = report(&args);
    assert_eq!(check(&database, &written).await, made(&first) + made(&second));
}

#[tokio::test]
async fn its_service_updates_the_reports() {
    let folder = tempfile::tempdir().expect("a folder");
    let (url, written) = (format!("sqlite:{}", folder.path().join("load.db").display()), folder.path().join("journal"));
    let load = ["load", "--tables", "1", "--rate", "50", "--seconds", "600", "--database", &url];
    let _load = Running::start(&[&load[..], &["--journal", &written.display().to_string()]].concat());
    eventually("the service to start", async || written.exists()).await;
    let mut file = SqliteConnection::connect(&url).await.expect("the file");
    eventually("a counted hand", async || {
        sqlx::query("SELECT 1 FROM report_hands").fetch_optional(&mut file).await.expect("any tool can read")
    })
    .await;
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn it_plays_through_several_addresses() {
    let folder = tempfile::tempdir().expect("a folder");
    let (database, written) = (folder.path().join("load.db"), folder.path().join("journal"));
    let serve = Serve::start(&database);
    let (addrs, path) = (format!("{0},{0}", serve.addr()), written.display().to_string());
    let report = report(&["--tables", "4", "--hands", "3", "--connect", &addrs, "--journal", &path]);
    assert_eq!((count(&report, "hands"), count(&report, "retries")), (12, 0), "{report}");
    assert_eq!(serve.terminate(), Some(0));
    assert!(check(&database, &written).await > 12 * 10, "{report}");
}

#[test]
#[ignore = "needs an idle machine: tests/run"]
fn watchers_get_the_updates_of_another_load() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = Serve::start(&folder.path().join("load.db"));
    let addr = serve.addr().to_string();
    let load = |args: &[&str]| report(&[&["--connect", &addr, "--tables", "2", "--warm-up", "0"], args].concat());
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
    let late = ["load", "--connect", &addr, "--tables", "2", "--watchers", "6", "--seconds", "1"];
    let waiting = run(&[&late[..], &["--repeat"]].concat());
    assert!(waiting.code == Some(0) && waiting.out.is_empty(), "no line, so no measurement: {}", waiting.err);
    let too_late = run(&late);
    assert!(too_late.code != Some(0) && too_late.err.contains("tables are idle"), "{}", too_late.err);
}

#[test]
fn it_repeats_the_measurement_for_each_line_at_the_same_tables() {
    let folder = tempfile::tempdir().expect("a folder");
    let (input, written) = (folder.path().join("input"), folder.path().join("journal"));
    fs::write(&input, "\n\n\n").expect("written");
    let path = written.display().to_string();
    let mut load = command(&["load", "--json", "--repeat", "--tables", "2", "--hands", "1", "--journal", &path]);
    load.stdin(File::open(&input).expect("a file"));
    let ended = Running::spawn(load).ended(PATIENCE);
    assert!(ended.code == Some(0) && ended.err.starts_with("Ready"), "{}{}", ended.out, ended.err);
    let reports: Vec<_> = ended.out.lines().map(read).collect();
    assert_eq!(reports.iter().map(|report| count(report, "hands")).collect::<Vec<_>>(), [2, 2, 2]);
    for report in &reports {
        let histogram: Vec<(u64, u64)> =
            serde_json::from_value(report["latency_histogram_us"].clone()).expect("a histogram");
        assert_eq!(histogram.iter().map(|(_, count)| count).sum::<u64>(), count(report, "acts"), "{report}");
    }
    // Each table is created and filled once, and then has three deals.
    let acts: u64 = reports.iter().map(|report| count(report, "acts")).sum();
    assert_eq!(journal::read(&written).len() as u64, 2 * (1 + 6 + 6 + 3) + acts);
}

#[test]
#[ignore = "needs an idle machine: tests/run"]
fn each_echo_gives_a_ratio() {
    let folder = tempfile::tempdir().expect("a folder");
    let scratch = format!("sqlite:{}", folder.path().join("scratch.db").display());
    let report = report(&["--tables", "2", "--seconds", "2", "--warm-up", "0", "--echo", "--scratch", &scratch]);
    let acts = report["acts_per_second"].as_f64().expect("acts");
    for name in ["echo", "committing_echo"] {
        let echo = |value: &str| report[name][value].as_f64().unwrap_or_default();
        let (ratio, echoes) = (echo("ratio"), echo("calls_per_second"));
        assert!(ratio > 0.0 && (ratio - acts / echoes).abs() < 1e-9, "{name}: {report}");
        assert!(echo("answer_bytes") > 200.0, "{name}: {report}");
    }
}

#[test]
fn it_takes_one_length_and_one_service() {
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
