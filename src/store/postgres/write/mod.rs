//! Commits. Actions, new hands and ends of hands go through writers in batches, one statement each. All other commands
//! have a transaction of their own.

mod statements;
pub(super) mod suspension;
mod transaction;
mod trial;
mod writer;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::RwLock;
use tokio::sync::{Mutex, mpsc};
use tokio::task::JoinHandle;

use crate::store::batch::{Outcome, QUEUE, Waiting, submit};
use crate::store::postgres::link::connection::Connection;
use crate::store::postgres::link::pool::Pool;
use crate::store::postgres::link::servers::Servers;
use crate::store::{Commit, Epoch, StoreError};
use writer::Kind;

struct Queues {
    acts: mpsc::Sender<Waiting>,
    deals: mpsc::Sender<Waiting>,
    ends: mpsc::Sender<Waiting>,
}

/// The writers and their queues.
pub(super) struct Writers {
    /// `None` once the store is closed. The writers stop when they have written what is in their queues.
    queues: RwLock<Option<Queues>>,
    tasks: Mutex<Vec<JoinHandle<()>>>,
    /// A commit has failed, and no trial write has succeeded since.
    has_failed: AtomicBool,
}

impl Writers {
    pub fn start(servers: &Arc<Servers>) -> Writers {
        let (mut tasks, lost) = (Vec::new(), Arc::default());
        let mut start = |kind: Kind, count: u32| {
            let (queue, received) = mpsc::channel(QUEUE);
            let received = Arc::new(Mutex::new(received));
            for _ in 0..count.max(1) {
                let connection = Connection::new(Arc::clone(servers), Arc::clone(&lost));
                tasks.push(tokio::spawn(writer::run(kind, connection, Arc::clone(&received))));
            }
            queue
        };
        let acts = start(Kind::Acts, servers.settings.writers);
        let queues = Queues { acts, deals: start(Kind::Deals, 1), ends: start(Kind::Ends, 1) };
        Writers { queues: RwLock::new(Some(queues)), tasks: Mutex::new(tasks), has_failed: AtomicBool::default() }
    }

    /// Commits a command in a batch, or in a transaction of its own on a connection of the pool.
    pub async fn commit(&self, pool: &Pool, epoch: Epoch, commit: Commit) -> Outcome {
        let outcome = match self.queue(&commit)?.filter(|_| pool.servers.settings.batches) {
            Some(queue) => submit(&queue, epoch, commit).await,
            // Boxed, or each action would need memory for it.
            None => Box::pin(transaction::run(pool, epoch, &commit)).await,
        };
        if outcome.as_ref().is_err_and(StoreError::is_outage) {
            self.has_failed.store(true, Ordering::Relaxed);
        }
        outcome
    }

    /// See [`crate::store::Writable`].
    pub async fn check_writable(&self, pool: &Arc<Pool>) -> Result<(), StoreError> {
        if !self.has_failed.load(Ordering::Relaxed) {
            return trial::check_state(pool).await;
        }
        trial::write(pool).await?;
        self.has_failed.store(false, Ordering::Relaxed);
        Ok(())
    }

    /// The queue for a command. `None` if it cannot be part of a batch.
    fn queue(&self, commit: &Commit) -> Result<Option<mpsc::Sender<Waiting>>, StoreError> {
        let queues = self.queues.read();
        let queues = queues.as_ref().ok_or_else(|| StoreError::Unreachable("the store is closed".to_owned()))?;
        Ok(match commit {
            Commit::Act(_) => Some(queues.acts.clone()),
            Commit::Deal(deal) if deal.end.is_none() => Some(queues.deals.clone()),
            Commit::End(_) => Some(queues.ends.clone()),
            Commit::Deal(_) | Commit::Table(_) | Commit::Transfer(_) => None,
        })
    }

    /// Refuses further commands, and waits until those in the queues are written.
    pub async fn close(&self) {
        self.queues.write().take();
        for task in self.tasks.lock().await.drain(..) {
            // A writer that has panicked has no connection left.
            let _ = task.await;
        }
    }
}
