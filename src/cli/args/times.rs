//! The options that select a period and a time zone, and the times in them as users type them.

use std::fmt;
use std::str::FromStr;

use anyhow::{Context, bail, ensure};
use jiff::civil::{Date, DateTime};
use jiff::tz::{AmbiguousOffset, TimeZone};
use jiff::{Span, Timestamp, ZonedDateTime};

use crate::cli::output::{advise, warn};
use crate::os;
use crate::os::input;
use crate::world::World;

/// Returns the current time in `zone`.
pub(in crate::cli) fn now_in(zone: TimeZone) -> anyhow::Result<ZonedDateTime> {
    Ok(Timestamp::from_microsecond(World::system().now())?.to_zoned_datetime(zone))
}

/// A calendar day, either absolute or relative to today.
#[derive(Clone, Copy, Debug)]
pub(in crate::cli) enum Day {
    Today,
    Yesterday,
    Date(Date),
}

impl Day {
    fn parse(text: &str) -> Option<Day> {
        match text.to_ascii_lowercase().as_str() {
            "today" => Some(Day::Today),
            "yesterday" => Some(Day::Yesterday),
            // Require a four-digit year, because `27-01-31` would otherwise parse as the year 27.
            date => Date::strptime("%Y-%m-%d", date).ok().filter(|date| date.year() >= 1000).map(Day::Date),
        }
    }

    fn resolve_date(self, now: &ZonedDateTime) -> Result<Date, jiff::Error> {
        match self {
            Day::Today => Ok(now.date()),
            Day::Yesterday => now.date().yesterday(),
            Day::Date(date) => Ok(date),
        }
    }
}

/// A user-supplied time, whose meaning may depend on the time zone and the current time.
#[derive(Clone, Copy, Debug)]
pub(in crate::cli) enum Time {
    StartOf(Day),
    Local(DateTime),
    Exact(Timestamp),
    /// The time that is this long before now. Days and weeks keep the same time of day across a daylight saving change,
    /// while hours and minutes are exact durations.
    Ago(Span),
}

impl FromStr for Time {
    type Err = String;

    fn from_str(text: &str) -> Result<Time, String> {
        let text = text.trim();
        let local = |format| DateTime::strptime(format, text.replace('T', " ")).ok().filter(|at| at.year() >= 1000);
        (Day::parse(text).map(Time::StartOf))
            .or_else(|| text.parse().ok().map(Time::Exact))
            .or_else(|| local("%Y-%m-%d %H:%M").or_else(|| local("%Y-%m-%d %H:%M:%S%.f")).map(Time::Local))
            .or_else(|| parse_span(&text.to_ascii_lowercase()).map(Time::Ago))
            .ok_or_else(|| {
                invalid_time_message(
                    text,
                    "expected a time such as 2027-01-31, \"2027-01-31 18:00\", 2027-01-31T18:00:00Z, today, \
                     yesterday, now, 2w, 7d, 12h or 30min",
                )
            })
    }
}

/// Returns the error message for an invalid time. If `text` has a date that does not exist, the message says so.
/// Otherwise the message is `expected`.
fn invalid_time_message(text: &str, expected: &str) -> String {
    match explain_missing_day(text) {
        Some(why) => format!("this day does not exist: {why}"),
        None => expected.to_owned(),
    }
}

/// If `text` begins with a date that does not exist, returns the reason.
fn explain_missing_day(text: &str) -> Option<String> {
    let date = text.trim().split([' ', 'T', 't']).next()?;
    let [year, month, day] = date.split('-').collect::<Vec<_>>()[..] else { return None };
    let year = year.parse().ok().filter(|year| (1000..=9999).contains(year))?;
    let (month, day): (i8, i8) = (month.parse().ok()?, day.parse().ok()?);
    match jiff::civil::Date::new(year, month, 1).map(jiff::civil::Date::days_in_month) {
        Ok(days) => (!(1..=days).contains(&day)).then(|| format!("that month has {days} days")),
        Err(_) => Some("expected YEAR-MONTH-DAY, with a month from 1 to 12".to_owned()),
    }
}

/// Parses a span such as `7d` or `2 hours ago`. The unit `m` is rejected, because it could mean minutes or months.
fn parse_span(text: &str) -> Option<Span> {
    if text == "now" {
        return Some(Span::new());
    }
    let (count, unit) = text.split_at(text.find(|letter: char| !letter.is_ascii_digit())?);
    let count: i64 = count.parse().ok()?;
    match unit.trim_end_matches(" ago").trim() {
        "w" | "week" | "weeks" => Span::new().try_weeks(count).ok(),
        "d" | "day" | "days" => Span::new().try_days(count).ok(),
        "h" | "hour" | "hours" => Span::new().try_hours(count).ok(),
        "min" | "minute" | "minutes" => Span::new().try_minutes(count).ok(),
        _ => None,
    }
}

