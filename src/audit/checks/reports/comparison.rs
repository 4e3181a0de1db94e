//! Implements one attempt to compare the stored reports with the entries of the signed log.
//!
//! Dealers keep adding to the reports, and no transaction may last as long as this check. Each page of sums is
//! therefore read with the number of log entries that it includes, and is compared with exactly those entries. Hand and
//! seat rows never change. A rebuild discards everything, so an attempt that overlaps one has no result.

use std::collections::{BTreeMap, BTreeSet};

use prost::Message;

use super::days::DailyTotals;
use crate::audit::context::PAGE;
use crate::evidence::Head;
use crate::reports::facts::Facts;
use crate::reports::{VERSION, count};
use crate::store::StoreError;
use crate::store::audit::reports::{ReportAudit, StoredHand, StoredSeat, StoredSum, SumId};
use crate::store::reports::{Batch, Cursor, ReportStore, Sum};

pub struct Comparison {
    /// The log's tree head up to which the reports are complete. It is read after all stored sums.
    pub head: Head,
    generation: i64,
    /// The number of entries up to `head` that the reports claim to be unreadable.
    unreadable: u64,
    /// The number of stored sums without any hand. They add nothing to the totals, but reports would list them.
    empty_sums: usize,
    stored: DailyTotals,
    counted: DailyTotals,
    /// The number of log entries that each page of stored sums included when it was read. The key is the ID after which
    /// the page starts. A page is omitted if its number equals that of the previous page.
    sizes: BTreeMap<SumId, u64>,
    /// A batch of the log entries that are included in every stored sum. Most hands add to the same few sums, so
    /// batching them avoids hashing a sum once per hand.
    common: Batch,
    /// The indexes of entries with damaged records. The damage has already been reported, so their stored rows are
    /// accepted as they are.
    damaged: BTreeSet<u64>,
}

impl Comparison {
    /// Starts a comparison by reading the stored sums. Returns `None` if another version of the dealer wrote the
    /// reports.
    pub async fn begin(
        store: &dyn ReportStore,
        reads: &dyn ReportAudit,
        salt: [u8; 16],
    ) -> Result<Option<Comparison>, StoreError> {
        let before = store.report_cursor().await?;
        if before.head.size.cast_signed() < 0 {
            return Err(StoreError::Corrupt("`report_cursor.size` is negative".to_owned()));
        }
        if before.version != VERSION {
            return Ok(None);
        }

        let [mut stored, counted] = [salt; 2].map(DailyTotals::new);
        let mut sizes = BTreeMap::new();
        let mut empty_sums = 0;
        let mut next = Some(SumId::FIRST);
        while let Some(after) = next {
            let (size, mut page) = reads.stored_sums(&after, PAGE).await?;
            if sizes.values().next_back() != Some(&size) {
                sizes.insert(after, size);
            }
            for row in &page {
                stored.add_sum(row);
            }
            empty_sums += page.iter().filter(|row| row.sum == Sum::default()).count();
            let is_full = page.len() == PAGE as usize;
            next = page.pop().filter(|_| is_full).map(|last| last.id);
        }

        let Cursor { head, unreadable, .. } = store.report_cursor().await?;
        let generation = before.generation;
        let (common, damaged) = Default::default();
        Ok(Some(Comparison { head, generation, unreadable, empty_sums, stored, counted, sizes, common, damaged }))
    }

    /// Adds the log entry at `index` to the expected totals. `add` writes the entry to a batch. Entries can arrive in
    /// any order.
    pub fn add_log_entry(&mut self, index: u64, add: impl FnOnce(&mut Batch)) {
        if index >= self.head.size {
            return;
        }

        // The first size is the smallest, because `finish` discards an attempt in which the sizes ever decreased.
        let is_common = self.sizes.values().next().is_some_and(|size| index < *size);
        let mut batch = if is_common { std::mem::take(&mut self.common) } else { Batch::default() };
        add(&mut batch);
        if std::mem::take(&mut batch.unreadable) > 0 {
            self.damaged.insert(index);
        }

        for (currency, row) in batch.hands.drain(..) {
            self.counted.add_hand(&StoredHand::from_report_row(&currency, &row));
        }
        for (currency, player, row) in batch.seats.drain(..) {
            self.counted.add_seat(&StoredSeat::from_report_row(&currency, &player, &row));
        }

        if is_common && batch.sums.len() < PAGE as usize {
            self.common = batch;
        } else {
            self.add_expected_sums(index, batch);
        }
    }

