//! Determines the time zone. The zone must have an IANA name, because the service uses that name for daily totals.

use jiff::tz::TimeZone;

use crate::cli::output::warn;
use crate::os::{self, input};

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