impl Time {
    pub fn resolve(self, now: &ZonedDateTime) -> anyhow::Result<Timestamp> {
        let (zone, name) = (now.time_zone(), name(now.time_zone()));
        let time = match self {
            // If a clock change skips midnight, this gives the first time after the gap.
            Time::StartOf(day) => zone.to_timestamp(day.resolve_date(now)?.at(0, 0, 0, 0)),
            Time::Exact(time) => Ok(time),
            Time::Ago(span) => now.checked_sub(span).map(|time| time.timestamp()),
            Time::Local(time) => match zone.to_ambiguous_timestamp(time).offset() {
                AmbiguousOffset::Gap { .. } => bail!(
                    "{time} does not exist in {name}, because the clocks go forward: give an earlier or later time"
                ),
                AmbiguousOffset::Fold { before, after } => {
                    bail!(
                        "{time} occurs twice in {name}, because the clocks go back: write {time}{before} or \
                         {time}{after}"
                    )
                }
                AmbiguousOffset::Unambiguous { .. } => zone.to_timestamp(time),
            },
        };
        // Clamp to the Unix epoch, since no record is older than 1970.
        Ok(time.ok().context("the time is out of range")?.max(Timestamp::UNIX_EPOCH))
    }
}

/// A time range that includes `from` and excludes `until`, with the zone in which it is displayed.
#[derive(Clone, Debug)]
pub(in crate::cli) struct Period {
    pub from: Option<Timestamp>,
    pub until: Option<Timestamp>,
    pub zone: TimeZone,
}

impl Period {
    pub fn between(from: Option<Time>, until: Option<Time>, now: &ZonedDateTime) -> anyhow::Result<Period> {
        let resolve = |time: Option<Time>| time.map(|time| time.resolve(now)).transpose();
        let from = resolve(from).context("--from")?;
        let until = resolve(until).context("--until")?;
        let period = Period { from, until, zone: now.time_zone().clone() };
        ensure!(
            from.zip(until).is_none_or(|(from, until)| from < until),
            "the period {period} is empty: --from must be before --until. For one whole day, use --day"
        );
        Ok(period)
    }

    /// Returns the whole calendar day that contains `time`, even if that day is not 24 hours long.
    pub fn day_containing(time: Time, now: &ZonedDateTime) -> anyhow::Result<Period> {
        let day = match time {
            Time::StartOf(day) => day,
            _ => Day::Date(now.time_zone().to_datetime(time.resolve(now).context("--day")?).date()),
        };
        let next = Day::Date(day.resolve_date(now)?.tomorrow().ok().context("--day: the day is out of range")?);
        Period::between(Some(Time::StartOf(day)), Some(Time::StartOf(next)), now)
    }

    /// Returns the period as the `start_time` and `end_time` of a request.
    pub fn bounds(&self) -> [Option<prost_types::Timestamp>; 2] {
        let convert = |at: Timestamp| prost_types::Timestamp { seconds: at.as_second(), nanos: at.subsec_nanosecond() };
        [self.from.map(convert), self.until.map(convert)]
    }
}

impl fmt::Display for Period {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match [self.from, self.until].map(|time| time.map(|time| format_local_time(time, &self.zone))) {
            [Some(from), Some(until)] => write!(out, "from {from} until {until}"),
            [Some(from), None] => write!(out, "from {from}"),
            [None, Some(until)] => write!(out, "until {until}"),
            [None, None] => write!(out, "all time"),
        }?;
        write!(out, " ({})", name(&self.zone))
    }
}

/// Formats a local time such as `2027-01-31 18:00`. The UTC offset is added if a clock change makes it ambiguous.
pub(in crate::cli) fn format_local_time(time: Timestamp, zone: &TimeZone) -> String {
    let is_ambiguous = zone.to_ambiguous_timestamp(zone.to_datetime(time)).is_ambiguous();
    time.to_zoned_datetime(zone.clone()).strftime(if is_ambiguous { "%F %H:%M%:z" } else { "%F %H:%M" }).to_string()
}

#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct PeriodArgs {
    /// The start of the period: 2027-01-31, "2027-01-31 18:00", today, yesterday, 7d, 12h, or RFC 3339.
    #[arg(long, value_name = "TIME")]
    from: Option<Time>,
    /// The end of the period, exclusive. A date means the start of that day, so the day itself is excluded.
    #[arg(long, value_name = "TIME")]
    until: Option<Time>,
    /// Select one whole day: 2027-01-31, today or yesterday. Any other time, such as 7d, selects the day it falls on.
    #[arg(long, value_name = "DAY", conflicts_with_all = ["from", "until"])]
    day: Option<Time>,
    #[command(flatten)]
    zone: ZoneArgs,
}

