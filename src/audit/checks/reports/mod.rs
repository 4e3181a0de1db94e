//! Compares the stored reports with the records.
//!
//! The replays read every record anyway, so they also compute the expected report totals. An entry in which they find
//! anything is read from the signed log instead, as a dealer would. If the totals match the reports and the log has no
//! finding, the reports are confirmed. Otherwise a second pass reads every entry from the log. Only that second pass
//! produces findings.

mod days;

use std::collections::{BTreeMap, BTreeSet};

use days::DailyTotals;
use parking_lot::Mutex;
use prost::Message;

use super::log::leaves::LeafPosition;
use crate::audit::context::{Findings, Inputs, PAGE};
use crate::audit::data::{Finding, FindingLocation, WarningKind};
use crate::evidence::{Frontier, Head, Subject};
use crate::reports::facts::Facts;
use crate::reports::{VERSION, count};
use crate::store::audit::reports::{ReportAudit, StoredHand, StoredSeat, StoredSum, SumId};
use crate::store::reports::{Batch, Cursor, Subtotal};
use crate::store::{Parts, StoreError};
use crate::tlog::feed::Content;
use crate::tlog::{LogError, RecentTiles, Tiles, feed};

/// The advice that ends every finding about the reports.
pub(crate) const REBUILD_REPORTS: &str = "Find out why, and then run `razz-dealer report rebuild`";

const UNCHECKED_TOTALS: &str = "the reports' totals of transfers were not compared with the records, because they \
                                count a transfer that is damaged now. Restore that transfer from a backup";

/// The maximum number of attempts to compare the reports. A rebuild of the reports makes the current attempt fail.
const MAX_ATTEMPTS: usize = 5;

/// The maximum number of differences listed. Any further ones are only counted.
const MAX_LISTED: usize = 100;

/// The most entries that one thread's replays leave to be read singly. With more, the second pass is made.
const MAX_SKIPPED: usize = 10_000;

/// The reason why the reports were not compared.
enum SkipReason {
    Other(&'static str),
    Store(StoreError),
}

impl From<StoreError> for SkipReason {
    fn from(error: StoreError) -> SkipReason {
        SkipReason::Store(error)
    }
}

/// The totals that the stored reports should have. The replays of all tables and wallets add to them.
pub struct ExpectedReports {
    comparison: Option<Comparison>,
    /// One for each thread, so that no thread waits for another.
    shares: Vec<Mutex<ThreadShare>>,
}

struct ThreadShare {
    tally: Tally,
    /// The indexes of the entries that the replays did not add.
    skipped: Vec<u64>,
}

impl ExpectedReports {
    /// Starts comparing the reports, so that the replays can add the expected totals. Call this before reading the
    /// log's state, so that the audit covers every entry in the reports. If starting fails, `check_reports` retries.
    pub async fn begin(inputs: &Inputs<'_>) -> ExpectedReports {
        let comparison = if inputs.reads_all_hands() { Comparison::begin(inputs).await.ok().flatten() } else { None };
        let new_share = |it: &Comparison| Mutex::new(ThreadShare { tally: it.new_tally(), skipped: Vec::new() });
        let shares = (0..inputs.scope.pace.threads).filter_map(|_| comparison.as_ref().map(new_share)).collect();
        ExpectedReports { comparison, shares }
    }

    /// Adds a log entry to the expected report totals. `add` must be `None` if the entry has a finding. Does nothing
    /// for an entry that is still queued.
    pub fn add_log_entry(&self, thread: usize, position: LeafPosition, add: Option<impl FnOnce(&mut Batch, u64)>) {
        let (Some(comparison), LeafPosition::Logged(index)) = (&self.comparison, position) else { return };
        let ThreadShare { tally, skipped } = &mut *self.shares[thread].lock();
        match add {
            Some(add) => comparison.add_log_entry(tally, index, |batch| add(batch, index)),
            None if index < comparison.head.size && skipped.len() < MAX_SKIPPED => skipped.push(index),
            None => {}
        }
    }

