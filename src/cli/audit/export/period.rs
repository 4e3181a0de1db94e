//! Resolves the time range of an export. Its times are in UTC, while the list commands use the machine's zone. So
//! where the two differ, the user must name the zone.

use anyhow::{Context, ensure};
use jiff::tz::{Offset, TimeZone};

use super::ExportArgs;
use crate::cli::args::times::{Period, Time, now_in};
use crate::cli::args::zone;
use crate::engine::Micros;
use crate::pb;

/// The value of `--from` or `--until`.
#[derive(Clone, Copy, Debug)]
pub(super) enum Bound {
    Typed(Time),
    /// A time that only protobuf's parser accepts, such as the end of the year 9999.
    Distant(Micros),
}

impl ExportArgs {
    /// Returns the start and the end of the period, with `--day` and `--time-zone` applied.
    pub(super) fn period(&self) -> anyhow::Result<[Option<Micros>; 2]> {
        if self.time_zone.is_none() {
            check_default_zone(self.day, [self.from, self.until])?;
        }

        let now = now_in(self.time_zone.clone().unwrap_or(TimeZone::UTC))?;
        if let Some(day) = self.day {
            let Period { from, until, .. } = Period::day_containing(day, &now)?;
            return Ok([from, until].map(|time| time.map(|time| Micros(time.as_microsecond()))));
        }
        let resolve = |bound| match bound {
            Bound::Typed(time) => time.resolve(&now).map(|time| Micros(time.as_microsecond())),
            Bound::Distant(time) => Ok(time),
        };
        let from = self.from.map(resolve).transpose().context("--from")?;
        let until = self.until.map(resolve).transpose().context("--until")?;
        ensure!(
            from.zip(until).is_none_or(|(from, until)| from < until),
            "the period is empty: --from must be before --until. For one whole day, use --day"
        );
        Ok([from, until])
    }
}

/// Rejects a day or a time that the list commands would read as another period.
fn check_default_zone(day: Option<Time>, [from, until]: [Option<Bound>; 2]) -> anyhow::Result<()> {
    let lacks_zone = |time| matches!(time, Some(Bound::Typed(Time::StartOf(_) | Time::Local(_))));
    let options = [("--day", day.is_some()), ("--from", lacks_zone(from)), ("--until", lacks_zone(until))];
    let Some((option, _)) = options.into_iter().find(|(_, needs_zone)| *needs_zone) else { return Ok(()) };

    let now = now_in(zone::system_zone())?;
    let (local, at) = (now.time_zone(), now.timestamp());
    // A zone such as London's does not count as UTC in winter either, or a nightly job would first fail in spring.
    let is_utc = local.to_offset(at) == Offset::UTC && local.following(at).next().is_none();
    let name = zone::name(local);
    ensure!(
        is_utc,
        "{option} is ambiguous, because this machine is not on UTC: add --time-zone {name} for the period that `hands` \
         and `report` use, or --time-zone UTC"
    );
    Ok(())
}

pub(super) fn parse_bound(text: &str) -> Result<Bound, String> {
    let typed = text.parse().and_then(|time: Time| {
        now_in(TimeZone::UTC).and_then(|now| time.resolve(&now)).map_err(|error| error.to_string())?;
        Ok(Bound::Typed(time))
    });
    typed.or_else(|why| text.parse().ok().and_then(pb::read_timestamp).map(Bound::Distant).ok_or(why))
}
