//! Tracks who owns which chips. Chips move into and out of a wallet only in a transfer, and between seats only when
//! a hand is settled (promise 2 in `docs/guarantees.md`).

mod ids;
mod results;
mod transfers;

pub use ids::{HandId, Seq, TableId, WalletKey};
pub(crate) use ids::{POOL_IN_KEY, PRIZE_POOL};
pub(crate) use internal::*;

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::ids::HOUSE;
    pub use super::results::{PlayerResult, results};
    pub use super::transfers::{Party, Purpose, Transfer, TransferKind, transfer_of};
}
