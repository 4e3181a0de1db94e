//! Checks that each record of a stream has a matching leaf in the log, and that each leaf has a record.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::series::{Fingerprint, LeafSeries, finding_location};
use super::tree::{HashedTree, LEAVES_PER_PAGE};
use crate::audit::context::{Findings, Inputs, LogSnapshot, PAGE};
use crate::audit::data::{ChainLink, FindingLocation, LoggedEntry};
use crate::evidence::{Leaf, Subject};
use crate::record::Seq;
use crate::store::{KnownLeaf, StoreError, StoredTable};

/// The leaves that have been compared with records.
#[derive(Default)]
pub struct ComparedLeaves {
    pub fingerprint: Fingerprint,
    /// The series that had new entries to replay. Only an incremental audit collects them.
    replayed: BTreeSet<LeafSeries>,
}

impl ComparedLeaves {
    pub fn merge(&mut self, other: ComparedLeaves) {
        self.fingerprint.merge(other.fingerprint);
        self.replayed.extend(other.replayed);
    }

    pub fn was_replayed(&self, series: &LeafSeries) -> bool {
        self.replayed.contains(series)
    }
}

/// Where a record's leaf is.
#[derive(Clone, Copy)]
pub enum LeafPosition {
    /// The leaf has this index in the log.
    Logged(u64),
    Queued,
    /// The leaf is missing, or was checked by an earlier audit.
    Unknown,
}

/// A cursor over the leaves of one series, in the order of their numbers.
pub struct LeafSequence {
    series: LeafSeries,
    page: VecDeque<NumberedLeaf>,
    /// The number at which the next page begins. `None` after the last page.
    next_page: Option<u64>,
    page_size: u32,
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
    compared: Fingerprint,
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
            let mut limit = self.page_size;
            let mut rows = log.reads.leaves_by_key(keys.clone(), self.with_queue, limit).await?;
            // A page that is full of leaves of one record would hide the further ones.
            if limit < PAGE && rows.len() >= limit as usize && !has_several_subjects(&rows) {
                limit = PAGE;
                rows = log.reads.leaves_by_key(keys, self.with_queue, limit).await?;
            }
            self.load_page(rows, limit);
        }
        Ok(self.page.pop_front_if(|entry| entry.number <= last))
    }

    fn load_page(&mut self, rows: Vec<KnownLeaf>, limit: u32) {
        let is_full = rows.len() >= limit as usize;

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

    /// Creates a cursor over the leaves of `series`, for a replay that starts after number `done`.
    pub fn new(inputs: &Inputs<'_>, series: LeafSeries, done: u64) -> LeafSequence {
        let logged = series.last_checked_entry(inputs);
        let next_page = logged.leaf.map_or(Some(0), |_| logged.link.number.checked_add(1));
        let pending_link = Some(logged.link).filter(|link| link.number > done);
        LeafSequence {
            series,
            page: VecDeque::new(),
            next_page,
            page_size: PAGE,
            with_queue: false,
            previous: logged.leaf,
            logged,
            pending_link,
            compared: Fingerprint::default(),
        }
    }

    /// Uses `leaves`, if they are known, as the first page. They must be all the leaves that the log has of the series.
    pub fn with_all_leaves(mut self, leaves: Option<Vec<KnownLeaf>>) -> LeafSequence {
        if let Some(leaves) = leaves {
            self.load_page(leaves, PAGE);
        }
        self
    }

    pub const fn in_pages_of(mut self, page_size: u32) -> LeafSequence {
        self.page_size = page_size;
        self
    }

    /// Compares the next record of a series with its leaf. The record must have been stored before this cursor was
    /// created.
    pub async fn compare_with_leaf(
        &mut self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        record: &Leaf,
    ) -> Result<LeafPosition, StoreError> {
        let (_, number) = LeafSeries::from_subject(&record.subject);
        let link = ChainLink { number, hash: record.hash.0 };
        if self.pending_link.is_some_and(|due| number <= due.number) {
            self.pending_link.take_if(|due| *due == link);
            return Ok(LeafPosition::Unknown);
        }

        let mut leaves = self.take_leaves_with_number(inputs, findings, number).await?;
        if leaves.is_empty() && !self.with_queue {
            (self.with_queue, self.next_page) = (true, Some(number));
            self.page.clear();
            leaves = self.take_leaves_with_number(inputs, findings, number).await?;
        }

        let Some(first) = leaves.first() else {
            if inputs.log.is_some() {
                findings.add_log_finding(finding_location(&record.subject), "it is not in the log".to_owned());
            }
            return Ok(LeafPosition::Unknown);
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
            findings.add_log_finding(finding_location(&record.subject), what);
        }

        // The check of the queue reports the duplicates that are still queued.
        for duplicate in leaves[1..].iter().filter(|duplicate| duplicate.stored.index.is_some()) {
            let what = describe_duplicate(first.stored.index, duplicate.stored.index);
            findings.add_log_finding(finding_location(&record.subject), what);
        }

        match (self.previous, first.stored.index) {
            (_, None) => findings.coverage().queued += 1,
            (Some(previous), Some(index)) if index < previous => {
                let what =
                    format!("it is out of order: it has leaf {index}, but the one before it has leaf {previous}");
                findings.add_log_finding(finding_location(&record.subject), what);
            }
            _ => {}
        }

        self.previous = first.stored.index;
        if first.stored.index.is_some_and(|index| index < inputs.first_leaf_of_next_audit()) {
            self.logged = LoggedEntry { link, leaf: first.stored.index };
        }
        Ok(first.stored.index.map_or(LeafPosition::Queued, LeafPosition::Logged))
    }

    /// Reports the leaves that remain after the last record of a series, unless they were added during the audit.
    /// `open` is the number of the open hand, if any.
    pub async fn finish(
        mut self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        compared: &mut ComparedLeaves,
        open: Option<u64>,
    ) -> Result<(), StoreError> {
        if let Some(ChainLink { number, .. }) = self.pending_link {
            let step = if matches!(self.series, LeafSeries::Hands(_)) { "hand" } else { "record" };
            let at = self.series.table().map_or_default(FindingLocation::table);
            findings.add_log_finding(at, format!("{step} {number} is missing, or has changed since an earlier check"));
        }

        while let Some(entry) = self.next_leaf(inputs, u64::MAX).await? {
            if !predates_audit(inputs, &entry) {
                continue;
            }

            let how =
                if open == Some(entry.number) { "it is open, but its end is" } else { "it is missing, but it is" };
            findings.add_log_finding(
                finding_location(&entry.leaf.subject),
                format!("{how} in {}", describe_leaf(&entry.stored)),
            );
        }

        compared.fingerprint.merge(self.compared);
        if inputs.starting_baselines().is_some() {
            compared.replayed.insert(self.series);
        }
        Ok(())
    }

    /// Returns the leaves with the given number. Reports any remaining leaves with lower numbers, because they have no
    /// record.
    async fn take_leaves_with_number(
        &mut self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,

        number: u64,
    ) -> Result<Vec<NumberedLeaf>, StoreError> {
        let mut leaves = Vec::new();
        while let Some(entry) = self.next_leaf(inputs, number).await? {
            if entry.number == number {
                leaves.push(entry);
            } else {
                let what = format!("it is missing, but it is in {}", describe_leaf(&entry.stored));
                findings.add_log_finding(finding_location(&entry.leaf.subject), what);
            }
        }
        Ok(leaves)
    }

    /// Returns the next leaf if its number is at most `last`. A leaf that predates the audit is counted as compared, so
    /// the caller must compare it with the records.
    async fn next_leaf(&mut self, inputs: &Inputs<'_>, last: u64) -> Result<Option<NumberedLeaf>, StoreError> {
        let Some(log) = inputs.log else { return Ok(None) };
        let next = self.next_leaf_up_to(log, last).await?;
        if let Some(entry) = next.as_ref().filter(|entry| predates_audit(inputs, entry))
            && let Some(index) = entry.stored.index
        {
            self.compared.add_leaf(inputs.scope.salt, index, &entry.stored.bytes);
        }
        Ok(next)
    }
}

