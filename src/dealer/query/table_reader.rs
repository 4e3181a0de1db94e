//! Random access to the records of tables, for the duration of one request.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::ledger::{Seq, TableId};
use crate::record::{Stream, TableRecord, Tip};
use crate::store::{Store, StoreError};

/// How many neighbouring records are read at once.
const BLOCK: u32 = 32;
/// The cache is cleared when it reaches this many records.
const MAX_CACHED: usize = 256;

pub(super) struct TableReader<'a> {
    store: &'a dyn Store,
    cache: BTreeMap<(TableId, u64), Option<Arc<TableRecord>>>,
    /// The last sequence number of each table that has been read to its end.
    ends: BTreeMap<TableId, u64>,
}

impl<'a> TableReader<'a> {
    pub fn new(store: &'a dyn Store) -> Self {
        TableReader { store, cache: BTreeMap::new(), ends: BTreeMap::new() }
    }

    /// Returns `None` if the record is missing, cannot be decoded, or does not continue the hash chain.
    pub async fn read_record(&mut self, table: TableId, seq: u64) -> Result<Option<Arc<TableRecord>>, StoreError> {
        if !self.cache.contains_key(&(table, seq)) {
            // One damaged row fails the whole block, so fall back to reading the single record.
            for (first, count) in [(seq - seq % u64::from(BLOCK), BLOCK), (seq, 1)] {
                match self.load_records(table, first, count).await {
                    Ok(()) => break,
                    Err(StoreError::Corrupt(_)) => {}
                    Err(error) => return Err(error),
                }
            }
        }
        Ok(self.cache.get(&(table, seq)).cloned().flatten())
    }

    /// Returns whether the record has not been written yet, as opposed to being damaged. Call this after
    /// [`TableReader::read_record`] returns `None`.
    pub fn is_past_end_of_stream(&self, table: TableId, seq: u64) -> bool {
        self.ends.get(&table).is_some_and(|last| *last < seq)
    }

    async fn load_records(&mut self, table: TableId, first: u64, count: u32) -> Result<(), StoreError> {
        // Also read the preceding record, whose hash is needed to verify the first one.
        let rows = self.store.table_records(table, Seq(first.saturating_sub(2)), count + 1).await?;
        if rows.len() <= count as usize {
            self.ends.extend(rows.last().map(|last| (table, last.record.seq.0)));
        }

        if self.cache.len() >= MAX_CACHED {
            self.cache.clear();
        }
        self.cache.extend((first..first.saturating_add(count.into())).map(|seq| ((table, seq), None)));

        let mut tip = Tip::default();
        for sealed in rows.into_iter().map(|row| row.record) {
            if sealed.follows(&Stream::Table(table), tip) {
                self.cache.insert((table, sealed.seq.0), TableRecord::decode(&sealed.bytes).ok().map(Arc::new));
            }
            tip = sealed.tip();
        }
        Ok(())
    }
}
