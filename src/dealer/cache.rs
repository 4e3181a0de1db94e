//! Tables in memory. Each has one current snapshot, which never changes: readers take it and wait for nobody, and a
//! command replaces it once it is committed.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use lru::LruCache;
use tokio::sync::Semaphore;

use super::cached_table::CachedTable;
use super::feed::News;
use super::limits::AT_ONE_TABLE;
use super::timers::Timers;
use super::{DealerError, TURN};
use crate::ledger::{HandId, TableId};
use crate::store::StoreError;

/// What a slot takes in memory beside its table: the locks, the counters, the links of the list, and the place of its
/// hand.
const SLOT_BYTES: usize = 360;

/// A table's place in the cache.
#[derive(Debug)]
pub(super) struct Slot {
    /// Commands in progress at this table, including those that wait.
    pub commands: Semaphore,
    /// Held while a command on the table is decided and committed. Readers never take it.
    writer: tokio::sync::Mutex<()>,
    /// Held while the snapshot is compared with the store, so that readers who come together share one lookup.
    pub checking: tokio::sync::Mutex<LastCheck>,
    /// Held while the dealer records whether a player is connected.
    pub reporting: tokio::sync::Mutex<()>,
    snapshot: Mutex<Snapshot>,
}

#[derive(Debug, Default)]
struct Snapshot {
    latest: Option<Arc<CachedTable>>,
    /// How many commits have ended without a known outcome. What was loaded before such an end may be older than the
    /// store.
    doubts: u64,
    /// How many checks have begun.
    checks: u64,
}

/// The last check that has ended.
#[derive(Debug, Default)]
pub(super) struct LastCheck {
    /// Its number, counted from 1.
    pub number: u64,
    /// Why the store could not answer.
    pub outage: Option<Box<StoreError>>,
}

impl Default for Slot {
    fn default() -> Slot {
        Slot {
            commands: Semaphore::new(AT_ONE_TABLE as usize),
            writer: tokio::sync::Mutex::default(),
            checking: tokio::sync::Mutex::default(),
            reporting: tokio::sync::Mutex::default(),
            snapshot: Mutex::default(),
        }
    }
}

impl Slot {
    /// Waits for earlier commands on the table. The table is the caller's until the guard is dropped.
    pub async fn turn(&self) -> Result<tokio::sync::MutexGuard<'_, ()>, DealerError> {
        // Usually nobody else is here, and no timer is needed.
        if let Ok(free) = self.writer.try_lock() {
            return Ok(free);
        }
        tokio::time::timeout(TURN, self.writer.lock()).await.map_err(|_| DealerError::Busy)
    }

    fn lock(&self) -> MutexGuard<'_, Snapshot> {
        self.snapshot.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The current snapshot, if there is one.
    pub fn latest(&self) -> Option<Arc<CachedTable>> {
        self.lock().latest.clone()
    }

    /// Makes what a command has committed the current snapshot, unless a newer one is there already.
    fn publish(&self, table: Arc<CachedTable>) {
        self.lock().offer(table);
    }

    /// How many commits have ended without a known outcome. Read this before a load, for [`Slot::publish_loaded`].
    pub fn doubts(&self) -> u64 {
        self.lock().doubts
    }

    /// Makes what was loaded from the store the current snapshot, unless a newer one is there already, or a commit has
    /// ended without a known outcome since the load began.
    pub fn publish_loaded(&self, table: Arc<CachedTable>, doubts_before: u64) {
        let mut snapshot = self.lock();
        if snapshot.doubts == doubts_before {
            snapshot.offer(table);
        }
    }

    /// Drops a snapshot that is not what is stored, and copies of it. A newer one stays.
    pub fn discard(&self, wrong: &Arc<CachedTable>) {
        let mut snapshot = self.lock();
        if snapshot.latest.as_ref().is_some_and(|latest| latest.version() <= wrong.version()) {
            snapshot.latest = None;
        }
    }

    /// How many checks have begun so far. A reader may use the result of any later one.
    pub fn checks_begun(&self) -> u64 {
        self.lock().checks
    }

    /// Counts a check that begins now, and returns its number.
    pub fn begin_check(&self) -> u64 {
        let mut snapshot = self.lock();
        snapshot.checks += 1;
        snapshot.checks
    }
}

impl Snapshot {
    fn offer(&mut self, table: Arc<CachedTable>) {
        if self.latest.as_ref().is_none_or(|latest| latest.version() <= table.version()) {
            self.latest = Some(table);
        }
    }
}

/// Drops the snapshot of a table if its commit does not succeed. That includes a caller who stops waiting: the commit
/// may still happen, and the snapshot would then be older than the store.
pub(super) struct Committing {
    slot: Arc<Slot>,
    before: Arc<CachedTable>,
    /// For those who watch the table.
    news: Option<News>,
    timers: Arc<Timers>,
    committed: bool,
}

impl Committing {
    pub fn begin(slot: &Arc<Slot>, before: &Arc<CachedTable>, news: Option<News>, timers: &Arc<Timers>) -> Committing {
        let (slot, before, timers) = (Arc::clone(slot), Arc::clone(before), Arc::clone(timers));
        Committing { slot, before, news, timers, committed: false }
    }

    /// The commit is acknowledged: from now on readers see the table as it left it.
    pub fn succeed(mut self, table: &Arc<CachedTable>) {
        self.committed = true;
        self.slot.publish(Arc::clone(table));
        self.timers.renew(&self.before, table);
        if let Some(news) = self.news.take() {
            news.publish(&self.before, table);
        }
    }
}

