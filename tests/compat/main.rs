//! Programs that use the whole public Rust API of a release: paths, signatures, fields, variants and traits. If this
//! target does not compile, a change breaks users of that release. `tests/compat/run` checks everything else.

#![allow(warnings, clippy::all, clippy::pedantic, reason = "generated code that never runs")]

#[rustfmt::skip]
#[path = "00c8bfa/api.rs"]
mod release_00c8bfa;

#[rustfmt::skip]
#[path = "2f066a2/api.rs"]
mod release_2f066a2;

#[rustfmt::skip]
#[path = "5ce6283/api.rs"]
mod release_5ce6283;

#[rustfmt::skip]
#[path = "cde249e/api.rs"]
mod release_cde249e;
