//! Reads hands with their records and results, for an audit.

use sqlx::AssertSqlSafe;

use crate::engine::{Chips, PlayerId, Seat};
use crate::ledger::{HandId, PlayerResult, TableId};
use crate::record::{ChainedRecord, Hash, Micros, Seq};
use crate::store::interface::{AuditedHand, StoreError, StoredRecord};

/// The columns of `audited_hands.sql`.
pub(super) type HandRow = (TableId, HandId, u64, Vec<u8>, String);

/// Returns the query for the hands that meet a condition. `?2` is the limit.
pub(super) fn hands_sql(hands: &str) -> AssertSqlSafe<String> {
    AssertSqlSafe(format!(include_str!("audited_hands.sql"), hands = hands))
}

pub(super) fn decode_hand(
    (table, id, number, records, results): HandRow,
) -> Result<(TableId, AuditedHand), StoreError> {
    let damaged = |what| StoreError::Corrupt(format!("hand {number} has {what} with an invalid column"));
    let mut records = decode_records(&records).ok_or_else(|| damaged("a record"))?;
    let mut results = decode_results(&results).ok_or_else(|| damaged("a result"))?;

    // An aggregate function may see its rows in any order.
    records.sort_unstable_by_key(|stored| stored.record.seq);
    results.sort_unstable_by_key(|result| result.seat);
    Ok((table, AuditedHand { id, number, records, results }))
}

/// Decodes concatenated records. Each has four numbers that end with a space, and then its hash and its bytes.
fn decode_records(mut rest: &[u8]) -> Option<Vec<StoredRecord>> {
    let mut records = Vec::new();
    while !rest.is_empty() {
        let (seq, stored_at) = (Seq(take_number(&mut rest)?), Micros(take_number(&mut rest)?));
        let [hash_length, length]: [usize; 2] = [take_number(&mut rest)?, take_number(&mut rest)?];
        let hash = Hash(rest.split_off(..hash_length)?.try_into().ok()?);
        let record = ChainedRecord { seq, hash, bytes: rest.split_off(..length)?.to_vec() };
        records.push(StoredRecord { record, stored_at, request: None });
    }
    Some(records)
}

fn take_number<T: std::str::FromStr>(rest: &mut &[u8]) -> Option<T> {
    let length = rest.iter().position(|byte| *byte == b' ')?;
    let with_space = rest.split_off(..=length)?;
    str::from_utf8(&with_space[..length]).ok()?.parse().ok()
}

fn decode_results(json: &str) -> Option<Vec<PlayerResult>> {
    let rows: Vec<(u8, String, i64, i64, i64)> = serde_json::from_str(json).ok()?;
    let decode = |(seat, player, put_in, won, rake): (u8, String, i64, i64, i64)| {
        let (seat, player) = (Seat::new(seat)?, PlayerId::new(&player)?);
        Some(PlayerResult { player, seat, put_in: Chips::new(put_in)?, won: Chips::new(won)?, rake: Chips::new(rake)? })
    };
    rows.into_iter().map(decode).collect()
}