    /// Compares the stored reports with the records. Call this last, because it needs to know whether the log has a
    /// finding. Returns whether they were compared and are right.
    pub async fn check_reports(&self, inputs: &Inputs<'_>, findings: &mut Findings) -> Result<bool, StoreError> {
        let compared = match self.confirm_from_replays(inputs, findings).await {
            Some(confirmed) => Ok(confirmed),
            None => compare_reports(inputs).await,
        };

        let skip_warning = |why: &str| format!("the reports were not compared with the records: {why}");
        let differences_or_warning = match compared {
            Ok((entry_count, differences)) => {
                findings.coverage().report_leaves = Some(entry_count);
                if differences.has_unchecked_totals {
                    findings.warn(WarningKind::ReportsNotChecked, &FindingLocation::default(), UNCHECKED_TOTALS);
                }
                Ok(differences.descriptions)
            }
            Err(SkipReason::Store(StoreError::Corrupt(why))) => Ok(vec![format!("the reports cannot be read: {why}")]),
            Err(SkipReason::Store(StoreError::Unusable(why))) => Err(skip_warning(&why)),
            Err(SkipReason::Store(error)) => return Err(error),
            Err(SkipReason::Other(why)) => Err(skip_warning(why)),
        };
        let differences = differences_or_warning
            .inspect_err(|why| findings.warn(WarningKind::ReportsNotChecked, &FindingLocation::default(), why))
            .unwrap_or_default();

        let are_right = differences.is_empty() && findings.coverage().report_leaves.is_some();
        add_findings_for_differences(findings, differences);
        Ok(are_right)
    }

