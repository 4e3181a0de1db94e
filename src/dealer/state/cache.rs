//! The in-memory table cache. Each table has one current, immutable snapshot. Readers use it without waiting, and a
//! command replaces it after its commit.

use std::collections::HashMap;
use std::sync::Arc;

use lru::LruCache;
use parking_lot::Mutex;

use super::backlog::SpectatorBacklog;
use super::records::TableCursor;
use super::table::CachedTable;
use crate::dealer::error::LimitKind;
use crate::dealer::limits::Quota;
use crate::ledger::{HandId, TableId};
use crate::store::StoreError;

/// The memory that a slot uses in addition to its table: the locks, the counters, the LRU list links, and the index
/// entry for its hand.
const SLOT_BYTES: usize = 480;

/// The maximum number of running or waiting commands at one table. Eight players and their platform never need this
/// many. Without the limit, one flooded table could block all others.
const MAX_COMMANDS_PER_TABLE: u32 = 64;

/// A table's locks and its cached snapshot.
#[derive(Debug)]
pub(crate) struct Slot {
    pub commands: Quota,
    /// Held while a command on the table is decided and committed. Readers never take it.
    pub writer: tokio::sync::Mutex<()>,
    /// Held while the snapshot is compared with the store, so that concurrent readers share one lookup.
    pub(super) checking: tokio::sync::Mutex<LastCheck>,
    /// Held while the dealer records whether a player is connected.
    pub reporting: tokio::sync::Mutex<()>,
    /// The hands that are hidden from spectators. Held while the backlog is updated.
    pub(super) backlog: tokio::sync::Mutex<SpectatorBacklog>,
    snapshot: Mutex<Snapshot>,
}

#[derive(Debug, Default)]
struct Snapshot {
    latest: Option<Arc<CachedTable>>,
    /// How many times the slot was invalidated.
    generation: u64,
    /// The number of checks against the store that have started.
    checks: u64,
}

/// The result of the most recently completed check against the store.
#[derive(Debug, Default)]
pub(super) struct LastCheck {
    /// The check's number, starting at 1.
    pub number: u64,
    /// The store's error, if the check failed because of an outage.
    pub outage: Option<Box<StoreError>>,
}

impl Default for Slot {
    fn default() -> Slot {
        Slot {
            commands: Quota::new(LimitKind::Table, MAX_COMMANDS_PER_TABLE),
            writer: tokio::sync::Mutex::default(),
            checking: tokio::sync::Mutex::default(),
            reporting: tokio::sync::Mutex::default(),
            backlog: tokio::sync::Mutex::default(),
            snapshot: Mutex::default(),
        }
    }
}

impl Slot {
    /// The current snapshot, if there is one.
    pub fn latest(&self) -> Option<Arc<CachedTable>> {
        self.snapshot.lock().latest.clone()
    }

    /// Makes a newly committed table state the current snapshot, unless the slot has a newer one.
    ///
    /// An action and a table change can commit concurrently, because they do not conflict. The snapshot may then
    /// contain only one of them, and `after` only the other. Neither is current in that case, so this drops the
    /// snapshot and returns `false`.
    pub fn publish_committed_table(&self, after: Arc<CachedTable>) -> bool {
        let mut snapshot = self.snapshot.lock();
        let ours = TableCursor::at_end_of(&after);
        let known = snapshot.latest.as_deref().map(TableCursor::at_end_of);
        let has_forked = known.is_some_and(|known| !known.covers(&ours) && !ours.covers(&known));
        if has_forked {
            (snapshot.latest, snapshot.generation) = (None, snapshot.generation + 1);
        } else {
            snapshot.replace_unless_older(after);
        }
        !has_forked
    }

    /// Drops the snapshot after a commit that failed or has an unknown outcome. The store may be ahead of both the
    /// snapshot and any load in progress.
    pub fn invalidate_snapshot(&self, before: &CachedTable) {
        self.snapshot.lock().generation += 1;
        self.discard_stale_snapshot(before);
    }

    /// Returns the slot's generation. Read it before a load, and pass it to [`Slot::publish_loaded_table`].
    pub(super) fn generation(&self) -> u64 {
        self.snapshot.lock().generation
    }

    /// Makes a loaded table the current snapshot, unless the slot has a newer one or was invalidated since the load
    /// began.
    pub(super) fn publish_loaded_table(&self, table: Arc<CachedTable>, generation: u64) {
        let mut snapshot = self.snapshot.lock();
        if snapshot.generation == generation {
            snapshot.replace_unless_older(table);
        }
    }

    /// Drops the current snapshot, unless it is newer than `stale`. Call this when `stale` is known to differ from the
    /// store.
    pub(super) fn discard_stale_snapshot(&self, stale: &CachedTable) {
        let mut snapshot = self.snapshot.lock();
        if snapshot.latest.as_ref().is_some_and(|latest| latest.version() <= stale.version()) {
            snapshot.latest = None;
        }
    }

    /// Returns how many checks against the store have started. Any check with a higher number is recent enough for the
    /// calling reader to reuse.
    pub(super) fn freshness_check_count(&self) -> u64 {
        self.snapshot.lock().checks
    }

    /// Registers the start of a check, and returns its number.
    pub(super) fn begin_freshness_check(&self) -> u64 {
        let mut snapshot = self.snapshot.lock();
        snapshot.checks += 1;
        snapshot.checks
    }
}

impl Snapshot {
    fn replace_unless_older(&mut self, table: Arc<CachedTable>) {
        if self.latest.as_ref().is_none_or(|latest| latest.version() <= table.version()) {
            self.latest = Some(table);
        }
    }
}

/// A table cache with a budget in bytes. When the budget is exceeded, the least recently used tables are evicted.
pub(crate) struct TableCache {
    budget: usize,
    entries: Mutex<Entries>,
}

