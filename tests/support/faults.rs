//! A store wrapper that injects a fault into a chosen commit, and forwards all other calls to the real store.

#![deny(clippy::missing_trait_methods, reason = "a default method would hide that of the wrapped store")]

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use async_trait::async_trait;
use razz_dealer::internal::ledger::{HandId, TableId, WalletKey};
use razz_dealer::internal::record::{ChainedRecord, Micros, Seq};
use razz_dealer::internal::store::{
    AuditReads, AuditedHand, CatchUp, Commit, DeckKeys, Epoch, HandEnd, HandLists, HandQuery, HandWithRecords,
    ListedTable, LobbyFilter, OpenHand, Orphan, Parts, PlayTotals, Position, Progress, RequestKey, ResealedDeck, Row,
    SealedDeck, SeenTable, Store, StoreError, StoredDeck, StoredHand, StoredRecord, StoredTable, StoredTransfer,
    StoredWallet, TransferQuery,
};
use razz_dealer::internal::world::World;
use tokio::sync::Notify;

use crate::wait::WithTimeout;

/// A fault to inject into a commit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fault {
    /// The commit never reaches the store, and the call never returns.
    HangBefore,
    /// The commit succeeds, but the call never returns.
    HangAfter,
    /// The commit succeeds, but the call returns `StoreError::OutcomeUnknown`.
    ResponseLost,
    /// The commit succeeds, but later reads from the store fail.
    UnreadableAfter,
    /// The commit blocks until [`FaultyStore::release`] is called.
    Block,
}

/// A wrapper around a real store that injects faults and counts calls.
pub struct FaultyStore {
    store: Arc<dyn Store>,
    fault: Fault,
    /// The number of commits up to and including the faulty one. 0 means that no fault is pending.
    countdown: AtomicU64,
    triggered: Notify,
    released: Notify,
    unreadable: AtomicBool,
    /// The number of times that a table's position was read.
    pub position_reads: AtomicU64,
    /// The number of calls to `Store::hand`.
    pub hand_reads: AtomicU64,
    /// The number of calls to `records_of`, which reads several hands by ID.
    pub hand_list_reads: AtomicU64,
    /// The number of `Commit::Table` commits attempted.
    pub table_commits: AtomicU64,
    /// The number of `Commit::End` commits attempted.
    pub end_commits: AtomicU64,
    /// How far the database's clock is ahead of real time, in microseconds.
    pub clock_offset: AtomicI64,
    /// The table for which reads return `StoreError::Corrupt`.
    pub corrupt_table: OnceLock<TableId>,
    /// Whether `Store::confirm` fails, as it does without a standby.
    pub rejects_confirmations: AtomicBool,
}

impl FaultyStore {
    /// Wraps `store`, and injects `fault` into the `nth` commit. An `nth` of 0 injects no fault.
    pub fn new(store: Arc<dyn Store>, fault: Fault, nth: u64) -> FaultyStore {
        FaultyStore {
            store,
            fault,
            countdown: AtomicU64::new(nth),
            triggered: Notify::new(),
            released: Notify::new(),
            unreadable: AtomicBool::new(false),
            position_reads: AtomicU64::new(0),
            hand_reads: AtomicU64::new(0),
            hand_list_reads: AtomicU64::new(0),
            table_commits: AtomicU64::new(0),
            end_commits: AtomicU64::new(0),
            clock_offset: AtomicI64::new(0),
            corrupt_table: OnceLock::new(),
            rejects_confirmations: AtomicBool::new(false),
        }
    }

    /// Unblocks the commit that is held by `Fault::Block`.
    pub fn release(&self) {
        self.released.notify_one();
    }

    /// Makes the store readable again after `Fault::UnreadableAfter`.
    pub fn restore_reads(&self) {
        self.unreadable.store(false, Ordering::Relaxed);
    }

    fn check_readable(&self) -> Result<(), StoreError> {
        let unreachable = || StoreError::Unreachable("a test".to_owned());
        if self.unreadable.load(Ordering::Relaxed) { Err(unreachable()) } else { Ok(()) }
    }

    /// Injects the fault into the next commit.
    pub fn fail_next_commit(&self) {
        self.countdown.store(1, Ordering::Relaxed);
    }

    /// Whether the fault has yet to be injected.
    pub fn is_pending(&self) -> bool {
        self.countdown.load(Ordering::Relaxed) > 0
    }

