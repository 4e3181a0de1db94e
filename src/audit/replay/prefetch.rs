//! Reads the rows of many small tables or wallets with a few statements, before they are replayed one by one.
//!
//! This only saves time. If a read is incomplete or meets a damaged row, each replay reads those rows itself, and so
//! reports the damage at the right place. The reads have the same order as in a replay: records come before their
//! leaves, and a hand's columns come last.

use std::collections::BTreeMap;

use crate::audit::checks::log::series::LeafSeries;
use crate::audit::context::{Inputs, PAGE};
use crate::ledger::{TableId, WalletKey};
use crate::store::{
    AuditedHand, BulkAudit, HandColumns, KnownLeaf, StoreError, StoredRecord, StoredTransfer, TableColumns,
};

/// The maximum number of records and hands that the tables or wallets of one group have, according to their rows.
pub const GROUP_SIZE: u64 = PAGE as u64 - 1;

/// The limit of each read. It leaves room for what has been added since the rows were read.
pub const PREFETCH_LIMIT: u32 = 2 * PAGE;

/// The rows of one table or wallet. Each list is complete, or else `None`.
#[derive(Default)]
pub struct Prefetched {
    pub columns: Option<TableColumns>,
    pub records: Option<Vec<StoredRecord>>,
    pub hands: Option<Vec<AuditedHand>>,
    pub transfers: Option<Vec<StoredTransfer>>,
    /// The leaves of the table's or wallet's records.
    pub record_leaves: Option<Vec<KnownLeaf>>,
    pub hand_leaves: Option<Vec<KnownLeaf>>,
    pub hand_columns: Option<Vec<HandColumns>>,
}

/// The rows of one read, by their table or wallet. `None` if the read is of no use.
struct Grouped<K, T>(Option<BTreeMap<K, Vec<T>>>);

impl<K: Ord, T> Grouped<K, T> {
    fn new(rows: Result<Vec<(K, T)>, StoreError>) -> Result<Grouped<K, T>, StoreError> {
        let Some(rows) = unless_damaged(rows)?.filter(|rows| rows.len() < PREFETCH_LIMIT as usize) else {
            return Ok(Grouped(None));
        };
        let mut grouped = BTreeMap::<K, Vec<T>>::new();
        for (key, row) in rows {
            grouped.entry(key).or_default().push(row);
        }
        Ok(Grouped(Some(grouped)))
    }

    fn take(&mut self, key: &K) -> Option<Vec<T>> {
        self.0.as_mut().map(|grouped| grouped.remove(key).unwrap_or_default())
    }
}

pub fn unless_damaged<T>(read: Result<T, StoreError>) -> Result<Option<T>, StoreError> {
    match read {
        Err(error) if error.is_damage() => Ok(None),
        read => read.map(Some),
    }
}

/// Whether a table has no resume point.
pub fn is_from_start(inputs: &Inputs<'_>, table: TableId) -> bool {
    inputs.starting_baselines().is_none_or(|start| !start.tables.contains_key(&table))
}

/// Reads the columns of `all` tables, and the other rows of those that are replayed from their start.
pub async fn prefetch_tables(
    inputs: &Inputs<'_>,
    all: &[TableId],
) -> Result<BTreeMap<TableId, Prefetched>, StoreError> {
    let parts = inputs.store.parts();
    let Some(reads) = parts.bulk_audit else { return Ok(BTreeMap::new()) };

    let columns = unless_damaged(parts.log_audit.table_columns(all).await)?.unwrap_or_default();
    let with_columns = |(id, columns)| (id, Prefetched { columns: Some(columns), ..Prefetched::default() });
    let mut tables: BTreeMap<TableId, Prefetched> = columns.into_iter().map(with_columns).collect();

    let new: Vec<TableId> = all.iter().copied().filter(|id| is_from_start(inputs, *id)).collect();
    if new.is_empty() {
        return Ok(tables);
    }

    let mut records = Grouped::new(reads.records_of_tables(&new, PREFETCH_LIMIT).await)?;
    let mut hands = Grouped::new(reads.hands_of_tables(&new, PREFETCH_LIMIT).await)?;
    let with_table = |stored: StoredTransfer| (stored.transfer.kind.table().map(|(table, _)| table), stored);
    let transfers = reads.transfers_of_tables(&new, PREFETCH_LIMIT).await;
    let mut transfers = Grouped::new(transfers.map(|rows| rows.into_iter().map(with_table).collect()))?;
    let series: Vec<_> = new.iter().flat_map(|id| [LeafSeries::Table(*id), LeafSeries::Hands(*id)]).collect();
    let mut leaves = read_leaves(reads, &series).await?;
    let mut hand_columns = Grouped::new(reads.hand_columns_of_tables(&new, PREFETCH_LIMIT).await)?;

    for (position, id) in new.into_iter().enumerate() {
        let table = tables.entry(id).or_default();
        (table.records, table.hands, table.transfers) = (records.take(&id), hands.take(&id), transfers.take(&Some(id)));
        (table.record_leaves, table.hand_leaves) = (leaves.take(&(2 * position)), leaves.take(&(2 * position + 1)));
        table.hand_columns = hand_columns.take(&id);
    }
    Ok(tables)
}

/// Reads the rows of those wallets that are replayed from their start.
pub async fn prefetch_wallets(
    inputs: &Inputs<'_>,
    mut wallets: Vec<WalletKey>,
) -> Result<BTreeMap<WalletKey, Prefetched>, StoreError> {
    wallets.retain(|key| inputs.starting_baselines().is_none_or(|start| !start.wallets.contains_key(key)));
    let Some(reads) = inputs.store.parts().bulk_audit.filter(|_| !wallets.is_empty()) else {
        return Ok(BTreeMap::new());
    };

    let with_wallet = |stored: StoredTransfer| (stored.transfer.wallet(), stored);
    let transfers = reads.transfers_of_wallets(&wallets, PREFETCH_LIMIT).await;
    let mut transfers = Grouped::new(transfers.map(|rows| rows.into_iter().map(with_wallet).collect()))?;
    let series: Vec<_> = wallets.iter().cloned().map(LeafSeries::Wallet).collect();
    let mut leaves = read_leaves(reads, &series).await?;

    let with_rows = |(position, key)| {
        let rows = Prefetched {
            transfers: transfers.take(&key),
            record_leaves: leaves.take(&position),
            ..Prefetched::default()
        };
        (key, rows)
    };
    Ok(wallets.into_iter().enumerate().map(with_rows).collect())
}

/// Reads the leaves of each series. They are grouped by the position of their series.
async fn read_leaves(reads: &dyn BulkAudit, series: &[LeafSeries]) -> Result<Grouped<usize, KnownLeaf>, StoreError> {
    let ranges: Vec<_> = series.iter().map(|series| series.leaf_key(0)..series.leaf_key(u64::MAX)).collect();
    Grouped::new(reads.leaves_in_ranges(&ranges, PREFETCH_LIMIT).await)
}
