//! A read-only signed log for audits. It has no derived columns and no queue.

use std::collections::BTreeMap;
use std::ops::Range;

use async_trait::async_trait;
use razz_dealer::internal::evidence::{Frontier, Head, Subject, Subtree};
use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::internal::store::{
    HandColumns, HeadUpdate, KnownLeaf, LinkedRecord, LogAudit, LogStore, SealedDeck, StoreError, StoredLeaf,
    StoredLog, TableColumns, Total,
};
use uuid::Uuid;

use super::{MemoryStore, page};

type StoreResult<T> = Result<T, StoreError>;

/// A complete log, which a test builds in one step.
#[derive(Default)]
pub struct AuditedLog {
    leaves: Vec<StoredLeaf>,
    head: Head,
    subtrees: Vec<Subtree>,
}

impl AuditedLog {
    pub fn new(leaves: Vec<Vec<u8>>, hashed: usize) -> AuditedLog {
        let mut tree = Frontier::default();
        let subtrees = leaves[..hashed].iter().flat_map(|leaf| tree.push(leaf)).collect();
        let leaves = (0..).zip(leaves).map(|(index, bytes)| StoredLeaf { index, bytes }).collect();
        AuditedLog { leaves, head: tree.head(), subtrees }
    }
}

#[async_trait]
impl LogStore for MemoryStore {
    async fn read_log_state(&self) -> StoreResult<StoredLog> {
        let data = self.data();
        let head = data.audited_log.head;
        let leaves = data.audited_log.leaves.len() as u64;
        Ok(StoredLog { epoch: data.epoch, head, checkpoint: None, leaves, has_queued: false })
    }

    async fn leaves(&self, indexes: Range<u64>) -> StoreResult<Vec<StoredLeaf>> {
        self.first_leaves_in_range(indexes, u32::MAX).await
    }

    async fn subtrees(&self, level: u32, indexes: Range<u64>) -> StoreResult<Vec<Subtree>> {
        let all = self.data().audited_log.subtrees.clone();
        Ok(all.into_iter().filter(|one| one.level == level && indexes.contains(&one.index)).collect())
    }

    async fn append_queued_leaves(&self, _: u32) -> StoreResult<u64> {
        panic!("an audit only reads")
    }

    async fn update_head(&self, _: &StoredLog, _: &HeadUpdate) -> StoreResult<bool> {
        panic!("an audit only reads")
    }

    async fn reset_tree(&self) -> StoreResult<()> {
        panic!("an audit only reads")
    }

    async fn find_leaves(&self, _: &Subject) -> StoreResult<Vec<StoredLeaf>> {
        panic!("an audit reads whole series")
    }

    async fn load_subject_records(&self, _: &[Subject]) -> StoreResult<Vec<Option<LinkedRecord>>> {
        panic!("an audit reads whole series")
    }
}

#[async_trait]
impl LogAudit for MemoryStore {
    async fn first_leaves_in_range(&self, indexes: Range<u64>, limit: u32) -> StoreResult<Vec<StoredLeaf>> {
        Ok(page(self.data().audited_log.leaves.iter().filter(|leaf| indexes.contains(&leaf.index)).cloned(), limit))
    }

    async fn leaves_by_key(&self, keys: Range<Vec<u8>>, _: bool, limit: u32) -> StoreResult<Vec<KnownLeaf>> {
        let data = self.data();
        let leaves = data.audited_log.leaves.iter().filter(|leaf| keys.contains(&leaf.bytes));
        Ok(page(leaves.map(|leaf| KnownLeaf { index: Some(leaf.index), bytes: leaf.bytes.clone() }), limit))
    }

    async fn decks_of(&self, hands: &[HandId]) -> StoreResult<Vec<(HandId, SealedDeck)>> {
        Ok(hands.iter().map(|id| (*id, self.data().hands[id].deck.clone())).collect())
    }

    async fn chip_totals_by_currency(&self) -> StoreResult<BTreeMap<String, Total>> {
        let data = self.data();
        Ok(data.deposited.keys().map(|currency| (currency.as_str().to_owned(), data.total(currency))).collect())
    }

    async fn queued_leaves(&self, _: i64, _: u32) -> StoreResult<Vec<(i64, Vec<u8>)>> {
        Ok(Vec::new())
    }

    async fn count_streams(&self) -> StoreResult<u64> {
        let data = self.data();
        Ok((data.tables.len() + data.hands.len() + data.wallets.len()) as u64)
    }

    async fn table_columns(&self, _: &[TableId]) -> StoreResult<Vec<(TableId, TableColumns)>> {
        Ok(Vec::new())
    }

    async fn hand_columns(&self, _: TableId, _: (i64, HandId), _: u32) -> StoreResult<Vec<HandColumns>> {
        Ok(Vec::new())
    }

    async fn hands_from_end_number(&self, _: i64, _: u32) -> StoreResult<Vec<(i64, Uuid)>> {
        Ok(Vec::new())
    }
}