    /// Returns what `compare_reports` would, if the reports match the totals from the replays.
    async fn confirm_from_replays(&self, inputs: &Inputs<'_>, findings: &Findings) -> Option<(u64, Differences)> {
        let (comparison, log) = (self.comparison.as_ref()?, inputs.log?);
        let head = comparison.head;
        // If the log has no finding, each leaf was compared exactly once with the right records, and the stored hashes
        // are correct.
        if findings.may_log_differ_from_replays()
            || inputs.scope.pace.reads_log_again && !findings.is_empty()
            || head.size > log.state.head.size
            || Tiles::new(log.store, head.size, &RecentTiles::default()).frontier().await.ok()?.head() != head
        {
            return None;
        }

        let (mut tally, mut skipped) = (comparison.new_tally(), Vec::new());
        for share in &self.shares {
            let share = &mut *share.lock();
            comparison.merge(&mut tally, std::mem::replace(&mut share.tally, comparison.new_tally()));
            skipped.append(&mut share.skipped);
        }
        if tally.entries + skipped.len() as u64 != head.size {
            return None;
        }
        for index in skipped {
            let leaf = log.reads.first_leaves_in_range(index..index + 1, 1).await.ok()?.pop()?;
            add_leaves(inputs, comparison, &mut tally, index, &[leaf.bytes]).await.ok()?;
        }

        let differences = comparison.finish(inputs, tally).await.ok()??;
        differences.descriptions.is_empty().then_some((head.size, differences))
    }
}

fn add_findings_for_differences(findings: &mut Findings, differences: Vec<String>) {
    let unlisted = differences.len().saturating_sub(MAX_LISTED);
    let unlisted_note =
        (unlisted > 0).then(|| format!("further differences in the reports, which are not listed: {unlisted}"));
    for what in differences.into_iter().take(MAX_LISTED).chain(unlisted_note) {
        findings.add(Finding::Record { at: FindingLocation::default(), what: format!("{what}. {REBUILD_REPORTS}") });
    }
}

/// Recomputes the reports from the log. Returns the number of entries that the stored reports include, and the
/// differences.
async fn compare_reports(inputs: &Inputs<'_>) -> Result<(u64, Differences), SkipReason> {
    for _ in 0..MAX_ATTEMPTS {
        let comparison = Comparison::begin(inputs).await?;
        let comparison = comparison.ok_or(SkipReason::Other("another version of the dealer wrote them"))?;
        let tally = count_log(inputs, &comparison).await?;
        if let Some(differences) = comparison.finish(inputs, tally).await? {
            return Ok((comparison.head.size, differences));
        }
    }
    Err(SkipReason::Other("they were rebuilt during each attempt"))
}

/// Counts the log's entries up to the reports' cursor.
async fn count_log(inputs: &Inputs<'_>, comparison: &Comparison) -> Result<Tally, SkipReason> {
    let head = comparison.head;
    let (mut tree, mut tally) = (Frontier::default(), comparison.new_tally());

    while tree.size() < head.size {
        let log = inputs.store.parts().log_audit;
        let leaves = log.first_leaves_in_range(tree.size()..head.size, PAGE).await?;
        let leaves: Vec<Vec<u8>> = leaves.into_iter().map(|leaf| leaf.bytes).collect();
        if leaves.is_empty() {
            break;
        }

        for page in leaves.chunks(feed::PAGE) {
            add_leaves(inputs, comparison, &mut tally, tree.size(), page).await?;
            for leaf in page {
                tree.push(leaf);
            }
        }
    }

    if tree.head() == head {
        Ok(tally)
    } else {
        Err(SkipReason::Other("they were counted from a different signed log"))
    }
}

/// Reads the records of consecutive leaves, from the index `first` on, and adds them to `tally`.
async fn add_leaves(
    inputs: &Inputs<'_>,
    comparison: &Comparison,
    tally: &mut Tally,
    first: u64,
    leaves: &[Vec<u8>],
) -> Result<(), SkipReason> {
    let contents = match feed::read_leaf_contents(inputs.store, leaves).await {
        Ok(contents) if contents.len() == leaves.len() => contents,
        Err(LogError::Store(error)) => return Err(error.into()),
        _ => return Err(SkipReason::Other("they count records of a newer format")),
    };
    for (index, content) in (first..).zip(&contents) {
        tally.has_damaged_transfer |=
            matches!(content, Content::Unreadable { subject: None | Some(Subject::Wallet { .. }), .. });
        comparison.add_log_entry(tally, index, |batch| count::add_log_entry(batch, index, content));
    }
    Ok(())
}

// Implements one attempt to compare the stored reports with the entries of the signed log.
//
// Dealers keep adding to the reports, and no transaction may last as long as this check. Each page of sums is
// therefore read with the number of log entries that it includes, and is compared with exactly those entries. Hand and
// seat rows never change. A rebuild discards everything, so an attempt that overlaps one has no result.

/// The first version of the reports that has totals and deck openings. Its other rows are those of the version before.
const FIRST_VERSION_WITH_TOTALS: i64 = 2;

/// The number of sums per page.
const SUMS_PER_PAGE: u32 = 4 * PAGE;

/// The number of sums in a batch of expected sums. It has room for a quarter-hour of over 10,000 players. Inside a
/// dealer, a batch has only a page of sums, because calls may have to wait while it is hashed.
const SUMS_PER_BATCH: usize = 30_000;

/// The outcome of a comparison.
struct Differences {
    pub descriptions: Vec<String>,
    /// Whether the totals of transfers were accepted because one that they count is damaged.
    pub has_unchecked_totals: bool,
}

struct Comparison {
    /// The log's tree head up to which the reports are complete. It is read after all stored sums.
    pub head: Head,
    salt: [u8; 16],
    batch_limit: usize,
    has_totals: bool,
    generation: i64,
    /// The number of entries up to `head` that the reports claim to be unreadable.
    unreadable: u64,
    /// The number of stored sums without any entry. They add nothing to the totals, but reports would list them.
    empty_sums: usize,
    stored: DailyTotals,
    /// The number of log entries that each page of stored sums included when it was read. The key is the ID after which
    /// the page starts. A page is omitted if its number equals that of the previous page.
    sizes: BTreeMap<SumId, u64>,
}

/// What some of the log's entries should have added to the reports.
struct Tally {
    /// The number of entries.
    pub entries: u64,
    /// Whether a transfer is damaged. Unlike a hand, it has no row that says what it added to the sums.
    pub has_damaged_transfer: bool,
    counted: DailyTotals,
    /// A batch of the log entries that are included in every stored sum. Most hands add to the same few sums, so
    /// batching them avoids hashing a sum once per hand.
    common: Batch,
    /// The indexes of entries with damaged records. The damage has already been reported, so their stored rows are
    /// accepted as they are.
    damaged: BTreeSet<u64>,
}

impl Comparison {
    /// Starts a comparison by reading the stored sums. Returns `None` if an unknown version of the dealer wrote the
    /// reports.
    pub async fn begin(inputs: &Inputs<'_>) -> Result<Option<Comparison>, StoreError> {
        let Parts { reports: store, report_audit: reads, .. } = inputs.store.parts();
        let salt = inputs.scope.salt;
        let before = store.report_cursor().await?;
        if before.head.size.cast_signed() < 0 {
            return Err(StoreError::Corrupt("`report_cursor.size` is negative".to_owned()));
        }
        if !(1..=VERSION).contains(&before.version) {
            return Ok(None);
        }

        let mut stored = DailyTotals::new(salt);
        let mut sizes = BTreeMap::new();
        let mut empty_sums = 0;
        let has_totals = before.version >= FIRST_VERSION_WITH_TOTALS;
        for first in SumId::FIRST.into_iter().filter(|id| has_totals || matches!(id, SumId::Rake { .. })) {
            let mut next = Some(first);
            while let Some(after) = next {
                let (size, mut page) = reads.stored_sums(&after, SUMS_PER_PAGE).await?;
                if sizes.values().next_back() != Some(&size) {
                    sizes.insert(after, size);
                }
                for row in &page {
                    stored.add_sum(row);
                }
                empty_sums += page.iter().filter(|row| row.subtotal == Subtotal::default()).count();
                let is_full = page.len() == SUMS_PER_PAGE as usize;
                next = page.pop().filter(|_| is_full).map(|last| last.id);
            }
        }

        let Cursor { head, unreadable, .. } = store.report_cursor().await?;
        let generation = before.generation;
        let batch_limit = if inputs.scope.shares_store { SUMS_PER_PAGE as usize } else { SUMS_PER_BATCH };
        Ok(Some(Comparison { head, salt, batch_limit, has_totals, generation, unreadable, empty_sums, stored, sizes }))
    }

