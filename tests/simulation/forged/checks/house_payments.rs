//! Tests that an audit accepts a payment from the house only if its two sides match.

use razz_dealer::internal::ledger::{Purpose, TransferKind};
use razz_dealer::internal::store::staff::StaffKind::Freeze;

use super::Expected::{self, Finding};
use super::script::Step::{Audit, Bonus, Clock, Deposit, ForgeWallet, Leave, OnlyTable, Staff};
use super::{Case, HOUR, assert_cases};

const NOT_IN_HOUSE: Expected = Finding("it is a payment from the house, but no record of house matches it");
const NOT_AT_PLAYER: Expected = Finding("it is a payment from the house, but no record of p1 matches it");

#[tokio::test]
async fn payment_from_the_house_needs_two_matching_sides() {
    const BOTH: &[Expected] = &[NOT_AT_PLAYER, NOT_IN_HOUSE];
    const CASES: &[Case] = &[
        (&[Bonus(5), Audit, Bonus(5), Audit], &[]),
        (&[Bonus(5), OnlyTable], &[]),
        (&[Leave, Staff(Freeze), Clock(2 * HOUR), Bonus(5)], &[]),
        (&[Deposit(5), ForgeWallet(|it| it.transfer.kind = TransferKind::FromHouse(Purpose::Bonus))], &[NOT_IN_HOUSE]),
        (&[Bonus(5), ForgeWallet(|it| it.transfer.kind = TransferKind::Deposit)], &[NOT_AT_PLAYER]),
        (&[Audit, Bonus(5), ForgeWallet(|it| it.transfer.kind = TransferKind::Deposit)], &[NOT_AT_PLAYER]),
        (&[Bonus(5), ForgeWallet(|it| it.transfer.kind = TransferKind::FromHouse(Purpose::Refund))], BOTH),
        (&[Bonus(5), ForgeWallet(|it| it.origin.request_hash = [1; 32])], BOTH),
    ];

    assert_cases(&[], CASES).await;
}