/// Whether the readable leaves are those of more than one record.
fn has_several_subjects(rows: &[KnownLeaf]) -> bool {
    let mut keys = rows.iter().filter_map(|row| Some(Leaf::decode(&row.bytes).ok()?.subject.key()));
    keys.next().zip(keys.next_back()).is_some_and(|(first, last)| first != last)
}

/// Whether the leaf was in the log when the audit began. If it was not, its record may have been stored after the
/// audit read the row of the table or wallet.
fn predates_audit(inputs: &Inputs<'_>, entry: &NumberedLeaf) -> bool {
    inputs.log.zip(entry.stored.index).is_some_and(|(log, index)| index < log.state.leaves)
}

/// Describes two leaves of one record by their indexes. A queued leaf has none.
fn describe_duplicate(first: Option<u64>, second: Option<u64>) -> String {
    format!("it is logged twice: in {}, and in {}", describe_index(first), describe_index(second))
}

fn describe_leaf(leaf: &KnownLeaf) -> String {
    describe_index(leaf.index)
}

fn describe_index(index: Option<u64>) -> String {
    index.map_or_else(|| "the queue of the log".to_owned(), |index| format!("leaf {index} of the log"))
}

/// Checks that every queued leaf has a record. A leaf is committed with its record, so any table or wallet row that
/// is read afterwards must include that record.
pub async fn check_queued_leaves(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<(), StoreError> {
    let Some(log) = inputs.log.filter(|log| log.state.has_queued) else { return Ok(()) };
    report_repeated_leaves(inputs, findings).await?;

    let mut after = i64::MIN;
    loop {
        let page = log.reads.queued_leaves(after, LEAVES_PER_PAGE).await?;

        let mut lengths = BTreeMap::new();
        for (id, bytes) in &page {
            after = *id;
            let Ok(Leaf { subject, .. }) = Leaf::decode(bytes) else {
                findings.add_log_finding(
                    FindingLocation::default(),
                    format!("the leaf with the id {id} in the queue cannot be read"),
                );
                continue;
            };

            let (series, number) = LeafSeries::from_subject(&subject);
            if !series.is_in_scope(inputs.scope) {
                continue;
            }

            let length = match lengths.get(&series) {
                Some(length) => *length,
                None => expected_leaf_count(inputs, &series).await?.unwrap_or(0),
            };
            lengths.insert(series, length);
            if !(1..=length).contains(&number) {
                findings.add_log_finding(
                    finding_location(&subject),
                    "it is missing, but it is in the queue of the log".to_owned(),
                );
            }
        }

        if page.len() < LEAVES_PER_PAGE as usize {
            return Ok(());
        }
    }
}

/// Reports the queued leaves whose record has another leaf. The feed and the reports would count that record twice.
async fn report_repeated_leaves(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<(), StoreError> {
    let reads = inputs.store.parts().row_audit;

    for (bytes, logged) in reads.repeated_leaves(LEAVES_PER_PAGE).await? {
        let Ok(Leaf { subject, .. }) = Leaf::decode(&bytes) else { continue };
        if LeafSeries::from_subject(&subject).0.is_in_scope(inputs.scope) {
            let what = describe_duplicate(logged.map(i64::cast_unsigned), None);
            findings.add_log_finding(finding_location(&subject), what);
        }
    }
    Ok(())
}

/// Reports the leaves that were hashed but never compared with a record. In an intact database there are no such
/// leaves, and this function reads nothing.
pub async fn report_unmatched_leaves(
    inputs: &Inputs<'_>,
    findings: &mut Findings,
    tree: Option<&HashedTree>,
    mut compared: ComparedLeaves,
) -> Result<(), StoreError> {
    let (Some(log), Some(tree)) = (inputs.log, tree) else { return Ok(()) };

    // Skip the scan in a single-table audit, because that audit compares the table's leaves even if the table's row
    // is missing.
    let mut next = if inputs.scope.only.is_some() { log.state.leaves } else { inputs.first_leaf_index() };
    while compared.fingerprint != tree.fingerprint && next < log.state.leaves {
        let page = log.reads.first_leaves_in_range(next..log.state.leaves, LEAVES_PER_PAGE).await?;
        next = page.last().map_or(log.state.leaves, |last| last.index + 1);

        for leaf in page.iter().filter_map(|stored| Leaf::decode(&stored.bytes).ok()) {
            let (series, number) = LeafSeries::from_subject(&leaf.subject);
            let done = series.last_checked_entry(inputs).link.number;
            if (1..=done).contains(&number) {
                findings.add_log_finding(
                    finding_location(&leaf.subject),
                    "it is logged again since the last check".to_owned(),
                );
            } else if number.checked_sub(1) == Some(done) && !was_compared(inputs, &compared, &series).await? {
                // Each series has its own limit on the number of listed findings.
                let mut part = Findings::default();
                LeafSequence::new(inputs, series, done).finish(inputs, &mut part, &mut compared, None).await?;
                findings.merge(part);
            }
        }
    }

    if compared.fingerprint != tree.fingerprint {
        let what = "some of its leaves belong to no table or wallet, or its index `tlog_keys` is wrong";
        findings.add_log_finding(FindingLocation::default(), what.to_owned());
    }
    Ok(())
}

/// Whether a table or wallet replay has compared the leaves of `series`.
async fn was_compared(inputs: &Inputs<'_>, compared: &ComparedLeaves, series: &LeafSeries) -> Result<bool, StoreError> {
    Ok(if inputs.starting_baselines().is_some() {
        compared.was_replayed(series)
    } else {
        expected_leaf_count(inputs, series).await?.is_some()
    })
}

/// Returns the number of leaves that `series` should have, according to the current row of its table or wallet.
/// Returns `None` if there is no row.
async fn expected_leaf_count(inputs: &Inputs<'_>, series: &LeafSeries) -> Result<Option<u64>, StoreError> {
    let ended = |row: StoredTable| row.hands.saturating_sub(row.latest.is_some_and(|hand| hand.is_open).into());
    let length = match series {
        LeafSeries::Hands(table) => inputs.store.table(*table).await.map(|row| row.map(ended)),
        LeafSeries::Table(table) => inputs.store.table(*table).await.map(|row| row.map(|row| row.record.seq.0)),
        LeafSeries::Wallet(player) => {
            inputs.store.wallet(player).await.map(|(_, row)| (row.tip.seq != Seq(0)).then_some(row.tip.seq.0))
        }
    };
    match length {
        // Accept any number of leaves, because the table or wallet replay reports the corrupt row.
        Err(StoreError::Corrupt(_)) => Ok(Some(u64::MAX)),
        length => length,
    }
}
