//! Sends watchers what happens at a table. Steps of this dealer come from its commits, all others are read from the
//! store.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::Notify;

use super::cached_table::CachedTable;
use super::channel::{Channel, Subscription};
use super::place::TablePlace;
use super::step::{Events, Step};
use super::wakeups::Wakeups;
use crate::engine::{Hand, Impossible};
use crate::history::{GameEvent, of_hand, of_table};
use crate::ledger::TableId;
use crate::record::{HandRecord, RecordError, Sealed, Stream, TableRecord};
use crate::store::Commit;

/// The tables that somebody watches.
#[derive(Default)]
pub(super) struct Feed {
    channels: Mutex<HashMap<TableId, Arc<Channel>>>,
    /// Tables whose steps must be read from the store.
    behind: Mutex<BTreeSet<TableId>>,
    pub wake: Notify,
    /// Watchers who have a new step to read.
    pub wakeups: Wakeups,
}

impl Feed {
    fn lock(&self) -> MutexGuard<'_, HashMap<TableId, Arc<Channel>>> {
        self.channels.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The steps of a table from now on.
    pub fn watch(&self, table: TableId, now: TablePlace) -> Subscription {
        let new = || Arc::new(Channel::new(now));
        let mut channels = self.lock();
        // Now and then, drop the channels that nobody listens to. Their tables may never be asked for again.
        if channels.len().is_power_of_two() {
            channels.retain(|_, channel| channel.has_watchers());
        }
        let watcher = channels.entry(table).or_insert_with(new).subscribe();
        drop(channels);
        // The channel may not have heard yet of what the watcher knows.
        self.look_at(table);
        watcher
    }

    /// The channel of a table, if somebody watches it.
    pub fn channel(&self, table: TableId) -> Option<Arc<Channel>> {
        let mut channels = self.lock();
        let channel = channels.get(&table)?;
        if !channel.has_watchers() {
            channels.remove(&table);
            return None;
        }
        Some(Arc::clone(channel))
    }

    /// The watched tables.
    pub fn watched(&self) -> Vec<TableId> {
        let mut channels = self.lock();
        channels.retain(|_, channel| channel.has_watchers());
        channels.keys().copied().collect()
    }

    /// Ends all streams of a table. Their watchers have seen something that is not in the record any more.
    pub fn end(&self, table: TableId) {
        self.lock().remove(&table);
    }

    /// Has the steps of a table read from the store, if somebody watches it.
    pub fn look_at(&self, table: TableId) {
        if self.channel(table).is_some() {
            self.behind.lock().unwrap_or_else(PoisonError::into_inner).insert(table);
            self.wake.notify_one();
        }
    }

    /// The tables whose steps must be read now.
    pub fn take_behind(&self) -> BTreeSet<TableId> {
        std::mem::take(&mut *self.behind.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// What watchers must hear of a commit.
    pub fn news_of(self: &Arc<Feed>, table: TableId, commit: &Commit) -> News {
        let records = || commit.records().into_iter().map(|(stream, sealed)| (stream, sealed.clone())).collect();
        // Usually nobody watches, and nothing is copied.
        News { feed: Arc::clone(self), records: self.channel(table).map(|_| records()) }
    }
}

/// A commit, for those who watch its table.
pub(super) struct News {
    feed: Arc<Feed>,
    /// Its records. `None` if nobody watched when the commit began.
    records: Option<Vec<(Stream, Sealed)>>,
}

impl News {
    /// Sends watchers what the commit has done.
    pub fn publish(self, before: &Arc<CachedTable>, after: &Arc<CachedTable>) {
        let table = after.id;
        let Some(channel) = self.feed.channel(table) else { return };
        let Some(records) = self.records else {
            // Somebody came during the commit, and perhaps has seen the table before it.
            return self.feed.look_at(table);
        };
        let (from, to) = (TablePlace::of(before), TablePlace::of(after));
        let same_hand = (from.hands == to.hands).then(|| Arc::clone(before));
        let events = Events::new(Box::new(move || {
            let hand = same_hand.map_or_else(Hand::default, |before| before.table.hand().clone());
            let report = |error: &Unsendable| tracing::error!(%table, %error, "a commit cannot be sent to watchers");
            decode(hand, &records).inspect_err(report).ok()
        }));
        if !channel.send(Step::lazy(from, to, Arc::clone(after), events), &self.feed.wakeups) {
            self.feed.look_at(table);
        }
    }

    /// The outcome of the commit is unknown: it must be read from the store.
    pub fn look(self, table: TableId) {
        self.feed.look_at(table);
    }
}

/// Why a record cannot be sent to watchers.
#[derive(Debug, thiserror::Error)]
pub(super) enum Unsendable {
    #[error(transparent)]
    Record(#[from] RecordError),
    #[error(transparent)]
    Event(#[from] Impossible),
}

/// The events of these records. `hand` is the hand before them.
fn decode(mut hand: Hand, records: &[(Stream, Sealed)]) -> Result<Vec<GameEvent>, Unsendable> {
    let mut events = Vec::new();
    for (stream, sealed) in records {
        match stream {
            Stream::Hand(_) => {
                let record = HandRecord::decode(&sealed.bytes)?;
                events.extend(of_hand(&mut hand, record.origin.at, &record.events)?);
            }
            Stream::Table(_) => events.extend(of_table(&TableRecord::decode(&sealed.bytes)?)),
            Stream::Wallet(_) => {}
        }
    }
    Ok(events)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn channels_without_watchers_do_not_pile_up() {
        let feed = Feed::default();
        let stays = feed.watch(TableId([255; 16]), TablePlace::default());
        for number in 0..100 {
            drop(feed.watch(TableId([number; 16]), TablePlace::default()));
        }
        assert!(feed.lock().len() < 10);
        assert!(feed.lock().contains_key(&TableId([255; 16])));
        drop(stays);
    }
}
