//! Back-office commands for a running service: lists, reports, suspensions and pauses.
//!
//! Each list is defined by a request and a set of columns. `service` fetches the pages, and `printer` writes them as
//! text, CSV or JSON.

mod empty_result;
pub(super) mod lists;
mod names;
mod options;
mod printer;
pub(super) mod report;
mod service;
pub(super) mod staff;
