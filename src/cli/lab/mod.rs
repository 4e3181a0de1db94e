//! Commands that test and measure the service.

pub mod load;
mod load_guard;
pub mod replay;
pub mod rng_report;
