//! Describes the terms on which a table is played: its stakes, rake, rules and turn clocks. The text contains nothing
//! that a user has typed, and never names a guest.

#![warn(clippy::all, clippy::pedantic)]

use std::ops::RangeInclusive;

use super::{
    FirstToShow, HeadsUpCap, HouseRules, Level, LosingHands, MuckedHands, OddChip, Rake, RulesPreset, Stakes,
    SuitOrder, TableSettings, Tournament,
};

/// A name and its value, such as `stakes` and `20/40`.
pub(crate) type Term = (String, String);

/// The maximum number of changed levels that are named. A schedule can have 200.
const MAX_NAMED_LEVELS: usize = 3;

/// Returns a phrase such as `ante from 4 to 400` for each term that differs.
pub(crate) fn describe_changes(old: &TableSettings, new: &TableSettings) -> Vec<String> {
    let mut changes = describe_differences(&list_levels(old), &list_levels(new));
    if changes.len() > MAX_NAMED_LEVELS + 1 {
        let later = changes.split_off(MAX_NAMED_LEVELS);
        changes.push(format!("{} more levels or breaks", later.len()));
    }

    changes.extend(describe_differences(&list_terms(old), &list_terms(new)));
    changes
}

fn describe_differences(old: &[Term], new: &[Term]) -> Vec<String> {
    fn find<'a>(terms: &'a [Term], name: &str) -> Option<&'a str> {
        terms.iter().find(|term| term.0 == name).map(|term| term.1.as_str())
    }

    let removed = old.iter().filter(|(name, _)| find(new, name).is_none());
    let mut differences = Vec::new();
    for (name, _) in new.iter().chain(removed) {
        let [before, after] = [old, new].map(|terms| find(terms, name).unwrap_or("none"));
        if before != after {
            differences.push(format!("{name} from {before} to {after}"));
        }
    }
    differences
}

