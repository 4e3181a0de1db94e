//! Finds the tournaments whose levels have run on since the backup.

use std::collections::BTreeMap;

use super::quote;
use super::tables::LiveTable;
use crate::engine::Tournament;
use crate::record::Micros;

const MINUTE: u64 = 60_000_000;

/// Returns a note with a `SetLevel` line for each tournament whose clock is neither paused nor stopped by an outage.
pub(super) fn describe_running_levels(tables: &[LiveTable], now: Micros) -> Vec<String> {
    // The time of the backup is not stored, so use that of each tournament's latest deal or change to a table.
    let mut latest = BTreeMap::new();
    for table in tables.iter().filter(|table| table.is_occupied() && !table.latest.is_closed()) {
        let record = &table.latest.record;
        let Some(tournament) = record.state.settings.tournament.as_deref() else { continue };

        let at = table.latest_hand.map_or(record.origin.at, |hand| hand.began_at().max(record.origin.at));
        let key = (record.state.settings.currency.as_str(), tournament.start());
        if latest.get(&key).is_none_or(|&(_, other)| other < at) {
            latest.insert(key, (tournament, at));
        }
    }

    latest.into_iter().filter_map(|((currency, _), (tournament, at))| describe(currency, tournament, at, now)).collect()
}

fn describe(currency: &str, tournament: &Tournament, last_seen: Micros, now: Micros) -> Option<String> {
    let current = tournament.level_at(now).number;
    if tournament.stops_in_outage() || current == 0 {
        return None;
    }

    // If the backup is older than the start, return to the start. A paused level and the last level have no end.
    let seen = tournament.level_at(last_seen);
    let at = if seen.number == 0 { seen.ends_at? } else { last_seen };
    let level = tournament.level_at(at);
    let minutes = level.ends_at?.0.abs_diff(at.0).div_ceil(MINUTE);

    Some(format!(
        "the levels of the tournament in {} have run on since the backup, and it is now in level {current}. To return \
         to its latest deal or change in the backup, add this line: {{\"call\": \"SetLevel\", \"currency\": \
         \"{currency}\", \"level\": {}, \"minutesLeft\": {minutes}}}",
        quote(currency),
        level.number
    ))
}
