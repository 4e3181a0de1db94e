//! Parses a tournament table's schedule, and rejects the settings that such a table cannot have (R43, R45).

use std::sync::Arc;

use super::fields::{All, BadRequest, wrong};
use super::settings::{duration, stakes};
use crate::engine::{Level, Micros, Preset, Stakes, Stops, Tournament, TournamentError};
use crate::pb;

const LEVELS: &str = "settings.tournament.levels";
/// The end of the year 9999, in seconds since 1970.
const LAST_SECOND: i64 = 253_402_300_799;

/// Parses a table's stakes and its optional tournament schedule. A tournament table gets the stakes of its first level.
pub(super) fn game(given: &pb::TableSettings, preset: Preset) -> Result<(Stakes, Option<Arc<Tournament>>), BadRequest> {
    let Some(schedule) = &given.tournament else {
        return Ok((stakes("settings.stakes", given.stakes.as_ref(), preset)?, None));
    };
    let (tournament, ()) = (tournament(schedule, preset), fits_tournament(given)).all()?;
    let first = tournament.first_stakes();
    // Accept the first level's stakes, which responses include, so that a table's settings can be reused for another.
    if given.stakes.is_some() && stakes("settings.stakes", given.stakes.as_ref(), preset).ok() != Some(first) {
        return Err(no_stakes());
    }
    Ok((first, Some(Arc::new(tournament.with_clock(schedule.stops_in_outage, Stops::default())))))
}

pub(super) fn no_stakes() -> BadRequest {
    wrong("settings.stakes", super::expected::TOURNAMENT_STAKES)
}

fn fits_tournament(given: &pb::TableSettings) -> Result<(), BadRequest> {
    let is_set = |time: Option<prost_types::Duration>| time.is_some_and(|time| (time.seconds, time.nanos) != (0, 0));
    let nothing = "no value at a tournament table";
    let checks = [
        ("currency", given.currency.is_empty(), "a currency for the chips of this tournament, such as \"cup-17\""),
        ("time_to_act", !is_set(given.time_to_act), "a duration: a tournament table cannot wait indefinitely"),
        ("rake", given.rake.as_ref().is_some_and(|rake| !rake.none), super::expected::TOURNAMENT_RAKE),
        // Allow 1, because responses report that value when there is no minimum.
        ("min_buy_in", given.min_buy_in > 1, nothing),
        ("max_buy_in", given.max_buy_in > 0, nothing),
        ("return_window", is_set(given.return_window), nothing),
        ("sit_out_limit", is_set(given.sit_out_limit), nothing),
        ("self_service", given.self_service, super::expected::TOURNAMENT_SELF_SERVICE),
    ];
    let failed = checks.into_iter().filter(|(_, is_wrong, _)| *is_wrong);
    let fields: Vec<_> =
        failed.map(|(field, _, expected)| (format!("settings.{field}"), expected.to_owned())).collect();
    if fields.is_empty() { Ok(()) } else { Err(BadRequest { fields }) }
}

fn tournament(given: &pb::Tournament, preset: Preset) -> Result<Tournament, BadRequest> {
    // Report only the first invalid level, because a long error would not fit into the response headers.
    let levels = given.levels.iter().take(Tournament::MAX_LEVELS + 1).enumerate();
    let levels = levels.map(|(index, given)| level(&format!("{LEVELS}[{index}]"), given, preset)).collect();
    let (start, levels): (Micros, Vec<Level>) = (start(given.start_time), levels).all()?;
    Tournament::new(start, levels).map_err(|error| {
        let field = match error {
            TournamentError::Count => LEVELS.to_owned(),
            TournamentError::NoLength(index) => format!("{LEVELS}[{index}].duration"),
            TournamentError::NoAnte(index) => format!("{LEVELS}[{index}].stakes.ante"),
            TournamentError::EndsInBreak(index) => format!("{LEVELS}[{index}].stakes"),
        };
        wrong(&field, error.to_string())
    })
}

fn level(field: &str, given: &pb::Level, preset: Preset) -> Result<Level, BadRequest> {
    let stakes = given.stakes.as_ref().map(|given| stakes(&format!("{field}.stakes"), Some(given), preset)).transpose();
    let (stakes, length_ms) = (stakes, duration(&format!("{field}.duration"), given.duration)).all()?;
    Ok(Level { stakes, length_ms })
}

fn start(given: Option<prost_types::Timestamp>) -> Result<Micros, BadRequest> {
    let valid = given.filter(|at| (1..=LAST_SECOND).contains(&at.seconds) && (0..1_000_000_000).contains(&at.nanos));
    let at = valid
        .ok_or_else(|| wrong("settings.tournament.start_time", "a start time, between the years 1970 and 9999"))?;
    Ok(Micros(at.seconds * 1_000_000 + i64::from(at.nanos / 1000)))
}
