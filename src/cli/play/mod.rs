//! Commands that play at a table or watch one.

pub mod bots;
pub(super) mod cut;
pub mod demo;
pub mod watch;
