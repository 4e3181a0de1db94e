//! Derives the order of the 52 cards from a seed. The shuffle is unbiased: given uniformly random bytes, all orders are
//! equally likely.

use std::fmt;

use zeroize::Zeroizing;

use super::stream::{KeyStream, derive_key};
use crate::engine::{Card, Deck, Rank, Suit};

/// The length of a seed, in bytes.
pub const SEED_BYTES: usize = 32;

/// The label used to derive the key for the shuffle's random bytes. If a code change makes a seed produce a different
/// order, the version in this label must be incremented.
const ORDER_LABEL: &[u8] = b"razz.order.v1";

/// The secret from which one hand's card order is derived. It is wiped on drop and never printed.
#[derive(Clone)]
pub struct Seed(Zeroizing<[u8; SEED_BYTES]>);

impl Seed {
    /// Creates a seed from raw bytes, which must be unpredictable and used for only one hand.
    pub fn new(bytes: [u8; SEED_BYTES]) -> Seed {
        Seed(Zeroizing::new(bytes))
    }

    /// The raw bytes of the seed. Use them only to encrypt the deck or to open it for an audit.
    pub fn bytes(&self) -> &[u8; SEED_BYTES] {
        &self.0
    }
}

impl fmt::Debug for Seed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Seed(hidden)")
    }
}

/// Shuffles a deck deterministically from `seed` (R1, R3). This is a Fisher-Yates shuffle of the cards in index order,
/// working from the last position down to the second. Random bytes are read from the start of a `ChaCha20` stream whose
/// key is derived from the seed.
pub fn order(seed: &Seed) -> Deck {
    let mut stream = KeyStream::new(&derive_key(seed.bytes(), ORDER_LABEL));
    let mut cards = [Card::new(Rank::ACE, Suit::Clubs); Card::COUNT];
    for (place, card) in cards.iter_mut().zip(Card::all()) {
        *place = card;
    }
    for (choices, place) in (2..=52).zip(1..Card::COUNT).rev() {
        cards.swap(place, usize::from(bounded(choices, || stream.next_byte())));
    }
    let Some(deck) = Deck::new(cards) else { unreachable!("swaps cannot lose or duplicate a card") };
    deck
}

/// Returns a random number below `choices`, or 0 if `choices` is 0. To avoid modulo bias, a byte is discarded and
/// redrawn unless it is below the largest multiple of `choices` that is at most 256.
pub fn bounded(choices: u8, mut next: impl FnMut() -> u8) -> u8 {
    if choices <= 1 {
        return 0;
    }
    // Compute 256 mod `choices` without overflowing a `u8`.
    let incomplete = (u8::MAX % choices + 1) % choices;
    loop {
        let byte = next();
        if byte <= u8::MAX - incomplete {
            return byte % choices;
        }
    }
}
