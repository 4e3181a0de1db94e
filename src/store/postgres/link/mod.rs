//! Database connections: the heartbeat, trials, primary selection, the pool, and the writers' connections.

mod budget;
pub(super) mod condition;
pub(super) mod connection;
pub(super) mod endpoint;
pub(super) mod heartbeat;
pub(super) mod options;
pub(super) mod pool;
pub(super) mod primary;
mod readers;
pub(super) mod servers;
pub(super) mod session;
pub(super) mod shares;
pub(super) mod status_queries;
pub(super) mod trials;
pub(super) mod waits;
