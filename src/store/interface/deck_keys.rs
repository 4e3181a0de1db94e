//! Encrypted decks, and the rotation of the keys that encrypt them.

use std::collections::BTreeMap;

use async_trait::async_trait;

use super::error::StoreError;
use crate::ledger::{HandId, TableId};

/// A stored deck, encrypted with a key that is not in the database.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SealedDeck {
    /// The ID of the key that decrypts the deck.
    pub key_id: Vec<u8>,
    /// Nonce and ciphertext.
    pub sealed: Vec<u8>,
}

/// An encrypted deck, and the hand that it belongs to.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredDeck {
    /// The ID of the hand.
    pub hand: HandId,
    /// The ID of the hand's table.
    pub table: TableId,
    /// The hand's number at its table.
    pub number: u64,
    /// Whether the hand is open, and therefore still needs the deck.
    pub in_use: bool,
    /// The encrypted deck.
    pub deck: SealedDeck,
}

/// A hand's stored deck, and the same deck encrypted with another key.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ResealedDeck {
    /// The ID of the hand.
    pub hand: HandId,
    /// The deck that was read.
    pub old: SealedDeck,
    /// The deck that replaces it.
    pub new: SealedDeck,
}

/// The store operations that the `keys` subcommands use. Only the owner of the schema may call the methods that write.
#[async_trait]
pub trait DeckKeys: Send + Sync + 'static {
    /// Lists the decks, ordered by hand ID.
    async fn decks(&self, after: Option<HandId>, limit: u32) -> Result<Vec<StoredDeck>, StoreError>;

    /// Replaces decks in one transaction, and returns their number. Skips a deck that has been replaced since it was
    /// read. Fails with `KeyRetired` if a new deck has a retired key.
    async fn reseal_decks(&self, decks: &[ResealedDeck]) -> Result<u64, StoreError>;

    /// Returns the ID of each key that is needed by an open hand, with the number of such hands.
    async fn keys_in_use(&self) -> Result<Vec<(Vec<u8>, u64)>, StoreError>;

    /// Returns the ID of each key that `reseal_decks` has replaced for at least one deck, and whether that key is
    /// retired.
    async fn old_keys(&self) -> Result<BTreeMap<Vec<u8>, bool>, StoreError>;

    /// Retires a key, so that no new deck can be encrypted with it. Fails with `KeyNeeded` if a deck still uses the
    /// key, and with `KeyUnknown` if no deck ever used it. Dealing continues while the decks are searched.
    async fn retire_key(&self, key_id: &[u8]) -> Result<(), StoreError>;
}
