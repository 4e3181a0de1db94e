//! Checks the database columns by which the lobby lists tables, and by which dealers find tables with pending work.

use crate::audit::checks::chips::compare_currency;
use crate::audit::checks::times::TimeCheck;
use crate::audit::context::{BEFORE_FIRST_RECORD, Findings, Inputs, format_list};
use crate::audit::data::{Finding, FindingLocation};
use crate::engine::{Currency, TableState};
use crate::ledger::TableId;
use crate::record::{Micros, Seq};
use crate::store::{StoreError, TableColumns, encode_guests};

/// Reads the columns of a table's row, or returns `None` if the row is missing or cannot be read.
pub async fn read_columns(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    table: TableId,
) -> Result<Option<TableColumns>, StoreError> {
    let rows = inputs.store.parts().log_audit.table_columns(&[table]).await;
    let mut rows = findings.report_if_corrupt(&FindingLocation::table(table), rows)?.unwrap_or_default();
    Ok(rows.pop().map(|(_, columns)| columns))
}

/// Compares the columns of a table's row with the table's currency, and with its state after record `seq`.
pub fn compare_columns(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    times: &mut TimeCheck,
    (table, columns): (TableId, &TableColumns),
    currency: &Currency,
    seq: Seq,
    state: &TableState,
) {
    let at = FindingLocation::table(table);
    compare_currency(findings, &at, "the currency in its row", &columns.currency, currency);
    // Compare only if the columns still describe record `seq`. A newer record may have overwritten them.
    if u64::try_from(columns.seq) == Ok(seq.0) {
        compare_with_state(findings, &at, columns, state);
    }

    if let Some(stored_at) = columns.first_stored_at {
        // Allow for a delay: SQLite stores the row after the first record, and a dealer can freeze between the two
        // writes.
        times.compare_time(inputs, findings, &at, Micros(stored_at), Micros(columns.created_at));
    }
    if let Some(bank_seq) = columns.bank_seq {
        findings.compare_stored_value(&at, "`bank_seq` in its row", &bank_seq, &columns.transfer_seq.unwrap_or(0));
    }

    if let Some(first) = columns.first_seq.filter(|first| *first < 1) {
        let what = format!("there is a record {first}, {BEFORE_FIRST_RECORD}");
        findings.add(Finding::Record { at: at.clone(), what });
    }
    if columns.lacks_hand {
        let what = "`hand_open` or `wake_after` is set in its row, but it has no hand".to_owned();
        findings.add(Finding::Record { at, what });
    }
}

fn compare_with_state(findings: &mut Findings, at: &FindingLocation, columns: &TableColumns, state: &TableState) {
    let settings = &state.settings;
    findings.compare_stored_value(
        at,
        "`small_bet` in its row",
        &columns.small_bet,
        &settings.hand.stakes.small_bet().units(),
    );
    findings.compare_stored_value(at, "`seat_count` in its row", &columns.seat_count, &settings.seat_count.into());
    findings.compare_stored_value(at, "`closed` in its row", &columns.closed, &state.closed);
    findings.compare_stored_value(at, "`leaving` in its row", &columns.leaving, &state.has_leavers());
    findings.compare_stored_value(at, "`frees_seats` in its row", &columns.frees_seats, &state.frees_seats());

    let quoted = |guests: Option<String>| format_list(guests.map(|guests| format!("{guests:?}")));
    let [found, expected] = [columns.guests.clone(), settings.guests.as_deref().map(encode_guests)].map(quoted);
    findings.compare_stored_value(at, "`guests` in its row", &found, &expected);

    // Postgres sets `deal_after` only with the second record. Until then, the table has no players.
    if columns.seq > 1 || columns.deal_after.is_some() {
        let (found, expected) =
            (columns.deal_after.map(clamp_millis_to_i32), settings.deal_after_ms.map(clamp_millis_to_i32));
        findings.compare_stored_value(at, "`deal_after` in its row", &format_list(found), &format_list(expected));
    }
}

/// Caps a number of milliseconds at the largest value that the Postgres column can hold.
pub fn clamp_millis_to_i32(millis: impl Into<i64>) -> i64 {
    millis.into().min(i32::MAX.into())
}
