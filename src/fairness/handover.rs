//! Encrypts a player's cards so that only they can read them. The player provides a public key when taking a seat, and
//! decrypts the cards with the matching secret key.
//!
//! The scheme is HPKE (RFC 9180) in base mode, with DHKEM(X25519, HKDF-SHA256), HKDF-SHA256 and ChaCha20-Poly1305. Each
//! message uses a fresh key. `docs/audit/proof-formats.md` specifies the exact format.

use chacha20::ChaCha20Rng;
use chacha20::rand_core::SeedableRng;
use hpke::aead::ChaCha20Poly1305;
use hpke::kdf::HkdfSha256;
use hpke::kem::X25519HkdfSha256;
use hpke::{Deserializable, Kem, OpModeR, OpModeS, Serializable};
use zeroize::Zeroizing;

use super::commit::{HandRef, Revealed, SALT_BYTES};
use crate::engine::{Card, CardKey, Seat};

/// The prefix of the HPKE `info` parameter in every message.
const LABEL: &[u8] = b"razz.cards.v1";
/// The length of the sender's ephemeral key, which precedes the ciphertext.
const ENC_BYTES: usize = 32;
const TAG_BYTES: usize = 16;
/// The encoded length of one card: its position, its index and its salt.
const CARD_BYTES: usize = 2 + SALT_BYTES;

/// The secret key that decrypts a player's sealed cards. It is wiped on drop and never printed.
pub struct CardSecret(Zeroizing<[u8; 32]>);

impl CardSecret {
    /// Creates a secret key from raw bytes, which must be unpredictable.
    pub fn new(bytes: [u8; 32]) -> CardSecret {
        CardSecret(Zeroizing::new(bytes))
    }

    /// Returns the public key that the player provides when taking a seat.
    pub fn card_key(&self) -> CardKey {
        let public = self.private_key().map(|private| X25519HkdfSha256::sk_to_pk(&private).to_bytes().into());
        CardKey::new(public.unwrap_or_default())
    }

    fn private_key(&self) -> Result<<X25519HkdfSha256 as Kem>::PrivateKey, HandoverError> {
        <X25519HkdfSha256 as Kem>::PrivateKey::from_bytes(&*self.0).map_err(|_| HandoverError::NotOpened)
    }
}

impl std::fmt::Debug for CardSecret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("CardSecret(hidden)")
    }
}

/// The error for cards that cannot be encrypted or decrypted. The messages never contain a card.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum HandoverError {
    /// The key is a low-order curve point, so anyone could decrypt messages encrypted with it.
    #[error("the given key has low order, so anyone could decrypt the cards")]
    LowOrderKey,
    /// The key is not in canonical form. The player would derive different public key bytes from their secret key, and
    /// so could never decrypt the cards.
    #[error("the given key is not in canonical form: it must be below 2^255 - 19, with the highest bit clear")]
    KeyNotCanonical,
    /// The message length does not correspond to a whole number of cards.
    #[error("the ciphertext has {0} bytes; expected {ENC_BYTES} + {TAG_BYTES} bytes, plus {CARD_BYTES} for each card")]
    WrongLength(usize),
    /// The message was modified, or was encrypted for a different key, seat, hand or table.
    #[error("the ciphertext was changed, or was encrypted for another key, seat, hand or table")]
    NotOpened,
    /// The decrypted bytes are not valid cards.
    #[error("the decrypted data does not contain valid cards")]
    NoCards,
}

impl HandoverError {
    /// Returns the error's machine-readable name, such as `NOT_OPENED` in `docs/audit/proof-formats.md`.
    pub const fn name(self) -> &'static str {
        match self {
            HandoverError::LowOrderKey => "LOW_ORDER_KEY",
            HandoverError::KeyNotCanonical => "KEY_NOT_CANONICAL",
            HandoverError::WrongLength(_) => "WRONG_LENGTH",
            HandoverError::NotOpened => "NOT_OPENED",
            HandoverError::NoCards => "NO_CARDS",
        }
    }
}

fn hpke_info(of: HandRef, seat: Seat) -> Vec<u8> {
    [LABEL, &of.0, &[seat.number()]].concat()
}

