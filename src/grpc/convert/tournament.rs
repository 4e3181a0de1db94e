//! Parses a tournament table's schedule, and rejects the settings that such a table cannot have (R43, R45).

use std::sync::Arc;

use super::fields::{BadRequest, ValidateAll, invalid_field};
use super::settings::{parse_duration, parse_stakes};
use crate::dealer::InvalidField;
use crate::engine::{Level, Micros, Preset, Stakes, Stops, Tournament, TournamentError};
use crate::pb;

const LEVELS_PATH: &str = "settings.tournament.levels";
/// The end of the year 9999, in seconds since 1970.
const LAST_SECOND: i64 = 253_402_300_799;

/// Parses a table's stakes and its optional tournament schedule. A tournament table gets the stakes of its first level.
pub(super) fn parse_stakes_and_schedule(
    given: &pb::TableSettings,
    preset: Preset,
) -> Result<(Stakes, Option<Arc<Tournament>>), BadRequest> {
    let Some(schedule) = &given.tournament else {
        return Ok((parse_stakes("settings.stakes", given.stakes.as_ref(), preset)?, None));
    };
    let (tournament, ()) = (parse_schedule(schedule, preset), check_tournament_settings(given)).all()?;
    let first = tournament.first_stakes();
    // Allow `stakes` if it equals the stakes of the first level. Responses include that value, and callers may copy a
    // table's settings from a response to create another table.
    if given.stakes.is_some() && parse_stakes("settings.stakes", given.stakes.as_ref(), preset).ok() != Some(first) {
        return Err(stakes_not_allowed_error());
    }
    Ok((first, Some(Arc::new(tournament.with_clock(schedule.stops_in_outage, Stops::default())))))
}

pub(super) fn stakes_not_allowed_error() -> BadRequest {
    let expected = "no value at a tournament table: its stakes are those of tournament.levels";
    BadRequest::with_reason("settings.stakes", "TOURNAMENT_STAKES", expected)
}

fn check_tournament_settings(given: &pb::TableSettings) -> Result<(), BadRequest> {
    let is_set = |time: Option<prost_types::Duration>| time.is_some_and(|time| (time.seconds, time.nanos) != (0, 0));
    let invalid = |field, expected| InvalidField::new(format!("settings.{field}"), expected);
    let must_be_unset = |field| invalid(field, "no value at a tournament table");
    let rake = invalid("rake", r#"{none: true} at a tournament table (R45). In JSON, write {"none": true}"#);
    let self_service = invalid("self_service", "false at a tournament table: its director seats the players");
    let checks = [
        (
            given.currency.is_empty(),
            invalid("currency", "a currency for the chips of this tournament, such as \"cup-17\""),
        ),
        (!is_set(given.time_to_act), invalid("time_to_act", "a duration: a tournament table cannot wait indefinitely")),
        (given.rake.as_ref().is_some_and(|rake| !rake.none), InvalidField { reason: "TOURNAMENT_RAKE", ..rake }),
        // Allow a `min_buy_in` of 1, because responses report that value when there is no minimum.
        (given.min_buy_in > 1, must_be_unset("min_buy_in")),
        (given.max_buy_in > 0, must_be_unset("max_buy_in")),
        (is_set(given.return_window), must_be_unset("return_window")),
        (is_set(given.sit_out_limit), must_be_unset("sit_out_limit")),
        (given.self_service, InvalidField { reason: "TOURNAMENT_SELF_SERVICE", ..self_service }),
    ];

    let fields: Vec<_> = checks.into_iter().filter_map(|(is_wrong, field)| is_wrong.then_some(field)).collect();
    if fields.is_empty() { Ok(()) } else { Err(BadRequest { fields }) }
}

fn parse_schedule(given: &pb::Tournament, preset: Preset) -> Result<Tournament, BadRequest> {
    // Report only the first invalid level, because a long error would not fit into the response headers.
    let levels = given.levels.iter().take(Tournament::MAX_LEVELS + 1).enumerate();
    let levels = levels.map(|(index, given)| parse_level(&format!("{LEVELS_PATH}[{index}]"), given, preset)).collect();
    let (start, levels): (Micros, Vec<Level>) = (parse_start_time(given.start_time), levels).all()?;
    Tournament::new(start, levels).map_err(|error| {
        let field = match error {
            TournamentError::Count => LEVELS_PATH.to_owned(),
            TournamentError::NoLength(index) => format!("{LEVELS_PATH}[{index}].duration"),
            TournamentError::NoAnte(index) => format!("{LEVELS_PATH}[{index}].stakes.ante"),
            TournamentError::EndsInBreak(index) => format!("{LEVELS_PATH}[{index}].stakes"),
        };
        invalid_field(&field, error.to_string())
    })
}

fn parse_level(field: &str, given: &pb::Level, preset: Preset) -> Result<Level, BadRequest> {
    let stakes =
        given.stakes.as_ref().map(|given| parse_stakes(&format!("{field}.stakes"), Some(given), preset)).transpose();
    let (stakes, length_ms) = (stakes, parse_duration(&format!("{field}.duration"), given.duration)).all()?;
    Ok(Level { stakes, length_ms })
}

fn parse_start_time(given: Option<prost_types::Timestamp>) -> Result<Micros, BadRequest> {
    let valid = given.filter(|at| (1..=LAST_SECOND).contains(&at.seconds)).and_then(pb::read_timestamp);
    valid
        .ok_or_else(|| invalid_field("settings.tournament.start_time", "a start time, between the years 1970 and 9999"))
}
