//! Manages the dedicated connection of a batch writer.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use sqlx::Connection as _;

use super::options::Workload;
use super::servers::{Deadline, Servers};
use super::session::Session;
use crate::store::postgres::error::Failure;

/// A writer's connection, which is opened on demand.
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
        let deadline = Deadline::after(self.servers.acquire_timeout());
        self.servers.require_primary(deadline).await?;

        // Whatever broke another writer's connection may have broken this one too, so ping it before committing. Use
        // only half of the timeout, to leave time for reconnecting.
        let lost = self.lost.load(Ordering::Relaxed);
        let mut pinged = Ok(());
        if std::mem::replace(&mut self.lost_seen, lost) != lost
            && let Some(session) = &mut self.open
        {
            pinged = session.ping(self.servers.settings.acquire_timeout / 2).await;
        }
        self.close_if_unfit(pinged.as_ref().err()).await;

        let session = match self.open.take() {
            Some(session) => session,
            None => Box::pin(self.servers.connect(Workload::Writes, deadline)).await?,
        };
        Ok(self.open.insert(session))
    }

    /// Pings the connection and drops it if it is broken. Call this only while no statement is in progress.
    pub async fn drop_if_broken(&mut self) {
        let Some(session) = &mut self.open else { return };
        let Err(failure) = session.ping(self.servers.settings.acquire_timeout).await else { return };

        self.close_if_unfit(Some(&failure)).await;
        if self.open.is_none() {
            tracing::warn!("a writer's idle database connection was lost");
            self.lost.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Rolls back or closes the connection after a failed statement. If it was lost, the other writers check theirs.
    pub async fn recover_from(&mut self, failure: &Failure) {
        if let (Failure::Lost(_), Some(session)) = (failure, &mut self.open) {
            session.permit.is_committing = true;
            self.lost.fetch_add(1, Ordering::Relaxed);
        }
        self.close_if_unfit(Some(failure)).await;
    }

    async fn close_if_unfit(&mut self, failure: Option<&Failure>) {
        if let Some(session) = &mut self.open
            && !self.servers.keeps(session, failure).await
        {
            self.open = None;
        }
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
