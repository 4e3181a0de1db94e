//! The club of `demo --web`: bots at a real dealer, with three days of past hands.
//!
//! `cast` says who plays where, `past` plays the history, and `live` plays on. Both call the dealer through `desk`.

mod cast;
mod desk;
mod live;
mod past;

pub(crate) use cast::{CUT_TABLE, VISITOR};
pub(crate) use live::Club;
pub(crate) use past::play_past;
