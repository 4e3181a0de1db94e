//! Derives a table's scheduled tasks, such as time-outs and automatic deals, from its state.

use super::State;
use super::records::TableCursor;
use super::table::CachedTable;
use super::turn_fairness::{MAX_LAG, MAX_STALL};
use crate::dealer::turn::TurnClock;
use crate::engine::{AutoCommand, Event, Interruptions, PlayStatus, TurnTime};
use crate::record::Micros;

/// A task that the dealer must perform at a given time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct ScheduledTask {
    /// When the task is due.
    pub at: Micros,
    pub task: Task,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Task {
    /// Run an automatic command on the table, such as freeing a seat.
    AutoCommand(AutoCommand),
    /// Act for an absent player.
    ActForAbsent,
    /// Time out the player to act.
    TimeOut,
    /// Stop waiting for cuts, and deal with the cuts received so far.
    EndCut,
    /// Settle the hand with this number.
    Settle(u64),
    /// Deal the next hand.
    Deal,
}

/// A due time earlier than any real time, for tasks that must run immediately.
const IMMEDIATELY: Micros = Micros(0);

impl CachedTable {
    /// Returns the table's earliest scheduled task.
    pub fn next_task(&self, interruptions: Interruptions) -> Option<ScheduledTask> {
        self.unsorted_tasks(interruptions).min_by_key(|scheduled| scheduled.at)
    }

    /// Returns all of the table's scheduled tasks, earliest first, so that one failing task need not block the others.
    pub fn scheduled_tasks(&self, interruptions: Interruptions) -> Vec<ScheduledTask> {
        let mut tasks: Vec<ScheduledTask> = self.unsorted_tasks(interruptions).collect();
        tasks.sort_by_key(|scheduled| scheduled.at);
        tasks
    }

    /// Returns the earliest task of a followed table that another dealer might run too late, because its copy of the
    /// table is stale. Ordinary time-outs are left to that dealer, which announced the deadline and knows best whether
    /// the player could act (R40).
    pub fn next_task_for_follower(&self, interruptions: Interruptions) -> Option<ScheduledTask> {
        self.unsorted_tasks(interruptions)
            .filter(|scheduled| scheduled.task != Task::TimeOut)
            .min_by_key(|scheduled| scheduled.at)
    }

    /// Returns the scheduled tasks, not sorted by time. Automatic commands come first, so that they run before a hand's
    /// task that is due at the same time. This matters because they determine who plays the next hand.
    /// During a stop or a lapse, no deal is scheduled and no idle seat is freed.
    fn unsorted_tasks(&self, interruptions: Interruptions) -> impl Iterator<Item = ScheduledTask> + '_ {
        let play = interruptions.combined();
        let idle_limit_ms = self.table.state().settings.sit_out_limit_ms;
        let auto_commands = self.table.auto_commands().filter_map(move |(idle_deadline, command)| {
            let at = match idle_deadline {
                Some(deadline) => deadline.max(play.earliest_deadline(idle_limit_ms)?),
                None => IMMEDIATELY,
            };
            Some(ScheduledTask { at, task: Task::AutoCommand(command) })
        });

