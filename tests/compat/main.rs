//! Programs that use the whole public Rust API of all releases: paths, signatures, fields, variants and traits. If this
//! target does not compile, a change breaks users of a release. `tests/compat/run` checks everything else.
//!
//! `api.rs` covers the newest release, and `older_api.rs` has the checks of earlier ones that it does not imply.

#![allow(warnings, clippy::all, clippy::pedantic, reason = "generated code that never runs")]

#[rustfmt::skip]
#[path = "releases/004580e/api.rs"]
mod newest_release;

#[rustfmt::skip]
#[path = "releases/004580e/older_api.rs"]
mod older_releases;
