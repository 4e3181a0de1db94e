//! Tests that a replay rejects a well-formed record that does not follow from the records before it.

use razz_dealer::internal::engine::{Chips, Currency, Stops, TableEvent};
use razz_dealer::internal::ledger::{TableId, Transfer, TransferKind};
use razz_dealer::internal::record::{ChainedRecord, Hash, Origin, Seq, Stream, TableRecord, Tip, WalletRecord};
use razz_dealer::internal::replay::{HandCards, PlayedHand, PlayedTable, PlayedWallet};
use support::forger::{HAND, chain_records};
use support::test_dealer::{chips, player};
use support::wallet_of;

use super::house::{BRING_IN, Tampering, cash, tournament_settings};
use super::{ALLOWED, message};
use crate::clock::room::TABLE;

/// A change to a record, and the error of its replay.
type Case<Record> = (fn(&mut Record), &'static str);

fn deposit() -> WalletRecord {
    let transfer = Transfer::for_wallet(&wallet_of(&player(1)), chips(10), TransferKind::Deposit);
    WalletRecord { origin: Origin::default(), balance: transfer.chips, transfer }
}

fn replay_in_empty_wallet(tip: Tip, record: &WalletRecord) -> String {
    let chained = ChainedRecord::next(&Stream::Wallet(wallet_of(&player(1))), tip, record.encode());
    message(PlayedWallet::empty(wallet_of(&player(1))).take(&chained))
}

#[test]
fn record_must_continue_its_chain() {
    let after_gap = replay_in_empty_wallet(Tip { seq: Seq(1), ..Tip::default() }, &deposit());
    let after_other_hash = replay_in_empty_wallet(Tip { hash: Hash([1; 32]), ..Tip::default() }, &deposit());

    assert_eq!(after_gap, "record 2: it comes after record 0, so 1 is missing");
    assert_eq!(after_other_hash, "record 1: its hash does not match its bytes and the record before");
}

#[test]
fn wallet_record_must_fit_its_wallet() {
    let cases: [Case<WalletRecord>; 6] = [
        (|_| {}, ALLOWED),
        (|it| it.transfer.player = player(2), "record 1: it is a transfer of p2"),
        (
            |it| it.transfer.currency = Currency::new("cup").expect("a currency"),
            "record 1: it is a transfer in another currency, \"cup\"",
        ),
        (|it| it.transfer.kind = TransferKind::Withdrawal, "record 1: the wallet held only 0"),
        (|it| it.balance += Chips::ONE, "record 1: balance is 11, replay gives 10"),
        (|it| it.balance -= Chips::ONE, "record 1: balance is 9, replay gives 10"),
    ];

    for (change, expected) in cases {
        let mut record = deposit();
        change(&mut record);
        assert_eq!(replay_in_empty_wallet(Tip::default(), &record), expected);
    }
}

/// Changes the record at `index` of a cash table, and chains it to `tip`.
fn table_record(index: usize, tip: Tip, change: fn(&mut TableRecord)) -> ChainedRecord {
    let mut record =
        TableRecord::decode(&cash().store.data().tables[&TABLE].records[index].record.bytes).expect("a record");
    change(&mut record);
    ChainedRecord::next(&Stream::Table(TABLE), tip, record.encode())
}

#[test]
fn first_table_record_must_create_a_new_table() {
    let changes: [fn(&mut TableRecord); 4] = [
        |it| it.event = TableEvent::TableClosed,
        |it| it.state.closed = true,
        |it| it.state.created_at.0 += 1,
        |it| it.state.settings = tournament_settings(Stops { version: 1, ..Stops::default() }),
    ];

    let errors = changes.map(|change| message(PlayedTable::begin(TABLE, &table_record(0, Tip::default(), change))));

    assert_eq!(errors, ["record 1: it does not create the table"; 4]);
}

#[test]
fn table_record_must_hold_the_state_after_its_event() {
    let (mut table, _) = PlayedTable::begin(TABLE, &table_record(0, Tip::default(), |_| {})).expect("a table");

    let taken = table.take(&table_record(1, table.tip, |it| it.state.settings.seat_count += 1));

    assert_eq!(message(taken), "record 2: the table in it is not the one that its event leads to");
}

#[tokio::test]
async fn hand_must_begin_at_the_latest_record_of_its_table() {
    let changes: [Tampering; 2] = [
        |it| it.records[0].start.as_mut().expect("a start").table = TableId([2; 16]),
        |it| it.records[0].start.as_mut().expect("a start").table_tip.hash = Hash([1; 32]),
    ];

    for tamper in changes {
        assert_eq!(cash().play_tampered(tamper).audit().await, "it does not begin with the latest record of its table");
    }
}

#[test]
fn first_hand_record_must_open_the_hand() {
    let only_bring_in = chain_records(HAND, &[cash().next_hand().records[BRING_IN].encode()]);

    assert_eq!(message(PlayedHand::replay(HAND, &[])), "record 1: it is missing");
    assert_eq!(message(PlayedHand::replay(HAND, &only_bring_in)), "record 1: it does not open the hand");
    assert_eq!(message(HandCards::of(HAND, &only_bring_in)), "record 1: the hand is not opened");
}
