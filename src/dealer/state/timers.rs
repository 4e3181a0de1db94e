//! When the dealer must check a table without a request. One queue serves all tables, however many there are.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::mem;

use parking_lot::Mutex;
use tokio::sync::Notify;

use super::cursor::TablePlace;
use super::fair_time::{MAX_LAG, MAX_STALL, Queued};
use super::table::CachedTable;
use crate::ledger::TableId;
use crate::record::Micros;

/// The backoff after a failure, in microseconds. It doubles from the first to the second value.
const MIN_BACKOFF: i64 = 1_000_000;
const MAX_BACKOFF: i64 = 3_600_000_000;

/// When to check a table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Timer {
    at: Micros,
    /// The state that the timer was set for. If another dealer has played on since, that dealer has the timer. `None`:
    /// check in any case.
    pub cursor: Option<TablePlace>,
    /// How many times the dealer has failed at this table.
    failures: u32,
    /// The last poll of the queue before this timer was set. That can be after `at`.
    set_at: Micros,
    /// Its wait in the queue. Only `take_due` sets this.
    pub queued: Queued,
}

/// The timers of all tables that this dealer has changed last.
#[derive(Default)]
pub(crate) struct Timers {
    queue: Mutex<Queue>,
    /// Notified when the first timer has changed.
    pub wake: Notify,
}

#[derive(Default)]
struct Queue {
    by_table: HashMap<TableId, Timer>,
    by_time: BTreeSet<(Micros, TableId)>,
    /// The tables that this dealer has changed during their hand, each as it was last seen.
    followed: BTreeMap<TableId, TablePlace>,
    polled_at: Micros,
    /// When the last stall or idle period ended.
    moving_since: Micros,
}

impl Queue {
    fn remove(&mut self, table: TableId) -> Option<Timer> {
        let timer = self.by_table.remove(&table)?;
        self.by_time.remove(&(timer.at, table));
        Some(timer)
    }

    /// Returns whether this is the first timer now.
    fn set(&mut self, table: TableId, at: Micros, cursor: Option<TablePlace>, failures: u32) -> bool {
        // Keep the waiting time. Otherwise any change of the table would give a late player their time again.
        let set_at = self.remove(table).filter(|old| old.at == at).map_or(self.polled_at, |old| old.set_at);
        self.by_table.insert(table, Timer { at, cursor, failures, set_at, queued: Queued::default() });
        self.by_time.insert((at, table));
        self.by_time.first() == Some(&(at, table))
    }

    fn queued(&self, timer: &Timer) -> Queued {
        Queued { from: timer.at.max(timer.set_at).max(self.moving_since), until: self.polled_at }
    }

