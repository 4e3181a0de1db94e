//! Tests the feed that `WatchLog` serves.

mod books;
mod damage;
mod entries;
mod forks;
mod streams;

use std::fmt::Write;
use std::path::Path;

use razz_dealer::client::Client;
use razz_dealer::pb;
use razz_dealer::pb::log_entry::Kind;
use support::database::{self, Database};
use support::house::Ground;
use support::requests::{deposit, settings, take_seat};
use support::scene::Scene;
use support::search::hex;
use support::wait::InTime;
use tonic::{Status, Streaming};

/// An open `WatchLog` stream.
struct Reader(Streaming<pb::WatchLogResponse>);

impl Reader {
    async fn open(client: &Client, resume_token: &str) -> Result<Reader, Status> {
        Reader::ask(client, pb::WatchLogRequest { resume_token: resume_token.to_owned(), from_now: false }).await
    }

    async fn ask(client: &Client, request: pb::WatchLogRequest) -> Result<Reader, Status> {
        Ok(Reader(client.clone().log.watch_log(request).await?.into_inner()))
    }

    async fn message(&mut self) -> Result<pb::WatchLogResponse, Status> {
        let message = self.0.message().in_time("a message").await?;
        let message = message.expect("the stream ends only with an error");
        assert!(message.entries.last().is_none_or(|last| last.resume_token == message.resume_token));
        Ok(message)
    }

    /// Reads whole messages until the entry with index `size - 1` has arrived, and returns their entries.
    async fn until(&mut self, size: i64) -> Vec<pb::LogEntry> {
        let mut entries: Vec<pb::LogEntry> = Vec::new();
        let read = async {
            while entries.last().is_none_or(|last| last.index + 1 < size) {
                entries.extend(self.message().await.expect("a message").entries);
            }
        };
        read.in_time("all entries").await;
        entries
    }

    /// Reads the stream to its end, and returns the remaining entries and the final error.
    async fn end(&mut self) -> (Vec<pb::LogEntry>, Status) {
        let mut entries = Vec::new();
        let read = async {
            loop {
                match self.message().await {
                    Ok(message) => entries.extend(message.entries),
                    Err(status) => return status,
                }
            }
        };
        let status = read.in_time("an end").await;
        (entries, status)
    }
}

/// Hashes everything that is committed, and returns the size of the log.
async fn size(scene: &Scene) -> i64 {
    scene.dealer.log().catch_up().await.expect("hashed");
    scene.dealer.log().status().size.cast_signed()
}

/// Reads all entries of the log.
pub async fn all(scene: &Scene) -> Vec<pb::LogEntry> {
    let size = size(scene).await;
    Reader::open(&scene.client, "").await.expect("a stream").until(size).await
}

/// Removes the actors from entries that an auditor received, which gives the entries that a platform or a webhook must
/// receive.
pub fn without_actors(mut entries: Vec<pb::LogEntry>) -> Vec<pb::LogEntry> {
    for kind in entries.iter_mut().filter_map(|entry| entry.kind.as_mut()) {
        match kind {
            Kind::Hand(hand) => hand.voided_by = None,
            Kind::TableChange(change) => change.actor = None,
            Kind::Transfer(transfer) => transfer.actor = None,
            Kind::Unreadable(_) => {}
        }
    }
    entries
}

/// Creates a raked table with three players, and plays `hands` hands.
pub async fn play(scene: &mut Scene, hands: u32) {
    let rake = Some(pb::Rake { amount: 1, step: 10, ..pb::Rake::default() });
    scene.create(pb::TableSettings { rake, ..settings(pb::RulesPreset::Pokerstars) }).await;
    for seat in 1..=3 {
        scene.client.wallets.deposit(deposit(seat, 2_000)).await.expect("a deposit");
        scene.client.tables.take_seat(take_seat(seat, 1_000)).await.expect("a seat");
    }
    for _ in 0..hands {
        let hand = scene.deal().await;
        scene.play_out(hand).await;
    }
}

/// Returns the URL that connects to `database` as the superuser.
fn superuser(database: &Database) -> String {
    database::url(&Database::server(), None, database.name())
}

/// Runs SQL as the database owner, bypassing the triggers that protect the records. An SQLite database must be closed
/// first.
pub async fn tamper(ground: &Ground, sql: &str) {
    match ground {
        Ground::File(_) => database::tamper(Path::new(&ground.url()), sql).await,
        Ground::Server(fleet) => {
            let sql = format!("SET session_replication_role = replica; {sql}");
            database::run(&superuser(&fleet.database), &sql).await;
        }
    }
}

/// Formats `bytes` as an SQL literal for the test database.
pub fn blob(ground: &Ground, bytes: &[u8]) -> String {
    match ground {
        Ground::File(_) => format!("x'{}'", hex(bytes)),
        Ground::Server(_) => format!("'\\x{}'::bytea", hex(bytes)),
    }
}

/// Returns SQL that appends `leaves` to the log.
pub fn append(ground: &Ground, leaves: &[Vec<u8>]) -> String {
    leaves.iter().fold(String::new(), |mut sql, leaf| {
        let next = "SELECT coalesce(max(n) + 1, 0) FROM tlog_leaves";
        write!(sql, "INSERT INTO tlog_leaves VALUES (({next}), {});", blob(ground, leaf)).expect("a text takes all");
        sql
    })
}

/// Returns `count` leaves of a kind that no version of the dealer recognises.
pub fn unknown_leaves(count: u64) -> Vec<Vec<u8>> {
    (1..=count).map(|number| [&b"?\x01x"[..], &number.to_be_bytes(), &[7; 32]].concat()).collect()
}
