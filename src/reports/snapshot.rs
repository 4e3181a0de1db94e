//! A consistent view of the reports, up to one entry of the log.
//!
//! A query needs several reads, and dealers may add entries between those reads. Each row stores the index of its log
//! entry, so the query can ignore rows that were added later. This needs no transaction, and also works across pages.

use prost::Message;
use tokio::task::spawn_blocking;

use super::facts::Facts;
use super::{Period, VERSION};
use crate::engine::{Currency, Micros};
use crate::ledger::TableId;
use crate::store::StoreError;
use crate::store::reports::{HandRow, ReportStore, Selection, Slice, TableRange, damaged_row_error};
use crate::world::panics::run_catching_panics;

/// The maximum number of hands per read. Other tasks can run between reads.
pub(super) const HANDS_PER_READ: u32 = 1_000;
/// The number of ranges of table records that one read covers. Each range has about a hundred hands.
pub(super) const RANGES_PER_READ: usize = 16;

/// The part of the log that a report covers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Coverage {
    /// The number of entries covered, from the start of the log.
    pub entries: u64,
    /// The number of further log entries that the report should cover but has not processed yet.
    pub pending: u64,
    /// The number of entries that could not be read.
    pub unreadable: u64,
    /// The generation of the reports, which changes with each rebuild.
    pub generation: i64,
}

/// A consistent view of the reports, up to one entry of the log.
pub struct Snapshot<'a> {
    pub(super) store: &'a dyn ReportStore,
    pub(super) coverage: Coverage,
}

/// A cursor over the hands of a period, in time order.
pub struct Scan<'a> {
    snapshot: &'a Snapshot<'a>,
    currency: &'a Currency,
    first: (Micros, u64),
    end: Micros,
}

impl<'a> Snapshot<'a> {
    /// Takes a snapshot of the stored reports. `wanted` is the number of log entries that the reports should cover.
    ///
    /// # Errors
    /// If the store fails, or its reports have a different version.
    pub async fn load(store: &'a dyn ReportStore, wanted: u64) -> Result<Snapshot<'a>, StoreError> {
        let cursor = store.report_cursor().await?;
        let entries = cursor.head.size;
        let unreadable = cursor.unreadable;
        let generation = cursor.generation;
        let coverage = Coverage { entries, pending: wanted.saturating_sub(entries), unreadable, generation };
        match cursor.version {
            VERSION => Ok(Snapshot { store, coverage }),
            ..VERSION => Err(StoreError::Busy),
            found => Err(StoreError::NewerFormat { found, known: VERSION }),
        }
    }

    /// Rewinds the snapshot to the coverage of an earlier page. Returns `None` if the reports do not reach that far.
    /// Also returns `None` if they have been rebuilt, because after a repair the same entries can produce different
    /// rows.
    pub fn rewind(self, coverage: Coverage) -> Option<Snapshot<'a>> {
        let is_same = coverage.generation == self.coverage.generation && coverage.entries <= self.coverage.entries;
        is_same.then_some(Snapshot { coverage, ..self })
    }

    /// Moves the snapshot to a cursor that was read later. A cursor that has gone back makes `finish` fail.
    pub(super) const fn advance_to(&mut self, entries: u64, unreadable: u64) {
        if entries > self.coverage.entries {
            let pending = self.coverage.pending.saturating_sub(entries - self.coverage.entries);
            self.coverage = Coverage { entries, pending, unreadable, ..self.coverage };
        }
    }

    /// Returns the part of the log that the snapshot covers.
    pub(crate) const fn coverage(&self) -> Coverage {
        self.coverage
    }

    /// Checks that the snapshot is still valid after a query's last read, and returns its coverage.
    ///
    /// # Errors
    /// `Busy` if the reports were discarded during the query, because rows may be missing.
    pub async fn finish(self) -> Result<Coverage, StoreError> {
        let now = self.store.report_cursor().await?;
        let is_whole = now.generation == self.coverage.generation && now.head.size >= self.coverage.entries;
        if is_whole { Ok(self.coverage) } else { Err(StoreError::Busy) }
    }

    /// Returns a cursor over all hands of a period.
    pub fn scan_hands(&'a self, currency: &'a Currency, period: &Period) -> Scan<'a> {
        Scan { snapshot: self, currency, first: (period.0.start, 0), end: period.0.end }
    }

    /// Selects the hands and seat changes of a period. If `table` is set, it must use `currency`.
    pub fn build_selection(&self, currency: &Currency, table: Option<TableId>, period: &Period) -> Selection {
        let currency = currency.clone();
        let period = period.0.clone();
        Selection { currency, table, period, entries: self.coverage.entries, has_places: false }
    }

    /// Reads `selection` one slice at a time, and calls `add` to add each slice to `sum`. A call takes milliseconds, so
    /// it runs on a blocking thread while the next slice is read.
    pub(super) async fn fold_slices<T: Send + 'static>(
        &self,
        selection: &Selection,
        mut sum: T,
        add: fn(&mut T, &Slice) -> Result<(), StoreError>,
    ) -> Result<T, StoreError> {
        let mut read = Some(self.store.read_selection_slice(selection, selection.first_key()).await?);
        while let Some(slice) = read.take() {
            let next = slice.next;
            let adding = spawn_blocking(move || run_catching_panics(move || add(&mut sum, &slice).map(|()| sum)));
            if let Some(first) = next {
                read = Some(self.store.read_selection_slice(selection, first).await?);
            }
            sum = adding.await.ok().flatten().ok_or_else(damaged_row_error)??;
        }
        Ok(sum)
    }

    pub(super) async fn hands_in_ranges(
        &self,
        ranges: &[TableRange],
        period: &Period,
    ) -> Result<Vec<(HandRow, Facts)>, StoreError> {
        self.decode_covered_rows(self.store.hands_by_table_range(ranges, &period.0, 0, u32::MAX).await?)
    }

    pub(super) fn decode_covered_rows(&self, rows: Vec<HandRow>) -> Result<Vec<(HandRow, Facts)>, StoreError> {
        let counted = rows.into_iter().filter(|row| row.stamp.index < self.coverage.entries);
        counted.map(|row| decode_facts(&row).map(|facts| (row, facts))).collect()
    }
}

impl Scan<'_> {
    /// Reads the next batch of hands, or returns `None` after the last batch.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn next_hands(&mut self) -> Result<Option<Vec<(HandRow, Facts)>>, StoreError> {
        if self.first.0 >= self.end {
            return Ok(None);
        }
        let rows = self.snapshot.store.hands_by_time(self.currency, self.first, self.end, HANDS_PER_READ).await?;
        let last = rows.get(HANDS_PER_READ as usize - 1);
        self.first = last.map_or((self.end, 0), |last| (last.stamp.at, last.stamp.index + 1));
        self.snapshot.decode_covered_rows(rows).map(Some)
    }
}

pub(super) fn decode_facts(row: &HandRow) -> Result<Facts, StoreError> {
    Facts::decode(&row.facts[..]).map_err(|_| damaged_row_error())
}
