//! Checks the errors for bytes that are not a valid record.

use std::assert_matches;

use prost::Message;
use razz_dealer::internal::record::{FORMAT, HandRecord, RecordError, TableRecord, WalletRecord};
use razz_dealer::pb::record as pb;
use razz_dealer::pb::record::hand_event::Kind;
use razz_dealer::pb::record::{table_event, transfer};

use super::golden;

fn field_error<T: std::fmt::Debug>(read: Result<T, RecordError>) -> String {
    match read {
        Err(RecordError::Field(fault)) => fault.to_string(),
        other => panic!("not refused for a field: {other:?}"),
    }
}

/// Applies `edit` to the golden action record, and returns the decoding error.
fn action_error(edit: impl FnOnce(&mut pb::HandRecord)) -> String {
    let mut message = pb::HandRecord::decode(golden::action().encode().as_slice()).expect("a record");
    edit(&mut message);
    field_error(HandRecord::decode(&message.encode_to_vec()))
}

fn event_error(kind: Kind) -> String {
    action_error(|message| message.events[1].kind = Some(kind))
}

/// Applies `edit` to the golden first record of a hand, and returns the decoding error.
fn start_error(edit: impl FnOnce(&mut pb::HandRecord)) -> String {
    let mut message = pb::HandRecord::decode(golden::opening().encode().as_slice()).expect("a record");
    edit(&mut message);
    field_error(HandRecord::decode(&message.encode_to_vec()))
}

fn opening_error(edit: impl FnOnce(&mut pb::HandOpened)) -> String {
    start_error(|message| {
        let Some(Kind::HandOpened(opened)) = &mut message.events[0].kind else { panic!("no opening") };
        edit(opened);
    })
}

/// Applies `edit` to the golden table record, and returns the decoding error.
fn table_error(edit: impl FnOnce(&mut pb::TableRecord)) -> String {
    let mut message = pb::TableRecord::decode(golden::departure().encode().as_slice()).expect("a record");
    edit(&mut message);
    field_error(TableRecord::decode(&message.encode_to_vec()))
}

fn table_event_error(kind: table_event::Kind) -> String {
    table_error(|message| message.event.as_mut().expect("an event").kind = Some(kind))
}

fn occupants_error(edit: impl FnOnce(&mut Vec<pb::Occupant>)) -> String {
    table_error(|message| edit(&mut message.state.as_mut().expect("a state").occupants))
}

fn departure_error(edit: fn(&mut pb::Departure)) -> String {
    table_error(|message| edit(&mut message.state.as_mut().expect("a state").departures[0]))
}

fn settings_error(edit: fn(&mut pb::TableSettings)) -> String {
    table_error(|message| edit(message.state.as_mut().and_then(|state| state.settings.as_mut()).expect("settings")))
}

/// Applies `edit` to the golden wallet record, and returns the decoding error.
fn wallet_error(edit: impl FnOnce(&mut pb::WalletRecord)) -> String {
    let mut message = pb::WalletRecord::decode(golden::buy_in().encode().as_slice()).expect("a record");
    edit(&mut message);
    field_error(WalletRecord::decode(&message.encode_to_vec()))
}

fn transfer_error(edit: impl FnOnce(&mut pb::Transfer)) -> String {
    wallet_error(|message| edit(message.transfer.as_mut().expect("a transfer")))
}

fn assert_errors_contain(cases: &[(String, &str)]) {
    for (error, expected) in cases {
        assert!(error.contains(expected), "said {error:?}, not {expected:?}");
    }
}

