//! Reads all output of a run, and finds forbidden differences between two runs.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::fairness::{DeckSecret, SealingKey};
use razz_dealer::ledger::TableId;
use razz_dealer::store::Store;
use razz_dealer::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::store::sqlite::SqliteStore;
use support::logs;
use support::requests::TABLE;
use support::search::{bytes, hex};

use super::body::Answer;
use super::play::opens;
use super::service::{LOG_SEED, Plan, world};
use super::worlds::Played;
use super::{Twins, answers, dump, records, scan, signed};

/// The responses, database contents, log and telemetry of one run.
#[derive(Clone)]
pub struct Run {
    pub answers: Vec<Answer>,
    pub dump: dump::Dump,
    pub log: PathBuf,
    /// The folder with the telemetry that the service sent to the collector, both as text lines and as raw bytes.
    pub told: PathBuf,
    /// The files and folders of the database.
    pub files: Vec<PathBuf>,
    /// The names and bytes of keys that must not appear anywhere.
    pub secrets: Vec<(String, Vec<u8>)>,
    /// The numbers of the hands whose records contain the whole deck.
    pub opened: Vec<i32>,
    /// The events of each hand.
    hands: Vec<Vec<razz_dealer::engine::Event>>,
}

impl Run {
    pub async fn read(folder: &Path, plan: &Plan, files: Vec<PathBuf>, answers: Vec<Answer>) -> Run {
        let url = &plan.url;
        // Opening a SQLite database can change its files. The scan needs them as the service left them, so open a copy.
        let url = if plan.is_postgres() {
            url.clone()
        } else {
            let copy = folder.join("copy");
            std::fs::create_dir_all(&copy).expect("a folder");
            for suffix in ["", "-wal"] {
                let from = PathBuf::from(format!("{url}{suffix}"));
                if from.exists() {
                    std::fs::copy(&from, copy.join(from.file_name().expect("a name"))).expect("copied");
                }
            }
            copy.join("x.db").display().to_string()
        };
        let dump = dump::of(&url).await;
        let store: Arc<dyn Store> = if plan.is_postgres() {
            // Use a long timeout, because other tests may be keeping the machine busy.
            let settings = PostgresSettings { acquire_timeout: Duration::from_mins(1), ..PostgresSettings::new(&url) };
            Arc::new(PostgresStore::open(settings).await.expect("a store"))
        } else {
            Arc::new(SqliteStore::open(Path::new(&url)).await.expect("a store"))
        };
        let table = TableId(uuid::Uuid::parse_str(TABLE).expect("an id").into_bytes());
        let hands = store.hands_of(table, 0, u32::MAX).await.expect("the hands");
        let (mut opened, mut events) = (Vec::new(), Vec::new());
        for (number, hand) in (1..).zip(hands) {
            let bytes = hand.records.iter().map(|stored| &stored.record.bytes);
            let records: Vec<_> =
                bytes.map(|bytes| razz_dealer::record::HandRecord::decode(bytes).expect("a record")).collect();
            opened.extend(records.iter().any(|record| record.proof.deck.is_some()).then_some(number));
            events.push(records.into_iter().flat_map(|record| record.events).collect());
        }
        let key: [u8; 32] = world(plan.seed).random().expect("scripted");
        let mut secrets =
            vec![("the sealing key".to_owned(), key.to_vec()), ("the key of the log".to_owned(), LOG_SEED.to_vec())];
        for deck in store.decks(None, u32::MAX).await.expect("decks") {
            let key = SealingKey::new(key);
            let secret = razz_dealer::fairness::open(&key, deck.hand.0, deck.number, &deck.deck.sealed);
            let DeckSecret::Script { salts, .. } = secret.expect("it opens") else { panic!("it is scripted") };
            secrets.push((format!("the salts key of hand {}", deck.number), salts.bytes().to_vec()));
        }
        store.close().await;
        let (log, told) = (folder.join("log"), folder.join("told"));
        Run { answers, dump, log, told, files, secrets, opened, hands: events }
    }

    pub fn hands(&self) -> Vec<Played> {
        self.hands.iter().cloned().map(Played::new).collect()
    }
}

/// A kind of output that is checked for leaks.
#[derive(Clone, Copy, PartialEq)]
pub enum Source {
    Answers,
    Rows,
    LogLines,
    /// The bytes of logs, database files, evidence and the feed. They are searched for secrets, not compared.
    Bytes,
}

type Check = fn(&Twins) -> Vec<String>;

const CHECKS: [(Source, Check); 4] = [
    (Source::Answers, |Twins { runs: [one, other], .. }| answers::leaks(&one.answers, &other.answers)),
    (Source::Rows, rows),
    (Source::LogLines, log_lines),
    (Source::Bytes, secrets),
];

/// Returns all forbidden differences between the runs, and all secrets found in their output.
pub fn leaks(twins: &Twins) -> Vec<String> {
    let one = &twins.runs[0];
    // Comparing empty runs proves nothing.
    assert!(one.answers.len() > 100 && one.dump["hand_records"].len() > 50, "too little was played");
    CHECKS.iter().flat_map(|(_, check)| check(twins)).collect()
}

