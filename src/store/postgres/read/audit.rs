//! The queries that audits run, and the decoding of their rows.

use std::sync::Arc;

use sqlx::AssertSqlSafe;
use sqlx::types::Uuid;

use super::row;
use crate::ledger::{HandId, PlayerResult, Seq, TableId};
use crate::record::Micros;
use crate::store::interface::{
    AuditedHand, HandColumns, Orphan, RequestKey, Row, StoreError, StoredRecord, StoredWallet, Total,
};
use crate::store::postgres::link::pool::{Pool, TypedQuery};
use crate::store::postgres::values::{
    decode_chips, decode_player, decode_record, decode_seat, decode_tip, decode_wallet_key, from_i32, to_i32, uuid,
};

/// A table record's sequence number, hash, bytes, timestamp, actor and request ID.
pub(crate) type TableRecordRow = (i32, Vec<u8>, Vec<u8>, i64, String, String);

/// The columns of a [`TableRecordRow`].
pub(crate) const TABLE_RECORD_COLUMNS: &str =
    "seq, hash, bytes, (least(greatest(extract(epoch FROM stored_at), -1), 1e12) * 1000000)::bigint, actor, request_id";

pub(crate) fn table_records_query(table: TableId, after: Seq, limit: u32) -> TypedQuery<TableRecordRow> {
    let sql = format!(
        "SELECT {TABLE_RECORD_COLUMNS} FROM table_records WHERE table_id = $1 AND seq > $2 ORDER BY seq LIMIT $3"
    );
    sqlx::query_as(AssertSqlSafe(sql)).bind(uuid(table.0)).bind(to_i32(after.0)).bind(i64::from(limit))
}

pub(crate) fn decode_table_record(
    (seq, hash, bytes, at, actor, id): TableRecordRow,
) -> Result<StoredRecord, StoreError> {
    let request = Some(RequestKey { actor, id });
    Ok(StoredRecord { record: decode_record((seq, hash, bytes))?, stored_at: Micros(at), request })
}

pub(crate) fn table_hands_query(table: TableId, after: u64, limit: u32) -> TypedQuery<(Uuid, i32)> {
    let sql = "SELECT hand, number FROM hands WHERE table_id = $1 AND number > $2 ORDER BY number, hand LIMIT $3";
    sqlx::query_as(sql).bind(uuid(table.0)).bind(to_i32(after)).bind(i64::from(limit))
}

/// A hand's ID, and the sequence number, hash and bytes of one of its records.
pub(crate) type HandRecordRow = (Uuid, i32, Vec<u8>, Vec<u8>);

/// Builds a query for the records of `hands`. The query also filters by their ID range, so that only their partitions
/// are read.
pub(crate) fn hand_records_query(hands: &[Uuid]) -> TypedQuery<HandRecordRow> {
    let sql = "SELECT hand, seq, hash, bytes FROM unnest($1::uuid[]) AS asked (hand) JOIN hand_records USING (hand) \
               WHERE hand_records.hand BETWEEN $2 AND $3 ORDER BY hand, seq";
    let (first, last) = id_range(hands);
    sqlx::query_as(sql).bind(hands.to_vec()).bind(first).bind(last)
}

row! {
    /// A hand's records and results, with one array per column. The arrays are NULL if there are no such rows.
    pub(crate) struct HandContentRow {
        position: i64,
        seqs: Option<Vec<i32>>,
        times: Option<Vec<[u8; 8]>>,
        hashes: Option<Vec<Vec<u8>>>,
        bytes: Option<Vec<Vec<u8>>>,
        seats: Option<Vec<i16>>,
        players: Option<Vec<String>>,
        put_in: Option<Vec<i64>>,
        won: Option<Vec<i64>>,
        rake: Option<Vec<i64>>,
    }
}

pub(crate) fn hand_contents_query(hands: &[Uuid]) -> TypedQuery<HandContentRow> {
    let (first, last) = id_range(hands);
    sqlx::query_as(include_str!("sql/contents.sql")).bind(hands.to_vec()).bind(first).bind(last)
}

/// Builds a query for the decks of `hands`. Each row has the hand ID, the key ID and the sealed deck.
pub(crate) fn decks_query(hands: &[Uuid]) -> TypedQuery<(Uuid, Vec<u8>, Vec<u8>)> {
    let sql = "SELECT hand, key_id, sealed FROM unnest($1::uuid[]) AS asked (hand) JOIN hands USING (hand) \
               WHERE hands.hand BETWEEN $2 AND $3";
    let (first, last) = id_range(hands);
    sqlx::query_as(sql).bind(hands.to_vec()).bind(first).bind(last)
}

