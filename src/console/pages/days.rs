//! Converts between timestamps and calendar days, using the console's time zone.

use jiff::civil::Date;
use prost_types::Timestamp;

use crate::client::{Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::http::PageResult;

pub fn start_of_day(page: &PageContext, day: Date) -> Option<Timestamp> {
    let start = page.console.time_zone.to_timestamp(day.into()).ok()?;
    Some(Timestamp { seconds: start.as_second(), nanos: 0 })
}

/// Returns the last `count` days, oldest first and ending with today.
pub fn recent_days(page: &PageContext, count: usize) -> Vec<Date> {
    let mut days: Vec<_> = std::iter::successors(Some(page.today()), |day| day.yesterday().ok()).take(count).collect();
    days.reverse();
    days
}

/// Returns the label, first day and last day of each period that a report offers with one click.
pub fn usual_periods(today: Date) -> [(&'static str, [Date; 2]); 4] {
    let day_before = |day: Date| day.yesterday().unwrap_or(day);
    let end_of_last_month = day_before(today.first_of_month());
    [
        ("Today", [today; 2]),
        ("Yesterday", [day_before(today); 2]),
        ("This month", [today.first_of_month(), today.last_of_month()]),
        ("Last month", [end_of_last_month.first_of_month(), end_of_last_month]),
    ]
}

/// Returns the start and end of the period given by the date parameters `from` and `to`. Both days are included.
pub fn parse_period(page: &PageContext) -> PageResult<(Option<Timestamp>, Option<Timestamp>)> {
    let wrong = |why| Problem::new(ProblemKind::Refused, why);
    let day = |name| {
        let day = page.params.has(name).then(|| page.params.get(name).parse::<Date>());
        day.transpose().map_err(|_| wrong("expected a date such as 2027-01-31"))
    };
    match (day("from")?, day("to")?) {
        (Some(from), Some(to)) if to < from => Err(wrong("the last day is before the first one")),
        (from, to) => Ok((
            from.and_then(|day| start_of_day(page, day)),
            to.and_then(|day| start_of_day(page, day.tomorrow().ok()?)),
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usual_periods_cross_the_ends_of_years_and_leap_months() {
        // Each case has today, and the periods of yesterday, this month and last month.
        let cases = [
            ("2027-01-01", ["2026-12-31 2026-12-31", "2027-01-01 2027-01-31", "2026-12-01 2026-12-31"]),
            ("2028-03-31", ["2028-03-30 2028-03-30", "2028-03-01 2028-03-31", "2028-02-01 2028-02-29"]),
        ];

        for (today, expected) in cases {
            let periods = usual_periods(today.parse().expect("a date")).map(|(_, [from, to])| format!("{from} {to}"));

            assert_eq!(periods[1..], expected);
        }
    }
}
