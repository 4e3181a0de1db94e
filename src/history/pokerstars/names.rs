//! Escapes user-chosen table and player names, so that trackers cannot misread them.

use sha2::{Digest, Sha256};

use crate::engine::PerSeat;
use crate::history::{EndedHand, PlayerLabel};
use crate::text::escape_for_history;

/// Phrases that trackers search for anywhere in a hand, not only at the start of a line. If a name contained one, the
/// tracker would see an extra player, bet or street, or would drop the hand.
const TRACKER_PHRASES: &[&str] = &[
    "*** 3rd STREET",
    "*** 4th STREET",
    "*** 5th STREET",
    "*** 6th STREET",
    "*** RIVER ***",
    "*** SHOW DOWN",
    "*** SUMMARY",
    "PokerStars Hand #",
    "PokerStars Game #",
    "Hand cancelled",
    "in chips)",
    "in chips,",
    "is the button",
    ": posts ",
    ": brings",
    ": bets",
    ": calls",
    ": checks",
    ": folds",
    ": raises",
    ": shows [",
    ": showed [",
    ": mucks [",
    ": mucked [",
    "showed [",
    "mucked [",
    "Dealt to ",
    "Uncalled bet (",
    "collected $",
    "collected (",
    "cashed out the hand",
    "Total pot ",
    "STP added:",
];

/// In a hand without dollar signs, trackers read any number after this phrase as winnings.
const PLAIN_WIN_PHRASE: &str = "collected ";

/// Further phrases to escape in a player's name, because the name precedes actions and cards.
const PLAYER_NAME_PHRASES: &[&str] =
    &[": ", "[", PLAIN_WIN_PHRASE, "has timed out", "sits out", "wins ", "finished the tournament"];

/// The prefixes by which trackers recognise certain lines. A player's name can also begin a line, so it must not start
/// with any of these.
const LINE_STARTS: &[&str] = &["Seat ", "Table ", "Board ", "***"];

/// The length to which the tracker fpdb-3 truncates a player's name.
const MAX_NAME_CHARS: usize = 32;

/// Returns the table's escaped name, or its ID if it has none. Apostrophes are replaced, because they delimit the name.
pub(super) fn table_name(ended: &EndedHand) -> String {
    if ended.table_name.is_empty() {
        return ended.table.to_string();
    }
    let is_plain = !ended.hand.opening().currency.is_default();
    let is_phrase =
        |rest: &str| begins_with_any(rest, TRACKER_PHRASES) || (is_plain && begins_with(rest, PLAIN_WIN_PHRASE));
    escape_for_history(&ended.table_name, is_phrase).replace('\'', "’")
}

/// Returns the name to write for the player in each seat.
pub(super) fn player_names(ended: &EndedHand) -> PerSeat<String> {
    let mut names = PerSeat::<String>::default();
    for dealt in &ended.hand.opening().dealt_in {
        names[dealt.seat] = disambiguate_long_name(format_player_name(dealt.into()), dealt.player.as_str());
    }
    names
}

/// Puts a hash of the ID in front of a long name, because a tracker would truncate the name and lose the ID at its end.
/// The result does not depend on other players, so it is the same in every hand.
fn disambiguate_long_name(name: String, id: &str) -> String {
    // A random UUID needs no prefix, because its first characters are as unique as the hash. Leaving it unchanged
    // preserves the player's tracker statistics. A UUID with zeros before its last digits is a counter, and so is not
    // random.
    let is_random = uuid::Uuid::try_parse(id)
        .is_ok_and(|id| matches!(id.get_version_num(), 4 | 7) && id.as_bytes()[10..14] != [0; 4]);
    if name.chars().count() <= MAX_NAME_CHARS || is_random && name == id {
        name
    } else {
        format!("{} {name}", hex::encode(&Sha256::digest(id)[..6]))
    }
}

/// Formats a player's name, such as `Big C <u17>`. The ID is always included, because trackers treat all players with
/// the same name as one. The ID is in angle brackets, because trackers search parentheses for a position such as
/// `(button)`.
///
/// IDs are not escaped. They are printable ASCII without spaces, so none can be mistaken for a phrase that trackers
/// search for.
fn format_player_name(player: PlayerLabel<'_>) -> String {
    let Some(name) = player.name() else { return player.id.to_owned() };
    // The name could form a tracker phrase together with the text around it, so include the `Seat 1: ` before the name
    // and the space after it in the check.
    let name = format!("{name} ");
    let starts_badly = begins_with_any(&name, LINE_STARTS) || begins_with_any(&format!(": {name}"), TRACKER_PHRASES);
    let is_phrase = |rest: &str| {
        (starts_badly && rest.len() == name.len())
            || begins_with_any(rest, TRACKER_PHRASES)
            || begins_with_any(rest, PLAYER_NAME_PHRASES)
    };
    format!("{}<{}>", escape_for_history(&name, is_phrase), player.id)
}

fn begins_with_any(text: &str, phrases: &[&str]) -> bool {
    phrases.iter().any(|phrase| begins_with(text, phrase))
}

/// Whether `text` begins with `phrase`. Any whitespace character matches a space, as it does in the trackers' patterns.
fn begins_with(text: &str, phrase: &str) -> bool {
    let mut letters = text.chars().map(|letter| if letter.is_whitespace() { ' ' } else { letter });
    phrase.chars().all(|letter| letters.next() == Some(letter))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn player_names_that_imitate_pokerstars_syntax_are_escaped() {
        let cases = [
            ("", "u1"),
            ("u1", "u1"),
            ("O'Neil 李雷 :)", "O'Neil 李雷 :) <u1>"),
            ("bob: folds", r"bob\u{3a} folds <u1>"),
            ("bob:", r"bob\u{3a} <u1>"),
            ("posts the ante 5", r"\u{70}osts the ante 5 <u1>"),
            ("Seat 5: eve (9 in chips)", r"\u{53}eat 5\u{3a} eve (9 \u{69}n chips) <u1>"),
            ("bob collected 500", r"bob \u{63}ollected 500 <u1>"),
            ("bob [As Ks]", r"bob \u{5b}As Ks] <u1>"),
            ("*** SUMMARY ***", r"\u{2a}** SUMMARY *** <u1>"),
            ("a\u{2028}b", r"a\u{2028}b <u1>"),
        ];

        for (name, expected) in cases {
            assert_eq!(format_player_name(PlayerLabel { id: "u1", name }), expected);
        }
    }
}
