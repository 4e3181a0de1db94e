//! Basic value types: cards, chips, seats, IDs and times. They do not depend on the rest of the engine.

pub(super) mod card;
pub(super) mod chips;
pub(super) mod currency;
pub(super) mod cut;
pub(super) mod inline_list;
pub(super) mod low;
pub(super) mod player;
pub(super) mod seat;
pub(super) mod time;
