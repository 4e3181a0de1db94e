//! The parts of these tests that the fuzzers in `tests/fuzz` use.

#![allow(unused, missing_docs, reason = "the fuzzers use only some of it")]

mod contract;
pub mod fuzz;
mod laws;
mod low;
mod pots;
