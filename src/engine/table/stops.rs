//! The clock of a tournament, which stops in pauses and outages (R43).

use super::super::values::currency::Currency;
use super::super::values::time::Micros;

/// When a clock has stood still. Each table has a copy, so that the level of a hand follows from its records.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Stops {
    /// Grows with each change. 0 if the clock has never stopped.
    pub version: u32,
    /// When the present pause began.
    pub pause_time: Option<Micros>,
    /// How long it has stood still since the start, apart from the present pause. In milliseconds.
    pub paused_ms: i64,
}

impl Stops {
    /// When a schedule that runs without a stop would have had to start.
    pub(super) const fn delayed(self, start: Micros) -> Micros {
        Micros(start.0.saturating_add(self.paused_ms.saturating_mul(1000)))
    }

    /// Whether a clock with this start can have them.
    pub(crate) fn are_valid(self, start: Micros) -> bool {
        let times_fit = self.delayed(start).is_in_range() && self.pause_time.is_none_or(Micros::is_in_range);
        self == Stops::default() || self.version > 0 && self.paused_ms >= 0 && times_fit
    }
}

/// What the tables of one tournament have in common.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct TournamentKey {
    /// The currency of its chips.
    pub currency: Currency,
    /// When the first level begins.
    pub start: Micros,
}

/// The clock that all tables of a tournament share.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TournamentClock {
    /// When the first level begins.
    pub start: Micros,
    /// What the tables copy.
    pub stops: Stops,
    /// The last heartbeat of any dealer, or the start if that is later. `None` if outages do not stop this clock.
    pub alive_at: Option<Micros>,
}

impl TournamentClock {
    /// A longer time without a heartbeat is an outage. In microseconds.
    pub const MAX_GAP: i64 = 10_000_000;

    /// A clock that has never stopped.
    pub fn new(start: Micros) -> TournamentClock {
        TournamentClock { start, stops: Stops::default(), alive_at: None }
    }

    /// The time since the last heartbeat, in microseconds. 0 if none is expected, negative if the time was set back.
    pub(crate) fn gap(self, now: Micros) -> i64 {
        let last = self.alive_at.filter(|_| self.stops.pause_time.is_none());
        last.map_or(0, |last| now.max(self.start).0.saturating_sub(last.0))
    }

    /// After a heartbeat, which counts the outage that it ends.
    #[must_use]
    pub fn beat(self, now: Micros) -> TournamentClock {
        let gap = self.gap(now);
        let counted = if gap > Self::MAX_GAP { self.next_version(None, gap) } else { self };
        counted.with_heartbeats(self.alive_at.is_some(), now)
    }

    /// With or without heartbeats from now on.
    #[must_use]
    pub fn with_heartbeats(self, are_on: bool, now: Micros) -> TournamentClock {
        TournamentClock { alive_at: are_on.then_some(now.max(self.start)), ..self }
    }

    /// In a pause. One that has begun earlier stays.
    #[must_use]
    pub fn pause(self, now: Micros) -> TournamentClock {
        if self.stops.pause_time.is_some() { self } else { self.beat(now).next_version(Some(now), 0) }
    }

    /// After the end of a pause. Its part before the start does not count.
    #[must_use]
    pub fn resume(self, now: Micros) -> TournamentClock {
        let Some(since) = self.stops.pause_time else { return self };
        self.beat(now).next_version(None, now.0.saturating_sub(since.max(self.start).0).max(0))
    }

    /// `stood` is in microseconds. It is rounded down, so that no level comes back.
    fn next_version(self, pause_time: Option<Micros>, stood: i64) -> TournamentClock {
        let (version, paused_ms) =
            (self.stops.version.saturating_add(1), self.stops.paused_ms.saturating_add(stood / 1000));
        TournamentClock { stops: Stops { version, pause_time, paused_ms }, ..self }
    }
}
