//! Checks the staff records, and that play obeyed them.

pub mod exclusions;
pub mod records;
pub mod seizures;
pub mod stops;
