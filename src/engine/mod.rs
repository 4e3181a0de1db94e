//! The rules of Razz, as pure functions over plain data. This module never blocks, reads a clock or uses randomness.
//!
//! [`Table::deal`], [`Table::play`] and [`Table::decide`] turn a request into events, or reject it. Only
//! [`Table::apply`], [`Table::apply_to_hand`], `Table::take_hand` and [`Hand::apply`] change state, both in play and in
//! replay. [`Hand::legal`] returns the legal actions, and a [`View`] contains what one viewer may see. R1 to R47 refer
//! to the rules in `docs/rules.md`.
//!
//! The submodules are layered, and each uses only those listed before it: `values`, `rules`, `pots`, `hand`, and then
//! `table` and `view`.

mod hand;
pub(crate) mod pots;
mod rules;
mod table;
mod values;
mod view;

pub use hand::apply::InvalidEvent;
pub use hand::betting::{Legal, Offer};
pub use hand::decide::DecideError;
pub use hand::event::{Action, Award, Command, Event, Street};
pub use hand::opening::{CardKey, DealtIn, DeckOrigin, Opening, RecordedDeck, Settings};
pub use hand::player::{Player, ShowdownStatus};
pub use hand::rejection::Rejection;
pub use hand::{Due, Hand, Outcome};
pub(crate) use internal::*;
pub use pots::Pot;
pub use rules::stakes::{Stakes, StakesError};
pub use rules::{
    FirstToShow, HeadsUpCap, HouseRules, LosingHands, MuckedHands, OddChip, Preset, Rake, RulesError, SuitOrder,
};
pub(crate) use table::auto_commands::AutoCommand;
pub use table::clock::TurnTime;
pub(crate) use table::decide::CallerKind;
pub use table::event::{LeaveCause, TableCommand, TableEvent};
pub(crate) use table::lease::Interruptions;
pub use table::occupant::Occupant;
pub use table::settings::{Departure, TableSettings, TableState};
pub use table::tournament::{CurrentLevel, Level, Tournament, TournamentError};
pub use table::{Table, TableChips};
pub use values::card::{Card, CardSet, Deck, Rank, Suit};
pub use values::chips::Chips;
pub use values::currency::Currency;
pub use values::cut::{Cut, Pledge, Positions};
pub use values::low::{Low, LowClass};
pub use values::player::{PlayerId, PlayerName};
pub use values::seat::{PerSeat, Seat, SeatSet};
pub(crate) use values::time::Now;
pub use values::time::{Clock, Micros, TimeUsed};
pub use view::viewer::{CardVisibility, Viewer};
pub use view::{SeatView, Standing, Status, View};

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::hand::decide::decide;
    pub use super::rules::RULES_REVISION;
    pub use super::table::lease::Lease;
    pub use super::table::stops::{ClockHold, PlayStatus, Stops, TournamentClock, TournamentKey};
    pub use super::values::currency::Currencies;
    pub use super::values::low::low_in_words;
}
