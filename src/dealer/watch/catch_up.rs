//! Reads other dealers' changes to watched tables from the store, and publishes them to watchers.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use super::missed::read_next_change;
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, catch_panic};
use crate::ledger::TableId;
use crate::store::SeenTable;

/// The maximum number of tables per poll. A larger query would delay players' commits.
const BATCH: usize = 50;
/// The maximum delay between two polls.
const MAX_POLL_DELAY: Duration = Duration::from_millis(250);
/// Roughly how often each watched table is polled when other dealers cannot announce their commits. If few tables are
/// watched, `MAX_POLL_DELAY` shortens the interval.
const FAST_POLL: Duration = Duration::from_millis(500);
/// Replaces `FAST_POLL` when other dealers announce their commits. Polling is then only a fallback for lost
/// announcements.
const SLOW_POLL: Duration = Duration::from_secs(5);

#[doc(hidden)]
impl Dealer {
    /// Publishes other dealers' changes to this dealer's watchers. Must run for as long as the dealer is serving.
    pub async fn feed_watchers(self: Arc<Dealer>) {
        let _only_feeder = self.hub.feeder.lock().await;
        tokio::join!(self.run_catch_up_loop(), self.poll_watched_tables());
    }

    async fn run_catch_up_loop(self: &Arc<Dealer>) {
        loop {
            let moved = tokio::select! {
                stale = self.hub.wait_for_stale_tables() => stale,
                moved = self.state.store.announced() => moved,
            };
            for table in moved {
                let dealer = Arc::clone(self);
                tokio::spawn(async move { dealer.publish_missed_changes(table).await });
            }
        }
    }

    /// Polls the store in batches for watched tables that have changed.
    async fn poll_watched_tables(&self) {
        while self.state.store.is_shared() {
            let watched = self.hub.watched_tables();
            if watched.is_empty() {
                sleep(MAX_POLL_DELAY).await;
            }
            let batches = u32::try_from(watched.len().div_ceil(BATCH)).unwrap_or(u32::MAX);
            for batch in watched.chunks(BATCH) {
                let round = if self.state.store.gets_announcements() { SLOW_POLL } else { FAST_POLL };
                tokio::join!(self.poll_table_batch(batch), sleep(MAX_POLL_DELAY.min(round / batches)));
            }
        }
    }

    async fn poll_table_batch(&self, tables: &[TableId]) {
        let mut seen = Vec::new();
        for &table in tables {
            let Some(channel) = self.hub.channel(table) else { continue };
            let cursor = channel.cursor();
            let seq = cursor.table.seq.max(*channel.caught_up.lock());
            seen.push(SeenTable { table, seq, hand: cursor.hand, hand_seq: cursor.hand_tip.seq });
        }

        match self.state.store.moved(&seen).await {
            Ok(moved) => moved.into_iter().for_each(|table| self.hub.schedule_catch_up(table)),
            Err(error) => tracing::debug!(%error, "cannot poll the watched tables"),
        }
    }

    /// Publishes the table's stored changes that have not been sent yet.
    async fn publish_missed_changes(&self, table: TableId) {
        let Some(channel) = self.hub.channel(table) else { return };
        let _guard = channel.catching_up.lock().await;

        // `return` and `?` leave only this block. The match below handles its result.
        let publish_all = async {
            let mut sent_up_to = channel.cursor();
            // Watchers show the hub's changes without a confirmation of their own. No change goes beyond this snapshot.
            let current = self.run_confirmed(self.state.snapshot(table)).await?;
            while let Some(change) = read_next_change(&self.state, sent_up_to, &current).await? {
                sent_up_to = change.to;
                if !channel.send(change) {
                    // A local commit published this change first. Schedule another read in case more changes are
                    // missing.
                    self.hub.schedule_catch_up(table);
                    return Ok(());
                }
            }
            *channel.caught_up.lock() = current.tip.seq;
            Ok::<(), DealerError>(())
        };

        match catch_panic(publish_all).await {
            Ok(()) => {}
            Err(error) if error.is_outage() => {
                tracing::debug!(%table, %error, "cannot read a watched table's changes, retrying");
                sleep(FAST_POLL).await;
                self.hub.schedule_catch_up(table);
            }
            Err(error) => {
                tracing::warn!(%table, %error, "closing a table's streams, because its changes cannot be read");
                self.hub.close(table);
            }
        }
    }
}