    /// Waits until a commit hangs or blocks because of the fault.
    pub async fn wait_for_fault(&self) {
        self.triggered.notified().with_timeout("the fault").await;
    }
}

#[async_trait]
impl CatchUp for FaultyStore {
    async fn read_progress(&self, table: TableId, hand: HandId, seen: Seq) -> Result<Option<Progress>, StoreError> {
        self.position_reads.fetch_add(1, Ordering::Relaxed);
        self.check_readable()?;
        self.store.parts().catch_up.expect("a store that can catch up").read_progress(table, hand, seen).await
    }
}

#[async_trait]
impl Store for FaultyStore {
    fn is_shared(&self) -> bool {
        self.store.is_shared()
    }

    async fn commit(&self, epoch: Epoch, commit: Commit) -> Result<(), StoreError> {
        self.end_commits.fetch_add(u64::from(matches!(commit, Commit::End(_))), Ordering::Relaxed);
        self.table_commits.fetch_add(u64::from(matches!(commit, Commit::Table(_))), Ordering::Relaxed);
        let decrement = |until: u64| until.checked_sub(1);
        if self.countdown.try_update(Ordering::Relaxed, Ordering::Relaxed, decrement) != Ok(1) {
            return self.store.commit(epoch, commit).await;
        }
        if self.fault == Fault::Block {
            self.triggered.notify_one();
            self.released.notified().await;
        }
        if self.fault != Fault::HangBefore {
            self.store.commit(epoch, commit).await?;
        }
        match self.fault {
            Fault::Block => Ok(()),
            Fault::ResponseLost => Err(StoreError::OutcomeUnknown),
            Fault::UnreadableAfter => {
                self.unreadable.store(true, Ordering::Relaxed);
                Ok(())
            }
            Fault::HangBefore | Fault::HangAfter => {
                self.triggered.notify_one();
                std::future::pending().await
            }
        }
    }

    fn now(&self) -> Option<Micros> {
        let ahead = self.clock_offset.load(Ordering::Relaxed);
        // The SQLite store has no clock, so use the system's clock if the test has set an offset.
        let now = self.store.now().or_else(|| (ahead != 0).then(|| Micros(World::system().now())));
        now.map(|now| Micros(now.0 + ahead))
    }

    async fn table(&self, table: TableId) -> Result<Option<StoredTable>, StoreError> {
        self.check_readable()?;
        if self.corrupt_table.get() == Some(&table) {
            return Err(StoreError::Corrupt("a test".to_owned()));
        }
        self.store.table(table).await
    }

    async fn position(&self, table: TableId, latest: Option<HandId>) -> Result<Option<Position>, StoreError> {
        self.position_reads.fetch_add(1, Ordering::Relaxed);
        self.check_readable()?;
        self.store.position(table, latest).await
    }

    async fn hand(&self, hand: HandId) -> Result<StoredHand, StoreError> {
        self.hand_reads.fetch_add(1, Ordering::Relaxed);
        self.check_readable()?;
        self.store.hand(hand).await
    }

    async fn hand_id(&self, table: TableId, number: u64) -> Result<Option<HandId>, StoreError> {
        self.check_readable()?;
        self.store.hand_id(table, number).await
    }

    async fn wallet(&self, player: &WalletKey) -> Result<(Epoch, StoredWallet), StoreError> {
        self.check_readable()?;
        self.store.wallet(player).await
    }

    async fn table_request(&self, table: TableId, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError> {
        self.check_readable()?;
        self.store.table_request(table, key).await
    }

    async fn wallet_request(&self, player: &WalletKey, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError> {
        self.check_readable()?;
        self.store.wallet_request(player, key).await
    }

    async fn transfers(
        &self,
        query: &TransferQuery,
        after: Option<Seq>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        self.check_readable()?;
        self.store.transfers(query, after, limit).await
    }

    async fn lobby(
        &self,
        filter: &LobbyFilter,
        before: Option<(Micros, TableId)>,
        limit: u32,
    ) -> Result<Vec<Row<(Micros, TableId), ListedTable>>, StoreError> {
        self.check_readable()?;
        let mut tables = self.store.lobby(filter, before, limit).await?;
        for table in tables.iter_mut().filter(|table| self.corrupt_table.get() == Some(&table.key.1)) {
            table.row = Err(StoreError::Corrupt("a test".to_owned()));
        }
        Ok(tables)
    }

    async fn tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<Row<TableId, StoredTable>>, StoreError> {
        self.check_readable()?;
        self.store.tables(after, limit).await
    }

    async fn open_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        self.store.open_hands(after, limit).await
    }

    async fn overdue_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        self.store.overdue_hands(after, limit).await
    }

