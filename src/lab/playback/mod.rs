//! Replays recorded hands through the real service, and compares the results with the recording.

mod play;
mod service;

pub(crate) use play::replay_parsed_hand;
pub use play::{Played, ReplayError, play};
pub use service::Service;
