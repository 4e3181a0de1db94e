//! Derives a table's scheduled tasks, such as time-outs and automatic deals, from its state.

use std::time::Duration;

use super::State;
use super::fair_time::MAX_LAG;
use super::table::CachedTable;
use crate::dealer::turn::TurnClock;
use crate::engine::{Chore, Event, TurnTime};
use crate::record::Micros;

/// A task that the dealer must perform at a given time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Duty {
    /// When the task is due.
    pub at: Micros,
    pub task: Task,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Task {
    /// Run an automatic command on the table, such as freeing a seat.
    Chore(Chore),
    /// Act for an absent player.
    ActForAbsent,
    /// Time out the player to act.
    TimeOut,
    /// End the wait for cuts, and deal from those received.
    EndCut,
    /// Settle the hand with this number.
    Settle(u64),
    /// Deal the next hand.
    Deal,
}

/// A due time earlier than any real time, for tasks that must run immediately.
const AT_ONCE: Micros = Micros(0);

impl CachedTable {
    /// Returns the table's earliest scheduled task.
    pub fn duty(&self) -> Option<Duty> {
        self.unsorted_duties().min_by_key(|duty| duty.at)
    }

    /// Returns all of the table's scheduled tasks, earliest first, so that one failing task need not block the others.
    pub fn duties(&self) -> Vec<Duty> {
        let mut duties: Vec<Duty> = self.unsorted_duties().collect();
        duties.sort_by_key(|duty| duty.at);
        duties
    }

    /// Returns the earliest task that another dealer with a stale copy of the table might perform too late. An ordinary
    /// time-out is left to that dealer, because it announced the deadline and knows best whether the player could act
    /// (R40).
    pub fn duty_of_follower(&self) -> Option<Duty> {
        self.unsorted_duties().filter(|duty| duty.task != Task::TimeOut).min_by_key(|duty| duty.at)
    }

    /// Returns the scheduled tasks in no order of time. Automatic commands are listed first so that they win ties,
    /// because they determine who plays the next hand.
    fn unsorted_duties(&self) -> impl Iterator<Item = Duty> + '_ {
        let chores =
            self.table.chores().map(|(at, chore)| Duty { at: at.unwrap_or(AT_ONCE), task: Task::Chore(chore) });
        chores.chain(self.duty_of_hand())
    }

    /// Returns the time until which a task must wait, or `None` if it is due.
    pub fn waits_until(&self, duty: Duty, now: Micros) -> Option<Micros> {
        match duty.task {
            // Compare the times directly, so that no player loses a seat early because the clock was set back.
            Task::Chore(_) => (duty.at > now).then_some(duty.at),
            _ if !self.is_due(duty.at, now) => Some(duty.at),
            // A break may have begun since the deal was due (R43).
            Task::Deal => Some(self.table.next_play(now)).filter(|at| *at > now),
            _ => None,
        }
    }

    /// Returns the scheduled task for the open hand or, if there is none, for the next deal.
    pub fn duty_of_hand(&self) -> Option<Duty> {
        let table = &self.table;
        let Some(latest) = self.latest().filter(|latest| latest.is_open()) else { return self.next_deal() };
        if let Some(at) = latest.cut_deadline() {
            return Some(Duty { at, task: Task::EndCut });
        }
        match latest.waits_for() {
            None => Some(Duty { at: latest.settles_at()?, task: Task::Settle(latest.number()) }),
            Some(seat) if table.is_absent(seat) => Some(Duty { at: AT_ONCE, task: Task::ActForAbsent }),
            Some(_) => {
                let (began, time) = self.turn_time()?;
                Some(Duty { at: Micros(began.0.saturating_add(time.free + time.bank)), task: Task::TimeOut })
            }
        }
    }

    /// Whether a task scheduled for `at` is due. If the clock was set back since the latest hand's last record, all
    /// tasks are due, so that play does not wait for the clock to catch up.
    pub fn is_due(&self, at: Micros, now: Micros) -> bool {
        at <= now || self.latest.as_ref().is_some_and(|latest| latest.moved_at.0 > now.0.saturating_add(MAX_LAG))
    }

    /// Returns the task for the next automatic deal. The wait counts from the end of the latest hand, and does not
    /// restart if the table only later has enough players.
    fn next_deal(&self) -> Option<Duty> {
        let pause = i64::from(self.table.pause_ms()?) * 1000;
        self.table.ready_to_deal(self.table.next_number()).ok()?;
        let at = self.latest.as_ref().map_or(AT_ONCE, |latest| Micros(latest.moved_at.0.saturating_add(pause)));
        Some(Duty { at: self.table.next_play(at), task: Task::Deal })
    }

    /// Whether the latest hand has a time limit for actions.
    pub fn has_clock(&self) -> bool {
        self.table.hand().opening().settings.clock.is_on()
    }

    /// Whether a player must act, and their clock is running.
    pub fn is_clock_running(&self) -> bool {
        self.turn_time().is_some()
    }

    /// Returns when the current turn began, and how much time the player has. Returns `None` if there is no clock.
    fn turn_time(&self) -> Option<(Micros, TurnTime)> {
        let began = self.latest.as_ref()?.moved_at;
        Some((began, self.table.turn_time(began)?))
    }

    /// Returns the clock of the player to act, as of `now`.
    pub(super) fn turn_clock(&self, now: Micros) -> Option<TurnClock> {
        let (began, time) = self.turn_time()?;
        let deadline = began.0.saturating_add(time.free + time.bank);
        let left = deadline.saturating_sub(now.0).clamp(0, time.free + time.bank);
        let duration = |micros: i64| Duration::from_micros(micros.unsigned_abs());
        Some(TurnClock { deadline: Micros(deadline), left: duration(left), bank: duration(left.min(time.bank)) })
    }

    /// Returns the time bank charge for the player to act if they act at `now`, or `None` if there is no charge.
    pub fn time_bank_used(&self, now: Micros) -> Option<Event> {
        let (seat, (began, time)) = (self.table.hand().waits_for()?, self.turn_time()?);
        // Do not charge an absent player for the time that the dealer takes to act for them.
        let until = if self.table.is_absent(seat) { now.min(self.changed_at) } else { now };
        let millis = time.bank_used_ms(until.0.saturating_sub(began.0));
        (millis > 0).then_some(Event::TimeBankUsed { seat, millis })
    }
}

impl State {
    /// Returns the current clock of the player to act, if the table has a clock.
    pub fn turn_clock(&self, table: &CachedTable) -> Option<TurnClock> {
        table.has_clock().then(|| table.turn_clock(self.now())).flatten()
    }
}
