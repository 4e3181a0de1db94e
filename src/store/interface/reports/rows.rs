//! The report queries that both stores share, and the decoding of their rows.

use std::collections::BTreeMap;

use super::{
    Books, CountedBooks, Cursor, Figure, HandRow, OpeningRow, SeatChange, SeatRow, Span, Stamp, Subtotal, Sum, Sums,
    TotalKey, Totals, damaged_row_error, saturating_i64,
};
use crate::engine::{Currency, Micros};
use crate::evidence::{Head, TreeHash};
use crate::ledger::{HandId, Seq, TableId};
use crate::store::interface::error::StoreError;

pub const CURSOR: &str = "SELECT version, generation, size, root, unreadable FROM report_cursor";
pub const SUMS: &str = include_str!("sums.sql");
pub const UNCOLLECTED: &str = "SELECT id, rake FROM tables WHERE currency = $1 AND rake > 0";
/// Selects a page of hands by time. The limit is in a subquery to hide it from the Postgres planner. Without
/// statistics, the planner would expect fewer rows than the limit, and would sort the whole period for each page.
pub const HANDS_BY_TIME: &str = "SELECT n, at, table_id, table_seq, hand, number, facts FROM report_hands \
                                 WHERE currency = $1 AND (at, n) >= ($2, $3) AND at < $4 \
                                 ORDER BY at, n LIMIT (SELECT $5)";
/// Selects hands by log index. `|| ''` stops the planner from using the currency index.
pub const HANDS_BY_INDEX: &str = "SELECT n, at, table_id, table_seq, hand, number, facts FROM report_hands \
                                  WHERE currency || '' = $1 AND n >= $2 AND n < $3";
pub const SEATS: &str = "SELECT n, at, table_id, table_seq, kind, chips FROM report_seats \
                         WHERE currency = $1 AND player = $2 AND n < $3 ORDER BY n DESC LIMIT $4";

/// Returns the query for deck openings. Its parameters are the table, the first position, the end and the limit.
pub const fn openings_sql(has_table: bool) -> &'static str {
    if has_table {
        "SELECT n, table_id, table_seq FROM report_openings \
         WHERE table_id = $1 AND table_seq >= $2 AND table_seq < $3 ORDER BY table_seq DESC LIMIT $4"
    } else {
        "SELECT n, table_id, table_seq FROM report_openings WHERE n >= $2 AND n < $3 ORDER BY n DESC LIMIT $4"
    }
}

const BILLION: i128 = 1_000_000_000;

type CursorColumns = (i64, i64, i64, Vec<u8>, i64);
type HandColumns = (i64, i64, Vec<u8>, i64, Vec<u8>, i64, Vec<u8>);
type SeatColumns = (i64, i64, Vec<u8>, i64, i64, i64);
type TotalColumns = (Option<String>, i64, i64, i64, i64, i64, i64);

pub fn decode_cursor(mut rows: Vec<CursorColumns>) -> Result<Cursor, StoreError> {
    let missing = || StoreError::Corrupt("the row of report_cursor is missing".to_owned());
    let (version, generation, size, root, unreadable) = rows.pop().ok_or_else(missing)?;
    if !rows.is_empty() {
        return Err(StoreError::Corrupt(
            "report_cursor has several rows: delete those with `only_row` <> 1".to_owned(),
        ));
    }

    // Fall back to the empty tree's root, because none is stored for an empty log. If the root is damaged instead, or
    // the size is negative, the cursor matches no log, and the reports are rebuilt.
    let root = root.try_into().map_or(Head::default().root, TreeHash);
    let head = Head { size: size.cast_unsigned(), root };
    Ok(Cursor { version, generation, head, unreadable: unreadable.unsigned_abs() })
}

pub fn decode_sums(rows: Vec<(Option<String>, i64, i64, i64, i64)>) -> Sums {
    let mut sums = Sums::default();
    for (name, start, high, low, hands) in rows {
        let sum = Sum { rake: combine_split_sum(high, low), hands };
        match name {
            None => sums.size = start.unsigned_abs(),
            Some(name) if name.is_empty() => _ = sums.by_time.insert(Micros(start), sum),
            Some(name) => _ = sums.by_name.insert(name, sum),
        }
    }
    sums
}

pub fn decode_hands(rows: Vec<HandColumns>) -> Result<Vec<HandRow>, StoreError> {
    let hand = |(index, at, table, seq, hand, number, facts): HandColumns| {
        let stamp = decode_stamp(index, at, table, seq)?;
        Ok(HandRow { stamp, hand: HandId(decode_id(hand)?), number: number.unsigned_abs(), facts })
    };
    rows.into_iter().map(hand).collect()
}

