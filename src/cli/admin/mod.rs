//! Commands that operate a service and its database.

pub(super) mod backup;
pub mod config;
pub mod health;
pub(super) mod invite;
pub mod keys;
pub(super) mod migrate;
pub mod recover;
pub mod tokens;
pub mod void;
