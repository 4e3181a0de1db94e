//! Parses a table's time settings: how long players have to act, and the dealer's delays and waiting times.

use super::fields::{BadRequest, ValidateAll, invalid_field};
use super::settings::parse_duration;
use crate::engine::{Clock, Cut};
use crate::pb;

const SECOND: u32 = 1000;
const HOUR: u32 = 3600 * SECOND;

/// The minimum for `time_to_act`, in milliseconds.
const MIN_TIME_TO_ACT_MS: u32 = 100;

/// A table's time settings, in milliseconds. Except in `deal_after`, 0 means that a setting is unset.
pub(super) struct TimeSettings {
    pub clock: Clock,
    /// The delay before an automatic deal. 0 means no delay, and `None` disables automatic deals.
    pub deal_after: Option<u32>,
    pub spectator_delay: u32,
    pub cut: u32,
}

pub(super) fn parse_time_settings(given: &pb::TableSettings) -> Result<TimeSettings, BadRequest> {
    let (time_to_act_ms, time_bank_ms, reconnect_ms, deal_after, spectator_delay, cut) = (
        parse_duration_in_range(
            "settings.time_to_act",
            given.time_to_act,
            MIN_TIME_TO_ACT_MS,
            24 * HOUR,
            "from 0.1 seconds to 24 hours",
        ),
        parse_duration_in_range("settings.time_bank", given.time_bank, 0, 24 * HOUR, "up to 24 hours"),
        parse_duration_in_range("settings.reconnect_time", given.reconnect_time, 0, HOUR, "up to an hour"),
        parse_duration_in_range("settings.deal_after", given.deal_after, 0, HOUR, "up to an hour"),
        parse_duration_in_range("settings.spectator_delay", given.spectator_delay, 0, HOUR, "up to an hour"),
        parse_duration_in_range(
            "settings.cut_time",
            given.cut_time,
            *Cut::WAIT_MS.start(),
            *Cut::WAIT_MS.end(),
            "from 0.1 to 10 seconds",
        ),
    )
        .all()?;

    let clock = Clock { time_to_act_ms, time_bank_ms, reconnect_ms };
    let needs_clock = |field, millis| {
        let fits = clock.is_on() || millis == 0;
        if fits { Ok(()) } else { Err(invalid_field(field, "no value, unless time_to_act is also set")) }
    };
    (
        needs_clock("settings.time_bank", time_bank_ms),
        needs_clock("settings.reconnect_time", reconnect_ms),
        needs_clock("settings.cut_time", cut),
    )
        .all()?;

    Ok(TimeSettings { clock, deal_after: given.deal_after.map(|_| deal_after), spectator_delay, cut })
}

/// Converts a duration to milliseconds and checks its range. Returns 0 if the field is unset or zero.
fn parse_duration_in_range(
    field: &str,
    given: Option<prost_types::Duration>,
    min: u32,
    max: u32,
    expected: &str,
) -> Result<u32, BadRequest> {
    let millis = parse_duration(field, given).ok();
    let millis = millis.filter(|millis| *millis == 0 || (min..=max).contains(millis));
    millis.ok_or_else(|| invalid_field(field, format!("{expected} in whole milliseconds, or no value")))
}
