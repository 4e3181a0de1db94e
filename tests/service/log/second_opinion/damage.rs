//! Builds test cases from changes that anyone can make to an evidence file without the log key.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use razz_dealer::internal::evidence::{Checkpoint, Inclusion};
use razz_dealer::internal::fairness::{CardProof, Commitment, HandRef, SaltsKey, Seed, order};
use serde_json::{Value, json};
use support::requests::{UNKNOWN_ID, player};
use support::six_max::hand_id;

use super::hands::GenuineFiles;
use super::{Case, PROVED, UNREADABLE, from_hex, signer, to_hex};

fn as_list_mut(value: &mut Value) -> &mut Vec<Value> {
    value.as_array_mut().expect("a list")
}

fn replace_first(text: &str, old: &str, new: &str) -> String {
    assert!(text.contains(old), "{old:?} is not in {text}");
    text.replacen(old, new, 1)
}

fn flip_last_byte(value: &mut Value) {
    let mut bytes = STANDARD.decode(value.as_str().expect("a text")).expect("base64");
    *bytes.last_mut().expect("a byte") ^= 1;
    *value = json!(STANDARD.encode(bytes));
}

/// Builds a proof of a card that was never dealt, using the deck in `file`.
fn undealt_card_proof(file: &Value) -> Value {
    let text = |field: &str| file["deck"][field].as_str().expect("a text");
    let seed = Seed::new(from_hex(text("seed")));
    let commitment = Commitment::new(HandRef(hand_id(text("hand_id")).0), &order(&seed), &SaltsKey::of(&seed));
    let CardProof { revealed, path } = commitment.card_proof(51).expect("a position");
    json!({
        "format": "razz.proof.v1", "kind": "card", "hand_id": text("hand_id"), "root": text("root"), "position": 51,
        "card": revealed.card.to_string(), "salt": to_hex(&revealed.salt), "path": path.map(|node| to_hex(&node)),
    })
}

type Edit = fn(&mut Value, &GenuineFiles);

/// Edits to the evidence file "fold with deck".
const DECK_EDITS: &[(&str, Edit, &str)] = &[
    ("card that was never dealt", |file, _| file["cards"] = json!([undealt_card_proof(file)]), "NOT_DEALT"),
    ("deck of another hand", |file, real| file["deck"] = real["showdown with deck"]["deck"].clone(), "OTHER_HAND"),
    ("deck with two cards swapped", |file, _| as_list_mut(&mut file["deck"]["order"]).swap(0, 51), "ORDER_MISMATCH"),
    ("deck of 51 cards", |file, _| as_list_mut(&mut file["deck"]["order"]).truncate(51), "ORDER_LENGTH"),
    ("deck with another seed", |file, _| file["deck"]["seed"] = json!("00".repeat(32)), "ORDER_MISMATCH"),
    ("deck as a script", |file, _| rename_field(&mut file["deck"], "seed", "salts_key"), "WRONG_DECK_ORIGIN"),
    ("deck among the cards", |file, _| file["cards"] = json!([file["deck"]]), UNREADABLE),
    ("null deck", |file, _| file["deck"] = Value::Null, UNREADABLE),
];

/// Edits to the evidence file "void with sealed cards".
const SEALED_CARD_EDITS: &[(&str, Edit, &str)] = &[
    ("changed sealed cards", |file, _| flip_last_byte(&mut file["sealed_cards"]), "NOT_OPENED"),
    ("short sealed cards", |file, _| file["sealed_cards"] = json!("AAAA"), "WRONG_LENGTH"),
    ("sealed paths swapped", |file, _| as_list_mut(&mut file["sealed_paths"]).swap(0, 1), "ROOT_MISMATCH"),
];