#[test]
fn invalid_field_of_hand_record_is_named_in_error() {
    let dealt = |seat, position, card| event_error(Kind::CardDealt(pb::CardDealt { seat, position, card }));
    let raised = |to| event_error(Kind::Raised(pb::Wager { seat: 2, to, all_in: false }));
    let shown = pb::HandShown { seat: 2, cards: vec![pb::ShownCard { position: 0, card: None }] };
    let with_invalid_id = pb::DealtIn { seat: 1, player_id: "a\nb".to_owned(), stack: 1, ..pb::DealtIn::default() };

    assert_errors_contain(&[
        (action_error(|message| message.origin = None), "origin must be set"),
        (
            action_error(|message| message.origin.as_mut().expect("an origin").request_hash.truncate(31)),
            "origin.request_hash must be 32 bytes",
        ),
        (action_error(|message| message.events[2].kind = None), "events[2].kind must be set"),
        (action_error(|message| message.salts.truncate(15)), "salts must be complete: 16 bytes for each salt"),
        (action_error(|message| message.salts.clear()), "salts must be 16 bytes for each card"),
        (action_error(|message| message.salts.extend([0; 16])), "salts must be 16 bytes for each card"),
        (action_error(|message| message.proof_nodes.truncate(33)), "proof_nodes must be complete"),
        (dealt(0, 0, None), "events[1].card_dealt.seat must be from 1 to 8"),
        (dealt(9, 0, None), "events[1].card_dealt.seat must be from 1 to 8"),
        (dealt(257, 0, None), "events[1].card_dealt.seat must be from 1 to 8"),
        (dealt(-1, 0, None), "events[1].card_dealt.seat must be from 1 to 8"),
        (dealt(1, 52, None), "events[1].card_dealt.position must be from 0 to 51"),
        (dealt(1, 0, Some(52)), "events[1].card_dealt.card must be from 0 to 51"),
        (dealt(1, 0, Some(256)), "events[1].card_dealt.card must be from 0 to 51"),
        (event_error(Kind::HandShown(shown)), "events[1].hand_shown.cards[0].card must be set"),
        (raised(-1), "events[1].raised.to must be from 0 to 10^15"),
        (raised(1_000_000_000_000_001), "events[1].raised.to must be from 0 to 10^15"),
        (
            event_error(Kind::PotAwarded(pb::PotAwarded { pot: 8, ..Default::default() })),
            "events[1].pot_awarded.pot must be from 0 to 7",
        ),
        (
            opening_error(|opening| opening.deck_origin = 0),
            "hand_opened.deck_origin must be a value that this format has",
        ),
        (
            opening_error(|opening| opening.deck_origin = 3),
            "hand_opened.deck_origin must be a value that this format has",
        ),
        (opening_error(|opening| opening.settings = None), "hand_opened.settings must be set"),
        (opening_error(|opening| opening.root.truncate(31)), "hand_opened.root must be 32 bytes"),
        (opening_error(|opening| opening.dealt_in[1].card_key = vec![1]), "dealt_in[1].card_key must be 32 bytes"),
        (
            opening_error(|opening| opening.dealt_in.push(with_invalid_id)),
            "hand_opened.dealt_in[2].player_id must be 1 to 64",
        ),
    ]);
}

/// The first record of a hand links the hand to its table and to the previous hand. No other record has these links.
#[test]
fn only_a_hands_first_record_has_a_start_field() {
    let link = |edit: fn(&mut pb::HandStart)| start_error(|message| edit(message.start.as_mut().expect("a start")));
    let only_in_first = "start must be set if the record opens a hand, and only then";

    assert_errors_contain(&[
        (start_error(|message| message.start = None), only_in_first),
        (start_error(|message| message.events.clear()), only_in_first),
        (action_error(|message| message.start = Some(pb::HandStart::default())), only_in_first),
        (link(|start| start.table_id.truncate(15)), "start.table_id must be 16 bytes"),
        (link(|start| start.table_hash.clear()), "start.table_hash must be 32 bytes"),
        (link(|start| start.previous_hand_hash.truncate(31)), "start.previous_hand_hash must be 32 bytes"),
        // Equal records must have equal bytes, so "no previous hand" has only one encoding.
        (link(|start| start.previous_hand_hash = vec![0; 32]), "start.previous_hand_hash must be empty"),
    ]);
}

