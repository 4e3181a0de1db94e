//! Checks that each record of a stream has a matching leaf in the log, and that each leaf has a record.

use std::collections::VecDeque;

use super::{LeafSeries, LogSnapshot, finding_location};
use crate::audit::FindingLocation;
use crate::audit::baselines::{ChainLink, LoggedEntry};
use crate::audit::context::Audit;
use crate::audit::rows::PAGE;
use crate::evidence::{Leaf, Subject};
use crate::store::{KnownLeaf, StoreError};

/// A cursor over the leaves of one series, in the order of their numbers.
pub(in crate::audit) struct LeafSequence {
    series: LeafSeries,
    page: VecDeque<NumberedLeaf>,
    /// The number at which the next page begins. `None` after the last page.
    next_page: Option<u64>,
    /// Whether to search the queue of new leaves too. The queue has no database index, so it is searched only after a
    /// leaf turns out to be missing from the log.
    with_queue: bool,
    /// The log index of the previous record's leaf.
    previous: Option<u64>,
    pub logged: LoggedEntry,
    /// The last record or hand whose leaf an earlier audit checked. `None` once the replay has reached it with the same
    /// hash. Up to that point, the replay is not compared with the leaves. This audit does not hash those leaves again,
    /// so they would prove nothing.
    pending_link: Option<ChainLink>,
}

struct NumberedLeaf {
    number: u64,
    leaf: Leaf,
    stored: KnownLeaf,
}

impl LeafSequence {
    /// Whether the leaf with the given number comes before the next audit's resume point. The leaf must already have
    /// been compared with its record.
    pub const fn is_logged(&self, number: u64) -> bool {
        number <= self.logged.link.number
    }

    /// Returns the next leaf if its number is at most `last`.
    async fn next_leaf_up_to(&mut self, log: LogSnapshot<'_>, last: u64) -> Result<Option<NumberedLeaf>, StoreError> {
        if let (true, Some(first)) = (self.page.is_empty(), self.next_page) {
            let keys = self.series.leaf_key(first)..self.series.leaf_key(u64::MAX);
            self.load_page(log.reads.leaves_by_key(keys, self.with_queue, PAGE).await?);
        }
        Ok(self.page.pop_front_if(|entry| entry.number <= last))
    }

    fn load_page(&mut self, rows: Vec<KnownLeaf>) {
        let is_full = rows.len() >= PAGE as usize;

        // Skip unreadable leaves, because the tree check reports them.
        let entry = |stored: KnownLeaf| {
            let leaf = Leaf::decode(&stored.bytes).ok()?;
            let (series, number) = LeafSeries::from_subject(&leaf.subject);
            (series == self.series).then_some(NumberedLeaf { number, leaf, stored })
        };
        let mut entries: Vec<NumberedLeaf> = rows.into_iter().filter_map(entry).collect();
        entries.sort_unstable_by_key(|entry| (entry.number, entry.stored.index.unwrap_or(u64::MAX)));

        self.next_page = entries.last().filter(|_| is_full).map(|last| last.number);
        // Start the next page at the last number again, because a page may end between two leaves that share it.
        match entries.partition_point(|entry| Some(entry.number) < self.next_page) {
            0 => self.next_page = self.next_page.and_then(|number| number.checked_add(1)),
            whole => entries.truncate(whole),
        }
        self.page = entries.into();
    }
}

