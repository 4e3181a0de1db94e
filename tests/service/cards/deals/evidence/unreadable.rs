//! Tests that `verify` says why it cannot use a file or a key.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use razz_dealer::internal::engine::{Card, Viewer};
use razz_dealer::internal::evidence::{Checkpoint, Head, Signer, verdict_name};
use razz_dealer::internal::fairness::PATH_NODES;
use serde_json::{Value, json};
use support::forger::signer;

use super::command::card_proof_json;
use super::damaged::{parse_json, plain_hand};
use super::work_dir::{FALSE, UNUSABLE, VALID, WorkDir, assert_messages};

const MAX_FILE_BYTES: usize = 16 << 20;
const MAX_RECORD_BYTES: usize = 256 << 10;
const MAX_VALUES: usize = 500_000;
const MAX_SEALED_CARDS: usize = 3;

#[test]
fn each_field_of_evidence_must_have_its_type_and_size() {
    let (forged, _) = plain_hand();
    let honest = parse_json(&forged.json(&Viewer::Auditor));
    let card = parse_json(&card_proof_json(&forged, 0));
    let with = |name: &str, value: Value| {
        let mut file = honest.clone();
        file[name] = value;
        file.to_string()
    };
    let record = |bytes| with("records", json!([STANDARD.encode(vec![0; bytes])]));
    let paths = |count, nodes| with("sealed_paths", json!(vec![vec!["0".repeat(64); nodes]; count]));
    let wrong_paths = "sealed_paths: expected at most 3 lists of 6 hashes";

    let cases = [
        (record(MAX_RECORD_BYTES), "NOT_IN_LOG"),
        (record(MAX_RECORD_BYTES + 1), "record 1: expected at most 256 KiB"),
        (paths(MAX_SEALED_CARDS, PATH_NODES), "PROVED"),
        (paths(MAX_SEALED_CARDS + 1, PATH_NODES), wrong_paths),
        (paths(1, PATH_NODES + 1), wrong_paths),
        (with("sealed_paths", json!([1])), wrong_paths),
        (with("sealed_cards", json!("?")), "sealed_cards: expected a string in standard base64"),
        (with("cards", vec![card; Card::COUNT].into()), "PROVED"),
        (with("cards", json!([honest["deck"]])), r#"cards[0]: expected "kind": "card""#),
        (with("player_id", json!("a b")), "player_id: expected 1 to 64 printable ASCII characters"),
    ];

    assert_messages(&cases, FALSE);
}

/// The command stops reading at the same limit, so only a caller of the library reaches this check.
#[test]
fn library_rejects_evidence_above_the_size_limit() {
    let file = plain_hand().0.json(&Viewer::Public);
    let padding = " ".repeat(MAX_FILE_BYTES + 1 - file.len());

    assert_eq!(verdict_name(file.clone() + &padding[1..], &[]), "UNCHECKED");
    assert_eq!(verdict_name(file + &padding, &[]), "UNREADABLE");
}

#[test]
fn evidence_must_be_text_but_may_be_wrapped_in_a_response() {
    let (forged, _) = plain_hand();
    let file = forged.json(&Viewer::Public);
    let utf16 = |bytes: fn(u16) -> [u8; 2]| format!("\u{feff}{file}").encode_utf16().flat_map(bytes).collect();
    let encode = |response: Value| response.to_string().into_bytes();
    let not_text = "expected text in UTF-8, or in UTF-16";
    let no_format = r#"expected an object with "format""#;

    let cases = [
        (utf16(u16::to_le_bytes), "PROVED"),
        (utf16(u16::to_be_bytes), "PROVED"),
        ([utf16(u16::to_le_bytes), vec![b' ']].concat(), not_text),
        (b"\xfe\xff\xd8\0".into(), not_text),
        (b"{\xff}".into(), not_text),
        (encode(json!(file)), "PROVED"),
        (encode(json!({ "evidence": file, "confidential": true, "$typeName": "Response" })), "PROVED"),
        (encode(json!({ "evidence": file, "other": 1 })), no_format),
        (encode(json!({ "evidence": card_proof_json(&forged, 0) })), no_format),
        (vec![b','; MAX_VALUES], "expected value at line 1"),
        (vec![b','; MAX_VALUES + 1], "expected at most 500000 commas and opening brackets"),
    ];

    assert_messages(&cases, UNUSABLE);
}

#[test]
fn file_of_another_kind_gets_advice() {
    let cases = [
        (r#"{"table_id":"a"}"#, "it has receipts, so put --receipts before it"),
        ("\u{feff}{\"table_id\":\"a\"}", "it has receipts, so put --receipts before it"),
        (" \n", "It is empty."),
        ("PK\x03\x04", "It is a compressed file."),
        ("%PDF", "It is a document or a picture."),
        ("<html>", "It is a web page."),
        ("bplist", "It is a web page."),
        ("razz.evidence.v1 razz.evidence.v1", "It holds evidence more than once."),
        ("razz.evidence.v2", "It is evidence in another format."),
        ("Code: 5 Message: no", "It is an error message from the house."),
        ("HTTP/1.1 200 OK", "It begins with the headers of a response."),
        ("evidence: text", "It is a response as a program prints it."),
        ("Response(evidence='text')", "It is a response as a program prints it."),
        (r#"{"format": "razz.evidence.v1""#, "It seems to be cut off"),
        ("PokerStars Hand #1", "It is a hand history"),
        ("Code: 5", "Download the evidence of the hand"),
        ("Message: no", "Download the evidence of the hand"),
    ];

    assert_messages(&cases, UNUSABLE);
}

#[test]
fn key_file_must_leave_no_doubt_about_which_keys_are_trusted() {
    let dir = WorkDir::new();
    dir.write("hand.json", plain_hand().0.json(&Viewer::Public));
    let house = signer().verifier().to_string();
    let other = Signer::new(signer().verifier().name(), &[4; 32]).expect("a key").verifier().to_string();
    let cases = [
        (format!("Our key is \"{house}\"."), VALID, "PROVED"),
        (format!("- {other} # the old key\n- {house}"), VALID, "PROVED"),
        (format!("{other} # {house}"), FALSE, "none of your keys has signed"),
        (format!("{other}\nstolen: {house}"), UNUSABLE, "put # before all other text"),
        (format!("{house} {}", other.replace("/1+", "/2+")), UNUSABLE, "a key that matches its id"),
        (format!("{house} a+b+c"), UNUSABLE, "expected a verifier key: NAME+ID+KEY"),
        (format!("{house} {}", *signer().to_secret_text()), UNUSABLE, "this is the secret key of a log"),
        (" \n".to_owned(), UNUSABLE, "expected a verifier key, but it is empty"),
        ("no key".to_owned(), UNUSABLE, "expected a verifier key: NAME+ID+KEY"),
    ];

    for (keys, code, message) in cases {
        dir.write("key", keys);
        dir.verify("hand.json --verifier-key key", code, &[message]);
    }
}

#[test]
fn damaged_checkpoint_is_reported_even_before_an_intact_one() {
    let dir = WorkDir::new();
    let intact = Checkpoint::sign(Head::default(), &[signer()]).expect("a note");
    let without_size = intact.replace("\n0\n", "\n");
    dir.write("saved", without_size + &intact);

    let message = "expected a checkpoint: the name of a log, a size, a root and a signature";
    dir.run("reconcile --database unused.db --checkpoint saved --verifier-key key", UNUSABLE, &[message]);
}
