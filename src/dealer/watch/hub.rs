//! Maintains one broadcast channel for each watched table.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::{Notify, broadcast};

use super::change::Change;
use crate::dealer::state::TableCursor;
use crate::ledger::{Seq, TableId};

/// The maximum number of changes buffered for a slow watcher.
const CAPACITY: usize = 256;

/// Broadcasts the changes of one table, without gaps.
pub(super) struct Channel {
    sender: broadcast::Sender<Arc<Change>>,
    /// The cursor at the end of the last change sent.
    cursor: Mutex<TableCursor>,
    /// The table's last record as of the latest catch-up read. Only quiet deck openings can put this ahead of `cursor`.
    pub caught_up: Mutex<Seq>,
    /// Held while missed changes are read from the store.
    pub catching_up: tokio::sync::Mutex<()>,
}

impl Channel {
    pub fn cursor(&self) -> TableCursor {
        *self.cursor.lock()
    }

    /// Sends a change if it starts where the previous one ended. Returns whether the change was accepted.
    pub fn send(&self, change: Change) -> bool {
        let mut cursor = self.cursor.lock();
        if *cursor != change.from {
            return false;
        }
        *cursor = change.to;
        // Send nothing for a quiet deck opening, which does not move the cursor. Even an empty message would reveal the
        // opening.
        if change.from != change.to {
            // Sending fails only if there are no receivers, which is harmless.
            let _ = self.sender.send(Arc::new(change));
        }
        true
    }

    fn has_watchers(&self) -> bool {
        self.sender.receiver_count() > 0
    }
}

#[derive(Default)]
pub(crate) struct Hub {
    channels: Mutex<HashMap<TableId, Arc<Channel>>>,
    /// The tables whose missed changes must be read from the store.
    stale: Mutex<BTreeSet<TableId>>,
    on_stale: Notify,
    /// Held by the job that feeds the watchers. `grpc::serve` and `Dealer::run_jobs` both start it, and one is enough.
    pub feeder: tokio::sync::Mutex<()>,
}

impl Hub {
    pub fn is_watched(&self, table: TableId) -> bool {
        self.channel(table).is_some()
    }

    /// Broadcasts a commit's change. If the change is `None` or would leave a gap, schedules a catch-up read instead.
    pub fn publish(&self, table: TableId, change: Option<Change>) {
        let Some(channel) = self.channel(table) else { return };
        if !change.is_some_and(|change| channel.send(change)) {
            self.schedule_catch_up(table);
        }
    }

    /// Schedules a catch-up read for a table, if it has watchers.
    pub fn schedule_catch_up(&self, table: TableId) {
        if self.is_watched(table) {
            self.stale.lock().insert(table);
            self.on_stale.notify_one();
        }
    }

    /// Waits until catch-up reads are scheduled, and returns their tables. This method is cancel safe.
    pub(super) async fn wait_for_stale_tables(&self) -> Vec<TableId> {
        self.on_stale.notified().await;
        std::mem::take(&mut *self.stale.lock()).into_iter().collect()
    }

    /// Subscribes to a table's future changes.
    pub(super) fn subscribe(&self, table: TableId, now: TableCursor) -> broadcast::Receiver<Arc<Change>> {
        let new = || {
            let sender = broadcast::Sender::new(CAPACITY);
            let cursor = Mutex::new(now);
            let caught_up = Mutex::new(now.table.seq);
            Arc::new(Channel { sender, cursor, caught_up, catching_up: tokio::sync::Mutex::default() })
        };

        let mut channels = self.channels.lock();
        // Occasionally drop channels without watchers, because their tables may never be looked up again.
        if channels.len().is_power_of_two() {
            channels.retain(|_, channel| channel.has_watchers());
        }
        let receiver = channels.entry(table).or_insert_with(new).sender.subscribe();
        drop(channels);

        // Catch up, because the channel may be behind the watcher's snapshot.
        self.schedule_catch_up(table);
        receiver
    }

    /// Returns a table's channel, or `None` if the table has no watchers.
    pub(super) fn channel(&self, table: TableId) -> Option<Arc<Channel>> {
        let mut channels = self.channels.lock();
        let channel = channels.get(&table)?;
        if !channel.has_watchers() {
            channels.remove(&table);
            return None;
        }
        Some(Arc::clone(channel))
    }

    pub fn watched_tables(&self) -> Vec<TableId> {
        let mut channels = self.channels.lock();
        channels.retain(|_, channel| channel.has_watchers());
        channels.keys().copied().collect()
    }

    /// Ends all streams of a table.
    pub(super) fn close(&self, table: TableId) {
        self.channels.lock().remove(&table);
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::broadcast::error::TryRecvError;

    use super::*;

    #[test]
    fn channels_without_watchers_are_dropped() {
        let hub = Hub::default();
        let _stays = hub.subscribe(TableId([255; 16]), TableCursor::default());

        for number in 0..100 {
            drop(hub.subscribe(TableId([number; 16]), TableCursor::default()));
        }

        // Unused channels are dropped in batches, so a few may remain.
        assert!(hub.channels.lock().len() < 10);
        assert!(hub.is_watched(TableId([255; 16])));
    }

    #[test]
    fn watcher_is_notified_when_its_channel_closes() {
        let hub = Hub::default();
        let table = TableId([1; 16]);
        let mut watcher = hub.subscribe(table, TableCursor::default());
        assert!(matches!(watcher.try_recv(), Err(TryRecvError::Empty)));

        hub.close(table);

        assert!(matches!(watcher.try_recv(), Err(TryRecvError::Closed)));
    }
}
