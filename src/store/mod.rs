//! Storage for records, chips and encrypted decks. All SQL is in this module, and no transaction is exposed outside it.
//!
//! There are three kinds of streams; see [`crate::record::Stream`]. A [`Commit`] is the whole effect of a command, and
//! is stored atomically. A caller that loses a race gets [`StoreError::Conflict`], and must reload and decide again.
//!
//! The layers are, from the bottom: `interface`, `shared`, the two stores, and what a restore needs beside a store:
//! `loss`, which compares two databases, and `restore_lock`.

mod interface;
pub(crate) mod loss;
pub mod postgres;
pub(crate) mod restore_lock;
mod shared;
pub mod sqlite;

pub(crate) use interface::*;
pub use interface::{Orphan, Store, StoreError, Total};

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::interface::*;
}
