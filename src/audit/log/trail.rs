//! Checks that each record of a stream has a matching leaf in the log, and that each leaf has a record.

use std::collections::VecDeque;

use super::{Log, Series, place_of};
use crate::audit::Place;
use crate::audit::marks::{Link, Logged};
use crate::audit::rows::PAGE;
use crate::audit::walk::Audit;
use crate::evidence::{Leaf, Subject};
use crate::store::{KnownLeaf, StoreError};

/// A cursor over the leaves of one series, in the order of their numbers.
pub(in crate::audit) struct Trail {
    series: Series,
    page: VecDeque<Entry>,
    /// The number at which the next page begins. `None` after the last page.
    next_page: Option<u64>,
    /// Whether to search the queue too. The queue has no index, so it is searched only once a leaf is missing from the
    /// log.
    with_queue: bool,
    /// The index of the previous record's leaf.
    previous: Option<u64>,
    pub logged: Logged,
    /// A record or hand that the replay has not reached yet, but whose leaf an earlier audit has checked. Its saved
    /// hash is compared instead of the leaves up to that point, which are not hashed again and so would prove nothing.
    due: Option<Link>,
}

struct Entry {
    number: u64,
    leaf: Leaf,
    stored: KnownLeaf,
}

impl Trail {
    /// Whether the leaf with the given number comes before the next audit's resume point. The leaf must already have
    /// been compared with its record.
    pub const fn is_logged(&self, number: u64) -> bool {
        number <= self.logged.link.number
    }

    /// Returns the next leaf if its number is at most `last`.
    async fn next_up_to(&mut self, log: Log<'_>, last: u64) -> Result<Option<Entry>, StoreError> {
        if let (true, Some(first)) = (self.page.is_empty(), self.next_page) {
            let keys = self.series.key(first)..self.series.key(u64::MAX);
            self.take_page(log.reads.leaves_by_key(keys, self.with_queue, PAGE).await?);
        }
        Ok(self.page.pop_front_if(|entry| entry.number <= last))
    }

