//! Simulates and checks the signed log. Dealers race to advance it, are killed while doing so, and see their database
//! fail over. No leaf may be skipped or duplicated, and no signature may cover a lost leaf (promise 5).

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::LazyLock;

use async_trait::async_trait;
use razz_dealer::internal::evidence::{Checkpoint, Frontier, Leaf, Signer, Subject, Subtree};
use razz_dealer::internal::store::{HeadUpdate, LinkedRecord, LogStore, StoreError, StoredLeaf, StoredLog};

use crate::memory::Data;
use crate::scheduler::SimulatedStore;

pub static KEY: LazyLock<Signer> = LazyLock::new(|| Signer::new("simulation/1", &[7; 32]).expect("a key"));

#[async_trait]
impl LogStore for SimulatedStore {
    async fn read_log_state(&self) -> Result<StoredLog, StoreError> {
        self.read(async {
            let Data { epoch, log, .. } = &*self.store.data();
            let head = log.hashed.head;
            let checkpoint = log.hashed.checkpoint.clone();
            let leaves = log.leaves.len() as u64;
            let has_queued = !log.queue.is_empty();
            Ok(StoredLog { epoch: *epoch, head, checkpoint, leaves, has_queued })
        })
        .await
    }

    async fn append_queued_leaves(&self, limit: u32) -> Result<u64, StoreError> {
        self.write(async { Ok(self.store.data().log.append(limit)) }).await
    }

    async fn update_head(&self, from: &StoredLog, to: &HeadUpdate) -> Result<bool, StoreError> {
        self.write(async {
            let Data { epoch, log, .. } = &mut *self.store.data();
            let now = (*epoch, log.hashed.head, &log.hashed.checkpoint);
            let is_first = now == (from.epoch, from.head, &from.checkpoint);
            if is_first {
                log.advance(to);
            }
            Ok(is_first)
        })
        .await
    }

    async fn leaves(&self, indexes: Range<u64>) -> Result<Vec<StoredLeaf>, StoreError> {
        self.read(async {
            let leaves = &self.store.data().log.leaves;
            let leaf = |index| Some(StoredLeaf { index, bytes: leaves.get(usize::try_from(index).ok()?)?.clone() });
            Ok(indexes.map_while(leaf).collect())
        })
        .await
    }

    async fn subtrees(&self, level: u32, indexes: Range<u64>) -> Result<Vec<Subtree>, StoreError> {
        self.read(async {
            let subtrees = &self.store.data().log.hashed.subtrees;
            let subtree = |index| Some(Subtree { level, index, hash: *subtrees.get(&(level, index))? });
            Ok(indexes.map_while(subtree).collect())
        })
        .await
    }

    async fn reset_tree(&self) -> Result<(), StoreError> {
        unreachable!("a turn repairs nothing")
    }

    async fn find_leaves(&self, _: &Subject) -> Result<Vec<StoredLeaf>, StoreError> {
        unreachable!("a turn looks up no leaf")
    }

    async fn load_subject_records(&self, _: &[Subject]) -> Result<Vec<Option<LinkedRecord>>, StoreError> {
        unreachable!("a turn reads no record")
    }
}

/// Returns the leaves that the log must contain for the stored records, sorted by stream.
fn expected_leaves(data: &Data) -> Vec<Vec<u8>> {
    let hands = data.ended.iter().map(|&hand| {
        let row = &data.hands[&hand];
        (Subject::Hand { table: row.table, number: row.number, hand }, row.records.last().expect("a record"))
    });
    let tables = data.tables.iter().flat_map(|(&table, row)| {
        row.records.iter().map(move |stored| (Subject::Table { table, seq: stored.record.seq }, stored))
    });
    let wallets = data.wallets.iter().flat_map(|(player, row)| {
        let records = row.records.iter().map(|transfer| &transfer.stored);
        records.map(|stored| (Subject::Wallet { key: player.clone(), seq: stored.record.seq }, stored))
    });
    let all = hands.chain(tables).chain(wallets);
    let mut leaves: Vec<_> = all.map(|(subject, stored)| Leaf { subject, hash: stored.record.hash }.encode()).collect();
    leaves.sort_unstable();
    leaves
}

/// Checks the leaves and checkpoints of a log that has caught up with all records.
pub fn check_log(data: &Data) {
    let mut by_stream = data.log.leaves.clone();
    by_stream.sort_by_key(|leaf| leaf[..2 + usize::from(leaf[1])].to_vec());
    assert!(by_stream == expected_leaves(data), "each record has one leaf, in the order of its stream");

    let mut tree = Frontier::default();
    let mut roots = BTreeMap::from([(0, tree.head().root)]);
    for leaf in &data.log.leaves {
        tree.push(leaf);
        roots.insert(tree.size(), tree.head().root);
    }

    let checkpoints: Vec<Checkpoint> = data.log.signed.iter().map(|note| note.parse().expect("a checkpoint")).collect();
    for head in checkpoints.iter().map(Checkpoint::head) {
        assert_eq!(roots.get(&head.size), Some(&head.root), "a signature covers {} leaves that are lost", head.size);
    }
    let last = checkpoints.last().expect("a checkpoint");
    assert_eq!((last.head(), last.verify([KEY.verifier()])), (tree.head(), Ok(KEY.verifier())), "all is signed");
}
