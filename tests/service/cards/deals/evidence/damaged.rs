//! Tests evidence files of an honest hand that were tampered with, or merely saved in a different encoding or layout.

use razz_dealer::engine::{Outcome, Seat, Viewer};
use razz_dealer::evidence::{Signer, answer, first_word};
use serde_json::{Value, json};
use support::forger::{Forged, signer, view_of};
use support::verifiers::verdict;

type Change<'a> = &'a dyn Fn(&mut Value);

/// Returns a settled hand that has no showdown, no warning and no open deck, together with two of its seats.
pub(super) fn plain_hand() -> (Forged, [Seat; 2]) {
    let plain = |forged: Forged| {
        let hand = forged.replayed().filter(|hand| hand.shown().count() == 0 && hand.rake_taken().units() > 0)?;
        let seats = [hand.players().next()?.0, hand.players().next_back()?.0];
        let is_settled = hand.outcome() == Some(&Outcome::Settled);
        let has_warning = || !answer(forged.json(&Viewer::Public).into(), &[signer().verifier().clone()]).1.is_empty();
        (is_settled && !has_warning() && forged.records.len() > 5 && !hand.opening().settings.open_decks)
            .then_some((forged, seats))
    };
    Forged::randoms().find_map(plain).expect("a hand")
}

fn parsed(text: &str) -> Value {
    serde_json::from_str(text).expect("JSON")
}

fn replace(value: &mut Value, old: &str, new: &str) {
    let text = value.as_str().filter(|text| text.contains(old)).expect("a text with it");
    *value = text.replacen(old, new, 1).into();
}

fn list<'a>(file: &'a mut Value, name: &str) -> &'a mut Vec<Value> {
    file[name].as_array_mut().expect("a list")
}

#[test]
fn each_change_has_its_name() {
    let (forged, [own, other]) = plain_hand();
    let file = parsed(&forged.json(&view_of(own)));
    let of_other = parsed(&forged.json(&view_of(other)))["cards"][0].clone();
    let deck = parsed(&forged.json(&Viewer::Auditor))["deck"].clone();
    let mut undealt = forged.evidence(&Viewer::Public);
    undealt.cards.push(forged.commitment().card_proof(51).expect("a card"));
    let undealt = parsed(&undealt.to_json(forged.commitment().root()))["cards"][0].clone();
    let (other_id, zeros) = (json!("02020202-0202-0202-0202-020202020202"), json!("0".repeat(64)));
    let with_deck = |file: &mut Value, name: &str, value: &Value| {
        file["deck"] = deck.clone();
        file["deck"][name] = value.clone();
    };
    let cases: [(&str, Change); 30] = [
        ("PROVED", &|_| ()),
        ("PROVED", &|it| list(it, "cards").clear()),
        ("PROVED", &|it| it["deck"] = deck.clone()),
        ("NOT_SIGNED", &|it| replace(&mut it["ended"], "\n5\n", "\n6\n")),
        ("NOT_SIGNED", &|it| replace(&mut it["ended"], "razz/1\n", "razz/2\n")),
        ("NOT_IN_LOG", &|it| replace(&mut it["ended"], "index 2", "index 3")),
        ("NOT_IN_LOG", &|it| it["hand_id"] = other_id.clone()),
        ("NOT_IN_LOG", &|it| drop(list(it, "records").pop())),
        ("NOT_IN_LOG", &|it| list(it, "records").swap(1, 2)),
        ("NOT_IN_LOG", &|it| it["records"][0] = json!("AAAA")),
        ("NOT_IN_LOG", &|it| it["records"][1] = json!("")),
        ("OTHER_HAND", &|it| it["cards"][0]["hand_id"] = other_id.clone()),
        ("OTHER_HAND", &|it| it["cards"][0]["root"] = zeros.clone()),
        ("OTHER_HAND", &|it| with_deck(it, "root", &zeros)),
        ("PATH_LENGTH", &|it| it["cards"][0]["path"] = json!([])),
        ("POSITION_BEYOND", &|it| it["cards"][0]["position"] = json!(52)),
        ("ROOT_MISMATCH", &|it| it["cards"][0]["card"] = of_other["card"].clone()),
        ("NOT_DEALT", &|it| it["cards"][0] = undealt.clone()),
        ("WRONG_SEAT", &|it| it["cards"][0] = of_other.clone()),
        ("WRONG_SEAT", &|it| it["player_id"] = json!("mallory")),
        ("ORDER_LENGTH", &|it| with_deck(it, "order", &json!([]))),
        ("UNREADABLE", &|it| it["note"] = json!("checked")),
        ("UNREADABLE", &|it| it["format"] = json!("razz.evidence.v2")),
        ("UNREADABLE", &|it| it["records"] = json!([])),
        ("UNREADABLE", &|it| it["records"][0] = json!("AAA")),
        ("UNREADABLE", &|it| it["deck"] = Value::Null),
        ("UNREADABLE", &|it| it["deck"] = of_other.clone()),
        ("UNREADABLE", &|it| it["cards"] = vec![it["cards"][0].clone(); 53].into()),
        ("UNREADABLE", &|it| it["sealed_paths"] = json!([[]])),
        ("UNREADABLE", &|it| replace(&mut it["ended"], "\n", "\r\n")),
    ];
    for (number, (name, change)) in cases.into_iter().enumerate() {
        let mut changed = file.clone();
        change(&mut changed);
        assert_eq!(verdict(changed.to_string()), name, "case {number}");
    }
}

#[test]
fn only_the_key_of_the_house_proves_evidence() {
    let file = plain_hand().0.json(&Viewer::Public);
    let [house, other] = [3, 4].map(|seed| Signer::new("poker.example/razz/1", &[seed; 32]).expect("a key"));
    let [house, other] = [house.verifier().clone(), other.verifier().clone()];
    let cases = [(vec![], "UNCHECKED"), (vec![other.clone()], "NOT_SIGNED"), (vec![other, house], "PROVED")];
    for (keys, name) in cases {
        assert_eq!(first_word(file.clone().into(), &keys), name);
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn a_file_may_be_saved_in_any_usual_way() {
    let (forged, [own, _]) = plain_hand();
    let file = forged.json(&view_of(own));
    assert!(file.is_ascii(), "no code page can damage it");
    // This has the dash of the signature line as it is.
    let compact = parsed(&file).to_string();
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
        (padded(16 << 20), "PROVED"),
        (padded((16 << 20) + 1), "UNREADABLE"),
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
