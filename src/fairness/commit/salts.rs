//! The salts that hide the cards in the commitment. Each card's salt is 16 unpredictable bytes.

use std::fmt;

use zeroize::Zeroizing;

use crate::engine::Card;
use crate::fairness::order::Seed;
use crate::fairness::stream::{KeyStream, derive_key};

/// The length of a salt, in bytes.
pub const SALT_BYTES: usize = 16;

/// Random bytes that are hashed with a card, so that the card cannot be guessed from its leaf.
pub type Salt = [u8; SALT_BYTES];

/// The label used to derive a `SaltsKey` from a seed.
const SALTS_LABEL: &[u8] = b"razz.salts.v1";

/// The key from which all salts of one hand are derived. It is wiped on drop and never printed.
#[derive(Clone)]
pub struct SaltsKey(Zeroizing<[u8; 32]>);

impl SaltsKey {
    /// Creates a key for a deck that has no seed. The bytes must be unpredictable, and used for only one hand.
    pub fn new(bytes: [u8; 32]) -> SaltsKey {
        SaltsKey(Zeroizing::new(bytes))
    }

    /// Derives the key from a hand's seed.
    pub fn of(seed: &Seed) -> SaltsKey {
        SaltsKey(derive_key(seed.bytes(), SALTS_LABEL))
    }

    /// The raw bytes of the key. Use them only to encrypt the deck or to open it for an audit.
    pub fn bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Derives the salt of every deck position. The salts are consecutive 16-byte chunks from the start of the key's
    /// `ChaCha20` stream. Knowing some salts reveals nothing about the others.
    pub(in crate::fairness) fn salts(&self) -> Zeroizing<[Salt; Card::COUNT]> {
        let mut salts = Zeroizing::new([Salt::default(); Card::COUNT]);
        KeyStream::fill_from_start(&self.0, salts.as_flattened_mut());
        salts
    }
}

impl fmt::Debug for SaltsKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SaltsKey(hidden)")
    }
}