    fn new_tally(&self) -> Tally {
        let (common, damaged) = Default::default();
        Tally { entries: 0, has_damaged_transfer: false, counted: DailyTotals::new(self.salt), common, damaged }
    }

    /// Adds the entries of `more` to `tally`.
    pub fn merge(&self, tally: &mut Tally, more: Tally) {
        let Tally { entries, has_damaged_transfer, counted, common, damaged } = more;
        tally.entries += entries;
        tally.has_damaged_transfer |= has_damaged_transfer;
        tally.counted.merge(counted);
        tally.damaged.extend(damaged);
        self.add_common_sums(tally, &common);
    }

    /// Adds the log entry at `index` to the expected totals. `add` writes the entry to a batch. Entries can arrive in
    /// any order.
    pub fn add_log_entry(&self, tally: &mut Tally, index: u64, add: impl FnOnce(&mut Batch)) {
        if index >= self.head.size {
            return;
        }
        tally.entries += 1;

        // The first size is the smallest, because `finish` discards an attempt in which the sizes ever decreased.
        let is_common = self.sizes.values().next().is_some_and(|size| index < *size);
        let mut batch = if is_common { std::mem::take(&mut tally.common) } else { Batch::default() };
        add(&mut batch);
        if std::mem::take(&mut batch.unreadable) > 0 {
            tally.damaged.insert(index);
        }

        for (currency, row) in batch.hands.drain(..) {
            tally.counted.add_hand(&StoredHand::from_report_row(&currency, &row));
        }
        for (currency, player, row) in batch.seats.drain(..) {
            tally.counted.add_seat(&StoredSeat::from_report_row(&currency, &player, &row));
        }
        for row in batch.openings.drain(..).filter(|_| self.has_totals) {
            tally.counted.add_opening(&(row.index.cast_signed(), row.table.0.to_vec(), row.seq.0.cast_signed()));
        }

        if is_common && batch.sums.len() + batch.totals.len() < self.batch_limit {
            tally.common = batch;
        } else {
            self.add_expected_sums(tally, index, &batch);
        }
    }

    /// Adds the sums in `batch` to the expected totals. Skips each sum whose stored counterpart did not yet include the
    /// log entry at `index` when it was read.
    fn add_expected_sums(&self, tally: &mut Tally, index: u64, batch: &Batch) {
        let totals = if self.has_totals { batch.all_totals() } else { BTreeMap::new() };
        for row in batch.all_sums().into_iter().map(StoredSum::from).chain(totals.into_iter().map(StoredSum::from)) {
            if self.sizes.range(..&row.id).next_back().is_some_and(|(_, size)| index < *size) {
                tally.counted.add_sum(&row);
            }
        }
    }

    fn add_common_sums(&self, tally: &mut Tally, common: &Batch) {
        // Index 0 makes the common entries count towards every sum, because every sum includes the log's first entry.
        self.add_expected_sums(tally, 0, common);
    }

