//! Tracks and describes the current level of a tournament table.

use std::time::Duration;

use jiff::Timestamp;

use crate::pb;
use crate::record::Micros;

/// Describes the current level, as in `Level 3. A break begins at 2027-01-31 20:15:00 UTC.` Returns `None` for a cash
/// table.
pub(super) fn describe_level(table: &pb::Table) -> Option<String> {
    let level = table.level.as_ref()?;
    let number = table.settings.as_ref().map_or(level.number, |settings| settings.visible_level_number(level.number));
    if level.paused {
        return Some(describe_pause(level, number));
    }

    let next_time = level.next_level_time.and_then(|time| Timestamp::from_second(time.seconds).ok());
    let Some(next_time) = next_time else { return Some(format!("Level {number}, the last one.")) };
    let at = next_time.strftime("%Y-%m-%d %H:%M:%S UTC");
    let next = match next_schedule_entry(table, level) {
        Some(next) if next.stakes.is_none() => "A break".to_owned(),
        _ => format!("Level {}", number.saturating_add(1)),
    };

    Some(match level.number {
        0 => format!("The tournament starts at {at}."),
        _ if level.is_break => format!("Break. {next} begins at {at}."),
        _ => format!("Level {number}. {next} begins at {at}."),
    })
}

fn describe_pause(level: &pb::CurrentLevel, number: i32) -> String {
    let left = level.time_left.map(|left| format!("{}:{:02}", left.seconds / 60, left.seconds % 60));
    match (level.number, left) {
        (0, _) => "Paused before the start.".to_owned(),
        (_, Some(left)) if level.is_break => format!("Paused. The break has {left} left."),
        (_, Some(left)) => format!("Paused. Level {number} has {left} left."),
        (_, None) => format!("Paused. Level {number}, the last one."),
    }
}

/// Advances the table to the tournament level that applies at `now`. This is done locally, because the service sends no
/// update when a level begins.
pub(super) fn advance_level(table: &mut pb::Table, now: Micros) {
    while let Some(next) = next_started_level(table, now) {
        table.level = Some(next);
    }
}

/// Returns the next level if it has begun by `now`.
fn next_started_level(table: &pb::Table, now: Micros) -> Option<pb::CurrentLevel> {
    let level = table.level.as_ref()?;
    let start = level.next_level_time?;
    let start = Timestamp::new(start.seconds, start.nanos).ok().filter(|start| start.as_microsecond() <= now.0)?;
    let next = next_schedule_entry(table, level)?;

    let mut begun = pb::CurrentLevel {
        number: level.number + 1,
        stakes: next.stakes,
        is_break: next.stakes.is_none(),
        ..pb::CurrentLevel::default()
    };
    // The last level never ends, whatever its duration.
    if next_schedule_entry(table, &begun).is_some() {
        let end = start.checked_add(Duration::try_from(next.duration?).ok()?).ok()?;
        begun.next_level_time =
            Some(prost_types::Timestamp { seconds: end.as_second(), nanos: end.subsec_nanosecond() });
    }
    Some(begun)
}

/// Returns the schedule entry that follows `level`.
fn next_schedule_entry<'a>(table: &'a pb::Table, level: &pb::CurrentLevel) -> Option<&'a pb::Level> {
    table.settings.as_ref()?.tournament.as_ref()?.levels.get(usize::try_from(level.number).ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tournament_level_advances_with_the_clock() {
        let duration = Some(prost_types::Duration { seconds: 60, nanos: 0 });
        let levels = [true, false, true].map(|plays| pb::Level { stakes: plays.then(pb::Stakes::default), duration });
        let start_time = Some(prost_types::Timestamp { seconds: 600, nanos: 0 });
        let tournament = Some(pb::Tournament { start_time, levels: levels.into(), ..pb::Tournament::default() });
        let before = pb::Table {
            settings: Some(pb::TableSettings { tournament, ..pb::TableSettings::default() }),
            level: Some(pb::CurrentLevel { next_level_time: start_time, ..pb::CurrentLevel::default() }),
            ..pb::Table::default()
        };

        // Level 1 begins at second 600, the break at 660, and level 2 at 720.
        let cases = [
            (599, "The tournament starts at 1970-01-01 00:10:00 UTC."),
            (600, "Level 1. A break begins at 1970-01-01 00:11:00 UTC."),
            (719, "Break. Level 2 begins at 1970-01-01 00:12:00 UTC."),
            (9999, "Level 2, the last one."),
        ];

        for (second, expected) in cases {
            let mut table = before.clone();
            advance_level(&mut table, Micros(second * 1_000_000));
            assert_eq!(describe_level(&table).as_deref(), Some(expected));
        }
    }
}