        let hand_task = self
            .scheduled_hand_task(interruptions.lapse)
            .filter(|scheduled| scheduled.task != Task::Deal || !play.is_stopped());
        auto_commands.chain(hand_task)
    }

    /// Returns the time until which a task must wait, or `None` if it is due.
    pub fn pending_due_time(&self, scheduled: ScheduledTask, now: Micros) -> Option<Micros> {
        match scheduled.task {
            // Do not use `is_due`, so that no player loses a seat early because the clock was set back.
            Task::AutoCommand(_) => (scheduled.at > now).then_some(scheduled.at),
            _ if !self.is_due(scheduled.at, now) => Some(scheduled.at),
            // A break may have begun since the deal was due (R43).
            Task::Deal => Some(self.table.earliest_deal_time(now)).filter(|at| *at > now),
            _ => None,
        }
    }

    /// Returns the scheduled task for the open hand or, if there is none, for the next deal. During a lapse, nothing
    /// that waits for a player is scheduled. Afterwards, the players get the full time for their cuts again (R40).
    pub fn scheduled_hand_task(&self, lapse: PlayStatus) -> Option<ScheduledTask> {
        let table = &self.table;
        let Some(latest) = self.latest_hand().filter(|latest| latest.is_open()) else { return self.next_deal_task() };
        if let Some(at) = latest.cut_deadline() {
            let at = at.max(lapse.earliest_deadline(latest.opening().cut_time_ms)?);
            return Some(ScheduledTask { at, task: Task::EndCut });
        }
        match latest.waits_for() {
            None => Some(ScheduledTask { at: latest.settles_at()?, task: Task::Settle(latest.number()) }),
            Some(_) if lapse.is_stopped() => None,
            Some(seat) if table.is_absent(seat) => Some(ScheduledTask { at: IMMEDIATELY, task: Task::ActForAbsent }),
            Some(_) => {
                let (began, time) = self.turn_start_and_allowance()?;
                Some(ScheduledTask { at: Micros(began.0.saturating_add(time.free + time.bank)), task: Task::TimeOut })
            }
        }
    }

    /// Whether a task scheduled for `at` is due. If the clock was set back to more than `MAX_LAG` before the latest
    /// hand's last record, any time counts as due, so that play does not wait for the clock to catch up.
    pub fn is_due(&self, at: Micros, now: Micros) -> bool {
        at <= now || self.latest.as_ref().is_some_and(|latest| latest.moved_at.0 > now.0.saturating_add(MAX_LAG))
    }

    /// Returns the task for the next automatic deal. The wait always counts from the end of the latest hand, even if
    /// the table did not have enough players at that time.
    fn next_deal_task(&self) -> Option<ScheduledTask> {
        let pause = i64::from(self.table.auto_deal_delay_ms()?) * 1000;
        self.table.ready_to_deal(self.table.next_number()).ok()?;
        let at = self.latest.as_ref().map_or(IMMEDIATELY, |latest| Micros(latest.moved_at.0.saturating_add(pause)));
        Some(ScheduledTask { at: self.table.earliest_deal_time(at), task: Task::Deal })
    }

    /// Whether the latest hand has a time limit for actions.
    pub fn has_clock(&self) -> bool {
        self.table.hand().opening().settings.clock.is_on()
    }

    /// Whether a player must act, and their clock is running.
    pub fn is_clock_running(&self) -> bool {
        self.turn_start_and_allowance().is_some()
    }

    /// Returns when the current turn began, and how much time the player has. Returns `None` if there is no clock.
    fn turn_start_and_allowance(&self) -> Option<(Micros, TurnTime)> {
        let began = self.latest.as_ref()?.moved_at;
        Some((began, self.table.turn_time(began)?))
    }

    /// Returns the clock of the player to act, as of `now`.
    pub(super) fn turn_clock(&self, now: Micros) -> Option<TurnClock> {
        let (began, time) = self.turn_start_and_allowance()?;
        Some(TurnClock::new(began, time, now))
    }

    /// Returns the time bank charge for the player to act if they act at `now`, or `None` if there is no charge.
    pub fn time_bank_charge(&self, now: Micros) -> Option<Event> {
        let seat = self.table.hand().waits_for()?;
        let (began, time) = self.turn_start_and_allowance()?;
        // Do not charge an absent player for the time that the dealer takes to act for them.
        let until = if self.table.is_absent(seat) { now.min(self.changed_at) } else { now };
        let millis = time.bank_used_ms(until.0.saturating_sub(began.0));
        (millis > 0).then_some(Event::TimeBankUsed { seat, millis })
    }
}

impl State {
    /// Returns the current clock of the player to act, if the table has a clock.
    pub fn turn_clock(&self, table: &CachedTable) -> Option<TurnClock> {
        if table.has_clock() { table.turn_clock(self.now()) } else { None }
    }

    /// Like [`State::turn_clock`], but for a response, in which the time stands still during a lapse.
    pub fn shown_turn_clock(&self, table: &CachedTable) -> Option<TurnClock> {
        if table.has_clock() { table.turn_clock(self.countdown_time(self.now())) } else { None }
    }

    /// Returns when this dealer may take over a turn that the store would report too late. The store reports a turn as
    /// overdue only after `reconnect_time`, even if the player is connected and has no such time.
    fn takeover_time(&self, table: &CachedTable) -> Option<Micros> {
        if table.table.hand().opening().settings.clock.reconnect_ms == 0 {
            return None;
        }

        // Another dealer may hold the timer, and only be slow. After this wait, a takeover never counts as fair (R40).
        let wait = if self.store.is_shared() { MAX_LAG + MAX_STALL } else { 0 };
        Some(Micros(self.turn_clock(table)?.deadline.0.saturating_add(wait)))
    }

    /// Sets a timer for a turn that may have none. The timer does nothing if the hand advances first.
    pub fn take_over_turn(&self, table: &CachedTable) {
        let Some(at) = self.takeover_time(table) else { return };
        let interruptions = self.interruptions();
        if interruptions.lapse.is_stopped() {
            self.timers.wait_for_play(table, interruptions);
        } else {
            self.timers.set_if_none(table.id, at, Some(TableCursor::at_end_of(table)));
        }
    }

    /// Takes over a turn whose time is up, in case the dealer that held its timer has gone.
    pub fn take_over_expired_turn(&self, table: &CachedTable) {
        if self.takeover_time(table).is_some_and(|at| at.0.saturating_add(MAX_STALL) <= self.now().0) {
            self.take_over_turn(table);
        }
    }
}
