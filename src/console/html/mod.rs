//! Pieces of pages. None of them makes a call. `maud` escapes every value, and nothing here turns that off.

pub(super) mod alerts;
pub(super) mod charts;
pub(super) mod felt;
pub(super) mod level;
pub(super) mod links;
pub(super) mod parts;
pub(super) mod refusals;
pub(super) mod words;
