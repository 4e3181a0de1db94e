//! Commits commands. Actions, deals and the ends of hands are written in batches, with one statement per batch. Every
//! other command gets its own transaction.

mod statements;
pub(super) mod transaction;
mod writer;

use std::sync::Arc;

use parking_lot::RwLock;
use tokio::sync::{Mutex, mpsc};
use tokio::task::JoinHandle;
use writer::WriterKind;

use crate::store::interface::{Commit, Epoch, StoreError};
use crate::store::postgres::link::condition::Need;
use crate::store::postgres::link::connection::WriterConnection;
use crate::store::postgres::link::pool::Pool;
use crate::store::postgres::link::servers::Servers;
use crate::store::shared::batch::{CommitResult, PendingCommit, QUEUE_CAPACITY, submit_commit};

struct Queues {
    acts: mpsc::Sender<PendingCommit>,
    deals: mpsc::Sender<PendingCommit>,
    ends: mpsc::Sender<PendingCommit>,
}

/// The batch writers and their queues.
pub(super) struct Writers {
    /// The writers' queues, or `None` once the store is closed. The writers stop after draining their queues.
    queues: RwLock<Option<Queues>>,
    tasks: Mutex<Vec<JoinHandle<()>>>,
}

impl Writers {
    pub fn start(servers: &Arc<Servers>) -> Writers {
        let mut tasks = Vec::new();
        let lost = Arc::default();
        let mut start = |kind: WriterKind, count: u32| {
            let (queue, received) = mpsc::channel(QUEUE_CAPACITY);
            let received = Arc::new(Mutex::new(received));
            for _ in 0..count.max(1) {
                let connection = WriterConnection::new(Arc::clone(servers), Arc::clone(&lost));
                tasks.push(tokio::spawn(writer::run_writer(kind, connection, Arc::clone(&received))));
            }
            queue
        };
        let acts = start(WriterKind::Acts, servers.settings.writers);
        let queues = Queues { acts, deals: start(WriterKind::Deals, 1), ends: start(WriterKind::Ends, 1) };
        Writers { queues: RwLock::new(Some(queues)), tasks: Mutex::new(tasks) }
    }

    /// Commits a command, either in a batch or in its own transaction on a pooled connection.
    pub async fn commit(&self, pool: &Pool, epoch: Epoch, commit: Commit) -> CommitResult {
        let outcome = match self.select_writer_queue(&commit, pool.servers.settings.batches)? {
            Some(queue) => submit_commit(&queue, epoch, commit).await,
            // Box this large future, so that it does not increase the size of every action's future.
            None => Box::pin(transaction::commit_in_transaction(pool, epoch, &commit)).await,
        };

        match &outcome {
            Err(error) if error.is_outage() => pool.servers.request_trial(Need::Writes),
            // These rejections reveal stored data. After the others, the dealer reads again.
            Err(StoreError::Suspended | StoreError::ChipLimit) => pool.servers.link.confirmations.record_read(epoch),
            _ => {}
        }
        outcome
    }

    /// Returns the queue for a command, or `None` if the command cannot be batched.
    fn select_writer_queue(
        &self,
        commit: &Commit,
        uses_batches: bool,
    ) -> Result<Option<mpsc::Sender<PendingCommit>>, StoreError> {
        let queues = self.queues.read();
        let queues = queues.as_ref().ok_or_else(|| StoreError::Unreachable("the store is closed".to_owned()))?;
        if !uses_batches {
            return Ok(None);
        }

        Ok(match commit {
            Commit::Act(_) => Some(queues.acts.clone()),
            Commit::Deal(deal) if deal.end.is_none() => Some(queues.deals.clone()),
            Commit::End(_) => Some(queues.ends.clone()),
            Commit::Deal(_) | Commit::Table(_) | Commit::Transfer(_) | Commit::InternalPayment(_) => None,
        })
    }

    /// Rejects further commands, and waits until the queued ones are written.
    pub async fn close(&self) {
        self.queues.write().take();
        for task in self.tasks.lock().await.drain(..) {
            // Ignore the result, because a writer that panicked has no connection left to close.
            let _ = task.await;
        }
    }
}
