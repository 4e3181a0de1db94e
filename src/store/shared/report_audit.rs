//! The SQL and the rows with which an audit reads the reports.

use crate::store::interface::audit::reports::{StoredSum, SumId};
use crate::store::interface::reports::Sum;

/// Selects a page of sums. An extra row, marked by a NULL currency, holds the number of log entries that the sums
/// cover, so that both come from the same snapshot.
pub(in crate::store) const SUMS: &str = "\
    SELECT NULL, size, 0, 0, '', 0, 0 FROM report_cursor UNION ALL SELECT * FROM ( \
        SELECT currency, kind, CAST(CAST(is_day AS integer) AS bigint) AS day, start, name, rake, hands \
        FROM report_rake WHERE (currency, kind, is_day, start, name) > ($1, $2, $3, $4, $5) \
        ORDER BY currency, kind, is_day, start, name LIMIT $6 \
    ) AS page";
pub(in crate::store) const HANDS: &str = "\
    SELECT currency, n, at, table_id, table_seq, hand, number, facts FROM report_hands \
    WHERE n >= $1 ORDER BY n LIMIT $2";
pub(in crate::store) const SEATS: &str = "\
    SELECT currency, player, n, at, table_id, table_seq, kind, chips FROM report_seats \
    WHERE (currency, player, n) >= ($1, $2, $3) ORDER BY currency, player, n LIMIT $4";

type SumColumns = (Option<String>, i64, i64, i64, String, i64, i64);

pub(in crate::store) fn decode_sums(rows: Vec<SumColumns>) -> (u64, Vec<StoredSum>) {
    let mut size = 0;
    let mut sums = Vec::new();
    for (currency, kind, is_day, start, name, rake, hands) in rows {
        let sum = Sum { rake: rake.into(), hands };
        match currency {
            Some(currency) => sums.push(StoredSum { id: SumId { currency, kind, is_day, start, name }, sum }),
            None => size = kind.unsigned_abs(),
        }
    }
    // Sort again, because `UNION ALL` need not preserve the subquery's order.
    sums.sort_by(|one, other| one.id.cmp(&other.id));
    (size, sums)
}
