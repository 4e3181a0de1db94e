//! Time conversions for the export formats.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::{TimeZone, offset};

use crate::record::Micros;

/// Converts a timestamp to a date and time in UTC, truncated to the second.
pub fn to_utc(at: Micros) -> DateTime {
    TimeZone::UTC.to_datetime(clamped_timestamp(at))
}

/// Converts a timestamp to New York time, which `PokerStars` uses, truncated to the second.
pub fn to_new_york_time(at: Micros) -> DateTime {
    // The time zone database is compiled in, so the lookup always succeeds.
    let zone = TimeZone::get("America/New_York").unwrap_or_else(|_| TimeZone::fixed(offset(-5)));
    zone.to_datetime(clamped_timestamp(at))
}

/// Formats a timestamp in UTC with up to microsecond precision, for example `2026-12-17T09:05:03.250Z`.
pub fn rfc3339(at: Micros) -> String {
    let nanos = i32::try_from(at.0.rem_euclid(1_000_000) * 1000).unwrap_or_default();
    prost_types::Timestamp { seconds: at.0.div_euclid(1_000_000), nanos }.to_string()
}

/// Converts a time to whole seconds, clamped to the years -9999 to 9999.
fn clamped_timestamp(at: Micros) -> Timestamp {
    let limit = if at.0 < 0 { Timestamp::MIN } else { Timestamp::MAX };
    Timestamp::from_second(at.0.div_euclid(1_000_000)).unwrap_or(limit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_york_time_follows_daylight_saving() {
        // 2026-03-08T07:00:00Z
        let change = 1_772_953_200_000_000;
        assert_eq!(to_new_york_time(Micros(change - 1)).to_string(), "2026-03-08T01:59:59");
        assert_eq!(to_new_york_time(Micros(change)).to_string(), "2026-03-08T03:00:00");
        assert_eq!([i64::MIN, i64::MAX].map(|at| to_new_york_time(Micros(at)).year()), [-9999, 9999]);
    }
}
