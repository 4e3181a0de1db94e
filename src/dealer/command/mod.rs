//! Executes requests that change state. This is the only write path.
//!
//! `hands`, `tables`, `wallets`, `decks` and `staff` contain the public methods. `execute` runs a table's `request`
//! through `decide`, `prepare` and `commit`. `repeat` recognises a retry of a request that was already executed.

mod chores;
mod clock_copy;
mod commit;
mod context;
mod cut;
mod decide;
mod decks;
mod ending;
mod execute;
mod hands;
mod in_time;
mod locks;
mod prepare;
mod proof;
mod repeat;
mod request;
mod rights;
mod scripts;
mod staff;
mod suspension;
mod tables;
mod tournament;
mod wallets;

pub(super) use chores::chore_request;
pub(super) use clock_copy::is_overdue;
pub(crate) use context::PLATFORM;
pub use context::{PLAYER, REQUEST_ID_MAX_BYTES, RequestContext, RequestId};
pub(crate) use decks::DeckRequest;
pub(super) use execute::execute;
pub(super) use locks::WalletLocks;
pub use request::{SettingsUpdate, TableRequest};
pub(crate) use rights::Rights;

/// The maximum number of attempts for a command that conflicts with other dealers. After that, the caller must retry.
const MAX_ATTEMPTS: u32 = 16;