/// Edits to the evidence file "fold", which is the view of seat 1.
const FIELD_EDITS: &[(&str, Edit, &str)] = &[
    ("cards in another order", |file, _| as_list_mut(&mut file["cards"]).reverse(), PROVED),
    ("no cards", |file, _| file["cards"] = json!([]), PROVED),
    ("another hand id", |file, _| file["hand_id"] = json!(UNKNOWN_ID), "NOT_IN_LOG"),
    ("changed record", |file, _| flip_last_byte(&mut file["records"][1]), "NOT_IN_LOG"),
    ("last record erased", |file, _| drop(as_list_mut(&mut file["records"]).pop()), "NOT_IN_LOG"),
    ("first record erased", |file, _| drop(as_list_mut(&mut file["records"]).remove(0)), "NOT_IN_LOG"),
    ("records swapped", |file, _| as_list_mut(&mut file["records"]).swap(1, 2), "NOT_IN_LOG"),
    ("empty record added", |file, _| as_list_mut(&mut file["records"]).push(json!("")), "NOT_IN_LOG"),
    ("first record is no protobuf", |file, _| file["records"][0] = json!("////"), "NOT_IN_LOG"),
    ("proof of another leaf", |file, real| file["ended"] = real["void"]["ended"].clone(), "NOT_IN_LOG"),
    ("card with another root", |file, _| file["cards"][0]["root"] = json!("00".repeat(32)), "OTHER_HAND"),
    ("card of another hand", |file, _| file["cards"][1]["hand_id"] = json!(UNKNOWN_ID), "OTHER_HAND"),
    ("another card", |file, _| file["cards"][0]["card"] = file["cards"][1]["card"].clone(), "ROOT_MISMATCH"),
    ("another salt", |file, _| file["cards"][1]["salt"] = json!("00".repeat(16)), "ROOT_MISMATCH"),
    ("short path of a card", |file, _| as_list_mut(&mut file["cards"][0]["path"]).truncate(5), "PATH_LENGTH"),
    ("position 52", |file, _| file["cards"][0]["position"] = json!(52), "POSITION_BEYOND"),
    ("cards of seat 2", |file, real| file["cards"] = real["fold for seat 2"]["cards"].clone(), "WRONG_SEAT"),
    ("another player", |file, _| file["player_id"] = json!(player(2)), "WRONG_SEAT"),
    ("a stranger", |file, _| file["player_id"] = json!("stranger"), "WRONG_SEAT"),
    ("newer format", |file, _| file["format"] = json!("razz.evidence.v2"), UNREADABLE),
    ("unknown field", |file, _| file["note"] = json!(1), UNREADABLE),
    ("missing field", |file, _| rename_field(file, "cards", "sealed_paths"), UNREADABLE),
    ("no records", |file, _| file["records"] = json!([]), UNREADABLE),
    ("record without padding", |file, _| file["records"][1] = json!("AA"), UNREADABLE),
    ("record with unused bits", |file, _| file["records"][1] = json!("AB=="), UNREADABLE),
    ("hand id in upper case", |file, _| file["hand_id"] = json!(UNKNOWN_ID.to_uppercase()), UNREADABLE),
    ("player with a space", |file, _| file["player_id"] = json!("a b"), UNREADABLE),
    ("position 256", |file, _| file["cards"][0]["position"] = json!(256), UNREADABLE),
    ("position with a point", |file, _| file["cards"][0]["position"] = json!(0.0), UNREADABLE),
    ("53 cards", |file, _| file["cards"] = json!(vec![&file["cards"][0]; 53]), UNREADABLE),
    ("short sealed path", |file, _| file["sealed_paths"] = json!([[]]), UNREADABLE),
];

fn rename_field(object: &mut Value, old: &str, new: &str) {
    object[new] = object.as_object_mut().and_then(|fields| fields.remove(old)).expect("a field");
}

