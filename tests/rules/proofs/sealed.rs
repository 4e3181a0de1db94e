//! Tests that sealed decks and cards are rejected if their content is invalid, even when the right key encrypted it.

use chacha20poly1305::XChaCha20Poly1305;
use chacha20poly1305::aead::{Aead, KeyInit, Payload};
use razz_dealer::internal::engine::{CardKey, Seat};
use razz_dealer::internal::fairness::{
    CardSecret, HandoverError, KEY_BYTES, NONCE_BYTES, Revealed, SALT_BYTES, SEED_BYTES, SealError, SealingKey,
    check_card_key, hand_over, open, take_over,
};

use super::HAND_REF;

const KEY: [u8; KEY_BYTES] = [1; KEY_BYTES];
const HAND_NUMBER: u64 = 1;
const LAYOUT: u8 = 2;
const SEEDED: u8 = 1;
const SCRIPTED: u8 = 2;
const DECK_SIZE: u8 = 52;

/// Encrypts a deck as `fairness::seal` does, but with any kind and any card indexes.
fn seal_deck(kind: u8, order: &[u8]) -> Vec<u8> {
    let header = [&[LAYOUT][..], &SealingKey::new(KEY).id().0].concat();
    let nonce = [2; NONCE_BYTES];
    let plain = [&[kind][..], &[3; SEED_BYTES], order].concat();
    let aad = [&b"razz.deck.v1"[..], &header, &HAND_REF.0, &HAND_NUMBER.to_be_bytes()].concat();

    let sealed = XChaCha20Poly1305::new(&KEY.into()).encrypt(&nonce.into(), Payload { msg: &plain, aad: &aad });
    [header, nonce.to_vec(), sealed.expect("encrypted")].concat()
}

#[test]
fn sealed_deck_must_hold_either_a_seed_or_each_card_once() {
    let zeros = vec![0; DECK_SIZE.into()];
    let each_card: Vec<u8> = (0..DECK_SIZE).collect();
    let unknown_card: Vec<u8> = (1..=DECK_SIZE).collect();
    let cases = [
        (SEEDED, &zeros, None),
        (SCRIPTED, &each_card, None),
        (SEEDED, &each_card, Some(SealError::Damaged)),
        (SCRIPTED, &zeros, Some(SealError::Damaged)),
        (SCRIPTED, &unknown_card, Some(SealError::Damaged)),
        (SCRIPTED + 1, &each_card, Some(SealError::Damaged)),
    ];

    for (kind, order, error) in cases {
        let opened = open(&SealingKey::new(KEY), HAND_REF.0, HAND_NUMBER, &seal_deck(kind, order));
        assert_eq!(opened.err(), error, "kind {kind}, {order:?}");
    }
}

#[test]
fn sealed_cards_must_be_whole_and_within_the_deck() {
    let secret = CardSecret::new(KEY);
    let [own, other] = [1, 2].map(|number| Seat::new(number).expect("a seat"));
    let seal = |seat, position| {
        let card = Revealed { position, card: "Td".parse().expect("a card"), salt: [0; SALT_BYTES] };
        hand_over(&secret.card_key(), &[2; 32].into(), HAND_REF, seat, &[card]).expect("sealed")
    };
    let valid = seal(own, DECK_SIZE - 1);
    let cases = [
        (seal(own, DECK_SIZE), Some(HandoverError::NoCards)),
        (seal(other, 0), Some(HandoverError::NotOpened)),
        (Vec::new(), Some(HandoverError::WrongLength(0))),
        (valid[1..].to_vec(), Some(HandoverError::WrongLength(valid.len() - 1))),
        (valid, None),
    ];

    for (sealed, error) in cases {
        assert_eq!(take_over(&secret, HAND_REF, own, &sealed).err(), error);
    }
}

/// A key is a little-endian number that must be below 2^255 - 19.
#[test]
fn card_key_is_canonical_only_below_the_prime() {
    // Each case has the two lowest bytes and the highest byte of a key. All other bytes are 0xff.
    let cases = [
        ((0xff, 0xff, 0x7e), Ok(())),
        ((0xff, 0xfe, 0x7f), Ok(())),
        ((0x00, 0x00, 0x80), Err(HandoverError::KeyNotCanonical)),
    ];

    for (changed, expected) in cases {
        let mut key = [0xff; 32];
        (key[0], key[1], key[31]) = changed;
        assert_eq!(check_card_key(&CardKey::new(key)), expected, "{changed:?}");
    }
}
