//! Database connections: the heartbeat, primary selection, the connection pool, and the writers' connections.

mod budget;
pub(super) mod connection;
pub(super) mod endpoint;
pub(super) mod heartbeat;
pub(super) mod options;
pub(super) mod pool;
pub(super) mod primary;
pub(super) mod servers;
pub(super) mod shares;
pub(super) mod status_queries;
pub(super) mod waits;
