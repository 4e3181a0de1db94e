//! The background work for watchers: waking them, and reading what other dealers have done at their tables.

use std::sync::Arc;
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::sleep;

use super::wakeups::MAX_WAIT;
use super::{Dealer, DealerError};
use crate::ledger::TableId;
use crate::store::SeenTable;

/// How many tables one poll asks about. A longer query would delay the players' commits.
const BATCH: usize = 50;
/// The longest pause between two polls.
const PAUSE: Duration = Duration::from_millis(250);
/// Each watched table is polled about this often, if other dealers cannot announce their commits.
const FAST_ROUND: Duration = Duration::from_millis(500);
/// The same if they can. Then a poll only finds the few announcements that were lost.
const SLOW_ROUND: Duration = Duration::from_secs(5);

impl Dealer {
    /// Wakes watchers, and reads for them what other dealers have done. It must run for as long as the dealer serves.
    pub async fn feed_watchers(self: Arc<Dealer>) {
        // In its own task, so that it runs on the same threads as the watchers. Dropping the set ends it.
        let (mut waking, dealer) = (JoinSet::new(), Arc::clone(&self));
        waking.spawn(async move { dealer.feed.wakeups.run(MAX_WAIT, || dealer.has_commands()).await });
        tokio::join!(self.follow_changes(), self.poll_watched(), waking.join_all());
    }

    async fn follow_changes(self: &Arc<Dealer>) {
        loop {
            let moved = tokio::select! {
                () = self.feed.wake.notified() => self.feed.take_behind().into_iter().collect(),
                moved = self.store.announced() => moved,
            };
            for table in moved {
                let dealer = Arc::clone(self);
                tokio::spawn(async move { dealer.catch_up(table).await });
            }
        }
    }

    /// Asks the store which watched tables have moved on, one batch after the other.
    async fn poll_watched(&self) {
        while self.store.is_shared() {
            let watched = self.feed.watched();
            if watched.is_empty() {
                sleep(PAUSE).await;
            }
            let batches = u32::try_from(watched.len().div_ceil(BATCH)).unwrap_or(u32::MAX);
            for batch in watched.chunks(BATCH) {
                let round = if self.store.gets_announcements() { SLOW_ROUND } else { FAST_ROUND };
                tokio::join!(self.poll(batch), sleep(PAUSE.min(round / batches)));
            }
        }
    }

    async fn poll(&self, tables: &[TableId]) {
        let seen = |&table: &TableId| {
            let place = self.feed.channel(table)?.sent();
            Some(SeenTable { table, seq: place.table.seq, hand: place.hand, hand_seq: place.hand_tip.seq })
        };
        let seen: Vec<SeenTable> = tables.iter().filter_map(seen).collect();
        match self.store.moved(&seen).await {
            Ok(moved) => moved.into_iter().for_each(|table| self.feed.look_at(table)),
            Err(error) => tracing::debug!(%error, "watchers must wait for the database"),
        }
    }

    /// Sends the steps of a table that are in the store and were not sent yet.
    async fn catch_up(&self, table: TableId) {
        let Some(channel) = self.feed.channel(table) else { return };
        let _reading = channel.reading.lock().await;
        let read = async {
            let mut sent = channel.sent();
            let goal = self.snapshot(table).await?;
            while let Some(step) = self.next_step(sent, &goal).await? {
                sent = step.to;
                if !channel.send(step, &self.feed.wakeups) {
                    // A commit of this dealer was faster. Look again, in case that something else is missing.
                    self.feed.look_at(table);
                    break;
                }
            }
            Ok::<(), DealerError>(())
        };
        match read.await {
            Ok(()) => {}
            Err(DealerError::Store(error)) if error.is_outage() => {
                tracing::debug!(%table, %error, "watchers must wait for the database");
                sleep(FAST_ROUND).await;
                self.feed.look_at(table);
            }
            Err(error) => {
                tracing::warn!(%table, %error, "the watchers of a table must begin again");
                self.feed.end(table);
            }
        }
    }
}
