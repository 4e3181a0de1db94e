//! The SQL and the rows with which an audit reads the reports.

use crate::store::interface::audit::reports::{StoredSum, SumId};
use crate::store::interface::reports::{Subtotal, rows};

/// Selects a page of sums. An extra row, marked by a NULL currency, holds the number of log entries that the sums
/// cover, so that both come from the same snapshot. The parameters are those that [`sums_query`] returns, and the
/// limit.
const RAKE: &str = "\
    SELECT NULL, '', size, 0, 0, 0, 0, 0 FROM report_cursor UNION ALL SELECT * FROM ( \
        SELECT currency, name, kind, CAST(CAST(is_day AS integer) AS bigint) AS day, start, \
            CAST(0 AS bigint) AS billions, rake, hands \
        FROM report_rake WHERE (currency, kind, is_day, start, name) > ($1, $3, $4 <> 0, $5, $2) \
        ORDER BY currency, kind, is_day, start, name LIMIT $6 \
    ) AS page";
/// Like `RAKE`, for the totals.
const TOTALS: &str = "\
    SELECT NULL, '', size, 0, 0, 0, 0, 0 FROM report_cursor UNION ALL SELECT * FROM ( \
        SELECT currency, player, span, start, figure, billions, units, entries \
        FROM report_totals WHERE (currency, player, span, start, figure) > ($1, $2, $3, $4, $5) \
        ORDER BY currency, player, span, start, figure LIMIT $6 \
    ) AS page";
pub(in crate::store) const OPENINGS: &str =
    "SELECT n, table_id, table_seq FROM report_openings WHERE n >= $1 ORDER BY n LIMIT $2";
pub(in crate::store) const HANDS: &str = "\
    SELECT currency, n, at, table_id, table_seq, hand, number, facts FROM report_hands \
    WHERE n >= $1 ORDER BY n LIMIT $2";
pub(in crate::store) const SEATS: &str = "\
    SELECT currency, player, n, at, table_id, table_seq, kind, chips FROM report_seats \
    WHERE (currency, player, n) >= ($1, $2, $3) ORDER BY currency, player, n LIMIT $4";

type SumColumns = (Option<String>, String, i64, i64, i64, i64, i64, i64);

/// Returns the query for the sums after a key, and the key's texts and numbers in the order of its parameters.
pub(in crate::store) fn sums_query(after: &SumId) -> (&'static str, [String; 2], [i64; 3]) {
    match after.clone() {
        SumId::Rake { currency, kind, is_day, start, name } => (RAKE, [currency, name], [kind, is_day, start]),
        SumId::Total { currency, player, span, start, figure } => (TOTALS, [currency, player], [span, start, figure]),
    }
}

pub(in crate::store) fn decode_sums(after: &SumId, page: Vec<SumColumns>) -> (u64, Vec<StoredSum>) {
    let mut size = 0;
    let mut sums = Vec::new();
    for (currency, name, first, second, third, billions, units, entries) in page {
        let Some(currency) = currency else {
            size = first.unsigned_abs();
            continue;
        };
        let id = match after {
            SumId::Rake { .. } => SumId::Rake { currency, kind: first, is_day: second, start: third, name },
            SumId::Total { .. } => SumId::Total { currency, player: name, span: first, start: second, figure: third },
        };
        sums.push(StoredSum { id, subtotal: Subtotal { amount: rows::combine_split_sum(billions, units), entries } });
    }
    // Sort again, because `UNION ALL` need not preserve the subquery's order.
    sums.sort_by(|one, other| one.id.cmp(&other.id));
    (size, sums)
}
