//! Reads all output of a run, and finds forbidden differences between two runs.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use razz_dealer::internal::fairness::{DeckSecret, SealingKey};
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::internal::store::sqlite::SqliteStore;
use support::log_diff;
use support::requests::TABLE;
use support::secret_search::{hex, unhex};

use super::body::RecordedResponse;
use super::deck_pairs::PlayedHand;
use super::play::has_open_deck;
use super::service::{LOG_SEED, Plan, scripted_world};
use super::{RunPair, dump, records, responses, scan, signed_log};

/// The responses, database contents, log and telemetry of one run.
#[derive(Clone)]
pub struct Run {
    pub responses: Vec<RecordedResponse>,
    pub dump: dump::Dump,
    pub log: PathBuf,
    /// The folder with the telemetry that the service sent to the collector, both as text lines and as raw bytes.
    pub telemetry: PathBuf,
    /// The files and folders of the database.
    pub files: Vec<PathBuf>,
    /// The names and bytes of keys that must not appear anywhere.
    pub secrets: Vec<(String, Vec<u8>)>,
    /// The numbers of the hands whose records contain the whole deck.
    pub opened: Vec<i32>,
    /// The events of each hand.
    hands: Vec<Vec<razz_dealer::internal::engine::Event>>,
}

impl Run {
    pub async fn read(folder: &Path, plan: &Plan, files: Vec<PathBuf>, responses: Vec<RecordedResponse>) -> Run {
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
        let dump = dump::read(&url).await;

        let store: Arc<dyn Store> = if plan.is_postgres() {
            // Use a long timeout, because other tests may be keeping the machine busy.
            let settings = PostgresSettings { acquire_timeout: Duration::from_mins(1), ..PostgresSettings::new(&url) };
            Arc::new(PostgresStore::open(settings).await.expect("a store"))
        } else {
            Arc::new(SqliteStore::open(Path::new(&url)).await.expect("a store"))
        };

        let table = TableId(uuid::Uuid::parse_str(TABLE).expect("an id").into_bytes());
        let hands = store.hands_of(table, 0, u32::MAX).await.expect("the hands");
        let mut opened = Vec::new();
        let mut events = Vec::new();
        for (number, hand) in (1..).zip(hands) {
            let bytes = hand.records.iter().map(|stored| &stored.record.bytes);
            let records: Vec<_> = bytes
                .map(|bytes| razz_dealer::internal::record::HandRecord::decode(bytes).expect("a record"))
                .collect();
            opened.extend(records.iter().any(|record| record.proof.deck.is_some()).then_some(number));
            events.push(records.into_iter().flat_map(|record| record.events).collect());
        }

        let key: [u8; 32] = scripted_world(plan.seed).random().expect("scripted");
        let mut secrets =
            vec![("the sealing key".to_owned(), key.to_vec()), ("the key of the log".to_owned(), LOG_SEED.to_vec())];
        for deck in store.decks(None, u32::MAX).await.expect("decks") {
            let key = SealingKey::new(key);
            let secret = razz_dealer::internal::fairness::open(&key, deck.hand.0, deck.number, &deck.deck.sealed);
            let DeckSecret::Script { salts, .. } = secret.expect("it opens") else { panic!("it is scripted") };
            secrets.push((format!("the salts key of hand {}", deck.number), salts.bytes().to_vec()));
        }
        store.close().await;

        let log = folder.join("log");
        let telemetry = folder.join("told");
        Run { responses, dump, log, telemetry, files, secrets, opened, hands: events }
    }

    pub fn hands(&self) -> Vec<PlayedHand> {
        self.hands.iter().cloned().map(PlayedHand::new).collect()
    }
}

/// A kind of output that is checked for leaks.
#[derive(Clone, Copy, PartialEq)]
pub enum OutputKind {
    Responses,
    Rows,
    LogLines,
    /// The bytes of logs, database files, evidence and the feed. They are searched for secrets, not compared.
    Bytes,
}

type Check = fn(&RunPair) -> Vec<String>;

const CHECKS: [(OutputKind, Check); 4] = [
    (OutputKind::Responses, |RunPair { runs: [one, other], .. }| {
        responses::find_leaks(&one.responses, &other.responses)
    }),
    (OutputKind::Rows, compare_rows),
    (OutputKind::LogLines, compare_logs),
    (OutputKind::Bytes, search_for_secrets),
];

/// Returns all forbidden differences between the runs, and all secrets found in their output.
pub fn find_leaks(pair: &RunPair) -> Vec<String> {
    let one = &pair.runs[0];
    // Comparing empty runs proves nothing.
    assert!(one.responses.len() > 100 && one.dump["hand_records"].len() > 50, "too little was played");
    CHECKS.iter().flat_map(|(_, check)| check(pair)).collect()
}

/// Like [`find_leaks`], but checks only `source`.
pub fn find_leaks_in(pair: &RunPair, source: OutputKind) -> Vec<String> {
    CHECKS.iter().filter(|(of, _)| *of == source).flat_map(|(_, check)| check(pair)).collect()
}

