//! Periods of time, and which stored sums cover them.

use std::ops::Range;

use crate::engine::Micros;

/// In every time zone, a day begins at a full quarter of an hour. So sums by quarter serve them all.
pub(super) const QUARTER: i64 = 15 * 60 * 1_000_000;
/// Sums by UTC day keep a long period cheap.
pub(super) const DAY: i64 = 96 * QUARTER;
/// A midnight after the year 7000. No arithmetic on earlier times overflows.
const END_OF_TIME: i64 = 2_000_000 * DAY;

/// From a time on, and before another one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Period(pub(super) Range<Micros>);

impl Period {
    /// A missing bound is no limit.
    pub fn new(start: Option<Micros>, end: Option<Micros>) -> Period {
        let start = start.map_or(0, |start| start.0.clamp(0, END_OF_TIME));
        Period(Micros(start)..Micros(end.map_or(END_OF_TIME, |end| end.0.clamp(start, END_OF_TIME))))
    }

    /// The bounds of the whole quarters inside, and between them those of the whole days.
    pub(super) fn bounds(&self) -> [Micros; 4] {
        let quarters = whole(&self.0, QUARTER);
        let days = whole(&quarters, DAY);
        [quarters.start, days.start, days.end, quarters.end]
    }

    /// What the whole quarters leave out, at the start and at the end.
    pub(super) fn edges(&self) -> [Period; 2] {
        let quarters = whole(&self.0, QUARTER);
        [Period(self.0.start..quarters.start), Period(quarters.end..self.0.end)]
    }
}

/// The start of the quarter or day that has this time.
pub(super) const fn floor(at: Micros, unit: i64) -> Micros {
    Micros(at.0.saturating_sub(at.0.rem_euclid(unit)))
}

/// The whole units inside a range. If there is none, this is an empty range inside it.
fn whole(range: &Range<Micros>, unit: i64) -> Range<Micros> {
    let start = floor(Micros(range.start.0 + unit - 1), unit).min(range.end);
    start..floor(range.end, unit).max(start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn edges_quarters_and_days_cover_a_period_exactly_once() {
        let times = [i64::MIN, 0, 1, 2, QUARTER, QUARTER + 1, DAY - 1, DAY, DAY + QUARTER, 3 * DAY + 5, i64::MAX];
        for (start, end) in times.iter().flat_map(|start| times.map(|end| (*start, end))) {
            let period = Period::new(Some(Micros(start)), Some(Micros(end)));
            let ([Period(head), Period(tail)], bounds) = (period.edges(), period.bounds());
            assert_eq!((head.start..tail.end, head.end, tail.start), (period.0, bounds[0], bounds[3]));
            assert!([head, tail].iter().all(|edge| (0..QUARTER).contains(&(edge.end.0 - edge.start.0))));
            for (part, unit) in bounds.windows(2).zip([QUARTER, DAY, QUARTER]) {
                assert!(part[0] == part[1] || (part[0] < part[1] && part.iter().all(|bound| bound.0 % unit == 0)));
            }
        }
    }
}
