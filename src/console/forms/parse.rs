//! Parses amounts, durations, rake caps and lists of players in the format that the console prints. Input whose meaning
//! depends on the locale is rejected.

use std::ops::RangeInclusive;

use prost_types::Duration;

use crate::pb;
use crate::pb::terms;

/// The lowest usual small bet. Below it, the default ante would be less than one chip.
pub const MIN_SMALL_BET: i64 = 5;

/// Each unit of time, as its accepted spellings and its length in seconds.
const UNITS: [(&[&str], u32); 4] = [
    (&["s", "sec", "secs", "second", "seconds"], 1),
    (&["m", "min", "mins", "minute", "minutes"], 60),
    (&["h", "hour", "hours"], 3600),
    (&["d", "day", "days"], 86_400),
];

/// Parses a whole number such as `1500`, `1,500` or `1,500 chips`. Amounts have no fractions, so a comma before three
/// digits can only be a thousands separator.
pub fn whole_number(text: &str) -> Option<i64> {
    let text = text.strip_suffix(" chips").or_else(|| text.strip_suffix(" chip")).unwrap_or(text);
    let is_grouped = text.trim_start_matches('+').split_once(',').is_none_or(|(first, rest)| {
        (1..=3).contains(&first.len()) && !first.starts_with('0') && rest.split(',').all(|group| group.len() == 3)
    });
    text.replace(',', "").parse().ok().filter(|number| is_grouped && *number >= 0)
}

/// Parses a small bet, written as `20` or as the stakes `20/40`. Rejects `100,200`, which could be either.
pub fn small_bet(text: &str) -> Option<i64> {
    match (text.split_once('/'), text.split_once(',')) {
        (Some((small, big)), _) => small_bet_of_stakes(small, big),
        (None, Some((small, big))) if small_bet_of_stakes(small, big).is_some() => None,
        (None, _) => whole_number(text),
    }
}

/// Advises how to play at stakes that are too low for whole chips. Stakes with a fraction have a small bet of 0.
pub fn suggest_cents(small_bet: i64) -> String {
    match (small_bet, small_bet * 2) {
        (0, _) => "For 0.25/0.50, count in cents: 25/50".to_owned(),
        (small, big) => format!("For {small}/{big}, count in cents: {small}00/{big}00"),
    }
}

fn small_bet_of_stakes(small: &str, big: &str) -> Option<i64> {
    let (small, big) = (whole_number(small.trim())?, whole_number(big.trim())?);
    (small.checked_mul(2)? == big).then_some(small)
}

/// Parses a duration such as `30`, `2.5 s` or `1 h 30 min`.
pub fn duration(text: &str) -> Option<Duration> {
    let parse_seconds = |number: &str| format!("{number}s").parse::<Duration>().ok();
    if !text.contains(char::is_alphabetic) {
        return parse_seconds(text);
    }

    let text = text.to_lowercase();
    let mut rest = text.as_str();
    let mut sum = std::time::Duration::ZERO;
    let mut previous_unit_seconds = u32::MAX;
    while !rest.is_empty() {
        let (number, unit_name) = take_number_and_unit(&mut rest)?;

        // Each unit must be shorter than the one before it.
        let &(_, unit_seconds) =
            UNITS.iter().find(|(names, length)| names.contains(&unit_name) && *length < previous_unit_seconds)?;

        // Reject `1.500 min`, where the point could be a thousands separator. The console prints three decimals only
        // for seconds.
        if unit_seconds > 1 && number.split_once('.').is_some_and(|(_, decimals)| decimals.len() == 3) {
            return None;
        }

        let number_as_seconds = std::time::Duration::try_from(parse_seconds(number)?).ok()?;
        sum = sum.checked_add(number_as_seconds.checked_mul(unit_seconds)?)?;
        previous_unit_seconds = unit_seconds;
    }
    sum.try_into().ok()
}

/// Removes the first number and its unit from `text`. For `1 h 30 min`, returns `("1", "h")`.
fn take_number_and_unit<'a>(text: &mut &'a str) -> Option<(&'a str, &'a str)> {
    let (number, after_number) = text.split_at(text.find(char::is_alphabetic)?);
    let after_unit = after_number.trim_start_matches(char::is_alphabetic);
    *text = after_unit;
    Some((number.trim(), after_number.strip_suffix(after_unit)?))
}

/// Splits a list of player IDs at whitespace, and drops a semicolon after each, as in `ann; bob;`. An ID may contain a
/// semicolon, so any other one stays, and so does that of an ID in `saved_ids`.
pub fn split_player_ids<'a>(text: &'a str, saved_ids: &[&str]) -> Vec<&'a str> {
    let trim = |word: &'a str| if saved_ids.contains(&word) { word } else { word.trim_end_matches(';') };
    text.split_whitespace().map(trim).filter(|id| !id.is_empty()).collect()
}

pub const MAX_PLAYERS: i32 = 8;

/// Parses one amount for all hands, or a list of ranges. The dealer rejects ranges that overlap or are impossible.
pub fn parse_caps(text: &str) -> Option<Vec<pb::RakeCap>> {
    let text = match whole_number(text) {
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

        let max_rake = whole_number(chips)?;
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
