//! Encrypts decks for storage with XChaCha20-Poly1305. Each ciphertext is bound to its hand's ID and number, so one
//! hand's deck cannot be substituted for another's.

use std::fmt;

use chacha20poly1305::aead::{Aead, Payload};
use chacha20poly1305::{KeyInit, XChaCha20Poly1305};
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

use super::commit::SaltsKey;
use super::order::{SEED_BYTES, Seed};
use super::secret::DeckSecret;
use crate::engine::{Card, Deck};

/// The length of a sealing key, in bytes.
pub const KEY_BYTES: usize = 32;
/// The length of a nonce, in bytes.
pub const NONCE_BYTES: usize = 24;
const KEY_ID_BYTES: usize = 16;
const TAG_BYTES: usize = 16;

/// The format version, which is the first byte of a sealed deck and determines the layout of the rest.
const VERSION: u8 = 2;
/// The length of the plaintext. The plaintext holds the kind of deck, the seed or `SaltsKey`, and the card order if the
/// deck is scripted. Its length is the same for every deck, and so reveals nothing.
const PLAIN_BYTES: usize = 1 + SEED_BYTES + Card::COUNT;
const SEEDED: u8 = 1;
const SCRIPTED: u8 = 2;
const SEALED_BYTES: usize = 1 + KEY_ID_BYTES + NONCE_BYTES + PLAIN_BYTES + TAG_BYTES;

/// The public ID of a sealing key. It is a truncated hash of the key, so two keys cannot be given the same ID by
/// mistake.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct KeyId(pub [u8; KEY_ID_BYTES]);

impl KeyId {
    /// Returns the ID as bytes, for storing in a database column.
    pub fn to_vec(self) -> Vec<u8> {
        self.0.to_vec()
    }
}

impl fmt::Display for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl fmt::Debug for KeyId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// A key that encrypts stored decks. It is wiped on drop and never printed.
#[derive(Clone)]
pub struct SealingKey {
    id: KeyId,
    key: Zeroizing<[u8; KEY_BYTES]>,
}

impl SealingKey {
    /// Creates a key from raw bytes, which must be unpredictable.
    pub fn new(key: [u8; KEY_BYTES]) -> SealingKey {
        let digest = Sha256::new().chain_update(b"razz.key-id.v1").chain_update(key).finalize();
        let mut id = [0; KEY_ID_BYTES];
        id.copy_from_slice(&digest[..KEY_ID_BYTES]);
        SealingKey { id: KeyId(id), key: Zeroizing::new(key) }
    }

    /// The public ID of the key.
    pub const fn id(&self) -> KeyId {
        self.id
    }

    /// The secret, for writing it to a key file.
    pub(crate) fn secret(&self) -> &[u8; KEY_BYTES] {
        &self.key
    }

    fn cipher(&self) -> XChaCha20Poly1305 {
        XChaCha20Poly1305::new((&*self.key).into())
    }
}

impl fmt::Debug for SealingKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SealingKey({}, hidden)", self.id)
    }
}

/// A set of sealing keys. The current key encrypts and decrypts, and the others only decrypt.
#[derive(Clone, Debug)]
pub struct SealingKeys {
    current: SealingKey,
    others: Vec<SealingKey>,
}

impl SealingKeys {
    /// Creates a key set in which `current` encrypts and `others` only decrypt. Duplicates are dropped.
    pub fn new(current: SealingKey, others: impl IntoIterator<Item = SealingKey>) -> SealingKeys {
        let mut keys = SealingKeys { current, others: Vec::new() };
        for key in others {
            if keys.get(key.id()).is_none() {
                keys.others.push(key);
            }
        }
        keys
    }

    /// The key that encrypts new decks.
    pub const fn current(&self) -> &SealingKey {
        &self.current
    }

    /// Adds the keys in `more`, for decryption only.
    #[must_use]
    pub fn and(self, more: SealingKeys) -> SealingKeys {
        let others = self.others.into_iter().chain([more.current]).chain(more.others);
        SealingKeys::new(self.current, others)
    }

    /// Returns the IDs of all keys, starting with the current one.
    pub fn ids(&self) -> impl Iterator<Item = KeyId> + '_ {
        self.keys().map(SealingKey::id)
    }

    /// Returns all keys, starting with the current one.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &SealingKey> {
        std::iter::once(&self.current).chain(&self.others)
    }

    fn get(&self, id: KeyId) -> Option<&SealingKey> {
        self.keys().find(|key| key.id == id)
    }

    /// Decrypts a deck like [`open`], using whichever key in the set it was encrypted with.
    ///
    /// # Errors
    /// Fails like [`open`]. The error is [`SealError::WrongKey`] if the required key is not in the set.
    pub fn open(&self, id: [u8; 16], number: u64, sealed: &[u8]) -> Result<DeckSecret, SealError> {
        let key = sealed.get(1..1 + KEY_ID_BYTES).and_then(|id| id.try_into().ok()).map(KeyId);
        let key = key.and_then(|id| self.get(id)).unwrap_or(&self.current);
        open(key, id, number, sealed)
    }
}

impl From<SealingKey> for SealingKeys {
    fn from(key: SealingKey) -> SealingKeys {
        SealingKeys::new(key, [])
    }
}

