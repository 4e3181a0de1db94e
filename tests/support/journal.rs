//! Compares the journal of a client with the records in the database. The tests read the records with their own SQL,
//! not through the service. Each line of the journal is `hand ID REQUEST_ID`, `table ID REQUEST_ID` or
//! `wallet PLAYER REQUEST_ID`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use razz_dealer::record::{HandRecord, Origin, TableRecord, WalletRecord};
use sqlx::postgres::PgConnection;
use sqlx::sqlite::SqliteConnectOptions;
use sqlx::types::Uuid;
use sqlx::{ConnectOptions, Connection};

/// The stream that a request id counts in, as in `hand ID`, and the request id.
pub type Line = (String, String);

/// Reads a journal: the requests that callers got an answer to.
pub fn read(path: &Path) -> Vec<Line> {
    let text = std::fs::read_to_string(path).expect("the journal");
    assert!(text.is_empty() || text.ends_with('\n'), "the last line is whole");
    text.lines().map(|line| parse(line).unwrap_or_else(|| panic!("{line:?}"))).collect()
}

fn parse(line: &str) -> Option<Line> {
    let (kind, rest) = line.split_once(' ')?;
    let (id, request) = rest.split_once(' ')?;
    ["hand", "table", "wallet"].contains(&kind).then(|| (format!("{kind} {id}"), request.to_owned()))
}

/// A record as SQL reads it: the kind of its stream, a hand or a table, a player, its number in the stream, its bytes,
/// and whether its request id counts in this stream. That of a buy-in counts at the table, and the wallet has a second
/// record of it.
type Row = (String, Option<Uuid>, String, i64, Vec<u8>, i64);

/// Both kinds of database understand this.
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
    /// Who made the request, and its id. `None` if it names another stream.
    request: Option<(String, String)>,
}

/// All records of a database, by stream and number.
pub struct Records(Vec<Record>);

impl Records {
    /// The records of an `SQLite` file that no process has open.
    pub async fn in_file(path: &Path) -> Records {
        let mut file = SqliteConnectOptions::new().filename(path).connect().await.expect("a file that nobody holds");
        let rows: Vec<Row> = sqlx::query_as(RECORDS).fetch_all(&mut file).await.expect("the records");
        file.close().await.expect("closed");
        Records(rows.into_iter().map(record).collect())
    }

    /// The records of a Postgres database.
    pub async fn on_server(url: &str) -> Records {
        let mut conn = PgConnection::connect(url).await.expect("a connection");
        let rows: Vec<Row> = sqlx::query_as(RECORDS).fetch_all(&mut conn).await.expect("the records");
        conn.close().await.expect("closed");
        Records(rows.into_iter().map(record).collect())
    }

    /// Checks that no stream has a gap or the same request twice, and that each line of the journal has its record.
    pub fn bear_out(&self, journal: &[Line]) {
        let (mut requests, mut last) = (BTreeSet::new(), BTreeMap::new());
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

    /// Like [`Records::bear_out`], but also checks that the journal has every recorded request. So every caller got an
    /// answer.
    pub fn are_all_in(&self, journal: &[Line]) {
        self.bear_out(journal);
        let answered: BTreeSet<(&String, &String)> = journal.iter().map(|(stream, id)| (stream, id)).collect();
        // A hand that nobody can act in is settled by the dealer, without a request.
        let asked = |record: &&Record| record.request.as_ref().is_some_and(|(actor, _)| actor != "dealer");
        for Record { stream, request, .. } in self.0.iter().filter(asked) {
            let Some((_, id)) = request else { continue };
            assert!(answered.contains(&(stream, id)), "request {id} is recorded in {stream:?}, but not in the journal");
        }
    }

    /// How many streams there are.
    pub fn streams(&self) -> usize {
        self.0.iter().map(|record| &record.stream).collect::<BTreeSet<_>>().len()
    }
}

fn record((kind, id, player, seq, bytes, is_named): Row) -> Record {
    let origin = origin(&kind, &bytes);
    let stream = format!("{kind} {}", id.map_or(player, |id| id.to_string()));
    Record { stream, seq, request: (is_named == 1).then_some((origin.actor, origin.request_id)) }
}

/// The request that led to a record.
fn origin(kind: &str, bytes: &[u8]) -> Origin {
    match kind {
        "hand" => HandRecord::decode(bytes).expect("a record of a hand").origin,
        "table" => TableRecord::decode(bytes).expect("a record of a table").origin,
        _ => WalletRecord::decode(bytes).expect("a record of a wallet").origin,
    }
}
