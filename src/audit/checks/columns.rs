//! Checks the database columns that copy facts from the records.

use std::collections::BTreeMap;

use crate::audit::checks::chips::compare_currency;
use crate::audit::checks::pins::PinnedColumn;
use crate::audit::checks::times::TimeCheck;
use crate::audit::context::{BEFORE_FIRST_RECORD, Findings, Inputs, PAGE, format_list};
use crate::audit::data::{Finding, FindingLocation, Pins};
use crate::engine::{Currency, TableState};
use crate::ledger::{HandId, TableId};
use crate::record::{Micros, Seq};
use crate::replay::PlayedHand;
use crate::store::{HandColumns, StoreError, TableColumns, encode_guests, idle_check_delay_ms};

// Checks the database columns by which hands are looked up for listings, for exports and for the dealer's timers.
//
// The `ended` column numbers hands in the order in which they end. No record contains that number, so this module
// checks only the properties that let an export list each hand once. Each hand must have exactly one number, which
// must already have been assigned. The numbers must increase within a table, and no two hands may share one. With a
// state file, they must also stay as an earlier audit saw them.

/// The number of result rows read per page.
const RESULTS_PER_PAGE: u32 = 10 * PAGE;

/// The expected `wake_after` of each hand at a table, computed from the records.
#[derive(Default)]
struct ExpectedWakeTimes {
    /// The expected values, keyed by the hand number at which the value changes. The value is `None` for hands that
    /// cannot be replayed.
    changes: BTreeMap<u64, Option<u32>>,
    /// The number of the last hand that was replayed.
    last: u64,
}

impl ExpectedWakeTimes {
    fn add_hand(&mut self, number: u64, played: Option<&PlayedHand>) {
        let wake_after = played.map(|played| idle_check_delay_ms(played.hand.opening()));
        if self.wake_delay_ms(self.last) != wake_after {
            self.changes.insert(number, wake_after);
        }
        self.last = number;
    }

    fn wake_delay_ms(&self, number: u64) -> Option<u32> {
        self.changes.range(..=number).next_back()?.1.filter(|_| number <= self.last)
    }
}

/// Checks the columns of a table's hands in the order of their numbers, including hands that the replay does not reach.
pub struct HandColumnsCheck {
    table: TableId,
    /// An incremental audit skips the hands before this one. It reads this hand again, because all later hands must
    /// have a higher `ended`.
    baseline_hand: i64,
    wake_times: ExpectedWakeTimes,
    end_numbers: PinnedColumn,
    /// The number and the ID of the last hand that was checked. `None` after an unreadable row, which ends the check.
    previous_hand: Option<(i64, HandId)>,
    previous_end: i64,
    first_end: Option<i64>,
    /// The findings, which are listed after all others of the table.
    deferred: Findings,
}

impl HandColumnsCheck {
    pub fn new(inputs: &Inputs<'_>, table: TableId, baseline_hand: u64) -> HandColumnsCheck {
        let end_numbers = PinnedColumn::end_numbers(inputs, table, baseline_hand);
        let baseline_hand = i64::try_from(baseline_hand).unwrap_or(i64::MAX);
        HandColumnsCheck {
            table,
            baseline_hand,
            wake_times: ExpectedWakeTimes::default(),
            end_numbers,
            previous_hand: Some(cursor_just_before(baseline_hand)),
            previous_end: 0,
            first_end: None,
            deferred: Findings::default(),
        }
    }

    /// Notes the next hand of the replay. `played` is `None` if it cannot be replayed.
    pub fn add_hand(&mut self, number: u64, played: Option<&PlayedHand>) {
        self.wake_times.add_hand(number, played);
    }

    /// Checks the columns that came with the latest hand of the replay, and first reads those of any hands before it.
    /// No other hand may have its number, or a lower one than 1. `logged_hand` is the hand at which the next audit will
    /// resume, so far.
    pub async fn check_known(
        &mut self,
        inputs: &Inputs<'_>,
        columns: &HandColumns,
        logged_hand: u64,
    ) -> Result<(), StoreError> {
        let Some((previous, _)) = self.previous_hand else { return Ok(()) };
        let gap = columns.number.saturating_sub(previous.max(0));
        if gap > 1 {
            // The read ends with this hand.
            let limit = u32::try_from(gap).unwrap_or(PAGE).min(PAGE);
            self.check_until(inputs, columns.number, limit, logged_hand, None).await?;
        }
        self.check_row(columns, logged_hand);
        Ok(())
    }

    /// Checks the remaining hands. `prefetched` has the columns of all hands, if they are known.
    ///
    /// Returns the lowest new `ended`, from which an incremental audit checks that end numbers are unique.
    pub async fn finish(
        mut self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        pins: &mut Pins,
        logged_hand: u64,
        prefetched: Option<Vec<HandColumns>>,
    ) -> Result<Option<i64>, StoreError> {
        let result = self.check_until(inputs, i64::MAX, PAGE, logged_hand, prefetched).await;
        findings.add_deferred(&mut self.deferred);
        result?;
        pins.end_numbers.extend(self.end_numbers.finish().map(|segments| (self.table, segments)));
        Ok(self.first_end)
    }

