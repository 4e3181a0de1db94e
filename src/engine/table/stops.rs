//! The shared clock of a tournament, which stops during pauses, outages and stops of all play (R43).

use crate::engine::values::currency::Currency;
use crate::engine::values::time::Micros;

/// A summary of the pauses and outages that have stopped a tournament's clock. Each table stores a copy, so that a
/// hand's level can be derived from the table's records alone.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Stops {
    /// A counter that increases whenever the other fields change. It is 0 if the clock has never stopped.
    pub version: u32,
    /// The time at which the current pause began, or `None` if the clock is running.
    pub pause_time: Option<Micros>,
    /// The total duration of all pauses and outages since the tournament started, in milliseconds. The current pause is
    /// not included.
    pub paused_ms: i64,
}

impl Stops {
    /// Returns the effective start of the schedule: `start` plus the total time that the clock was stopped.
    pub(super) const fn effective_start(self, start: Micros) -> Micros {
        Micros(start.0.saturating_add(self.paused_ms.saturating_mul(1000)))
    }

    /// Whether these values are possible for a clock that starts at `start`.
    pub(crate) fn is_valid_for_start_time(self, start: Micros) -> bool {
        let times_fit = self.effective_start(start).is_in_range() && self.pause_time.is_none_or(Micros::is_in_range);
        self == Stops::default() || self.version > 0 && self.paused_ms >= 0 && times_fit
    }
}

/// Identifies a tournament by the currency and start time that all its tables share.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TournamentKey {
    /// The currency of the tournament's chips.
    pub currency: Currency,
    /// The start time of the first level.
    pub start: Micros,
}

/// Whether play is stopped at all tables, by staff or by a lapse of the platform's lease.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum PlayStatus {
    /// Play has never been stopped.
    #[default]
    NeverStopped,
    /// Play has been stopped since this time.
    Stopped(Micros),
    /// The last stop ended at this time.
    Resumed(Micros),
}

impl PlayStatus {
    pub(crate) const fn is_stopped(self) -> bool {
        matches!(self, PlayStatus::Stopped(_))
    }

    /// Returns the time since which play has gone on without a stop. During a stop, that is the end of time.
    pub(crate) const fn running_since(self) -> Micros {
        match self {
            PlayStatus::NeverStopped => Micros(i64::MIN),
            PlayStatus::Stopped(_) => Micros(i64::MAX),
            PlayStatus::Resumed(at) => at,
        }
    }

    /// Returns the earliest time at which a limit such as `sit_out_limit` can expire, or `None` while play is stopped.
    /// Players may be unable to respond during a stop, so the limit starts again from zero afterwards.
    pub(crate) fn earliest_deadline(self, limit_ms: u32) -> Option<Micros> {
        match self {
            PlayStatus::NeverStopped => Some(Micros(i64::MIN)),
            PlayStatus::Stopped(_) => None,
            PlayStatus::Resumed(at) => Some(Micros(at.0.saturating_add(i64::from(limit_ms) * 1000))),
        }
    }
}

/// How a stop of all play affects a clock. The values are stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ClockHold {
    /// Play is not stopped. The tournament may be paused.
    NoStop = 0,
    /// Play is stopped, and the clock runs again when play resumes.
    Stop = 1,
    /// Play is stopped, and the tournament is also paused.
    StopAndPause = 2,
}

/// The clock that all tables of a tournament share.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TournamentClock {
    /// The start time of the first level.
    pub start: Micros,
    /// The summary of pauses and outages. Each table stores a copy of it.
    pub stops: Stops,
    /// The time of the last heartbeat from any dealer, but no earlier than `start`. It is `None` if this clock keeps
    /// running during outages.
    pub alive_at: Option<Micros>,
    /// Distinguishes a stop of all play from a pause. Both set `stops.pause_time`.
    pub hold: ClockHold,
}

impl TournamentClock {
    /// The longest gap between heartbeats that does not count as an outage, in microseconds.
    pub const MAX_GAP: i64 = 10_000_000;

    /// Creates a clock that has never stopped.
    pub fn new(start: Micros) -> TournamentClock {
        TournamentClock { start, stops: Stops::default(), alive_at: None, hold: ClockHold::NoStop }
    }

    /// Whether staff have paused the tournament itself.
    pub(crate) fn is_paused(self) -> bool {
        self.hold == ClockHold::StopAndPause || self.hold == ClockHold::NoStop && self.stops.pause_time.is_some()
    }

