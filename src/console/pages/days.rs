//! Converts between timestamps and calendar days, using the console's time zone.

use jiff::SignedDuration;
use jiff::civil::{Date, DateTime, Time};
use jiff::tz::TimeZone;
use prost_types::Timestamp;

use crate::client::{Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::http::PageResult;

/// How far a hand may be from the time that a complaint gives.
const MARGIN: SignedDuration = SignedDuration::from_mins(10);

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

/// Returns the start and end of the period in the parameters `from` and `to`. Each names a day or a time, and is
/// included. With a time of day in `at`, the period is the minutes around that time.
pub fn parse_period(page: &PageContext) -> PageResult<(Option<Timestamp>, Option<Timestamp>)> {
    let to_message = |time: Option<jiff::Timestamp>| Some(Timestamp { seconds: time?.as_second(), nanos: 0 });
    let [start, end] = parse_bounds(page).map_err(|why| Problem::new(ProblemKind::Refused, why))?;
    Ok((to_message(start), to_message(end)))
}

/// Returns the first and the last day or minute of the page's period, or `None` if the period is invalid.
pub fn describe_period(page: &PageContext) -> Option<(Option<String>, String)> {
    let zone = &page.console.time_zone;
    let describe = |bound: jiff::Timestamp, shown: jiff::Timestamp| {
        let is_whole_day = zone.to_datetime(bound).time() == Time::midnight();
        zone.to_datetime(shown).strftime(if is_whole_day { "%F" } else { "%F %H:%M" }).to_string()
    };

    let [start, end] = parse_bounds(page).ok()?;
    let last = end.and_then(|end| Some(describe(end, end.checked_sub(SignedDuration::from_secs(1)).ok()?)));
    Some((start.map(|start| describe(start, start)), last.unwrap_or_else(|| page.today().to_string())))
}

/// Returns whether the value of `from` or `to` has more than a date.
pub const fn has_time(text: &str) -> bool {
    text.len() > "2027-01-31".len()
}

fn parse_bounds(page: &PageContext) -> Result<[Option<jiff::Timestamp>; 2], &'static str> {
    if page.params.has("at") {
        return parse_time_of_complaint(page).map(|bounds| bounds.map(Some));
    }

    let parse = |name| {
        let span = page.params.has(name).then(|| parse_span(&page.console.time_zone, page.params.get(name)));
        span.transpose().map_err(|_| "expected a date such as 2027-01-31, or a time such as 2027-01-31T21:07")
    };
    match [parse("from")?.and_then(|[start, _]| start), parse("to")?.and_then(|[_, end]| end)] {
        [Some(start), Some(end)] if end <= start => Err("the last day or time is before the first one"),
        bounds => Ok(bounds),
    }
}

/// Returns the start and the end of the day, minute or second that `text` names. A bound is `None` if it lies outside
/// the range of times.
fn parse_span(zone: &TimeZone, text: &str) -> Result<[Option<jiff::Timestamp>; 2], jiff::Error> {
    if !has_time(text) {
        let day: Date = text.parse()?;
        return Ok([Some(day), day.tomorrow().ok()].map(|day| zone.to_timestamp(day?.into()).ok()));
    }

    let [first, last] = match text.parse() {
        Ok(time_with_offset) => [time_with_offset; 2],
        Err(_) => resolve_local_time(zone, text.parse()?)?,
    };
    let length = SignedDuration::from_secs(if last.as_second() % 60 == 0 { 60 } else { 1 });
    Ok([Some(first), last.checked_add(length).ok()])
}

/// Returns the earliest and the latest meaning of a local time. They differ in the night in which the clocks change.
fn resolve_local_time(zone: &TimeZone, time: DateTime) -> Result<[jiff::Timestamp; 2], jiff::Error> {
    let time = zone.to_ambiguous_timestamp(time);
    Ok([time.earlier()?, time.later()?])
}

/// Without a day, the time in `at` means its latest occurrence.
fn parse_time_of_complaint(page: &PageContext) -> Result<[jiff::Timestamp; 2], &'static str> {
    let time: Time = page.params.get("at").parse().map_err(|_| "expected a time of day such as 21:07")?;
    let around = |day: Date| {
        let [first, last] = resolve_local_time(&page.console.time_zone, day.to_datetime(time)).ok()?;
        Some([first.checked_sub(MARGIN).ok()?, last.checked_add(MARGIN + SignedDuration::from_mins(1)).ok()?])
    };

    let bounds = match ["from", "to"].map(|name| page.params.get(name)) {
        ["", ""] => {
            let has_begun = |[start, _]: &[jiff::Timestamp; 2]| start.as_microsecond() <= page.console.world.now();
            recent_days(page, 2).into_iter().filter_map(around).rfind(has_begun)
        }
        [day, ""] | ["", day] => day.parse().ok().and_then(around),
        [from, to] => from.parse().ok().filter(|_| from == to).and_then(around),
    };
    bounds.ok_or("a time of day needs one date: choose the same first and last day, or leave both empty")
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
