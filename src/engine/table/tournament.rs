//! The schedule of a tournament (R43). The level follows from the time and the stops, so no timer can be lost.

use super::super::rules::stakes::Stakes;
use super::super::values::time::Micros;
use super::stops::Stops;

/// A level, or a break.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Level {
    /// `None` for a break.
    pub stakes: Option<Stakes>,
    /// How long it lasts, in milliseconds. The last level never ends, whatever this says.
    pub length_ms: u32,
}

/// Levels that follow each other from a start time.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Tournament {
    start: Micros,
    /// Not empty, and the last one has stakes. So play always resumes.
    levels: Vec<Level>,
    stops_in_outage: bool,
    stops: Stops,
}

/// Why levels are no schedule. Indexes count from 0.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum TournamentError {
    /// There are no levels, or too many.
    #[error("1 to {} levels", Tournament::MAX_LEVELS)]
    Count,
    /// A level other than the last has no length.
    #[error("a duration above zero; only the last level needs none")]
    NoLength(usize),
    /// Without an ante, a player who folds every hand could stay for ever.
    #[error("an ante of at least 1: each level of a tournament has one (R43)")]
    NoAnte(usize),
    /// The tournament would end in a break.
    #[error("stakes: the last level never ends, so it cannot be a break (R43)")]
    EndsInBreak(usize),
}

/// Where a tournament stands at some time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CurrentLevel {
    /// From 1, and breaks count too. 0 before the start.
    pub number: u32,
    /// `None` before the start and in a break.
    pub stakes: Option<Stakes>,
    /// When the next level or break begins. `None` in the last level, and in a pause.
    pub ends_at: Option<Micros>,
}

impl Tournament {
    /// The most levels of a schedule. Each record of the table holds all of them.
    pub const MAX_LEVELS: usize = 200;

    /// A schedule.
    ///
    /// # Errors
    /// [`TournamentError`] for the first level that R43 does not allow.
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

    /// The same schedule with this clock.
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

    /// When the first level begins.
    pub const fn start(&self) -> Micros {
        self.start
    }

    /// All levels and breaks.
    pub fn levels(&self) -> &[Level] {
        &self.levels
    }

    /// The stakes of the first level that is no break.
    pub fn first_stakes(&self) -> Stakes {
        self.levels.iter().find_map(|level| level.stakes).unwrap_or(Stakes::LOWEST)
    }

    /// The stakes of the level with this number. `None` if it is a break, or there is no such level.
    pub(super) fn stakes_of(&self, number: u32) -> Option<Stakes> {
        self.levels.get(usize::try_from(number).ok()?.checked_sub(1)?)?.stakes
    }

    /// The number by which people know a level: breaks do not count.
    pub(crate) fn level_of_play(&self, number: u32) -> u32 {
        self.levels.iter().take(number as usize).map(|level| u32::from(level.stakes.is_some())).sum()
    }

    /// The level that holds at this time. A level includes its first microsecond, but not its end.
    pub fn level_at(&self, at: Micros) -> CurrentLevel {
        match self.stops.pause_time {
            Some(since) => CurrentLevel { ends_at: None, ..self.running_level(since) },
            None => self.running_level(at),
        }
    }

    /// In a pause, what is left of the level, in microseconds. `None` before the start and in the last level.
    pub(crate) fn time_left(&self) -> Option<i64> {
        let since = self.stops.pause_time?;
        let level = self.running_level(since);
        level.ends_at.filter(|_| level.number > 0).map(|end| end.0.saturating_sub(since.0))
    }

    /// The stakes of the level at this time, or else of the next one that has any.
    pub(crate) fn next_stakes(&self, at: Micros) -> Option<Stakes> {
        self.levels.iter().skip(self.level_at(at).number.saturating_sub(1) as usize).find_map(|level| level.stakes)
    }

    fn running_level(&self, at: Micros) -> CurrentLevel {
        let mut current = CurrentLevel { number: 0, stakes: None, ends_at: Some(self.stops.delayed(self.start)) };
        for (index, level) in self.levels.iter().enumerate() {
            let Some(begins) = current.ends_at.filter(|end| *end <= at) else { break };
            let end = Micros(begins.0.saturating_add(i64::from(level.length_ms) * 1000));
            let ends_at = (index + 1 < self.levels.len()).then_some(end);
            current = CurrentLevel { number: current.number + 1, stakes: level.stakes, ends_at };
        }
        current
    }

    /// The first time from `at` on at which a hand can be dealt. Nobody knows that in a pause: then it is `at`.
    pub fn next_play(&self, mut at: Micros) -> Micros {
        while let CurrentLevel { stakes: None, ends_at: Some(end), .. } = self.level_at(at) {
            at = end;
        }
        at
    }
}