fn id_range(hands: &[Uuid]) -> (Uuid, Uuid) {
    let (first, last) = (hands.iter().min(), hands.iter().max());
    (first.copied().unwrap_or_default(), last.copied().unwrap_or_default())
}

/// Combines each hand with its records and results.
pub(crate) fn decode_audited_hands(
    hands: &[(Uuid, i32)],
    mut contents: Vec<HandContentRow>,
) -> Result<Vec<AuditedHand>, StoreError> {
    contents.sort_unstable_by_key(|content| content.position);
    hands.iter().zip(contents).map(|(&(hand, number), content)| content.decode_audited_hand(hand, number)).collect()
}

/// The Postgres epoch (the start of the year 2000), in microseconds since 1970.
const POSTGRES_EPOCH: i64 = 946_684_800_000_000;

pub(crate) const fn decode_binary_time(time: [u8; 8]) -> Micros {
    Micros(i64::from_be_bytes(time).saturating_add(POSTGRES_EPOCH))
}

pub(crate) fn decode_result(
    seat: i16,
    player: &str,
    [put_in, won, rake]: [i64; 3],
) -> Result<PlayerResult, StoreError> {
    Ok(PlayerResult {
        player: decode_player(player)?,
        seat: decode_seat(seat)?,
        put_in: decode_chips(put_in)?,
        won: decode_chips(won)?,
        rake: decode_chips(rake)?,
    })
}

impl HandContentRow {
    fn decode_audited_hand(self, hand: Uuid, number: i32) -> Result<AuditedHand, StoreError> {
        let mut records = Vec::with_capacity(self.seqs.as_ref().map_or(0, Vec::len));
        for ((seq, time), (hash, bytes)) in zip_arrays(self.seqs, self.times).zip(zip_arrays(self.hashes, self.bytes)) {
            let stored_at = decode_binary_time(time);
            records.push(StoredRecord { record: decode_record((seq, hash, bytes))?, stored_at, request: None });
        }

        let mut results = Vec::new();
        let amounts = zip_arrays(self.put_in, self.won).zip(self.rake.unwrap_or_default());
        for ((seat, name), ((put_in, won), rake)) in zip_arrays(self.seats, self.players).zip(amounts) {
            results.push(decode_result(seat, &name, [put_in, won, rake])?);
        }

        records.sort_unstable_by_key(|stored| stored.record.seq);
        results.sort_unstable_by_key(|result| result.seat);
        Ok(AuditedHand { id: HandId(hand.into_bytes()), number: from_i32(number)?, records, results })
    }
}

fn zip_arrays<A, B>(first: Option<Vec<A>>, second: Option<Vec<B>>) -> impl Iterator<Item = (A, B)> {
    first.unwrap_or_default().into_iter().zip(second.unwrap_or_default())
}

pub(crate) fn wallets_query(after: Option<&str>, limit: u32) -> TypedQuery<(String, i32, Vec<u8>, i64)> {
    let sql = "SELECT player, seq, hash, balance FROM wallets \
               WHERE $1 IS NULL OR player > $1 ORDER BY player LIMIT $2";
    sqlx::query_as(sql).bind(after.map(str::to_owned)).bind(i64::from(limit))
}

pub(crate) fn decode_wallet_row((name, seq, hash, balance): (String, i32, Vec<u8>, i64)) -> Row<String, StoredWallet> {
    let row = decode_tip(seq, hash).and_then(|tip| Ok(StoredWallet { key: decode_wallet_key(&name)?, tip, balance }));
    Row { key: name, row }
}

/// How many hands one statement checks for orphaned rows.
const ORPHAN_PAGE_SIZE: i64 = 10_000;

/// The checks for hand data whose hand or table is missing. Each tuple holds the kind of row, the kind of parent, and
/// the query that checks one page of hands.
const HAND_ORPHAN_CHECKS: [(&str, &str, &str); 3] = [
    (
        "records",
        "hand",
        "SELECT hand, EXISTS (SELECT FROM hands WHERE hands.hand = page.hand) \
         FROM (SELECT DISTINCT hand FROM hand_records WHERE hand >= $1 ORDER BY hand LIMIT $2) AS page ORDER BY hand",
    ),
    (
        "results",
        "hand",
        "SELECT hand, EXISTS (SELECT FROM hands WHERE hands.hand = page.hand) \
         FROM (SELECT DISTINCT hand FROM hand_players WHERE hand >= $1 ORDER BY hand LIMIT $2) AS page ORDER BY hand",
    ),
    (
        "the deck",
        "table",
        "SELECT hand, EXISTS (SELECT FROM tables WHERE id = table_id) \
         FROM (SELECT hand, table_id FROM hands WHERE hand >= $1 ORDER BY hand LIMIT $2) AS page ORDER BY hand",
    ),
];

