//! Replays the records of a table or a wallet, and calls the checks on each of them.

pub mod inbox;
pub mod job;
pub mod prefetch;
pub mod table;
pub mod wallet;
