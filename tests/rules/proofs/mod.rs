//! Tests that the deal can be proved (promise 4). The commitment follows `docs/audit/proof-formats.md`, every genuine
//! proof verifies, a tampered proof is rejected with a named error, and an independent Python verifier agrees on each.

mod both;
mod file;
mod published;
mod spelled;
mod tamper;

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use razz_dealer::cli::verify::{Verdict, judge};
use razz_dealer::engine::{Card, Deck};
use razz_dealer::fairness::{Commitment, HandRef, ProofError, Root, SaltsKey, Seed, order};
use serde_json::{Value, json};
use uuid::Uuid;

use file::{Bound, exactly, hex};

const OF: HandRef = HandRef([7; 16]);

fn clients() -> PathBuf {
    support::root().join("tests/clients")
}

fn specification() -> String {
    fs::read_to_string(support::root().join("docs/audit/proof-formats.md")).expect("the specification")
}

fn vectors() -> Value {
    let text = fs::read_to_string(clients().join("vectors.json")).expect("the vectors");
    serde_json::from_str(&text).expect("JSON")
}

fn list<'a>(value: &'a Value, name: &str) -> &'a [Value] {
    value[name].as_array().expect("a list")
}

fn text<'a>(value: &'a Value, name: &str) -> &'a str {
    value[name].as_str().expect("a text")
}

/// Returns the verdict on `proof` as one word: `PROVED`, `UNREADABLE` or the name of an error.
fn word(proof: &Value) -> &'static str {
    word_of(&proof.to_string())
}

fn word_of(file: &str) -> &'static str {
    match judge(file, None) {
        Ok(Verdict::Proved(_)) => "PROVED",
        Ok(Verdict::Refused(error)) => error.name(),
        Err(_) => "UNREADABLE",
    }
}

fn bound(hand: &Value) -> Bound {
    let of = HandRef(Uuid::parse_str(text(hand, "hand_id")).expect("an id").into_bytes());
    if hand.get("seed").is_none() {
        let cards: Vec<Card> =
            list(hand, "order").iter().map(|card| card.as_str().expect("a text").parse().expect("a card")).collect();
        let deck = Deck::new(cards.try_into().expect("52 cards")).expect("a deck");
        return Bound::scripted(of, deck, SaltsKey::new(exactly(text(hand, "salts_key"))));
    }
    Bound::drawn(of, Seed::new(exactly(text(hand, "seed"))))
}

/// The vectors were computed by a Python program that shares no code with this crate.
#[test]
fn every_value_of_the_vectors_is_frozen() {
    let vectors = vectors();
    let hands = list(&vectors, "hands");
    for hand in hands {
        let (name, made) = (text(hand, "name"), bound(hand));
        let order = made.deck.order().map(|card| card.to_string());
        assert_eq!(json!(order.to_vec()), hand["order"], "{name}");
        assert_eq!(hex(made.key.bytes()), text(hand, "salts_key"), "{name}");
        let salt = |position| hex(&made.commitment.reveal(position).expect("a position").salt);
        assert_eq!(json!((0..52).map(salt).collect::<Vec<_>>()), hand["salts"], "{name}");
        let leaves: Vec<String> = made.commitment.leaves().iter().map(|leaf| hex(leaf)).collect();
        assert_eq!(json!(leaves), hand["leaves"], "{name}");
        assert_eq!(made.commitment.root().to_string(), text(hand, "root"), "{name}");
    }
    let scripted = hands.iter().filter(|hand| hand.get("seed").is_none());
    assert_eq!((hands.len(), scripted.count()), (3, 1), "each kind is among them");
}

#[test]
fn every_proof_of_the_vectors_is_made_here_too() {
    let vectors = vectors();
    let hands: Vec<Bound> = list(&vectors, "hands").iter().map(bound).collect();
    let mut made = 0;
    for vector in list(&vectors, "proofs").iter().filter(|vector| vector["expect"] == "PROVED") {
        let proof = &vector["proof"];
        let of_root = |hand: &&Bound| hand.commitment.root().to_string() == text(proof, "root");
        // Skip the proofs of a deck with a duplicate card, because this crate cannot commit to such a deck.
        let Some(hand) = hands.iter().find(of_root) else { continue };
        let position = |value: &Value| u8::try_from(value["position"].as_u64().expect("a position")).expect("small");
        let same = match text(proof, "kind") {
            "card" => hand.card(position(proof)),
            "hand" => hand.hand(&list(proof, "cards").iter().map(position).collect::<Vec<_>>()),
            _ => hand.opened(),
        };
        assert_eq!(&same, proof, "{}", vector["name"]);
        made += 1;
    }
    assert_eq!(made, 20);
}