    /// Describes the differences between the stored reports and the expected totals. Returns `None` if the reports were
    /// discarded in the meantime, or if their cursor moved back.
    pub async fn finish(&self, inputs: &Inputs<'_>, mut tally: Tally) -> Result<Option<Differences>, StoreError> {
        let Parts { reports: store, report_audit: reads, .. } = inputs.store.parts();
        let common = std::mem::take(&mut tally.common);
        self.add_common_sums(&mut tally, &common);

        let mut stored_totals = self.stored.clone();
        let highest = [
            ("report_hands", self.read_hands(reads, &mut stored_totals, &mut tally).await?),
            ("report_seats", self.read_seats(reads, &mut stored_totals, &mut tally).await?),
            ("report_openings", self.read_openings(reads, &mut stored_totals, &tally).await?),
        ];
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
        // If the reports count every damaged entry as unreadable, their totals lack the same entries as ours.
        let may_count_damage = tally.has_damaged_transfer && self.unreadable < tally.damaged.len() as u64;
        let has_unchecked_totals = may_count_damage && stored_totals.copy_totals_of_transfers(&tally.counted);
        let mut differences = stored_totals.describe_differences(&tally.counted);
        differences.extend(planted);

        // Either of these is only a further sign of any difference above.
        if differences.is_empty() && self.empty_sums > 0 {
            differences.push(format!("the reports have sums without any hand or transfer: {}", self.empty_sums));
        }
        if differences.is_empty() && self.unreadable > tally.damaged.len() as u64 {
            let (claimed, found) = (self.unreadable, tally.damaged.len());
            differences.push(format!("the reports count {claimed} entries as unreadable, but the log has {found}"));
        }
        Ok(Some(Differences { descriptions: differences, has_unchecked_totals }))
    }

    /// Adds the stored hand rows up to `head` to the totals, and returns the highest log index of any row.
    async fn read_hands(
        &self,
        reads: &dyn ReportAudit,
        stored_totals: &mut DailyTotals,
        tally: &mut Tally,
    ) -> Result<i64, StoreError> {
        let mut highest = i64::MIN;
        let mut first = Some(i64::MIN);

        while let Some(index) = first {
            let page = reads.stored_hands(index, PAGE).await?;
            let size = self.head.size.cast_signed();
            for stored in page.iter().filter(|stored| stored.index < size) {
                if !tally.damaged.contains(&stored.index.cast_unsigned()) {
                    stored_totals.add_hand(stored);
                } else if let (Some((currency, row)), Ok(facts)) = (stored.decode(), Facts::decode(&stored.facts[..])) {
                    let mut batch = Batch::default();
                    count::add_settled_hand(&mut batch, &currency, row.stamp, row.hand, row.number, &facts);
                    self.add_expected_sums(tally, row.stamp.index, &batch);
                }
            }

            highest = page.last().map_or(highest, |last| last.index);
            first = highest.checked_add(1).filter(|_| page.len() == PAGE as usize);
        }
        Ok(highest)
    }

    /// Like `read_hands`, for the deck openings.
    async fn read_openings(
        &self,
        reads: &dyn ReportAudit,
        stored_totals: &mut DailyTotals,
        tally: &Tally,
    ) -> Result<i64, StoreError> {
        let mut highest = i64::MIN;
        let mut first = self.has_totals.then_some(i64::MIN);

        while let Some(index) = first {
            let page = reads.stored_openings(index, PAGE).await?;
            for row @ &(index, ..) in &page {
                highest = index;
                if index < self.head.size.cast_signed() && !tally.damaged.contains(&index.cast_unsigned()) {
                    stored_totals.add_opening(row);
                }
            }
            first = highest.checked_add(1).filter(|_| page.len() == PAGE as usize);
        }
        Ok(highest)
    }

    /// Like `read_hands`, for the seat rows.
    async fn read_seats(
        &self,
        reads: &dyn ReportAudit,
        stored_totals: &mut DailyTotals,
        tally: &mut Tally,
    ) -> Result<i64, StoreError> {
        let mut highest = i64::MIN;
        let mut page = reads.stored_seats(None, PAGE).await?;
        while let Some(last) = page.last() {
            for row in &page {
                highest = highest.max(row.index);
                if row.index >= self.head.size.cast_signed() {
                    continue;
                }
                if !tally.damaged.contains(&row.index.cast_unsigned()) {
                    stored_totals.add_seat(row);
                } else if let Some((currency, player, row)) = row.decode() {
                    let mut batch = Batch::default();
                    count::add_seat_change(&mut batch, &currency, &player, row);
                    self.add_expected_sums(tally, row.stamp.index, &batch);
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
