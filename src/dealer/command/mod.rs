//! Executes requests that change state. This is the only write path.
//!
//! `hands`, `tables`, `new_terms`, `wallets`, `decks`, `staff`, `seizure`, `tournament`, `play_stop` and `scripts`
//! contain the entry points. `execute` passes each request for a table through `decide`, `prepare` and `commit`.
//! `retry` recognises a request that was already executed.

mod auto_commands;
mod cases;
mod clock_copy;
mod commit;
mod context;
mod currencies;
mod cut;
mod decide;
mod decks;
mod execute;
mod hands;
mod lease;
mod new_terms;
mod play_stop;
mod prepare;
mod proof;
mod request;
mod retry;
mod rights;
mod scripts;
mod seizure;
mod staff;
mod suspension;
mod tables;
mod timely_actions;
mod tournament;
mod wallets;

pub(super) use auto_commands::auto_command_request;
pub(super) use clock_copy::is_heartbeat_overdue;
pub use context::{PLAYER, RequestContext, RequestId};
pub(crate) use decks::DeckRequest;
pub(super) use execute::execute;
pub use request::{SettingsUpdate, TableRequest};
pub(crate) use rights::Rights;
pub(super) use timely_actions::clock_request_id;
pub use wallets::Payment;
pub(super) use wallets::WalletLocks;

/// The maximum number of attempts for a command that conflicts with other dealers. After that, the caller must retry.
const MAX_ATTEMPTS: u32 = 16;
