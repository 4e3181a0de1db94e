//! Checks that both verifiers accept the same files when a value is written in an unusual way or the JSON is invalid.

use std::collections::BTreeSet;
use std::fs;
use std::process::Command;

use chacha20::ChaCha20Rng;
use chacha20::rand_core::SeedableRng;
use razz_dealer::internal::encoding;
use razz_dealer::internal::evidence::ProofFile;
use razz_dealer::internal::fairness::{HandRef, Seed};
use razz_dealer::internal::world::World;
use serde_json::Value;
use support::command::OutputWithTimeout;

use super::proof_file::{CommittedDeck, hex};
use super::tamper::random_below;
use super::{ACCEPTED, assert_outcome, file_verdict, str_field};

const MAX_BYTES: usize = 256 << 10;
const MAX_DEPTH: usize = 16;

const READABLE: bool = true;
const UNREADABLE: bool = false;

/// Edits to a card proof: the old text, the new text, and whether the result is a readable proof file.
const CARD_PROOF_EDITS: &[(&str, &str, bool)] = &[
    // Any JSON whitespace is allowed between values, and the order of fields does not matter.
    (r#","kind":"card""#, " , \r\n\t\"kind\" : \"card\"", READABLE),
    (r#"{"card":"#, "\n {\"card\":", READABLE),
    (r#","kind":"card","#, ",", UNREADABLE),
    (r#"{"card":"#, r#"{"kind":"card","card":"#, UNREADABLE),
    // A duplicate field, with the same value or a different one, placed first or last.
    (r#""position":10"#, r#""position":10,"position":10"#, UNREADABLE),
    (r#""position":10"#, r#""position":11,"position":10"#, UNREADABLE),
    (r#""position":10"#, r#""position":NaN,"position":10"#, UNREADABLE),
    (r#""position":10"#, r#""position":1E400,"position":10"#, UNREADABLE),
    // Numbers.
    (r#""position":10"#, r#""position":10.0"#, UNREADABLE),
    (r#""position":10"#, r#""position":1e1"#, UNREADABLE),
    (r#""position":10"#, r#""position":1E+1"#, UNREADABLE),
    (r#""position":10"#, r#""position":+10"#, UNREADABLE),
    (r#""position":10"#, r#""position":-10"#, UNREADABLE),
    (r#""position":10"#, r#""position":-0"#, UNREADABLE),
    (r#""position":10"#, r#""position":010"#, UNREADABLE),
    (r#""position":10"#, r#""position":1_0"#, UNREADABLE),
    (r#""position":10"#, r#""position":0xa"#, UNREADABLE),
    (r#""position":10"#, r#""position":"10""#, UNREADABLE),
    (r#""position":10"#, r#""position":١٠"#, UNREADABLE),
    (r#""position":10"#, r#""position":256"#, UNREADABLE),
    (r#""position":10"#, r#""position":266"#, UNREADABLE),
    (r#""position":10"#, r#""position":18446744073709551626"#, UNREADABLE),
    (r#""position":10"#, r#""position":1E400"#, UNREADABLE),
    (r#""position":10"#, r#""position":NaN"#, UNREADABLE),
    (r#""position":10"#, r#""position":-Infinity"#, UNREADABLE),
    (r#""position":10"#, r#""position":null"#, UNREADABLE),
    (r#""position":10"#, r#""position":true"#, UNREADABLE),
    (r#""position":10"#, r#""position":[10]"#, UNREADABLE),
    // Hand IDs.
    ("abababab-abab-abab-abab-abababababab", "ABABABAB-ABAB-ABAB-ABAB-ABABABABABAB", UNREADABLE),
    ("abababab-abab-abab-abab-abababababab", "{abababab-abab-abab-abab-abababababab}", UNREADABLE),
    ("abababab-abab-abab-abab-abababababab", "urn:uuid:abababab-abab-abab-abab-abababababab", UNREADABLE),
    ("abababab-abab-abab-abab-abababababab", "abababababababababababababababab", UNREADABLE),
    ("abababab-abab-abab-abab-abababababab", " abababab-abab-abab-abab-abababababab", UNREADABLE),
    // Hex strings. These edits prepend to the existing digits, which makes the value too long.
    (r#""salt":""#, r#""salt":" "#, UNREADABLE),
    (r#""salt":""#, r#""salt":"0x"#, UNREADABLE),
    (r#""salt":""#, r#""salt":"00"#, UNREADABLE),
    (r#""root":""#, r#""root":"0"#, UNREADABLE),
    // Cards.
    (r#"{"card":""#, r#"{"card":" "#, UNREADABLE),
    (r#"{"card":"Th""#, r#"{"card":"th""#, UNREADABLE),
    (r#"{"card":"Th""#, r#"{"card":"TH""#, UNREADABLE),
    (r#"{"card":"Th""#, r#"{"card":"T♥""#, UNREADABLE),
    (r#"{"card":"Th""#, r#"{"card":"10h""#, UNREADABLE),
    (r#"{"card":"Th""#, r#"{"card":"Td""#, READABLE),
    // Escapes in values and in field names, lone surrogates, and raw control characters.
    (r#""kind":"card""#, r#""kind":"c\u0061rd""#, UNREADABLE),
    (r#""kind":"card""#, r#""k\u0069nd":"card""#, UNREADABLE),
    (r#""kind":"card""#, r#""kind":"card","\ud800":1"#, UNREADABLE),
    (r#""kind":"card""#, r#""kind":"\ud800","kind":"card""#, UNREADABLE),
    (r#""kind":"card""#, "\"kind\":\"card\n\"", UNREADABLE),
    (r#""kind":"card""#, "\"kind\":\"card\0\"", UNREADABLE),
    // Syntax that some lenient parsers accept as JSON.
    (r#""kind":"card""#, r"'kind':'card'", UNREADABLE),
    (r#""kind":"card""#, r#"kind:"card""#, UNREADABLE),
    (r#""kind":"card","#, r#""kind":"card",,"#, UNREADABLE),
    (r#""kind":"card","#, r#""kind":"card",/* a card */"#, UNREADABLE),
    (r#""kind":"card","#, "\"kind\":\"card\",\u{a0}", UNREADABLE),
    (r#""kind":"card","#, "\"kind\":\"card\",\u{c}", UNREADABLE),
    (r#"{"card":"#, "\u{feff}{\"card\":", READABLE),
    (r#"{"card":"#, " \u{feff}{\"card\":", UNREADABLE),
    (r#"{"card":"#, r#"{}{"card":"#, UNREADABLE),
    (r#"{"card":"#, r#"[{"card":"#, UNREADABLE),
];

/// Edits like those in `CARD_PROOF_EDITS`, applied to the nested objects of a proof of several cards.
const HAND_PROOF_EDITS: &[(&str, &str, bool)] = &[
    (r#""position":10"#, r#""position" : 10"#, READABLE),
    (r#""position":10"#, r#""position":10,"position":10"#, UNREADABLE),
    (r#""position":10"#, r#""position":4,"position":10"#, UNREADABLE),
    (r#""position":10"#, r#""position":10.0"#, UNREADABLE),
    (r#""position":10"#, r#""position":10,"seat":1"#, UNREADABLE),
];

/// A Python script that prints the Python verifier's verdict on each file.
const VERDICT_SCRIPT: &str = "
import sys
from verify_proof import Unreadable, outcome, parse
for path in sys.argv[1:]:
    with open(path, 'rb') as file:
        raw = file.read()
    try:
        print(outcome(parse(raw)))
    except Unreadable:
        print('UNREADABLE')
";

/// Returns the verdict on each file, after checking that both verifiers agree on it.
fn agreed_verdicts(files: &[Vec<u8>]) -> Vec<String> {
    let folder = tempfile::tempdir().expect("a folder");
    let mut command = Command::new("python3");
    command.current_dir(support::root().join("docs/examples")).args(["-BS", "-c", VERDICT_SCRIPT]);
    for (number, file) in files.iter().enumerate() {
        let path = folder.path().join(number.to_string());
        fs::write(&path, file).expect("written");
        command.arg(path);
    }

    let ended = command.output_with_timeout().expect("python3 is needed for this test");
    assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
    let python: Vec<String> = String::from_utf8(ended.stdout).expect("text").lines().map(str::to_owned).collect();
    assert_eq!(python.len(), files.len());

    for (file, python) in files.iter().zip(&python) {
        let ours = encoding::decode(file).strict().map_or("UNREADABLE", |text| file_verdict(&text));
        assert_eq!(ours, python, "{}", preview(file));
    }
    python
}

fn preview(file: &[u8]) -> String {
    String::from_utf8_lossy(&file[..file.len().min(1000)]).into_owned()
}

/// Returns a proof of one card and a proof of several cards.
fn sample_proofs() -> [String; 2] {
    let hand = CommittedDeck::from_seed(HandRef([0xab; 16]), Seed::new([8; 32]));
    [hand.card_proof(10).to_string(), hand.hand_proof(&[4, 10]).to_string()]
}

#[test]
fn malformed_proof_file_is_rejected_with_its_reason() {
    let [card, several] = sample_proofs();
    let padded = |bytes: usize| card.clone() + &" ".repeat(bytes - card.len());
    let nested = |depth: usize| "[".repeat(depth) + &"]".repeat(depth);
    let with = |name: &str, value: Value| {
        let mut proof: Value = card.parse().expect("JSON");
        proof[name] = value;
        proof.to_string()
    };
    let cases = [
        (padded(MAX_BYTES), ACCEPTED),
        (padded(MAX_BYTES + 1), "it is too large; expected at most 256 KiB"),
        (nested(MAX_DEPTH), "expected an object"),
        (nested(MAX_DEPTH + 1), "it is nested too deeply; expected at most 16 levels"),
        ("{".repeat(MAX_DEPTH + 1), "it is nested too deeply"),
        (card.replace("kind", r"k\u0069nd"), "a backslash is in it"),
        (card.replace('{', r#"{"kind":"card","#), r#"field "kind" stands twice"#),
        (card.replace("salt", "other"), r#"expected a field "salt""#),
        (card.replace("-abab-", "-ABAB-"), r#""hand_id" to be a hand's id"#),
        (several.replace(r#""position""#, r#""seat":1,"position""#), r#"expected no field "seat""#),
        (with("seat", 1.into()), r#"expected no field "seat""#),
        (with("format", "razz.proof.v2".into()), r#"expected "format": "razz.proof.v1""#),
        (with("kind", "seat".into()), r#"expected "kind": "card", "hand" or "deck""#),
        (with("kind", 1.into()), r#""kind" to be a string"#),
        (with("root", "A".repeat(64).into()), r#""root" to be 64 lower-case hexadecimal digits"#),
        (with("path", 1.into()), r#""path" to be a list"#),
        (with("path", ["00"].into()), r#"each of "path" to be 64 lower-case hexadecimal digits"#),
        (with("position", 256.into()), r#""position" to be a whole number from 0 to 255"#),
        (with("card", "10h".into()), "expected a card"),
    ];

    for (file, expected) in cases {
        assert_outcome(ProofFile::read(&file), expected);
    }
}

/// Returns proof files with unusual or invalid syntax, each with whether it is readable.
fn files_with_unusual_syntax() -> Vec<(Vec<u8>, bool)> {
    let [card, several] = sample_proofs();
    let mut files: Vec<(Vec<u8>, bool)> = Vec::new();
    for (whole, changes) in [(&card, CARD_PROOF_EDITS), (&several, HAND_PROOF_EDITS)] {
        for (from, to, is_readable) in changes {
            assert!(whole.contains(from), "{from} is not in {whole}");
            files.push((whole.replacen(from, to, 1).into_bytes(), *is_readable));
        }
    }

    // Hexadecimal digits in upper case.
    let proof: Value = card.parse().expect("JSON");
    for digits in [str_field(&proof, "root"), str_field(&proof, "salt")] {
        files.push((card.replace(digits, &digits.to_uppercase()).into_bytes(), UNREADABLE));
    }

    // Values that are very deep or very long.
    let with = |value: &str| card.replacen(r#""position":10"#, &format!(r#""position":{value}"#), 1).into_bytes();
    let deep = |depth: usize| "[".repeat(depth) + &"]".repeat(depth);
    files.extend([100, 200, 5_000, 200_000].map(|depth| (with(&deep(depth)), UNREADABLE)));
    files.push((deep(200_000).into_bytes(), UNREADABLE));
    files.push((with(&"1".repeat(5_000)), UNREADABLE));

    // Bytes after the end of the proof.
    let bytes = card.as_bytes();
    files.extend([b"\n".as_slice(), b" \t\r\n"].map(|rest| ([bytes, rest].concat(), READABLE)));
    files.extend([b"{}".as_slice(), b",", b"\0", b"\xff", b"x"].map(|rest| ([bytes, rest].concat(), UNREADABLE)));

    // Other encodings, a truncated file, and files that hold no proof.
    files.push((bytes.iter().map(|byte| if *byte == b'_' { 0xff } else { *byte }).collect(), UNREADABLE));
    files.push((card.encode_utf16().flat_map(u16::to_le_bytes).collect(), UNREADABLE));
    files.push((bytes[..bytes.len() - 1].to_vec(), UNREADABLE));
    files.extend(["", " ", "null", "{}", "[]", "0", "\"\""].map(|text| (text.into(), UNREADABLE)));

    files
}

#[test]
#[ignore = "needs Python: tests/run"]
fn both_verifiers_accept_same_json_syntax() {
    let (files, expected): (Vec<Vec<u8>>, Vec<bool>) = files_with_unusual_syntax().into_iter().unzip();

    let verdicts = agreed_verdicts(&files);

    for ((verdict, is_readable), file) in verdicts.iter().zip(expected).zip(&files) {
        assert_eq!(verdict != "UNREADABLE", is_readable, "{verdict} of {}", preview(file));
    }
}

/// Byte sequences to insert into a file, or to replace some of its bytes with.
const FRAGMENTS: &[&[u8]] = &[
    b"\"",
    b"\\",
    b"{",
    b"}",
    b"[",
    b"]",
    b":",
    b",",
    b"-",
    b"+",
    b".",
    b"0",
    b"1",
    b"e1",
    b"E",
    b"a",
    b"F",
    b" ",
    b"\n",
    b"\t",
    b"\x0b",
    b"\0",
    b"\x7f",
    b"\xff",
    b"\xc2\xa0",
    b"\xed\xa0\x80",
    b"\xef\xbb\xbf",
    b"null",
    b"true",
    b"NaN",
    b"{}",
    b"[]",
    b"\\u0030",
    b"\"position\":1,",
    b"\"kind\":\"card\",",
];

/// Replaces up to two bytes of `proof` with a random fragment, or one time in four with nothing.
fn mutate_file(rng: &mut ChaCha20Rng, proof: &str) -> Vec<u8> {
    let mut file = proof.as_bytes().to_vec();

    // Make half of the edits near the start of the file, where the numbers and field names are.
    let reach = if random_below(rng, 2) == 0 { 120 } else { file.len() };
    let at = random_below(rng, reach);
    let until = at + random_below(rng, 3).min(file.len() - at);

    let fragment = FRAGMENTS[random_below(rng, FRAGMENTS.len())];
    let replacement = if random_below(rng, 4) == 0 { &[] } else { fragment };
    file.splice(at..until, replacement.iter().copied());
    file
}

/// Mutates files at random on every run, to cover cases that the tables above miss. Most of the files are invalid.
#[test]
#[ignore = "needs Python: tests/run"]
fn both_verifiers_agree_on_randomly_mutated_files() {
    let seed = World::system().random::<32>().expect("entropy");
    let mut rng = ChaCha20Rng::from_seed(seed);
    let proofs = sample_proofs();
    let mut files = Vec::new();
    for _ in 0..2_000 {
        let proof = &proofs[random_below(&mut rng, proofs.len())];
        files.push(mutate_file(&mut rng, proof));
    }

    let verdicts = agreed_verdicts(&files);

    // Agreement proves something only if the files get various verdicts.
    let reasons: BTreeSet<&String> = verdicts.iter().collect();
    assert!(reasons.len() >= 3, "{reasons:?} of {}", hex(&seed));
}
