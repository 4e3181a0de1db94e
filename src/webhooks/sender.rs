//! The task of one webhook: read the row, claim a post, send it, and store the outcome.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, ensure};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::outbox::{Outbox, Post};
use super::receiver::{Failure, Receiver};
use super::status::Status;
use super::{Render, backoff};
use crate::store::webhooks::{Holder, StoredWebhook, WebhookStore};
use crate::tlog::feed::{Feed, Start};
use crate::tlog::{Log, LogError};
use crate::world::{NoEntropy, Stopwatch, World};

/// The longest pause between two reads of the row. Another dealer can release its lease at any time.
const POLL: Duration = Duration::from_secs(1);
/// How long a running post may delay the end of the process. The release of the lease gets the same time.
const GRACE: Duration = Duration::from_secs(1);

const CURSOR_LOST: &str = "the log no longer has the entries that the receiver got. Give the webhook a new name: it \
                           then begins again, and the receiver must skip the leaves that it knows";

/// When the next step is due.
enum Next {
    Now,
    After(Duration),
    WithNewEntries,
}

pub(super) struct Sender {
    receiver: Receiver,
    holder: Holder,
    start: Start,
    log: Arc<Log>,
    render: Render,
    world: World,
    outbox: Option<Outbox>,
    status: Arc<Mutex<Status>>,
    /// The problem that was logged last.
    reported: Option<String>,
}

impl Sender {
    pub fn new(
        receiver: Receiver,
        start: Start,
        log: Arc<Log>,
        render: Render,
        world: World,
    ) -> Result<Self, NoEntropy> {
        let holder = Holder { webhook: receiver.name.clone(), id: world.random()? };
        let status = Arc::new(Mutex::new(Status { name: receiver.name.clone(), ..Status::default() }));
        Ok(Sender { receiver, holder, start, log, render, world, outbox: None, status, reported: None })
    }

    pub fn status(&self) -> Arc<Mutex<Status>> {
        Arc::clone(&self.status)
    }

    /// Fixes "now" before the dealer takes its first call, so that a new webhook misses none of them.
    pub async fn prepare(&self) {
        tracing::info!(webhook = self.receiver.name, receiver = self.receiver.origin(), "posting the feed");
        if matches!(self.start, Start::Now) {
            // After a failure, the first step tries again and reports it.
            let _ = timeout(self.receiver.timeout, self.load()).await;
        }
    }

    /// Runs until the sender of `stop` is dropped.
    pub async fn run(mut self, mut stop: watch::Receiver<()>) {
        let mut hashed = self.log.subscribe();
        while stop.has_changed().is_ok() {
            hashed.mark_unchanged();
            let stepped = tokio::select! {
                stepped = self.step() => stepped,
                () = async { _ = stop.changed().await; sleep(GRACE).await } => break,
            };
            self.report(stepped.as_ref().err());
            let due = async {
                match stepped.unwrap_or(Next::After(POLL)) {
                    Next::Now => {}
                    Next::After(pause) => sleep(pause.min(POLL)).await,
                    Next::WithNewEntries => _ = timeout(POLL, hashed.changed()).await,
                }
            };
            tokio::select! {
                () = due => {}
                _ = stop.changed() => {}
            }
        }
        if let Ok(store) = self.store() {
            // If this fails, the lease expires.
            let _ = timeout(GRACE, store.release(&self.holder)).await;
        }
    }

    async fn step(&mut self) -> anyhow::Result<Next> {
        let stored = self.load().await?;
        if !stored.wait.is_zero() {
            return Ok(Next::After(stored.wait));
        }
        // After an error the outbox is dropped, so that no half-read page can leave a gap.
        let mut outbox = match self.outbox.take().and_then(|outbox| outbox.skip_to(stored.cursor)) {
            Some(outbox) => outbox,
            None => Outbox::open(Arc::clone(&self.log), stored.cursor, self.render).await?,
        };
        let post = outbox.next_post(stored.post_end).await?;
        self.outbox = Some(outbox);
        let Some(post) = post else { return Ok(Next::WithNewEntries) };
        self.receiver.reload_secrets().await;
        if !self.claim(&post).await? {
            return Ok(Next::After(POLL));
        }
        self.status.lock().set_claimed();
        self.send(&post, stored.failures).await?;
        Ok(Next::Now)
    }

    /// Reads the row, and creates it for a new name.
    async fn load(&self) -> anyhow::Result<StoredWebhook> {
        loop {
            if let Some(stored) = self.store()?.webhook(&self.holder).await? {
                self.status.lock().stored = Some((stored, Stopwatch::start()));
                return Ok(stored);
            }
            let cursor = Feed::open(Arc::clone(&self.log), self.start).await?.cursor();
            self.store()?.register(&self.holder.webhook, cursor).await?;
        }
    }

    /// A post must end before its lease does, or two dealers would post at once. So the lease has one timeout for the
    /// claim, and one for the post.
    async fn claim(&self, post: &Post) -> anyhow::Result<bool> {
        let (limit, began) = (self.receiver.timeout, Stopwatch::start());
        let is_claimed = self.store()?.claim(&self.holder, post.from, post.to.size, limit * 2).await?;
        ensure!(began.elapsed() < limit, "the database takes longer than --webhook-timeout-ms");
        Ok(is_claimed)
    }

    async fn send(&self, post: &Post, failures: u64) -> anyhow::Result<()> {
        let (webhook, index) = (self.receiver.name.as_str(), post.from.size);
        match self.receiver.post(post, self.world.now() / 1_000_000).await {
            Ok(()) => {
                self.status.lock().accepted += 1;
                if failures > 0 {
                    tracing::info!(webhook, index, failures, "the receiver accepts posts again");
                }
                Ok(self.store()?.acknowledge(&self.holder, post.to, post.is_last).await?)
            }
            Err(Failure { error, retry_after }) => {
                self.status.lock().failed += 1;
                let [jitter] = self.world.random::<1>().unwrap_or_default();
                let pause = backoff::pause(failures, retry_after, jitter);
                tracing::warn!(webhook, index, "a post has failed, and is repeated in {pause:.1?}: {error}");
                Ok(self.store()?.back_off(&self.holder, pause).await?)
            }
        }
    }

    /// Logs a problem on our side once, and lets the lag grow while it lasts.
    fn report(&mut self, error: Option<&anyhow::Error>) {
        let problem = error.and_then(|error| match error.downcast_ref::<LogError>() {
            Some(LogError::CursorUnknown) => Some(CURSOR_LOST.to_owned()),
            // The log reports it.
            Some(LogError::Forked(_)) => None,
            _ => Some(error.to_string()),
        });
        if let Some(problem) = problem.as_ref().filter(|_| problem != self.reported) {
            tracing::warn!(webhook = self.receiver.name, "the webhook cannot go on: {problem}");
        }
        self.reported = problem;
        let mut status = self.status.lock();
        status.stalled = error.map(|_| status.stalled.unwrap_or_else(Stopwatch::start));
    }

    fn store(&self) -> anyhow::Result<&dyn WebhookStore> {
        self.log.store().parts().webhooks.context("this kind of store has no webhooks")
    }
}