pub fn decode_seats(rows: Vec<SeatColumns>) -> Result<Vec<SeatRow>, StoreError> {
    rows.into_iter()
        .map(|(index, at, table, seq, kind, chips)| {
            Ok(SeatRow { stamp: decode_stamp(index, at, table, seq)?, change: SeatChange::from_kind(kind)?, chips })
        })
        .collect()
}

/// Decodes rows that have a currency, the name of a figure, and its split sum.
pub fn decode_books(rows: Vec<(String, String, i64, i64)>) -> BTreeMap<String, Books> {
    let mut by_currency = BTreeMap::<String, Books>::new();
    for (currency, name, high, low) in rows {
        let books = by_currency.entry(currency).or_default();
        let figure = match name.as_str() {
            "deposits" => &mut books.deposits,
            "withdrawals" => &mut books.withdrawals,
            "wallets" => &mut books.in_wallets,
            "house" => &mut books.in_house_wallet,
            "pool" => &mut books.in_prize_pool,
            "seats" => &mut books.at_seats,
            _ => &mut books.uncollected_rake,
        };
        *figure = combine_split_sum(high, low);
    }
    by_currency
}

type CountedBooksColumns = (String, String, i64, i64, Option<Vec<u8>>);

/// Decodes the rows of `counted_books.sql`.
pub fn decode_counted_books(rows: Vec<CountedBooksColumns>) -> CountedBooks {
    let (mut counted, mut figures) = (CountedBooks::default(), Vec::new());
    for (currency, name, first, second, leaf) in rows {
        match name.as_str() {
            "cursor" => (counted.version, counted.unreadable) = (first, second.unsigned_abs()),
            "later" => counted.later_leaves = first.unsigned_abs(),
            "leaf" => counted.later_wallet_leaves.extend(leaf),
            _ => figures.push((currency, name, first, second)),
        }
    }
    CountedBooks { books: decode_books(figures), ..counted }
}

pub fn decode_openings(rows: Vec<(i64, Vec<u8>, i64)>) -> Result<Vec<OpeningRow>, StoreError> {
    let opening = |(index, table, seq)| {
        let Stamp { index, table, table_seq, .. } = decode_stamp(index, 0, table, seq)?;
        Ok(OpeningRow { index, table, seq: table_seq })
    };
    rows.into_iter().map(opening).collect()
}

/// Decodes totals. The row without a player has the cursor's size and its number of unreadable entries.
pub fn decode_totals(currency: &Currency, rows: Vec<TotalColumns>) -> Result<Totals, StoreError> {
    let mut totals = Totals::default();
    for (player, span, start, figure, billions, units, entries) in rows {
        let Some(player) = player else {
            (totals.size, totals.unreadable) = (span.unsigned_abs(), start.unsigned_abs());
            continue;
        };
        let span = Span::ALL.into_iter().find(|known| *known as i64 == span);
        let figure = Figure::ALL.into_iter().find(|known| *known as i64 == figure);
        let (span, figure) = span.zip(figure).ok_or_else(damaged_row_error)?;

        let key = TotalKey { currency: currency.clone(), player, span, start: Micros(start), figure };
        totals.rows.push((key, Subtotal { amount: combine_split_sum(billions, units), entries }));
    }
    Ok(totals)
}

/// Splits a batch's amount into the columns `billions` and `units`.
pub fn split_sum(amount: i128) -> [i64; 2] {
    [amount / BILLION, amount % BILLION].map(saturating_i64)
}

/// Recombines a split sum. A sum can exceed 2^63, so the queries divide each amount by 10^9 and sum the quotients and
/// remainders separately.
pub fn combine_split_sum(quotients: i64, remainders: i64) -> i128 {
    i128::from(quotients) * BILLION + i128::from(remainders)
}

fn decode_stamp(index: i64, at: i64, table: Vec<u8>, seq: i64) -> Result<Stamp, StoreError> {
    let index = index.unsigned_abs();
    let table_seq = Seq(seq.unsigned_abs());
    Ok(Stamp { index, at: Micros(at), table: TableId(decode_id(table)?), table_seq })
}

fn decode_id(bytes: Vec<u8>) -> Result<[u8; 16], StoreError> {
    bytes.try_into().map_err(|_| damaged_row_error())
}
