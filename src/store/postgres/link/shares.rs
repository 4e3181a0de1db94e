//! Divides the connection pool among the kinds of work other than gameplay.
//!
//! Such work can be slow or wait for locks, so each kind has its own limit and cannot starve the others. Together they
//! always leave a quarter of the connections for gameplay.

use std::sync::Arc;

use tokio::sync::Semaphore;

use super::pool::Pool;

pub(crate) struct PoolShares {
    /// The share for lists, exports and audits.
    pub lists: Arc<Pool>,
    pub reports: Arc<Pool>,
    /// The share for the signed log.
    pub log: Arc<Pool>,
    pub webhooks: Arc<Pool>,
}

impl PoolShares {
    pub fn new(pool: &Pool) -> PoolShares {
        let connections = pool.servers.settings.connections as usize;
        let limit = |eighths: usize| Arc::new(Semaphore::new((connections * eighths / 8).max(1)));
        let all = limit(6);
        let share = |eighths| pool.share(vec![limit(eighths), Arc::clone(&all)]);
        PoolShares { lists: share(3), reports: share(2), log: share(2), webhooks: share(1) }
    }
}
