//! The page of a table, and the handler of its buttons.

mod action_bar;
pub(super) mod backfill;
pub(super) mod buy_in;
pub(super) mod facts;
mod form;
mod heading;
pub(super) mod missed_turn;
pub(super) mod mucked;
pub(super) mod own_seats;
mod page;
pub(in crate::console) mod play;
pub(super) mod regions;

pub use page::page;
