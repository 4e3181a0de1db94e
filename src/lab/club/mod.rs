//! The club of `demo --web`: bots at a real dealer, with three days of past hands.
//!
//! `roster` defines the bots and tables, `history` generates the history, and `live` plays in real time. The last two
//! call the dealer through `local_client`.

mod history;
mod live;
mod local_client;
mod roster;

pub(crate) use history::generate_history;
pub(crate) use live::Club;
pub(crate) use roster::{CUT_TABLE, VISITOR};