    /// Detects a long pause since the last poll. If the clock was set back, all timers are due. Small steps are normal,
    /// because the clock of the database is read again and again.
    fn poll(&mut self, now: Micros) {
        let pause = now.0.saturating_sub(mem::replace(&mut self.polled_at, now).0);
        if !(-MAX_LAG..=MAX_STALL).contains(&pause) {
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
    pub fn renew(&self, before: &CachedTable, after: &CachedTable) {
        match after.duty() {
            Some(duty) => self.set(after.id, duty.at, Some(TablePlace::of(after))),
            // Most tables have no timer, and need no lock here.
            None if before.duty().is_none() => {}
            None => drop(self.queue.lock().remove(after.id)),
        }
    }

    pub fn set(&self, table: TableId, at: Micros, cursor: Option<TablePlace>) {
        if self.queue.lock().set(table, at, cursor, 0) {
            self.wake.notify_one();
        }
    }

    /// Sets a timer, unless the table has one. Whoever has set that one knows more.
    pub fn set_if_none(&self, table: TableId, at: Micros, cursor: Option<TablePlace>) {
        let mut queue = self.queue.lock();
        if !queue.by_table.contains_key(&table) && queue.set(table, at, cursor, 0) {
            self.wake.notify_one();
        }
    }

    /// Schedules a check after a commit that failed or has an unknown outcome. This never delays an earlier timer.
    /// Otherwise a player could stop the clock with calls that fail.
    pub fn check_soon(&self, table: TableId) {
        let mut queue = self.queue.lock();
        let soon = Micros(queue.polled_at.0.saturating_add(MIN_BACKOFF));
        let at = queue.by_table.get(&table).map_or(soon, |timer| timer.at.min(soon));
        queue.set(table, at, None, 0);
    }

    /// Schedules a retry, unless the table has a new timer already. Transient failures do not raise the backoff.
    pub fn retry(&self, table: TableId, now: Micros, failed: Timer, is_transient: bool) {
        let mut queue = self.queue.lock();
        if !queue.by_table.contains_key(&table) {
            let failures = if is_transient { 0 } else { failed.failures + 1 };
            let backoff = MIN_BACKOFF.saturating_mul(1 << failures.saturating_sub(1).min(20)).min(MAX_BACKOFF);
            queue.set(table, Micros(now.0.saturating_add(backoff)), None, failures);
        }
    }

    /// Whether the table has a timer until then, or is backing off. A later timer may be for a state that another
    /// dealer has changed since.
    pub fn is_scheduled(&self, table: TableId, until: Micros) -> bool {
        self.queue.lock().by_table.get(&table).is_some_and(|timer| timer.at <= until || timer.failures > 0)
    }

    /// Whether there is a timer for this state of a table.
    pub fn covers(&self, table: &CachedTable) -> bool {
        let is_current = |cursor| cursor == TablePlace::of(table);
        self.queue.lock().by_table.get(&table.id).is_some_and(|timer| timer.cursor.is_none_or(is_current))
    }

    /// Takes out the first timer, if it is due. The others stay here, so that they do not look lost.
    pub fn take_due(&self, now: Micros) -> Option<(TableId, Timer)> {
        let mut queue = self.queue.lock();
        queue.poll(now);
        let &(_, table) = queue.by_time.first().filter(|(at, _)| *at <= now)?;
        let timer = queue.remove(table)?;
        Some((table, Timer { queued: queue.queued(&timer), ..timer }))
    }

    /// How long the timer of this table has waited so far.
    pub fn queued(&self, table: TableId) -> Queued {
        let queue = self.queue.lock();
        queue.by_table.get(&table).map(|timer| queue.queued(timer)).unwrap_or_default()
    }

    /// The tables whose timers were set for a known state.
    pub fn cursors(&self) -> Vec<(TableId, TablePlace)> {
        let queue = self.queue.lock();
        queue.by_time.iter().filter_map(|(_, table)| Some((*table, queue.by_table.get(table)?.cursor?))).collect()
    }

    /// Makes the timer of a table due by this time.
    pub fn bring_forward(&self, table: TableId, at: Micros) {
        let mut queue = self.queue.lock();
        if let Some(&timer) = queue.by_table.get(&table).filter(|timer| timer.at > at) {
            queue.set(table, at, timer.cursor, timer.failures);
            self.wake.notify_one();
        }
    }

    /// The time of the first timer.
    pub fn first(&self) -> Option<Micros> {
        self.queue.lock().by_time.first().map(|(at, _)| *at)
    }
}

/// Hands that another dealer may play on without knowing of a change of their table.
impl Timers {
    /// Follows the hand of this table, if it is open.
    pub fn follow(&self, table: &CachedTable) {
        if table.latest().is_some_and(|hand| hand.is_open()) {
            self.queue.lock().followed.insert(table.id, TablePlace::of(table));
        } else {
            self.unfollow(table.id);
        }
    }

    pub fn unfollow(&self, table: TableId) {
        self.queue.lock().followed.remove(&table);
    }

    pub fn followed(&self) -> Vec<(TableId, TablePlace)> {
        self.queue.lock().followed.iter().map(|(table, seen)| (*table, *seen)).collect()
    }

    /// Sets the timer of a followed table that has moved on from `seen`.
    pub fn catch_up(&self, seen: TablePlace, current: &CachedTable) {
        let (table, cursor, mut queue) = (current.id, TablePlace::of(current), self.queue.lock());
        // A commit of this dealer came in between, and knows more.
        if queue.followed.get(&table) != Some(&seen) {
            return;
        }
        if cursor.hand == seen.hand && current.table.hand().is_open() {
            queue.followed.insert(table, cursor);
        } else {
            queue.followed.remove(&table);
        }
        let Some(duty) = current.duty_of_follower() else { return };
        match queue.by_table.get(&table).copied().filter(|timer| timer.cursor.is_none()) {
            Some(check) => queue.set(table, duty.at.min(check.at), None, check.failures),
            None => queue.set(table, duty.at, Some(cursor), 0),
        };
        self.wake.notify_one();
    }
}
