//! The in-memory signed log. A failover discards all unconfirmed writes, and requeues their leaves in a different
//! order.

use std::collections::BTreeMap;

use razz_dealer::internal::evidence::{Head, Leaf, Subject, Subtree, TreeHash};
use razz_dealer::internal::record::Hash;
use razz_dealer::internal::store::HeadUpdate;

/// The rows that `advance` writes.
#[derive(Clone, Default)]
pub struct TreeRows {
    pub head: Head,
    pub checkpoint: Option<String>,
    pub subtrees: BTreeMap<(u32, u64), TreeHash>,
}

/// The in-memory equivalent of the signed log's SQL tables.
#[derive(Default)]
pub struct LogRows {
    pub queue: Vec<Vec<u8>>,
    pub leaves: Vec<Vec<u8>>,
    pub hashed: TreeRows,
    /// The number of leaves that the standby has confirmed.
    confirmed_leaves: usize,
    /// The head, checkpoint and subtrees that the standby has confirmed.
    confirmed: TreeRows,
    /// Every checkpoint that was ever stored, including those lost in a failover.
    pub signed: Vec<String>,
}

impl LogRows {
    /// Queues a leaf, as the triggers do in the real databases.
    pub fn enqueue(&mut self, subject: Subject, hash: Hash) {
        self.queue.push(Leaf { subject, hash }.encode());
    }

    pub fn append(&mut self, limit: u32) -> u64 {
        let count = self.queue.len().min(limit as usize);
        self.leaves.extend(self.queue.drain(..count));
        count as u64
    }

    pub fn advance(&mut self, to: &HeadUpdate) {
        assert!(to.head.size <= self.confirmed_leaves as u64, "a head covers leaves that a failover can lose");
        let TreeRows { head, checkpoint, subtrees } = &mut self.hashed;
        assert!(to.head.size > head.size || to.head == *head, "the log only grows");

        *head = to.head;
        if let Some(note) = &to.checkpoint {
            *checkpoint = Some(note.clone());
            self.signed.push(note.clone());
        }
        for &Subtree { level, index, hash } in &to.subtrees {
            assert_eq!(subtrees.insert((level, index), hash), None, "a subtree is stored once");
        }
    }

    pub fn confirm(&mut self) {
        self.confirmed_leaves = self.leaves.len();
        self.confirmed.clone_from(&self.hashed);
    }

    pub fn fail_over(&mut self) {
        self.hashed.clone_from(&self.confirmed);
        self.queue.splice(..0, self.leaves.drain(self.confirmed_leaves..));
        // Sorting reorders the leaves across streams, but keeps the order within each stream.
        self.queue.sort_unstable();
    }
}