    /// Adds the sums in `batch` to the expected totals. Skips each sum whose stored counterpart did not yet include the
    /// log entry at `index` when it was read.
    fn add_expected_sums(&mut self, index: u64, batch: Batch) {
        for row in batch.sums.into_iter().map(|(key, sum)| StoredSum { id: key.into(), sum }) {
            if self.sizes.range(..&row.id).next_back().is_some_and(|(_, size)| index < *size) {
                self.counted.add_sum(&row);
            }
        }
    }

    /// Describes the differences between the stored reports and the expected totals. Returns `None` if the reports were
    /// discarded in the meantime, or if their cursor moved back.
    pub async fn finish(
        mut self,
        store: &dyn ReportStore,
        reads: &dyn ReportAudit,
    ) -> Result<Option<Vec<String>>, StoreError> {
        let common = std::mem::take(&mut self.common);
        // Index 0 makes the common entries count towards every sum, because every sum includes the log's first entry.
        self.add_expected_sums(0, common);

        let highest =
            [("report_hands", self.read_hands(reads).await?), ("report_seats", self.read_seats(reads).await?)];
        let after = store.report_cursor().await?;
        // Check that the reports' cursor never moved back, as it can after a failover.
        let has_only_grown = self.sizes.values().chain([&self.head.size, &after.head.size]).is_sorted();
        if after.generation != self.generation || !has_only_grown {
            return Ok(None);
        }

        // A row is committed together with the cursor that counts it, and the cursor was read after all rows. A row at
        // or beyond the cursor stops the reports when a dealer tries to add the real one.
        let planted = highest.into_iter().filter(|(_, index)| *index >= after.head.size.cast_signed());
        let planted = planted.map(|(table, index)| {
            format!("`{table}` has a row for leaf {index}, which is not counted yet, so the reports will stop there")
        });
        let mut differences = self.stored.describe_differences(&self.counted);
        differences.extend(planted);

        // Either of these is only a further sign of any difference above.
        if differences.is_empty() && self.empty_sums > 0 {
            differences.push(format!("the rake report has rows without any hand: {}", self.empty_sums));
        }
        if differences.is_empty() && self.unreadable > self.damaged.len() as u64 {
            let (claimed, found) = (self.unreadable, self.damaged.len());
            differences.push(format!("the reports count {claimed} entries as unreadable, but the log has {found}"));
        }
        Ok(Some(differences))
    }

    /// Adds the stored hand rows up to `head` to the totals, and returns the highest log index of any row.
    async fn read_hands(&mut self, reads: &dyn ReportAudit) -> Result<i64, StoreError> {
        let mut highest = i64::MIN;
        let mut first = Some(i64::MIN);

        while let Some(index) = first {
            let page = reads.stored_hands(index, PAGE).await?;
            let size = self.head.size.cast_signed();
            for stored in page.iter().filter(|stored| stored.index < size) {
                if !self.damaged.contains(&stored.index.cast_unsigned()) {
                    self.stored.add_hand(stored);
                } else if let (Some((currency, row)), Ok(facts)) = (stored.decode(), Facts::decode(&stored.facts[..])) {
                    let mut batch = Batch::default();
                    count::add_settled_hand(&mut batch, &currency, row.stamp, row.hand, row.number, &facts);
                    self.add_expected_sums(row.stamp.index, batch);
                }
            }

            highest = page.last().map_or(highest, |last| last.index);
            first = highest.checked_add(1).filter(|_| page.len() == PAGE as usize);
        }
        Ok(highest)
    }

    /// Like `read_hands`, for the seat rows.
    async fn read_seats(&mut self, reads: &dyn ReportAudit) -> Result<i64, StoreError> {
        let mut highest = i64::MIN;
        let mut page = reads.stored_seats(None, PAGE).await?;
        while let Some(last) = page.last() {
            for row in &page {
                highest = highest.max(row.index);
                if row.index < self.head.size.cast_signed() && !self.damaged.contains(&row.index.cast_unsigned()) {
                    self.stored.add_seat(row);
                }
            }
            let done = StoredSeat::page_key(Some(last));
            let mut next = reads.stored_seats(Some(last), PAGE).await?;
            next.retain(|row| StoredSeat::page_key(Some(row)) != done);
            page = next;
        }
        Ok(highest)
    }
}
