//! Time periods, and how they split into the quarter-hours and days for which sums are stored.

use std::ops::Range;

use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;

use crate::engine::Micros;
use crate::store::reports::Span;

pub(super) const DAY: i64 = Span::Day.length();
/// The end of an unbounded period: a midnight after the year 7000. Arithmetic on earlier times cannot overflow.
const END_OF_TIME: i64 = 2_000_000 * DAY;

/// A time range that includes its start and excludes its end.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Period(pub(super) Range<Micros>);

impl Period {
    /// Creates a period. `None` leaves that side unbounded.
    pub fn new(start: Option<Micros>, end: Option<Micros>) -> Period {
        let start = start.map_or(0, |start| start.0.clamp(0, END_OF_TIME));
        Period(Micros(start)..Micros(end.map_or(END_OF_TIME, |end| end.0.clamp(start, END_OF_TIME))))
    }

    /// Returns the start and the end. A side that is unbounded is `None`.
    pub fn bounds(&self) -> [Option<Micros>; 2] {
        let Range { start, end } = self.0;
        [(start.0 > 0).then_some(start), (end.0 < END_OF_TIME).then_some(end)]
    }

    /// Returns all time after the period, including times that no period can reach.
    pub(super) const fn after_end(&self) -> Period {
        Period(self.0.end..Micros(2 * END_OF_TIME))
    }

    /// Returns the part of the period that lies on `day`.
    pub(super) fn part_on(&self, day: Date, zone: &TimeZone) -> Period {
        let start_of = |day: Date| zone.to_timestamp(day.into()).ok().map(|start| Micros(start.as_microsecond()));
        let Period(day) = Period::new(start_of(day), day.tomorrow().ok().and_then(start_of));
        Period(day.start.max(self.0.start)..day.end.min(self.0.end))
    }

    /// Returns four times in ascending order. The first and last enclose the whole quarter-hours in the period, and the
    /// middle two enclose the whole days.
    pub(super) fn rollup_bounds(&self) -> [Micros; 4] {
        let quarters = whole_units_within(&self.0, Span::QuarterHour);
        let days = whole_units_within(&quarters, Span::Day);
        [quarters.start, days.start, days.end, quarters.end]
    }

    /// Returns the partial quarter-hours at the start and end of the period.
    pub(super) fn partial_quarter_hours(&self) -> [Period; 2] {
        let quarters = whole_units_within(&self.0, Span::QuarterHour);
        [Period(self.0.start..quarters.start), Period(quarters.end..self.0.end)]
    }
}

pub(super) fn local_date(at: Micros, zone: &TimeZone) -> Date {
    // The conversion cannot fail, because every time in a `Period` is a valid timestamp.
    zone.to_datetime(Timestamp::from_microsecond(at.0).unwrap_or_default()).date()
}

/// Shrinks `range` until both ends are multiples of `unit`. If no whole unit fits, returns an empty range inside
/// `range`.
fn whole_units_within(range: &Range<Micros>, unit: Span) -> Range<Micros> {
    let start = unit.round_down(Micros(range.start.0 + unit.length() - 1)).min(range.end);
    start..unit.round_down(range.end).max(start)
}

#[cfg(test)]
mod tests {
    use super::*;

    const QUARTER_HOUR: i64 = Span::QuarterHour.length();

    #[test]
    fn period_is_split_at_rollup_boundaries() {
        let times = [
            i64::MIN,
            0,
            1,
            2,
            QUARTER_HOUR,
            QUARTER_HOUR + 1,
            DAY - 1,
            DAY,
            DAY + QUARTER_HOUR,
            3 * DAY + 5,
            i64::MAX,
        ];

        for (start, end) in times.iter().flat_map(|start| times.map(|end| (*start, end))) {
            let period = Period::new(Some(Micros(start)), Some(Micros(end)));
            let [Period(head), Period(tail)] = period.partial_quarter_hours();
            let bounds = period.rollup_bounds();

            // The parts cover the period without a gap, and each edge is shorter than a quarter of an hour.
            assert_eq!(head.start..tail.end, period.0);
            assert_eq!((head.end, tail.start), (bounds[0], bounds[3]));
            assert!([head, tail].iter().all(|edge| (0..QUARTER_HOUR).contains(&(edge.end.0 - edge.start.0))));

            // Between the edges are whole quarters of an hour, whole days, and whole quarters again.
            for (part, unit) in bounds.windows(2).zip([QUARTER_HOUR, DAY, QUARTER_HOUR]) {
                let is_empty = part[0] == part[1];
                let is_aligned = part.iter().all(|bound| bound.0 % unit == 0);
                assert!(is_empty || (part[0] < part[1] && is_aligned));
            }
        }
    }
}