/// Lists all terms except a tournament's levels.
pub(crate) fn list_terms(settings: &TableSettings) -> Vec<Term> {
    let stakes = settings.stakes.unwrap_or_default();
    let mut terms = match &settings.tournament {
        Some(Tournament { start_time, .. }) => vec![("start", start_time.unwrap_or_default().to_string())],
        None => vec![
            ("stakes", describe_bets(stakes)),
            ("ante", stakes.ante().to_string()),
            ("bring-in", stakes.bring_in.to_string()),
            ("rake", describe_rake(settings)),
        ],
    };

    terms.extend([
        ("time to act", describe_duration(settings.time_to_act, "no limit")),
        ("time bank", describe_duration(settings.time_bank, "none")),
        ("time to reconnect", describe_duration(settings.reconnect_time, "none")),
    ]);
    terms.extend(list_rules(settings.rules.unwrap_or_default()));
    terms.push(("the deck after a hand", choose(settings.open_decks, "shown to everybody", "hidden")));
    terms.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

/// Lists a tournament's levels and breaks, each numbered as players count them.
pub(crate) fn list_levels(settings: &TableSettings) -> Vec<Term> {
    let mut terms: Vec<Term> = Vec::new();
    let mut number = 0;
    for Level { stakes, duration } in settings.tournament.iter().flat_map(|tournament| &tournament.levels) {
        let length = describe_duration(*duration, "no end");
        if let Some(stakes) = stakes {
            number += 1;
            let forced = format!("ante {}, bring-in {}", stakes.ante(), stakes.bring_in);
            terms.push((format!("level {number}"), format!("{} ({forced}, {length})", describe_bets(*stakes))));
            continue;
        }

        let name = format!("the break before level {}", number + 1);
        match terms.last_mut() {
            Some((last, value)) if *last == name => *value = format!("{value} and {length}"),
            _ => terms.push((name, length)),
        }
    }
    terms
}

fn list_rules(rules: HouseRules) -> [(&'static str, String); 11] {
    let preset = match rules.preset() {
        RulesPreset::FullTilt => "Full Tilt",
        RulesPreset::Pokerstars => "PokerStars",
        RulesPreset::Club => "Club",
        RulesPreset::Romanian => "Romanian",
        RulesPreset::Wsop => "World Series of Poker",
        RulesPreset::Unspecified => "unknown",
    };
    let first_to_show = match rules.first_to_show() {
        FirstToShow::LastAggressor => "the last bettor",
        FirstToShow::SeventhStreetThenSeat => "the last bettor on seventh street, or the lowest seat",
        FirstToShow::SeatOrder => "the lowest seat",
        FirstToShow::SeventhStreetThenBoard => "the last bettor on seventh street, or the lowest up cards",
        FirstToShow::Unspecified => "unknown",
    };

    [
        ("rules", preset.to_owned()),
        ("raises in a round", rules.max_raises.to_string()),
        ("raises with two players", choose(rules.heads_up_cap() == HeadsUpCap::Always, "limited", "unlimited")),
        ("folding instead of the bring-in", choose(rules.bring_in_may_fold(), "allowed", "forbidden")),
        ("folding without a bet", choose(rules.fold_without_bet(), "allowed", "forbidden")),
        ("highest suit", choose(rules.suit_order() == SuitOrder::ClubsHigh, "clubs", "spades")),
        ("first to show", first_to_show.to_owned()),
        ("showing a losing hand", choose(rules.losing_hands() == LosingHands::Shown, "required", "optional")),
        ("all-in hands", choose(rules.open_all_in_hands(), "shown at once", "shown at the end")),
        ("mucked hands", choose(rules.mucked_hands() == MuckedHands::Owner, "hidden", "seen by the hand's players")),
        ("odd chip", choose(rules.odd_chip() == OddChip::HighCard, "by suit", "by seat")),
    ]
}

fn choose(condition: bool, if_true: &str, if_false: &str) -> String {
    if condition { if_true } else { if_false }.to_owned()
}

fn describe_bets(stakes: Stakes) -> String {
    format!("{}/{}", stakes.small_bet, stakes.small_bet.saturating_mul(2))
}

fn describe_duration(duration: Option<prost_types::Duration>, if_unset: &str) -> String {
    match duration.and_then(|duration| std::time::Duration::try_from(duration).ok()) {
        None => if_unset.to_owned(),
        Some(time) if time.as_secs() > 60 && time.as_millis() % 60_000 == 0 => format!("{} min", time.as_secs() / 60),
        Some(time) => format!("{} s", time.as_secs_f64()),
    }
}

/// Describes the rake in full, as in `5% (1 for each full 20 in the pot, cap 30)`.
pub(crate) fn describe_rake(settings: &TableSettings) -> String {
    let Some(rake) = settings.rake.as_ref().filter(|rake| rake.amount > 0) else { return "none".to_owned() };
    let mut details = vec![format!("{} for each full {} in the pot", rake.amount, rake.step)];

    let ranges = group_caps(rake, settings.seat_count);
    for (players, cap) in &ranges {
        let cap = cap.map_or_else(|| "no cap".to_owned(), |cap| format!("cap {cap}"));
        let players = format_players(players, settings.seat_count);
        details.push(if ranges.len() == 1 { cap } else { format!("{cap} with {players} players") });
    }

    if rake.none_on_third_street {
        details.push("none if the hand ends on third street".to_owned());
    }
    format!("{} ({})", describe_percentage(rake), details.join(", "))
}

/// Describes the rake in a few words, as in `Rake 5%, cap 10 to 30`. A cap is named only if every hand has one.
pub(crate) fn summarise_rake(settings: &TableSettings) -> String {
    let Some(rake) = settings.rake.as_ref().filter(|rake| rake.amount > 0) else { return "No rake".to_owned() };
    let caps: Vec<_> = group_caps(rake, settings.seat_count).into_iter().map(|(_, cap)| cap).collect();

    // `None` sorts before every cap.
    let cap = match [caps.iter().min(), caps.iter().max()].map(|cap| cap.copied().flatten()) {
        [Some(least), Some(most)] if least == most => format!("cap {most}"),
        [Some(least), Some(most)] => format!("cap {least} to {most}"),
        [None, Some(_)] => "not always capped".to_owned(),
        [_, None] => "no cap".to_owned(),
    };
    format!("Rake {}, {cap}", describe_percentage(rake))
}

/// Rounds up to two decimals, so that a player never pays more than they were told.
fn describe_percentage(rake: &Rake) -> String {
    let [amount, step] = [rake.amount, rake.step.max(1)].map(|chips| u128::from(chips.unsigned_abs()));
    let hundredths = (amount * 10_000).div_ceil(step);
    let digits = format!("{}.{:02}", hundredths / 100, hundredths % 100);
    format!("{}%", digits.trim_end_matches('0').trim_end_matches('.'))
}

/// Splits the numbers of players from 2 to `seat_count` into ranges that have the same cap, or none.
pub(crate) fn group_caps(rake: &Rake, seat_count: i32) -> Vec<(RangeInclusive<i32>, Option<i64>)> {
    let mut ranges: Vec<(RangeInclusive<i32>, _)> = Vec::new();
    for players in 2..=seat_count.min(8) {
        let cap = rake.caps.iter().find(|cap| cap.player_count == players).map(|cap| cap.max_rake);
        match ranges.last_mut() {
            Some((range, last)) if *last == cap => *range = *range.start()..=players,
            _ => ranges.push((players..=players, cap)),
        }
    }
    ranges
}

/// Formats numbers of players as `2`, `3-4` or `5+`.
pub(crate) fn format_players(players: &RangeInclusive<i32>, seat_count: i32) -> String {
    match (*players.start(), *players.end()) {
        (first, last) if last == seat_count => format!("{first}+"),
        (first, last) if first == last => first.to_string(),
        (first, last) => format!("{first}-{last}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn summary_of_an_older_table_says_that_its_caps_have_a_gap() {
        let caps = vec![crate::pb::RakeCap { player_count: 2, max_rake: 10 }];
        let rake = Some(Rake { amount: 1, step: 20, caps, ..Rake::default() });

        let summary = summarise_rake(&TableSettings { seat_count: 3, rake, ..TableSettings::default() });

        assert_eq!(summary, "Rake 5%, not always capped");
    }
}