#[test]
fn invalid_field_of_table_record_is_named_in_error() {
    use table_event::Kind::{ChipsAdded, SeatLeft, SeatTaken};
    let occupied = "must be a seat that is occupied in the state";
    let left = |player_id: &str| {
        SeatLeft(pb::SeatLeft { seat: 3, player_id: player_id.to_owned(), chips: 1, ..pb::SeatLeft::default() })
    };
    let second_occupant_in = |seat| {
        occupants_error(|all| {
            let another = pb::Occupant { seat, ..all[0].clone() };
            all.push(another);
        })
    };

    assert_errors_contain(&[
        (table_error(|message| message.event = None), "event.kind must be set"),
        (table_error(|message| message.state = None), "state must be set"),
        (table_error(|message| message.state.as_mut().expect("a state").settings = None), "state.settings must be set"),
        (table_event_error(SeatTaken(pb::SeatTaken { seat: 3, chips: 1, sitting_out: false })), occupied),
        (table_event_error(ChipsAdded(pb::ChipsAdded { seat: 3, chips: 1 })), occupied),
        (
            table_event_error(ChipsAdded(pb::ChipsAdded { seat: 1, chips: -1 })),
            "chips_added.chips must be from 0 to 10^15",
        ),
        (table_event_error(left("")), "seat_left.player_id must be 1 to 64"),
        (occupants_error(|all| all[0].seat = 9), "state.occupants.seat must be from 1 to 8"),
        (occupants_error(|all| all[0].player_id = "x".repeat(65)), "state.occupants.player_id must be 1 to 64"),
        (occupants_error(|all| all[0].card_key.truncate(31)), "state.occupants.card_key must be 32 bytes"),
        (second_occupant_in(1), "state.occupants must be in the order of their seats"),
        (departure_error(|left| left.player_id.clear()), "state.departures.player_id must be 1 to 64"),
        (departure_error(|left| left.chips = -1), "state.departures.chips must be from 0 to 10^15"),
        (settings_error(|settings| settings.seat_count = 1), "state.settings.seat_count must be from 2 to 8"),
        (settings_error(|settings| settings.seat_count = 9), "state.settings.seat_count must be from 2 to 8"),
        (settings_error(|settings| settings.min_buy_in = -1), "state.settings.min_buy_in must be from 0 to 10^15"),
        (
            settings_error(|settings| settings.max_buy_in = Some(-1)),
            "state.settings.max_buy_in must be from 0 to 10^15",
        ),
        (settings_error(|settings| settings.hand = None), "state.settings.hand must be set"),
    ]);
}

#[test]
fn invalid_field_of_cut_is_named_in_error() {
    // Each closure builds a record from its arguments, and returns the decoding error.
    let made = |seat, cut_bytes, pledge_bytes| {
        event_error(Kind::CutMade(pb::CutMade { seat, cut: vec![1; cut_bytes], next_pledge: vec![1; pledge_bytes] }))
    };
    let positions = |count| event_error(Kind::DeckCut(pb::DeckCut { positions: (0..count).collect() }));
    let opened = |pledge_bytes, cut_time_ms, time_to_act_ms| {
        opening_error(|message| {
            (message.dealt_in[0].cut_pledge, message.cut_time_ms) = (vec![1; pledge_bytes], cut_time_ms);
            message.settings.as_mut().expect("settings").time_to_act_ms = time_to_act_ms;
        })
    };
    let pledge =
        |bytes, hand| occupants_error(|all| (all[0].cut_pledge, all[0].pledged_for_hand) = (vec![1; bytes], hand));
    let pledged = |seat| table_event_error(table_event::Kind::CutPledged(pb::CutPledged { seat }));
    let range = "cut_time_ms must be 0, or from 100 to 10000 together with time_to_act_ms";

    assert_errors_contain(&[
        (made(0, 32, 0), "cut_made.seat must be from 1 to 8"),
        (made(1, 0, 0), "cut_made.cut must be 32 bytes"),
        (made(1, 33, 0), "cut_made.cut must be 32 bytes"),
        (made(1, 32, 31), "cut_made.next_pledge must be 32 bytes"),
        (positions(51), "deck_cut.positions must be 52 bytes"),
        (positions(53), "deck_cut.positions must be 52 bytes"),
        (opened(31, 100, 1), "dealt_in[0].cut_pledge must be 32 bytes"),
        (opened(32, 0, 1), "cut_time_ms must be set if a seat has a cut_pledge"),
        (opened(0, 100, 1), "cut_time_ms must be set if a seat has a cut_pledge"),
        (opened(32, 99, 1), range),
        (opened(32, 10_001, 1), range),
        (opened(32, 100, 0), range),
        (settings_error(|message| message.cut_time_ms = 100), range),
        (
            settings_error(|message| (message.cut_time_ms, message.seat_count) = (100, 8)),
            "seat_count must be from 2 to 7",
        ),
        (pledge(31, 1), "occupants.cut_pledge must be 32 bytes"),
        (pledge(32, 0), "pledged_for_hand must be set if there is a cut_pledge"),
        (pledge(0, 1), "pledged_for_hand must be set if there is a cut_pledge"),
        // In the golden record, seat 1 has no pledge and seat 3 is empty.
        (pledged(1), "cut_pledged.seat must be a seat with a pledge"),
        (pledged(3), "cut_pledged.seat must be a seat that is occupied"),
    ]);
}

