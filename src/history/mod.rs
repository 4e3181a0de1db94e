//! Describes hands and tables as sequences of events, and exports hand histories in the formats of other software.

pub mod csv;
mod describe;
mod ended;
mod known;
mod labels;
pub mod phh;
pub mod pokerstars;
mod story;
mod table;
mod times;

pub use ended::EndedHand;
pub use known::KnownCards;
pub(crate) use labels::PlayerLabel;
pub use story::{AutoActionReason, CardDealt, GameEvent, GameEventKind, PotPart, hand_game_events, replay_with_events};
pub(crate) use table::Events;
pub(crate) use times::rfc3339;
