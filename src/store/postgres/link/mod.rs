//! Database connections: primary selection, the connection pool, and the writers' connections.

mod budget;
pub(super) mod connection;
pub(super) mod endpoint;
pub(super) mod options;
pub(super) mod pool;
pub(super) mod primary;
mod probe;
pub(super) mod servers;
pub(super) mod shares;
mod status_queries;
pub(super) mod waits;
