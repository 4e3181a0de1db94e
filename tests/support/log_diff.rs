//! Compares the log output of two runs that performed the same operations.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::path::Path;

/// The crates whose log lines must match in both runs: the dealer and the database driver. The transport crates log
/// frames, whose order and number vary, so their lines are only searched for secrets.
const COMPARED_CRATES: [&str; 2] = [" razz_dealer", " sqlx"];

/// Substrings of the SQL statements whose frequency depends on timing. Both runs must log the same such statements, but
/// their number and row counts may differ. Timing determines how often the signed log advances and by how many leaves,
/// and each of its statements mentions a `tlog_` table. Timing also determines how many sessions the pool opens, and
/// each session sets the check interval once. Whether play is stopped is read again when the last reading is old.
/// Each beat of the heartbeat and each new session reads the server's identity. The check for a hold runs each second
/// and after each new session, and ends its transactions with a rollback.
const TIMING_DEPENDENT_SQL: [&str; 7] = [
    " FROM tlog_",
    "kind IN ('stop', 'reopen')",
    "set_config('client_connection_check_interval'",
    "-- Identifies the server by its start time",
    "-- The function saves the right to read pg_database",
    r#"summary="ROLLBACK""#,
    "summary=ROLLBACK",
];

/// Returns up to five lines that occur more often in one log than in the other.
pub fn differences(one: &Path, other: &Path) -> Vec<String> {
    let (mut one, other) = (count_lines(one), count_lines(other));
    for (line, count) in other {
        let left = one.entry(line.clone()).or_default();
        *left -= count;
        if *left == 0 {
            one.remove(&line);
        }
    }
    let differing = one.into_iter().filter(|(_, count)| *count != 0);
    differing.map(|(line, count)| format!("log, {count} times more: {line}")).take(5).collect()
}

fn count_lines(log: &Path) -> BTreeMap<String, i64> {
    let mut counts = BTreeMap::new();
    for line in BufReader::new(std::fs::File::open(log).expect("a log")).lines() {
        let line = line.expect("a line");
        if !COMPARED_CRATES.iter().any(|name| line.contains(name)) || is_health_check(&line) || is_about_delay(&line) {
            continue;
        }
        if TIMING_DEPENDENT_SQL.iter().any(|words| line.contains(words)) {
            let text = normalise_line(&line);
            counts.insert(text.split(' ').filter(|word| !word.starts_with("rows_")).collect::<Vec<_>>().join(" "), 1);
        } else {
            *counts.entry(normalise_line(&line)).or_default() += 1;
        }
    }
    counts
}

/// Whether `line` exists only because something had to wait, which can happen in either run. Such a line has the same
/// fields as that of a rejected command, which is compared. It is still searched for secrets.
fn is_about_delay(line: &str) -> bool {
    [" slow call ", "- span razz_dealer queue "].iter().any(|words| line.contains(words))
}

/// Whether `line` comes from a health check, whose frequency depends on timing. Such a check queries a nonexistent
/// table, or tests the idle listener with a bare `LISTEN`.
fn is_health_check(line: &str) -> bool {
    let is_listen = line.contains(r#"summary="LISTEN razz_dealer" db.statement="" "#)
        || line.ends_with("summary=LISTEN razz_dealer");
    (is_listen || line.contains("-- Returns the position of a table")) && line.contains("rows_returned=0")
}

/// Warnings about slow work, each paired with the normal text that replaces it, because anything can be slow on a busy
/// machine. Each has one form for the log file, and one for the collector.
const SLOW_WARNINGS: [(&str, &str); 4] = [
    (
        "WARN razz_dealer::internal::telemetry::call_line: command",
        "INFO razz_dealer::internal::telemetry::call_line: command",
    ),
    ("WARN razz_dealer command rejected", "INFO razz_dealer command rejected"),
    (" WARN sqlx::query: slow statement: execution time exceeded alert threshold", "DEBUG sqlx::query:"),
    ("WARN razz_dealer slow statement: execution time exceeded alert threshold", "DEBUG razz_dealer None"),
];

/// Removes the timestamp, durations, random trace IDs and local addresses from a log line.
fn normalise_line(line: &str) -> String {
    let line = SLOW_WARNINGS.iter().fold(line.to_owned(), |line, (slow, usual)| line.replace(slow, usual));
    let words = line.split(' ').skip(1);
    let varying = ["elapsed", "micros", "queue_micros", "read_micros", "commit_micros", "slow_threshold", "trace_id"];
    let kept = words.filter(|word| !varying.iter().any(|name| word.starts_with(name)) && !word.contains("127.0.0.1:"));
    kept.map(remove_time_from_hand_id).collect::<Vec<_>>().join(" ")
}

/// A hand's ID begins with the time of its deal, which on Postgres comes from the server's clock.
fn remove_time_from_hand_id(word: &str) -> &str {
    word.split_once("hand_id=").and_then(|(_, id)| id.splitn(3, '-').last()).unwrap_or(word)
}