fn compare_rows(RunPair { runs: [one, other], .. }: &RunPair) -> Vec<String> {
    let opened = one.opened.iter().chain(&other.opened).filter(|hand| !has_open_deck(**hand));
    opened.map(|hand| format!("record: the deck of {hand}")).chain(compare_dumps(&one.dump, &other.dump)).collect()
}

fn compare_logs(RunPair { runs: [one, other], .. }: &RunPair) -> Vec<String> {
    let telemetry = log_diff::differences(&one.telemetry.join("lines"), &other.telemetry.join("lines"));
    [log_diff::differences(&one.log, &other.log), telemetry].concat()
}

fn search_for_secrets(pair: &RunPair) -> Vec<String> {
    let secrets = scan::collect_secrets(&pair.decks, &pair.runs);
    // An open deck is not a secret, because the hand's records contain it by design.
    let is_secret = |leak: &String| {
        !(1..)
            .take(pair.decks.hand_count())
            .any(|hand| has_open_deck(hand) && leak.ends_with(&format!(" of hand {hand}")))
    };

    // On Postgres, both runs share a server, so remove duplicate paths.
    let files: BTreeSet<&PathBuf> = pair.runs.iter().flat_map(|run| &run.files).collect();
    let mut found: Vec<String> = files.into_iter().flat_map(|place| secrets.search(place)).filter(is_secret).collect();

    for run in &pair.runs {
        found.extend(secrets.search(&run.log));
        found.extend(secrets.search(&run.telemetry));
        for response in &run.responses {
            let inside =
                signed_log::searchable_bytes(&response.body).into_iter().flat_map(|bytes| secrets.find(&bytes));
            let named = inside.map(|secret| format!("answer ({}, {}): {secret}", response.viewer, response.kind));
            found.extend(named.filter(is_secret));
        }
    }
    found
}

fn compare_dumps(one: &dump::Dump, other: &dump::Dump) -> Vec<String> {
    let mut found = Vec::new();
    if !one.keys().eq(other.keys()) {
        found.push("database: other tables".to_owned());
    }

    for (table, rows) in one {
        let others = other.get(table).map_or(&[][..], Vec::as_slice);
        // Bytes that may differ between the runs can affect the row order, so sort the rows after masking them.
        let mut masked: Vec<String> = rows.iter().map(|row| mask_row(table, row)).collect();
        let mut others: Vec<String> = others.iter().map(|row| mask_row(table, row)).collect();
        masked.sort();
        others.sort();
        if let Some(row) = masked.iter().zip(&others).position(|(one, other)| one != other) {
            found.push(format!("database {table}, row {row}: {} and {}", masked[row], others[row]));
        } else if masked.len() != others.len() {
            found.push(format!("database {table}: {} and {} rows", masked.len(), others.len()));
        }
    }
    found
}

/// Masks the parts of a row that may differ: times, hashes, ciphertext, and the roots, salts and proof nodes in
/// records.
fn mask_row(table: &str, row: &str) -> String {
    let mut out = row.to_owned();
    let server_clock = row.starts_with('{');
    for name in ["last_hash", "hash", "root", "sealed", "bytes", "leaf"] {
        for (begin, end) in [(format!("{name}=X'"), '\''), (format!("\"{name}\":\"\\\\x"), '"')] {
            replace_between(&mut out, &begin, end, |value| match (name, table) {
                ("bytes", "hand_records") => records::mask_hand_record(&unhex(value), server_clock),
                ("bytes", "table_records") => records::mask_table_record(&unhex(value), server_clock),
                ("bytes", _) => records::mask_wallet_record(&unhex(value), server_clock),
                ("leaf", _) => hex(&signed_log::mask_leaf(&unhex(value))),
                _ => format!("{} bytes", value.len() / 2),
            });
        }
    }

    for name in ["stored_at", "created_at"] {
        for (begin, end) in [(format!("{name}="), ' '), (format!("\"{name}\":\""), '"')] {
            replace_between(&mut out, &begin, end, |_| "a time".to_owned());
        }
    }

    // A stamp identifies its transaction and its database.
    if table == "stamps" {
        for name in ["xid", "database_oid", "address"] {
            replace_between(&mut out, &format!("\"{name}\":"), ',', |_| "an ID".to_owned());
        }
    }

    replace_between(&mut out, "checkpoint='", '\'', signed_log::mask_note);
    replace_between(&mut out, "\"checkpoint\":\"", '"', |note| signed_log::mask_note(&note.replace("\\n", "\n")));
    // On Postgres, a hand ID begins with a timestamp from the database server's clock.
    replace_between(&mut out, "\"hand\":\"", '"', |id| id[13..].to_owned());
    out
}

/// Replaces the first value between the delimiters `begin` and `end`, if the row has one.
fn replace_between(row: &mut String, begin: &str, end: char, new: impl Fn(&str) -> String) {
    let Some(start) = row.find(begin).map(|at| at + begin.len()) else { return };
    let stop = start + row[start..].find(end).expect("it ends");
    row.replace_range(start..stop, &new(&row[start..stop]));
}