impl Drop for Committing {
    fn drop(&mut self) {
        if !self.committed {
            self.slot.lock().doubts += 1;
            self.slot.discard(&self.before);
            if self.before.duty().is_some() {
                self.timers.look_soon(self.before.id);
            }
            if let Some(news) = self.news.take() {
                news.look(self.before.id);
            }
        }
    }
}

/// The cached tables, up to a number of bytes. Beyond it, the least recently used are dropped.
pub(super) struct TableCache {
    budget: usize,
    kept: Mutex<Kept>,
}

struct Kept {
    slots: LruCache<TableId, Entry>,
    /// The table and the number of the latest hand of each table.
    hands: HashMap<HandId, (TableId, u64)>,
    bytes: usize,
}

struct Entry {
    slot: Arc<Slot>,
    bytes: usize,
    /// The latest hand. It is in `hands`.
    hand: Option<HandId>,
}

/// How much the cache holds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CacheSize {
    /// Tables.
    pub tables: usize,
    /// Bytes.
    pub bytes: usize,
}

impl TableCache {
    pub fn new(budget: usize) -> TableCache {
        TableCache { budget, kept: Mutex::new(Kept { slots: LruCache::unbounded(), hands: HashMap::new(), bytes: 0 }) }
    }

    fn lock(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The table's slot, which is made if there is none.
    pub fn slot(&self, table: TableId) -> Arc<Slot> {
        let mut kept = self.lock();
        if let Some(entry) = kept.slots.get(&table) {
            return Arc::clone(&entry.slot);
        }
        let slot = Arc::<Slot>::default();
        let bytes = SLOT_BYTES + size_of::<CachedTable>();
        kept.slots.put(table, Entry { slot: Arc::clone(&slot), bytes, hand: None });
        kept.bytes += bytes;
        kept.shrink(self.budget);
        slot
    }

    /// The snapshot of a table, if there is one. This does not count as a use.
    pub fn peek(&self, table: TableId) -> Option<Arc<CachedTable>> {
        self.lock().slots.peek(&table)?.slot.latest()
    }

    /// Counts what a table takes now, and remembers where its latest hand is played. To be called for each table that
    /// was loaded, and for each new hand.
    pub fn weigh(&self, table: &CachedTable) {
        let mut kept = self.lock();
        let kept = &mut *kept;
        let Some(entry) = kept.slots.peek_mut(&table.id) else { return };
        let bytes = SLOT_BYTES + table.bytes();
        kept.bytes = kept.bytes - std::mem::replace(&mut entry.bytes, bytes) + bytes;
        let hand = table.latest.as_ref().map(|latest| latest.log.id);
        if let Some(earlier) = std::mem::replace(&mut entry.hand, hand) {
            kept.hands.remove(&earlier);
        }
        if let Some(hand) = hand {
            kept.hands.insert(hand, (table.id, table.table.hand().number()));
        }
        kept.shrink(self.budget);
    }

    /// The table and the number of a hand, if it is the latest hand of a cached table.
    pub fn place_of(&self, hand: HandId) -> Option<(TableId, u64)> {
        self.lock().hands.get(&hand).copied()
    }

    /// Drops the slot of a table that does not exist. The caller still holds it; if others do too, it stays.
    pub fn forget(&self, table: TableId) {
        let mut kept = self.lock();
        if kept.slots.peek(&table).is_some_and(|entry| Arc::strong_count(&entry.slot) <= 2)
            && let Some(entry) = kept.slots.pop(&table)
        {
            kept.release(&entry);
        }
    }

    pub fn size(&self) -> CacheSize {
        let kept = self.lock();
        CacheSize { tables: kept.slots.len(), bytes: kept.bytes }
    }
}

impl Kept {
    /// An entry that is no longer in `slots`.
    fn release(&mut self, entry: &Entry) {
        self.bytes -= entry.bytes;
        if let Some(hand) = entry.hand {
            self.hands.remove(&hand);
        }
    }

    /// Slots that somebody uses stay: a second slot of the same table would not learn what the first one commits.
    fn shrink(&mut self, budget: usize) {
        for _ in 0..self.slots.len() {
            if self.bytes <= budget || self.slots.len() == 1 {
                return;
            }
            let Some((table, entry)) = self.slots.pop_lru() else { return };
            if Arc::strong_count(&entry.slot) > 1 {
                self.slots.put(table, entry);
            } else {
                self.release(&entry);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::{CachedTable, Committing, Slot};
    use crate::engine::{Chips, Micros, Preset, Settings, Stakes, Table};
    use crate::ledger::TableId;
    use crate::record::{Hash, Tip};
    use crate::store::Epoch;

    fn loaded() -> Arc<CachedTable> {
        let chips = |units| Chips::new(units).expect("chips");
        let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("stakes");
        let rules = Preset::Pokerstars.rules();
        let settings = Settings::new(stakes, rules);
        Arc::new(CachedTable {
            id: TableId([1; 16]),
            table: Table::new(settings, Micros(0)),
            tip: Tip::default(),
            epoch: Epoch::default(),
            latest: None,
            stored: None,
            last_hand: Hash::default(),
        })
    }

    /// A reader loads the table at the same time as a command. Then the caller of the command stops waiting.
    #[test]
    fn no_copy_of_a_snapshot_outlives_a_commit_without_an_outcome() {
        let (slot, by_command, by_reader) = (Arc::<Slot>::default(), loaded(), loaded());
        slot.publish_loaded(Arc::clone(&by_command), 0);
        let committing = Committing::begin(&slot, &by_command, None, &Arc::default());
        slot.publish_loaded(by_reader, 0);
        drop(committing);
        assert!(slot.latest().is_none(), "the commit may have happened");
    }
}