#[test]
fn invalid_field_of_wallet_record_is_named_in_error() {
    let at_table = |edit: fn(&mut pb::AtTable)| {
        transfer_error(|moved| {
            let Some(transfer::Kind::BuyIn(at)) = &mut moved.kind else { panic!("no buy-in") };
            edit(at);
        })
    };
    let rake = pb::AtTable { table_id: vec![1; 16], table_seq: 1, seat: 1 };

    assert_errors_contain(&[
        (wallet_error(|message| message.transfer = None), "transfer must be set"),
        (wallet_error(|message| message.balance = -1), "balance must be from 0 to 10^15"),
        (transfer_error(|moved| moved.kind = None), "transfer.kind must be set"),
        (transfer_error(|moved| moved.player_id.clear()), "transfer.player_id must be 1 to 64"),
        (transfer_error(|moved| moved.chips = 0), "transfer.chips must be at least 1"),
        (transfer_error(|moved| moved.chips = -1), "transfer.chips must be from 0 to 10^15"),
        (at_table(|at| at.table_id.truncate(15)), "transfer.table_id must be 16 bytes"),
        (at_table(|at| at.seat = 0), "transfer.seat must be from 1 to 8"),
        (transfer_error(|moved| moved.kind = Some(transfer::Kind::Rake(rake))), "transfer.seat must be 0"),
    ]);
}

/// A settlement that opens the deck must contain a valid seed or script.
#[test]
fn invalid_field_of_opened_deck_is_named_in_error() {
    use pb::deck_secret::{From, Script};
    let deck = |from| action_error(|message| message.deck = Some(pb::DeckSecret { from }));
    let script = |order, key_bytes| deck(Some(From::Script(Script { order, salts_key: vec![1; key_bytes] })));

    assert_errors_contain(&[
        (deck(None), "deck.from must be set"),
        (deck(Some(From::Seed(vec![1; 31]))), "deck.seed must be 32 bytes"),
        (deck(Some(From::Seed(vec![1; 33]))), "deck.seed must be 32 bytes"),
        (script(vec![0; 51], 32), "deck.script.order must be 52 cards"),
        (script(vec![0; 53], 32), "deck.script.order must be 52 cards"),
        (script(vec![52; 52], 32), "deck.script.order must be 52 cards"),
        (script(vec![0; 52], 31), "deck.script.salts_key must be 32 bytes"),
    ]);
}

/// Applies `edit` to the settings in a hand record and in a table record. Checks that both get the same error, and
/// returns it without the path to the settings.
fn hand_settings_error(edit: impl Fn(&mut pb::Settings)) -> String {
    let of_hand = opening_error(|opening| edit(opening.settings.as_mut().expect("settings")));
    let of_table = table_error(|message| {
        let table = message.state.as_mut().and_then(|state| state.settings.as_mut());
        edit(table.and_then(|table| table.hand.as_mut()).expect("settings"));
    });

    let error = of_hand.strip_prefix("events[0].hand_opened.settings.").expect(&of_hand).to_owned();
    assert_eq!(of_table.strip_prefix("state.settings.hand."), Some(error.as_str()));
    error
}

