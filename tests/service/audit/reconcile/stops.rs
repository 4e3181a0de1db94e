//! Tests the warning about hands that were dealt while play was stopped.

use razz_dealer::internal::audit::Scope;
use support::forged_db::{Operation, Step};

use super::owner::{DbOwner, FIXED_START, history, step};

/// The times of the deals, in seconds.
const DEALS: [u8; 3] = [20, 40, 60];

/// The kind of each staff record, and its time in seconds.
type StaffRecords = &'static [(&'static str, i64)];

/// Staff records, and a part of each warning. A deal must lie more than 10 seconds inside a stop.
const CASES: [(StaffRecords, &[&str]); 7] = [
    (&[("stop", 11), ("reopen", 49)], &[]),
    (&[("reopen", 0), ("stop", 70)], &[]),
    (&[("stop", 9), ("reopen", 31)], &["it was dealt at 2026-01-15T08:00:20"]),
    (&[("stop", 0)], &["the first of 3 such hands, and the last was dealt at 2026-01-15T08:01:00"]),
    (&[("stop", 0), ("stop", 19), ("reopen", 55), ("reopen", 90)], &["the first of 2 such hands"]),
    (&[("stop", 0), ("reopen", 35), ("stop", 45)], &["staff record 1 began", "staff record 3 began"]),
    (&[("stop", -90), ("reopen", -30)], &[]),
];

#[tokio::test]
async fn hands_well_inside_a_stop_give_a_warning() {
    let mut owner = DbOwner::sqlite().await;
    owner.start = FIXED_START;
    let mut steps = history()[..step::FIRST_HAND].to_vec();
    steps.extend(DEALS.map(|second| Step {
        id: u16::from(second) * 1_000,
        operation: Operation::Hand { table: 1, seed: second, calls: 1 },
    }));
    owner.write_and_sign(&owner.books(&steps)).await;

    for (records, expected) in CASES {
        replace_staff_records(&mut owner, records).await;
        let report = owner.audit(&Scope::default()).await;

        let warnings: Vec<_> =
            report.warnings.iter().map(|warning| &warning.text).filter(|text| text.contains("stop of play")).collect();
        assert_eq!(report.records.findings, [], "{records:?}");
        assert_eq!(warnings.len(), expected.len(), "{records:?}: {warnings:?}");
        assert!(warnings.iter().zip(expected).all(|(text, part)| text.contains(part)), "{records:?}: {warnings:?}");
    }
}

async fn replace_staff_records(owner: &mut DbOwner, records: StaffRecords) {
    owner.run("DELETE FROM staff_records").await;
    for (number, (kind, seconds)) in (1..).zip(records) {
        let at = owner.start.0 + seconds * 1_000_000;
        let insert = format!(
            "INSERT INTO staff_records (number, stored_at, kind, subject, reason, caller, request_id, request_hash) \
             VALUES ({number}, {at}, '{kind}', '', 'why', 'desk', 'id {number}', zeroblob(32))"
        );
        owner.run(&insert).await;
    }
}