/// The error for a sealed deck that cannot be decrypted. A damaged deck always causes an error, and never yields a
/// wrong card.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum SealError {
    /// The deck was encrypted with a different key.
    #[error("it needs key {id}, but this dealer has key {given}: add the file of key {id} to --key-file")]
    WrongKey {
        /// The ID of the required key.
        id: KeyId,
        /// The ID of the key that was provided. If a set of keys was provided, this is its current key.
        given: KeyId,
    },
    /// The deck has a format version that this release does not support.
    #[error("it has layout {0}, but this version knows only layout {VERSION}")]
    UnknownVersion(u8),
    /// The data has the wrong length for a sealed deck.
    #[error("it has {0} bytes instead of {SEALED_BYTES}")]
    WrongLength(usize),
    /// The deck was modified after encryption, or belongs to a different hand.
    #[error("it was changed, or it is the deck of another hand")]
    Damaged,
}

/// Encrypts a hand's deck. The result is always 142 bytes: version, key ID, nonce, ciphertext and tag. It can be
/// decrypted only with the same hand ID and number, so a copy stored under another hand is useless.
///
/// The nonce must be random. Reusing a nonce with the same key would leak information about both decks.
pub fn seal(key: &SealingKey, nonce: [u8; NONCE_BYTES], id: [u8; 16], number: u64, secret: &DeckSecret) -> Vec<u8> {
    let mut plain = Zeroizing::new([0; PLAIN_BYTES]);
    let (key_bytes, order) = plain[1..].split_at_mut(SEED_BYTES);
    let kind = match secret {
        DeckSecret::Seed(seed) => {
            key_bytes.copy_from_slice(seed.bytes());
            SEEDED
        }
        DeckSecret::Script { deck, salts } => {
            key_bytes.copy_from_slice(salts.bytes());
            for (byte, card) in order.iter_mut().zip(deck.order()) {
                *byte = card.index();
            }
            SCRIPTED
        }
    };
    plain[0] = kind;

    let aad = associated_data(key.id, id, number);
    let sealed = key.cipher().encrypt(&nonce.into(), Payload { msg: &*plain, aad: &aad });
    let Ok(sealed) = sealed else { unreachable!("encryption fails only for messages of many gigabytes") };
    [&[VERSION][..], &key.id.0, &nonce, &sealed].concat()
}

/// Returns the ID of the key that is needed to decrypt a sealed deck.
///
/// # Errors
/// Returns a [`SealError`] if the bytes have the wrong version or length for a sealed deck.
pub fn sealed_with(sealed: &[u8]) -> Result<KeyId, SealError> {
    let (&version, rest) = sealed.split_first().ok_or(SealError::WrongLength(0))?;
    if version != VERSION {
        return Err(SealError::UnknownVersion(version));
    }
    match rest.first_chunk() {
        Some(id) if sealed.len() == SEALED_BYTES => Ok(KeyId(*id)),
        _ => Err(SealError::WrongLength(sealed.len())),
    }
}

/// Decrypts a deck that [`seal`] encrypted for the hand with this ID and number.
///
/// # Errors
/// Returns a [`SealError`] if the bytes were modified, or were encrypted with a different key or for a different hand.
pub fn open(key: &SealingKey, id: [u8; 16], number: u64, sealed: &[u8]) -> Result<DeckSecret, SealError> {
    let needed = sealed_with(sealed)?;
    if needed != key.id {
        return Err(SealError::WrongKey { id: needed, given: key.id });
    }
    let rest = sealed[1 + KEY_ID_BYTES..].split_first_chunk::<NONCE_BYTES>();
    let (nonce, ciphertext) = rest.ok_or(SealError::WrongLength(sealed.len()))?;
    let aad = associated_data(key.id, id, number);
    let plain = key.cipher().decrypt(nonce.into(), Payload { msg: ciphertext, aad: &aad });
    let plain = Zeroizing::new(plain.map_err(|_| SealError::Damaged)?);
    decode_plaintext(&plain).ok_or(SealError::Damaged)
}

/// Decodes the plaintext of a sealed deck. Returns `None` for bytes that [`seal`] would never produce.
fn decode_plaintext(plain: &[u8]) -> Option<DeckSecret> {
    let (&kind, rest) = plain.split_first()?;
    let (&key_bytes, order) = rest.split_first_chunk::<SEED_BYTES>()?;
    match kind {
        SEEDED => order.iter().all(|&byte| byte == 0).then(|| DeckSecret::Seed(Seed::new(key_bytes))),
        SCRIPTED => {
            let mut cards = [Card::from_index(0)?; Card::COUNT];
            for (card, &index) in cards.iter_mut().zip(order) {
                *card = Card::from_index(index)?;
            }
            Some(DeckSecret::Script { deck: Deck::new(cards)?, salts: SaltsKey::new(key_bytes) })
        }
        _ => None,
    }
}

fn associated_data(key: KeyId, id: [u8; 16], number: u64) -> Vec<u8> {
    [&b"razz.deck.v1"[..], &[VERSION], &key.0, &id, &number.to_be_bytes()].concat()
}
