//! Tests that the deal can be proved (promise 4). The commitment follows `docs/audit/proof-formats.md`, every genuine
//! proof verifies, a tampered proof is rejected with a named error, and an independent Python verifier agrees on each.

mod json_syntax;
mod log_formats;
mod proof_file;
mod public_data;
mod python_verifier;
mod sealed;
mod tamper;

use std::collections::BTreeSet;
use std::fmt::Display;
use std::fs;
use std::path::PathBuf;

use razz_dealer::internal::engine::{Card, Deck};
use razz_dealer::internal::evidence::ProofFile;
use razz_dealer::internal::fairness::{Commitment, HandRef, ProofError, Root, SaltsKey, Seed, order};
use serde_json::{Value, json};
use uuid::Uuid;

use proof_file::{CommittedDeck, decode_hex_array, hex};

const HAND_REF: HandRef = HandRef([7; 16]);

fn clients_dir() -> PathBuf {
    support::root().join("tests/clients")
}

fn specification() -> String {
    fs::read_to_string(support::root().join("docs/audit/proof-formats.md")).expect("the specification")
}

fn vectors() -> Value {
    let text = fs::read_to_string(clients_dir().join("vectors.json")).expect("the vectors");
    serde_json::from_str(&text).expect("JSON")
}

fn array_field<'a>(value: &'a Value, name: &str) -> &'a [Value] {
    value[name].as_array().expect("a list")
}

fn str_field<'a>(value: &'a Value, name: &str) -> &'a str {
    value[name].as_str().expect("a text")
}

/// Returns the verdict on `proof` as one word: `PROVED`, `UNREADABLE` or the name of an error.
fn proof_verdict(proof: &Value) -> &'static str {
    file_verdict(&proof.to_string())
}

fn file_verdict(file: &str) -> &'static str {
    match ProofFile::read(file).map(|file| file.verify()) {
        Ok(Ok(())) => "PROVED",
        Ok(Err(error)) => error.name(),
        Err(_) => "UNREADABLE",
    }
}

/// The outcome of parsing a valid input.
const ACCEPTED: &str = "the input is accepted";

/// Checks the result of a parser. `expected` is `ACCEPTED` or a part of the error message.
#[track_caller]
fn assert_outcome<T>(result: Result<T, impl Display>, expected: &str) {
    let outcome = result.map_or_else(|error| error.to_string(), |_| ACCEPTED.to_owned());
    assert!(outcome.contains(expected), "{expected:?} is not in {outcome:?}");
}

fn deck_from_vector(hand: &Value) -> CommittedDeck {
    let hand_ref = HandRef(Uuid::parse_str(str_field(hand, "hand_id")).expect("an id").into_bytes());
    if hand.get("seed").is_none() {
        let cards: Vec<Card> = array_field(hand, "order")
            .iter()
            .map(|card| card.as_str().expect("a text").parse().expect("a card"))
            .collect();
        let deck = Deck::new(cards.try_into().expect("52 cards")).expect("a deck");
        return CommittedDeck::scripted(hand_ref, deck, SaltsKey::new(decode_hex_array(str_field(hand, "salts_key"))));
    }
    CommittedDeck::from_seed(hand_ref, Seed::new(decode_hex_array(str_field(hand, "seed"))))
}

/// The vectors were computed by a Python program that shares no code with this crate.
#[test]
fn commitments_match_test_vectors() {
    let vectors = vectors();
    let hands = array_field(&vectors, "hands");

    for hand in hands {
        let name = str_field(hand, "name");
        let committed = deck_from_vector(hand);

        let order = committed.deck.order().map(|card| card.to_string());
        assert_eq!(json!(order.to_vec()), hand["order"], "{name}");
        assert_eq!(hex(committed.key.bytes()), str_field(hand, "salts_key"), "{name}");
        let salt = |position| hex(&committed.commitment.reveal(position).expect("a position").salt);
        assert_eq!(json!((0..52).map(salt).collect::<Vec<_>>()), hand["salts"], "{name}");
        let leaves: Vec<String> = committed.commitment.leaves().iter().map(|leaf| hex(leaf)).collect();
        assert_eq!(json!(leaves), hand["leaves"], "{name}");
        assert_eq!(committed.commitment.root().to_string(), str_field(hand, "root"), "{name}");
    }

    let scripted = hands.iter().filter(|hand| hand.get("seed").is_none());
    assert_eq!((hands.len(), scripted.count()), (3, 1), "each kind is among them");
}

