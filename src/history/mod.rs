//! Describes hands and tables as sequences of events, and exports hand histories in the formats of other software.

pub mod csv;
mod describe;
mod ended;
mod labels;
pub mod phh;
pub mod pokerstars;
mod story;
mod times;

pub use ended::{EndedHand, KnownCards};
pub(crate) use labels::PlayerLabel;
pub(crate) use story::Events;
pub use story::{AutoActionReason, CardDealt, GameEvent, GameEventKind, PotPart, hand_game_events, replay_with_events};
pub(crate) use times::rfc3339;