    /// Checks the hands before the number `end`, or all hands if that is the highest possible number.
    async fn check_until(
        &mut self,
        inputs: &Inputs<'_>,
        end: i64,
        limit: u32,
        logged_hand: u64,
        mut prefetched: Option<Vec<HandColumns>>,
    ) -> Result<(), StoreError> {
        while let Some(after) = self.previous_hand {
            let page = match prefetched.take() {
                Some(all) => Ok(all),
                None => inputs.store.parts().log_audit.hand_columns(self.table, after, limit).await,
            };
            let Some(mut page) = self.deferred.report_if_corrupt(&FindingLocation::table(self.table), page)? else {
                self.previous_hand = None;
                break;
            };

            page.retain(|columns| columns.number < end || end == i64::MAX);
            for columns in &page {
                self.check_row(columns, logged_hand);
            }
            if page.len() < limit as usize {
                break;
            }
        }
        Ok(())
    }

    fn check_row(&mut self, columns: &HandColumns, logged_hand: u64) {
        let Some((previous_number, _)) = self.previous_hand else { return };
        let id = HandId(columns.hand.into_bytes());
        let number = u64::try_from(columns.number).unwrap_or(0);
        let at = FindingLocation::hand(self.table, number, id);

        if let Err(what) = check_hand_number(columns.number, previous_number)
            .and_then(|()| check_end_number(columns, self.previous_end))
        {
            self.deferred.add(Finding::Record { at: at.clone(), what });
        }
        if let Some((found, expected)) = columns.wake_after.zip(self.wake_times.wake_delay_ms(number)) {
            let (found, expected) = (clamp_millis_to_i32(found), clamp_millis_to_i32(expected));
            self.deferred.compare_stored_value(&at, "its `wake_after`", &found, &expected);
        }

        // The baseline's own hand is read again, but is not new.
        if let Some(ended) = columns.min_ended.filter(|_| columns.number > self.baseline_hand) {
            self.first_end = self.first_end.into_iter().chain([ended]).min();
            self.end_numbers.check_value(&mut self.deferred, number, ended, number <= logged_hand);
        }

        self.previous_hand = Some((columns.number, id));
        self.previous_end = columns.min_ended.unwrap_or(self.previous_end);
    }
}

/// Reports hands that share an `ended` number. An export that stops after one such hand would miss the other.
pub async fn check_unique_end_numbers(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    first_new_end: Option<i64>,
) -> Result<(), StoreError> {
    let reads = inputs.store.parts().log_audit;

    let mut next = if inputs.starting_baselines().is_some() { first_new_end } else { Some(1) };
    while let Some(first) = next {
        let page = reads.hands_from_end_number(first, RESULTS_PER_PAGE).await;
        let page = findings.report_if_corrupt(&FindingLocation::default(), page)?.unwrap_or_default();
        for same in page.chunk_by(|one, other| one.0 == other.0) {
            if let [(ended, one), (_, other), ..] = same {
                let what = format!("`ended` is {ended} for both hand {one} and hand {other}");
                findings.add(Finding::Record { at: FindingLocation::default(), what });
            }
        }

        // Start the next page at the last number again, because a page may end between two hands that share it.
        next = page.last().zip(first.checked_add(1)).map(|((last, _), least)| least.max(*last));
    }
    Ok(())
}

/// Returns the hand number and ID after which to start reading, so that `baseline_hand` is the first hand read. Without
/// a baseline, returns the lowest possible number, so that invalid numbers are found too.
fn cursor_just_before(baseline_hand: i64) -> (i64, HandId) {
    if baseline_hand > 0 { (baseline_hand - 1, HandId([u8::MAX; 16])) } else { (i64::MIN, HandId::default()) }
}

fn check_hand_number(number: i64, before: i64) -> Result<(), String> {
    if number < 1 {
        Err(format!("it has number {number}, but hands count from 1"))
    } else if number == before {
        Err("another hand has the same number".to_owned())
    } else {
        Ok(())
    }
}

fn check_end_number(columns: &HandColumns, before: i64) -> Result<(), String> {
    let Some((ended, highest)) = columns.min_ended.zip(columns.max_ended) else { return Ok(()) };
    let objection = match columns.last_end {
        _ if highest != ended => format!("also {highest}"),
        _ if ended < 1 => "exports begin at 1".to_owned(),
        Some(last) if ended > last => format!("`hand_ends` is at {last}: after a move, run `migrate`"),
        _ if ended <= before => format!("the hand before has {before}"),
        _ => return Ok(()),
    };
    Err(format!("`ended` in its results is {ended}, but {objection}"))
}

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
fn clamp_millis_to_i32(millis: impl Into<i64>) -> i64 {
    millis.into().min(i32::MAX.into())
}
