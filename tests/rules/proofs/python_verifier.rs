//! Checks that the independent Python verifier and `razz-dealer verify` give the same verdicts, error names and exit
//! codes.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::process::Command;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use chacha20::ChaCha20Rng;
use chacha20::rand_core::{Rng, SeedableRng};
use razz_dealer::internal::fairness::{HandRef, SaltsKey, Seed, order};
use razz_dealer::internal::world::World;
use serde_json::{Value, json};
use support::command::OutputWithTimeout;

use super::proof_file::{CommittedDeck, hex};
use super::tamper::{random_below, tamper};
use super::{HAND_REF, clients_dir, proof_verdict, str_field, vectors};
use crate::run_cli;

/// Runs the Python verifier, and returns its exit code and its combined output.
fn run_python_verifier(args: &[&str]) -> (Option<i32>, String) {
    let mut command = Command::new("python3");
    command.arg("-BS").arg(support::root().join("docs/examples/verify_proof.py")).args(args);
    let ended = command.output_with_timeout().expect("python3 is needed for this test");
    let printed = [ended.stdout, ended.stderr].concat();
    (ended.status.code(), String::from_utf8(printed).expect("text"))
}

fn assert_python_agrees(vectors: &Path) {
    let (code, printed) = run_python_verifier(&["--vectors", &vectors.display().to_string()]);
    assert_eq!(code, Some(0), "{printed}");
    assert!(printed.ends_with(" 0 wrong\n"), "{printed}");
}

#[test]
#[ignore = "needs Python: tests/run"]
fn python_verifier_agrees_on_test_vectors() {
    assert_python_agrees(&clients_dir().join("vectors.json"));
}

#[test]
#[ignore = "needs Python: tests/run"]
fn python_verifier_reports_a_wrong_leaf_and_a_wrong_verdict_in_test_vectors() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("wrong.json");
    let mut wrong = vectors();
    wrong["hands"][0]["leaves"][9] = json!("00".repeat(32));
    wrong["proofs"][0]["expect"] = json!("ROOT_MISMATCH");
    fs::write(&path, wrong.to_string()).expect("written");

    let (code, printed) = run_python_verifier(&["--vectors", &path.display().to_string()]);

    assert_eq!(code, Some(1), "{printed}");
    assert!(printed.contains("another value of leaves") && printed.ends_with(" 2 wrong\n"), "{printed}");
}

fn random_hand(rng: &mut ChaCha20Rng, scripted: bool) -> CommittedDeck {
    let mut of = HandRef([0; 16]);
    rng.fill_bytes(&mut of.0);
    let mut seed = [0; 32];
    rng.fill_bytes(&mut seed);
    if scripted {
        return CommittedDeck::scripted(of, order(&Seed::new(seed)), SaltsKey::new([seed[0]; 32]));
    }
    CommittedDeck::from_seed(of, Seed::new(seed))
}

/// Returns proofs of a random card, of a random set of cards, and of the whole deck.
fn random_proofs(rng: &mut ChaCha20Rng, hand: &CommittedDeck) -> [Value; 3] {
    let position = u8::try_from(random_below(rng, 52)).expect("small");
    let one_in = 1 + random_below(rng, 6);
    let mut positions: Vec<u8> = (0..52).filter(|_| random_below(rng, one_in) == 0).collect();
    if positions.is_empty() {
        positions.push(position);
    }

    [hand.card_proof(position), hand.hand_proof(&positions), hand.deck_proof()]
}

/// Uses new random decks on every run. Both verifiers must agree on the genuine proofs and on the tampered ones.
#[test]
#[ignore = "needs Python: tests/run"]
fn python_verifier_agrees_on_random_decks() {
    const DECKS: u32 = 30;
    const FORGERIES_PER_PROOF: u32 = 6;
    let seed = World::system().random::<32>().expect("entropy");
    let mut rng = ChaCha20Rng::from_seed(seed);

    // Collect the verdicts of the Rust verifier as test vectors.
    let mut tried = Vec::new();
    let mut reasons = BTreeSet::new();
    for number in 0..DECKS {
        let is_scripted = number.is_multiple_of(5);
        let hand = random_hand(&mut rng, is_scripted);
        for proof in random_proofs(&mut rng, &hand) {
            assert_eq!(proof_verdict(&proof), "PROVED", "{} of {}", proof["kind"], hex(&seed));
            for _ in 0..FORGERIES_PER_PROOF {
                let mut changed = proof.clone();
                let place = tamper(&mut rng, &mut changed);
                let expect = proof_verdict(&changed);
                assert_ne!(expect, "PROVED", "{place} of {changed}");
                reasons.insert(expect);
                tried.push(json!({ "name": format!("{number}{place}"), "expect": expect, "proof": changed }));
            }
            tried.push(json!({ "name": format!("{number}"), "expect": "PROVED", "proof": proof }));
        }
    }
    assert!(reasons.contains("ROOT_MISMATCH") && reasons.len() >= 5, "it tampers in many ways: {reasons:?}");

    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("fresh.json");
    let fresh = json!({ "format": "razz.proof-vectors.v1", "hands": [], "proofs": tried });
    fs::write(&path, fresh.to_string()).expect("written");

    assert_python_agrees(&path);
}

