//! Checks that the data published before a reveal does not determine any card. No salt guessed from public data
//! reproduces a leaf, and no two hashes share a label.

use std::collections::BTreeSet;

use hkdf::Hkdf;
use razz_dealer::internal::engine::Card;
use razz_dealer::internal::fairness::{Commitment, HandRef, SALT_BYTES, SaltsKey, Seed, order};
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

    assert!(labels.len() >= 8, "the search has missed some labels: {labels:?}");
    let different: BTreeSet<&String> = labels.iter().collect();
    assert_eq!(different.len(), labels.len(), "{labels:?}");
    for one in &labels {
        assert!(labels.iter().all(|other| one == other || !other.starts_with(one.as_str())), "{one} begins another");
    }
}

/// Returns everything that a record or a response contains once the `REVEALED` cards are shown, and some constants.
fn public_values(commitment: &Commitment) -> Vec<Vec<u8>> {
    let proof = commitment.multiproof(&REVEALED).expect("a proof");

    let mut values = vec![vec![], vec![0; SALT_BYTES], vec![0xff; SALT_BYTES], HAND_REF.0.to_vec()];
    values.push(commitment.root().0.to_vec());
    values.extend(proof.cards.iter().map(|shown| shown.salt.to_vec()));
    values.extend(proof.nodes.iter().map(|node| node.to_vec()));
    values
}

/// Returns what HKDF and SHA-256 derive from `value`, with each label in use and with none.
fn derive_from(value: &[u8]) -> Vec<[u8; 32]> {
    let mut derived = Vec::new();
    for label in fairness_labels().iter().map(String::as_bytes).chain([&b""[..]]) {
        let mut expanded = [0; 32];
        Hkdf::<Sha256>::new(None, value).expand(label, &mut expanded).expect("short");
        derived.push(expanded);
        derived.push(Sha256::digest([label, value].concat()).into());
        derived.push(Sha256::digest([value, label].concat()).into());
    }
    derived
}

/// Guesses salts: the value itself, cut or padded to size, and both halves of everything derived from it.
fn guess_salts(value: &[u8]) -> Vec<Vec<u8>> {
    let mut resized = value.to_vec();
    resized.resize(SALT_BYTES, 0);

    let mut salts = vec![resized];
    for derived in derive_from(value) {
        salts.extend(derived.chunks(SALT_BYTES).map(<[u8]>::to_vec));
    }
    salts
}

/// Guesses the key of all salts from a value of a key's size: the value itself, and everything derived from it.
fn guess_keys(value: &[u8]) -> Vec<SaltsKey> {
    let Ok(itself) = <[u8; 32]>::try_from(value) else { return Vec::new() };
    derive_from(value).into_iter().chain([itself]).map(SaltsKey::new).collect()
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn hidden_leaves_cannot_be_derived_from_public_data() {
    for seed in 0..support::sample::size("RAZZ_GUESSED_DECKS", 1, 1) {
        let seed = Seed::new([seed; 32]);
        let deck = order(&seed);
        let commitment = Commitment::new(HAND_REF, &deck, &SaltsKey::of(&seed));
        let leaves: Vec<[u8; 32]> = commitment.leaves().to_vec();
        let public = public_values(&commitment);

        // No guessed salt reproduces the leaf of a hidden position, with any card.
        let salts: BTreeSet<_> = public.iter().flat_map(|value| guess_salts(value)).collect();
        for position in (0..52).filter(|position| !REVEALED.contains(position)) {
            for salt in &salts {
                let is_reproduced = Card::all().any(|card| leaves.contains(&leaf_hash(position, salt, card)));
                assert!(!is_reproduced, "position {position} is known from what is published");
            }
        }

        // No guessed key reproduces the root.
        for key in public.iter().flat_map(|value| guess_keys(value)) {
            assert_ne!(Commitment::new(HAND_REF, &deck, &key).root(), commitment.root());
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
