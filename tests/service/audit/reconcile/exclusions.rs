//! Tests that neither a moved staff record nor an excusable buy-in hides play during a suspension. `staff::audit` tests
//! the other checks of suspensions.

use support::command::{RunOutput, run};
use support::forged_db::{Operation, Step};

use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, FIXED_START, history, step};

const HOUR: i64 = 3_600;
const DAY: i64 = 24 * HOUR;

/// Audits a buy-in of ann and three hands. `times` are those of unrelated staff records, and lastly of her suspension,
/// in seconds from the buy-in. The suspension ends two hours after the buy-in.
async fn audit_with_staff_records(times: &[i64]) -> RunOutput {
    let mut owner = DbOwner::sqlite().await;
    owner.start = FIXED_START;
    let mut steps = history()[..step::FIRST_HAND].to_vec();
    for seed in 1..=3 {
        steps.push(Step { id: u16::from(seed) * 20_000, operation: Operation::Hand { table: 1, seed, calls: 1 } });
    }
    owner.write_and_sign(&owner.books(&steps)).await;

    let kinds = std::iter::repeat_n("revoke", times.len() - 1).chain(["suspend", "reinstate"]);
    for (number, (kind, seconds)) in (1..).zip(kinds.zip([times, &[2 * HOUR]].concat())) {
        let at = owner.start.0 + seconds * 1_000_000;
        let insert = format!(
            "INSERT INTO staff_records (number, stored_at, kind, subject, reason, caller, request_id, request_hash) \
             VALUES ({number}, {at}, '{kind}', 'ann', 'why', 'desk', 'id {number}', zeroblob(32))"
        );
        owner.run(&insert).await;
    }

    run(&["reconcile", "--database", &owner.url()])
}

#[tokio::test]
async fn moved_staff_record_adds_only_its_step_to_the_margin() {
    // Each case has the times of the staff records, and the exit code. The last two lie on either side of the margin.
    // That margin is an hour, plus the 36 seconds by which the records step back.
    for (times, code) in [
        (&[36 - 20 * DAY, -20 * DAY][..], 1),
        (&[0, -10 * DAY, -20 * DAY], 1),
        (&[-HOUR - 1, -HOUR - 37], 1),
        (&[-HOUR + 1, -HOUR - 35], 0),
    ] {
        assert_exit(&audit_with_staff_records(times).await, code, &["ann bought in at"]);
    }
}

#[tokio::test]
async fn hands_after_a_buy_in_are_reported_too() {
    let words = [
        "ann bought in at",
        "ann was dealt in at 2026-01-15T08:00:20",
        "the first of 3 such hands, and the last was dealt at 2026-01-15T08:01:00",
    ];

    for (suspended_at, code) in [(-60, 0), (-DAY, 1)] {
        assert_exit(&audit_with_staff_records(&[suspended_at]).await, code, &words);
    }
}
