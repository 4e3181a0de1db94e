//! The delivery loop of one webhook. Each iteration reads the webhook's row, acquires the lease, sends a post, and
//! stores the outcome.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{anyhow, ensure};
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::backoff::{MAX_RETRY_AFTER, retry_delay};
use super::outbox::{MAX_ENTRIES, Outbox, Post, SizeLimit, is_too_large};
use super::receiver::{PostFailure, Receiver};
use super::status::Status;
use super::{Render, backoff};
use crate::store::webhooks::{LeaseHolder, StoredWebhook, TimeCorrection, WebhookStore};
use crate::tlog::feed::{Feed, Start};
use crate::tlog::{Log, LogError};
use crate::world::panics::catch_panics;
use crate::world::{NoEntropy, Stopwatch, World};

/// The maximum interval between reads of the webhook's row, because another dealer can release its lease at any time.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long an in-flight post may delay shutdown. Releasing the lease has the same timeout.
const SHUTDOWN_GRACE: Duration = Duration::from_secs(1);

const CURSOR_LOST: &str = "the log no longer has the entries that were delivered. Give the webhook a new name to \
                           restart it. The receiver must then skip the leaves that it already has";

/// When the next step is due.
enum NextStep {
    Now,
    After(Duration),
    WithNewEntries,
}