#[test]
fn generated_proofs_match_test_vectors() {
    const REPRODUCIBLE_VECTORS: usize = 20;
    let vectors = vectors();
    let hands: Vec<CommittedDeck> = array_field(&vectors, "hands").iter().map(deck_from_vector).collect();

    let mut rebuilt = 0;
    for vector in array_field(&vectors, "proofs").iter().filter(|vector| vector["expect"] == "PROVED") {
        let proof = &vector["proof"];
        let of_root = |hand: &&CommittedDeck| hand.commitment.root().to_string() == str_field(proof, "root");
        // Skip the proofs of a deck with a duplicate card, because this crate cannot commit to such a deck.
        let Some(hand) = hands.iter().find(of_root) else { continue };

        let position = |value: &Value| u8::try_from(value["position"].as_u64().expect("a position")).expect("small");
        let generated = match str_field(proof, "kind") {
            "card" => hand.card_proof(position(proof)),
            "hand" => hand.hand_proof(&array_field(proof, "cards").iter().map(position).collect::<Vec<_>>()),
            _ => hand.deck_proof(),
        };
        assert_eq!(&generated, proof, "{}", vector["name"]);
        rebuilt += 1;
    }

    assert_eq!(rebuilt, REPRODUCIBLE_VECTORS);
}

#[test]
fn proof_vectors_get_their_expected_verdicts() {
    let vectors = vectors();

    for vector in array_field(&vectors, "proofs") {
        assert_eq!(proof_verdict(&vector["proof"]), str_field(vector, "expect"), "{}", vector["name"]);
    }
}

#[test]
fn proof_vectors_cover_exactly_the_documented_verdicts() {
    let vectors = vectors();
    let seen: BTreeSet<&str> =
        array_field(&vectors, "proofs").iter().map(|vector| str_field(vector, "expect")).collect();

    let spec = specification();
    // Skip the section on sealed cards, which has separate verdict names and vectors.
    let (_, spec) = spec.split_once("## Write your own verifier").expect("the specification");
    let (begin, rest) = spec.split_once("### Cards sealed to a player").expect("the section");
    let spec = begin.to_owned() + rest.split_once("\n### ").map_or("", |(_, rest)| rest);

    // The specification writes the name of each error like `ROOT_MISMATCH`.
    let documented = spec.split('`').filter(|word| word.contains('_') && *word == word.to_uppercase());
    let mut documented: BTreeSet<&str> = documented.filter(|word| *word != "DECK_ROOT").collect();
    documented.insert("PROVED");
    documented.insert("UNREADABLE");

    assert_eq!(seen, documented, "each name of the specification is in a vector, and no other");
    // There is one verdict for each kind of error, plus `PROVED` and `UNREADABLE`.
    assert_eq!(seen.len(), 11 + 2);
}

#[test]
fn card_proof_of_every_position_verifies() {
    let hand = CommittedDeck::from_seed(HAND_REF, Seed::new([4; 32]));
    let root = hand.commitment.root();

    for position in 0..52 {
        let proof = hand.commitment.card_proof(position).expect("a position");
        assert_eq!(proof.verify(HAND_REF, root), Ok(()));
        assert_eq!(Some(proof.revealed.card), hand.deck.card(position));
    }
}

#[test]
fn card_proof_with_any_flipped_bit_is_rejected() {
    const POSITION: u8 = 37;
    let hand = CommittedDeck::from_seed(HAND_REF, Seed::new([4; 32]));
    let root = hand.commitment.root();
    let proof = hand.commitment.card_proof(POSITION).expect("a position");
    let flipped = |bytes: &[u8], bit: usize| {
        let mut bytes = bytes.to_vec();
        bytes[bit / 8] ^= 1 << (bit % 8);
        bytes
    };
    let is_refused = |outcome| matches!(outcome, Err(ProofError::RootMismatch { .. }));

    // The root and each node of the path have 256 bits.
    for bit in 0..256 {
        let other = Root(flipped(&root.0, bit).try_into().expect("32 bytes"));
        assert_eq!(proof.verify(HAND_REF, other), Err(ProofError::RootMismatch { computed: root, root: other }));
        for level in 0..proof.path.len() {
            let mut changed = proof;
            changed.path[level] = flipped(&proof.path[level], bit).try_into().expect("32 bytes");
            assert!(is_refused(changed.verify(HAND_REF, root)), "bit {bit} of node {level}");
        }
    }

    // The salt and the hand's ID have 128 bits.
    for bit in 0..128 {
        let mut changed = proof;
        changed.revealed.salt = flipped(&proof.revealed.salt, bit).try_into().expect("16 bytes");
        assert!(is_refused(changed.verify(HAND_REF, root)), "bit {bit} of the salt");
        let hand_ref = HandRef(flipped(&HAND_REF.0, bit).try_into().expect("16 bytes"));
        assert!(is_refused(proof.verify(hand_ref, root)), "bit {bit} of the hand");
    }

    // The proof fits no other position, and no other card.
    for other in (0..52).filter(|&other| other != POSITION) {
        let mut changed = proof;
        changed.revealed.position = other;
        assert!(is_refused(changed.verify(HAND_REF, root)), "position {other}");
        let mut changed = proof;
        changed.revealed.card = hand.deck.card(other).expect("a card");
        assert!(is_refused(changed.verify(HAND_REF, root)), "the card of {other}");
    }
}

