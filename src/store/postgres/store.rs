//! Implements the main store traits for Postgres. Each method runs its statements and decodes the rows.

use std::time::Duration;

use async_trait::async_trait;
use sqlx::types::Uuid;
use tokio::task::AbortHandle;

use super::migrate::{check_schema_version, oldest_dealer_query};
use super::read::scope::HandScope;
use super::read::{audit, hand_lists, lists, state};
use super::values::{decode_record, decode_tip, uuid};
use super::{PostgresStore, schema};
use crate::ledger::{HandId, Seq, TableId, WalletKey};
use crate::record::{ChainedRecord, Micros, Tip};
use crate::store::interface::audit::schema::{MissingKey, SchemaAudit, SchemaComparison};
use crate::store::interface::hand_lists::{MonthlyPartitions, group_by_hand};
use crate::store::interface::{
    AuditReads, AuditedHand, Commit, Epoch, HandEnd, HandLists, HandQuery, HandWithRecords, Heartbeat, Link,
    ListedTable, LobbyFilter, OpenHand, Orphan, Parts, PlayTotals, Position, RequestKey, Row, SealedDeck, SeenTable,
    Store, StoreError, StoredHand, StoredRecord, StoredTable, StoredTransfer, StoredWallet, TransferQuery,
};
use crate::store::shared::batch::validate_commit;
use crate::store::shared::hand_search;

/// How many months ahead partitions are created.
const MONTHS_AHEAD: i32 = 1;

#[async_trait]
impl Store for PostgresStore {
    fn is_shared(&self) -> bool {
        true
    }

    fn now(&self) -> Option<Micros> {
        self.clock.now()
    }

    async fn table(&self, table: TableId) -> Result<Option<StoredTable>, StoreError> {
        self.pool.read(|| state::table_query(table)).await?.pop().map(state::TableRow::decode).transpose()
    }

    async fn position(&self, table: TableId, latest: Option<HandId>) -> Result<Option<Position>, StoreError> {
        self.read_in_partition(latest, || state::position_query(table, latest))
            .await?
            .pop()
            .map(state::decode_position)
            .transpose()
    }

    async fn hand(&self, hand: HandId) -> Result<StoredHand, StoreError> {
        let rows = self.read_in_partition(Some(hand), || state::hand_query(hand)).await?;
        let idle = rows.last().map_or(Duration::ZERO, |(.., age)| state::decode_age(*age));
        let records = rows.into_iter().map(|(seq, hash, bytes, _)| decode_record((seq, hash, bytes)));
        Ok(StoredHand { records: records.collect::<Result<_, _>>()?, idle })
    }

    async fn hand_id(&self, table: TableId, number: u64) -> Result<Option<HandId>, StoreError> {
        Ok(self.pool.read(|| state::hand_id_query(table, number)).await?.pop().map(|(hand,)| HandId(hand.into_bytes())))
    }

    async fn wallet(&self, wallet: &WalletKey) -> Result<(Epoch, StoredWallet), StoreError> {
        let row = self.pool.read(|| state::wallet_query(wallet)).await?.pop();
        let (epoch, seq, hash, balance) = row.unwrap_or_default();
        let tip = seq.zip(hash).map_or(Ok(Tip::default()), |(seq, hash)| decode_tip(seq, hash))?;
        Ok((Epoch(epoch), StoredWallet { key: wallet.clone(), tip, balance: balance.unwrap_or(0) }))
    }

