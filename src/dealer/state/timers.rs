//! The timers that tell the dealer when to check a table for due tasks. A single queue serves all tables.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::mem;

use parking_lot::Mutex;
use tokio::sync::Notify;

use super::records::TableCursor;
use super::table::CachedTable;
use super::turn_fairness::{MAX_LAG, MAX_STALL, QueueWait};
use crate::engine::Interruptions;
use crate::ledger::TableId;
use crate::record::Micros;

/// The initial backoff after a failure, in microseconds. It doubles with each failure, up to `MAX_BACKOFF`.
const MIN_BACKOFF: i64 = 1_000_000;
const MAX_BACKOFF: i64 = 3_600_000_000;

/// A scheduled check of one table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Timer {
    at: Micros,
    /// The table state that the timer was set for. If another dealer has changed the table since, that dealer owns the
    /// timer. `None` means that the table is checked regardless of its state.
    pub cursor: Option<TableCursor>,
    /// The number of consecutive failures at this table.
    failures: u32,
    /// When the queue was last polled before this timer was set. This can be later than the due time `at`.
    set_at: Micros,
    /// The period that the timer spent waiting in the queue. Only `take_due` sets this.
    pub queued: QueueWait,
}

/// The timers of all tables whose latest change was made by this dealer.
#[derive(Default)]
pub(crate) struct Timers {
    queue: Mutex<Queue>,
    /// Wakes the task that waits for timers when the earliest due time may have changed.
    pub wake: Notify,
}

#[derive(Default)]
struct Queue {
    by_table: HashMap<TableId, Timer>,
    by_time: BTreeSet<(Micros, TableId)>,
    /// The tables whose due timer is being handled. With a distant database, that can take seconds.
    firing: BTreeSet<TableId>,
    /// The tables that this dealer changed during an open hand, each with its last known position.
    followed: BTreeMap<TableId, TableCursor>,
    /// The tables that have no task during a stop or a lapse, each with its last known position and what it waits for.
    waiting_for_play: BTreeMap<TableId, (TableCursor, Interruptions)>,
    /// The tables that had no task when they were last checked, each with the time until which searches skip it.
    skipped: BTreeMap<TableId, Micros>,
    polled_at: Micros,
    /// When the last long gap between polls ended. A gap is caused by a stall or by an idle period.
    moving_since: Micros,
}

impl Queue {
    fn remove(&mut self, table: TableId) -> Option<Timer> {
        let timer = self.by_table.remove(&table)?;
        self.by_time.remove(&(timer.at, table));
        Some(timer)
    }

    /// Sets a table's timer, and returns whether it is the earliest in the queue.
    fn set(&mut self, table: TableId, at: Micros, cursor: Option<TableCursor>, failures: u32) -> bool {
        // Keep `set_at` if the deadline is unchanged. Otherwise any table change would restart the clock of a player
        // who is already out of time.
        let set_at = self.remove(table).filter(|old| old.at == at).map_or(self.polled_at, |old| old.set_at);
        self.by_table.insert(table, Timer { at, cursor, failures, set_at, queued: QueueWait::default() });
        self.by_time.insert((at, table));
        self.by_time.first() == Some(&(at, table))
    }

    fn queue_wait(&self, timer: &Timer) -> QueueWait {
        QueueWait { from: timer.at.max(timer.set_at).max(self.moving_since), until: self.polled_at }
    }

    /// Detects a long pause since the last poll, and makes all timers due if the clock was set back. Small backward
    /// steps are normal, because the dealer regularly resynchronises with the database's clock.
    fn detect_stall_or_rewind(&mut self, now: Micros, network_delay: i64) {
        let pause = now.0.saturating_sub(mem::replace(&mut self.polled_at, now).0);
        if !(-MAX_LAG..=MAX_STALL + network_delay).contains(&pause) {
            self.moving_since = now;
        }
        if pause < -MAX_LAG {
            for (table, timer) in self.by_table.clone() {
                self.set(table, now, timer.cursor, timer.failures);
            }
        }
    }
}