#[test]
fn creating_proof_for_invalid_positions_fails() {
    let commitment = CommittedDeck::from_seed(HAND_REF, Seed::new([6; 32])).commitment;
    assert_eq!(commitment.card_proof(52), Err(ProofError::PositionBeyond { position: 52 }));

    let refused: [(&[u8], ProofError); 4] = [
        (&[], ProofError::NoCards),
        (&[3, 52], ProofError::PositionBeyond { position: 52 }),
        (&[3, 5, 3], ProofError::RepeatedPosition { position: 3 }),
        (&[3, 5, 4], ProofError::UnorderedPositions { before: 5, position: 4 }),
    ];
    for (positions, error) in refused {
        assert_eq!(commitment.multiproof(positions), Err(error));
    }
}

#[test]
fn multiproof_omits_the_nodes_that_anyone_can_compute() {
    let commitment = CommittedDeck::from_seed(HAND_REF, Seed::new([6; 32])).commitment;
    let node_count = |positions: &[u8]| commitment.multiproof(positions).expect("positions").nodes.len();

    // The tree has 52 cards and 12 leaves of padding. The last four cards need only the nodes over 0..32 and 32..48.
    assert_eq!(node_count(&[48, 49, 50, 51]), 2);
    // The first card needs five nodes in its own half of the tree, and those over 32..48 and 48..52.
    assert_eq!(node_count(&[0]), 5 + 2);
}

/// A leaf depends on both the hand and the salts. An attacker without the salt therefore cannot guess the card by
/// trial, and a proof for one hand is not valid for another.
#[test]
fn merkle_leaves_depend_on_both_hand_and_salts() {
    let deck = order(&Seed::new([1; 32]));
    let other_hand = HandRef([8; 16]);
    let key = SaltsKey::new([1; 32]);
    let other_key = SaltsKey::new([2; 32]);

    let mut leaves = BTreeSet::new();
    let mut salts = BTreeSet::new();
    for (hand_ref, key) in [(HAND_REF, &key), (other_hand, &key), (HAND_REF, &other_key)] {
        let commitment = Commitment::new(hand_ref, &deck, key);
        leaves.extend(commitment.leaves()[..52].to_vec());
        salts.extend((0..52).map(|position| commitment.reveal(position).expect("a position").salt));
    }

    // The three commitments share no leaf, although they have only two sets of salts.
    assert_eq!((leaves.len(), salts.len()), (3 * 52, 2 * 52));
}

/// Checks domain separation of hashes and keys: each tag or label is used once, and none is a prefix of another.
#[test]
fn hash_tags_are_unique_and_prefix_free() {
    let mut tags = labels_in(&support::root().join("src"));
    tags.sort();

    assert!(tags.len() >= 10, "the search has missed some tags: {tags:?}");
    for pair in tags.windows(2) {
        assert!(!pair[1].starts_with(&pair[0]), "{pair:?}");
    }

    // The search finds the tags of the specification.
    let spec = specification();
    for tag in ["card", "padding", "node", "order", "salts"] {
        let tag = format!("razz.{tag}.v1");
        assert!(tags.contains(&tag) && spec.contains(&format!("\"{tag}\"")), "{tag}");
    }
}

#[test]
fn debug_output_and_errors_hide_cards_and_salts() {
    let hand = CommittedDeck::from_seed(HAND_REF, Seed::new([3; 32]));
    let root = hand.commitment.root();

    assert_eq!(format!("{:?}", hand.key), "SaltsKey(hidden)");
    assert_eq!(format!("{:?}", hand.commitment), format!("Commitment(root {root}, hidden)"));

    let proof = hand.commitment.card_proof(9).expect("a position");
    assert_eq!(format!("{proof:?}"), "CardProof(position 9, hidden)");
    assert_eq!(format!("{:?}", proof.revealed), "Revealed(position 9, hidden)");

    let all: Vec<u8> = (0..52).collect();
    let printed = format!("{:?}", hand.commitment.multiproof(&all).expect("positions"));
    assert_eq!(printed.matches("hidden").count(), 52);
    assert!(!printed.contains("salt") && !printed.contains("card:"), "{printed}");

    // The error for a rejected proof does not reveal a card either.
    let mut changed = hand.deck_proof();
    changed["order"].as_array_mut().expect("a list").swap(0, 51);
    let error = ProofFile::read(&changed.to_string()).expect("a proof file").verify().expect_err("a false proof");
    assert_eq!(error.to_string(), "the seed gives another order: the first difference is at position 0");
}

/// Returns every hash or key label in the Rust files under `folder`.
fn labels_in(folder: &std::path::Path) -> Vec<String> {
    let mut labels = Vec::new();
    for entry in fs::read_dir(folder).expect("a folder") {
        let path = entry.expect("an entry").path();
        if path.is_dir() {
            labels.extend(labels_in(&path));
        } else if path.is_file() && path.extension().is_some_and(|end| end == "rs") {
            let source = String::from_utf8_lossy(&fs::read(&path).expect("a source")).into_owned();
            let texts = source.split("b\"razz.").skip(1).map(|rest| rest.split('"').next().expect("its end"));
            labels.extend(texts.map(|text| format!("razz.{text}")));
        }
    }
    labels
}
