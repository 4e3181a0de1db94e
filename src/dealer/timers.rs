//! When the dealer must look at a table without a request. One list serves all tables, however many there are.

use std::collections::{BTreeSet, HashMap};
use std::mem;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::sync::Notify;

use super::cached_table::CachedTable;
use super::clock::{LATE, PUNCTUAL};
use super::place::TablePlace;
use crate::ledger::TableId;
use crate::record::Micros;

/// How long the dealer waits before it looks again after a failure, in microseconds: at first, and at most. The time
/// doubles.
const PAUSE: [i64; 2] = [1_000_000, 3_600_000_000];

/// When to look at a table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Timer {
    at: Micros,
    /// Where the table stood. If its hand has moved on since, another dealer has moved it, and has its own timer.
    /// `None`: look in any case.
    pub place: Option<TablePlace>,
    /// How often the dealer has failed at this table.
    failures: u32,
    /// The last look at the timers before this one was set. That can be after `at`.
    set_at: Micros,
    /// Its wait in the queue. Only `take_due` sets this.
    pub queued: Queued,
}

/// The period in which a timer was due and waited behind other tables, while the queue was moving. Players could act
/// during this period, so it is no sign of an outage (R40).
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub(super) struct Queued {
    from: Micros,
    until: Micros,
}

impl Queued {
    /// How much of it came after this time, in microseconds.
    pub fn after(self, time: Micros) -> i64 {
        self.until.0.saturating_sub(self.from.max(time).0).max(0)
    }
}

/// The timers of all tables that this dealer has moved last.
#[derive(Default)]
pub(super) struct Timers {
    list: Mutex<List>,
    /// Notified when the first timer has changed.
    pub wake: Notify,
}

#[derive(Default)]
struct List {
    of_tables: HashMap<TableId, Timer>,
    by_time: BTreeSet<(Micros, TableId)>,
    /// When the timers were last looked at.
    looked_at: Micros,
    /// When the last stall or idle period ended.
    moving_since: Micros,
}

impl List {
    fn remove(&mut self, table: TableId) -> Option<Timer> {
        let timer = self.of_tables.remove(&table)?;
        self.by_time.remove(&(timer.at, table));
        Some(timer)
    }

    /// Says whether this is the first timer now.
    fn set(&mut self, table: TableId, at: Micros, place: Option<TablePlace>, failures: u32) -> bool {
        // Keep the waiting time. Otherwise any change of the table would give a late player their time again.
        let set_at = self.remove(table).filter(|old| old.at == at).map_or(self.looked_at, |old| old.set_at);
        self.of_tables.insert(table, Timer { at, place, failures, set_at, queued: Queued::default() });
        self.by_time.insert((at, table));
        self.by_time.first() == Some(&(at, table))
    }

    fn queued(&self, timer: &Timer) -> Queued {
        Queued { from: timer.at.max(timer.set_at).max(self.moving_since), until: self.looked_at }
    }

    /// Notices a long pause since the last look. If the clock was set back, all timers are due. The clock of the
    /// database is read again and again, so small steps are normal.
    fn look(&mut self, now: Micros) {
        let pause = now.0.saturating_sub(mem::replace(&mut self.looked_at, now).0);
        if !(-LATE..=PUNCTUAL).contains(&pause) {
            self.moving_since = now;
        }
        if pause < -LATE {
            for (table, timer) in self.of_tables.clone() {
                self.set(table, now, timer.place, timer.failures);
            }
        }
    }
}

impl Timers {
    fn lock(&self) -> MutexGuard<'_, List> {
        self.list.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sets the timer of a table that this dealer has moved from one state to another.
    pub fn renew(&self, before: &CachedTable, after: &CachedTable) {
        match after.duty() {
            Some(duty) => self.set(after.id, duty.at, Some(TablePlace::of(after))),
            // Most tables have no timer, and need no lock here.
            None if before.duty().is_none() => {}
            None => drop(self.lock().remove(after.id)),
        }
    }

    /// Has the dealer look at a table at this time.
    pub fn set(&self, table: TableId, at: Micros, place: Option<TablePlace>) {
        if self.lock().set(table, at, place, 0) {
            self.wake.notify_one();
        }
    }

    /// The same, unless the table has a timer. What has set that timer knows more.
    pub fn set_if_none(&self, table: TableId, at: Micros, place: Option<TablePlace>) {
        let mut list = self.lock();
        if !list.of_tables.contains_key(&table) && list.set(table, at, place, 0) {
            self.wake.notify_one();
        }
    }

    /// A commit has failed, or its outcome is unknown: has the dealer look at the table soon. This never delays what is
    /// due earlier. Otherwise a player could stop the clock with calls that fail.
    pub fn look_soon(&self, table: TableId) {
        let mut list = self.lock();
        let soon = Micros(list.looked_at.0.saturating_add(PAUSE[0]));
        let at = list.of_tables.get(&table).map_or(soon, |timer| timer.at.min(soon));
        list.set(table, at, None, 0);
    }

    /// Has the dealer try again after a failure. If the table has moved meanwhile, it has a new timer already.
    pub fn try_again(&self, table: TableId, now: Micros, failed: Timer, is_outage: bool) {
        let mut list = self.lock();
        if !list.of_tables.contains_key(&table) {
            let failures = if is_outage { 0 } else { failed.failures + 1 };
            let pause = PAUSE[0].saturating_mul(1 << failures.saturating_sub(1).min(20)).min(PAUSE[1]);
            list.set(table, Micros(now.0.saturating_add(pause)), None, failures);
        }
    }

    /// Whether the dealer looks at this table by then, or has failed there and waits. A later timer may be for a
    /// state that another dealer has changed since.
    pub fn looks_at(&self, table: TableId, until: Micros) -> bool {
        self.lock().of_tables.get(&table).is_some_and(|timer| timer.at <= until || timer.failures > 0)
    }

    /// Whether there is a timer for this state of a table.
    pub fn covers(&self, table: TableId, place: &TablePlace) -> bool {
        self.lock().of_tables.get(&table).is_some_and(|timer| timer.place.is_none_or(|timed| timed == *place))
    }

    /// Takes out the first timer, if it is due. The others stay here, so that they do not look lost.
    pub fn take_due(&self, now: Micros) -> Option<(TableId, Timer)> {
        let mut list = self.lock();
        list.look(now);
        let &(_, table) = list.by_time.first().filter(|(at, _)| *at <= now)?;
        let timer = list.remove(table)?;
        Some((table, Timer { queued: list.queued(&timer), ..timer }))
    }

    /// How long the timer of this table has waited so far.
    pub fn queued(&self, table: TableId) -> Queued {
        let list = self.lock();
        list.of_tables.get(&table).map(|timer| list.queued(timer)).unwrap_or_default()
    }

    /// The time of the first timer.
    pub fn first(&self) -> Option<Micros> {
        self.lock().by_time.first().map(|(at, _)| *at)
    }
}