impl Audit<'_> {
    /// Creates a cursor over the leaves of `series`, for a replay that starts after number `done`.
    pub(in crate::audit) fn leaf_sequence(&self, series: LeafSeries, done: u64) -> LeafSequence {
        let logged =
            self.starting_baselines().map_or_else(LoggedEntry::default, |start| start.last_logged_entry(&series));
        if self.starting_baselines().is_some() {
            self.with_next_baselines(|reached| reached.replayed.insert(series.clone()));
        }

        let next_page = logged.leaf.map_or(Some(0), |_| logged.link.number.checked_add(1));
        let pending_link = Some(logged.link).filter(|link| link.number > done);
        LeafSequence {
            series,
            page: VecDeque::new(),
            next_page,
            with_queue: false,
            previous: logged.leaf,
            logged,
            pending_link,
        }
    }

    /// Compares the next record of a series with its leaf. The record must have been stored before `sequence` was
    /// created. Returns the leaf's log index, or `None` if the leaf is missing, is still queued, or was checked by an
    /// earlier audit.
    pub(in crate::audit) async fn compare_with_leaf(
        &mut self,
        sequence: &mut LeafSequence,
        record: &Leaf,
    ) -> Result<Option<u64>, StoreError> {
        let (_, number) = LeafSeries::from_subject(&record.subject);
        let link = ChainLink { number, hash: record.hash.0 };
        if sequence.pending_link.is_some_and(|due| number <= due.number) {
            sequence.pending_link.take_if(|due| *due == link);
            return Ok(None);
        }

        let mut leaves = self.take_leaves_with_number(sequence, number).await?;
        if leaves.is_empty() && !sequence.with_queue {
            (sequence.with_queue, sequence.next_page) = (true, Some(number));
            sequence.page.clear();
            leaves = self.take_leaves_with_number(sequence, number).await?;
        }

        let Some(first) = leaves.first() else {
            if self.log.is_some() {
                self.add_log_finding(finding_location(&record.subject), "it is not in the log".to_owned());
            }
            return Ok(None);
        };

        for entry in leaves.iter().filter(|entry| entry.leaf != *record) {
            let what = match (&entry.leaf.subject, &record.subject) {
                (Subject::Hand { hand, .. }, stored) if entry.leaf.subject != *stored => {
                    format!("{} has the hand {hand} in its place", describe_leaf(&entry.stored))
                }
                _ => {
                    format!("it differs from {}, which has the hash {}", describe_leaf(&entry.stored), entry.leaf.hash)
                }
            };
            self.add_log_finding(finding_location(&record.subject), what);
        }

        for duplicate in &leaves[1..] {
            let what = format!(
                "it is logged twice: in {}, and in {}",
                describe_leaf(&first.stored),
                describe_leaf(&duplicate.stored)
            );
            self.add_log_finding(finding_location(&record.subject), what);
        }

        match (sequence.previous, first.stored.index) {
            (_, None) => self.report.coverage.queued += 1,
            (Some(previous), Some(index)) if index < previous => {
                let what =
                    format!("it is out of order: it has leaf {index}, but the one before it has leaf {previous}");
                self.add_log_finding(finding_location(&record.subject), what);
            }
            _ => {}
        }

        sequence.previous = first.stored.index;
        if first.stored.index.is_some_and(|index| index < self.first_leaf_of_next_audit()) {
            sequence.logged = LoggedEntry { link, leaf: first.stored.index };
        }
        Ok(first.stored.index)
    }

    /// Reports the leaves that remain after the last record of a series, unless they were added during the audit.
    /// `open` is the number of the open hand, if any.
    pub(in crate::audit) async fn finish_sequence(
        &mut self,
        mut sequence: LeafSequence,
        open: Option<u64>,
    ) -> Result<(), StoreError> {
        if let Some(ChainLink { number, .. }) = sequence.pending_link {
            let step = if matches!(sequence.series, LeafSeries::Hands(_)) { "hand" } else { "record" };
            let at = sequence.series.table().map(FindingLocation::table).unwrap_or_default();
            self.add_log_finding(at, format!("{step} {number} is missing, or has changed since an earlier check"));
        }

        while let Some(entry) = self.next_leaf(&mut sequence, u64::MAX).await? {
            if !self.predates_audit(&entry) {
                continue;
            }

            let how =
                if open == Some(entry.number) { "it is open, but its end is" } else { "it is missing, but it is" };
            self.add_log_finding(
                finding_location(&entry.leaf.subject),
                format!("{how} in {}", describe_leaf(&entry.stored)),
            );
        }
        Ok(())
    }

    /// Returns the leaves with the given number. Reports any remaining leaves with lower numbers, because they have no
    /// record.
    async fn take_leaves_with_number(
        &mut self,
        sequence: &mut LeafSequence,
        number: u64,
    ) -> Result<Vec<NumberedLeaf>, StoreError> {
        let mut leaves = Vec::new();
        while let Some(entry) = self.next_leaf(sequence, number).await? {
            if entry.number == number {
                leaves.push(entry);
            } else {
                let what = format!("it is missing, but it is in {}", describe_leaf(&entry.stored));
                self.add_log_finding(finding_location(&entry.leaf.subject), what);
            }
        }
        Ok(leaves)
    }

    /// Returns the next leaf if its number is at most `last`. A leaf that predates the audit is counted as compared, so
    /// the caller must compare it with the records.
    async fn next_leaf(&mut self, sequence: &mut LeafSequence, last: u64) -> Result<Option<NumberedLeaf>, StoreError> {
        let Some(log) = self.log else { return Ok(None) };
        let next = sequence.next_leaf_up_to(log, last).await?;
        if let Some(entry) = next.as_ref().filter(|entry| self.predates_audit(entry))
            && let Some(index) = entry.stored.index
        {
            self.compared.add_leaf(self.scope.salt, index, &entry.stored.bytes);
        }
        Ok(next)
    }

    /// Whether the leaf was in the log when the audit began. If it was not, its record may have been stored after the
    /// audit read the row of the table or wallet.
    fn predates_audit(&self, entry: &NumberedLeaf) -> bool {
        self.log.zip(entry.stored.index).is_some_and(|(log, index)| index < log.state.leaves)
    }
}

fn describe_leaf(leaf: &KnownLeaf) -> String {
    leaf.index.map_or_else(|| "the queue of the log".to_owned(), |index| format!("leaf {index} of the log"))
}