pub(super) struct Sender {
    receiver: Receiver,
    holder: LeaseHolder,
    start: Start,
    log: Arc<Log>,
    render: Render,
    world: World,
    outbox: Option<Outbox>,
    limit: SizeLimit,
    /// The webhook's row as last read, the time when that read finished, and how long it took.
    reading: Option<(StoredWebhook, Stopwatch, Duration)>,
    status: Arc<Mutex<Status>>,
    /// The most recently logged problem.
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
        let holder = LeaseHolder { webhook: receiver.name.clone(), id: world.random()? };
        let status = Arc::new(Mutex::new(Status { name: receiver.name.clone(), ..Status::default() }));
        let outbox = None;
        let limit = SizeLimit::new();
        let reading = None;
        Ok(Sender { receiver, holder, start, log, render, world, outbox, limit, reading, status, reported: None })
    }

    pub fn status(&self) -> Arc<Mutex<Status>> {
        Arc::clone(&self.status)
    }

    /// Resolves `Start::Now` to a cursor before the dealer accepts its first call, so that a new webhook misses no
    /// entries.
    pub async fn resolve_start_cursor(&self) {
        tracing::info!(
            webhook = self.receiver.name,
            receiver = self.receiver.origin(),
            "posting the feed to the webhook's receiver"
        );
        if matches!(self.start, Start::Now) {
            // Errors are ignored here, because the first `try_deliver_next_post` retries and logs them.
            let _ = timeout(self.receiver.timeout, self.load_or_register_webhook()).await;
        }
    }

    /// Runs until the sender of `stop` is dropped.
    pub async fn run(mut self, mut stop: watch::Receiver<()>) {
        let mut log_head = self.log.subscribe();
        while stop.has_changed().is_ok() {
            log_head.mark_unchanged();
            let result = tokio::select! {
                result = catch_panics(self.try_deliver_next_post()) => {
                    result.unwrap_or_else(|| Err(anyhow!("the delivery task panicked")))
                }
                // After a stop, give the delivery in progress `SHUTDOWN_GRACE` to finish.
                () = async { _ = stop.changed().await; sleep(SHUTDOWN_GRACE).await } => break,
            };
            self.report_problem(result.as_ref().err());

            let next_attempt_due = async {
                match result.unwrap_or(NextStep::After(POLL_INTERVAL)) {
                    NextStep::Now => {}
                    NextStep::After(pause) => sleep(pause.min(POLL_INTERVAL)).await,
                    NextStep::WithNewEntries => _ = timeout(POLL_INTERVAL, log_head.changed()).await,
                }
            };
            tokio::select! {
                () = next_attempt_due => {}
                _ = stop.changed() => {}
            }
        }

        // If the release fails, the lease simply expires.
        let _ = timeout(SHUTDOWN_GRACE, self.store().release_lease(&self.holder)).await;
    }

    async fn try_deliver_next_post(&mut self) -> anyhow::Result<NextStep> {
        let stored = self.load_with_corrected_times().await?;
        if !stored.wait.is_zero() {
            return Ok(NextStep::After(stored.wait));
        }

        // Move the outbox out of `self`, so that it is dropped on error. Reusing it after a partly read page could skip
        // entries.
        let mut outbox = match self.outbox.take().and_then(|outbox| outbox.skip_to(stored.cursor)) {
            Some(outbox) => outbox,
            None => Outbox::open(Arc::clone(&self.log), stored.cursor, self.render).await?,
        };
        let post = outbox.next_post(stored.post_end, self.limit.bytes()).await?;
        self.outbox = Some(outbox);
        let Some(post) = post else {
            self.clear_unreachable_post_end(&stored).await?;
            return Ok(NextStep::WithNewEntries);
        };

        self.receiver.reload_secrets().await;
        if !self.claim_delivery(&post).await? {
            return Ok(NextStep::After(POLL_INTERVAL));
        }
        self.log.admit().await?;
        self.status.lock().mark_delivery_claimed();

        self.send_post(&post, stored.failures).await?;
        Ok(NextStep::Now)
    }

    /// Reads the webhook's row, creating it if the name is new.
    async fn load_or_register_webhook(&self) -> anyhow::Result<StoredWebhook> {
        loop {
            if let Some(stored) = self.store().load_webhook(&self.holder).await? {
                return Ok(stored);
            }
            let cursor = Feed::open(Arc::clone(&self.log), self.start).await?.cursor();
            self.store().register_webhook(&self.holder.webhook, cursor).await?;
        }
    }

    /// Reads the webhook's row, and corrects its times for any jump of the database's clock.
    async fn load_with_corrected_times(&mut self) -> anyhow::Result<StoredWebhook> {
        let began = Stopwatch::start();
        let found = self.load_or_register_webhook().await?;
        let read = Stopwatch::start();
        let took = began.elapsed();

        let earlier =
            self.reading.map(|(row, read, error)| PreviousRead { row, ago: read.elapsed(), error: error + took });
        let to = compute_time_correction(&found, earlier, self.receiver.timeout * 2);
        let wait = to.wait.unwrap_or(found.wait);
        let behind_for = to.behind_for.or(found.behind_for);
        let stored = StoredWebhook { wait, behind_for, ..found };

        self.reading = Some((stored, read, took));
        self.status.lock().update_cached_row(stored, self.log.status().size);

        if to != TimeCorrection::default() {
            tracing::info!(webhook = self.receiver.name, "the database's clock has jumped: correcting stored times");
            self.store().apply_time_correction(&self.holder.webhook, &found, to).await?;
        }
        Ok(stored)
    }

    /// Clears `post_end` if no dealer could ever build a post that ends at that index. This can happen after the log is
    /// damaged or repaired.
    async fn clear_unreachable_post_end(&self, stored: &StoredWebhook) -> anyhow::Result<()> {
        let (Some(end), first) = (stored.post_end, stored.cursor.size) else { return Ok(()) };
        let last = self.log.log_store().read_log_state().await?.leaves.min(first + MAX_ENTRIES as u64);
        if end <= first || end > last {
            tracing::warn!(
                webhook = self.receiver.name,
                end,
                "the previous webhook delivery cannot be retried because its range of entries is invalid; building a \
                 new delivery"
            );
            self.store().set_delivery_end(&self.holder, end, None).await?;
        }
        Ok(())
    }

    /// Acquires the lease for a post. The post must finish before the lease expires, or two dealers could post
    /// concurrently. The lease therefore lasts twice the timeout, to cover both acquiring the lease and sending the
    /// post.
    async fn claim_delivery(&self, post: &Post) -> anyhow::Result<bool> {
        let limit = self.receiver.timeout;
        let began = Stopwatch::start();
        let is_claimed = self.store().claim_delivery(&self.holder, post.from, post.to.size, limit * 2).await?;
        ensure!(began.elapsed() < limit, "acquiring the webhook's delivery lease exceeded --webhook-timeout-ms");
        Ok(is_claimed)
    }

    async fn send_post(&mut self, post: &Post, failures: u64) -> anyhow::Result<()> {
        let webhook = self.receiver.name.as_str();
        let index = post.from.size;
        match self.receiver.post(post, self.world.now() / 1_000_000).await {
            Ok(()) => {
                self.status.lock().accepted += 1;
                self.limit.record_accepted(post);
                if failures > 0 {
                    tracing::info!(webhook, index, failures, "the receiver accepts posts again");
                }
                Ok(self.store().acknowledge_delivery(&self.holder, post.to, post.is_last).await?)
            }
            Err(failure) => self.back_off(post, failures, failure).await,
        }
    }

    /// Stores the time of the next attempt, and splits the post if it was too large.
    async fn back_off(&mut self, post: &Post, failures: u64, failure: PostFailure) -> anyhow::Result<()> {
        let PostFailure { error, retry_after } = failure;
        let webhook = self.receiver.name.as_str();
        let index = post.from.size;
        let bytes = post.body.len();

        self.status.lock().failed += 1;
        let is_split = self.limit.shrink_if_post_too_large(post, &error);
        let [jitter] = self.world.random::<1>().unwrap_or_default();
        let pause = backoff::retry_delay(if is_split { 0 } else { failures }, retry_after, jitter);

        if is_split {
            tracing::warn!(
                webhook,
                index,
                bytes,
                "webhook delivery failed, splitting the post and retrying in {pause:.1?}: {error}"
            );
            let end = self.outbox.as_ref().map(|outbox| outbox.end_index_within(self.limit.bytes()));
            self.store().set_delivery_end(&self.holder, post.to.size, end).await?;
        } else if is_too_large(&error) {
            let advice =
                format!("The post's only entry is never skipped: configure the receiver to accept {bytes} bytes");
            tracing::error!(webhook, index, "webhook delivery failed, retrying in {pause:.1?}: {error}. {advice}");
        } else {
            tracing::warn!(webhook, index, bytes, "webhook delivery failed, retrying in {pause:.1?}: {error}");
        }

        Ok(self.store().back_off(&self.holder, pause).await?)
    }

    /// Logs a problem on the dealer's side, once per problem. Also marks the webhook as stalled, so that its lag grows
    /// until the problem is resolved.
    fn report_problem(&mut self, error: Option<&anyhow::Error>) {
        let problem = error.and_then(|error| match error.downcast_ref::<LogError>() {
            Some(LogError::CursorUnknown) => Some(CURSOR_LOST.to_owned()),
            // The signed log already reports forks.
            Some(LogError::Forked(_)) => None,
            _ => Some(error.to_string()),
        });
        if problem != self.reported
            && let Some(problem) = &problem
        {
            tracing::warn!(webhook = self.receiver.name, "the webhook is stalled: {problem}");
        }
        self.reported = problem;
        let mut status = self.status.lock();
        status.stalled = if error.is_some() { Some(status.stalled.unwrap_or_else(Stopwatch::start)) } else { None };
    }

    fn store(&self) -> &dyn WebhookStore {
        self.log.store().parts().webhooks
    }
}

