//! Webhooks, which read the feed and post it as JSON, in order and at least once.
//!
//! Each webhook runs in a separate task, and commands never wait for it. Its cursor, lease and backoff are stored in
//! one database row, so any dealer can make the next delivery attempt.

mod backoff;
mod outbox;
mod receiver;
mod sender;
mod status;

use std::sync::Arc;

pub(crate) use receiver::{Receiver, SecretSource};
use sender::Sender;
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::evidence::Head;
use crate::tlog::Log;
use crate::tlog::feed::{Entry, Start};
use crate::world::{NoEntropy, World};
use crate::{pb, telemetry};

/// Converts entries, and the cursor after them, into the message that receivers may see.
pub(crate) type Render = fn(Vec<Entry>, Head) -> pb::WatchLogResponse;

/// The running webhooks of a process.
pub(crate) struct Webhooks {
    tasks: JoinSet<()>,
    stop: watch::Sender<()>,
}

impl Webhooks {
    /// Starts a task for each receiver. `start` is the initial feed position for new webhooks. A webhook that is
    /// already in the database resumes at its stored cursor.
    pub async fn start(
        receivers: Vec<Receiver>,
        start: Start,
        log: &Arc<Log>,
        render: Render,
        world: &World,
    ) -> Result<Webhooks, NoEntropy> {
        let mut tasks = JoinSet::new();
        let stop = watch::Sender::new(());
        let mut statuses = Vec::new();
        for receiver in receivers {
            let sender = Sender::new(receiver, start, Arc::clone(log), render, world.clone())?;
            sender.resolve_start_cursor().await;
            statuses.push(sender.status());
            tasks.spawn(sender.run(stop.subscribe()));
        }

        let hashed = log.subscribe();
        telemetry::set_webhook_source(move || {
            let size = hashed.borrow().head.size;
            statuses.iter().map(|status| status.lock().metrics(size)).collect()
        });
        Ok(Webhooks { tasks, stop })
    }

    /// Gives in-flight posts a short time to finish, and then releases the leases.
    pub async fn stop(self) {
        drop(self.stop);
        self.tasks.join_all().await;
    }
}
