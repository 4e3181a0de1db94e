//! Connections to the database: which server is the primary, the pool, and the connection of a writer.

pub(super) mod connection;
pub(super) mod options;
pub(super) mod pool;
mod primary;
pub(super) mod servers;
