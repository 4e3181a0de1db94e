//! Reusable HTML components. None of them calls the dealer. `maud` escapes every value, and no component bypasses that
//! escaping.

pub(super) mod alerts;
pub(super) mod cards;
pub(super) mod errors;
pub(super) mod felt;
pub(super) mod format;
pub(super) mod last_actions;
pub(super) mod links;
pub(super) mod outcome;
pub(super) mod terms;
pub(super) mod widgets;
