//! Tracks who owns which chips. Chips move into and out of a wallet only in a transfer, and between seats only when
//! a hand is settled (promise 2 in `docs/guarantees.md`).

mod ids;
mod purposes;
mod results;
mod transfers;
mod wallet_key;

pub use ids::{HandId, Seq, TableId};
pub(crate) use internal::*;
pub(crate) use wallet_key::POOL_IN_KEY;
pub use wallet_key::WalletKey;

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::purposes::{HOUSE, PRIZE_POOL, Party, Purpose};
    pub use super::results::{PlayerResult, results};
    pub use super::transfers::{Transfer, TransferKind, transfer_of};
}
