//! The checks, by subject. Each takes what it needs as arguments. A check that has state defines a struct for it.

pub mod answers;
pub mod books;
pub mod card_proofs;
pub mod chips;
pub mod columns;
pub mod conduct;
pub mod decks;
pub mod log;
pub mod missing;
pub mod pins;
pub mod reports;
pub mod schema;
pub mod staff;
pub mod times;
pub mod transfers;
pub mod unread_rows;
