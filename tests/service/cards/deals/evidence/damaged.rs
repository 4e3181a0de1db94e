//! Tests evidence files of an honest hand that were tampered with, or merely saved in a different encoding or layout.

use std::sync::OnceLock;

use razz_dealer::internal::engine::{Outcome, Seat, Viewer};
use razz_dealer::internal::evidence::{Signer, verdict_name, verdict_with_warnings};
use serde_json::{Value, json};
use support::forger::{ForgedHand, signer, viewer_in_seat};
use support::verifiers::verdict;

use super::work_dir::{FALSE, assert_messages};

type Change<'a> = &'a dyn Fn(&mut Value);

/// Returns a settled hand that has no showdown, no warning and no open deck, together with two of its seats.
pub(super) fn plain_hand() -> (ForgedHand, [Seat; 2]) {
    static FOUND: OnceLock<(ForgedHand, [Seat; 2])> = OnceLock::new();
    let plain = |forged: ForgedHand| {
        let hand = forged.replay().filter(|hand| hand.shown().count() == 0 && hand.rake_taken().units() > 0)?;
        let seats = [hand.players().next()?.0, hand.players().next_back()?.0];
        let is_settled = hand.outcome() == Some(&Outcome::Settled);
        let has_warning =
            || !verdict_with_warnings(forged.json(&Viewer::Public), &[signer().verifier().clone()]).1.is_empty();
        (is_settled && !has_warning() && forged.records.len() > 5 && !hand.opening().settings.open_decks)
            .then_some((forged, seats))
    };
    FOUND.get_or_init(|| ForgedHand::random_hands().find_map(plain).expect("a hand")).clone()
}

pub(super) fn parse_json(text: &str) -> Value {
    serde_json::from_str(text).expect("JSON")
}

fn replace_text(value: &mut Value, old: &str, new: &str) {
    let text = value.as_str().filter(|text| text.contains(old)).expect("a text with it");
    *value = text.replacen(old, new, 1).into();
}

fn array_mut<'a>(file: &'a mut Value, name: &str) -> &'a mut Vec<Value> {
    file[name].as_array_mut().expect("a list")
}

