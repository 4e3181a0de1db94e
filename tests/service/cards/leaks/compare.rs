//! Reads everything that a run left behind, and finds the differences between two runs that are not allowed.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use prost::Message;
use razz_dealer::fairness::{DeckSecret, SealingKey};
use razz_dealer::ledger::TableId;
use razz_dealer::pb::record::hand_event::Kind;
use razz_dealer::pb::record::{HandRecord, Origin, TableRecord, WalletRecord};
use razz_dealer::store::Store;
use razz_dealer::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::store::sqlite::SqliteStore;
use support::logs;
use support::requests::TABLE;
use support::search::bytes;

use super::answers::{self, Answer, erase};
use super::play::opens;
use super::worlds::Played;
use super::{Twins, dump, play, scan};

/// Everything that a run left behind.
#[derive(Clone)]
pub struct Run {
    pub answers: Vec<Answer>,
    pub dump: dump::Dump,
    pub log: PathBuf,
    /// What the service sent to the telemetry collector: as lines, and as bytes.
    pub told: PathBuf,
    /// The files and folders of the database.
    pub files: Vec<PathBuf>,
    /// The names and bytes of keys that must not appear anywhere.
    pub secrets: Vec<(String, Vec<u8>)>,
    /// The numbers of the hands whose records hold their whole deck.
    pub opened: Vec<i32>,
    /// The events of each hand.
    hands: Vec<Vec<razz_dealer::engine::Event>>,
}

impl Run {
    pub async fn read(folder: &Path, url: &str, files: Vec<PathBuf>) -> Run {
        // Opening a SQLite database can change its files. The scan needs them as the service left them, so open a copy.
        let url = if url.starts_with("postgres") {
            url.to_owned()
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
        let store: Arc<dyn Store> = if url.starts_with("postgres") {
            // The machine may be busy with the other tests.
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
        let seed = serde_json::from_str::<serde_json::Value>(
            &std::fs::read_to_string(folder.join("plan.json")).expect("a plan"),
        );
        let seed = seed.expect("JSON")["seed"].as_u64().expect("a number");
        let key: [u8; 32] = play::world(seed).random().expect("scripted");
        let mut secrets = vec![("the sealing key".to_owned(), key.to_vec())];
        for deck in store.decks(None, u32::MAX).await.expect("decks") {
            let key = SealingKey::new(key);
            let secret = razz_dealer::fairness::open(&key, deck.hand.0, deck.number, &deck.deck.sealed);
            let DeckSecret::Script { salts, .. } = secret.expect("it opens") else { panic!("it is scripted") };
            secrets.push((format!("the salts key of hand {}", deck.number), salts.bytes().to_vec()));
        }
        store.close().await;
        let answers = std::fs::read_to_string(folder.join("answers")).expect("the answers");
        let answer = |line: &str| {
            let line: serde_json::Value = serde_json::from_str(line).expect("JSON");
            let text = |name: &str| line[name].as_str().expect("a text").to_owned();
            Answer { viewer: text("viewer"), what: text("what"), code: text("code"), bytes: bytes(&text("bytes")) }
        };
        let answers = answers.lines().map(answer).collect();
        let (log, told) = (folder.join("log"), folder.join("told"));
        Run { answers, dump, log, told, files, secrets, opened, hands: events }
    }

    pub fn hands(&self) -> Vec<Played> {
        self.hands.iter().cloned().map(Played::new).collect()
    }
}

/// All differences between the runs that are not allowed, and all secrets found in logs and database files.
pub fn leaks(twins: &Twins) -> Vec<String> {
    let [one, other] = &twins.runs;
    // Comparing empty runs proves nothing.
    assert!(one.answers.len() > 100 && one.dump["hand_records"].len() > 50, "too little was played");
    let mut found = answers::leaks(&one.answers, &other.answers);
    found.extend(databases(&one.dump, &other.dump));
    found.extend(logs::differences(&one.log, &other.log));
    found.extend(logs::differences(&one.told.join("lines"), &other.told.join("lines")));
    let secrets = scan::secrets(&twins.worlds, &twins.runs);
    for run in &twins.runs {
        found.extend(run.opened.iter().filter(|hand| !opens(**hand)).map(|hand| format!("record: the deck of {hand}")));
        found.extend(secrets.search(&run.log));
        found.extend(secrets.search(&run.told));
        // The records of a hand with an open deck hold it.
        let is_open = |leak: &String| {
            (1..).take(twins.worlds.count()).any(|hand| opens(hand) && leak.ends_with(&format!(" of hand {hand}")))
        };
        found.extend(run.files.iter().flat_map(|place| secrets.search(place)).filter(|leak| !is_open(leak)));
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
        // The bytes that may differ can change the order of the rows. So sort the rows again without them.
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

/// A row without what may differ: times, hashes, ciphertext, and in records the roots, salts and proof nodes.
fn blank_row(table: &str, row: &str) -> String {
    let mut out = row.to_owned();
    for name in ["last_hash", "hash", "sealed", "bytes"] {
        for (begin, end) in [(format!("{name}=X'"), '\''), (format!("\"{name}\":\"\\\\x"), '"')] {
            replace(&mut out, &begin, end, |value| match (name, table) {
                ("bytes", _) => blank_record(table, &bytes(value), row.starts_with('{')),
                _ => format!("{} bytes", value.len() / 2),
            });
        }
    }
    for name in ["stored_at", "created_at"] {
        for (begin, end) in [(format!("{name}="), ' '), (format!("\"{name}\":\""), '"')] {
            replace(&mut out, &begin, end, |_| "a time".to_owned());
        }
    }
    // In Postgres, the id of a hand begins with the time of the server.
    replace(&mut out, "\"hand\":\"", '"', |id| id[13..].to_owned());
    out
}

/// Replaces the value between these two, if there is one.
fn replace(row: &mut String, begin: &str, end: char, new: impl Fn(&str) -> String) {
    let Some(start) = row.find(begin).map(|at| at + begin.len()) else { return };
    let stop = start + row[start..].find(end).expect("it ends");
    row.replace_range(start..stop, &new(&row[start..stop]));
}

/// The record without the bytes that may differ. The time of a server differs too.
fn blank_record(table: &str, value: &[u8], of_server: bool) -> String {
    let blank = |origin: &mut Option<Origin>| {
        if of_server {
            origin.as_mut().expect("an origin").at_us = 0;
        }
    };
    let told = match table {
        "hand_records" => {
            let mut record = HandRecord::decode(value).expect("a record");
            blank(&mut record.origin);
            erase(&mut record.salts);
            erase(&mut record.proof_nodes);
            // Only hands with an open deck have one: see `leaks`.
            if let Some(deck) = &mut record.deck {
                deck.from = None;
            }
            if let Some(start) = &mut record.start {
                erase(&mut start.table_hash);
                erase(&mut start.previous_hand_hash);
            }
            for event in &mut record.events {
                if let Some(Kind::HandOpened(opened)) = &mut event.kind {
                    erase(&mut opened.root);
                }
            }
            format!("{record:?}")
        }
        "table_records" => {
            let mut record = TableRecord::decode(value).expect("a record");
            blank(&mut record.origin);
            if of_server {
                record.state.as_mut().expect("a state").created_at_us = 0;
            }
            format!("{record:?}")
        }
        _ => {
            let mut record = WalletRecord::decode(value).expect("a record");
            blank(&mut record.origin);
            format!("{record:?}")
        }
    };
    format!("{} bytes {told}", value.len())
}
