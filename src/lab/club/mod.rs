//! The club of `demo --web`: bots at a real dealer, with three days of past hands.
//!
//! `cast` defines the bots and tables, `past` generates the history, and `live` plays in real time. The last two call
//! the dealer through `desk`.

mod cast;
mod desk;
mod live;
mod past;

pub(crate) use cast::{CUT_TABLE, VISITOR};
pub(crate) use live::Club;
pub(crate) use past::play_past;