struct Entries {
    slots: LruCache<TableId, Entry>,
    /// Maps the ID of each table's latest hand to the table's ID and the hand's number.
    hands: HashMap<HandId, (TableId, u64)>,
    bytes: usize,
}

struct Entry {
    slot: Arc<Slot>,
    bytes: usize,
    /// The ID of the table's latest hand, which is a key in `hands`.
    hand: Option<HandId>,
}

/// The size of the table cache.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CacheSize {
    /// The number of cached tables.
    pub tables: usize,
    /// The estimated memory use, in bytes.
    pub bytes: usize,
}

impl TableCache {
    pub fn new(budget: usize) -> TableCache {
        TableCache {
            budget,
            entries: Mutex::new(Entries { slots: LruCache::unbounded(), hands: HashMap::new(), bytes: 0 }),
        }
    }

    /// Returns the table's slot, creating it if necessary.
    pub fn slot(&self, table: TableId) -> Arc<Slot> {
        let mut entries = self.entries.lock();
        if let Some(entry) = entries.slots.get(&table) {
            return Arc::clone(&entry.slot);
        }
        let slot = Arc::<Slot>::default();
        let bytes = SLOT_BYTES + size_of::<CachedTable>();
        entries.slots.put(table, Entry { slot: Arc::clone(&slot), bytes, hand: None });
        entries.bytes += bytes;
        entries.evict_to_budget(self.budget);
        slot
    }

    /// Returns the table's snapshot, if there is one, without marking the table as recently used.
    pub fn peek(&self, table: TableId) -> Option<Arc<CachedTable>> {
        self.entries.lock().slots.peek(&table)?.slot.latest()
    }

    /// Updates the recorded size of a table, and indexes its latest hand. Call this after each load and each new hand.
    pub fn update_entry(&self, table: &CachedTable) {
        let mut entries = self.entries.lock();
        let entries = &mut *entries;
        let Some(entry) = entries.slots.peek_mut(&table.id) else { return };
        let bytes = SLOT_BYTES + table.estimated_bytes();
        entries.bytes = entries.bytes - std::mem::replace(&mut entry.bytes, bytes) + bytes;
        let hand = table.latest.as_ref().map(|latest| latest.log.id);
        if let Some(earlier) = std::mem::replace(&mut entry.hand, hand) {
            entries.hands.remove(&earlier);
        }
        if let Some(hand) = hand {
            entries.hands.insert(hand, (table.id, table.table.hand().number()));
        }
        entries.evict_to_budget(self.budget);
    }

    /// Returns the table and the number of a hand, if it is the latest hand of a cached table.
    pub fn locate_hand(&self, hand: HandId) -> Option<(TableId, u64)> {
        self.entries.lock().hands.get(&hand).copied()
    }

    /// Removes the slot of a table that does not exist, unless a task other than the caller still holds it.
    pub fn remove_unknown_table(&self, table: TableId) {
        let mut entries = self.entries.lock();
        if entries.slots.peek(&table).is_some_and(|entry| Arc::strong_count(&entry.slot) <= 2)
            && let Some(entry) = entries.slots.pop(&table)
        {
            entries.forget_entry(&entry);
        }
    }

    pub fn size(&self) -> CacheSize {
        let entries = self.entries.lock();
        CacheSize { tables: entries.slots.len(), bytes: entries.bytes }
    }
}

impl Entries {
    /// Updates the byte count and the hand index for an entry that was removed from `slots`.
    fn forget_entry(&mut self, entry: &Entry) {
        self.bytes -= entry.bytes;
        if let Some(hand) = entry.hand {
            self.hands.remove(&hand);
        }
    }

    /// Evicts tables until the cache fits its budget. A slot that is in use is kept, because its replacement would miss
    /// the commits that are still made through it.
    fn evict_to_budget(&mut self, budget: usize) {
        for _ in 0..self.slots.len() {
            if self.bytes <= budget || self.slots.len() == 1 {
                return;
            }
            let Some((table, entry)) = self.slots.pop_lru() else { return };
            if Arc::strong_count(&entry.slot) > 1 {
                self.slots.put(table, entry);
            } else {
                self.forget_entry(&entry);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::{Chips, Micros, Preset, Settings, Stakes, Table};

    fn new_cached_table() -> Arc<CachedTable> {
        let chips = |units| Chips::new(units).expect("chips");
        let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("stakes");
        let settings = Settings::new(stakes, Preset::Pokerstars.rules());
        Arc::new(CachedTable::new(TableId([1; 16]), Table::new(settings, Micros(0))))
    }

    #[test]
    fn eviction_keeps_only_the_slots_that_are_in_use() {
        let cache = TableCache::new(0);
        let [used, unused, newest] = [1, 2, 3].map(|byte| TableId([byte; 16]));
        let slot = cache.slot(used);

        cache.slot(unused);
        cache.slot(newest);

        assert_eq!(cache.size().tables, 2);
        assert!(Arc::ptr_eq(&slot, &cache.slot(used)), "a new slot would miss the commits through the old one");
    }

    /// A reader and a command load the table concurrently, and then the command's caller stops waiting.
    #[test]
    fn invalidation_prevents_caching_of_stale_snapshots() {
        let slot = Slot::default();
        let by_command = new_cached_table();
        let generation = slot.generation();

        slot.publish_loaded_table(Arc::clone(&by_command), generation);
        slot.publish_loaded_table(new_cached_table(), generation);
        slot.invalidate_snapshot(&by_command);
        assert!(slot.latest().is_none(), "the snapshot must be dropped, because the commit may have succeeded");

        slot.publish_loaded_table(new_cached_table(), generation);
        assert!(slot.latest().is_none(), "a load that began before the invalidation must not be cached");
    }
}
