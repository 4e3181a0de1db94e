//! Builds test cases in which a dishonest house changes the records of a hand and signs them with the log key.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use razz_dealer::internal::engine::{Award, Card, Chips, DeckOrigin, Event, Opening, Seat, TimeUsed};
use razz_dealer::internal::record::{HandRecord, OpenDeck, Proof};
use serde_json::{Value, json};
use support::forger;
use support::six_max::hand_id;

use super::hands::GenuineFiles;
use super::{Case, PROVED, UNREADABLE, signer};

type Records = Vec<HandRecord>;

/// Returns the first value that `pick` extracts from an event in `records`.
fn find_in_events<'a, T>(records: &'a mut Records, pick: impl FnMut(&'a mut Event) -> Option<T>) -> T {
    records.iter_mut().flat_map(|record| &mut record.events).find_map(pick).expect("the hand has such an event")
}

fn event_named<'a>(records: &'a mut Records, name: &str) -> &'a mut Event {
    find_in_events(records, |event| (event.name() == name).then_some(event))
}

fn hand_opening(records: &mut Records) -> &mut Opening {
    find_in_events(
        records,
        |event| if let Event::HandOpened(opening) = event { Some(Arc::make_mut(opening)) } else { None },
    )
}

fn first_award(records: &mut Records) -> &mut Award {
    find_in_events(records, |event| if let Event::PotAwarded(award) = event { Some(award) } else { None })
}

fn final_stacks(records: &mut Records) -> &mut [(Seat, Chips)] {
    find_in_events(records, |event| if let Event::HandSettled { stacks, .. } = event { Some(stacks) } else { None })
}

/// Returns the seat, position and card of the `CardDealt` event for deck position `at`.
fn dealt_at(records: &mut Records, at: u8) -> (&mut Seat, &mut u8, &mut Option<Card>) {
    find_in_events(records, |event| match event {
        Event::CardDealt { seat, position, card } if *position == at => Some((seat, position, card)),
        _ => None,
    })
}

fn last_proof(records: &mut Records) -> &mut Proof {
    &mut records.last_mut().expect("a record").proof
}

fn swap_chips(shares: &mut [(Seat, Chips)]) {
    (shares[0].1, shares[1].1) = (shares[1].1, shares[0].1);
}

fn seat(number: u8) -> Seat {
    Seat::new(number).expect("a seat")
}

fn give_common_card_to_seat_1(records: &mut Records) {
    let common = event_named(records, "CommonCardDealt");
    let (position, card) = common.revealed()[0];
    *common = Event::CardDealt { seat: seat(1), position, card: Some(card) };
}

/// Makes seats 1 and 2 show each other's down cards.
fn swap_shown_cards(records: &mut Records) {
    for event in records.iter_mut().flat_map(|record| &mut record.events) {
        if let Event::HandShown { seat: shower, .. } = event
            && shower.number() <= 2
        {
            *shower = seat(3 - shower.number());
        }
    }
}

const ONE_CHIP: Chips = Chips::new(1).expect("a chip");
const OPEN_DECK: &str = "open all-in and deck";
/// The name of a showdown file that contains no player's hidden cards.
const SHOWDOWN: &str = "showdown for everybody";

