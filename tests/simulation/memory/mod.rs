//! An in-memory store for the simulation. It enforces the same rules as the databases, and panics if a dealer writes
//! something that they would reject as corrupt. Nothing is persisted.

mod absent;
mod audited_log;
mod clocks;
mod data;
mod lease;
mod lists;
mod log;
mod reads;
mod staff;

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use async_trait::async_trait;
pub use audited_log::AuditedLog;
pub use data::Data;
use data::{HandRow, TableRow};
use razz_dealer::audit::AuditResult;
use razz_dealer::internal::ledger::{HandId, TableId, WalletKey};
use razz_dealer::internal::record::{ChainedRecord, Micros, Seq, Tip};
use razz_dealer::internal::store::{
    CatchUp, Commit, Epoch, Heartbeat, Link, ListedTable, LobbyFilter, OpenHand, Parts, PlayTotals, Position, Progress,
    RequestKey, Row, SealedDeck, Store, StoreError, StoredHand, StoredTable, StoredTransfer, StoredWallet,
    TransferQuery,
};

/// An in-memory implementation of `Store`.
#[derive(Default)]
pub struct MemoryStore {
    data: Mutex<Data>,
    link: Link,
}

impl MemoryStore {
    /// Locks and returns the stored data.
    pub fn data(&self) -> MutexGuard<'_, Data> {
        self.data.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Audits the store, with a log that has the leaves of all records.
    pub async fn reconcile(&self, only: Option<TableId>) -> AuditResult {
        {
            let Data { log, audited_log, .. } = &mut *self.data();
            *audited_log = AuditedLog::new([&log.leaves[..], &log.queue].concat(), log.leaves.len());
        }
        support::audits::reconcile(self, only).await
    }
}

#[async_trait]
impl Heartbeat for MemoryStore {
    fn link(&self) -> &Link {
        &self.link
    }

    async fn wait_for_beat(&self) -> Result<(), StoreError> {
        let mut data = self.data();
        data.clock += std::mem::take(&mut data.next_probe_ms) * 1_000;
        data.check_writable()
    }
}

fn stored_table(data: &Data, id: TableId, table: &TableRow) -> StoredTable {
    let last = table.records.last().expect("a table has a record");
    let previous = table.records.iter().rev().nth(1).map_or(Tip::default(), |before| before.record.tip());
    StoredTable {
        id,
        epoch: data.epoch,
        previous,
        record: last.record.clone(),
        players: table.players.clone(),
        chips: table.chips,
        bank: table.bank,
        hands: table.hands,
        latest: table.latest,
        last_hand: table.last_hand,
    }
}

fn idle_time(data: &Data, hand: &HandRow) -> Duration {
    let stored_at = hand.records.last().map_or(data.clock, |last| last.stored_at.0);
    u64::try_from(data.clock - stored_at).map_or(Duration::MAX, Duration::from_micros)
}

fn open_hand((id, table): (&TableId, &TableRow), data: &Data) -> Option<OpenHand> {
    let latest = table.latest.filter(|latest| latest.is_open)?;
    let hand = data.hands.get(&latest.id)?;
    let seq = hand.records.last()?.record.seq;
    Some(OpenHand { table: *id, hand: latest.id, number: hand.number, seq, idle: idle_time(data, hand) })
}

/// Collects the first `limit` rows.
fn page<T>(rows: impl Iterator<Item = T>, limit: u32) -> Vec<T> {
    rows.take(limit as usize).collect()
}

#[async_trait]
impl CatchUp for MemoryStore {
    async fn read_progress(&self, table: TableId, hand: HandId, seen: Seq) -> Result<Option<Progress>, StoreError> {
        let Some(position) = self.position(table, Some(hand)).await? else { return Ok(None) };
        let mut data = self.data();
        let added = data.hands.get(&hand).map_or_else(StoredHand::default, |hand| {
            let records = hand.records.iter().map(|stored| &stored.record).filter(|record| record.seq > seen);
            StoredHand { records: records.cloned().collect(), idle: idle_time(&data, hand) }
        });
        data.records_read += added.records.len() as u64;
        Ok(Some(Progress { position, added }))
    }
}

