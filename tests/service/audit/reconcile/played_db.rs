//! A fixture with played hands and transfers in an SQLite file, and helpers for matching audit findings.

use std::path::{Path, PathBuf};

use razz_dealer::internal::audit::{AuditResult, Finding};
use razz_dealer::internal::engine::TableCommand;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::sqlite::SqliteStore;
use support::database::tamper;
use support::model::{Model, chips};
use tempfile::TempDir;
use uuid::Uuid;

/// The table at which four hands are played. Two are settled, one is voided and one stays open.
pub const TABLE: TableId = table_id(1);
/// A table that has never had a player.
pub const EMPTY_TABLE: TableId = table_id(2);

const fn table_id(number: u8) -> TableId {
    let mut id = [7; 16];
    (id[0], id[1]) = (0, number);
    TableId(id)
}

/// Maps the placeholders `T` and `H1` to `H4` to the IDs of the table and its hands.
pub struct Placeholders(Vec<(String, Uuid)>);

impl Placeholders {
    /// Replaces placeholders such as `:H1` in `sql` with the real IDs.
    pub fn expand_sql(&self, sql: &str, id_in_sql: fn(&Uuid) -> String) -> String {
        let named = |sql: String, (name, id): &(String, Uuid)| sql.replace(&format!(":{name}"), &id_in_sql(id));
        self.0.iter().fold(sql.to_owned(), named)
    }

    /// Formats each finding with its kind as a prefix, and with placeholders instead of IDs.
    pub fn describe(&self, findings: &[Finding]) -> Vec<String> {
        let named = |text: String| self.0.iter().fold(text, |text, (name, id)| text.replace(&id.to_string(), name));
        // A hand's placeholder also replaces its table and number.
        let shorten = |text: String, number| {
            text.replace(&format!("table T hand {number} (H{number})"), &format!("hand H{number}"))
        };
        let render = |finding: &Finding| named(format!("{}: {finding}", finding.kind()));
        findings.iter().map(|finding| (1..=4).fold(render(finding), shorten)).collect()
    }
}

/// An SQLite database that contains every kind of transfer.
pub struct PlayedDb {
    folder: TempDir,
    pub names: Placeholders,
}

impl PlayedDb {
    pub async fn new() -> PlayedDb {
        let folder = tempfile::tempdir().expect("a folder");
        let store = SqliteStore::open(&folder.path().join("played.db")).await.expect("a store");
        let names = play_history(&store).await;
        store.close().await;
        PlayedDb { folder, names }
    }

    /// Returns a fresh copy of the database for a test to damage. It overwrites the previous copy.
    pub fn copy(&self) -> PathBuf {
        let copy = self.folder.path().join("copy.db");
        std::fs::copy(self.folder.path().join("played.db"), &copy).expect("a copy");
        copy
    }

    /// Returns a copy of the database after running `sql` on it. `sql` may contain placeholders.
    pub async fn damaged_copy(&self, sql: &str) -> PathBuf {
        let copy = self.copy();
        tamper(&copy, &self.names.expand_sql(sql, |id| format!("x'{}'", id.simple()))).await;
        copy
    }
}

/// Plays four hands and makes every kind of transfer.
pub async fn play_history(store: &dyn Store) -> Placeholders {
    play_history_at(store, seat_players(store).await).await
}

pub async fn seat_players(store: &dyn Store) -> Model {
    Model::with_players(store, 1, &[500, 600, 700]).await
}

pub async fn play_history_at(store: &dyn Store, mut model: Model) -> Placeholders {
    for hand in ["first", "second"] {
        model.commit(store, model.deal(hand)).await.expect("dealt");
        model.play_out(store).await;
        model.commit(store, model.settle("settle")).await.expect("settled");
    }
    model.commit(store, model.deal("third")).await.expect("dealt");
    model.commit(store, model.void("void")).await.expect("voided");

    model.commit(store, model.change("rake", &TableCommand::CollectRake)).await.expect("collected");
    model.commit(store, model.leave(3, "leave")).await.expect("left");
    model.commit(store, model.withdraw(3, "withdraw", 50)).await.expect("withdrawn");
    model.commit(store, model.deposit(1, "more", 100)).await.expect("deposited");

    model.commit(store, model.deal("fourth")).await.expect("dealt");
    model.commit(store, model.act("act")).await.expect("acted");
    let add = TableCommand::AddChips { player: model.player(1), chips: chips(60) };
    model.commit(store, model.change("add", &add)).await.expect("added");

    let mut other = Model::new(store, 2).await;
    other.commit(store, other.create("create")).await.expect("created");
    other.commit(store, other.deposit(1, "one", 70)).await.expect("deposited");
    other.commit(store, other.deposit(1, "two", 30)).await.expect("deposited");
    assert_eq!((model.id, other.id), (TABLE, EMPTY_TABLE));

    let mut names = vec![("T".to_owned(), Uuid::from_bytes(TABLE.0))];
    for number in 1..=4 {
        let hand = store.hand_id(TABLE, number).await.expect("read").expect("a hand");
        names.push((format!("H{number}"), Uuid::from_bytes(hand.0)));
    }
    Placeholders(names)
}

/// Returns whether `findings` match `expected`, in order. Each expected text is a prefix, in which `*` is a wildcard.
pub fn findings_match(findings: &[String], expected: &[&str]) -> bool {
    findings.len() == expected.len()
        && findings.iter().zip(expected).all(|(text, expected)| matches_prefix(text, expected))
}

fn matches_prefix(text: &str, expected: &str) -> bool {
    let mut parts = expected.split('*');
    let rest = parts.next().and_then(|part| text.strip_prefix(part));
    parts.try_fold(rest.unwrap_or_default(), |rest, part| Some(rest.split_once(part)?.1)).is_some() && rest.is_some()
}

/// Audits the SQLite file at `path`.
pub async fn audit_file(path: &Path, only: Option<TableId>) -> AuditResult {
    let store = SqliteStore::open(path).await.expect("a store");
    let reconciled = support::audits::reconcile(&store, only).await;
    store.close().await;
    reconciled
}
