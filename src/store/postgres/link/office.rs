//! The shares of the pool for all work beside the game.
//!
//! Such work can be slow, or wait for a lock. Each kind has a limit of its own, so that it does not stop the others.
//! All kinds together leave a quarter of the connections to the game.

use std::sync::Arc;

use tokio::sync::Semaphore;

use super::pool::Pool;

pub(crate) struct Office {
    /// Lists, exports and audits.
    pub lists: Arc<Pool>,
    pub reports: Arc<Pool>,
    /// The signed log.
    pub log: Arc<Pool>,
    pub webhooks: Arc<Pool>,
}

impl Office {
    pub fn new(pool: &Pool) -> Office {
        let connections = pool.servers.settings.connections as usize;
        let limit = |eighths: usize| Arc::new(Semaphore::new((connections * eighths / 8).max(1)));
        let all = limit(6);
        let share = |eighths| pool.share(vec![limit(eighths), Arc::clone(&all)]);
        Office { lists: share(3), reports: share(2), log: share(2), webhooks: share(1) }
    }
}
