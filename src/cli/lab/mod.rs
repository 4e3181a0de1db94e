//! Commands that test and measure the service.

pub mod load;
pub mod replay;
pub mod rng_report;