#[test]
fn every_vector_is_judged_by_its_name() {
    let (vectors, mut met) = (vectors(), BTreeSet::new());
    for vector in list(&vectors, "proofs") {
        assert_eq!(word(&vector["proof"]), text(vector, "expect"), "{}", vector["name"]);
        met.insert(text(vector, "expect"));
    }
    let spec = specification();
    // Skip the section on sealed cards, which has separate verdict names and vectors.
    let (_, spec) = spec.split_once("## Write your own verifier").expect("the specification");
    let (begin, rest) = spec.split_once("### Cards sealed to a player").expect("the section");
    let spec = begin.to_owned() + rest.split_once("\n### ").map_or("", |(_, rest)| rest);
    let told = spec.split('`').filter(|word| word.contains('_') && *word == word.to_uppercase());
    let mut told: BTreeSet<&str> = told.filter(|word| *word != "DECK_ROOT").collect();
    told.insert("PROVED");
    told.insert("UNREADABLE");
    assert_eq!(met, told, "each name of the specification is in a vector, and no other");
    // There is one verdict for each kind of error, plus `PROVED` and `UNREADABLE`.
    assert_eq!(met.len(), 11 + 2);
}

#[test]
fn every_bit_of_a_proof_counts() {
    let hand = Bound::drawn(OF, Seed::new([4; 32]));
    let root = hand.commitment.root();
    for position in 0..52 {
        let proof = hand.commitment.card_proof(position).expect("a position");
        assert_eq!(proof.verify(OF, root), Ok(()));
        assert_eq!(Some(proof.revealed.card), hand.deck.card(position));
    }
    let proof = hand.commitment.card_proof(37).expect("a position");
    let flipped = |bytes: &[u8], bit: usize| {
        let mut bytes = bytes.to_vec();
        bytes[bit / 8] ^= 1 << (bit % 8);
        bytes
    };
    let is_refused = |outcome| matches!(outcome, Err(ProofError::RootMismatch { .. }));
    for bit in 0..256 {
        let other = Root(flipped(&root.0, bit).try_into().expect("32 bytes"));
        assert_eq!(proof.verify(OF, other), Err(ProofError::RootMismatch { computed: root, root: other }));
        for level in 0..proof.path.len() {
            let mut changed = proof;
            changed.path[level] = flipped(&proof.path[level], bit).try_into().expect("32 bytes");
            assert!(is_refused(changed.verify(OF, root)), "bit {bit} of node {level}");
        }
    }
    for bit in 0..128 {
        let mut changed = proof;
        changed.revealed.salt = flipped(&proof.revealed.salt, bit).try_into().expect("16 bytes");
        assert!(is_refused(changed.verify(OF, root)), "bit {bit} of the salt");
        let of = HandRef(flipped(&OF.0, bit).try_into().expect("16 bytes"));
        assert!(is_refused(proof.verify(of, root)), "bit {bit} of the hand");
    }
    for other in (0..52).filter(|&other| other != 37) {
        let mut changed = proof;
        changed.revealed.position = other;
        assert!(is_refused(changed.verify(OF, root)), "position {other}");
        let mut changed = proof;
        changed.revealed.card = hand.deck.card(other).expect("a card");
        assert!(is_refused(changed.verify(OF, root)), "the card of {other}");
    }
}

#[test]
fn what_cannot_be_proved_is_not_made() {
    let commitment = Bound::drawn(OF, Seed::new([6; 32])).commitment;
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
    // A proof omits the nodes that anyone can compute. For the last four cards, the padding supplies the rest of their
    // side of the tree.
    let nodes = |positions: &[u8]| commitment.multiproof(positions).expect("positions").nodes.len();
    assert_eq!((nodes(&[48, 49, 50, 51]), nodes(&[0])), (2, 7));
}

/// A leaf depends on both the hand and the salts. An attacker without the salt therefore cannot guess the card by
/// trial, and a proof for one hand is not valid for another.
#[test]
fn no_leaf_is_met_twice() {
    let deck = order(&Seed::new([1; 32]));
    let other_hand = HandRef([8; 16]);
    let (key, other_key) = (SaltsKey::new([1; 32]), SaltsKey::new([2; 32]));
    let (mut met, mut salts) = (BTreeSet::new(), BTreeSet::new());
    for (of, key) in [(OF, &key), (other_hand, &key), (OF, &other_key)] {
        let commitment = Commitment::new(of, &deck, key);
        met.extend(commitment.leaves()[..52].to_vec());
        salts.extend((0..52).map(|position| commitment.reveal(position).expect("a position").salt));
    }
    assert_eq!((met.len(), salts.len()), (3 * 52, 2 * 52));
}

/// Checks domain separation of hashes and keys: each tag or label is used once, and none is a prefix of another.
#[test]
fn every_tag_has_one_use() {
    let mut tags = labels_in(&support::root().join("src"));
    tags.sort();
    assert!(tags.len() >= 10, "{tags:?}");
    for pair in tags.windows(2) {
        assert!(!pair[1].starts_with(&pair[0]), "{pair:?}");
    }
    let spec = specification();
    for tag in ["card", "padding", "node", "order", "salts"] {
        let tag = format!("razz.{tag}.v1");
        assert!(tags.contains(&tag) && spec.contains(&format!("\"{tag}\"")), "{tag}");
    }
}

#[test]
fn nothing_hidden_is_printed() {
    let hand = Bound::drawn(OF, Seed::new([3; 32]));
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
    let mut changed = hand.opened();
    changed["order"].as_array_mut().expect("a list").swap(0, 51);
    let Ok(Verdict::Refused(error)) = judge(&changed.to_string(), None) else { panic!("it must be refused") };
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
