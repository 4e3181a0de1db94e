//! Tests the checks by which an incremental audit compares the store with what the last audit saw.

use razz_dealer::internal::ledger::{Seq, Transfer, TransferKind};
use razz_dealer::internal::record::{TableRecord, WalletRecord};
use support::test_dealer::seat;
use support::wallet_of;

use super::Expected::Finding;
use super::script::Step::{
    self, Audit, Damage, Deal, Deposit, Forge, ForgeHand, ForgeWallet, SitIn, SitOut, Void, Withdraw,
};
use super::{Case, assert_cases, edit_table_record, hand_rows, last, table_rows, wallet_rows};
use crate::clock::room::{TABLE, chips, player};
use crate::memory::Data;

/// The chips with which p1 took a seat.
const STACK: i64 = 1_000;

/// Turns the latest withdrawal of p1 into a buy-in for the table's record `seq`, with the origin of that record if it
/// exists.
fn claim_table_record(data: &mut Data, seq: u64) {
    let claimed = table_rows(data).iter().find(|row| row.record.seq == Seq(seq));
    let origin = claimed.map(|row| TableRecord::decode(&row.record.bytes).expect("a record").origin);
    let kind = TransferKind::BuyIn { table: TABLE, seq: Seq(seq), seat: seat(1) };

    let bytes = &mut last(wallet_rows(data)).stored.record.bytes;
    let mut record = WalletRecord::decode(bytes).expect("a record");
    record.transfer = Transfer::for_wallet(&wallet_of(&player(1)), chips(STACK), kind);
    record.origin = origin.unwrap_or(record.origin);
    *bytes = record.encode();
}

fn mark_hand_as_open(data: &mut Data) {
    data.tables.get_mut(&TABLE).and_then(|table| table.latest.as_mut()).expect("a hand").is_open = true;
}

#[tokio::test]
async fn change_at_the_resume_point_is_a_finding() {
    const FORGE_RECORD_4: Step =
        Forge(|data| edit_table_record(&mut table_rows(data)[3], |it| it.origin.trace.push('x')));
    const RECORD_CHANGED: &str = "record 4: the last check ended here, but it is missing or changed";
    // The location of a hand ends with its ID in parentheses.
    const HAND_CHANGED: &str = "): the last check ended here, but it is missing or changed";
    const CASES: &[Case] = &[
        (&[SitIn], &[]),
        (&[FORGE_RECORD_4], &[Finding(RECORD_CHANGED)]),
        (&[SitIn, FORGE_RECORD_4], &[Finding(RECORD_CHANGED)]),
        (&[Damage(|data| table_rows(data).truncate(3))], &[Finding(RECORD_CHANGED)]),
        (&[SitIn, ForgeHand(|it| it.origin.trace.push('x'))], &[Finding(HAND_CHANGED)]),
        // At an idle table, only the row is read.
        (&[ForgeHand(|it| it.origin.trace.push('x'))], &[Finding("the hash of the last hand that is over is")]),
        // If the stored hash is unchanged, the replay from the start reports the damage.
        (&[SitIn, Damage(|data| table_rows(data)[3].record.bytes.clear())], &[Finding("record 4: its hash does not")]),
        (
            &[SitIn, Damage(|data| hand_rows(data, 1)[1].record.bytes.clear())],
            &[Finding("record 2: its hash does not")],
        ),
        (&[Damage(mark_hand_as_open)], &[Finding("the latest hand is open, but it has an end")]),
        (
            &[Damage(|data| _ = data.wallets.remove(&wallet_of(&player(1))))],
            &[Finding("wallet of p1: it is missing, but an earlier check has seen it")],
        ),
        (
            &[Damage(|data| data.tables.clear())],
            &[Finding("it is missing, but an earlier check has seen it"), Finding("wallets have 0 chips and tables 0")],
        ),
        (
            &[Damage(|data| data.wallets.get_mut(&wallet_of(&player(1))).expect("a wallet").balance = 1)],
            &[Finding("the balance is 1, replay gives 0"), Finding("wallets have 1 chips")],
        ),
    ];

    assert_cases(&[Deal, Void, SitOut, Audit], CASES).await;
}

#[tokio::test]
async fn hand_after_the_resume_point_is_checked_at_an_unchanged_table() {
    const CASES: &[Case] = &[
        (&[], &[]),
        (
            &[Damage(mark_hand_as_open), Damage(|data| hand_rows(data, 1).truncate(1))],
            &[
                Finding("the latest hand is open, but it has an end"),
                Finding("the hash of the last hand that is over is"),
            ],
        ),
        (
            &[Damage(mark_hand_as_open), Damage(|data| data.hands.values_mut().for_each(|hand| hand.results.clear()))],
            &[
                Finding("the result is nothing"),
                Finding("the latest hand is open, but it has an end"),
                Finding("the hash of the last hand that is over is"),
            ],
        ),
    ];

    assert_cases(&[Audit, Deal, Void], CASES).await;
}

#[tokio::test]
async fn new_transfer_must_be_the_only_one_of_its_table_record() {
    const CLAIM_CREATION: Step = Forge(|data| claim_table_record(data, 1));
    const CLAIM_BUY_IN: Step = Forge(|data| claim_table_record(data, 2));
    const HIDE_REAL_BUY_IN: Step = Damage(|data| wallet_rows(data)[1].transfer.kind = TransferKind::Withdrawal);
    const CASES: &[Case] = &[
        (&[CLAIM_CREATION], &[Finding("it is not the transfer of record 1 of table")]),
        (&[SitOut, CLAIM_CREATION], &[Finding("it is not the transfer of record 1 of table")]),
        (&[CLAIM_BUY_IN], &[Finding("it is not the transfer of record 2 of table")]),
        (
            &[CLAIM_BUY_IN, ForgeWallet(|it| it.origin.request_id.push('x')), HIDE_REAL_BUY_IN],
            &[Finding("it is not the transfer of record 2 of table")],
        ),
        // Record 3 is the last that the earlier audit saw, and record 4 does not exist.
        (&[SitOut, Forge(|data| claim_table_record(data, 3))], &[Finding("it is not the transfer of record 3 of")]),
        (&[Forge(|data| claim_table_record(data, 4))], &[Finding("it is not the transfer of record 4 of")]),
    ];

    assert_cases(&[Audit, Deposit(STACK), Withdraw(STACK)], CASES).await;
}
