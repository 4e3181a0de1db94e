//! The check of the signed log.
//!
//! The leaves are read twice. `tree` hashes them in the order of the log, and compares the result with the stored
//! hashes and the checkpoints. `trail` reads those of each stream by their keys, and compares them with its records.
//! Both keep a [`Fingerprint`]. If the two are equal, the leaves that were hashed are exactly those that were compared.
//! So nothing is kept for each hand, and an index that hides a leaf is noticed.

mod leftovers;
mod trail;
mod tree;

pub(super) use trail::Trail;

use super::Place;
use super::walk::Audit;
use crate::engine::PlayerId;
use crate::evidence::Subject;
use crate::ledger::{HandId, Seq, TableId};
use crate::sha256::sha256;
use crate::store::{LogAudit, LogStore, StoreError, StoredLog};

/// The log, as it was before the audit read any record. So each of its leaves has a record in the rows that follow.
#[derive(Clone, Copy)]
pub(super) struct Log<'a> {
    pub store: &'a dyn LogStore,
    pub reads: &'a dyn LogAudit,
    pub state: &'a StoredLog,
}

impl Audit<'_> {
    /// The state of the log. `None` if there is no log, or if its head is damaged: that is a finding.
    pub(super) async fn log_state(&mut self) -> Result<Option<StoredLog>, StoreError> {
        let Some(log) = self.store.log() else { return Ok(None) };
        match log.state().await {
            Err(StoreError::Corrupt(what)) => {
                self.add_log_finding(Place::default(), format!("{what}, so the log cannot be checked"));
                Ok(None)
            }
            state => state.map(Some),
        }
    }
}

/// Stands for a set of leaves with their indexes, in whatever order they are added.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct Fingerprint(u128);

impl Fingerprint {
    /// Without the salt, somebody could search for other leaves with the same sum.
    fn add(&mut self, salt: [u8; 16], index: u64, leaf: &[u8]) {
        let hash = sha256(&[&salt, &index.to_be_bytes(), leaf]);
        self.merge(Fingerprint(u128::from_be_bytes(std::array::from_fn(|at| hash[at]))));
    }

    pub const fn merge(&mut self, other: Fingerprint) {
        self.0 = self.0.wrapping_add(other.0);
    }
}

/// The leaves with the same letter and id. Their numbers count from 1.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Series {
    Hands(TableId),
    Table(TableId),
    Wallet(PlayerId),
}

impl Series {
    /// The series of a subject, and its number there.
    fn of(subject: &Subject) -> (Series, u64) {
        match subject {
            Subject::Hand { table, number, .. } => (Series::Hands(*table), *number),
            Subject::Table { table, seq } => (Series::Table(*table), seq.0),
            Subject::Wallet { player, seq } => (Series::Wallet(player.clone()), seq.0),
        }
    }

    const fn table(&self) -> Option<TableId> {
        match self {
            Series::Hands(table) | Series::Table(table) => Some(*table),
            Series::Wallet(_) => None,
        }
    }

    /// The key of the leaf with this number.
    fn key(&self, number: u64) -> Vec<u8> {
        let subject = match self {
            Series::Hands(table) => Subject::Hand { table: *table, number, hand: HandId::default() },
            Series::Table(table) => Subject::Table { table: *table, seq: Seq(number) },
            Series::Wallet(player) => Subject::Wallet { player: player.clone(), seq: Seq(number) },
        };
        subject.key()
    }
}

fn place_of(subject: &Subject) -> Place {
    match subject {
        Subject::Hand { table, number, hand } => Place::hand(*table, *number, *hand),
        Subject::Table { table, seq } => Place::table(*table).record(*seq),
        Subject::Wallet { player, seq } => Place::wallet(player.clone()).record(*seq),
    }
}