    async fn table_request(&self, table: TableId, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError> {
        self.pool
            .read(|| state::table_request_query(table, &key.actor, &key.id))
            .await?
            .pop()
            .map(decode_record)
            .transpose()
    }

    async fn wallet_request(&self, wallet: &WalletKey, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError> {
        self.pool
            .read(|| state::wallet_request_query(wallet, &key.actor, &key.id))
            .await?
            .pop()
            .map(decode_record)
            .transpose()
    }

    async fn transfers(
        &self,
        query: &TransferQuery,
        after: Option<Seq>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError> {
        let pool = if query.is_point_read(limit) { &self.pool } else { &self.shares.lists };
        let rows = pool.read(|| lists::transfers_query(query, after, limit)).await?;
        rows.into_iter().map(lists::TransferRow::decode).collect()
    }

    async fn lobby(
        &self,
        filter: &LobbyFilter,
        before: Option<(Micros, TableId)>,
        limit: u32,
    ) -> Result<Vec<Row<(Micros, TableId), ListedTable>>, StoreError> {
        let query = || lists::lobby_query(filter, before, limit);
        // With a player filter, look up the player's few tables by ID and sort them. Otherwise, read in index order.
        let rows = if filter.player.is_some() {
            self.pool.read(query).await?
        } else {
            self.pool.read_in_index_order(query).await?
        };
        Ok(rows.into_iter().map(lists::LobbyRow::into_keyed_row).collect())
    }

    async fn tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<Row<TableId, StoredTable>>, StoreError> {
        Ok(self
            .pool
            .read(|| state::tables_query(after, limit))
            .await?
            .into_iter()
            .map(state::TableRow::into_keyed_row)
            .collect())
    }

    async fn open_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        HandScope::recent(self.now())
            .read_until_complete(&self.pool, || state::open_hands_query(after, limit), |(_, hand, ..)| *hand)
            .await?
            .into_iter()
            .map(state::decode_open_hand)
            .collect()
    }

    async fn overdue_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError> {
        HandScope::recent(self.now())
            .read_until_complete(&self.pool, || state::overdue_hands_query(after, limit), |(_, hand, ..)| *hand)
            .await?
            .into_iter()
            .map(state::decode_open_hand)
            .collect()
    }

    async fn idle_tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<TableId>, StoreError> {
        let scope = HandScope::recent(self.now());
        let rows = self.pool.read(|| scope.bind_range(state::idle_tables_query(after, limit))).await?;
        Ok(rows.into_iter().map(|(id,)| TableId(id.into_bytes())).collect())
    }

    async fn in_play(&self) -> Result<PlayTotals, StoreError> {
        let (hands, chips, seats) = self.pool.read(state::in_play_query).await?.pop().unwrap_or_default();
        Ok(PlayTotals { hands: hands.unsigned_abs(), chips: chips.unsigned_abs(), seats: seats.unsigned_abs() })
    }

    async fn deck(&self, hand: HandId) -> Result<Option<SealedDeck>, StoreError> {
        let row = self.read_in_partition(Some(hand), || state::deck_query(hand)).await?.pop();
        Ok(row.map(|(key_id, sealed)| SealedDeck { key_id, sealed }))
    }

    async fn commit(&self, epoch: Epoch, commit: Commit) -> Result<(), StoreError> {
        validate_commit(&commit)?;
        self.link().confirmations.confirm_by(epoch, self.writers.commit(&self.pool, epoch, commit)).await
    }

    async fn confirm(&self, epoch: Epoch) -> Result<(), StoreError> {
        self.link().confirmations.confirm_by(epoch, self.pool.servers.confirm(epoch)).await
    }

    fn announce(&self, table: TableId) {
        self.notifier.announce(table);
    }

    async fn announced(&self) -> Vec<TableId> {
        self.notifier.wait_for_announced_tables().await
    }

    fn gets_announcements(&self) -> bool {
        self.notifier.is_working()
    }

    async fn moved(&self, seen: &[SeenTable]) -> Result<Vec<TableId>, StoreError> {
        self.notifier.announce_watchers();

        let mut scope = HandScope::recent(self.now());
        scope.include(seen.iter().filter_map(|table| table.hand).map(|hand| uuid(hand.0)));
        let moved = self.pool.read(|| scope.bind(state::changed_tables_query(seen))).await?;
        Ok(moved.into_iter().map(|(table,)| TableId(table.into_bytes())).collect())
    }

    async fn oldest_dealer_schema(&self) -> Result<i64, StoreError> {
        Ok(self.pool.read(oldest_dealer_query).await?.pop().map_or(1, |(oldest,)| oldest))
    }

    fn parts(&self) -> Parts<'_> {
        Parts {
            bulk_audit: Some(self),
            hand_sweep: Some(self),
            catch_up: Some(self),
            heartbeat: Some(self),
            months: Some(self),
            ..Parts::required(self)
        }
    }

    async fn maintain(&self) -> Result<(), StoreError> {
        self.sync_clock().await?;
        check_schema_version(&self.pool).await?;
        // The function returns `void`, so select a constant to have a row to decode.
        let sql = "SELECT 1::bigint FROM razz_make_months($1)";
        self.pool.write(sqlx::query_as::<_, (i64,)>(sql).bind(MONTHS_AHEAD)).await.map(|_| ())
    }

    async fn close(&self) {
        // The last commits may need the heartbeat.
        self.writers.close().await;
        self.tasks.iter().for_each(AbortHandle::abort);
        self.pool.close().await;
    }
}

#[async_trait]
impl Heartbeat for PostgresStore {
    fn link(&self) -> &Link {
        &self.pool.servers.link
    }

