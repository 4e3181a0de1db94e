//! Tests that an audit accepts a payment between two wallets only if its two sides match.

use razz_dealer::internal::ledger::{Purpose, TransferKind};
use razz_dealer::internal::store::staff::StaffKind::{Freeze, Suspend};

use super::Expected::{self, Finding};
use super::script::Step::{Audit, Clock, Deposit, ForgeWallet, Leave, OnlyTable, Pay, Staff};
use super::{Case, HOUR, assert_cases};

const NOT_IN_HOUSE: Expected = Finding("it is a payment from the house, but no record of house matches it");
const NOT_AT_PLAYER: Expected = Finding("it is a payment from the house, but no record of p1 matches it");

#[tokio::test]
async fn payment_from_the_house_needs_two_matching_sides() {
    const BOTH: &[Expected] = &[NOT_AT_PLAYER, NOT_IN_HOUSE];
    const CASES: &[Case] = &[
        (&[Pay(Purpose::Bonus), Audit, Pay(Purpose::Bonus), Audit], &[]),
        (&[Pay(Purpose::Bonus), OnlyTable], &[]),
        (&[Leave, Staff(Freeze), Clock(2 * HOUR), Pay(Purpose::Bonus)], &[]),
        (&[Deposit(5), ForgeWallet(|it| it.transfer.kind = TransferKind::Received(Purpose::Bonus))], &[NOT_IN_HOUSE]),
        (&[Pay(Purpose::Bonus), ForgeWallet(|it| it.transfer.kind = TransferKind::Deposit)], &[NOT_AT_PLAYER]),
        (&[Audit, Pay(Purpose::Bonus), ForgeWallet(|it| it.transfer.kind = TransferKind::Deposit)], &[NOT_AT_PLAYER]),
        (&[Pay(Purpose::Bonus), ForgeWallet(|it| it.transfer.kind = TransferKind::Received(Purpose::Refund))], BOTH),
        (&[Pay(Purpose::Bonus), ForgeWallet(|it| it.origin.request_hash = [1; 32])], BOTH),
    ];

    assert_cases(&[], CASES).await;
}

#[tokio::test]
async fn payment_to_the_house_or_the_pool_needs_two_matching_sides_and_respects_a_suspension() {
    use Purpose::{Correction, Entry, Fee, Guarantee, Prize, ReturnedEntry};
    const NO_ENTRY_IN_POOL: Expected = Finding("it is a payment from a player, but no record of prize pool matches it");
    const NO_PAYMENT_AT_PLAYER: Expected = Finding("it is a payment from a player, but no record of p1 matches it");
    const NO_PRIZE_IN_POOL: Expected = Finding("from the prize pool, but no record of prize pool matches it");
    const NO_PRIZE_AT_PLAYER: Expected = Finding("from the prize pool, but no record of p1 matches it");
    const FORBIDDEN: &[Expected] = &[Finding("p1 paid chips at")];
    const CASES: &[Case] = &[
        (&[Pay(Entry), Pay(Fee), Audit, Pay(Prize), Pay(ReturnedEntry), Pay(Correction), Pay(Guarantee), Audit], &[]),
        (&[Deposit(5), ForgeWallet(|it| it.transfer.kind = TransferKind::Received(Prize))], &[NO_PRIZE_IN_POOL]),
        (&[Pay(Prize), ForgeWallet(|it| it.transfer.kind = TransferKind::Deposit)], &[NO_PRIZE_AT_PLAYER]),
        (&[Audit, Pay(Entry), ForgeWallet(|it| it.transfer.kind = TransferKind::Withdrawal)], &[NO_PAYMENT_AT_PLAYER]),
        (
            &[Pay(Fee), ForgeWallet(|it| it.transfer.kind = TransferKind::Paid(Entry))],
            &[NO_PAYMENT_AT_PLAYER, NO_ENTRY_IN_POOL],
        ),
        (&[Leave, Staff(Freeze), Clock(2 * HOUR), Pay(Prize), Pay(ReturnedEntry)], &[]),
        (&[Leave, Staff(Suspend), Clock(2 * HOUR), Pay(Correction)], &[]),
        (&[Leave, Staff(Freeze), Clock(2 * HOUR), Pay(Correction)], FORBIDDEN),
        (&[Leave, Staff(Suspend), Clock(2 * HOUR), Pay(Entry)], FORBIDDEN),
        (&[Leave, Staff(Suspend), Clock(2 * HOUR), Pay(Fee)], FORBIDDEN),
    ];

    assert_cases(&[], CASES).await;
}