/// Runs both verifiers, and checks that the exit code and the first word of the output match. Returns the exit code and
/// the output of `razz-dealer verify`.
fn run_both_verifiers(args: &[&str]) -> (Option<i32>, String) {
    let ours = run_cli(&[&["verify"], args].concat());
    let (code, printed) = run_python_verifier(args);
    assert_eq!(ours.code, code, "{args:?}: {}{} and {printed}", ours.out, ours.err);
    let first = |text: &str| text.split([':', '\n']).next().expect("a word").to_owned();
    if ours.code != Some(2) {
        assert_eq!(first(&ours.out), first(&printed), "{args:?}");
    }
    (code, ours.out + &ours.err)
}

/// Anyone can write a file whose proof matches the root in that same file.
#[test]
#[ignore = "needs Python: tests/run"]
fn proof_file_without_a_trusted_root_is_unchecked() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("proof.json").display().to_string();
    let hand = CommittedDeck::from_seed(HAND_REF, Seed::new([5; 32]));
    fs::write(&path, hand.card_proof(4).to_string()).expect("written");

    let root = hand.commitment.root().to_string();
    let cases: [(&[&str], i32, &str, &str); 4] = [
        (&["--proof", &path], 2, "UNCHECKED: ", "--root"),
        (&[&path], 2, "UNCHECKED: ", "--root"),
        (&["--proof", &path, "--root", &root], 0, "PROVED", "The seat was not checked"),
        (&[&path, "--root", &root], 0, "PROVED", "The seat was not checked"),
    ];

    for (args, code, word, advice) in cases {
        let ours = run_cli(&[&["verify"], args].concat());

        for (exit_code, printed) in [(ours.code, ours.out), run_python_verifier(args)] {
            assert_eq!(exit_code, Some(code), "{args:?}: {printed}");
            assert!(printed.starts_with(word) && printed.contains(advice), "{args:?}: {printed}");
        }
    }
}

#[test]
#[ignore = "needs Python: tests/run"]
fn both_verifiers_give_same_exit_code_and_verdict() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("proof.json").display().to_string();
    let hand = CommittedDeck::from_seed(HAND_REF, Seed::new([5; 32]));
    let assert_result = |proof: &str, more: &[&str], code: i32, expected: &str| {
        fs::write(&path, proof).expect("written");
        let (exit_code, output) = run_both_verifiers(&[&["--proof", &path], more].concat());
        assert_eq!(exit_code, Some(code), "{output}");
        assert!(output.contains(expected), "{expected:?} is not in: {output}");
    };
    let card = hand.card_proof(4);
    let root = hand.commitment.root().to_string();

    // Each kind of genuine proof exits with 0.
    let proved_card = format!("position 4: {}", str_field(&card, "card"));
    assert_result(&card.to_string(), &["--root", &root], 0, &proved_card);
    assert_result(&hand.hand_proof(&[1, 4, 51]).to_string(), &["--root", &root], 0, &proved_card);
    assert_result(&hand.deck_proof().to_string(), &["--root", &root], 0, "which the house chose");
    assert_result(&card.to_string(), &["--root", &root], 0, &root);

    // Accept the root in base64 as JSON clients show it, with or without padding, and in other forms that people may
    // paste.
    let base64 = STANDARD.encode(hand.commitment.root().0);
    let url_safe = base64.replace('+', "-").replace('/', "_");
    for spelled in [&base64, base64.trim_end_matches('='), &url_safe, &root.to_uppercase()] {
        assert_result(&card.to_string(), &["--root", spelled], 0, &root);
        assert_result(&card.to_string(), &["--root", &spelled[1..]], 2, "");
    }

    // A root given on the command line overrides the root in the file.
    let mut foreign = card.clone();
    foreign["root"] = json!("00".repeat(32));
    assert_result(&foreign.to_string(), &[], 1, "ROOT_MISMATCH");
    assert_result(&foreign.to_string(), &["--root", &root], 0, "PROVED");
    assert_result(&card.to_string(), &["--root", &"00".repeat(32)], 1, &root);

    // A file without a proof exits with 2, and so does a root of fewer than 64 digits.
    assert_result("{}", &[], 2, "");
    assert_result("", &[], 2, "");
    assert_result(&card.to_string(), &["--root", "00"], 2, "64");

    // So does a file that is not UTF-8, or is missing.
    fs::write(&path, [0xff, 0xfe]).expect("written");
    assert_eq!(run_both_verifiers(&["--proof", &path]).0, Some(2));
    assert_eq!(run_both_verifiers(&["--proof", &folder.path().join("none").display().to_string()]).0, Some(2));
}
