//! Checks that the data published before a reveal does not determine any card. No salt guessed from public data
//! reproduces a leaf, and no two hashes share a label.

use std::collections::BTreeSet;

use hkdf::Hkdf;
use razz_dealer::engine::Card;
use razz_dealer::fairness::{Commitment, HandRef, SaltsKey, Seed, order};
use sha2::{Digest, Sha256};

const HAND_REF: HandRef = HandRef([5; 16]);
const REVEALED: [u8; 12] = [10, 11, 12, 13, 14, 20, 21, 22, 23, 24, 30, 31];

fn leaf_hash(position: u8, salt: &[u8], card: Card) -> [u8; 32] {
    let hash = Sha256::new().chain_update(b"razz.card.v1").chain_update(HAND_REF.0);
    hash.chain_update([position]).chain_update(salt).chain_update([card.index()]).finalize().into()
}

/// Returns every label and tag in `src/fairness`.
fn fairness_labels() -> Vec<String> {
    super::labels_in(&support::root().join("src/fairness"))
}

#[test]
fn fairness_hash_labels_are_unique_and_prefix_free() {
    let labels = fairness_labels();

    assert!(labels.len() >= 8, "{labels:?}");
    let different: BTreeSet<&String> = labels.iter().collect();
    assert_eq!(different.len(), labels.len(), "{labels:?}");
    for one in &labels {
        assert!(labels.iter().all(|other| one == other || !other.starts_with(one.as_str())), "{one} begins another");
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn hidden_leaves_cannot_be_derived_from_public_data() {
    for seed in 0..support::sample::size("RAZZ_GUESSED_DECKS", 1, 2) {
        let seed = Seed::new([seed; 32]);
        let deck = order(&seed);
        let commitment = Commitment::new(HAND_REF, &deck, &SaltsKey::of(&seed));
        let leaves: Vec<[u8; 32]> = commitment.leaves().to_vec();
        let hidden: Vec<u8> = (0..52).filter(|position| !REVEALED.contains(position)).collect();

        // Collect everything that the record or a response contains before the other cards are revealed.
        let proof = commitment.multiproof(&REVEALED).expect("a proof");
        let mut public: Vec<Vec<u8>> = vec![vec![], vec![0; 16], vec![0xff; 16], HAND_REF.0.to_vec()];
        public.push(commitment.root().0.to_vec());
        public.extend(proof.cards.iter().map(|shown| shown.salt.to_vec()));
        public.extend(proof.nodes.iter().map(|node| node.to_vec()));

        // Guess every salt that the hashes and labels in use can derive from the public values.
        let mut guesses: BTreeSet<[u8; 16]> = BTreeSet::new();
        for one in &public {
            for label in fairness_labels().iter().map(String::as_bytes).chain([&b""[..]]) {
                let mut derived = [0; 32];
                Hkdf::<Sha256>::new(None, one).expand(label, &mut derived).expect("short");
                let hashes: [[u8; 32]; 2] =
                    [Sha256::digest([label, one].concat()).into(), Sha256::digest([one, label].concat()).into()];
                for bytes in [derived, hashes[0], hashes[1]] {
                    guesses.insert(bytes[..16].try_into().expect("16 bytes"));
                    guesses.insert(bytes[16..].try_into().expect("16 bytes"));
                }
            }
            let mut padded = one.clone();
            padded.resize(16, 0);
            guesses.insert(padded.try_into().expect("16 bytes"));
        }

        for position in hidden {
            for salt in &guesses {
                let made = Card::all().any(|card| leaves.contains(&leaf_hash(position, salt, card)));
                assert!(!made, "position {position} is known from what is published");
            }
        }

        // No public value is, or yields, the key from which all salts are derived.
        for one in public.iter().filter(|one| one.len() == 32) {
            for label in fairness_labels().iter().map(String::as_bytes).chain([&b""[..]]) {
                let mut derived = [0; 32];
                Hkdf::<Sha256>::new(None, one).expand(label, &mut derived).expect("short");
                let plain: [u8; 32] = one[..].try_into().expect("32 bytes");
                for key in [plain, derived, Sha256::digest([label, one].concat()).into()] {
                    assert_ne!(Commitment::new(HAND_REF, &deck, &SaltsKey::new(key)).root(), commitment.root());
                }
            }
        }

        // As a control, check that the real salt does reproduce the leaf.
        let shown = commitment.reveal(0).expect("a card");
        assert_eq!(leaf_hash(0, &shown.salt, shown.card), leaves[0]);
    }
}

/// Two commitments to the same deck with different salts share only the padding leaves.
#[test]
fn different_salts_give_different_card_leaves() {
    let deck = order(&Seed::new([1; 32]));
    let [one, other] = [[1; 32], [2; 32]].map(|key| Commitment::new(HAND_REF, &deck, &SaltsKey::new(key)));

    let leaves: BTreeSet<&[u8; 32]> = one.leaves()[..52].iter().collect();
    assert!(other.leaves()[..52].iter().all(|leaf| !leaves.contains(leaf)));
    assert_ne!(one.root(), other.root());
}
