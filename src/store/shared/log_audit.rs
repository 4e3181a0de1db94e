//! The SQL and the rows with which an audit reads the log and the copied columns.

use sqlx::types::Uuid;
use sqlx::{ColumnIndex, Decode, FromRow, Row, Type};

use crate::store::interface::audit::log::{HandColumns, KnownLeaf, TableColumns};

/// The query for [`LogAudit::hands_from_end_number`]. The limit is in the subquery, because Postgres would otherwise
/// read all later results for each page.
pub(in crate::store) const ENDS_FROM: &str = "SELECT DISTINCT ended, hand FROM ( \
                                        SELECT ended, hand FROM hand_players WHERE ended >= $1 ORDER BY ended LIMIT $2 \
                                    ) AS page ORDER BY ended, hand";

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
