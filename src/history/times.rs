//! Times as other formats write them.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::{TimeZone, offset};

use crate::record::Micros;

/// The date and time in UTC, to the second.
pub fn utc(at: Micros) -> DateTime {
    TimeZone::UTC.to_datetime(timestamp(at))
}

/// The same in New York, where `PokerStars` has its clocks.
pub fn new_york(at: Micros) -> DateTime {
    // The database of time zones is compiled in, so the zone is always found.
    let zone = TimeZone::get("America/New_York").unwrap_or_else(|_| TimeZone::fixed(offset(-5)));
    zone.to_datetime(timestamp(at))
}

/// In UTC to the microsecond, as in `2026-12-17T09:05:03.250Z`.
pub fn rfc3339(at: Micros) -> String {
    let nanos = i32::try_from(at.0.rem_euclid(1_000_000) * 1000).unwrap_or_default();
    prost_types::Timestamp { seconds: at.0.div_euclid(1_000_000), nanos }.to_string()
}

/// A time outside the years -9999 to 9999 is clamped.
fn timestamp(at: Micros) -> Timestamp {
    let limit = if at.0 < 0 { Timestamp::MIN } else { Timestamp::MAX };
    Timestamp::from_second(at.0.div_euclid(1_000_000)).unwrap_or(limit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_york_has_summer_time_and_extreme_times_are_clamped() {
        // 2026-03-08T07:00:00Z
        let change = 1_772_953_200_000_000;
        assert_eq!(new_york(Micros(change - 1)).to_string(), "2026-03-08T01:59:59");
        assert_eq!(new_york(Micros(change)).to_string(), "2026-03-08T03:00:00");
        assert_eq!([i64::MIN, i64::MAX].map(|at| new_york(Micros(at)).year()), [-9999, 9999]);
    }
}
