//! Resolves the time range of an export. Unlike the list commands, `export` defaults to UTC, because existing scripts
//! rely on that.

use anyhow::{Context, ensure};
use jiff::tz::{Offset, TimeZone};

use super::ExportArgs;
use crate::cli::args::times::{Period, Time, now_in};
use crate::cli::args::zone;
use crate::cli::output::advise;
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
        Ok([
            self.from.map(resolve).transpose().context("--from")?,
            self.until.map(resolve).transpose().context("--until")?,
        ])
    }
}

/// Rejects a `--day` that the list commands would read as another period. `--from` and `--until` only get advice,
/// because the manual's monthly export relies on their dates being in UTC on any machine.
fn check_default_zone(day: Option<Time>, bounds: [Option<Bound>; 2]) -> anyhow::Result<()> {
    if day.is_some() {
        let now = now_in(zone::system_zone())?;
        let (local, at) = (now.time_zone(), now.timestamp());
        // A zone such as London's does not count as UTC in winter either, or a nightly job would first fail in spring.
        let is_utc = local.to_offset(at) == Offset::UTC && local.following(at).next().is_none();
        let name = zone::name(local);
        ensure!(
            is_utc,
            "--day is ambiguous, because this machine is not on UTC: add --time-zone {name} for the day that `hands` \
             and `report` use, or --time-zone UTC"
        );
    }

    if bounds.iter().any(|time| matches!(time, Some(Bound::Typed(Time::StartOf(_) | Time::Local(_))))) {
        advise("times and days are in UTC: --time-zone selects another zone");
    }
    Ok(())
}

pub(super) fn parse_bound(text: &str) -> Result<Bound, String> {
    let typed = text.parse().and_then(|time: Time| {
        now_in(TimeZone::UTC).and_then(|now| time.resolve(&now)).map_err(|error| error.to_string())?;
        Ok(Bound::Typed(time))
    });
    typed.or_else(|why| text.parse().ok().and_then(pb::read_timestamp).map(Bound::Distant).ok_or(why))
}
