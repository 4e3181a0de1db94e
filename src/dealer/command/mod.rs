//! Executes requests that change state. This is the only write path.
//!
//! `hands`, `tables`, `wallets`, `decks`, `staff`, `seizure`, `tournament` and `play_stop` contain the entry points.
//! `execute` passes each request for a table through `decide`, `prepare` and `commit`.

mod auto_commands;
mod clock_copy;
mod commit;
mod context;
mod decide;
mod decks;
mod execute;
mod hands;
mod lease;
mod play_stop;
mod prepare;
mod request;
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
pub(crate) use decide::Rights;
pub(crate) use decks::DeckRequest;
pub(super) use execute::execute;
pub use request::{SettingsUpdate, TableRequest};
pub(super) use timely_actions::clock_request_id;
pub use wallets::Payment;
pub(super) use wallets::WalletLocks;

/// The maximum number of attempts for a command that conflicts with other dealers. After that, the caller must retry.
const MAX_ATTEMPTS: u32 = 16;