/// The checks for orphaned records of tables and wallets. Such records can exist because the database owner can disable
/// foreign keys. Each query returns at most `$1` IDs.
const RECORD_ORPHAN_CHECKS: [(&str, &str, &str); 4] = [
    (
        "records of table",
        "table",
        "SELECT DISTINCT table_id::text FROM table_records \
         WHERE NOT EXISTS (SELECT FROM tables WHERE id = table_id) LIMIT $1",
    ),
    (
        "transfers of table",
        "table",
        "SELECT DISTINCT table_id::text FROM wallet_records \
         WHERE table_id IS NOT NULL AND NOT EXISTS (SELECT FROM tables WHERE id = table_id) LIMIT $1",
    ),
    (
        "transfers of",
        "wallet",
        "SELECT DISTINCT player FROM wallet_records AS found \
         WHERE NOT EXISTS (SELECT FROM wallets WHERE wallets.player = found.player) LIMIT $1",
    ),
    ("transfers before record 1 of", "chain", "SELECT DISTINCT player FROM wallet_records WHERE seq < 1 LIMIT $1"),
];

/// Finds at most about `limit` orphans of each kind. The rows of hands before `first_hand` are skipped, and with `None`
/// those of all hands.
pub(crate) async fn find_orphans(
    pool: &Arc<Pool>,
    first_hand: Option<Uuid>,
    limit: u32,
) -> Result<Vec<Orphan>, StoreError> {
    let mut strays = Vec::new();
    for (what, missing, sql) in HAND_ORPHAN_CHECKS {
        let mut next = first_hand;
        let mut found = 0;
        while let Some(first) = next {
            let page = pool.read(|| sqlx::query_as::<_, (Uuid, bool)>(sql).bind(first).bind(ORPHAN_PAGE_SIZE)).await?;
            next = page.last().and_then(|(last, _)| next_id(*last));

            for (hand, _) in page.iter().filter(|(_, belongs)| !belongs) {
                found += 1;
                strays.push(Orphan { what: format!("{what} of hand {hand}"), missing });
            }
            if found >= limit {
                break;
            }
        }
    }

    for (what, missing, sql) in RECORD_ORPHAN_CHECKS {
        let names: Vec<(String,)> = pool.run_slow_read(sqlx::query_as(sql).bind(i64::from(limit))).await?;
        strays.extend(names.into_iter().map(|(name,)| Orphan { what: format!("{what} {name}"), missing }));
    }
    Ok(strays)
}

/// Returns the lowest ID above `id`, if there is one.
pub(crate) fn next_id(id: Uuid) -> Option<Uuid> {
    id.as_u128().checked_add(1).map(Uuid::from_u128)
}

/// A currency, followed by its net deposits, its chips in wallets and its chips at tables.
pub(crate) type TotalRow = (String, String, String, String);

pub(crate) fn totals_query() -> TypedQuery<TotalRow> {
    sqlx::query_as(include_str!("sql/totals.sql"))
}

pub(crate) fn decode_total((_, deposited, in_wallets, at_tables): TotalRow) -> Result<Total, StoreError> {
    let sum = |text: String| text.parse().map_err(|_| StoreError::Corrupt(format!("a sum of chips is {text:?}")));
    Ok(Total { deposited: sum(deposited)?, in_wallets: sum(in_wallets)?, at_tables: sum(at_tables)? })
}

pub(crate) fn table_uuids(tables: &[TableId]) -> Vec<Uuid> {
    tables.iter().map(|table| uuid(table.0)).collect()
}

pub(crate) fn hand_columns_query(table: TableId, (number, hand): (i64, HandId), limit: u32) -> TypedQuery<HandColumns> {
    let query = sqlx::query_as(hand_columns_sql("table_id = $1 AND number >= $3 AND (number > $3 OR hand > $4)"));
    query.bind(uuid(table.0)).bind(i64::from(limit)).bind(number).bind(uuid(hand.0))
}

/// Returns the query for the audited columns of the hands that meet a condition. `$2` is the limit.
pub(crate) fn hand_columns_sql(hands: &'static str) -> AssertSqlSafe<String> {
    AssertSqlSafe(format!(include_str!("sql/hand_columns.sql"), hands = hands))
}
