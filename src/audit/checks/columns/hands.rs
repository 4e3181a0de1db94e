//! Checks the database columns by which hands are looked up for listings, for exports and for the dealer's timers.
//!
//! The `ended` column numbers hands in the order in which they end. No record contains that number, so this module
//! checks only the properties that let an export list each hand once. Each hand must have exactly one number, which
//! must already have been assigned. The numbers must increase within a table, and no two hands may share one. With a
//! state file, they must also stay as an earlier audit saw them.

use std::collections::BTreeMap;

use super::table::clamp_millis_to_i32;
use crate::audit::checks::pins::PinnedColumn;
use crate::audit::context::{Findings, Inputs, PAGE};
use crate::audit::data::{Finding, FindingLocation, Pins};
use crate::ledger::{HandId, TableId};
use crate::replay::PlayedHand;
use crate::store::{HandColumns, StoreError, idle_check_delay_ms};

/// The number of result rows read per page.
const RESULTS_PER_PAGE: u32 = 10 * PAGE;

/// The expected `wake_after` of each hand at a table, computed from the records.
#[derive(Default)]
pub struct ExpectedWakeTimes {
    /// The expected values, keyed by the hand number at which the value changes. The value is `None` for hands that
    /// cannot be replayed.
    changes: BTreeMap<u64, Option<u32>>,
    /// The number of the last hand that was replayed.
    last: u64,
}

impl ExpectedWakeTimes {
    pub fn add_hand(&mut self, number: u64, played: Option<&PlayedHand>) {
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

/// Checks the columns of a table's hands, including hands that the replay did not reach. An incremental audit skips
/// the hands before `baseline_hand`. It reads that hand again, because all later hands must have a higher `ended`.
/// `logged_hand` is the hand at which the next audit will resume. `prefetched` has the columns of all hands, if known.
///
/// Returns the lowest new `ended`, from which an incremental audit checks that end numbers are unique.
pub async fn check_hand_columns(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    pins: &mut Pins,
    table: TableId,
    [baseline_hand, logged_hand]: [u64; 2],
    wake_times: &ExpectedWakeTimes,
    mut prefetched: Option<Vec<HandColumns>>,
) -> Result<Option<i64>, StoreError> {
    let reads = inputs.store.parts().log_audit;

    let mut end_numbers = PinnedColumn::end_numbers(inputs, table, baseline_hand);
    let baseline_hand = i64::try_from(baseline_hand).unwrap_or(i64::MAX);
    let mut previous_hand = cursor_just_before(baseline_hand);
    let mut previous_end = 0;
    let mut first_end = None;

    loop {
        let page = match prefetched.take() {
            Some(all) => Ok(all),
            None => reads.hand_columns(table, previous_hand, PAGE).await,
        };
        let page = findings.report_if_corrupt(&FindingLocation::table(table), page)?.unwrap_or_default();

        // The baseline's own hand is read again, but is not new.
        let new_ends = page.iter().filter(|hand| hand.number > baseline_hand).filter_map(|hand| hand.min_ended);
        first_end = new_ends.chain(first_end).min();

        for columns in &page {
            let id = HandId(columns.hand.into_bytes());
            let number = u64::try_from(columns.number).unwrap_or(0);
            let at = FindingLocation::hand(table, number, id);

            let (previous_number, _) = previous_hand;
            if let Err(what) = check_hand_number(columns.number, previous_number)
                .and_then(|()| check_end_number(columns, previous_end))
            {
                findings.add(Finding::Record { at: at.clone(), what });
            }
            if let Some((found, expected)) = columns.wake_after.zip(wake_times.wake_delay_ms(number)) {
                findings.compare_stored_value(
                    &at,
                    "its `wake_after`",
                    &clamp_millis_to_i32(found),
                    &clamp_millis_to_i32(expected),
                );
            }

            if let Some(ended) = columns.min_ended.filter(|_| columns.number > baseline_hand) {
                end_numbers.check_value(findings, number, ended, number <= logged_hand);
            }

            previous_hand = (columns.number, id);
            previous_end = columns.min_ended.unwrap_or(previous_end);
        }

        if page.len() < PAGE as usize {
            pins.end_numbers.extend(end_numbers.finish().map(|segments| (table, segments)));
            return Ok(first_end);
        }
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
