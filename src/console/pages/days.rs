//! Converts between calendar days in the console's time zone and timestamps.

use jiff::civil::Date;
use prost_types::Timestamp;

use crate::client::{Problem, ProblemKind};
use crate::console::http::Answer;
use crate::console::visit::Visit;

pub fn start_of(visit: &Visit, day: Date) -> Option<Timestamp> {
    let start = visit.console.time_zone.to_timestamp(day.into()).ok()?;
    Some(Timestamp { seconds: start.as_second(), nanos: 0 })
}

/// Returns the last `count` days, oldest first and ending with today.
pub fn last(visit: &Visit, count: usize) -> Vec<Date> {
    let mut days: Vec<_> = std::iter::successors(Some(visit.today()), |day| day.yesterday().ok()).take(count).collect();
    days.reverse();
    days
}

/// Returns the start and end of the period given by the date parameters `from` and `to`. Both days are included.
pub fn period(visit: &Visit) -> Answer<(Option<Timestamp>, Option<Timestamp>)> {
    let wrong = |why| Problem::new(ProblemKind::Refused, why);
    let day = |name| {
        let day = visit.params.has(name).then(|| visit.params.get(name).parse::<Date>());
        day.transpose().map_err(|_| wrong("expected a date such as 2027-01-31"))
    };
    match (day("from")?, day("to")?) {
        (Some(from), Some(to)) if to < from => Err(wrong("the last day is before the first one")),
        (from, to) => {
            Ok((from.and_then(|day| start_of(visit, day)), to.and_then(|day| start_of(visit, day.tomorrow().ok()?))))
        }
    }
}