impl PeriodArgs {
    /// Whether an option limits the period.
    pub const fn is_limited(&self) -> bool {
        self.from.is_some() || self.until.is_some() || self.day.is_some()
    }

    /// Resolves the options to a period, relative to the current time.
    pub fn resolve(&self, is_zone_shown: bool) -> anyhow::Result<Period> {
        let now = now_in(self.zone.resolve(is_zone_shown))?;
        match self.day {
            Some(day) => Period::day_containing(day, &now),
            None => Period::between(self.from, self.until, &now),
        }
    }
}

#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct ZoneArgs {
    /// The time zone for all times and dates, such as Europe/Berlin. The default is this machine's time zone.
    #[arg(long, value_name = "ZONE", value_parser = parse)]
    time_zone: Option<TimeZone>,
}

impl ZoneArgs {
    pub fn resolve(&self, is_zone_shown: bool) -> TimeZone {
        let time_zone = self.time_zone.clone().unwrap_or_else(system_zone);
        // If the output does not state its time zone, as CSV does not, tell a user at a terminal.
        if !is_zone_shown && self.time_zone.is_none() {
            advise(&format!("times and days are in {}", name(&time_zone)));
        }
        time_zone
    }
}

// Determines the time zone. The zone must have an IANA name, because the service uses that name for daily totals.

/// Parses the value of `--time-zone`.
pub(in crate::cli) fn parse(name: &str) -> Result<TimeZone, &'static str> {
    let zone = TimeZone::get(name.trim()).ok().filter(|zone| zone.iana_name().is_some());
    zone.ok_or("expected the name of a time zone, such as Europe/Berlin, America/New_York or UTC")
}

/// Returns the zone's IANA name, such as `Europe/Berlin`.
pub(in crate::cli) fn name(zone: &TimeZone) -> &str {
    zone.iana_name().unwrap_or("UTC")
}

/// Returns this machine's time zone. If its name cannot be determined, prints a warning and returns UTC.
pub(in crate::cli) fn system_zone() -> TimeZone {
    const LOCAL: &str = "/etc/localtime";
    let setting = std::env::var("TZ").unwrap_or_else(|_| os::time_zone_setting());
    let setting = setting.trim_start_matches(':');
    if setting.is_empty() || (setting == LOCAL && !std::path::Path::new(LOCAL).exists()) {
        return TimeZone::UTC;
    }

    if let Some(zone) = zone_from_path(setting) {
        return zone;
    }
    if let Ok(target) = std::fs::canonicalize(setting)
        && let Some(zone) = target.to_str().and_then(zone_from_path)
    {
        return zone;
    }
    // Where `/etc/localtime` is a copy rather than a link, some systems store the name in `/etc/timezone`.
    if let Ok(name) = input::read_text("/etc/timezone")
        && setting == LOCAL
        && let Ok(zone) = parse(&name)
    {
        return zone;
    }

    warn(&format!("warning: {setting} does not name a time zone, so UTC is used: choose one with --time-zone"));
    TimeZone::UTC
}

/// Returns the zone named by the longest suffix of `path` that is a valid zone name.
fn zone_from_path(path: &str) -> Option<TimeZone> {
    std::iter::successors(Some(path), |rest| Some(rest.split_once('/')?.1)).find_map(|rest| parse(rest).ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn relative_times_resolve_across_daylight_saving_change() {
        // At this moment, the previous day in Berlin was only 23 hours long, and in UTC it is still that day.
        let now: ZonedDateTime = "2027-03-29T00:30+02:00[Europe/Berlin]".parse().expect("a time");
        let cases = [
            ("now", "2027-03-28T22:30:00Z"),
            ("Today", "2027-03-28T22:00:00Z"),
            ("yesterday", "2027-03-27T23:00:00Z"),
            ("30min", "2027-03-28T22:00:00Z"),
            ("24h", "2027-03-27T22:30:00Z"),
            ("1d", "2027-03-27T23:30:00Z"),
            ("7 days ago", "2027-03-21T23:30:00Z"),
            ("1w", "2027-03-21T23:30:00Z"),
            ("99999d", "1970-01-01T00:00:00Z"),
        ];

        for (typed, expected) in cases {
            let time = typed.parse::<Time>().expect(typed).resolve(&now).expect(typed);
            assert_eq!(time.to_string(), expected, "{typed}");
        }
    }
}
