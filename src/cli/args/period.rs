//! The options that select a period and a time zone.

use jiff::tz::TimeZone;

use super::times::{Period, Time, now_in};
use super::zone;
use crate::cli::output::advise;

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
    #[arg(long, value_name = "ZONE", value_parser = zone::parse)]
    time_zone: Option<TimeZone>,
}

impl ZoneArgs {
    pub fn resolve(&self, is_zone_shown: bool) -> TimeZone {
        let time_zone = self.time_zone.clone().unwrap_or_else(zone::system_zone);
        // If the output does not state its time zone, as CSV does not, tell a user at a terminal.
        if !is_zone_shown && self.time_zone.is_none() {
            advise(&format!("times and days are in {}", zone::name(&time_zone)));
        }
        time_zone
    }
}