/// Returns variants of the inclusion proof in the `ended` field, each with a name and the expected verdict.
fn inclusion_proof_variants(ended: &str) -> Vec<(&'static str, String, &'static str)> {
    let inclusion: Inclusion = ended.parse().expect("a proof");
    let index = inclusion.index();
    let head = inclusion.checkpoint().head();
    let (path, note) = ended.split_once("\n\n").expect("a path and a note");
    let (_, signature) = note.rsplit_once(' ').expect("a signature");
    let mut false_signature = json!(signature.trim_end());
    flip_last_byte(&mut false_signature);
    let false_note = replace_first(note, signature.trim_end(), false_signature.as_str().expect("a text"));
    let false_line = false_note.split_once("\n\n").expect("a line").1;
    let signed_by = |keys: &[_]| format!("{path}\n\n{}", Checkpoint::sign(head, keys).expect("a note"));
    let with_index = |new: String| replace_first(ended, &format!("index {index}\n"), &format!("index {new}\n"));
    let with_hashes = |count| format!("{path}{}\n\n{note}", format!("\n{}", head.root).repeat(count));
    let witness = "\u{2014} witness.example AAAAAAA=\n";

    vec![
        ("two keys", signed_by(&[signer(2), signer(1)]), PROVED),
        ("witnesses", format!("{ended}{}", witness.repeat(99)), PROVED),
        ("extra line", replace_first(ended, "\nindex", "\nextra AAAA\nindex"), PROVED),
        ("key of a stranger", signed_by(&[signer(2)]), "NOT_SIGNED"),
        ("false signature", format!("{path}\n\n{false_note}"), "NOT_SIGNED"),
        ("false second signature", format!("{ended}{false_line}"), "NOT_SIGNED"),
        ("another origin", replace_first(ended, "razz/1\n", "razz/2\n"), "NOT_SIGNED"),
        ("another size", replace_first(ended, &format!("\n{}\n", head.size), "\n1000\n"), "NOT_SIGNED"),
        ("another index", with_index((index - 1).to_string()), "NOT_IN_LOG"),
        ("largest index", with_index(u64::MAX.to_string()), "NOT_IN_LOG"),
        ("long path", with_hashes(1), "NOT_IN_LOG"),
        ("short path", format!("{}\n\n{note}", path.rsplit_once('\n').expect("a hash").0), "NOT_IN_LOG"),
        ("endless path", with_hashes(65), UNREADABLE),
        ("index with a leading zero", with_index(format!("0{index}")), UNREADABLE),
        ("too many signatures", format!("{ended}{}", witness.repeat(100)), UNREADABLE),
        ("no signature", ended.split('\u{2014}').next().expect("a text").to_owned(), UNREADABLE),
        ("hyphen for the dash", replace_first(ended, "\u{2014}", "-"), UNREADABLE),
        ("no last line feed", ended.trim_end().to_owned(), UNREADABLE),
        ("note with CRLF", format!("{path}\n\n{}", note.replace('\n', "\r\n")), UNREADABLE),
    ]
}

/// Returns valid and invalid encodings of `file`, each with a name and the expected verdict.
fn encoding_variants(file: &Value) -> Vec<(&'static str, Vec<u8>, &'static str)> {
    let text = file.to_string();
    let marked = format!("\u{feff}{text}");
    vec![
        ("byte order mark", marked.clone().into(), PROVED),
        ("UTF-16", marked.encode_utf16().flat_map(u16::to_le_bytes).collect(), PROVED),
        ("indented with CRLF", format!("{file:#}").replace('\n', "\r\n").into(), PROVED),
        (
            "escapes",
            text.replace('/', "\\/").replace('\u{2014}', "\\u2014").replace("razz", "\\u0072azz").into(),
            PROVED,
        ),
        ("half a surrogate", replace_first(&text, "razz/1", "\\ud800").into(), UNREADABLE),
        ("field twice", replace_first(&text, "{", "{\"cards\":[],").into(), UNREADABLE),
        ("inner field twice", replace_first(&text, "\"kind\":", "\"kind\":\"card\",\"kind\":").into(), UNREADABLE),
        ("cut off", text.as_bytes()[..text.len() / 2].into(), UNREADABLE),
        ("written twice", text.repeat(2).into(), UNREADABLE),
        ("deeply nested", "[".repeat(100_000).into(), UNREADABLE),
        ("empty", Vec::new(), UNREADABLE),
    ]
}

pub fn damaged_cases(real: &GenuineFiles) -> Vec<Case> {
    let mut cases = encoding_variants(&real["fold"]);
    for (base, edits) in
        [("fold", FIELD_EDITS), ("fold with deck", DECK_EDITS), ("void with sealed cards", SEALED_CARD_EDITS)]
    {
        for &(name, edit, expected) in edits {
            let mut file = real[base].clone();
            edit(&mut file, real);
            assert_ne!(file, real[base], "{name} changes nothing");
            cases.push((name, file.to_string().into(), expected));
        }
    }

    let mut file = real["fold"].clone();
    for (name, ended, expected) in inclusion_proof_variants(real["fold"]["ended"].as_str().expect("a proof")) {
        file["ended"] = json!(ended);
        cases.push((name, file.to_string().into(), expected));
    }
    cases.into_iter().map(|(name, bytes, expected)| (name.to_owned(), bytes, expected)).collect()
}
