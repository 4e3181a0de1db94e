//! Shuffles a deck from a seed, commits to it, proves its cards, and encrypts it for storage. Also computes the
//! players' cut, and seals cards for a player's key. This module is pure: the caller provides all seeds, keys and
//! nonces.
//!
//! Each use of a secret has its own label, so no two uses derive the same bytes. Seeds, keys, decks and plaintext
//! buffers are wiped on drop, and are never printed.

mod commit;
mod cut;
mod handover;
mod order;
mod seal;
mod secret;
mod stream;

pub(crate) use commit::CommittedDeck;
pub use commit::{CardProof, Commitment, HandRef, Multiproof, Node, ProofError, Revealed, Root, Salt, SaltsKey};
pub(crate) use internal::*;
pub use order::Seed;
pub use seal::{KeyId, SealError, SealingKey, SealingKeys};
pub use secret::{DeckSecret, SaltedDeck};

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::commit::{OpenedDeck, OpenedFrom, PATH_NODES, SALT_BYTES};
    pub use super::cut::{pledge_of, positions_of};
    pub use super::handover::{CardSecret, HandoverError, check_card_key, hand_over, take_over};
    pub use super::order::{SEED_BYTES, bounded, order};
    pub use super::seal::{KEY_BYTES, NONCE_BYTES, open, seal, sealed_with};
}
