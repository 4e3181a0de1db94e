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
pub use commit::{
    CardProof, Commitment, HandRef, Multiproof, Node, OpenedDeck, OpenedFrom, PATH_NODES, ProofError, Revealed, Root,
    SALT_BYTES, Salt, SaltsKey,
};
#[doc(hidden)]
pub use cut::{pledge_of, positions_of};
pub use handover::{CardSecret, HandoverError, check_card_key, hand_over, take_over};
pub use order::{SEED_BYTES, Seed, bounded, order};
pub use seal::{KEY_BYTES, KeyId, NONCE_BYTES, SealError, SealingKey, SealingKeys, open, seal, sealed_with};
pub use secret::{DeckSecret, SaltedDeck};
