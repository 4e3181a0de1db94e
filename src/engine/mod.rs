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
pub mod pots;
mod rules;
mod table;
mod values;
mod view;

pub use hand::apply::InvalidEvent;
pub use hand::betting::{Legal, Offer};
pub use hand::decide::{DecideError, decide};
pub use hand::event::{Action, Award, Command, Event, Street};
pub use hand::opening::{CardKey, DealtIn, DeckOrigin, Opening, RecordedDeck, Settings};
pub use hand::player::{Player, ShowdownStatus};
pub use hand::rejection::Rejection;
pub use hand::{Due, Hand, Outcome};
pub use rules::stakes::{Stakes, StakesError};
pub use rules::{
    FirstToShow, HeadsUpCap, HouseRules, LosingHands, MuckedHands, OddChip, Preset, RULES_REVISION, Rake, RulesError,
    SuitOrder,
};
pub(crate) use table::auto_commands::AutoCommand;
pub use table::clock::TurnTime;
pub(crate) use table::decide::CallerKind;
#[doc(hidden)]
pub use table::event::LeaveCause;
pub use table::event::{TableCommand, TableEvent};
pub use table::occupant::Occupant;
pub use table::settings::{Departure, TableSettings, TableState};
#[doc(hidden)]
pub use table::stops::{ClockHold, PlayStatus, Stops, TournamentClock, TournamentKey};
#[doc(hidden)]
pub use table::tournament::{CurrentLevel, Level, Tournament, TournamentError};
pub use table::{Table, TableChips};
pub use values::card::{Card, CardSet, Deck, NotACard, Rank, Suit};
pub use values::chips::Chips;
#[doc(hidden)]
pub use values::currency::{Currencies, Currency};
#[doc(hidden)]
pub use values::cut::{Cut, Pledge, Positions};
pub use values::low::{Low, LowClass, low_in_words};
pub use values::player_id::PlayerId;
#[doc(hidden)]
pub use values::player_name::PlayerName;
pub use values::seat::{PerSeat, Seat, SeatSet};
pub(crate) use values::time::Now;
pub use values::time::{Clock, Micros, TimeUsed};
pub use view::viewer::{CardVisibility, Viewer};
pub use view::{SeatView, Standing, Status, View};
