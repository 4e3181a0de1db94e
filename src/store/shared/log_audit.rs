//! The SQL and the rows with which an audit reads the log and the copied columns.

use sqlx::types::Uuid;
use sqlx::{ColumnIndex, Decode, FromRow, Row, Type};

use crate::ledger::TableId;
use crate::store::interface::StoreError;
use crate::store::interface::audit::log::{HandColumns, KnownLeaf, TableColumns};

/// The query for [`LogAudit::hands_from_end_number`]. The limit is in the subquery, because Postgres would otherwise
/// read all later results for each page.
pub(in crate::store) const ENDS_FROM: &str = "SELECT DISTINCT ended, hand FROM ( \
                                        SELECT ended, hand FROM hand_players WHERE ended >= $1 ORDER BY ended LIMIT $2 \
                                    ) AS page ORDER BY ended, hand";

pub(in crate::store) const COUNT_STREAMS: &str =
    "SELECT CAST(count(*) + coalesce(sum(hands), 0) + (SELECT count(*) FROM wallets) AS bigint) FROM tables";

pub(in crate::store) fn decode_count(rows: &[(i64,)]) -> u64 {
    rows.first().map_or(0, |(count,)| count.unsigned_abs())
}

/// A row with the column `table_id`, and with the columns of a `T`.
pub(in crate::store) struct TableRow<T>(Uuid, T);

impl<'r, R: Row, T: FromRow<'r, R>> FromRow<'r, R> for TableRow<T>
where
    &'static str: ColumnIndex<R>,
    Uuid: Decode<'r, R::Database> + Type<R::Database>,
{
    fn from_row(row: &'r R) -> sqlx::Result<TableRow<T>> {
        Ok(TableRow(row.try_get("table_id")?, T::from_row(row)?))
    }
}

pub(in crate::store) fn split_off_tables<T>(rows: Vec<TableRow<T>>) -> Vec<(TableId, T)> {
    rows.into_iter().map(|TableRow(table, row)| (TableId(table.into_bytes()), row)).collect()
}

/// Decodes rows that have the position of a range, and a leaf with its index. A negative index is an error, because
/// skipping the row would hide that the rows had reached their limit.
pub(in crate::store) fn decode_leaves_of_ranges(
    rows: Vec<(i64, i64, Vec<u8>)>,
) -> Result<Vec<(usize, KnownLeaf)>, StoreError> {
    let decode = |(position, index, bytes): (i64, i64, Vec<u8>)| {
        Some((position.try_into().ok()?, KnownLeaf { index: Some(index.try_into().ok()?), bytes }))
    };
    let leaves: Option<_> = rows.into_iter().map(decode).collect();
    leaves.ok_or_else(|| StoreError::Corrupt("a leaf has a negative index".to_owned()))
}

pub(in crate::store) fn decode_known_leaves(rows: Vec<(Option<i64>, Vec<u8>)>) -> Vec<KnownLeaf> {
    // Skip rows with a negative index. No checkpoint can cover them, so they are not part of the log.
    rows.into_iter()
        .filter_map(|(index, bytes)| Some(KnownLeaf { index: index.map(u64::try_from).transpose().ok()?, bytes }))
        .collect()
}

/// Implements `FromRow` for both databases, reading each field from the column of the same name.
macro_rules! from_row {
    ($name:ident: $($field:ident)+) => {
        impl<'r, R: Row> FromRow<'r, R> for $name
        where
            &'static str: ColumnIndex<R>,
            bool: Decode<'r, R::Database> + Type<R::Database>,
            i64: Decode<'r, R::Database> + Type<R::Database>,
            String: Decode<'r, R::Database> + Type<R::Database>,
            Uuid: Decode<'r, R::Database> + Type<R::Database>,
        {
            fn from_row(row: &'r R) -> sqlx::Result<$name> {
                Ok($name { $($field: row.try_get(stringify!($field))?,)+ })
            }
        }
    };
}

from_row! {
    TableColumns: seq currency small_bet seat_count closed deal_after leaving frees_seats lacks_hand created_at
    first_stored_at first_seq bank_seq transfer_seq guests
}
from_row! { HandColumns: hand number wake_after min_ended max_ended last_end }