// Detects jumps of the database's clock from the times in a webhook's row.
//
// A running dealer compares each read of the row with the previous read, using its monotonic clock. A newly started
// dealer has no previous read, and can detect only impossible times. After a small backward jump, such a dealer may
// wait for up to ten minutes, and the lag that it reports can be off by the size of the jump. A forward jump can end a
// backoff early, or let a second dealer post a duplicate.

/// The longest possible lease, which is twice the maximum `--webhook-timeout-ms`. The maximum is used because another
/// dealer may have a longer timeout than this one.
const MAX_LEASE: Duration = Duration::from_mins(4);
/// Clock jumps smaller than this are harmless, and are ignored.
const TOLERANCE: Duration = Duration::from_secs(1);

/// The previous reading of a webhook's row.
#[derive(Clone, Copy)]
pub(super) struct PreviousRead {
    pub row: StoredWebhook,
    pub ago: Duration,
    /// The uncertainty of `ago`, which is the combined duration of the previous read and the current one.
    pub error: Duration,
}

/// Computes the corrections that the times in `row` need after a clock jump. `lease` is this dealer's lease duration.
fn compute_time_correction(row: &StoredWebhook, earlier: Option<PreviousRead>, lease: Duration) -> TimeCorrection {
    let (usual, longest) = match (row.has_holder, row.failures) {
        (true, _) => (lease, MAX_LEASE),
        (false, 0) => (Duration::ZERO, Duration::ZERO),
        (false, failures) => (retry_delay(failures - 1, None, 0), MAX_RETRY_AFTER),
    };

    let attempt = |row: &StoredWebhook| (row.cursor, row.post_end, row.failures, row.has_holder);
    let wait = match earlier.filter(|earlier| attempt(&earlier.row) == attempt(row)) {
        Some(PreviousRead { row: old, ago, error }) => {
            let left = old.wait.saturating_sub(ago);
            // Allow for a full lease, because its holder may have renewed it.
            let left = if row.has_holder { left.max(lease) } else { left };
            (row.wait > left + error + TOLERANCE).then_some(left)
        }
        None => (row.wait > longest + TOLERANCE || row.ahead_by > TOLERANCE).then_some(usual.min(row.wait)),
    };

    TimeCorrection { wait, behind_for: corrected_lag(row, earlier, usual) }
}

fn corrected_lag(row: &StoredWebhook, earlier: Option<PreviousRead>, usual_wait: Duration) -> Option<Duration> {
    let found = row.behind_for?;
    let is_in_future = row.ahead_by > TOLERANCE;
    let Some(PreviousRead { row: old, ago, error }) = earlier else {
        // The row's two timestamps were both written before the jump, so their difference still gives the lag at the
        // last attempt.
        return is_in_future.then(|| row.wait.saturating_sub(row.ahead_by + usual_wait));
    };
    let expected = old.behind_for.unwrap_or_default() + ago;
    let may_have_caught_up = old.behind_for.is_none() || old.cursor != row.cursor;
    let is_new = may_have_caught_up && found <= ago + error + TOLERANCE;
    (is_in_future || (!is_new && found.abs_diff(expected) > error + TOLERANCE)).then_some(expected)
}
