//! Encrypts decks for storage with XChaCha20-Poly1305. Each is bound to its table and hand, so that no row can replace
//! another.

use std::fmt;

use chacha20poly1305::aead::{Aead, Payload};
use chacha20poly1305::{KeyInit, XChaCha20Poly1305};
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

use super::commit::SaltsKey;
use super::order::{SEED_BYTES, Seed};
use super::secret::DeckSecret;
use crate::engine::{Card, Deck};

/// The length of a sealing key.
pub const KEY_BYTES: usize = 32;
/// The length of a nonce.
pub const NONCE_BYTES: usize = 24;
const KEY_ID_BYTES: usize = 16;
const TAG_BYTES: usize = 16;

/// The first byte of a sealed deck. It gives the layout of the rest.
const VERSION: u8 = 2;
/// The length of the plain text: the kind of deck, its seed or its salts key, and the order of a scripted deck. It is
/// the same for every deck, so the length reveals nothing.
const PLAIN_BYTES: usize = 1 + SEED_BYTES + Card::COUNT;
const SEEDED: u8 = 1;
const SCRIPTED: u8 = 2;
const SEALED_BYTES: usize = 1 + KEY_ID_BYTES + NONCE_BYTES + PLAIN_BYTES + TAG_BYTES;

/// The public id of a sealing key: the start of a hash of the key. As it is computed from the key, no two keys get the
/// same id by mistake.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct KeyId(pub [u8; KEY_ID_BYTES]);

impl KeyId {
    /// The bytes of the id, for a database column.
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

/// A key that encrypts stored decks. It is wiped when dropped and never printed.
#[derive(Clone)]
pub struct SealingKey {
    id: KeyId,
    key: Zeroizing<[u8; KEY_BYTES]>,
}

impl SealingKey {
    /// The key of these bytes. They must be impossible to guess.
    pub fn new(key: [u8; KEY_BYTES]) -> SealingKey {
        let digest = Sha256::new().chain_update(b"razz.key-id.v1").chain_update(key).finalize();
        let mut id = [0; KEY_ID_BYTES];
        id.copy_from_slice(&digest[..KEY_ID_BYTES]);
        SealingKey { id: KeyId(id), key: Zeroizing::new(key) }
    }

    /// The key's id.
    pub const fn id(&self) -> KeyId {
        self.id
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

/// The available keys. The first one seals and opens, the others only open.
#[derive(Clone, Debug)]
pub struct SealingKeys {
    current: SealingKey,
    others: Vec<SealingKey>,
}

impl SealingKeys {
    /// One key that seals, and others that only open. Duplicates are dropped.
    pub fn new(current: SealingKey, others: impl IntoIterator<Item = SealingKey>) -> SealingKeys {
        let mut keys = SealingKeys { current, others: Vec::new() };
        for key in others {
            if keys.get(key.id()).is_none() {
                keys.others.push(key);
            }
        }
        keys
    }

    /// The key that seals.
    pub const fn current(&self) -> &SealingKey {
        &self.current
    }

    /// Adds keys that only open.
    #[must_use]
    pub fn and(self, more: SealingKeys) -> SealingKeys {
        let others = self.others.into_iter().chain([more.current]).chain(more.others);
        SealingKeys::new(self.current, others)
    }

    /// The ids of all keys, the current one first.
    pub fn ids(&self) -> impl Iterator<Item = KeyId> + '_ {
        std::iter::once(&self.current).chain(&self.others).map(SealingKey::id)
    }

    fn get(&self, id: KeyId) -> Option<&SealingKey> {
        std::iter::once(&self.current).chain(&self.others).find(|key| key.id == id)
    }

    /// Opens a deck that was sealed under one of these keys: see [`open`].
    ///
    /// # Errors
    /// The errors of [`open`]. It is [`SealError::WrongKey`] if the key is not among these.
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

/// Why a sealed deck cannot be opened. A damaged deck always gives an error, never a wrong card.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum SealError {
    /// It was sealed under another key.
    #[error("it needs key {id}, but this dealer has key {given}: add the file of key {id} to --key-file")]
    WrongKey {
        /// The key that it needs.
        id: KeyId,
        /// The available key. If there are several, the current one.
        given: KeyId,
    },
    /// This version does not know the layout.
    #[error("it has layout {0}, but this version knows only layout {VERSION}")]
    UnknownVersion(u8),
    /// It does not have the length of a sealed deck.
    #[error("it has {0} bytes instead of {SEALED_BYTES}")]
    WrongLength(usize),
    /// It was changed after it was sealed, or it is the deck of another hand.
    #[error("it was changed, or it is the deck of another hand")]
    Damaged,
}

/// Seals the deck of a hand: version, key id, nonce, ciphertext and tag, 142 bytes for any deck. The deck opens only
/// for a hand with this id and number. A copy of it in another hand opens for nobody.
///
/// The nonce must be random. Two decks under the same key and nonce would reveal something about each other.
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
    let Ok(sealed) = sealed else { unreachable!("only a message of many gigabytes cannot be sealed") };
    [&[VERSION][..], &key.id.0, &nonce, &sealed].concat()
}

/// The key that a sealed deck needs.
///
/// # Errors
/// [`SealError`] if these bytes cannot be a sealed deck.
pub fn sealed_with(sealed: &[u8]) -> Result<KeyId, SealError> {
    let (&version, rest) = sealed.split_first().ok_or(SealError::WrongLength(0))?;
    if version != VERSION {
        return Err(SealError::UnknownVersion(version));
    }
    let id = rest.first_chunk().filter(|_| sealed.len() == SEALED_BYTES);
    id.map(|id| KeyId(*id)).ok_or(SealError::WrongLength(sealed.len()))
}

/// Opens what [`seal`] sealed for the hand with this id and number.
///
/// # Errors
/// If the bytes were changed, or the key or hand is another one: see [`SealError`].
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
    read(&plain).ok_or(SealError::Damaged)
}

/// `None` if [`seal`] never writes such bytes.
fn read(plain: &[u8]) -> Option<DeckSecret> {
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
