//! Checks the signed log.
//!
//! The leaves are read twice. The `tree` module hashes them in log order, and compares the result with the stored
//! hashes and the checkpoints. The `sequence` module looks up each stream's leaves by key, and compares them with the
//! stream's records. Each pass computes a [`Fingerprint`] of the leaves it read. If the fingerprints are equal, both
//! passes saw the same leaves. This needs no memory per hand, and detects a database index that hides a leaf.

mod orphans;
mod sequence;
mod tree;

pub(super) use sequence::LeafSequence;

use super::FindingLocation;
use super::context::Audit;
use crate::engine::PlayerId;
use crate::evidence::Subject;
use crate::ledger::{HandId, Seq, TableId};
use crate::sha256::sha256;
use crate::store::{LogAudit, LogStore, StoreError, StoredLog};

/// A snapshot of the log, taken before the audit reads any record. The rows of tables and wallets are read later, so
/// they must cover the record of every leaf in the snapshot.
#[derive(Clone, Copy)]
pub(super) struct LogSnapshot<'a> {
    pub store: &'a dyn LogStore,
    pub reads: &'a dyn LogAudit,
    pub state: &'a StoredLog,
}

impl Audit<'_> {
    /// Reads the state of the log. Returns `None` if there is no log, or if its head is corrupt, which is reported as a
    /// finding.
    pub(super) async fn read_log_state(&mut self) -> Result<Option<StoredLog>, StoreError> {
        let Some(log) = self.store.log() else { return Ok(None) };
        match log.read_log_state().await {
            Err(StoreError::Corrupt(what)) => {
                self.add_log_finding(FindingLocation::default(), format!("{what}, so the log cannot be checked"));
                Ok(None)
            }
            state => state.map(Some),
        }
    }
}

/// An order-independent hash of a set of leaves and their indexes.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(super) struct Fingerprint(u128);

impl Fingerprint {
    /// Adds a leaf. The salt prevents an attacker from searching for other leaves with the same fingerprint.
    fn add_leaf(&mut self, salt: [u8; 16], index: u64, leaf: &[u8]) {
        let hash = sha256(&[&salt, &index.to_be_bytes(), leaf]);
        self.merge(Fingerprint(u128::from_be_bytes(std::array::from_fn(|at| hash[at]))));
    }

    pub const fn merge(&mut self, other: Fingerprint) {
        self.0 = self.0.wrapping_add(other.0);
    }
}

/// A sequence of leaves, numbered from 1: those of a table's hands, of a table's records, or of a wallet's records. The
/// lookup keys of a series all begin with the same type letter and ID.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum LeafSeries {
    Hands(TableId),
    Table(TableId),
    Wallet(PlayerId),
}

impl LeafSeries {
    /// Returns the series that `subject` belongs to, and its number in that series.
    fn from_subject(subject: &Subject) -> (LeafSeries, u64) {
        match subject {
            Subject::Hand { table, number, .. } => (LeafSeries::Hands(*table), *number),
            Subject::Table { table, seq } => (LeafSeries::Table(*table), seq.0),
            Subject::Wallet { player, seq } => (LeafSeries::Wallet(player.clone()), seq.0),
        }
    }

    const fn table(&self) -> Option<TableId> {
        match self {
            LeafSeries::Hands(table) | LeafSeries::Table(table) => Some(*table),
            LeafSeries::Wallet(_) => None,
        }
    }

    /// Returns the lookup key of the leaf with the given number.
    fn leaf_key(&self, number: u64) -> Vec<u8> {
        let subject = match self {
            LeafSeries::Hands(table) => Subject::Hand { table: *table, number, hand: HandId::default() },
            LeafSeries::Table(table) => Subject::Table { table: *table, seq: Seq(number) },
            LeafSeries::Wallet(player) => Subject::Wallet { player: player.clone(), seq: Seq(number) },
        };
        subject.key()
    }
}

fn finding_location(subject: &Subject) -> FindingLocation {
    match subject {
        Subject::Hand { table, number, hand } => FindingLocation::hand(*table, *number, *hand),
        Subject::Table { table, seq } => FindingLocation::table(*table).record(*seq),
        Subject::Wallet { player, seq } => FindingLocation::wallet(player.clone()).record(*seq),
    }
}
