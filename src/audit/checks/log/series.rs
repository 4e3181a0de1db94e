//! Groups the leaves by their stream, and fingerprints sets of leaves.

use crate::audit::context::{Inputs, Scope};
use crate::audit::data::{FindingLocation, LoggedEntry};
use crate::evidence::Subject;
use crate::ledger::{HandId, Seq, TableId, WalletKey};
use crate::sha256::sha256;

/// An order-independent hash of a set of leaves and their indexes.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct Fingerprint(u128);

impl Fingerprint {
    /// Adds a leaf. The salt prevents an attacker from searching for other leaves with the same fingerprint.
    pub fn add_leaf(&mut self, salt: [u8; 16], index: u64, leaf: &[u8]) {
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
pub enum LeafSeries {
    Hands(TableId),
    Table(TableId),
    Wallet(WalletKey),
}

impl LeafSeries {
    /// Returns the series that `subject` belongs to, and its number in that series.
    pub fn from_subject(subject: &Subject) -> (LeafSeries, u64) {
        match subject {
            Subject::Hand { table, number, .. } => (LeafSeries::Hands(*table), *number),
            Subject::Table { table, seq } => (LeafSeries::Table(*table), seq.0),
            Subject::Wallet { key, seq } => (LeafSeries::Wallet(key.clone()), seq.0),
        }
    }

    pub const fn table(&self) -> Option<TableId> {
        match self {
            LeafSeries::Hands(table) | LeafSeries::Table(table) => Some(*table),
            LeafSeries::Wallet(_) => None,
        }
    }

    pub fn is_in_scope(&self, scope: &Scope) -> bool {
        scope.only.is_none() || scope.only == self.table()
    }

    /// Returns the entry after which this audit starts.
    pub fn last_checked_entry(&self, inputs: &Inputs<'_>) -> LoggedEntry {
        let entry = inputs.starting_baselines().and_then(|start| match self {
            LeafSeries::Hands(table) => start.tables.get(table).map(|baseline| baseline.logged_hand),
            LeafSeries::Table(table) => start.tables.get(table).map(|baseline| baseline.logged_record),
            LeafSeries::Wallet(player) => start.wallets.get(player).map(|baseline| baseline.logged),
        });
        entry.unwrap_or_default()
    }

    /// Returns the lookup key of the leaf with the given number.
    pub fn leaf_key(&self, number: u64) -> Vec<u8> {
        let subject = match self {
            LeafSeries::Hands(table) => Subject::Hand { table: *table, number, hand: HandId::default() },
            LeafSeries::Table(table) => Subject::Table { table: *table, seq: Seq(number) },
            LeafSeries::Wallet(key) => Subject::Wallet { key: key.clone(), seq: Seq(number) },
        };
        subject.key()
    }
}

pub fn finding_location(subject: &Subject) -> FindingLocation {
    match subject {
        Subject::Hand { table, number, hand } => FindingLocation::hand(*table, *number, *hand),
        Subject::Table { table, seq } => FindingLocation::table(*table).record(*seq),
        Subject::Wallet { key, seq } => FindingLocation::wallet(key.clone()).record(*seq),
    }
}
