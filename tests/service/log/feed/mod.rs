//! Tests the feed that `WatchLog` serves.

mod bookkeeping;
mod damage;
mod entries;
mod forks;
mod invalid;
mod streams;

use std::fmt::Write;
use std::path::Path;

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use razz_dealer::pb::log_entry::Kind;
use support::database::{self, Database};
use support::requests::{deposit, settings, take_seat};
use support::secret_search::hex;
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use support::wait::WithTimeout;
use tonic::{Status, Streaming};

/// An open `WatchLog` stream.
struct FeedReader(Streaming<pb::WatchLogResponse>);

impl FeedReader {
    async fn open(client: &Client, resume_token: &str) -> Result<FeedReader, Status> {
        FeedReader::open_with(client, pb::WatchLogRequest { resume_token: resume_token.to_owned(), from_now: false })
            .await
    }

    async fn open_with(client: &Client, request: pb::WatchLogRequest) -> Result<FeedReader, Status> {
        Ok(FeedReader(client.clone().log.watch_log(request).await?.into_inner()))
    }

    async fn next_message(&mut self) -> Result<pb::WatchLogResponse, Status> {
        let message = self.0.message().with_timeout("a message").await?;
        let message = message.expect("the stream ends only with an error");
        assert!(message.entries.last().is_none_or(|last| last.resume_token == message.resume_token));
        Ok(message)
    }

    /// Reads whole messages until the entry with index `size - 1` has arrived, and returns their entries.
    async fn read_until(&mut self, size: i64) -> Vec<pb::LogEntry> {
        let mut entries: Vec<pb::LogEntry> = Vec::new();
        let read = async {
            while entries.last().is_none_or(|last| last.index + 1 < size) {
                entries.extend(self.next_message().await.expect("a message").entries);
            }
        };
        read.with_timeout("all entries").await;
        entries
    }

    /// Reads the stream to its end, and returns the remaining entries and the final error.
    async fn read_to_end(&mut self) -> (Vec<pb::LogEntry>, Status) {
        let mut entries = Vec::new();
        let read = async {
            loop {
                match self.next_message().await {
                    Ok(message) => entries.extend(message.entries),
                    Err(status) => return status,
                }
            }
        };
        let status = read.with_timeout("an end").await;
        (entries, status)
    }
}

/// Hashes everything that is committed, and returns the size of the log.
async fn log_size(server: &TestServer) -> i64 {
    server.dealer.log().catch_up().await.expect("hashed");
    server.dealer.log().status().size.cast_signed()
}

/// Reads all entries of the log.
pub async fn all_entries(server: &TestServer) -> Vec<pb::LogEntry> {
    let size = log_size(server).await;
    FeedReader::open(&server.client, "").await.expect("a stream").read_until(size).await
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
pub async fn play_raked_hands(server: &mut TestServer, hands: u32) {
    let rake = Some(pb::Rake { amount: 1, step: 10, ..pb::Rake::default() });
    server.create_table(pb::TableSettings { rake, ..settings(pb::RulesPreset::Pokerstars) }).await;
    for seat in 1..=3 {
        server.client.wallets.deposit(deposit(seat, 2_000)).await.expect("a deposit");
        server.client.tables.take_seat(take_seat(seat, 1_000)).await.expect("a seat");
    }
    for _ in 0..hands {
        let hand = server.deal().await;
        server.play_out(hand).await;
    }
}

/// Returns the URL that connects to `database` as the superuser.
fn superuser_url(database: &Database) -> String {
    database::url(&Database::server_url(), None, database.name())
}

/// Runs SQL as the database owner, bypassing the triggers that protect the records. An SQLite database must be closed
/// first.
pub async fn tamper(db: &TestDb, sql: &str) {
    match db {
        TestDb::Sqlite(_) => database::tamper(Path::new(&db.url()), sql).await,
        TestDb::Postgres(fleet) => {
            let sql = format!("SET session_replication_role = replica; {sql}");
            database::run(&superuser_url(&fleet.database), &sql).await;
        }
    }
}

/// Formats `bytes` as an SQL literal for the test database.
pub fn blob_literal(db: &TestDb, bytes: &[u8]) -> String {
    match db {
        TestDb::Sqlite(_) => format!("x'{}'", hex(bytes)),
        TestDb::Postgres(_) => format!("'\\x{}'::bytea", hex(bytes)),
    }
}

/// Returns SQL that appends `leaves` to the log.
pub fn append_leaves_sql(db: &TestDb, leaves: &[Vec<u8>]) -> String {
    leaves.iter().fold(String::new(), |mut sql, leaf| {
        let next = "SELECT coalesce(max(n) + 1, 0) FROM tlog_leaves";
        write!(sql, "INSERT INTO tlog_leaves VALUES (({next}), {});", blob_literal(db, leaf))
            .expect("a text takes all");
        sql
    })
}

/// Returns `count` leaves of a kind that no version of the dealer recognises.
pub fn unknown_leaves(count: u64) -> Vec<Vec<u8>> {
    (1..=count).map(|number| [&b"?\x01x"[..], &number.to_be_bytes(), &[7; 32]].concat()).collect()
}