impl Timers {
    /// Sets or removes the timer of a table after a commit.
    pub fn update_after_commit(&self, before: &CachedTable, after: &CachedTable, interruptions: Interruptions) {
        match after.next_task(interruptions) {
            Some(scheduled) => self.set(after.id, scheduled.at, Some(TableCursor::at_end_of(after))),
            None if interruptions.combined().is_stopped() => {
                self.queue.lock().remove(after.id);
                self.wait_for_play(after, interruptions);
            }
            // Most tables have no timer, and need no lock here.
            None if before.next_task(interruptions).is_none() => {}
            None => drop(self.queue.lock().remove(after.id)),
        }
    }

    pub fn set(&self, table: TableId, at: Micros, cursor: Option<TableCursor>) {
        if self.queue.lock().set(table, at, cursor, 0) {
            self.wake.notify_one();
        }
    }

    /// Sets a timer unless the table already has one, which would be based on newer information.
    pub fn set_if_none(&self, table: TableId, at: Micros, cursor: Option<TableCursor>) {
        let mut queue = self.queue.lock();
        if !queue.by_table.contains_key(&table) && queue.set(table, at, cursor, 0) {
            self.wake.notify_one();
        }
    }

    /// Schedules a check after a commit that failed or has an unknown outcome. This never postpones an earlier timer,
    /// because a player could otherwise stop the clock with failing calls.
    pub fn schedule_table_recheck(&self, table: TableId) {
        let mut queue = self.queue.lock();
        let soon = Micros(queue.polled_at.0.saturating_add(MIN_BACKOFF));
        let at = queue.by_table.get(&table).map_or(soon, |timer| timer.at.min(soon));
        queue.set(table, at, None, 0);
    }

    /// Schedules a retry, unless the table already has a new timer. A transient failure resets the backoff.
    pub fn schedule_retry(&self, table: TableId, now: Micros, failed: Timer, is_transient: bool) {
        let mut queue = self.queue.lock();
        if !queue.by_table.contains_key(&table) {
            let failures = if is_transient { 0 } else { failed.failures + 1 };
            let backoff = MIN_BACKOFF.saturating_mul(1 << failures.saturating_sub(1).min(20)).min(MAX_BACKOFF);
            queue.set(table, Micros(now.0.saturating_add(backoff)), None, failures);
        }
    }

    /// Makes the takeover job skip a table that has no task. This sets no timer, or the table would be read forever.
    pub fn skip_until(&self, table: TableId, until: Micros) {
        self.queue.lock().skipped.insert(table, until);
    }

    /// Stops skipping the tables whose time has come. A time after `latest` means that the clock was set back.
    pub fn end_skips(&self, now: Micros, latest: Micros) {
        self.queue.lock().skipped.retain(|_, until| now < *until && *until <= latest);
    }

    /// Whether the table is skipped, or has a timer that is due by `until` or is waiting to retry after a failure. Any
    /// other timer does not count, because another dealer may have changed the table since it was set.
    pub fn is_scheduled(&self, table: TableId, until: Micros) -> bool {
        let queue = self.queue.lock();
        queue.skipped.contains_key(&table)
            || queue.by_table.get(&table).is_some_and(|timer| timer.at <= until || timer.failures > 0)
    }

    /// Whether the table has a timer that applies to this snapshot.
    pub fn has_timer_for(&self, table: &CachedTable) -> bool {
        let queue = self.queue.lock();
        let Some(timer) = queue.by_table.get(&table.id) else { return false };
        timer.cursor.is_none_or(|cursor| cursor == TableCursor::at_end_of(table))
    }

    /// Whether any table whose timer is queued or firing satisfies `predicate`.
    pub fn any(&self, predicate: impl FnMut(TableId) -> bool) -> bool {
        let queue = self.queue.lock();
        queue.by_table.keys().chain(&queue.firing).copied().any(predicate)
    }

    /// Records that the work for a timer from [`Timers::take_due`] has ended.
    pub fn finish_firing(&self, table: TableId) {
        self.queue.lock().firing.remove(&table);
    }

    /// Removes and returns the earliest timer, if it is due. Other due timers stay queued, so that their tables do not
    /// appear to lack a timer. A pause of `network_delay` is no stall, because the queue waits for the database.
    pub fn take_due(&self, now: Micros, network_delay: i64) -> Option<(TableId, Timer)> {
        let mut queue = self.queue.lock();
        queue.detect_stall_or_rewind(now, network_delay);
        let &(_, table) = queue.by_time.first().filter(|(at, _)| *at <= now)?;
        let timer = queue.remove(table)?;
        queue.firing.insert(table);
        Some((table, Timer { queued: queue.queue_wait(&timer), ..timer }))
    }

