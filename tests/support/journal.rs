//! Compares a client's journal with the records in the database, which it reads with SQL rather than through the
//! dealer. Each line of the journal is `hand ID REQUEST_ID`, `table ID REQUEST_ID` or `wallet PLAYER REQUEST_ID`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use razz_dealer::internal::record::{HandRecord, Origin, TableRecord, WalletRecord};
use sqlx::postgres::PgConnection;
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::types::Uuid;
use sqlx::{ConnectOptions, Connection};

/// One journal entry: a stream, such as `hand ID`, and a request ID that is unique within that stream.
pub type JournalEntry = (String, String);

/// Reads a journal, which lists the requests that the dealer has acknowledged.
pub fn read(path: &Path) -> Vec<JournalEntry> {
    let text = std::fs::read_to_string(path).expect("the journal");
    assert!(text.is_empty() || text.ends_with('\n'), "the last line is whole");
    text.lines().map(|line| parse_entry(line).unwrap_or_else(|| panic!("{line:?}"))).collect()
}

fn parse_entry(line: &str) -> Option<JournalEntry> {
    let (kind, rest) = line.split_once(' ')?;
    let (id, request) = rest.split_once(' ')?;
    ["hand", "table", "wallet"].contains(&kind).then(|| (format!("{kind} {id}"), request.to_owned()))
}

/// A row of `RECORDS`: the kind of stream, the hand or table ID, the player, the sequence number, the record's bytes,
/// and whether the request ID belongs to this stream. A buy-in's request ID belongs to the table, although the wallet
/// also gets a record.
type Row = (String, Option<Uuid>, String, i64, Vec<u8>, i64);

/// The query for all records. It works on both SQLite and Postgres.
const RECORDS: &str = "\
    SELECT 'hand' AS kind, hand AS id, '' AS player, CAST(seq AS bigint) AS seq, bytes, CAST(1 AS bigint) AS named \
        FROM hand_records \
    UNION ALL SELECT 'table', table_id, '', seq, bytes, 1 FROM table_records \
    UNION ALL SELECT 'wallet', NULL, player, seq, bytes, CASE WHEN table_id IS NULL THEN 1 ELSE 0 END \
        FROM wallet_records \
    ORDER BY 1, 2, 3, 4";

struct Record {
    stream: String,
    seq: i64,
    /// The actor and the request ID, or `None` if the request ID belongs to another stream.
    request: Option<(String, String)>,
}

/// All records of a database, ordered by stream and sequence number.
pub struct Records(Vec<Record>);

impl Records {
    /// Reads the records from an SQLite file. No process may have the file open.
    pub async fn from_sqlite(path: &Path) -> Records {
        let mut file = SqliteConnectOptions::new().filename(path).connect().await.expect("a file that nobody holds");
        let rows: Vec<Row> = sqlx::query_as(RECORDS).fetch_all(&mut file).await.expect("the records");
        file.close().await.expect("closed");
        Records(rows.into_iter().map(decode_row).collect())
    }

    /// Reads the records from a Postgres database.
    pub async fn from_postgres(url: &str) -> Records {
        let mut conn = PgConnection::connect(url).await.expect("a connection");
        let rows: Vec<Row> = sqlx::query_as(RECORDS).fetch_all(&mut conn).await.expect("the records");
        conn.close().await.expect("closed");
        Records(rows.into_iter().map(decode_row).collect())
    }

    /// Asserts that no stream has a gap or a duplicate request, and that every journal entry has a record.
    pub fn assert_contains(&self, journal: &[JournalEntry]) {
        let mut requests = BTreeSet::new();
        let mut last = BTreeMap::new();
        for Record { stream, seq, request } in &self.0 {
            let before = last.insert(stream, *seq).unwrap_or(0);
            assert_eq!(*seq, before + 1, "a gap in {stream:?}");
            if let Some((actor, id)) = request {
                assert!(requests.insert((stream, actor, id)), "request {id} has two records in {stream:?}");
            }
        }
        let recorded: BTreeSet<_> = requests.into_iter().map(|(stream, _, id)| (stream, id)).collect();
        for (stream, id) in journal {
            assert!(recorded.contains(&(stream, id)), "acknowledged request {id} is not recorded in {stream:?}");
        }
    }

    /// Runs the checks of [`Records::assert_contains`], and also asserts that every recorded request is in the journal,
    /// which means that every caller got a response.
    pub fn assert_matches(&self, journal: &[JournalEntry]) {
        self.assert_contains(journal);
        let acknowledged: BTreeSet<(&String, &String)> = journal.iter().map(|(stream, id)| (stream, id)).collect();
        // Skip the dealer's records: it settles a hand without a request if no player can act.
        let is_from_caller = |record: &&Record| record.request.as_ref().is_some_and(|(actor, _)| actor != "dealer");
        for Record { stream, request, .. } in self.0.iter().filter(is_from_caller) {
            let Some((_, id)) = request else { continue };
            assert!(
                acknowledged.contains(&(stream, id)),
                "request {id} is recorded in {stream:?}, but not in the journal"
            );
        }
    }

    /// Returns the number of distinct streams.
    pub fn stream_count(&self) -> usize {
        self.0.iter().map(|record| &record.stream).collect::<BTreeSet<_>>().len()
    }
}

fn decode_row((kind, id, player, seq, bytes, owns_request): Row) -> Record {
    let origin = decode_origin(&kind, &bytes);
    let stream = format!("{kind} {}", id.map_or(player, |id| id.to_string()));
    Record { stream, seq, request: (owns_request == 1).then_some((origin.actor, origin.request_id)) }
}

/// Decodes a record and returns its origin, which identifies the request that caused it.
fn decode_origin(kind: &str, bytes: &[u8]) -> Origin {
    match kind {
        "hand" => HandRecord::decode(bytes).expect("a record of a hand").origin,
        "table" => TableRecord::decode(bytes).expect("a record of a table").origin,
        _ => WalletRecord::decode(bytes).expect("a record of a wallet").origin,
    }
}
