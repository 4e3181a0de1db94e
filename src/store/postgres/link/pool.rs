//! The connections for reads, and for the few commands that need a transaction of their own.

use std::sync::{Arc, Mutex, PoisonError};

use sqlx::Connection as _;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::connection::Use;
use super::error::Failure;
use super::servers::{Servers, Session};
use crate::store::StoreError;

/// A pool of connections. They are made when they are needed.
///
/// The pool of the driver is not used: it checks a connection after each use, and waits without limit for one that no
/// longer answers.
pub(super) struct Pool {
    servers: Arc<Servers>,
    idle: Mutex<Vec<Session>>,
    places: Arc<Semaphore>,
}

/// A connection in use. If it is dropped in the middle of its use, it is closed.
pub(super) struct Borrowed {
    pub session: Session,
    _place: OwnedSemaphorePermit,
}

impl Pool {
    pub fn new(servers: Arc<Servers>) -> Pool {
        let places = Arc::new(Semaphore::new(servers.settings.connections.max(1) as usize));
        Pool { servers, idle: Mutex::default(), places }
    }

    /// A connection for a read. It may have broken while it was idle.
    pub async fn borrow(&self) -> Result<Borrowed, Failure> {
        self.in_time(self.find(false)).await
    }

    /// A connection for a commit. It has just answered, so that its loss later means that the outcome is unknown.
    pub async fn borrow_checked(&self) -> Result<Borrowed, Failure> {
        self.in_time(self.find(true)).await
    }

    async fn in_time<T>(&self, found: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
        if let Ok(found) = tokio::time::timeout(self.servers.settings.acquire_timeout, found).await {
            return found;
        }
        self.drop_idle();
        Err(unreachable("no connection was free in time"))
    }

    async fn find(&self, checked: bool) -> Result<Borrowed, Failure> {
        let place = Arc::clone(&self.places).acquire_owned().await.map_err(|_| unreachable("the store is closed"))?;
        while let Some(mut session) = self.pop() {
            if self.servers.is_in_use(session.server) && (!checked || session.open.ping().await.is_ok()) {
                return Ok(Borrowed { session, _place: place });
            }
            self.drop_idle();
        }
        Ok(Borrowed { session: self.servers.connect(Use::Reads).await?, _place: place })
    }

    fn pop(&self) -> Option<Session> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner).pop()
    }

    /// Takes a connection back, if its last use leaves it usable.
    pub fn give_back<T>(&self, borrowed: Borrowed, outcome: &Result<T, Failure>) {
        match outcome {
            Ok(_) if !self.places.is_closed() => {
                self.idle.lock().unwrap_or_else(PoisonError::into_inner).push(borrowed.session);
            }
            // What broke this connection has probably broken the others.
            Err(Failure::Lost(_)) => self.drop_idle(),
            // Its transaction has failed.
            _ => {}
        }
    }

    fn drop_idle(&self) {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner).clear();
    }

    /// Closes all connections.
    pub async fn close(&self) {
        // Reads whose callers are gone may still be in progress.
        let all = self.places.acquire_many(self.servers.settings.connections.max(1));
        let _ = tokio::time::timeout(self.servers.settings.acquire_timeout, all).await;
        self.places.close();
        while let Some(session) = self.pop() {
            let closed = tokio::time::timeout(self.servers.settings.acquire_timeout, session.open.close());
            if let Ok(Err(error)) = closed.await {
                tracing::debug!(%error, "a database connection did not close cleanly");
            }
        }
    }
}

fn unreachable(why: &str) -> Failure {
    Failure::NotDone(StoreError::Unreachable(why.to_owned()))
}
