//! Checks that the `PokerStars` export has the format that trackers expect, and that its amounts add up.

use std::collections::BTreeMap;

use razz_dealer::internal::engine::{PlayerId, Preset, SeatSet, Viewer};
use razz_dealer::internal::history::pokerstars;
use razz_dealer::internal::ledger::{HandId, results};
use support::engine_hands::{play_recorded, random_hands};
use support::phh::{SHOWDOWN, recorded_hand, replace_once};

/// `SHOWDOWN` as the second player sees it, with a raise and a rake.
const EXPECTED: &str = "\
PokerStars Hand #3769664909869056000:  Razz Limit ($0.10/$0.20 USD) - 2026/12/17 9:05:03 ET
Table 'Dan’s' 8-max
Seat 1: p1 ($1 in chips)
Seat 2: p2 ($1 in chips)
p1: posts the ante $0.01
p2: posts the ante $0.01
*** 3rd STREET ***
Dealt to p1 [3c]
Dealt to p2 [9h 9s Kd]
p2: brings in for $0.02
p1: raises $0.08 to $0.10
p2: calls $0.08
*** 4th STREET ***
Dealt to p1 [3c] [4c]
Dealt to p2 [9h 9s Kd] [Qd]
p1: checks
p2: checks
*** 5th STREET ***
Dealt to p1 [3c 4c] [5d]
Dealt to p2 [9h 9s Kd Qd] [Jd]
p1: checks
p2: checks
*** 6th STREET ***
Dealt to p1 [3c 4c 5d] [Tc]
Dealt to p2 [9h 9s Kd Qd Jd] [Td]
p1: checks
p2: checks
*** RIVER ***
Dealt to p2 [9h 9s Kd Qd Jd Td] [8d]
p1: checks
p2: checks
*** SHOW DOWN ***
p1: shows [Ac 2c 3c 4c 5d Tc Js] (Lo: 5,4,3,2,A)
p2: mucks hand
p1 collected $0.21 from pot
*** SUMMARY ***
Total pot $0.22 | Rake $0.01
Seat 1: p1 showed [Ac 2c 3c 4c 5d Tc Js] and won ($0.21) with Lo: 5,4,3,2,A
Seat 2: p2 mucked [9h 9s Kd Qd Jd Td 8d]



";

#[test]
fn pokerstars_export_matches_expected_text() {
    let text = replace_once(SHOWDOWN, "'p2 pb', 'p1 cc'", "'p2 pb', 'p1 cbr 10', 'p2 cc'");
    let text = text + "_rake_amount = 1\n_rake_step = 20\n";
    let hand = recorded_hand(&text);
    let played = play_recorded(&hand, Preset::Pokerstars);
    let viewer = Viewer::Player(PlayerId::new("p2").expect("an id"));

    assert_eq!(pokerstars::write(&played.seen_by(&viewer), 8, SeatSet::EMPTY, None).expect("it was settled"), EXPECTED);
}

/// Converts an amount such as `$1.05` to cents.
fn parse_cents(text: &str) -> i64 {
    let text = text.trim_matches(['(', ')', '.']).strip_prefix('$').expect("dollars");
    let (whole, cents) = text.split_once('.').unwrap_or((text, "00"));
    assert_eq!(cents.len(), 2, "{text}");
    whole.parse::<i64>().expect("a number") * 100 + cents.parse::<i64>().expect("a number")
}

/// Computes each player's net gain, the total pot and the rake from the text, as a tracker would.
fn compute_totals(text: &str) -> (BTreeMap<String, i64>, i64, i64) {
    let mut gains = BTreeMap::<String, i64>::new();
    let mut bets = BTreeMap::<String, i64>::new();
    let mut pot = 0;
    let mut rake = 0;

    for line in text.lines() {
        let words: Vec<&str> = line.split(' ').collect();
        let player = words[0].trim_end_matches(':').to_owned();
        let mut pay = |player: String, chips: i64| *gains.entry(player).or_default() += chips;
        match words[..] {
            ["***", ..] => bets.clear(),
            [_, "posts", "the", "ante", chips, ..] => pay(player, -parse_cents(chips)),
            [_, "brings", "in", "for", chips, ..] | [_, "calls" | "bets", chips, ..] => {
                pay(player.clone(), -parse_cents(chips));
                *bets.entry(player).or_default() += parse_cents(chips);
            }
            [_, "raises", _, "to", chips, ..] => {
                let before = bets.insert(player.clone(), parse_cents(chips)).unwrap_or_default();
                pay(player, before - parse_cents(chips));
            }
            ["Uncalled", "bet", chips, "returned", "to", player] => pay(player.to_owned(), parse_cents(chips)),
            [_, "collected", chips, "from", ..] => pay(player, parse_cents(chips)),
            ["Total", "pot", total, .., "|", "Rake", taken] => (pot, rake) = (parse_cents(total), parse_cents(taken)),
            _ => {}
        }
    }

    (gains, pot, rake)
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn pokerstars_amounts_add_up_for_random_hands() {
    for played in random_hands(77, false, 2000) {
        let text = pokerstars::write(&played.ended, 8, SeatSet::EMPTY, None).expect("it was settled");
        let (gains, pot, rake) = compute_totals(&text);

        let hand = &played.ended.hand;
        assert_eq!((pot, rake), (hand.total_pot().units(), hand.rake_taken().units()), "{text}");
        for result in results(hand) {
            assert_eq!(gains.get(result.player.as_str()).copied().unwrap_or_default(), result.gain(), "{text}");
        }

        // If there are several pots, the summary lists each one net of rake.
        let summary = text.lines().find(|line| line.starts_with("Total pot")).expect("a summary");
        let parts = summary.split("pot").skip(2).map(|part| part.split(' ').nth(1).expect("an amount"));
        let parts: i64 = parts.map(parse_cents).sum();
        assert!(parts == 0 || parts == pot - rake, "{summary}");

        // A tracker may read the winnings from the summary's seat lines alone, so those must add up too.
        let seats = text.lines().skip_while(|line| !line.starts_with("Total pot"));
        let won = seats.filter_map(|line| line.split_once("won (").or_else(|| line.split_once("collected (")));
        let won: i64 = won.map(|(_, rest)| parse_cents(rest.split(')').next().expect("an amount"))).sum();
        assert_eq!(won, pot - rake, "{text}");
    }
}

#[test]
fn largest_pokerstars_hand_number_fits_63_bits() {
    assert_eq!(pokerstars::hand_number(HandId([0xff; 16])), u64::MAX >> 1);
}

#[test]
fn pokerstars_hand_numbers_increase() {
    let numbers: Vec<u64> =
        random_hands(78, false, 100).map(|played| pokerstars::hand_number(played.ended.id)).collect();

    assert!(numbers.is_sorted_by(|one, next| one < next), "{numbers:?}");
}