    async fn idle_tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<TableId>, StoreError> {
        self.store.idle_tables(after, limit).await
    }

    async fn in_play(&self) -> Result<PlayTotals, StoreError> {
        self.store.in_play().await
    }

    async fn deck(&self, hand: HandId) -> Result<Option<SealedDeck>, StoreError> {
        self.check_readable()?;
        self.store.deck(hand).await
    }

    async fn oldest_dealer_schema(&self) -> Result<i64, StoreError> {
        self.store.oldest_dealer_schema().await
    }

    async fn confirm(&self, epoch: Epoch) -> Result<(), StoreError> {
        self.check_readable()?;
        if self.rejects_confirmations.load(Ordering::Relaxed) {
            return Err(StoreError::OutcomeUnknown);
        }
        self.store.confirm(epoch).await
    }

    fn announce(&self, table: TableId) {
        self.store.announce(table);
    }

    async fn announced(&self) -> Vec<TableId> {
        self.store.announced().await
    }

    fn gets_announcements(&self) -> bool {
        self.store.gets_announcements()
    }

    async fn moved(&self, seen: &[SeenTable]) -> Result<Vec<TableId>, StoreError> {
        self.check_readable()?;
        self.store.moved(seen).await
    }

    fn parts(&self) -> Parts<'_> {
        let mut parts = self.store.parts();
        // A fault must also reach the reads of many tables at once.
        (parts.bulk_audit, parts.hand_sweep) = (None, None);
        parts.catch_up = parts.catch_up.and(Some(self));
        parts
    }

    async fn maintain(&self) -> Result<(), StoreError> {
        self.store.maintain().await
    }

    async fn close(&self) {
        self.store.close().await;
    }
}

#[async_trait]
impl DeckKeys for FaultyStore {
    async fn decks(&self, after: Option<HandId>, limit: u32) -> Result<Vec<StoredDeck>, StoreError> {
        self.store.decks(after, limit).await
    }

    async fn reseal_decks(&self, decks: &[ResealedDeck]) -> Result<u64, StoreError> {
        self.store.reseal_decks(decks).await
    }

    async fn keys_in_use(&self) -> Result<Vec<(Vec<u8>, u64)>, StoreError> {
        self.store.keys_in_use().await
    }

    async fn old_keys(&self) -> Result<BTreeMap<Vec<u8>, bool>, StoreError> {
        self.store.old_keys().await
    }

    async fn retire_key(&self, key_id: &[u8]) -> Result<(), StoreError> {
        self.store.retire_key(key_id).await
    }
}

#[async_trait]
impl AuditReads for FaultyStore {
    async fn table_records(&self, table: TableId, after: Seq, limit: u32) -> Result<Vec<StoredRecord>, StoreError> {
        self.store.table_records(table, after, limit).await
    }

    async fn hands_of(&self, table: TableId, after: u64, limit: u32) -> Result<Vec<AuditedHand>, StoreError> {
        self.store.hands_of(table, after, limit).await
    }

    async fn wallets(&self, after: Option<&str>, limit: u32) -> Result<Vec<Row<String, StoredWallet>>, StoreError> {
        self.store.wallets(after, limit).await
    }

    async fn strays(&self, limit: u32) -> Result<Vec<Orphan>, StoreError> {
        self.store.strays(limit).await
    }
}

#[async_trait]
impl HandLists for FaultyStore {
    async fn hands(&self, query: &HandQuery, after: Option<HandId>, limit: u32) -> Result<Vec<HandId>, StoreError> {
        self.store.hands(query, after, limit).await
    }

    async fn last_end(&self) -> Result<u64, StoreError> {
        self.store.last_end().await
    }

    async fn ends(&self, query: &HandQuery, after: u64, until: u64, limit: u32) -> Result<Vec<HandEnd>, StoreError> {
        self.store.ends(query, after, until, limit).await
    }

    async fn records_of(&self, hands: &[HandId]) -> Result<Vec<HandWithRecords>, StoreError> {
        self.hand_list_reads.fetch_add(1, Ordering::Relaxed);
        self.store.records_of(hands).await
    }
}