    /// Returns the time since the last heartbeat, in microseconds. The result is 0 if no heartbeat is expected, and
    /// negative if the system clock was set back.
    pub(crate) fn time_since_heartbeat(self, now: Micros) -> i64 {
        let last = self.alive_at.filter(|_| self.stops.pause_time.is_none());
        last.map_or(0, |last| now.max(self.start).0.saturating_sub(last.0))
    }

    /// Returns the clock as it is after a heartbeat at `now`. If the heartbeat ends an outage, the duration of the
    /// outage is added to `paused_ms`.
    #[must_use]
    pub fn after_heartbeat(self, now: Micros) -> TournamentClock {
        let gap = self.time_since_heartbeat(now);
        let counted = if gap > Self::MAX_GAP { self.next_version(None, gap) } else { self };
        counted.with_heartbeats(self.alive_at.is_some(), now)
    }

    /// Returns the clock with heartbeats enabled or disabled from `now` on.
    #[must_use]
    pub fn with_heartbeats(self, enabled: bool, now: Micros) -> TournamentClock {
        TournamentClock { alive_at: enabled.then_some(now.max(self.start)), ..self }
    }

    /// Returns the clock paused at `now`. A clock that is not running keeps its `pause_time`.
    #[must_use]
    pub fn pause(self, now: Micros) -> TournamentClock {
        let hold = if self.hold == ClockHold::NoStop { ClockHold::NoStop } else { ClockHold::StopAndPause };
        TournamentClock { hold, ..self.halt(now) }
    }

    /// Returns the clock after its pause has ended at `now`. It runs again unless play is stopped.
    #[must_use]
    pub fn resume(self, now: Micros) -> TournamentClock {
        if self.hold == ClockHold::NoStop {
            return self.restart(now);
        }
        TournamentClock { hold: ClockHold::Stop, ..self }
    }

    /// Returns the clock after it has caught up with `play`. The change takes effect at the time in `play`, so the
    /// result does not depend on how late a dealer calls this.
    #[must_use]
    pub fn follow_play(self, play: PlayStatus, now: Micros) -> TournamentClock {
        let resumed_at = match play {
            PlayStatus::Stopped(since) => {
                let hold = match (self.hold, self.stops.pause_time) {
                    (ClockHold::NoStop, None) => ClockHold::Stop,
                    (ClockHold::NoStop, Some(_)) => ClockHold::StopAndPause,
                    (hold, _) => hold,
                };
                return TournamentClock { hold, ..self.halt_if_started(since, now) };
            }
            // A renewal that committed late can undo a lapse that has halted this clock. `at` is then the end of an
            // earlier stop, and the time since then would count as an outage.
            PlayStatus::Resumed(at) => at.max(self.stops.pause_time.unwrap_or(at)).min(now),
            PlayStatus::NeverStopped => now,
        };

        let released = TournamentClock { hold: ClockHold::NoStop, ..self };
        match self.hold {
            // If this clock has not been halted yet, its start came after the stop.
            ClockHold::Stop => released.halt_if_started(self.start, resumed_at).restart(resumed_at),
            ClockHold::NoStop | ClockHold::StopAndPause => released,
        }
    }

    /// Halts the clock from `since`, unless its start is after `now`. A clock that was never halted can still get
    /// another start time, and a stop must not take that away from tomorrow's tournament.
    fn halt_if_started(self, since: Micros, now: Micros) -> TournamentClock {
        if now < self.start { self } else { self.halt(since.clamp(self.start, now)) }
    }

    fn halt(self, now: Micros) -> TournamentClock {
        if self.stops.pause_time.is_some() { self } else { self.after_heartbeat(now).next_version(Some(now), 0) }
    }

    /// Lets the clock run from `now`. Any part of the pause before the tournament's start is not counted.
    fn restart(self, now: Micros) -> TournamentClock {
        let Some(since) = self.stops.pause_time else { return self };
        self.after_heartbeat(now).next_version(None, now.0.saturating_sub(since.max(self.start).0).max(0))
    }

    /// Increments the version, and adds `stopped_micros` to `paused_ms`. The added time is rounded down to whole
    /// milliseconds, because rounding up could move the clock back to an earlier level.
    fn next_version(self, pause_time: Option<Micros>, stopped_micros: i64) -> TournamentClock {
        let version = self.stops.version.saturating_add(1);
        let paused_ms = self.stops.paused_ms.saturating_add(stopped_micros / 1000);
        TournamentClock { stops: Stops { version, pause_time, paused_ms }, ..self }
    }
}
