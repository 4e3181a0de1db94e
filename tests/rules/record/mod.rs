//! Tests the encoding of records (promise 5). A record is read back exactly as it was written, no other bytes decode to
//! it, and each record is chained to all earlier ones.

mod chain;
mod cut;
mod decode_errors;
mod formats;
pub mod golden;
mod random_play;
mod releases;

use std::collections::BTreeSet;

use prost::Message;
use random_play::{Dice, TableHistory, chips, player, random_table_settings, seat};
use razz_dealer::internal::engine::{Deck, DeckOrigin, Event, TableCommand};
use razz_dealer::internal::ledger::{Purpose, TransferKind};
use razz_dealer::internal::record::{HandRecord, OpenDeck, Proof, RecordError, TableRecord, WalletRecord};
use razz_dealer::pb::record as pb;

/// A record of any kind.
#[derive(Clone, PartialEq, Debug)]
pub enum Record {
    Hand(HandRecord),
    Table(Box<TableRecord>),
    Wallet(WalletRecord),
}

impl Record {
    fn encode(&self) -> Vec<u8> {
        match self {
            Record::Hand(record) => record.encode(),
            Record::Table(record) => record.encode(),
            Record::Wallet(record) => record.encode(),
        }
    }

    /// Decodes `bytes` as a record of the same kind as `self`.
    fn decode_same_kind(&self, bytes: &[u8]) -> Result<Record, RecordError> {
        match self {
            Record::Hand(_) => HandRecord::decode(bytes).map(Record::Hand),
            Record::Table(_) => TableRecord::decode(bytes).map(Box::new).map(Record::Table),
            Record::Wallet(_) => WalletRecord::decode(bytes).map(Record::Wallet),
        }
    }
}

/// Returns all records of one random table and of its hands, from creation to closing.
fn random_table_records(seed: u64) -> Vec<Record> {
    let history = TableHistory::generate(seed);
    let hands = history.hands.into_iter().flat_map(|(_, records)| records);
    history.records.into_iter().map(Box::new).map(Record::Table).chain(hands.map(Record::Hand)).collect()
}

fn wallet_records() -> impl Iterator<Item = Record> {
    random_play::wallet_history().into_iter().map(Record::Wallet)
}

fn golden_records() -> impl Iterator<Item = Record> {
    golden::all().into_iter().map(|(record, ..)| record)
}

/// Returns the proto names of the record's events. The match has no wildcard, so a new event fails to compile until it
/// is named here, and fails the test until a record contains it.
fn event_names(record: &Record) -> Vec<&'static str> {
    match record {
        Record::Hand(record) => record.events.iter().map(Event::name).collect(),
        Record::Table(record) => vec![record.event.name()],
        Record::Wallet(record) => vec![match record.transfer.kind {
            TransferKind::Deposit => "Deposit",
            TransferKind::Withdrawal => "Withdrawal",
            TransferKind::BuyIn { .. } => "BuyIn",
            TransferKind::CashOut { .. } => "CashOut",
            TransferKind::Rake { .. } => "Rake",
            TransferKind::Received(Purpose::Bonus | Purpose::Refund) => "FromHouse",
            TransferKind::Paid(Purpose::Bonus | Purpose::Refund) => "ToPlayer",
            TransferKind::Received(_) => "Received",
            TransferKind::Paid(_) => "Paid",
        }],
    }
}

/// The number of kinds of hand events, table events and transfers.
const EVENT_KINDS: usize = 23 + 17 + 9;

/// Returns the kind of each event or transfer, as it appears in the encoded protobuf message.
fn encoded_kinds(record: &Record) -> Vec<String> {
    let bytes = record.encode();
    match record {
        Record::Hand(_) => {
            let events = pb::HandRecord::decode(bytes.as_slice()).expect("a record").events;
            events.into_iter().map(|event| format!("{:?}", event.kind.expect("a kind"))).collect()
        }
        Record::Table(_) => {
            let event = pb::TableRecord::decode(bytes.as_slice()).expect("a record").event.expect("an event");
            vec![format!("{:?}", event.kind.expect("a kind"))]
        }
        Record::Wallet(_) => {
            let transfer = pb::WalletRecord::decode(bytes.as_slice()).expect("a record").transfer.expect("a transfer");
            vec![format!("{:?}", transfer.kind.expect("a kind"))]
        }
    }
}

