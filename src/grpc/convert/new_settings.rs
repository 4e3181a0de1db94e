//! Rejects settings that would cost players chips. A stored table may have such settings, so these checks apply only to
//! what a request changes, and never to a retry.

use super::fields::{BadRequest, ValidateAll};
use crate::engine::{Chips, TableSettings};

pub fn check_new_table(settings: &TableSettings) -> Result<(), BadRequest> {
    (check_rake_caps(settings), check_self_service(settings)).all().map(drop)
}

/// Checks an update that replaces the settings at `paths`.
pub(super) fn check_update(old: &TableSettings, new: &TableSettings, paths: &[String]) -> Result<(), BadRequest> {
    let affects_caps = paths.iter().any(|path| path == "rake") || new.seat_count > old.seat_count;
    let caps = if affects_caps { check_rake_caps(new) } else { Ok(()) };
    let clock = if is_self_service_without_clock(old) { Ok(()) } else { check_self_service(new) };
    (caps, clock).all().map(drop)
}

/// A hand whose number of players has no cap is raked without limit, which a list of caps never intends.
fn check_rake_caps(settings: &TableSettings) -> Result<(), BadRequest> {
    let Some(rake) = &settings.hand.rules.rake else { return Ok(()) };
    let Some(&first) = rake.caps().iter().flatten().next() else { return Ok(()) };
    let possible = || (2..=settings.seat_count).zip(rake.caps());
    if possible().all(|(_, cap)| cap.is_some()) {
        return Ok(());
    }

    // The suggestion fills each gap with the cap for the next smaller number of players.
    let mut latest: Chips = first;
    let mut entries = Vec::new();
    for (players, cap) in possible() {
        latest = cap.unwrap_or(latest);
        entries.push(format!(r#"{{"player_count": {players}, "max_rake": {latest}}}"#));
    }

    let (seats, entries) = (settings.seat_count, entries.join(", "));
    let expected = format!("a cap for every number of players from 2 to {seats}, such as [{entries}]");
    Err(BadRequest::with_reason("settings.rake.caps", "RAKE_CAPS_INCOMPLETE", expected))
}

fn check_self_service(settings: &TableSettings) -> Result<(), BadRequest> {
    if is_self_service_without_clock(settings) {
        let expected = "a duration, such as 30s, at a table with self_service: otherwise one absent player holds the \
                        others' chips";
        return Err(BadRequest::with_reason("settings.time_to_act", "SELF_SERVICE_CLOCK", expected));
    }
    Ok(())
}

fn is_self_service_without_clock(settings: &TableSettings) -> bool {
    settings.self_service && !settings.hand.clock.is_on()
}
