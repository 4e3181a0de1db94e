//! What the dealer must do at a table without a request, and when.

use std::time::Duration;

use super::State;
use super::fair_time::MAX_LAG;
use super::table::CachedTable;
use crate::dealer::turn::TurnClock;
use crate::engine::{Chore, Event, TurnTime};
use crate::record::Micros;

/// Something that the dealer must do.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Duty {
    /// When.
    pub at: Micros,
    pub task: Task,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Task {
    /// Change the table itself.
    Chore(Chore),
    /// Act for a player who is not there any more.
    ActForAbsent,
    /// Act for the player to act: their time is up.
    TimeOut,
    /// Deal from the cuts that have come: their time is up.
    EndCut,
    /// Settle the hand with this number.
    Settle(u64),
    /// Deal the next hand.
    Deal,
}

/// Before any other time.
const AT_ONCE: Micros = Micros(0);

impl CachedTable {
    /// The next thing that the dealer must do here without a request.
    pub fn duty(&self) -> Option<Duty> {
        self.unsorted_duties().min_by_key(|duty| duty.at)
    }

    /// Everything that the dealer must do here without a request, the most urgent first. If one thing fails, the others
    /// must not wait for it.
    pub fn duties(&self) -> Vec<Duty> {
        let mut duties: Vec<Duty> = self.unsorted_duties().collect();
        duties.sort_by_key(|duty| duty.at);
        duties
    }

    /// The next thing that a dealer with an older state of the table may do too late. A usual time-out is left to that
    /// dealer: it has told the player the deadline, and knows best whether they could act (R40).
    pub fn duty_of_follower(&self) -> Option<Duty> {
        self.unsorted_duties().filter(|duty| duty.task != Task::TimeOut).min_by_key(|duty| duty.at)
    }

    /// Of those that are due at the same time, the chores come first: they decide who plays the next hand.
    fn unsorted_duties(&self) -> impl Iterator<Item = Duty> + '_ {
        let chores =
            self.table.chores().map(|(at, chore)| Duty { at: at.unwrap_or(AT_ONCE), task: Task::Chore(chore) });
        chores.chain(self.duty_of_hand())
    }

    /// Until when a duty must wait. `None` if it is due.
    pub fn waits_until(&self, duty: Duty, now: Micros) -> Option<Micros> {
        match duty.task {
            // Nobody loses a seat early because the clock was set back.
            Task::Chore(_) => (duty.at > now).then_some(duty.at),
            _ if !self.is_due(duty.at, now) => Some(duty.at),
            // A break may have begun since the deal was due (R43).
            Task::Deal => Some(self.table.next_play(now)).filter(|at| *at > now),
            _ => None,
        }
    }

    /// What the dealer must do for the latest hand, or the next one.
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

    /// Whether something that is planned for this time is due. If the clock was set back since the latest hand has
    /// moved, everything is: nobody has to wait until the clock is there again.
    pub fn is_due(&self, at: Micros, now: Micros) -> bool {
        at <= now || self.latest.as_ref().is_some_and(|latest| latest.moved_at.0 > now.0.saturating_add(MAX_LAG))
    }

    /// The pause counts from the end of the latest hand. If there are enough players only later, nobody waits again.
    fn next_deal(&self) -> Option<Duty> {
        let pause = i64::from(self.table.pause_ms()?) * 1000;
        self.table.ready_to_deal(self.table.next_number()).ok()?;
        let at = self.latest.as_ref().map_or(AT_ONCE, |latest| Micros(latest.moved_at.0.saturating_add(pause)));
        Some(Duty { at: self.table.next_play(at), task: Task::Deal })
    }

    /// Whether the players of the latest hand have to act in time.
    pub fn has_clock(&self) -> bool {
        self.table.hand().opening().settings.clock.is_on()
    }

    /// Whether a player must act, and their clock is running.
    pub fn is_clock_running(&self) -> bool {
        self.turn_time().is_some()
    }

    /// When the turn of the player to act began, and how long they may think. `None` without a clock.
    fn turn_time(&self) -> Option<(Micros, TurnTime)> {
        let began = self.latest.as_ref()?.moved_at;
        Some((began, self.table.turn_time(began)?))
    }

    /// The clock of the player to act, as it stands at this time.
    pub(super) fn turn_clock(&self, now: Micros) -> Option<TurnClock> {
        let (began, time) = self.turn_time()?;
        let deadline = began.0.saturating_add(time.free + time.bank);
        let left = deadline.saturating_sub(now.0).clamp(0, time.free + time.bank);
        let duration = |micros: i64| Duration::from_micros(micros.unsigned_abs());
        Some(TurnClock { deadline: Micros(deadline), left: duration(left), bank: duration(left.min(time.bank)) })
    }

    /// What the player to act has used of the time bank, if they act now.
    pub fn time_bank_used(&self, now: Micros) -> Option<Event> {
        let (seat, (began, time)) = (self.table.hand().waits_for()?, self.turn_time()?);
        // An absent player does not pay for the time that the dealer takes to act for them.
        let until = if self.table.is_absent(seat) { now.min(self.changed_at) } else { now };
        let millis = time.bank_used_ms(until.0.saturating_sub(began.0));
        (millis > 0).then_some(Event::TimeBankUsed { seat, millis })
    }
}

impl State {
    /// The time of the player to act, if there is a clock.
    pub fn turn_clock(&self, table: &CachedTable) -> Option<TurnClock> {
        table.has_clock().then(|| table.turn_clock(self.now())).flatten()
    }
}
