//! Decides which store call runs next and whether it fails. The seed determines every decision.

#![deny(clippy::missing_trait_methods, reason = "a default method would hide that of the wrapped store")]

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use async_trait::async_trait;
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{HandId, Seq, TableId, WalletKey};
use razz_dealer::internal::record::{ChainedRecord, Micros};
use razz_dealer::internal::store::{
    AuditReads, AuditedHand, Commit, DeckKeys, Epoch, HandEnd, HandLists, HandQuery, HandWithRecords, Heartbeat, Link,
    ListedTable, LobbyFilter, OpenHand, Orphan, Parts, PlayTotals, Position, RequestKey, ResealedDeck, Row, SealedDeck,
    SeenTable, Store, StoreError, StoredDeck, StoredHand, StoredRecord, StoredTable, StoredTransfer, StoredWallet,
    TransferQuery,
};
use tokio::sync::oneshot;

use crate::catch_up::CatchUpChecker;
use crate::memory::MemoryStore;

/// The outcome that the scheduler assigns to a store call.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum CallOutcome {
    /// The call succeeds.
    Success,
    /// The database is unreachable, so the call has no effect.
    Refused,
    /// A write loses its connection after the commit, or a read gets a delayed response.
    ResponseLost,
    /// The connection is lost before the commit.
    RequestLost,
}

/// Holds pending store calls, and releases them one at a time in a seeded random order.
pub struct Scheduler(Mutex<SchedulerState>);

struct SchedulerState {
    dice: Dice,
    waiting: Vec<oneshot::Sender<CallOutcome>>,
}

impl Scheduler {
    pub fn new(seed: u64) -> Scheduler {
        Scheduler(Mutex::new(SchedulerState { dice: Dice::new(seed, 1), waiting: Vec::new() }))
    }

    fn state(&self) -> MutexGuard<'_, SchedulerState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits until the scheduler releases this call, and returns the call's outcome.
    async fn wait_for_turn(&self) -> CallOutcome {
        let (sender, outcome) = oneshot::channel();
        self.state().waiting.push(sender);
        outcome.await.unwrap_or(CallOutcome::RequestLost)
    }

    /// Releases one waiting call at random. Returns `false` if no call was waiting.
    pub fn step(&self) -> bool {
        let mut state = self.state();
        if state.waiting.is_empty() {
            return false;
        }

        let count = state.waiting.len() as u64;
        let index = usize::try_from(state.dice.below(count)).expect("an index");
        let outcome = match state.dice.below(400) {
            0 => CallOutcome::Refused,
            1..=3 => CallOutcome::ResponseLost,
            4 => CallOutcome::RequestLost,
            _ => CallOutcome::Success,
        };

        // Ignore a send error, because the caller may have stopped waiting.
        let _ = state.waiting.swap_remove(index).send(outcome);
        true
    }
}

/// One dealer's connection to the store. The scheduler orders its calls and injects faults into them.
pub struct SimulatedStore {
    pub store: Arc<MemoryStore>,
    pub scheduler: Arc<Scheduler>,
    pub checker: Arc<CatchUpChecker>,
    pub link: Link,
}

impl SimulatedStore {
    /// Runs a read when the scheduler releases it. The response may be delayed, and thus be stale when it arrives.
    pub async fn read<T>(&self, read: impl Future<Output = Result<T, StoreError>>) -> Result<T, StoreError> {
        let read = async {
            let response = read.await;
            let (epoch, is_synchronous) = (self.store.data().epoch, true);
            self.link.confirmations.observe_primary(epoch, is_synchronous);
            self.link.confirmations.record_read(epoch);
            response
        };

        match self.scheduler.wait_for_turn().await {
            CallOutcome::Success => read.await,
            CallOutcome::ResponseLost => {
                let response = read.await;
                self.scheduler.wait_for_turn().await;
                response
            }
            CallOutcome::Refused | CallOutcome::RequestLost => {
                Err(StoreError::Unreachable("the simulation".to_owned()))
            }
        }
    }

    /// Runs a write when the scheduler releases it.
    pub async fn write<T>(&self, write: impl Future<Output = Result<T, StoreError>>) -> Result<T, StoreError> {
        match self.scheduler.wait_for_turn().await {
            CallOutcome::Success => write.await,
            CallOutcome::Refused => Err(StoreError::Unreachable("the simulation".to_owned())),
            CallOutcome::ResponseLost => write.await.and(Err(StoreError::OutcomeUnknown)),
            CallOutcome::RequestLost => Err(StoreError::OutcomeUnknown),
        }
    }
}

