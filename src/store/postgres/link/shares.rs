//! Divides the connection pool among the kinds of work other than gameplay.
//!
//! Such work can be slow or wait for locks, so each kind is limited to a *share* of the connections and cannot starve
//! the others. A combined limit leaves at least a quarter of the connections for gameplay, unless there is only one.

use std::sync::Arc;

use tokio::sync::Semaphore;

use super::pool::Pool;

pub(crate) struct PoolShares {
    /// The part of the pool that lists, exports and audits may use.
    pub lists: Arc<Pool>,
    pub reports: Arc<Pool>,
    /// The part of the pool that the signed log may use.
    pub log: Arc<Pool>,
    pub webhooks: Arc<Pool>,
    /// The handle with which a renewal of the platform's lease gets the next free connection.
    pub lease: Pool,
}

impl PoolShares {
    pub fn new(pool: &Pool) -> PoolShares {
        let connections = pool.servers.settings.connections as usize;
        let limit = |eighths: usize| Arc::new(Semaphore::new((connections * eighths / 8).max(1)));
        let all = limit(6);
        let share = |eighths| pool.new_limited_handle(vec![limit(eighths), Arc::clone(&all)]);
        let lease = pool.new_priority_handle();
        PoolShares { lists: share(3), reports: share(2), log: share(2), webhooks: share(1), lease }
    }
}
