//! Compares the logs of two runs that did the same.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::path::Path;

/// The crates whose log lines must be the same in both runs: our own and the database driver. The transport crates log
/// frames, whose order and number vary, so their lines are only searched for secrets.
const OURS: [&str; 2] = [" razz_dealer", " sqlx"];

/// All statements about the signed log name one of its tables. The time decides how many turns it takes, and how many
/// leaves each gets. So both runs must have the same such lines, but their counts and rows may differ. The time also
/// decides how many sessions the pool opens, and each of them sets the interval once.
const PERIODIC: [&str; 2] = [" FROM tlog_", "set_config('client_connection_check_interval'"];

/// The first few lines that one log has more often than the other.
pub fn differences(one: &Path, other: &Path) -> Vec<String> {
    let (mut one, other) = (lines(one), lines(other));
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

fn lines(log: &Path) -> BTreeMap<String, i64> {
    let mut found = BTreeMap::new();
    for line in BufReader::new(std::fs::File::open(log).expect("a log")).lines() {
        let line = line.expect("a line");
        if !OURS.iter().any(|ours| line.contains(ours)) || is_health_check(&line) {
            continue;
        }
        if PERIODIC.iter().any(|words| line.contains(words)) {
            let text = timeless(&line);
            found.insert(text.split(' ').filter(|word| !word.starts_with("rows_")).collect::<Vec<_>>().join(" "), 1);
        } else {
            *found.entry(timeless(&line)).or_default() += 1;
        }
    }
    found
}

/// The service asks each second whether the database answers, for a table that does not exist. It checks its idle
/// listener with a bare `LISTEN`. How often it does either depends on the time.
fn is_health_check(line: &str) -> bool {
    let is_listen = line.contains(r#"summary="LISTEN razz_dealer" db.statement="" "#)
        || line.ends_with("summary=LISTEN razz_dealer");
    (is_listen || line.contains("-- Where a table stands")) && line.contains("rows_returned=0")
}

/// On a busy machine, any statement can be logged as slow. Each of these stands for the usual text, in the log and in
/// what the collector was told.
const SLOW: [(&str, &str); 2] = [
    (" WARN sqlx::query: slow statement: execution time exceeded alert threshold", "DEBUG sqlx::query:"),
    ("WARN razz_dealer slow statement: execution time exceeded alert threshold", "DEBUG razz_dealer None"),
];

/// A log line without its time, durations and local addresses.
fn timeless(line: &str) -> String {
    let line = SLOW.iter().fold(line.to_owned(), |line, (slow, usual)| line.replace(slow, usual));
    let words = line.split(' ').skip(1);
    let is_time = |word: &str| ["elapsed", "micros", "slow_threshold"].iter().any(|name| word.starts_with(name));
    let kept = words.filter(|word| !is_time(word) && !word.contains("127.0.0.1:"));
    kept.collect::<Vec<_>>().join(" ")
}
