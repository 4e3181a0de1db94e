//! The commands of the back office: lists and reports of a running service.
//!
//! A command is a request and a table of columns. `service` reads the pages, and `printer` writes them in one of three
//! formats.

mod columns;
pub(super) mod lists;
mod names;
mod options;
mod printer;
pub(super) mod report;
mod service;
mod times;