#[test]
fn each_change_to_evidence_gets_expected_verdict() {
    let (forged, [own, other]) = plain_hand();
    let file = parse_json(&forged.json(&viewer_in_seat(own)));
    let of_other = parse_json(&forged.json(&viewer_in_seat(other)))["cards"][0].clone();
    let deck = parse_json(&forged.json(&Viewer::Auditor))["deck"].clone();
    let mut undealt = forged.evidence(&Viewer::Public);
    undealt.cards.push(forged.commitment().card_proof(51).expect("a card"));
    let undealt = parse_json(&undealt.to_json(forged.commitment().root()))["cards"][0].clone();
    let other_id = json!("02020202-0202-0202-0202-020202020202");
    let zeros = json!("0".repeat(64));
    let with_deck = |file: &mut Value, name: &str, value: &Value| {
        file["deck"] = deck.clone();
        file["deck"][name] = value.clone();
    };

    let not_in_log = "the file or the stored records were changed";
    let other_hand = "does not belong to this hand";
    // Each case has the verdict, a part of its message, and the change to the file.
    let cases: [(&str, &str, Change); 30] = [
        ("PROVED", "PROVED", &|_| ()),
        ("PROVED", "PROVED", &|json| array_mut(json, "cards").clear()),
        ("PROVED", "PROVED", &|json| json["deck"] = deck.clone()),
        ("NOT_SIGNED", "signature is invalid", &|json| replace_text(&mut json["ended"], "\n5\n", "\n6\n")),
        ("NOT_SIGNED", "none of your keys", &|json| replace_text(&mut json["ended"], "razz/1\n", "razz/2\n")),
        ("NOT_IN_LOG", not_in_log, &|json| replace_text(&mut json["ended"], "index 2", "index 3")),
        ("NOT_IN_LOG", not_in_log, &|json| json["hand_id"] = other_id.clone()),
        ("NOT_IN_LOG", not_in_log, &|json| drop(array_mut(json, "records").pop())),
        ("NOT_IN_LOG", not_in_log, &|json| array_mut(json, "records").swap(1, 2)),
        ("NOT_IN_LOG", not_in_log, &|json| json["records"][0] = json!("AAAA")),
        ("NOT_IN_LOG", not_in_log, &|json| json["records"][1] = json!("")),
        ("OTHER_HAND", other_hand, &|json| json["cards"][0]["hand_id"] = other_id.clone()),
        ("OTHER_HAND", other_hand, &|json| json["cards"][0]["root"] = zeros.clone()),
        ("OTHER_HAND", "the deck does not belong", &|json| with_deck(json, "root", &zeros)),
        ("PATH_LENGTH", "the path has 0 nodes", &|json| json["cards"][0]["path"] = json!([])),
        ("POSITION_BEYOND", "position 52 is not in the deck", &|json| json["cards"][0]["position"] = json!(52)),
        ("ROOT_MISMATCH", "the proof leads to root", &|json| json["cards"][0]["card"] = of_other["card"].clone()),
        ("NOT_DEALT", "this card was never dealt", &|json| json["cards"][0] = undealt.clone()),
        ("WRONG_SEAT", "was dealt to seat", &|json| json["cards"][0] = of_other.clone()),
        ("WRONG_SEAT", "was dealt to seat", &|json| json["player_id"] = json!("mallory")),
        ("ORDER_LENGTH", "the deck: the order has 0 cards", &|json| with_deck(json, "order", &json!([]))),
        ("UNREADABLE", r#"no field "note""#, &|json| json["note"] = json!("checked")),
        ("UNREADABLE", "in another format", &|json| json["format"] = json!("razz.evidence.v2")),
        ("UNREADABLE", r#"at least one of "records""#, &|json| json["records"] = json!([])),
        ("UNREADABLE", "record 1: expected a string in standard base64", &|json| json["records"][0] = json!("AAA")),
        ("UNREADABLE", "invalid type: null", &|json| json["deck"] = Value::Null),
        ("UNREADABLE", r#"deck: expected "kind": "deck""#, &|json| json["deck"] = of_other.clone()),
        ("UNREADABLE", "at most 52", &|json| json["cards"] = vec![json["cards"][0].clone(); 53].into()),
        ("UNREADABLE", "lists of 6 hashes", &|json| json["sealed_paths"] = json!([[]])),
        ("UNREADABLE", "ended: expected the first line", &|json| replace_text(&mut json["ended"], "\n", "\r\n")),
    ];

    let mut messages = Vec::new();
    for (number, (name, message, change)) in cases.into_iter().enumerate() {
        let mut changed = file.clone();
        change(&mut changed);
        assert_eq!(verdict(changed.to_string()), name, "case {number}");
        messages.push((changed.to_string(), message));
    }
    assert_messages(&messages, FALSE);
}

#[test]
fn evidence_verifies_only_with_house_key() {
    let file = plain_hand().0.json(&Viewer::Public);
    let [house, other] = [3, 4].map(|seed| Signer::new("poker.example/razz/1", &[seed; 32]).expect("a key"));
    let [house, other] = [house.verifier().clone(), other.verifier().clone()];
    let cases = [(vec![], "UNCHECKED"), (vec![other.clone()], "NOT_SIGNED"), (vec![other, house], "PROVED")];

    for (keys, name) in cases {
        assert_eq!(verdict_name(&file, &keys), name);
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn evidence_parser_accepts_common_encodings_and_enforces_limits() {
    const MAX_FILE_BYTES: usize = 16 * 1024 * 1024;
    let (forged, [own, _]) = plain_hand();
    let file = forged.json(&viewer_in_seat(own));
    assert!(file.is_ascii(), "no code page can damage it");
    // Unlike the original file, this form does not escape the dash that begins the signature line.
    let compact = parse_json(&file).to_string();
    let utf16 = |bytes: fn(u16) -> [u8; 2]| format!("\u{feff}{compact}").encode_utf16().flat_map(bytes).collect();
    let padded = |bytes: usize| (file.clone() + &" ".repeat(bytes - file.len())).into();
    let with_records = |more: &str| file.replacen("\"records\": [", &format!("\"records\": [{more}"), 1).into();

    let cases: [(Vec<u8>, &str); 13] = [
        (compact.clone().into(), "PROVED"),
        (format!("\u{feff}{compact}").into(), "PROVED"),
        (utf16(u16::to_le_bytes), "PROVED"),
        (utf16(u16::to_be_bytes), "PROVED"),
        (file.replace('\n', "\r\n").into(), "PROVED"),
        (file.replace('/', "\\/").replace("salt", "\\u0073alt").into(), "PROVED"),
        (padded(MAX_FILE_BYTES), "PROVED"),
        (padded(MAX_FILE_BYTES + 1), "UNREADABLE"),
        // These two repeat a field, and the rest exceed the limits on values, record size and nesting.
        (file.replacen('{', "{\"\\u0063ards\": [],", 1).into(), "UNREADABLE"),
        (file.replacen("\"kind\"", "\"kind\": \"card\", \"kind\"", 1).into(), "UNREADABLE"),
        (with_records(&"\"\",".repeat(500_000)), "UNREADABLE"),
        (with_records(&format!("\"{}\",", "A".repeat(400_000))), "UNREADABLE"),
        ("[".repeat(100_000).into(), "UNREADABLE"),
    ];

    for (number, (bytes, name)) in cases.into_iter().enumerate() {
        assert_eq!(verdict(bytes), name, "case {number}");
    }
}
