//! Checks the database columns that copy facts from the records.

pub mod hands;
pub mod table;