/// Like [`leaks`], but checks only `source`.
pub fn leaks_in(twins: &Twins, source: Source) -> Vec<String> {
    CHECKS.iter().filter(|(of, _)| *of == source).flat_map(|(_, check)| check(twins)).collect()
}

fn rows(Twins { runs: [one, other], .. }: &Twins) -> Vec<String> {
    let opened = one.opened.iter().chain(&other.opened).filter(|hand| !opens(**hand));
    opened.map(|hand| format!("record: the deck of {hand}")).chain(databases(&one.dump, &other.dump)).collect()
}

fn log_lines(Twins { runs: [one, other], .. }: &Twins) -> Vec<String> {
    let told = logs::differences(&one.told.join("lines"), &other.told.join("lines"));
    [logs::differences(&one.log, &other.log), told].concat()
}

fn secrets(twins: &Twins) -> Vec<String> {
    let secrets = scan::secrets(&twins.worlds, &twins.runs);
    // An open deck is not a secret, because the hand's records contain it by design.
    let is_secret = |leak: &String| {
        !(1..).take(twins.worlds.count()).any(|hand| opens(hand) && leak.ends_with(&format!(" of hand {hand}")))
    };
    // On Postgres, both runs share a server, so remove duplicate paths.
    let files: BTreeSet<&PathBuf> = twins.runs.iter().flat_map(|run| &run.files).collect();
    let mut found: Vec<String> = files.into_iter().flat_map(|place| secrets.search(place)).filter(is_secret).collect();
    for run in &twins.runs {
        found.extend(secrets.search(&run.log));
        found.extend(secrets.search(&run.told));
        for answer in &run.answers {
            let inside = signed::decoded(&answer.body).into_iter().flat_map(|bytes| secrets.find(&bytes));
            let named = inside.map(|secret| format!("answer ({}, {}): {secret}", answer.viewer, answer.what));
            found.extend(named.filter(is_secret));
        }
    }
    found
}

fn databases(one: &dump::Dump, other: &dump::Dump) -> Vec<String> {
    let mut found = Vec::new();
    if !one.keys().eq(other.keys()) {
        found.push("database: other tables".to_owned());
    }
    for (table, rows) in one {
        let others = other.get(table).map_or(&[][..], Vec::as_slice);
        // Bytes that may differ between the runs can affect the row order, so sort the rows after masking them.
        let mut blanked: Vec<String> = rows.iter().map(|row| blank_row(table, row)).collect();
        let mut others: Vec<String> = others.iter().map(|row| blank_row(table, row)).collect();
        blanked.sort();
        others.sort();
        if let Some(row) = blanked.iter().zip(&others).position(|(one, other)| one != other) {
            found.push(format!("database {table}, row {row}: {} and {}", blanked[row], others[row]));
        } else if blanked.len() != others.len() {
            found.push(format!("database {table}: {} and {} rows", blanked.len(), others.len()));
        }
    }
    found
}

/// Masks the parts of a row that may differ: times, hashes, ciphertext, and the roots, salts and proof nodes in
/// records.
fn blank_row(table: &str, row: &str) -> String {
    let (mut out, of_server) = (row.to_owned(), row.starts_with('{'));
    for name in ["last_hash", "hash", "root", "sealed", "bytes", "leaf"] {
        for (begin, end) in [(format!("{name}=X'"), '\''), (format!("\"{name}\":\"\\\\x"), '"')] {
            replace(&mut out, &begin, end, |value| match (name, table) {
                ("bytes", "hand_records") => records::of_hand(&bytes(value), of_server),
                ("bytes", "table_records") => records::of_table(&bytes(value), of_server),
                ("bytes", _) => records::of_wallet(&bytes(value), of_server),
                ("leaf", _) => hex(&signed::blank_leaf(&bytes(value))),
                _ => format!("{} bytes", value.len() / 2),
            });
        }
    }
    for name in ["stored_at", "created_at"] {
        for (begin, end) in [(format!("{name}="), ' '), (format!("\"{name}\":\""), '"')] {
            replace(&mut out, &begin, end, |_| "a time".to_owned());
        }
    }
    replace(&mut out, "checkpoint='", '\'', signed::blank_note);
    replace(&mut out, "\"checkpoint\":\"", '"', |note| signed::blank_note(&note.replace("\\n", "\n")));
    // On Postgres, a hand ID begins with a timestamp from the database server's clock.
    replace(&mut out, "\"hand\":\"", '"', |id| id[13..].to_owned());
    out
}

/// Replaces the first value between the delimiters `begin` and `end`, if the row has one.
fn replace(row: &mut String, begin: &str, end: char, new: impl Fn(&str) -> String) {
    let Some(start) = row.find(begin).map(|at| at + begin.len()) else { return };
    let stop = start + row[start..].find(end).expect("it ends");
    row.replace_range(start..stop, &new(&row[start..stop]));
}
