//! The page of a table, and the handler of its buttons.

pub(super) mod action_bar;
pub(super) mod backfill;
pub(super) mod facts;
mod form;
pub(super) mod missed_turn;
pub(super) mod mucked;
mod page;
pub(in crate::console) mod play;
pub(super) mod regions;

pub use page::page;
