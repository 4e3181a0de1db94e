//! Commands that test and measure the service.

pub(super) mod live_room;
pub mod load;
pub mod replay;
pub mod rng_report;