    fn take_page(&mut self, rows: Vec<KnownLeaf>) {
        let is_full = rows.len() >= PAGE as usize;
        // Skip unreadable leaves, because the tree check reports them.
        let entry = |stored: KnownLeaf| {
            let leaf = Leaf::decode(&stored.bytes).ok()?;
            let (series, number) = Series::of(&leaf.subject);
            (series == self.series).then_some(Entry { number, leaf, stored })
        };
        let mut entries: Vec<Entry> = rows.into_iter().filter_map(entry).collect();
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
    pub(in crate::audit) fn trail(&self, series: Series, done: u64) -> Trail {
        let logged = self.start().map_or_else(Logged::default, |start| start.logged(&series));
        if self.start().is_some() {
            self.reached(|reached| reached.replayed.insert(series.clone()));
        }
        let next_page = logged.leaf.map_or(Some(0), |_| logged.link.number.checked_add(1));
        let due = Some(logged.link).filter(|link| link.number > done);
        Trail { series, page: VecDeque::new(), next_page, with_queue: false, previous: logged.leaf, logged, due }
    }

    /// Compares the next record of a series with its leaf. The record must have been stored before `trail` was created.
    /// Returns the leaf's index if this audit has read the leaf and it has left the queue.
    pub(in crate::audit) async fn follow(
        &mut self,
        trail: &mut Trail,
        record: &Leaf,
    ) -> Result<Option<u64>, StoreError> {
        let (_, number) = Series::of(&record.subject);
        let link = Link { number, hash: record.hash.0 };
        if trail.due.is_some_and(|due| number <= due.number) {
            trail.due.take_if(|due| *due == link);
            return Ok(None);
        }
        let mut leaves = self.leaves_up_to(trail, number).await?;
        if leaves.is_empty() && !trail.with_queue {
            (trail.with_queue, trail.next_page) = (true, Some(number));
            trail.page.clear();
            leaves = self.leaves_up_to(trail, number).await?;
        }
        let Some(first) = leaves.first() else {
            if self.log.is_some() {
                self.add_log_finding(place_of(&record.subject), "it is not in the log".to_owned());
            }
            return Ok(None);
        };
        for entry in leaves.iter().filter(|entry| entry.leaf != *record) {
            let what = match (&entry.leaf.subject, &record.subject) {
                (Subject::Hand { hand, .. }, stored) if entry.leaf.subject != *stored => {
                    format!("{} has the hand {hand} in its place", name(&entry.stored))
                }
                _ => format!("it differs from {}, which has the hash {}", name(&entry.stored), entry.leaf.hash),
            };
            self.add_log_finding(place_of(&record.subject), what);
        }
        for again in &leaves[1..] {
            let what = format!("it is logged twice: in {}, and in {}", name(&first.stored), name(&again.stored));
            self.add_log_finding(place_of(&record.subject), what);
        }
        match (trail.previous, first.stored.index) {
            (_, None) => self.report.coverage.queued += 1,
            (Some(previous), Some(index)) if index < previous => {
                let what =
                    format!("it is out of order: it has leaf {index}, but the one before it has leaf {previous}");
                self.add_log_finding(place_of(&record.subject), what);
            }
            _ => {}
        }
        trail.previous = first.stored.index;
        if first.stored.index.is_some_and(|index| index < self.boundary()) {
            trail.logged = Logged { link, leaf: first.stored.index };
        }
        Ok(first.stored.index)
    }

    /// Reports any leaves that remain after the last record of a series. `open` is the number of the open hand, if any.
    pub(in crate::audit) async fn end_trail(&mut self, mut trail: Trail, open: Option<u64>) -> Result<(), StoreError> {
        if let Some(Link { number, .. }) = trail.due {
            let step = if matches!(trail.series, Series::Hands(_)) { "hand" } else { "record" };
            let at = trail.series.table().map(Place::table).unwrap_or_default();
            self.add_log_finding(at, format!("{step} {number} is missing, or has changed since an earlier check"));
        }
        while let Some(entry) = self.next_leaf(&mut trail, u64::MAX).await? {
            if !self.was_logged_before(&entry) {
                continue;
            }
            let how =
                if open == Some(entry.number) { "it is open, but its end is" } else { "it is missing, but it is" };
            self.add_log_finding(place_of(&entry.leaf.subject), format!("{how} in {}", name(&entry.stored)));
        }
        Ok(())
    }

    /// Returns the leaves with the given number. Reports any remaining leaves with lower numbers, because they have no
    /// record.
    async fn leaves_up_to(&mut self, trail: &mut Trail, number: u64) -> Result<Vec<Entry>, StoreError> {
        let mut leaves = Vec::new();
        while let Some(entry) = self.next_leaf(trail, number).await? {
            if entry.number == number {
                leaves.push(entry);
            } else {
                let what = format!("it is missing, but it is in {}", name(&entry.stored));
                self.add_log_finding(place_of(&entry.leaf.subject), what);
            }
        }
        Ok(leaves)
    }

    /// Returns the next leaf if its number is at most `last`. The leaf is counted as compared, so the caller must
    /// compare it with the records.
    async fn next_leaf(&mut self, trail: &mut Trail, last: u64) -> Result<Option<Entry>, StoreError> {
        let Some(log) = self.log else { return Ok(None) };
        let next = trail.next_up_to(log, last).await?;
        if let Some(entry) = next.as_ref().filter(|entry| self.was_logged_before(entry))
            && let Some(index) = entry.stored.index
        {
            self.compared.add(self.scope.salt, index, &entry.stored.bytes);
        }
        Ok(next)
    }

    /// Whether the leaf was in the log when the audit began. A newer leaf's record may have been stored after its table
    /// or wallet row was read.
    fn was_logged_before(&self, entry: &Entry) -> bool {
        self.log.zip(entry.stored.index).is_some_and(|(log, index)| index < log.state.leaves)
    }
}

fn name(leaf: &KnownLeaf) -> String {
    leaf.index.map_or_else(|| "the queue of the log".to_owned(), |index| format!("leaf {index} of the log"))
}
