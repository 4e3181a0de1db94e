//! Manages the dedicated connection of a batch writer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use sqlx::Connection as _;

use super::options::Workload;
use super::servers::{Servers, Session};
use crate::store::postgres::error::Failure;

/// A writer's connection, which is opened on demand and dropped after an error that may have left it unusable.
pub(crate) struct WriterConnection {
    pub servers: Arc<Servers>,
    open: Option<Session>,
    /// The total number of connections lost by all writers. `lost_seen` is the value that this writer last saw.
    lost: Arc<AtomicU64>,
    lost_seen: u64,
}

impl WriterConnection {
    /// Creates a writer's connection without opening it. All writers share the `lost` counter.
    pub const fn new(servers: Arc<Servers>, lost: Arc<AtomicU64>) -> WriterConnection {
        WriterConnection { servers, open: None, lost, lost_seen: 0 }
    }

    /// Returns the open session, connecting first if necessary.
    pub async fn session(&mut self) -> Result<&mut Session, Failure> {
        self.servers.wait_until_ready_to_commit().await?;
        let limit = self.servers.acquire_timeout();
        let Ok(found) = tokio::time::timeout(limit, self.take_or_connect()).await else {
            return Err(self.servers.connect_timeout_error("the database does not accept connections"));
        };
        Ok(self.open.insert(found?))
    }

    async fn take_or_connect(&mut self) -> Result<Session, Failure> {
        let mut open = self.open.take().filter(|session| self.servers.is_in_use(session.server));
        let lost = self.lost.load(Ordering::Relaxed);
        if lost != self.lost_seen {
            // Whatever broke another writer's connection may have broken this one too, so ping it before committing.
            // Use only half of the timeout, to leave time for reconnecting.
            self.lost_seen = lost;
            let limit = self.servers.settings.acquire_timeout / 2;
            if let Some(session) = &mut open
                && !matches!(tokio::time::timeout(limit, session.conn.ping()).await, Ok(Ok(())))
            {
                open = None;
            }
        }

        match open {
            Some(open) => Ok(open),
            None => self.servers.connect(Workload::Writes).await,
        }
    }

    /// Pings the connection and drops it if it is broken. Call this only while no statement is in progress.
    pub async fn drop_if_broken(&mut self) {
        let Some(session) = &mut self.open else { return };
        let alive = tokio::time::timeout(self.servers.settings.acquire_timeout, session.conn.ping()).await;
        if !matches!(alive, Ok(Ok(()))) {
            tracing::warn!("a writer's idle database connection was lost");
            self.discard();
            self.report_lost_connection();
        }
    }

    /// Drops a connection that was lost during a commit, and makes the other writers check theirs.
    pub fn report_lost_connection(&mut self) {
        if let Some(mut session) = self.open.take() {
            session.permit.is_committing = true;
        }
        self.lost.fetch_add(1, Ordering::Relaxed);
    }

    /// Drops the connection without making the other writers check theirs.
    pub fn discard(&mut self) {
        self.open = None;
    }

    /// Closes the connection gracefully.
    pub async fn close(&mut self) {
        if let Some(session) = self.open.take()
            && let Err(error) = session.conn.close().await
        {
            tracing::debug!(%error, "a database connection did not close cleanly");
        }
    }
}
