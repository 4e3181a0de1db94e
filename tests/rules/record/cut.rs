//! Tests the records of a cut, in format 5. The expected bytes were computed from the protos with a short Python
//! script.

use std::sync::Arc;

use razz_dealer::internal::engine::{Cut, Event, Pledge, Positions, TableEvent};
use razz_dealer::internal::record::{HandRecord, Proof, TableRecord};

use super::random_play::seat;
use super::{Record, golden};

const OPENING: &str = "\
    0805123c088080f9c0c1c48203120a706c6174666f726d2d311a03722d312220000102030405060708090a0b0c0d0e0f1011121314151617\
    18191a1b1c1d1e1f1ac4018201c001080710011a370a06080a10011802122408021001180120042802300338024001480250025a0c080110\
    141a04080210032001600518b0ea012001289875225008011205616c69636518f40322200909090909090909090909090909090909090909\
    09090909090909090909090932203333333333333333333333333333333333333333333333333333333333333333220908031203626f6218\
    14280132205a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a50643a590a10018f0001020370048005060708\
    090a0b1082021a20111111111111111111111111111111111111111111111111111111111111111122202222222222222222222222222222\
    222222222222222222222222222222222222";

const LAST_CUT: &str = "\
    0805123c088080f9c0c1c48203120a706c6174666f726d2d311a03722d312220000102030405060708090a0b0c0d0e0f1011121314151617\
    18191a1b1c1d1e1f1a49b201460801122044444444444444444444444444444444444444444444444444444444444444441a203333333333\
    3333333333333333333333333333333333333333333333333333331a39ba01360a34333231302f2e2d2c2b2a292827262524232221201f1e\
    1d1c1b1a191817161514131211100f0e0d0c0b0a09080706050403020100";

const PLEDGE: &str = "\
    0805123c088080f9c0c1c48203120a706c6174666f726d2d311a03722d312220000102030405060708090a0b0c0d0e0f1011121314151617\
    18191a1b1c1d1e1f1a05920102080122d8010a520a095ac3bc7269636820311006186420e80728c0ee6d32370a06080a1001180212240802\
    1001180120042802300338024001480250025a0c080110141a04080210032001600518b0ea01200128987558904e125208011205616c6963\
    651801222009090909090909090909090909090909090909090909090909090909090909097a203333333333333333333333333333333333\
    333333333333333333333333333333800107180120808090bd90e6eb022a100a03636964101418c0fbbbc0c1c482032a110a03626f6210f4\
    03188080f9c0c1c48203";

fn pledge() -> Pledge {
    Pledge::new([0x33; 32])
}

fn opening_with_pledge() -> Record {
    let mut record = golden::opening();
    let Event::HandOpened(opening) = &mut record.events[0] else { panic!("no opening") };
    let opening = Arc::make_mut(opening);
    (opening.cut_time_ms, opening.settings.clock.time_to_act_ms) = (100, 15_000);
    opening.dealt_in[0].cut_pledge = Some(pledge());
    Record::Hand(record)
}

fn cut_made(next_pledge: Option<Pledge>) -> Event {
    Event::CutMade { seat: seat(1), cut: Cut([0x44; 32]), next_pledge }
}

fn deck_cut() -> Event {
    let order = std::array::from_fn(|place| 51 - u8::try_from(place).expect("52 places"));
    Event::DeckCut { positions: Positions::new(order) }
}

fn hand_record(events: Vec<Event>) -> Record {
    Record::Hand(HandRecord { events, proof: Proof::default(), ..golden::action() })
}

fn with_cut_time() -> TableRecord {
    let mut record = golden::departure();
    (record.state.settings.cut_time_ms, record.state.settings.hand.clock.time_to_act_ms) = (10_000, 15_000);
    record
}

fn with_pledge(mut record: TableRecord) -> Record {
    record.event = TableEvent::CutPledged { seat: seat(1), pledge: pledge() };
    record.state.seats[seat(1)].as_mut().expect("a player").cut_pledge = Some((pledge(), 7));
    Record::Table(Box::new(record))
}

/// Returns variants of the golden records, each with one addition from format 5.
pub fn format_5_records() -> Vec<Record> {
    vec![
        opening_with_pledge(),
        hand_record(vec![cut_made(None)]),
        hand_record(vec![cut_made(Some(pledge()))]),
        hand_record(vec![deck_cut()]),
        Record::Table(Box::new(with_cut_time())),
        with_pledge(golden::departure()),
    ]
}

#[test]
fn cut_records_match_golden_bytes() {
    let last_cut = hand_record(vec![cut_made(Some(pledge())), deck_cut()]);

    let cases = [(opening_with_pledge(), OPENING), (last_cut, LAST_CUT), (with_pledge(with_cut_time()), PLEDGE)];
    for (record, frozen) in cases {
        assert_eq!(hex::encode(record.encode()), frozen);
        assert_eq!(record.decode_same_kind(&record.encode()), Ok(record));
    }
}
