//! The small card room that `demo --web` runs: bots that play on a real dealer, and three days of past hands.
//!
//! `roster` defines the bots and tables, `history` generates the past hands, and `live` plays in real time. `history`
//! and `live` call the dealer through `local_client`.

mod history;
mod live;
mod local_client;
mod roster;

pub(crate) use history::generate_history;
pub(crate) use live::LiveClub;
pub(crate) use roster::{CUT_TABLE, VISITOR};
