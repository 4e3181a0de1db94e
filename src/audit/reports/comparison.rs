//! One attempt to compare the stored reports with the entries of the signed log.
//!
//! Dealers add to the reports meanwhile, and no transaction may last as long as this check. Each page of sums therefore
//! comes with the number of log entries that it counts, and is compared with exactly those. The rows of hands and seats
//! never change. A rebuild discards everything, so the attempt then has no result.

use std::collections::{BTreeMap, BTreeSet};

use prost::Message;

use super::days::Days;
use crate::audit::rows::PAGE;
use crate::evidence::Head;
use crate::reports::facts::Facts;
use crate::reports::{VERSION, count};
use crate::store::StoreError;
use crate::store::reports::audit::{ReportAudit, StoredHand, StoredSeat, StoredSum, SumId};
use crate::store::reports::{Batch, ReportStore};

pub(in crate::audit) struct Comparison {
    /// The entries that the reports counted after their sums were read.
    pub head: Head,
    generation: i64,
    stored: Days,
    counted: Days,
    /// How many entries the sums after each key counted when they were read.
    sizes: BTreeMap<SumId, u64>,
    /// Entries that every stored sum counts. Most of their hands add to the same sums, which are then hashed only once.
    common: Batch,
    /// The entries whose records are damaged. That is a finding already, so their stored rows are taken as they are.
    damaged: BTreeSet<u64>,
}

impl Comparison {
    /// Reads the stored sums. `None` if another version of the dealer wrote the reports.
    pub async fn begin(
        store: &dyn ReportStore,
        reads: &dyn ReportAudit,
        salt: [u8; 16],
    ) -> Result<Option<Comparison>, StoreError> {
        let before = store.report_cursor().await?;
        if before.version != VERSION {
            return Ok(None);
        }
        let ([mut stored, counted], mut sizes) = ([salt; 2].map(Days::new), BTreeMap::new());
        let mut next = Some(SumId::FIRST);
        while let Some(after) = next {
            let (size, mut page) = reads.stored_sums(&after, PAGE).await?;
            if sizes.values().next_back() != Some(&size) {
                sizes.insert(after, size);
            }
            for row in &page {
                stored.add_sum(row);
            }
            let is_full = page.len() == PAGE as usize;
            next = page.pop().filter(|_| is_full).map(|last| last.id);
        }
        let (head, (common, damaged)) = (store.report_cursor().await?.head, Default::default());
        Ok(Some(Comparison { head, generation: before.generation, stored, counted, sizes, common, damaged }))
    }

    /// Counts the entry with this index, which `add` adds to a batch. Entries can come in any order.
    pub fn count(&mut self, index: u64, add: impl FnOnce(&mut Batch)) {
        if index >= self.head.size {
            return;
        }
        // The first size is the smallest, because `finish` discards an attempt in which they did not only grow.
        let is_common = self.sizes.values().next().is_some_and(|size| index < *size);
        let mut batch = if is_common { std::mem::take(&mut self.common) } else { Batch::default() };
        add(&mut batch);
        if std::mem::take(&mut batch.unreadable) > 0 {
            self.damaged.insert(index);
        }
        for (currency, row) in batch.hands.drain(..) {
            self.counted.add_hand(&StoredHand::of(&currency, &row));
        }
        for (currency, player, row) in batch.seats.drain(..) {
            self.counted.add_seat(&StoredSeat::of(&currency, &player, &row));
        }
        if is_common && batch.sums.len() < PAGE as usize {
            self.common = batch;
        } else {
            self.count_sums(index, batch);
        }
    }

    /// Adds an entry to the sums that already counted it when they were read.
    fn count_sums(&mut self, index: u64, batch: Batch) {
        for row in batch.sums.into_iter().map(|(key, sum)| StoredSum { id: key.into(), sum }) {
            if self.sizes.range(..&row.id).next_back().is_some_and(|(_, size)| index < *size) {
                self.counted.add_sum(&row);
            }
        }
    }

    /// Describes where the reports differ from the counted entries. `None` if they were discarded meanwhile.
    pub async fn finish(
        mut self,
        store: &dyn ReportStore,
        reads: &dyn ReportAudit,
    ) -> Result<Option<Vec<String>>, StoreError> {
        let common = std::mem::take(&mut self.common);
        // Every sum counts these entries, as it does the first one.
        self.count_sums(0, common);
        self.read_hands(reads).await?;
        self.read_seats(reads).await?;
        let after = store.report_cursor().await?;
        // A failover can move the cursor back.
        let has_only_grown = self.sizes.values().chain([&self.head.size, &after.head.size]).is_sorted();
        Ok((after.generation == self.generation && has_only_grown).then(|| self.stored.differences(&self.counted)))
    }

    async fn read_hands(&mut self, reads: &dyn ReportAudit) -> Result<(), StoreError> {
        let mut page = reads.stored_hands(None, self.head.size, PAGE).await?;
        while let Some(last) = page.last() {
            for stored in &page {
                if !self.damaged.contains(&stored.index.cast_unsigned()) {
                    self.stored.add_hand(stored);
                } else if let (Some((currency, row)), Ok(facts)) = (stored.decode(), Facts::decode(&stored.facts[..])) {
                    let mut batch = Batch::default();
                    count::hand(&mut batch, &currency, row.stamp, row.hand, row.number, &facts);
                    self.count_sums(row.stamp.index, batch);
                }
            }
            page = reads.stored_hands(Some(last), self.head.size, PAGE).await?;
        }
        Ok(())
    }

    async fn read_seats(&mut self, reads: &dyn ReportAudit) -> Result<(), StoreError> {
        let mut page = reads.stored_seats(None, self.head.size, PAGE).await?;
        while let Some(last) = page.last() {
            for row in page.iter().filter(|row| !self.damaged.contains(&row.index.cast_unsigned())) {
                self.stored.add_seat(row);
            }
            page = reads.stored_seats(Some(last), self.head.size, PAGE).await?;
        }
        Ok(())
    }
}