/// A forgery: its description, the name of the genuine file, the change to make, and the expected verdict.
type Forgery<T> = (&'static str, &'static str, fn(&mut T), &'static str);

const EVENT_FORGERIES: &[Forgery<Records>] = &[
    ("unchanged", SHOWDOWN, |_| {}, PROVED),
    ("settled without the key", OPEN_DECK, |hand| last_proof(hand).deck = None, PROVED),
    ("voided without the key", "void", |hand| last_proof(hand).nodes.clear(), PROVED),
    ("salt missing", SHOWDOWN, |hand| hand[0].proof.salts.truncate(2), "BAD_RECORD"),
    ("revision 0", SHOWDOWN, |hand| hand_opening(hand).rules_revision = 0, "BAD_RECORD"),
    (
        "two time banks",
        SHOWDOWN,
        |hand| hand_opening(hand).time_used = vec![(seat(1), TimeUsed::default()); 2],
        "BAD_RECORD",
    ),
    ("rake in a tournament", "side pots", |hand| hand_opening(hand).level = Some(1), "BAD_RECORD"),
    ("open hand", SHOWDOWN, |hand| hand.truncate(3), "NOT_ENDED"),
    ("early nodes", SHOWDOWN, |hand| hand[1].proof.nodes.push([0; 32]), "MISPLACED_PROOF"),
    ("deck at a closed table", OPEN_DECK, |hand| hand_opening(hand).settings.open_decks = false, "MISPLACED_PROOF"),
    ("no nodes", SHOWDOWN, |hand| last_proof(hand).nodes.clear(), "MISSING_NODES"),
    ("node added", SHOWDOWN, |hand| last_proof(hand).nodes.push([0; 32]), "EXTRA_NODES"),
    ("up card replaced", SHOWDOWN, |hand| *dealt_at(hand, 6).2 = Card::from_index(1), "ROOT_MISMATCH"),
    ("up card dealt twice", SHOWDOWN, |hand| *dealt_at(hand, 7).1 = 6, "REPEATED_POSITION"),
    ("another seed", OPEN_DECK, |hand| last_proof(hand).deck = Some(OpenDeck::Seed([0; 32])), "ROOT_MISMATCH"),
    ("seed for a script", OPEN_DECK, |hand| hand_opening(hand).bond.origin = DeckOrigin::Scripted, "WRONG_DECK_ORIGIN"),
    ("card from the bottom", SHOWDOWN, |hand| *dealt_at(hand, 2).1 = 51, "WRONG_DEAL"),
    ("card to another seat", SHOWDOWN, |hand| *dealt_at(hand, 9).0 = seat(2), "WRONG_DEAL"),
    ("common card to one seat", "common card", give_common_card_to_seat_1, "WRONG_DEAL"),
    ("cards of the neighbour shown", SHOWDOWN, swap_shown_cards, "WRONG_DEAL"),
    ("pot to the loser", SHOWDOWN, |hand| first_award(hand).shares[1].0 = seat(3), "WRONG_PAYMENT"),
    ("odd chip to the lower suit", SHOWDOWN, |hand| swap_chips(&mut first_award(hand).shares), "WRONG_PAYMENT"),
    ("more rake", "side pots", |hand| first_award(hand).rake += ONE_CHIP, "WRONG_PAYMENT"),
    ("smaller side pot", "side pots", |hand| first_award(hand).amount -= ONE_CHIP, "WRONG_PAYMENT"),
    ("rake that the table lacks", "side pots", |hand| hand_opening(hand).settings.rules.rake = None, "WRONG_PAYMENT"),
    ("stacks swapped", SHOWDOWN, |hand| swap_chips(final_stacks(hand)), "WRONG_PAYMENT"),
    ("chip from nowhere", "fold", |hand| final_stacks(hand)[0].1 += ONE_CHIP, "WRONG_PAYMENT"),
    ("main pot not awarded", "side pots", erase_main_pot, "AGAINST_RULES"),
];

fn erase_main_pot(records: &mut Records) {
    for record in records {
        record.events.retain(|event| !matches!(event, Event::PotAwarded(Award { pot: 0, .. })));
    }
}

/// Changes to the bytes of the second record, which begins with the tag and value of `format`.
const BYTE_FORGERIES: &[Forgery<Vec<u8>>] = &[
    ("unknown field", SHOWDOWN, |record| record.extend([0x78, 1]), "BAD_RECORD"),
    ("long varint", SHOWDOWN, |record| drop(record.splice(1..2, [0x81, 0])), "BAD_RECORD"),
    ("fields out of order", SHOWDOWN, |record| record.rotate_left(2), "BAD_RECORD"),
    ("record cut off", SHOWDOWN, |record| record.truncate(9), "BAD_RECORD"),
    ("no format", SHOWDOWN, |record| drop(record.drain(..2)), "BAD_RECORD"),
    ("newer format", SHOWDOWN, |record| record[1] = 99, UNREADABLE),
];

fn record_bytes(file: &Value) -> Vec<Vec<u8>> {
    let records = file["records"].as_array().expect("a list").iter();
    records.map(|record| STANDARD.decode(record.as_str().expect("a text")).expect("base64")).collect()
}

fn decode_records(file: &Value) -> Records {
    record_bytes(file).iter().map(|bytes| HandRecord::decode(bytes).expect("a record")).collect()
}

/// Returns a copy of `file` that contains `records` and a validly signed inclusion proof for them.
fn sign_forged_file(file: &Value, records: &[Vec<u8>]) -> Vec<u8> {
    let leaf = forger::encode_leaf(hand_id(file["hand_id"].as_str().expect("an id")), records);
    let mut file = file.clone();
    file["ended"] = json!(forger::inclusion_proof(&[leaf], 0, signer(1)));
    file["records"] = records.iter().map(|record| STANDARD.encode(record)).collect();
    file.to_string().into()
}

pub fn forged_cases(real: &GenuineFiles) -> Vec<Case> {
    let event_cases = EVENT_FORGERIES.iter().map(|&(name, base, change, expected)| {
        let mut records = decode_records(&real[base]);
        change(&mut records);
        (name, base, records.iter().map(HandRecord::encode).collect(), expected)
    });
    let byte_cases = BYTE_FORGERIES.iter().map(|&(name, base, change, expected)| {
        let mut records = record_bytes(&real[base]);
        change(&mut records[1]);
        (name, base, records, expected)
    });
    let forged = event_cases.chain(byte_cases);
    forged
        .map(|(name, base, records, expected)| {
            (format!("signed {name}"), sign_forged_file(&real[base], &records), expected)
        })
        .collect()
}
