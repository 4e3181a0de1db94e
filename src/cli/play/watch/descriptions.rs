//! Describes a table's events, its state and its level as lines of text. The caller must escape the lines before
//! printing them.

use std::time::Duration;

use jiff::Timestamp;

use crate::history::PlayerLabel;
use crate::pb;
use crate::record::Micros;
use crate::text::isolate_rtl;

/// Describes an event, as in `Seat 3 (Big C) raises to 40`. The seat number is kept because two players may have the
/// same name.
pub(super) fn describe_event(event: &pb::GameEvent) -> String {
    let seat = format!("Seat {}", event.seat);
    match event.text.strip_prefix(&seat) {
        Some(rest) if !event.display_name.is_empty() => format!("{seat} ({}){rest}", isolate_rtl(&event.display_name)),
        _ => event.text.clone(),
    }
}

/// Returns the lines that a reader needs in order to follow the events: the currency, the tournament level, the seats,
/// and whether the table is closing.
pub(super) fn describe_table(table: &pb::Table) -> Vec<String> {
    let currency = table.settings.as_ref().map(|settings| &settings.currency).filter(|currency| !currency.is_empty());
    let facts = [
        currency.map(|currency| format!("Currency: {currency}")),
        describe_level(table),
        Some(describe_seats(table)),
        table.closing.then(|| "The table is closing.".to_owned()),
    ];
    facts.into_iter().flatten().collect()
}

/// Lists the seated players, as in `Seats: 1 ann, 4 Big C (u17)`.
fn describe_seats(table: &pb::Table) -> String {
    let seats: Vec<String> = table
        .players
        .iter()
        .map(|player| format!("{} {}", player.seat, PlayerLabel::from(player).terminal_label()))
        .collect();
    if seats.is_empty() { "Nobody sits at the table.".to_owned() } else { format!("Seats: {}", seats.join(", ")) }
}

pub(super) const fn describe_play(is_stopped: bool) -> &'static str {
    if is_stopped { "Play is stopped. No new hand is dealt." } else { "Play has resumed." }
}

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
