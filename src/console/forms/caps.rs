//! Parses and formats rake caps as rooms publish them, such as `2=10 3-4=20 5+=30`.

use std::ops::RangeInclusive;

use super::parse;
use crate::pb::{self, terms};

pub const MAX_PLAYERS: i32 = 8;

/// Parses one amount for all hands, or a list of ranges. The dealer rejects ranges that overlap or are impossible.
pub fn parse_caps(text: &str) -> Option<Vec<pb::RakeCap>> {
    let text = match parse::whole_number(text) {
        Some(_) if could_be_list(text) => return None,
        Some(cap) => format!("2+={cap}"),
        None => normalise(text),
    };

    let mut caps = Vec::new();
    for entry in text.split_whitespace() {
        let (players, chips) = entry.trim_end_matches(',').split_once('=')?;
        let players = parse_players(players)?;
        let has_room_for_list = players.start() < players.end() || chips.matches(',').count() > 1;
        if has_room_for_list && could_be_list(chips) {
            return None;
        }

        let max_rake = parse::whole_number(chips)?;
        caps.extend(players.map(|player_count| pb::RakeCap { player_count, max_rake }));
    }
    Some(caps)
}

/// Whether the commas in an amount could separate several caps, as in `100,200,300` or `50,100`, but not in `20,000` or
/// `1,500`.
fn could_be_list(amount: &str) -> bool {
    let Some((first, rest)) = amount.split_once(',') else { return false };
    let is_below_ten_thousand = first.len() == 1 && !rest.contains(',');
    !is_below_ten_thousand && !rest.split(',').any(|group| group.starts_with('0'))
}

/// Leaves spaces only between entries, and replaces the dash of a pasted text.
fn normalise(text: &str) -> String {
    let mut text = text.replace('–', "-").replace(';', " ");
    for sign in ["=", "-", "+"] {
        text = text.split(sign).map(str::trim).collect::<Vec<_>>().join(sign);
    }
    text
}

/// A range may end above the largest table, because rooms publish one list for all their games.
fn parse_players(text: &str) -> Option<RangeInclusive<i32>> {
    let (first, last): (u8, u8) = match (text.strip_suffix('+'), text.split_once('-')) {
        (Some(first), _) => (first.parse().ok()?, u8::MAX),
        (None, Some((first, last))) => (first.parse().ok()?, last.parse().ok()?),
        (None, None) => (text.parse().ok()?, text.parse().ok()?),
    };

    let [first, last] = [first, last].map(i32::from);
    (first <= last).then(|| first..=last.min(MAX_PLAYERS).max(first))
}

pub fn format_caps(rake: &pb::Rake) -> String {
    let ranges = terms::group_caps(rake, MAX_PLAYERS);
    if let [(_, Some(cap))] = ranges[..] {
        return cap.to_string();
    }

    let entries = ranges
        .iter()
        .filter_map(|(players, cap)| Some(format!("{}={}", terms::format_players(players, MAX_PLAYERS), (*cap)?)));
    entries.collect::<Vec<_>>().join(" ")
}

/// Returns the number of seats that a table with these settings gets.
pub fn seat_count(settings: &pb::TableSettings) -> i32 {
    let most_seats = MAX_PLAYERS - i32::from(settings.cut_time.is_some());
    if settings.seat_count == 0 { most_seats } else { settings.seat_count }
}

/// Describes the gap, if some of the table's hands have a cap and others do not.
pub fn describe_gap(settings: &pb::TableSettings) -> Option<String> {
    let rake = settings.rake.as_ref().filter(|rake| !rake.caps.is_empty())?;
    let seats = seat_count(settings);

    let gaps = terms::group_caps(rake, seats).into_iter().filter(|(_, cap)| cap.is_none());
    let gaps: Vec<_> = gaps.map(|(players, _)| terms::format_players(&players, seats)).collect();
    let example = gaps.first()?;
    let highest = rake.caps.iter().map(|cap| cap.max_rake).max()?;
    Some(format!(
        "Hands with {} players have no rake cap. To cap them, add a range such as {example}={highest}.",
        gaps.join(" or ")
    ))
}
