//! The reads with which an audit replays the records.

use async_trait::async_trait;

use crate::ledger::{HandId, PlayerResult, TableId, Transfer, WalletKey};
use crate::record::{ChainedRecord, Micros, Seq, Tip};
use crate::store::interface::commit::RequestKey;
use crate::store::interface::error::StoreError;

/// A record with the metadata that is stored next to it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredRecord {
    /// The record's sequence number, hash and bytes.
    pub record: ChainedRecord,
    /// When the record was stored, by the database's clock.
    pub stored_at: Micros,
    /// The key of the request that created the record. `None` for a hand record, whose key is stored only inside the
    /// encoded record.
    pub request: Option<RequestKey>,
}

/// A wallet record and its transfer. The transfer is also stored in separate columns, which the database uses to move
/// the chips.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredTransfer {
    /// The wallet record.
    pub stored: StoredRecord,
    /// The transfer, as copied into the row's columns.
    pub transfer: Transfer,
}

/// The stored state of a wallet.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredWallet {
    /// The wallet's key.
    pub key: WalletKey,
    /// The sequence number and hash of the wallet's last record.
    pub tip: Tip,
    /// The balance, in minor units.
    pub balance: i64,
}

/// A hand with its stored records and results.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AuditedHand {
    /// The ID of the hand.
    pub id: HandId,
    /// The hand's number at its table.
    pub number: u64,
    /// The hand's records.
    pub records: Vec<StoredRecord>,
    /// The players' results, in seat order. Empty while the hand is open.
    pub results: Vec<PlayerResult>,
}

/// One row of a page. Each row is decoded separately, so a damaged row does not fail the whole page.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Row<K, T> {
    /// The row's key. The next page begins after the last row's key.
    pub key: K,
    /// The decoded row, or `Corrupt` if the stored data is invalid.
    pub row: Result<T, StoreError>,
}

/// Orphaned data, whose hand, table or wallet does not exist.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Orphan {
    /// A description of the data, such as `records of hand 0198...`.
    pub what: String,
    /// The kind of the missing parent, such as `hand`.
    pub missing: &'static str,
}

/// The chip totals of one currency, in minor units. `deposited` must equal the sum of the other fields.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Total {
    /// Deposits minus withdrawals.
    pub deposited: i128,
    /// The chips in wallets.
    pub in_wallets: i128,
    /// The chips at tables.
    pub at_tables: i128,
}

/// The queries with which an audit reads the stored tables, hands, wallets and chip totals.
#[async_trait]
pub trait AuditReads: Send + Sync + 'static {
    /// Lists the records of a table, in order.
    async fn table_records(&self, table: TableId, after: Seq, limit: u32) -> Result<Vec<StoredRecord>, StoreError>;

    /// Lists a table's hands with a number above `after`, ordered by number. Implementations must read a hand's records
    /// before its results, or read both from one snapshot.
    async fn hands_of(&self, table: TableId, after: u64, limit: u32) -> Result<Vec<AuditedHand>, StoreError>;

    /// Lists all wallets, ordered by key.
    async fn wallets(&self, after: Option<&str>, limit: u32) -> Result<Vec<Row<String, StoredWallet>>, StoreError>;

    /// Finds data that belongs to no hand, table or wallet, and returns at most `limit` items of each kind.
    async fn strays(&self, limit: u32) -> Result<Vec<Orphan>, StoreError>;
}
