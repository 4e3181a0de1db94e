//! What an audit reads beside what everybody reads. Others may write at the same time.

use async_trait::async_trait;

use super::{RequestKey, StoreError};
use crate::engine::PlayerId;
use crate::ledger::{HandId, PlayerResult, TableId, Transfer};
use crate::record::{Micros, Sealed, Seq, Tip};

/// A record, and what is stored beside its bytes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredRecord {
    /// The record.
    pub record: Sealed,
    /// When it was stored, by the clock of the database.
    pub stored_at: Micros,
    /// The request. `None` for records of hands, where it stands in the bytes only.
    pub request: Option<RequestKey>,
}

/// A transfer: a record of a wallet, and the copy beside it by which the database moves the chips.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredTransfer {
    /// The record of the wallet.
    pub stored: StoredRecord,
    /// The copy.
    pub transfer: Transfer,
}

/// A wallet.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredWallet {
    /// The player.
    pub player: PlayerId,
    /// The last record.
    pub tip: Tip,
    /// What it holds, in minor units.
    pub balance: i64,
}

/// A hand with all that is stored of it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AuditedHand {
    /// The hand.
    pub id: HandId,
    /// Its number at the table.
    pub number: u64,
    /// Its records.
    pub records: Vec<StoredRecord>,
    /// The results of its players, in seat order. Empty while it is open.
    pub results: Vec<PlayerResult>,
}

/// One row of a page. If it cannot be read, the other rows of the page can.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Row<K, T> {
    /// Its key. The next page begins after the last one.
    pub key: K,
    /// The row. `Corrupt` if what is stored cannot be true.
    pub row: Result<T, StoreError>,
}

/// Something stored that belongs to nothing.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Stray {
    /// What it is, as in `records of hand 0198...`.
    pub what: String,
    /// What it should belong to, as in `hand`.
    pub missing: &'static str,
}

/// All chips of one currency, in minor units. `deposited` must be the sum of the others.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Total {
    /// Deposits less withdrawals.
    pub deposited: i128,
    /// In wallets.
    pub in_wallets: i128,
    /// At tables.
    pub at_tables: i128,
}

/// What an audit reads.
#[async_trait]
pub trait AuditReads: Send + Sync + 'static {
    /// The records of a table, in order.
    async fn table_records(&self, table: TableId, after: Seq, limit: u32) -> Result<Vec<StoredRecord>, StoreError>;

    /// The hands of a table with a number above `after`, in the order of their numbers. The records are read before the
    /// results, or at the same moment.
    async fn hands_of(&self, table: TableId, after: u64, limit: u32) -> Result<Vec<AuditedHand>, StoreError>;

    /// The wallets in the order of their keys.
    async fn wallets(&self, after: Option<&str>, limit: u32) -> Result<Vec<Row<String, StoredWallet>>, StoreError>;

    /// What belongs to no hand, table or wallet, at most `limit` of each kind.
    async fn strays(&self, limit: u32) -> Result<Vec<Stray>, StoreError>;

    /// All chips of the default currency, at one moment.
    async fn total(&self) -> Result<Total, StoreError>;
}
