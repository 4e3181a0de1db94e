//! Counts the signed log again, and compares the result with the stored reports.
//!
//! Dealers add to the reports meanwhile, and no transaction may last as long as this check. Each page of sums therefore
//! comes with the number of log entries that it counts, and is compared with exactly those. The rows of hands and seats
//! never change. A rebuild discards everything, so the check then starts again.

mod days;

use std::collections::{BTreeMap, BTreeSet};

use prost::Message;

use self::days::Days;
use super::rows::PAGE;
use super::walk::Audit;
use super::{Finding, Place};
use crate::evidence::{Frontier, Head};
use crate::reports::facts::Facts;
use crate::reports::{VERSION, count};
use crate::store::StoreError;
use crate::store::reports::audit::{ReportAudit, StoredHand, StoredSeat, StoredSum, SumId};
use crate::store::reports::{Batch, ReportStore};
use crate::tlog::LogError;
use crate::tlog::feed::{self, Content};

/// Every finding about the reports ends with this.
pub(crate) const REBUILD_REPORTS: &str = "Find out why, and then run `razz-dealer report rebuild`";

/// How often the check starts before it gives up on reports that are rebuilt again and again.
const ATTEMPTS: usize = 5;
/// How many differences are listed. The rest are counted.
const LISTED: usize = 100;

/// Why the reports were not compared.
enum Skipped {
    Because(&'static str),
    Store(StoreError),
}

impl From<StoreError> for Skipped {
    fn from(error: StoreError) -> Skipped {
        Skipped::Store(error)
    }
}

/// One attempt to compare the reports.
struct Comparison<'a> {
    audit: &'a Audit<'a>,
    reads: &'a dyn ReportAudit,
    stored: Days,
    counted: Days,
    /// How many entries the sums after each key counted when they were read.
    sizes: BTreeMap<SumId, u64>,
    /// The entries whose records are damaged. That is a finding already, so their stored rows are taken as they are.
    damaged: BTreeSet<u64>,
}

impl Audit<'_> {
    pub(super) async fn reports(&mut self) -> Result<(), StoreError> {
        let parts = self.store.parts();
        let (Some(store), Some(reads)) = (parts.reports, parts.report_audit) else { return Ok(()) };
        let skip = |why: &str| format!("the reports were not compared with the records: {why}");
        let outcome = match self.compare_reports(store, reads).await {
            Ok((size, differences)) => {
                self.report.coverage.report_leaves = Some(size);
                Ok(differences)
            }
            Err(Skipped::Store(StoreError::Corrupt(why))) => Ok(vec![format!("the reports cannot be read: {why}")]),
            Err(Skipped::Store(StoreError::Unusable(why))) => Err(skip(&why)),
            Err(Skipped::Store(error)) => return Err(error),
            Err(Skipped::Because(why)) => Err(skip(why)),
        };
        let differences = outcome.inspect_err(|why| self.warn(&Place::default(), why)).unwrap_or_default();
        let unlisted = differences.len().saturating_sub(LISTED);
        let rest =
            (unlisted > 0).then(|| format!("further differences in the reports, which are not listed: {unlisted}"));
        for what in differences.into_iter().take(LISTED).chain(rest) {
            self.find(Finding::Record { at: Place::default(), what: format!("{what}. {REBUILD_REPORTS}") });
        }
        Ok(())
    }

    /// Returns how many entries the reports count, and where they differ from those.
    async fn compare_reports(
        &self,
        store: &dyn ReportStore,
        reads: &dyn ReportAudit,
    ) -> Result<(u64, Vec<String>), Skipped> {
        for _ in 0..ATTEMPTS {
            let before = store.report_cursor().await?;
            if before.version != VERSION {
                return Err(Skipped::Because("another version of the dealer wrote them"));
            }
            let ([stored, counted], (sizes, damaged)) = ([self.scope.salt; 2].map(Days::new), Default::default());
            let mut comparison = Comparison { audit: self, reads, stored, counted, sizes, damaged };
            comparison.read_sums().await?;
            let head = store.report_cursor().await?.head;
            comparison.count_log(head).await?;
            comparison.read_hands(head.size).await?;
            comparison.read_seats(head.size).await?;
            let after = store.report_cursor().await?;
            // A failover can move the cursor back.
            let has_only_grown = comparison.sizes.values().chain([&head.size, &after.head.size]).is_sorted();
            if after.generation == before.generation && has_only_grown {
                return Ok((head.size, comparison.stored.differences(&comparison.counted)));
            }
        }
        Err(Skipped::Because("they were rebuilt during each attempt"))
    }
}

