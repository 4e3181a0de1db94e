//! Cards sealed for one player. The player gives a public key when taking the seat, and only the holder of the secret
//! key can read the cards.
//!
//! HPKE (RFC 9180) in base mode: DHKEM(X25519, HKDF-SHA256), HKDF-SHA256, ChaCha20-Poly1305. Each message has its own
//! key. `docs/audit/proof-formats.md` specifies every byte.

use chacha20::ChaCha20Rng;
use chacha20::rand_core::SeedableRng;
use hpke::aead::ChaCha20Poly1305;
use hpke::kdf::HkdfSha256;
use hpke::kem::X25519HkdfSha256;
use hpke::{Deserializable, Kem, OpModeR, OpModeS, Serializable};
use zeroize::Zeroizing;

use super::commit::{HandRef, Revealed, SALT_BYTES};
use crate::engine::{Card, CardKey, Seat};

/// The start of the HPKE `info` of every message.
const LABEL: &[u8] = b"razz.cards.v1";
/// The length of the sender's ephemeral key, which comes before the ciphertext.
const ENC_BYTES: usize = 32;
const TAG_BYTES: usize = 16;
/// The length of a position, a card and a salt.
const CARD_BYTES: usize = 2 + SALT_BYTES;

/// A player's secret key, which opens the player's sealed cards. It is wiped when dropped and never printed.
pub struct CardSecret(Zeroizing<[u8; 32]>);

impl CardSecret {
    /// The key of these bytes. They must be impossible to guess.
    pub fn new(bytes: [u8; 32]) -> CardSecret {
        CardSecret(Zeroizing::new(bytes))
    }

    /// The public key that the player gives when taking a seat.
    pub fn card_key(&self) -> CardKey {
        let public = self.private().map(|private| X25519HkdfSha256::sk_to_pk(&private).to_bytes().into());
        CardKey::new(public.unwrap_or_default())
    }

    fn private(&self) -> Result<<X25519HkdfSha256 as Kem>::PrivateKey, HandoverError> {
        <X25519HkdfSha256 as Kem>::PrivateKey::from_bytes(&*self.0).map_err(|_| HandoverError::NotOpened)
    }
}

impl std::fmt::Debug for CardSecret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("CardSecret(hidden)")
    }
}

/// Why cards cannot be sealed or opened. No message contains a card.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum HandoverError {
    /// Anybody could open what is sealed to this key.
    #[error("it has low order, so it cannot protect anything")]
    LowOrderKey,
    /// The key is not in canonical form. Its owner computes other bytes for it, and could never open what is sealed to
    /// it.
    #[error("it is not in canonical form: it must be below 2^255 - 19, with the highest bit clear")]
    KeyNotCanonical,
    /// The length does not fit any number of cards.
    #[error("it has {0} bytes; expected {ENC_BYTES} + {TAG_BYTES} bytes, and {CARD_BYTES} for each card")]
    WrongLength(usize),
    /// The message is sealed to another key, or is for another seat, hand or table, or was changed.
    #[error("it was encrypted for another key, seat, hand or table, or it was changed")]
    NotOpened,
    /// The opened bytes are not cards.
    #[error("it does not contain valid cards")]
    NoCards,
}

impl HandoverError {
    /// The error's name in the specification.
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

fn info(of: HandRef, seat: Seat) -> Vec<u8> {
    [LABEL, &of.0, &[seat.number()]].concat()
}

/// Seals a seat's cards to a player's key. The entropy must be impossible to guess, and used for one message only.
///
/// # Errors
/// [`HandoverError::LowOrderKey`].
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
        &info(of, seat),
        &plain,
        b"",
        &mut rng,
    );
    // The only possible error is a key agreement with a point of low order.
    let (enc, ciphertext) = sealed.map_err(|_| HandoverError::LowOrderKey)?;
    Ok([&enc.to_bytes()[..], &ciphertext].concat())
}

/// Whether cards can be sealed to a key.
///
/// # Errors
/// [`HandoverError::LowOrderKey`], [`HandoverError::KeyNotCanonical`].
pub fn usable(key: &CardKey) -> Result<(), HandoverError> {
    // HPKE hashes the key's bytes as given here, but the owner hashes the canonical bytes. X25519 itself accepts both
    // forms (RFC 7748, section 5).
    let [low, middle @ .., high] = key.bytes();
    if *high >= 0x80 || *high == 0x7f && middle.iter().all(|&byte| byte == 0xff) && *low >= 0xed {
        return Err(HandoverError::KeyNotCanonical);
    }
    let Some(seat) = Seat::new(1) else { unreachable!("seats begin with 1") };
    let nowhere = HandRef([0; 16]);
    hand_over(key, &Zeroizing::new([0; 32]), nowhere, seat, &[]).map(|_| ())
}

/// Opens the cards that were sealed to this key: the seat's cards in the order dealt, each with its salt.
///
/// # Errors
/// See [`HandoverError`].
pub fn take_over(secret: &CardSecret, of: HandRef, seat: Seat, sealed: &[u8]) -> Result<Vec<Revealed>, HandoverError> {
    let wrong_length = HandoverError::WrongLength(sealed.len());
    let cards = sealed.len().checked_sub(ENC_BYTES + TAG_BYTES).filter(|bytes| bytes % CARD_BYTES == 0);
    cards.ok_or(wrong_length)?;
    let (enc, ciphertext) = sealed.split_at(ENC_BYTES);
    let enc = <X25519HkdfSha256 as Kem>::EncappedKey::from_bytes(enc).map_err(|_| HandoverError::NotOpened)?;
    let plain = hpke::single_shot_open::<ChaCha20Poly1305, HkdfSha256, X25519HkdfSha256>(
        &OpModeR::Base,
        &secret.private()?,
        &enc,
        &info(of, seat),
        ciphertext,
        b"",
    );
    let plain = Zeroizing::new(plain.map_err(|_| HandoverError::NotOpened)?);
    plain.chunks_exact(CARD_BYTES).map(|bytes| revealed(bytes).ok_or(HandoverError::NoCards)).collect()
}

fn revealed(bytes: &[u8]) -> Option<Revealed> {
    let (&[position, card], salt) = bytes.split_first_chunk::<2>()?;
    let position = Some(position).filter(|&position| usize::from(position) < Card::COUNT)?;
    Some(Revealed { position, card: Card::from_index(card)?, salt: salt.try_into().ok()? })
}