/// Encrypts a seat's cards for a player's key. `entropy` must be unpredictable, and must be used for only one message.
///
/// # Errors
/// Returns [`HandoverError::LowOrderKey`] if the key is a low-order point.
pub fn hand_over(
    key: &CardKey,
    entropy: &Zeroizing<[u8; 32]>,
    of: HandRef,
    seat: Seat,
    cards: &[Revealed],
) -> Result<Vec<u8>, HandoverError> {
    let mut plain = Zeroizing::new(Vec::with_capacity(cards.len() * CARD_BYTES));
    for Revealed { position, card, salt } in cards {
        plain.extend_from_slice(&[*position, card.index()]);
        plain.extend_from_slice(salt);
    }

    let recipient =
        <X25519HkdfSha256 as Kem>::PublicKey::from_bytes(key.bytes()).map_err(|_| HandoverError::LowOrderKey)?;
    let mut rng = ChaCha20Rng::from_seed(**entropy);
    let sealed = hpke::single_shot_seal_with_rng::<ChaCha20Poly1305, HkdfSha256, X25519HkdfSha256>(
        &OpModeS::Base,
        &recipient,
        &hpke_info(of, seat),
        &plain,
        b"",
        &mut rng,
    );

    // Encryption can fail only if the player's key is a low-order point.
    let (enc, ciphertext) = sealed.map_err(|_| HandoverError::LowOrderKey)?;
    Ok([&enc.to_bytes()[..], &ciphertext].concat())
}

/// Checks that cards can safely be encrypted for `key`.
///
/// # Errors
/// Returns [`HandoverError::LowOrderKey`] or [`HandoverError::KeyNotCanonical`] if they cannot.
pub fn check_card_key(key: &CardKey) -> Result<(), HandoverError> {
    // X25519 accepts non-canonical keys (RFC 7748, section 5), but HPKE also hashes the key's bytes. The dealer would
    // hash the bytes as given and the player the canonical ones, so decryption would fail.
    let [low, middle @ .., high] = key.bytes();
    if *high >= 0x80 || *high == 0x7f && middle.iter().all(|&byte| byte == 0xff) && *low >= 0xed {
        return Err(HandoverError::KeyNotCanonical);
    }
    let Some(seat) = Seat::new(1) else { unreachable!("seat 1 always exists") };
    let dummy_hand = HandRef([0; 16]);
    hand_over(key, &Zeroizing::new([0; 32]), dummy_hand, seat, &[]).map(|_| ())
}

/// Decrypts a seat's sealed cards, and returns them in the order dealt, each with its salt.
///
/// # Errors
/// Returns a [`HandoverError`] if the message is malformed or cannot be decrypted with `secret`.
pub fn take_over(secret: &CardSecret, of: HandRef, seat: Seat, sealed: &[u8]) -> Result<Vec<Revealed>, HandoverError> {
    let wrong_length = HandoverError::WrongLength(sealed.len());
    let cards = sealed.len().checked_sub(ENC_BYTES + TAG_BYTES).filter(|bytes| bytes % CARD_BYTES == 0);
    cards.ok_or(wrong_length)?;
    let (enc, ciphertext) = sealed.split_at(ENC_BYTES);
    let enc = <X25519HkdfSha256 as Kem>::EncappedKey::from_bytes(enc).map_err(|_| HandoverError::NotOpened)?;
    let plain = hpke::single_shot_open::<ChaCha20Poly1305, HkdfSha256, X25519HkdfSha256>(
        &OpModeR::Base,
        &secret.private_key()?,
        &enc,
        &hpke_info(of, seat),
        ciphertext,
        b"",
    );
    let plain = Zeroizing::new(plain.map_err(|_| HandoverError::NotOpened)?);
    plain.as_chunks().0.iter().map(|bytes| decode_card(bytes).ok_or(HandoverError::NoCards)).collect()
}

fn decode_card(bytes: &[u8; CARD_BYTES]) -> Option<Revealed> {
    let (&[position, card], salt) = bytes.split_first_chunk::<2>()?;
    if usize::from(position) >= Card::COUNT {
        return None;
    }
    Some(Revealed { position, card: Card::from_index(card)?, salt: salt.try_into().ok()? })
}
