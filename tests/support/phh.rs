//! Sample hand histories in the PHH format, and helpers to parse and edit them.

use razz_dealer::internal::engine::Preset;
use razz_dealer::internal::history::phh::play::{FallbackRules, replay};
use razz_dealer::internal::history::phh::{HandReader, ParsedEntry, ParsedHand, RecordedHand};

/// Parses the first hand in `text`.
pub fn parse_hand(text: &str) -> Result<Box<ParsedHand>, String> {
    match HandReader::new("hand.phh", text.as_bytes()).next().expect("a hand").1 {
        ParsedEntry::Razz(hand) => Ok(hand),
        ParsedEntry::OtherGame(line, variant) => Err(format!("line {line}: {variant}")),
        ParsedEntry::Error(line, problem) => Err(format!("line {line}: {problem}")),
    }
}

/// Returns the first hand in `text`, with unknown cards that fit its result.
pub fn recorded_hand(text: &str) -> RecordedHand {
    let parsed = parse_hand(text).expect("a hand");
    let deck = replay(&parsed, FallbackRules::Chosen(Preset::Pokerstars)).expect("a legal hand").game.deck;
    RecordedHand { deck, ..parsed.recorded }
}

/// A hand in which the second player brings in with a king and folds to the completion. The first player wins 1 + 1 + 2
/// + 2.
pub const ANTE_STEAL: &str = "\
variant = 'FR'
ante_trimming_status = true
antes = [1, 1]
bring_in = 2
small_bet = 10
big_bet = 20
starting_stacks = [100, 100]
seats = [2, 5]
actions = [
  'd dh p1 2c3d4h',
  'd dh p2 5s6sKd',
  'p2 pb', # the king
  'p1 cbr 10 # to the small bet',
  'p2 f' ]
finishing_stacks = [103, 97]
";

/// A hand that both players check down to the showdown. The wheel wins 1 + 1 + 2 + 2.
pub const SHOWDOWN: &str = "\
variant = 'FR'
antes = [1.0, 1]
bring_in = 2
small_bet = 10
big_bet = 20.0
starting_stacks = [100, 100]
author = 'nobody'

actions = [
  'd dh p1 Ac2c3c',
  'd dh p2 9h9sKd',
  'p2 pb', 'p1 cc',
  'd dh p1 4c', 'd dh p2 Qd', 'p1 cc', 'p2 cc',
  'd dh p1 5d', 'd dh p2 Jd', 'p1 cc', 'p2 cc',
  '# nothing happens',
  'd dh p1 Tc', 'd dh p2 Td', 'p1 cc', 'p2 cc',
  'd dh p1 Js', 'd dh p2 8d', 'p1 cc', 'p2 cc',
  'p1 sm Ac2c3c4c5dTcJs', 'p2 sm' ]
finishing_stacks = [103, 97]
";

/// Replaces `from` with `to` in `text`, and asserts that `from` occurs exactly once.
pub fn replace_once(text: &str, from: &str, to: &str) -> String {
    assert_eq!(text.matches(from).count(), 1, "{from:?} in\n{text}");
    text.replace(from, to)
}

/// A hand in which the first player is all-in on third street, so both hands are shown before the remaining cards are
/// dealt (R41).
pub const ALL_IN_SHOWN: &str = "\
variant = 'FR'
antes = [1, 1]
bring_in = 2
small_bet = 10
big_bet = 20
starting_stacks = [3, 100]
_rules = 'wsop'
actions = [
  'd dh p1 Ac2c3c', 'd dh p2 9h9sKd', 'p2 pb', 'p1 cc',
  'p1 sm Ac2c3c', 'p2 sm 9h9sKd',
  'd dh p1 4c', 'd dh p2 Qd', 'd dh p1 5d', 'd dh p2 Jd', 'd dh p1 Tc', 'd dh p2 Td', 'd dh p1 Js', 'd dh p2 8d' ]
finishing_stacks = [6, 97]
_show_order = 'p1 p2'
";

/// Builds a hand that eight players check down. `seventh` is the action that deals the last street. The first player
/// has the wheel on sixth street.
pub fn eight_player_hand(seventh: &str) -> String {
    let first = ["5c", "6c", "Ac", "2c", "3c", "4c"];
    let king = "Ks";
    let names = "A23456789TJQK".chars().flat_map(|rank| "cdhs".chars().map(move |suit| format!("{rank}{suit}")));
    // Reserve the four queens for seventh street.
    let others = names.filter(|card| !first.contains(&card.as_str()) && card != king);
    let mut others = others.filter(|card| !["Qc", "Qd", "Qh", "Qs"].contains(&card.as_str()));
    let mut actions = Vec::new();
    for street in 0..4 {
        for player in 1..=8 {
            let mut cards = |number: usize| others.by_ref().take(number).collect::<String>();
            let cards = match (street, player) {
                (0, 1) => first[..3].concat(),
                (_, 1) => first[street + 2].to_owned(),
                (0, 8) => cards(2) + king,
                (0, _) => cards(3),
                _ => cards(1),
            };
            actions.push(format!("d dh p{player} {cards}"));
        }
        actions.extend((street == 0).then(|| "p8 pb".to_owned()));
        actions.extend((1..=if street == 0 { 7 } else { 8 }).map(|player| format!("p{player} cc")));
    }
    actions.push(seventh.to_owned());
    actions.extend((1..=8).map(|player| format!("p{player} cc")));
    format!(
        "variant = 'FR'\nantes = {:?}\nbring_in = 2\nsmall_bet = 10\nbig_bet = 20\nstarting_stacks = {:?}\n\
         actions = {actions:?}\nfinishing_stacks = {:?}\n",
        [1; 8],
        [100; 8],
        [121, 97, 97, 97, 97, 97, 97, 97]
    )
}

/// Returns [`ANTE_STEAL`] with this many raises after the completion. The player who faces the last one folds.
pub fn hand_with_raises(raises: i64) -> String {
    let wagers = (1..=raises).map(|raise| format!("'p{} cbr {}', ", 1 + raise % 2, 10 + 10 * raise));
    let (folder, lost) = (2 - raises % 2, 1 + 10 * raises);
    let stacks = if folder == 1 { [1000 - lost, 1000 + lost] } else { [1000 + lost, 1000 - lost] };
    ANTE_STEAL
        .replace("'p2 f'", &format!("{}'p{folder} f'", wagers.collect::<String>()))
        .replace("[100, 100]", "[1000, 1000]")
        .replace("[103, 97]", &format!("{stacks:?}"))
}