    /// Returns the period that this table's timer has spent waiting in the queue so far.
    pub fn queue_wait(&self, table: TableId) -> QueueWait {
        let queue = self.queue.lock();
        queue.by_table.get(&table).map_or_default(|timer| queue.queue_wait(timer))
    }

    /// Returns each table whose timer was set for a known state, with the cursor of that state.
    pub fn cursors(&self) -> Vec<(TableId, TableCursor)> {
        let queue = self.queue.lock();
        queue.by_time.iter().filter_map(|(_, table)| Some((*table, queue.by_table.get(table)?.cursor?))).collect()
    }

    /// Reschedules a table's timer to the earlier time `at`. Does nothing if the timer is already due by then.
    pub fn bring_forward(&self, table: TableId, at: Micros) {
        let mut queue = self.queue.lock();
        if let Some(&timer) = queue.by_table.get(&table).filter(|timer| timer.at > at) {
            queue.set(table, at, timer.cursor, timer.failures);
            self.wake.notify_one();
        }
    }

    /// Returns the due time of the earliest timer.
    pub fn earliest_due_time(&self) -> Option<Micros> {
        self.queue.lock().by_time.first().map(|(at, _)| *at)
    }
}

/// Tracks the hands that another dealer may continue without knowing that their table has changed.
impl Timers {
    /// Starts following the table's hand if it is open, and otherwise stops following the table.
    pub fn follow(&self, table: &CachedTable) {
        if table.latest_hand().is_some_and(|hand| hand.is_open()) {
            self.queue.lock().followed.insert(table.id, TableCursor::at_end_of(table));
        } else {
            self.unfollow(table.id);
        }
    }

    pub fn unfollow(&self, table: TableId) {
        self.queue.lock().followed.remove(&table);
    }

    pub fn followed(&self) -> Vec<(TableId, TableCursor)> {
        self.queue.lock().followed.iter().map(|(table, seen)| (*table, *seen)).collect()
    }

    /// Sets the timer of a followed table whose position has advanced from `seen`.
    pub fn update_followed_timer(&self, seen: TableCursor, current: &CachedTable, interruptions: Interruptions) {
        let table = current.id;
        let cursor = TableCursor::at_end_of(current);
        let mut queue = self.queue.lock();
        // This dealer committed a change in the meantime, and that commit set a more recent timer.
        if queue.followed.get(&table) != Some(&seen) {
            return;
        }

        if cursor.hand == seen.hand && current.table.hand().is_open() {
            queue.followed.insert(table, cursor);
        } else {
            queue.followed.remove(&table);
        }

        let Some(scheduled) = current.next_task_for_follower(interruptions) else { return };
        match queue.by_table.get(&table).copied().filter(|timer| timer.cursor.is_none()) {
            Some(check) => queue.set(table, scheduled.at.min(check.at), None, check.failures),
            None => queue.set(table, scheduled.at, Some(cursor), 0),
        };
        self.wake.notify_one();
    }
}

/// Tracks the tables that need no timer until play resumes, so that they are not loaded again and again.
impl Timers {
    pub fn wait_for_play(&self, table: &CachedTable, interruptions: Interruptions) {
        self.queue.lock().waiting_for_play.insert(table.id, (TableCursor::at_end_of(table), interruptions));
    }

    /// Returns the position at which the table began to wait, if it is waiting.
    pub fn waiting_position(&self, table: TableId) -> Option<TableCursor> {
        self.queue.lock().waiting_for_play.get(&table).map(|(cursor, _)| *cursor)
    }

    /// Schedules a check of each table that began to wait under other interruptions than the `current` ones.
    pub fn end_wait_for_play(&self, now: Micros, current: Interruptions) {
        let ended: Vec<_> = self.queue.lock().waiting_for_play.extract_if(.., |_, (_, at)| *at != current).collect();
        for (table, (cursor, _)) in ended {
            self.set_if_none(table, now, Some(cursor));
        }
    }
}
