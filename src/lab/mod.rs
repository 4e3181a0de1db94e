//! Experiments with the service: simulated players, load tests, shuffle statistics, and replays of recorded hands.
//! `serve` does not use this module.

pub mod bots;
pub(crate) mod club;
pub mod embedded;
pub mod load;
pub mod playback;
pub mod players;
pub mod shuffles;
pub mod strategy;
