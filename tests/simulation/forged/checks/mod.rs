//! Tests the audit's checks one at a time. Each case is a short script that plays at a table and tampers with the
//! store. It lists all findings about records and all warnings, so that no other check can stand in for a missing one.

mod baselines;
mod conduct;
mod internal_payments;
mod records;
mod script;
mod seizures;
mod staff;

use razz_dealer::internal::record::{HandRecord, TableRecord, WalletRecord};
use razz_dealer::internal::store::{StoredRecord, StoredTransfer};
use script::{Script, Step};
use support::wallet_of;

use crate::clock::room::{TABLE, player};
use crate::memory::Data;

// Durations are in microseconds.
const SECOND: i64 = 1_000_000;
const HOUR: i64 = 3_600 * SECOND;
/// The largest difference between two times that an audit ignores.
const TOLERANCE: i64 = 5 * SECOND;

/// A script, and the messages of the audit that follows it.
type Case = (&'static [Step], &'static [Expected]);

/// A part of a message.
#[derive(Debug)]
enum Expected {
    Finding(&'static str),
    Warning(&'static str),
}

/// Runs `set_up` and then one case's script, for each case on a new store.
async fn assert_cases(set_up: &[Step], cases: &[Case]) {
    let mut mismatches = Vec::new();
    for (index, (steps, expected)) in cases.iter().enumerate() {
        let mut script = Script::new().await;
        for step in set_up.iter().chain(*steps) {
            script.run_step(*step).await;
        }

        let report = script.audit().await;

        let findings: Vec<String> = report.records.findings.iter().map(ToString::to_string).collect();
        let warnings: Vec<String> = report.warnings.into_iter().map(|warning| warning.text).collect();
        if !messages_match(&findings, &warnings, expected) {
            mismatches.push(format!("case {index}: expected {expected:?}, got {findings:#?} and {warnings:#?}"));
        }
    }

    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

fn messages_match(findings: &[String], warnings: &[String], expected: &[Expected]) -> bool {
    let (mut findings, mut warnings) = (findings.iter(), warnings.iter());
    findings.len() + warnings.len() == expected.len()
        && expected.iter().all(|expected| match expected {
            Expected::Finding(part) => findings.next().is_some_and(|text| text.contains(part)),
            Expected::Warning(part) => warnings.next().is_some_and(|text| text.contains(part)),
        })
}

fn table_rows(data: &mut Data) -> &mut Vec<StoredRecord> {
    &mut data.tables.get_mut(&TABLE).expect("a table").records
}

fn hand_rows(data: &mut Data, number: u64) -> &mut Vec<StoredRecord> {
    &mut data.hands.get_mut(&data.numbers[&(TABLE, number)]).expect("a hand").records
}

/// Returns the transfers of p1.
fn wallet_rows(data: &mut Data) -> &mut Vec<StoredTransfer> {
    &mut data.wallets.get_mut(&wallet_of(&player(1))).expect("a wallet").records
}

fn last<T>(rows: &mut [T]) -> &mut T {
    rows.last_mut().expect("a row")
}

fn edit_table_record(row: &mut StoredRecord, edit: fn(&mut TableRecord)) {
    let mut record = TableRecord::decode(&row.record.bytes).expect("a record");
    edit(&mut record);
    row.record.bytes = record.encode();
}

fn edit_hand_record(row: &mut StoredRecord, edit: impl FnOnce(&mut HandRecord)) {
    let mut record = HandRecord::decode(&row.record.bytes).expect("a record");
    edit(&mut record);
    row.record.bytes = record.encode();
}

fn edit_wallet_record(row: &mut StoredTransfer, edit: fn(&mut WalletRecord)) {
    let mut record = WalletRecord::decode(&row.stored.record.bytes).expect("a record");
    edit(&mut record);
    row.stored.record.bytes = record.encode();
}