#[async_trait]
impl Store for SimulatedStore {
    fn is_shared(&self) -> bool {
        true
    }

    fn now(&self) -> Option<Micros> {
        self.store.now()
    }

    async fn table(&self, table: TableId) -> Result<Option<StoredTable>, StoreError> {
        self.read(self.store.table(table)).await
    }

    async fn position(&self, table: TableId, latest: Option<HandId>) -> Result<Option<Position>, StoreError> {
        self.read(self.store.position(table, latest)).await
    }

    async fn hand(&self, hand: HandId) -> Result<StoredHand, StoreError> {
        self.read(self.store.hand(hand)).await
    }

    async fn hand_id(&self, table: TableId, number: u64) -> Result<Option<HandId>, StoreError> {
        self.read(self.store.hand_id(table, number)).await
    }

    async fn wallet(&self, player: &WalletKey) -> Result<(Epoch, StoredWallet), StoreError> {
        self.read(self.store.wallet(player)).await
    }

    async fn table_request(&self, table: TableId, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError> {
        self.read(self.store.table_request(table, key)).await
    }

    async fn wallet_request(&self, player: &WalletKey, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError> {
        self.read(self.store.wallet_request(player, key)).await
    }

    async fn transfers(
        &self,
        query: &TransferQuery,
        after: Option<Seq>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        self.read(self.store.transfers(query, after, limit)).await
    }

    async fn lobby(
        &self,
        filter: &LobbyFilter,
        before: Option<(Micros, TableId)>,
        limit: u32,
    ) -> Result<Vec<Row<(Micros, TableId), ListedTable>>, StoreError> {
        self.read(self.store.lobby(filter, before, limit)).await
    }

    async fn tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<Row<TableId, StoredTable>>, StoreError> {
        self.read(self.store.tables(after, limit)).await
    }

    async fn open_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        self.read(self.store.open_hands(after, limit)).await
    }

    async fn overdue_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        self.read(self.store.overdue_hands(after, limit)).await
    }

    async fn idle_tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<TableId>, StoreError> {
        self.read(self.store.idle_tables(after, limit)).await
    }

    async fn in_play(&self) -> Result<PlayTotals, StoreError> {
        self.read(self.store.in_play()).await
    }

    async fn deck(&self, hand: HandId) -> Result<Option<SealedDeck>, StoreError> {
        self.read(self.store.deck(hand)).await
    }

    async fn commit(&self, epoch: Epoch, commit: Commit) -> Result<(), StoreError> {
        self.link.confirmations.confirm_by(epoch, self.write(self.store.commit(epoch, commit))).await
    }

    async fn confirm(&self, epoch: Epoch) -> Result<(), StoreError> {
        let commit = self.read(async {
            let mut data = self.store.data();
            if data.unconfirmed.is_some() {
                return Err(StoreError::OutcomeUnknown);
            }
            data.log.confirm();
            if data.epoch == epoch { Ok(()) } else { Err(StoreError::Conflict) }
        });
        self.link.confirmations.confirm_by(epoch, commit).await
    }

    async fn oldest_dealer_schema(&self) -> Result<i64, StoreError> {
        self.read(self.store.oldest_dealer_schema()).await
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
        self.read(self.store.moved(seen)).await
    }

    fn parts(&self) -> Parts<'_> {
        Parts {
            log: self,
            staff: self,
            clocks: self,
            lease: self,
            catch_up: Some(self),
            heartbeat: Some(self),
            ..self.store.parts()
        }
    }

    async fn maintain(&self) -> Result<(), StoreError> {
        self.write(self.store.maintain()).await
    }

    async fn close(&self) {}
}

#[async_trait]
impl Heartbeat for SimulatedStore {
    fn link(&self) -> &Link {
        &self.link
    }

    async fn wait_for_beat(&self) -> Result<(), StoreError> {
        self.store.wait_for_beat().await
    }
}

#[async_trait]
impl AuditReads for SimulatedStore {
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
impl DeckKeys for SimulatedStore {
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
impl HandLists for SimulatedStore {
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
        self.store.records_of(hands).await
    }
}