    async fn wait_for_beat(&self) -> Result<(), StoreError> {
        self.pool.servers.check_play().await
    }
}

#[async_trait]
impl MonthlyPartitions for PostgresStore {
    async fn check_partitions_exist(&self, ids: (HandId, HandId)) -> Result<(), StoreError> {
        hand_lists::check_partitions_exist(&self.pool, ids).await
    }
}

#[async_trait]
impl AuditReads for PostgresStore {
    async fn table_records(&self, table: TableId, after: Seq, limit: u32) -> Result<Vec<StoredRecord>, StoreError> {
        let rows = self.pool.read(|| audit::table_records_query(table, after, limit)).await?;
        rows.into_iter().map(audit::decode_table_record).collect()
    }

    async fn hands_of(&self, table: TableId, after: u64, limit: u32) -> Result<Vec<AuditedHand>, StoreError> {
        let hands = self.shares.lists.read(|| audit::table_hands_query(table, after, limit)).await?;
        let ids: Vec<Uuid> = hands.iter().map(|(hand, _)| *hand).collect();
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        audit::decode_audited_hands(&hands, self.shares.lists.read(|| audit::hand_contents_query(&ids)).await?)
    }

    async fn wallets(&self, after: Option<&str>, limit: u32) -> Result<Vec<Row<String, StoredWallet>>, StoreError> {
        let rows = self.shares.lists.read(|| audit::wallets_query(after, limit)).await?;
        Ok(rows.into_iter().map(audit::decode_wallet_row).collect())
    }

    async fn strays(&self, limit: u32) -> Result<Vec<Orphan>, StoreError> {
        audit::find_orphans(&self.shares.lists, Some(Uuid::nil()), limit).await
    }
}

#[async_trait]
impl HandLists for PostgresStore {
    async fn hands(&self, query: &HandQuery, after: Option<HandId>, limit: u32) -> Result<Vec<HandId>, StoreError> {
        hand_lists::search_hands(&self.shares.lists, self.now(), query, after, limit).await
    }

    async fn last_end(&self) -> Result<u64, StoreError> {
        hand_lists::last_end_number(&self.shares.lists).await
    }

    async fn ends(&self, query: &HandQuery, after: u64, until: u64, limit: u32) -> Result<Vec<HandEnd>, StoreError> {
        hand_lists::check_partitions_exist(&self.shares.lists, query.ids(None)).await?;
        hand_search::find_ended_hands(&self.shares.lists, query, [after, until], limit).await
    }

    async fn records_of(&self, hands: &[HandId]) -> Result<Vec<HandWithRecords>, StoreError> {
        let ids: Vec<Uuid> = hands.iter().map(|hand| uuid(hand.0)).collect();
        let rows = self.shares.lists.read(|| audit::hand_records_query(&ids)).await?;
        let mut records = Vec::with_capacity(rows.len());
        for (hand, seq, hash, bytes) in rows {
            records.push((HandId(hand.into_bytes()), decode_record((seq, hash, bytes))?));
        }
        Ok(group_by_hand(records.into_iter()))
    }
}

#[async_trait]
impl SchemaAudit for PostgresStore {
    async fn compare_schema(&self) -> Result<SchemaComparison, StoreError> {
        schema::compare_schema(&self.shares.lists).await
    }

    async fn find_false_declarations(&self) -> Result<Vec<String>, StoreError> {
        schema::declarations::find_false_declarations(&self.shares.lists).await
    }

    async fn missing_keys(&self) -> Result<Vec<MissingKey>, StoreError> {
        schema::read_missing_keys_if_allowed(&self.pool).await
    }
}
