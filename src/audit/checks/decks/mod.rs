//! Checks the encrypted decks.

pub mod contents;
pub mod envelopes;
pub mod lost;
pub mod seeds;
