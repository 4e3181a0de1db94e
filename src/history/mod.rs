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
pub use story::{CardDealt, GameEvent, Missing, PotPart, What, of_hand, of_records};
pub(crate) use table::Events;
pub use table::of_table;
pub(crate) use times::rfc3339;