#[test]
fn record_with_out_of_range_settings_is_rejected() {
    let rules =
        |edit: fn(&mut pb::HouseRules)| hand_settings_error(|settings| edit(settings.rules.as_mut().expect("rules")));
    let caps = |players: &[i32]| {
        let caps: Vec<_> = players.iter().map(|&players| pb::RakeCap { players, cap: 5 }).collect();
        let rake = pb::Rake { amount: 1, step: 20, caps, none_on_third_street: false };
        hand_settings_error(|settings| settings.rules.as_mut().expect("rules").rake = Some(rake.clone()))
    };
    let stakes = |stakes: pb::Stakes| hand_settings_error(|settings| settings.stakes = Some(stakes));

    // Each case has an error and the field that it must name. Caps must be for 2 to 8 players, in ascending order.
    let cases = [
        (hand_settings_error(|settings| settings.rules = None), "rules"),
        (hand_settings_error(|settings| settings.stakes = None), "stakes"),
        (rules(|rules| rules.preset = 0), "rules.preset"),
        (rules(|rules| rules.suit_order = 0), "rules.suit_order"),
        (rules(|rules| rules.max_raises = 0), "rules.max_raises"),
        (rules(|rules| rules.max_raises = 21), "rules.max_raises"),
        (rules(|rules| rules.max_raises = 257), "rules.max_raises"),
        (rules(|rules| rules.heads_up_cap = 3), "rules.heads_up_cap"),
        (rules(|rules| rules.first_to_show = 5), "rules.first_to_show"),
        (rules(|rules| rules.losing_hands = 0), "rules.losing_hands"),
        (rules(|rules| rules.mucked_hands = -1), "rules.mucked_hands"),
        (rules(|rules| rules.odd_chip = 0), "rules.odd_chip"),
        (rules(|rules| rules.rake = Some(pb::Rake::default())), "rules.rake.amount"),
        (caps(&[1]), "rules.rake.caps"),
        (caps(&[9]), "rules.rake.caps"),
        (caps(&[4, 4]), "rules.rake.caps"),
        (caps(&[4, 3]), "rules.rake.caps"),
        (stakes(pb::Stakes { small_bet: 10, ante: -1, bring_in: 3 }), "stakes.ante"),
        (stakes(pb::Stakes { small_bet: 10, ante: 1, bring_in: -1 }), "stakes.bring_in"),
        (stakes(pb::Stakes { small_bet: 3, ante: 1, bring_in: 3 }), "stakes"),
    ];

    for (error, field) in cases {
        assert!(error.starts_with(&format!("{field} must be ")), "said {error:?}, not {field:?}");
    }
}

#[test]
fn newer_format_is_reported_before_other_errors() {
    // Every kind of record has its format number in the same field.
    let newer = pb::HandRecord { format: FORMAT + 1, ..pb::HandRecord::default() }.encode_to_vec();
    let none = pb::HandRecord::default().encode_to_vec();

    for (record, ..) in golden::all() {
        assert_eq!(record.decode_same_kind(&newer), Err(RecordError::NewerFormat(FORMAT + 1)));
        assert_eq!(field_error(record.decode_same_kind(&none)), "format must be at least 1");
    }
}

#[test]
fn non_canonical_record_encoding_is_rejected() {
    const FORMAT_TAG: u8 = 8;
    const FIELD_111_SET_TO_1: [u8; 3] = [0xf8, 0x06, 1];
    const FORMAT_1_AS_LONG_VARINT: [u8; 3] = [FORMAT_TAG, 0x81, 0];

    for (record, ..) in golden::all() {
        let bytes = record.encode();
        let (format_field, rest) = bytes.split_at(2);
        let unknown_field = [format_field, rest, &FIELD_111_SET_TO_1].concat();
        let duplicate_field = [format_field, rest, format_field].concat();
        let out_of_order = [rest, format_field].concat();
        let longer_number = [&FORMAT_1_AS_LONG_VARINT, rest].concat();

        for changed in [unknown_field, duplicate_field, out_of_order, longer_number] {
            assert_eq!(record.decode_same_kind(&changed), Err(RecordError::NotCanonical));
        }
        assert_matches!(record.decode_same_kind(&[FORMAT_TAG]), Err(RecordError::Malformed(_)));
    }
}