impl Comparison<'_> {
    async fn read_sums(&mut self) -> Result<(), StoreError> {
        let mut after = SumId::FIRST;
        loop {
            let (size, mut page) = self.reads.stored_sums(&after, PAGE).await?;
            if self.sizes.values().next_back() != Some(&size) {
                self.sizes.insert(after, size);
            }
            for row in &page {
                self.stored.add_sum(row);
            }
            let is_full = page.len() == PAGE as usize;
            let Some(last) = page.pop().filter(|_| is_full) else { return Ok(()) };
            after = last.id;
        }
    }

    /// Counts the entries up to the cursor of the reports.
    async fn count_log(&mut self, head: Head) -> Result<(), Skipped> {
        let mut tree = Frontier::default();
        while tree.size() < head.size {
            let Some(log) = self.audit.reads else { break };
            let leaves = log.first_leaves(tree.size()..head.size, PAGE).await?;
            let leaves: Vec<Vec<u8>> = leaves.into_iter().map(|leaf| leaf.bytes).collect();
            if leaves.is_empty() {
                break;
            }
            for page in leaves.chunks(feed::PAGE) {
                let contents = match feed::contents(self.audit.store, page).await {
                    Ok(contents) if contents.len() == page.len() => contents,
                    Err(LogError::Store(error)) => return Err(error.into()),
                    _ => return Err(Skipped::Because("they count records of a newer format")),
                };
                for (leaf, content) in page.iter().zip(&contents) {
                    self.count_entry(tree.size(), content);
                    tree.push(leaf);
                }
            }
        }
        if tree.head() == head {
            Ok(())
        } else {
            Err(Skipped::Because("they were counted from a different signed log"))
        }
    }

    fn count_entry(&mut self, index: u64, content: &Content) {
        let mut batch = Batch::default();
        count::entry(&mut batch, index, content);
        if batch.unreadable > 0 {
            self.damaged.insert(index);
        }
        for (currency, row) in &batch.hands {
            self.counted.add_hand(&StoredHand::of(currency, row));
        }
        for (currency, player, row) in &batch.seats {
            self.counted.add_seat(&StoredSeat::of(currency, player, row));
        }
        self.count_sums(index, batch);
    }

    /// Adds an entry to the sums that already counted it when they were read.
    fn count_sums(&mut self, index: u64, batch: Batch) {
        for row in batch.sums.into_iter().map(|(key, sum)| StoredSum { id: key.into(), sum }) {
            if self.sizes.range(..&row.id).next_back().is_some_and(|(_, size)| index < *size) {
                self.counted.add_sum(&row);
            }
        }
    }

    async fn read_hands(&mut self, size: u64) -> Result<(), StoreError> {
        let mut page = self.reads.stored_hands(None, size, PAGE).await?;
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
            page = self.reads.stored_hands(Some(last), size, PAGE).await?;
        }
        Ok(())
    }

    async fn read_seats(&mut self, size: u64) -> Result<(), StoreError> {
        let mut page = self.reads.stored_seats(None, size, PAGE).await?;
        while let Some(last) = page.last() {
            for row in page.iter().filter(|row| !self.damaged.contains(&row.index.cast_unsigned())) {
                self.stored.add_seat(row);
            }
            page = self.reads.stored_seats(Some(last), size, PAGE).await?;
        }
        Ok(())
    }
}