/// Returns records of the kinds that formats 4 and later have added.
fn later_records() -> Vec<Record> {
    [formats::format_4_records(), cut::format_5_records(), formats::format_6_records(), formats::format_7_records()]
        .concat()
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn every_event_kind_round_trips_through_encoding() {
    let records = (0..200).flat_map(random_table_records).chain(wallet_records()).chain(later_records());

    let mut seen = BTreeSet::new();
    for record in records {
        assert_eq!(record.decode_same_kind(&record.encode()).as_ref(), Ok(&record));

        let names = event_names(&record);
        let written = encoded_kinds(&record);
        assert_eq!(names.len(), written.len());
        for (name, kind) in names.into_iter().zip(written) {
            // Check the encoded name too. A round trip would not notice two events that are swapped in both the encoder
            // and the decoder.
            assert!(kind.starts_with(&format!("{name}(")), "{kind} for {name}");
            seen.insert(name);
        }
    }

    assert_eq!(seen.len(), EVENT_KINDS, "only these came: {seen:?}");
}

#[test]
fn record_bytes_do_not_depend_on_down_cards() {
    let deck = Dice(9).deck();
    // The two decks differ only in that two players' down cards are swapped.
    let mut order = *deck.order();
    order.swap(0, 3);

    let bytes = [deck, Deck::new(order).expect("each card once")].map(|deck| {
        let mut history = TableHistory::new(random_table_settings(&mut Dice(1)));
        for number in [2, 6] {
            let seat = Some(seat(number));
            let player = player(&number.to_string());
            history.apply_command(&TableCommand::TakeSeat { seat, player, chips: chips(50) });
        }
        history.deal(&deck, DeckOrigin::Scripted);
        let (_, records) = &history.hands[0];
        records[0].encode()
    });

    assert_eq!(bytes[0], bytes[1]);
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn changed_bytes_never_decode_to_same_record() {
    let random_sample = random_table_records(3).into_iter().step_by(7);

    for record in golden_records().chain(wallet_records()).chain(later_records()).chain(random_sample) {
        let bytes = record.encode();

        for place in 0..bytes.len() {
            assert_ne!(record.decode_same_kind(&bytes[..place]).as_ref(), Ok(&record), "cut at {place}");
            for bit in 0..8 {
                let mut changed = bytes.clone();
                changed[place] ^= 1 << bit;
                assert_ne!(record.decode_same_kind(&changed).as_ref(), Ok(&record), "bit {bit} of byte {place}");
            }
        }
    }
}

/// Makes one to three random edits. Each flips a bit, replaces or inserts a byte, or drops the last byte.
fn mutate_bytes(bytes: &[u8], dice: &mut Dice) -> Vec<u8> {
    let mut changed = bytes.to_vec();
    for _ in 0..=dice.below(3) {
        let at = dice.below(changed.len());
        let byte = dice.roll().to_le_bytes()[0];
        match dice.below(4) {
            0 => changed[at] ^= 1 << (byte % 8),
            1 => changed[at] = byte,
            2 => changed.insert(at, byte),
            _ => changed.truncate(changed.len().max(at + 2) - 1),
        }
    }
    changed
}

/// Changes, inserts and truncates bytes of real records. The result must either be rejected or encode back to exactly
/// the same bytes.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn mutated_records_are_rejected_or_round_trip() {
    const MUTATIONS_PER_RECORD: usize = 300;
    let script = OpenDeck::Script { order: Dice(3).deck().order().to_vec(), salts_key: [4; 32] };
    let action = golden::action();
    let scripted = HandRecord { proof: Proof { deck: Some(script), ..action.proof.clone() }, ..action };
    let records = (0..6)
        .flat_map(random_table_records)
        .chain(wallet_records())
        .chain(golden_records())
        .chain([Record::Hand(scripted)]);

    let dice = &mut Dice(7);
    let (mut hands, mut tables, mut wallets) = (0, 0, 0);
    for record in records.chain(cut::format_5_records()) {
        let bytes = record.encode();
        for _ in 0..MUTATIONS_PER_RECORD {
            let changed = mutate_bytes(&bytes, dice);
            if let Ok(decoded) = record.decode_same_kind(&changed) {
                assert_eq!(decoded.encode(), changed);
                match record {
                    Record::Hand(_) => hands += 1,
                    Record::Table(_) => tables += 1,
                    Record::Wallet(_) => wallets += 1,
                }
            }
        }
    }

    let accepted = [hands, tables, wallets];
    assert!(accepted.iter().all(|&count| count > 100), "too few mutations of some kind were valid: {accepted:?}");
}

#[test]
fn random_record_bytes_are_rejected_without_panic() {
    let dice = &mut Dice(42);
    for record in golden_records() {
        let bytes = record.encode();
        for _ in 0..25_000 {
            let length = dice.below(80);
            let noise: Vec<u8> = (0..length).map(|_| dice.roll().to_le_bytes()[0]).collect();

            // Prefix the format number, so that some of the noise gets past the first check.
            assert!(record.decode_same_kind(&[&[8, 1], noise.as_slice()].concat()).is_err());

            // Noise after the start of a real record can be valid by chance, and must then encode to the same bytes.
            let from = dice.below(bytes.len());
            let mixed = [&bytes[..from], noise.as_slice()].concat();
            if let Ok(other) = record.decode_same_kind(&mixed) {
                assert_eq!(other.encode(), mixed);
            }
        }
    }
}
