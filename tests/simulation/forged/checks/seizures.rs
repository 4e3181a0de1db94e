//! Tests that an audit accepts a seizure only if its withdrawal and its staff record match.

use razz_dealer::internal::record::WalletRecord;
use razz_dealer::internal::store::staff::StaffKind::{self, Freeze, Reinstate};
use razz_dealer::internal::store::staff::StaffRequest;

use super::Expected::{self, Finding};
use super::script::Step::{
    self, Audit, Clock, Damage, Deal, Deposit, DuringAudit, Forge, ForgeWallet, Leave, OnlyTable, OpenTournament,
    Seize, Staff, Steps, Void, Withdraw,
};
use super::script::THREE_HANDS;
use super::{Case, HOUR, assert_cases, last, wallet_rows};
use crate::memory::Data;

/// After two hours, no clock explains a withdrawal.
const FROZEN: Step = Steps(&[Leave, Staff(Freeze), Clock(2 * HOUR)]);

const BLOCKED: Expected = Finding("p1 withdrew chips at");
const NO_WITHDRAWAL: Expected = Finding("but no withdrawal matches it");
const NO_STAFF_RECORD: Expected = Finding("it is a seizure, but no staff record in an open case matches it");
const NOT_OPEN: Expected = Finding("which was not open");

fn last_request(data: &mut Data) -> &mut StaffRequest {
    &mut last(&mut data.staff.records).request
}

/// Gives the last transfer the request of the one before it.
fn repeat_previous_request(data: &mut Data) {
    let [.., previous, latest] = &mut wallet_rows(data)[..] else { panic!("two transfers") };
    let mut record = WalletRecord::decode(&latest.stored.record.bytes).expect("a record");
    record.origin = WalletRecord::decode(&previous.stored.record.bytes).expect("a record").origin;
    latest.stored.record.bytes = record.encode();
}

#[tokio::test]
async fn genuine_seizures_pass_full_and_incremental_audits() {
    // The audit reads from number 1, so it misses this staff record at first, as if it were committed later.
    const STORED_DURING_AUDIT: Step = Steps(&[
        Damage(|data| last(&mut data.staff.records).number = 0),
        DuringAudit(|data| last(&mut data.staff.records).number = 2),
    ]);
    const CASES: &[Case] = &[
        (&[FROZEN, Seize(1), Seize(1), Staff(Reinstate)], &[]),
        (&[FROZEN, Seize(1), OnlyTable], &[]),
        (&[FROZEN, Audit, Seize(1), Audit, Seize(1), Deposit(1), Audit], &[]),
        (&[OpenTournament, FROZEN, Seize(1), Audit], &[]),
        (&[THREE_HANDS, Deal, Void, FROZEN, Seize(1), STORED_DURING_AUDIT], &[]),
    ];

    assert_cases(&[], CASES).await;
}

#[tokio::test]
async fn seizure_without_both_matching_records_is_a_finding() {
    const DELETE_STAFF_RECORD: Step = Damage(|data| _ = data.staff.records.pop());
    const SECOND_WITHDRAWAL: Step = Steps(&[Seize(1), DELETE_STAFF_RECORD, Forge(repeat_previous_request)]);
    const MISMATCH: &[Expected] = &[NO_WITHDRAWAL, NO_STAFF_RECORD];
    const CASES: &[Case] = &[
        (&[Withdraw(1)], &[BLOCKED]),
        (&[Staff(StaffKind::Seize)], &[NO_WITHDRAWAL]),
        (&[Audit, Staff(StaffKind::Seize)], &[NO_WITHDRAWAL]),
        // The staff record matches in every field, but the signed record is not that of a seizure.
        (&[ForgeWallet(|record| record.origin.request_hash = [1; 32])], &[NO_WITHDRAWAL, BLOCKED]),
        (&[DELETE_STAFF_RECORD], &[NO_STAFF_RECORD]),
        (&[SECOND_WITHDRAWAL], &[NO_STAFF_RECORD]),
        (&[Audit, SECOND_WITHDRAWAL], &[NO_STAFF_RECORD]),
        (&[Damage(|data| last_request(data).id.push('x'))], MISMATCH),
        (&[Damage(|data| last_request(data).caller.push('x'))], MISMATCH),
        (&[Damage(|data| last_request(data).reason.push('x'))], MISMATCH),
        (&[Damage(|data| data.staff.records.iter_mut().for_each(|it| it.request.subject.push('x')))], MISMATCH),
        (&[Damage(|data| data.staff.records[0].request.case_id.push('x'))], &[NOT_OPEN, NO_STAFF_RECORD]),
        (&[Staff(Reinstate), Staff(StaffKind::Seize)], &[NOT_OPEN]),
    ];

    assert_cases(&[FROZEN, Seize(1)], CASES).await;
}
