//! Computes the retry delay after a failed post.

use std::time::Duration;

use jiff::fmt::rfc2822::DateTimeParser;

const INITIAL_DELAY: Duration = Duration::from_millis(250);
const MAX_DELAY: Duration = Duration::from_mins(1);
/// The upper limit for `Retry-After`. The delay persists across restarts, so a bad header must not stop a webhook for
/// days.
pub(super) const MAX_RETRY_AFTER: Duration = Duration::from_mins(10);

/// Returns the retry delay, which doubles with each earlier failure. `jitter` shortens the delay by up to a quarter.
/// `requested`, from the receiver's `Retry-After` header, can only lengthen it.
pub(super) fn retry_delay(earlier_failures: u64, requested: Option<Duration>, jitter: u8) -> Duration {
    let full = (INITIAL_DELAY * (1_u32 << earlier_failures.min(16))).min(MAX_DELAY);
    (full * (1024 - u32::from(jitter)) / 1024).max(requested.unwrap_or_default().min(MAX_RETRY_AFTER))
}

/// Parses a `Retry-After` header, which holds either a number of seconds or a date.
pub(super) fn parse_retry_after(header: &str, now_seconds: i64) -> Option<Duration> {
    if let Ok(seconds) = header.parse() {
        return Some(Duration::from_secs(seconds));
    }
    let date = DateTimeParser::new().parse_timestamp(header).ok()?;
    u64::try_from(date.as_second() - now_seconds).ok().map(Duration::from_secs)
}

#[cfg(test)]
mod tests {
    use super::{parse_retry_after, retry_delay};

    #[test]
    fn retry_delay_matches_the_backoff_policy() {
        const NOW_SECONDS: i64 = 100;

        // The delay doubles from 250 ms up to a minute, and jitter shortens it by so many 1024ths. A `Retry-After`
        // header can lengthen it, up to ten minutes.
        for (failures, header, jitter, millis) in [
            (0, "", 0, 250),
            (3, "", 0, 2_000),
            (3, "", 128, 1_750),
            (u64::MAX, "", 0, 60_000),
            (0, "120", 255, 120_000),
            (3, "0", 0, 2_000),
            (0, "-5", 0, 250),
            (0, "18446744073709551615", 0, 600_000),
            (0, "Thu, 01 Jan 1970 00:02:00 GMT", 0, 20_000),
            (0, "Thu, 01 Jan 1970 00:01:00 GMT", 0, 250),
        ] {
            let delay = retry_delay(failures, parse_retry_after(header, NOW_SECONDS), jitter);

            assert_eq!(delay.as_millis(), millis, "{failures} {header}");
        }
    }
}
