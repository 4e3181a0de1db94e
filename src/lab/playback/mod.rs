//! Replays recorded hands through the real service, and compares the results with the recording.

mod play;
mod service;

pub use play::{ReplayError, replay_parsed_hand};
pub use service::Service;
