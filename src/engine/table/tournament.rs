//! The schedule of a tournament (R43). The current level is computed from the current time and from how long the clock
//! has been stopped, so no timer has to survive a restart.

use super::stops::Stops;
use crate::engine::rules::stakes::Stakes;
use crate::engine::values::time::Micros;

/// One entry in a tournament's schedule: a level of play or a break.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Level {
    /// The stakes of the level, or `None` for a break.
    pub stakes: Option<Stakes>,
    /// The duration in milliseconds. It is ignored for the last level, which never ends.
    pub length_ms: u32,
}

/// A tournament's schedule: a start time and a sequence of levels.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Tournament {
    start: Micros,
    /// The levels and breaks, in order. The list is never empty and never ends with a break, so play always resumes.
    levels: Vec<Level>,
    stops_in_outage: bool,
    stops: Stops,
}

/// The error for an invalid schedule. Level indexes start at 0. Each message describes a valid value, because the API
/// reports it after the word "expected".
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum TournamentError {
    /// There are no levels, or too many.
    #[error("a schedule with 1 to {} levels", Tournament::MAX_LEVELS)]
    Count,
    /// A level other than the last has a duration of zero.
    #[error("a duration greater than zero, because only the last level may omit its duration")]
    NoLength(usize),
    /// A level has no ante, so a player who folds every hand could stay in forever.
    #[error("an ante of at least 1, because every level of a tournament must have an ante (R43)")]
    NoAnte(usize),
    /// The last level is a break.
    #[error("stakes for the last level, because that level never ends and so cannot be a break (R43)")]
    EndsInBreak(usize),
}

/// The level of a tournament at a given time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CurrentLevel {
    /// The level's position in the schedule, starting at 1 and counting breaks. It is 0 before the start.
    pub number: u32,
    /// The level's stakes, or `None` before the start and during a break.
    pub stakes: Option<Stakes>,
    /// The time at which the next level or break begins, or `None` in the last level and during a pause.
    pub ends_at: Option<Micros>,
}

impl Tournament {
    /// The maximum number of levels. A limit is needed because every table record contains the whole schedule.
    pub const MAX_LEVELS: usize = 200;

    /// Creates a schedule whose first level begins at `start`.
    ///
    /// # Errors
    /// Returns a [`TournamentError`] if the number of levels is out of range, or for the first level that violates R43.
    pub fn new(start: Micros, levels: Vec<Level>) -> Result<Tournament, TournamentError> {
        if !(1..=Self::MAX_LEVELS).contains(&levels.len()) {
            return Err(TournamentError::Count);
        }
        for (index, level) in levels.iter().enumerate() {
            let is_last = index + 1 == levels.len();
            match level.stakes {
                Some(stakes) if stakes.ante().is_zero() => return Err(TournamentError::NoAnte(index)),
                None if is_last => return Err(TournamentError::EndsInBreak(index)),
                _ if level.length_ms == 0 && !is_last => return Err(TournamentError::NoLength(index)),
                _ => {}
            }
        }
        Ok(Tournament { start, levels, stops_in_outage: false, stops: Stops::default() })
    }

    /// Returns the schedule with its clock state replaced: whether outages stop the clock, and the stops so far.
    #[doc(hidden)]
    #[must_use]
    pub fn with_clock(self, stops_in_outage: bool, stops: Stops) -> Tournament {
        Tournament { stops_in_outage, stops, ..self }
    }

    pub(crate) const fn stops_in_outage(&self) -> bool {
        self.stops_in_outage
    }

    pub(crate) const fn stops(&self) -> Stops {
        self.stops
    }

    /// The start time of the first level.
    pub const fn start(&self) -> Micros {
        self.start
    }

    /// All levels and breaks, in order.
    pub fn levels(&self) -> &[Level] {
        &self.levels
    }

    /// Returns the stakes of the first level that is not a break.
    pub fn first_stakes(&self) -> Stakes {
        self.levels.iter().find_map(|level| level.stakes).unwrap_or(Stakes::LOWEST)
    }

    /// Returns the stakes of level `number`, or `None` if it is a break or does not exist.
    pub(super) fn stakes_of(&self, number: u32) -> Option<Stakes> {
        self.levels.get(usize::try_from(number).ok()?.checked_sub(1)?)?.stakes
    }

    /// Converts a position in the schedule to the level number that players see, which does not count breaks.
    pub(crate) fn display_level_number(&self, number: u32) -> u32 {
        self.levels.iter().take(number as usize).map(|level| u32::from(level.stakes.is_some())).sum()
    }

    /// Returns the level in force at time `at`. A level includes its start time and excludes its end time.
    pub fn level_at(&self, at: Micros) -> CurrentLevel {
        match self.stops.pause_time {
            Some(since) => CurrentLevel { ends_at: None, ..self.level_ignoring_pause(since) },
            None => self.level_ignoring_pause(at),
        }
    }

    /// Returns the time left in the current level of a paused tournament, in microseconds. Returns `None` if the
    /// tournament is not paused, has not started, or is in its last level.
    pub(crate) fn time_left_in_paused_level(&self) -> Option<i64> {
        let since = self.stops.pause_time?;
        let level = self.level_ignoring_pause(since);
        level.ends_at.filter(|_| level.number > 0).map(|end| end.0.saturating_sub(since.0))
    }

    /// Returns the stakes in force at time `at`. Before the start or during a break, returns the stakes at which play
    /// will begin.
    pub(crate) fn next_stakes(&self, at: Micros) -> Option<Stakes> {
        self.levels.iter().skip(self.level_at(at).number.saturating_sub(1) as usize).find_map(|level| level.stakes)
    }

    fn level_ignoring_pause(&self, at: Micros) -> CurrentLevel {
        let mut current =
            CurrentLevel { number: 0, stakes: None, ends_at: Some(self.stops.effective_start(self.start)) };
        for (index, level) in self.levels.iter().enumerate() {
            let Some(begins) = current.ends_at.filter(|end| *end <= at) else { break };
            let end = Micros(begins.0.saturating_add(i64::from(level.length_ms) * 1000));
            let ends_at = (index + 1 < self.levels.len()).then_some(end);
            current = CurrentLevel { number: current.number + 1, stakes: level.stakes, ends_at };
        }
        current
    }

    /// Returns the first time at or after `at` when a hand can be dealt. The end of a pause is unknown, so during a
    /// pause the result is `at`.
    pub fn next_playable_time(&self, mut at: Micros) -> Micros {
        while let CurrentLevel { stakes: None, ends_at: Some(end), .. } = self.level_at(at) {
            at = end;
        }
        at
    }
}
