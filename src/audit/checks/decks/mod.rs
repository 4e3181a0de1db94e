//! Checks the encrypted decks.

pub mod contents;
pub mod lost;
