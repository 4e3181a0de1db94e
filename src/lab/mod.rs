//! Experiments with the service: simulated players, load tests, statistics of the shuffle, and replays of recorded
//! hands. `serve` uses nothing of this.

pub mod bots;
pub(crate) mod club;
pub mod embedded;
pub mod load;
pub mod playback;
pub mod players;
#[doc(hidden)]
pub mod room;
pub mod shuffles;