#[async_trait]
impl Store for MemoryStore {
    fn is_shared(&self) -> bool {
        true
    }

    fn parts(&self) -> Parts<'_> {
        Parts { catch_up: Some(self), heartbeat: Some(self), ..Parts::required(self) }
    }

    fn now(&self) -> Option<Micros> {
        Some(Micros(self.data().clock))
    }

    async fn table(&self, table: TableId) -> Result<Option<StoredTable>, StoreError> {
        let mut data = self.data();
        data.records_read += 1;
        Ok(data.tables.get(&table).map(|row| stored_table(&data, table, row)))
    }

    async fn position(&self, table: TableId, latest: Option<HandId>) -> Result<Option<Position>, StoreError> {
        let mut data = self.data();
        data.check_reachable()?;
        data.position_reads += 1;
        data.clock += data.position_millis.get(&table).map_or(0, |millis| millis * 1_000);
        let Some(row) = data.tables.get(&table) else { return Ok(None) };

        let records = latest.and_then(|hand| data.hands.get(&hand)).map(|hand| &hand.records);
        Ok(Some(Position {
            epoch: data.epoch,
            table: row.records.last().map_or(Tip::default(), |last| last.record.tip()),
            latest: row.latest,
            hand: records.and_then(|records| records.last()).map_or(Tip::default(), |last| last.record.tip()),
        }))
    }

    async fn hand(&self, hand: HandId) -> Result<StoredHand, StoreError> {
        let mut data = self.data();
        let Some(hand) = data.hands.get(&hand) else { return Ok(StoredHand::default()) };
        let records: Vec<ChainedRecord> = hand.records.iter().map(|stored| stored.record.clone()).collect();
        let idle = idle_time(&data, hand);
        data.records_read += records.len() as u64;
        Ok(StoredHand { records, idle })
    }

    async fn hand_id(&self, table: TableId, number: u64) -> Result<Option<HandId>, StoreError> {
        Ok(self.data().numbers.get(&(table, number)).copied())
    }

    async fn wallet(&self, player: &WalletKey) -> Result<(Epoch, StoredWallet), StoreError> {
        let data = self.data();
        let (tip, balance) =
            data.wallets.get(player).map_or((Tip::default(), 0), |wallet| (wallet.tip, wallet.balance));
        Ok((data.epoch, StoredWallet { key: player.clone(), tip, balance }))
    }

    async fn table_request(&self, table: TableId, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError> {
        let data = self.data();
        let same = |stored: &&razz_dealer::internal::store::StoredRecord| stored.request.as_ref() == Some(key);
        let records = data.tables.get(&table).map(|table| &table.records);
        Ok(records.and_then(|records| records.iter().find(same)).map(|stored| stored.record.clone()))
    }

    async fn wallet_request(&self, player: &WalletKey, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError> {
        Ok(self.data().wallets.get(player).and_then(|wallet| wallet.requests.get(key)).cloned())
    }

    async fn transfers(
        &self,
        query: &TransferQuery,
        after: Option<Seq>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        Ok(lists::transfers(&self.data(), query, after, limit))
    }

    async fn lobby(
        &self,
        filter: &LobbyFilter,
        before: Option<(Micros, TableId)>,
        limit: u32,
    ) -> Result<Vec<Row<(Micros, TableId), ListedTable>>, StoreError> {
        Ok(lists::lobby(&self.data(), filter, before, limit))
    }

    async fn tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<Row<TableId, StoredTable>>, StoreError> {
        let data = self.data();
        let rows = data.tables.iter().filter(|(id, _)| Some(**id) > after);
        Ok(page(rows.map(|(id, row)| Row { key: *id, row: Ok(stored_table(&data, *id, row)) }), limit))
    }

    async fn open_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        let data = self.data();
        let rows = data.tables.iter().filter(|(id, _)| Some(**id) > after);
        Ok(page(rows.filter_map(|row| open_hand(row, &data)), limit))
    }

    async fn overdue_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        let data = self.data();
        data.check_reachable()?;
        let rows = data.tables.iter().filter(|(id, _)| Some(**id) > after);
        let is_overdue = |open: &OpenHand| {
            let limit = data.hands.get(&open.hand).map_or(0, |hand| hand.wake_after_ms);
            limit > 0 && open.idle > Duration::from_millis(limit.into())
        };
        Ok(page(rows.filter_map(|row| open_hand(row, &data)).filter(is_overdue), limit))
    }

    async fn idle_tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<TableId>, StoreError> {
        let data = self.data();
        data.check_reachable()?;

        let is_idle = |table: &TableRow| {
            let is_between = !table.latest.is_some_and(|latest| latest.is_open);
            let has_run_out =
                table.players.iter().any(|(seat, player)| player.is_some() && table.chips.seats[seat].is_zero());
            let is_seat_due = table.leaving || !table.is_closed && table.frees_seats && is_between && has_run_out;
            let stacks = table.chips.seats.iter().filter(|(_, chips)| !chips.is_zero()).count();
            let hand = table.latest.and_then(|latest| data.hands.get(&latest.id));
            let records = table.records.last().into_iter().chain(hand.and_then(|hand| hand.records.last()));
            let last = records.map(|stored| stored.stored_at.0).max().unwrap_or(0);
            let pause = 2_000_000 + if is_seat_due { 0 } else { i64::from(table.deal_after_ms.unwrap_or(0)) * 1000 };
            (is_seat_due || !table.is_closed && is_between && table.deal_after_ms.is_some() && stacks >= 2)
                && !(0..=pause).contains(&(data.clock - last))
        };

        let rows = data.tables.iter().filter(|(id, table)| Some(**id) > after && is_idle(table));
        Ok(page(rows.map(|(id, _)| *id), limit))
    }

    async fn in_play(&self) -> Result<PlayTotals, StoreError> {
        let data = self.data();
        let open = data.tables.values().filter(|table| table.latest.is_some_and(|latest| latest.is_open));
        let chips =
            |table: &TableRow| table.chips.seats.iter().map(|(_, chips)| chips.units().unsigned_abs()).sum::<u64>();
        let seats = data.tables.values().filter(|table| !table.is_closed).flat_map(|table| table.players.iter());
        let seats = seats.filter(|(_, player)| player.is_some()).count() as u64;
        Ok(open.fold(PlayTotals::default(), |sum, table| PlayTotals {
            hands: sum.hands + 1,
            chips: sum.chips + if table.currency.is_default() { chips(table) } else { 0 },
            seats,
        }))
    }

    async fn deck(&self, hand: HandId) -> Result<Option<SealedDeck>, StoreError> {
        Ok(self.data().hands.get(&hand).map(|hand| hand.deck.clone()))
    }

    async fn commit(&self, epoch: Epoch, commit: Commit) -> Result<(), StoreError> {
        let delayed = self.data().delay_next_commit.take();
        if let Some(released) = delayed {
            released.notified().await;
        }
        let held = self.data().fail_next_commit.take();
        if let Some(released) = held {
            released.notified().await;
            return Err(StoreError::Busy);
        }

        let mut data = self.data();
        data.attempted_commits += 1;
        data.commit(epoch, &commit)?;
        if let Some(unconfirmed) = &mut data.unconfirmed {
            *unconfirmed += 1;
            return Err(StoreError::OutcomeUnknown);
        }
        Ok(())
    }

    async fn oldest_dealer_schema(&self) -> Result<i64, StoreError> {
        Ok(i64::MAX)
    }

    async fn close(&self) {}
}
