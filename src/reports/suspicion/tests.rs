//! Tests the detector's inputs: the heads-up spot of a hand, and the exact signals in it. The statistical tests in
//! `tests/rules/suspicion` still pass if these change a little.
//!
//! A script lists the up cards and actions of the players `a` to `h`, such as `a:8` and `b:call`. A `|` starts the next
//! street. It leaves out what the detector does not read, so it need not be a complete hand.

use prost::Message;

use super::conduct::{BET, CALL, CHECK, FOLD, RAISE, STREET, TIME_OUT};
use super::heads_up::{HeadsUpSpot, SITUATIONS};
use super::signal::FraudSignal;
use super::{Detector, Kind};
use crate::engine::Street;
use crate::ledger::HandId;
use crate::reports::facts::Facts;

const SMALL_BET: i64 = 10;
/// The numbers that the detector has assigned to the players `a` to `h`.
const NUMBERS: [u32; 8] = [0, 1, 2, 3, 4, 5, 6, 7];
/// The field numbers of the players and of the chip flows in the stored facts.
const PLAYERS_TAG: u32 = 1;
const FLOWS_TAG: u32 = 3;

const CHECKED_DOWN: &str = "a:2 b:3 | a:4 b:5 a:check b:check";

fn encode_word(word: &str) -> u8 {
    let Some((player, what)) = word.split_once(':') else { return STREET << 3 };
    let code = match what {
        "fold" => FOLD,
        "check" => CHECK,
        "call" => CALL,
        "bet" => BET,
        "raise" => RAISE,
        "time-out" => TIME_OUT,
        rank => "A23456789TJQK".find(rank).and_then(|index| index.try_into().ok()).expect("a rank"),
    };
    code << 3 | (player.as_bytes()[0] - b'a')
}

/// Builds the facts of a hand. Each flow has the index of the loser, the index of the winner, and the chips.
fn facts(script: &str, flows: &[[u64; 3]]) -> Facts {
    let mut bytes = Vec::new();
    prost::encoding::uint64::encode_packed(FLOWS_TAG, flows.as_flattened(), &mut bytes);

    let mut facts = Facts::decode(&bytes[..]).expect("facts");
    facts.small_bet = SMALL_BET;
    facts.conduct = script.split_whitespace().map(encode_word).collect();
    facts
}

fn find_spot(facts: &Facts, numbers: &[u32]) -> Option<HeadsUpSpot> {
    HeadsUpSpot::from_hand(HandId([1; 16]), facts, numbers)
}

/// Names the signals that the player on `side` shows.
fn signals(spot: &HeadsUpSpot, side: usize) -> String {
    let names = FraudSignal::ALL.into_iter().zip(["loss", "big-loss", "raise-and-fold", "chase", "check-down"]);
    let shown = names.filter(|(signal, _)| signal.is_signal_present(spot, side) == Some(true));
    shown.map(|(_, name)| name).collect::<Vec<_>>().join(" ")
}

/// A script, the chips that `a` and `b` lost to each other, and the signals of `a` and of `b`.
type SignalCase = (&'static str, [u64; 2], [&'static str; 2]);

/// Checks each case twice, so that each player is once on each side of the spot.
fn check_signals(players: usize, cases: &[SignalCase]) {
    for &(script, [a_lost, b_lost], expected) in cases {
        let facts = facts(script, &[[0, 1, a_lost], [1, 0, b_lost]]);
        for (numbers, sides) in [([4, 9, 1], [0, 1]), ([9, 4, 1], [1, 0])] {
            let spot = find_spot(&facts, &numbers[..players]).expect(script);

            assert_eq!(spot.pair(), [4, 9], "{script}");
            assert_eq!(sides.map(|side| signals(&spot, side)), expected, "{script}, with {a_lost} and {b_lost} lost");
        }
    }
}

#[test]
fn losses_count_in_whole_small_bets() {
    const CALLED: &str = "a:2 b:3 | a:4 b:5 b:bet a:call";
    const FOLDED: &str = "a:2 b:3 | a:4 b:5 b:bet a:fold";

    check_signals(
        2,
        &[
            (CALLED, [0, 0], ["", ""]),
            (CALLED, [9, 0], ["", ""]),
            (CALLED, [10, 0], ["loss", ""]),
            (CALLED, [0, 10], ["", "loss"]),
            (CALLED, [29, 20], ["", ""]),
            (CALLED, [30, 20], ["loss", ""]),
            (CALLED, [59, 0], ["loss", ""]),
            (CALLED, [60, 0], ["loss big-loss", ""]),
            (CALLED, [60, 70], ["big-loss", "loss big-loss"]),
            // 256 small bets do not fit in a byte.
            (CALLED, [2560, 0], ["loss big-loss", ""]),
            (FOLDED, [0, 0], ["loss", ""]),
        ],
    );
}

#[test]
fn chase_needs_three_payments_with_fewer_low_cards_and_a_loss() {
    const THREE_CALLS: &str = "a:K b:2 a:call | b:bet a:call | b:bet a:call";
    const CHASED: [&str; 2] = ["loss chase", ""];
    const ONLY_LOST: [&str; 2] = ["loss", ""];

    check_signals(
        2,
        &[
            (THREE_CALLS, [10, 0], CHASED),
            (THREE_CALLS, [9, 0], ["", ""]),
            (THREE_CALLS, [0, 10], ["", "loss"]),
            ("a:K b:2 a:call | b:bet a:call", [10, 0], ONLY_LOST),
            ("a:K b:2 a:call | b:bet a:call | b:bet a:call | b:bet a:call", [10, 0], CHASED),
            // A raise is a payment, but a bet, a check and a fold are not.
            ("a:K b:2 a:call | b:bet a:call | b:bet a:raise b:call", [10, 0], CHASED),
            ("a:K b:2 a:call | b:bet a:call | a:bet b:call", [10, 0], ONLY_LOST),
            ("a:K b:2 a:call | b:bet a:call | a:check b:bet a:fold", [10, 0], ONLY_LOST),
            // An ace and an eight are low, and a nine is not.
            ("a:9 b:8 a:call | b:bet a:call | b:bet a:call", [10, 0], CHASED),
            ("a:9 b:A a:call | b:bet a:call | b:bet a:call", [10, 0], CHASED),
            ("a:8 b:A a:call | b:bet a:call | b:bet a:call", [10, 0], ONLY_LOST),
            ("a:K b:9 a:call | b:bet a:call | b:bet a:call", [10, 0], ONLY_LOST),
            // A paired card counts once, but the same rank on the opponent's board does not matter.
            ("a:2 b:3 | a:2 b:4 b:bet a:call | b:bet a:call | b:bet a:call", [10, 0], CHASED),
            ("a:2 b:3 | a:3 b:4 b:bet a:call | b:bet a:call | b:bet a:call", [10, 0], ONLY_LOST),
            // Each payment is compared with the boards of its own street.
            ("a:K b:2 a:call | b:bet a:call | a:3 b:K b:bet a:call", [10, 0], ONLY_LOST),
        ],
    );

    // Payments count even while a third player is in the hand.
    check_signals(3, &[("a:K b:2 c:3 a:call | b:bet a:call c:fold | b:bet a:call", [10, 0], CHASED)]);
}

#[test]
fn raises_and_bets_count_only_while_heads_up() {
    const CHECKED: [&str; 2] = ["check-down", "check-down"];

    check_signals(
        3,
        &[
            ("c:fold b:bet a:raise b:raise a:fold", [0, 0], ["loss raise-and-fold", ""]),
            ("c:fold b:bet a:raise b:call | b:bet a:fold", [0, 0], ["loss raise-and-fold", ""]),
            ("b:bet a:raise c:fold b:call | b:bet a:fold", [0, 0], ["loss", ""]),
            ("c:fold | a:bet b:raise a:fold", [0, 0], ["loss", ""]),
            ("c:fold | a:check b:check", [0, 0], CHECKED),
            ("c:fold | a:check b:check | a:bet b:call", [0, 0], ["", ""]),
            // These bets were made on a street that did not begin heads-up, or on third street.
            ("| c:fold a:bet b:raise a:call | a:check b:check", [0, 0], CHECKED),
            ("c:fold a:bet b:raise a:call | a:check b:check", [0, 0], CHECKED),
        ],
    );
}

#[test]
fn spot_begins_on_the_first_street_that_two_players_begin_alone() {
    // Each case has a script of three players, the street of its spot, and whether `CheckDown` applies to that spot.
    let cases = [
        ("c:fold a:bet b:fold", None, false),
        ("a:bet b:raise c:fold a:fold", None, false),
        ("c:fold a:bet b:raise a:fold", Some(Street::Third), false),
        ("| c:fold a:bet b:raise a:fold", Some(Street::Third), false),
        ("c:fold a:bet b:raise a:call | a:check b:check | a:check", Some(Street::Fourth), true),
        ("| c:fold a:check b:check | a:check b:check", Some(Street::Fifth), true),
        ("| | a:fold | b:check c:check", Some(Street::Sixth), true),
        ("| | | b:fold | a:check c:check", Some(Street::Seventh), false),
        ("| | | | c:fold a:bet b:call", None, false),
        ("| a:check b:check c:check", None, false),
        // A player is all-in, so nobody acts on the later streets.
        ("c:fold a:bet b:call | | | |", None, false),
        // Only a time-out of one of the two players excludes the hand.
        ("c:time-out c:fold | a:check b:check", Some(Street::Fourth), true),
        ("c:fold | a:time-out a:check b:check", None, false),
        ("c:fold | a:check b:check | a:bet b:time-out b:fold", None, false),
    ];

    for (script, street, can_check_down) in cases {
        let spot = find_spot(&facts(script, &[]), &NUMBERS[..3]);

        let check_down = spot.as_ref().and_then(|spot| FraudSignal::CheckDown.is_signal_present(spot, 0));
        assert_eq!((spot.map(|spot| spot.street), check_down.is_some()), (street, can_check_down), "{script}");
    }
}

#[test]
fn only_chips_that_moved_between_the_two_players_count() {
    let flows = [[2, 0, 20], [0, 2, 30], [0, 1, 70], [1, 2, 80], [2, 1, 90]];

    let spot = find_spot(&facts("b:fold | a:check c:check", &flows), &NUMBERS[..3]).expect("a spot");

    assert_eq!(spot.sides.map(|side| (side.player, side.lost)), [(0, 3), (2, 2)]);
}

#[test]
fn situation_encodes_the_street_the_table_size_and_the_better_board() {
    const FOLDS: [&str; 6] = ["c:fold", "d:fold", "e:fold", "f:fold", "g:fold", "h:fold"];
    // Each case has a script, its number of streets after third street, and how the board of `a` compares with that of
    // `b` when the spot begins: 0 is worse, 1 is equal and 2 is better.
    let cases = [
        ("a:K b:2 FOLDS a:bet b:raise a:fold", 0, 0),
        ("a:2 b:3 FOLDS | a:4 b:5 a:check b:check", 1, 1),
        ("a:2 b:3 FOLDS | a:4 b:K a:check b:check | a:K b:5 a:check | a:Q b:6 a:check", 1, 2),
        ("a:2 b:K FOLDS | | | | a:check b:check", 4, 2),
    ];

    for (script, street, board) in cases {
        for (players, size_class) in [(2, 0), (3, 1), (4, 1), (5, 1), (6, 2), (7, 2), (8, 2)] {
            let script = script.replace("FOLDS", &FOLDS[..players - 2].join(" "));

            let spot = find_spot(&facts(&script, &[]), &NUMBERS[..players]).expect("a spot");

            let expected = [board, 2 - board].map(|board| 9 * street + 3 * size_class + board);
            assert_eq!([0, 1].map(|side| spot.encode_situation(side)), expected, "{script}");
            assert!(expected.iter().all(|&situation| usize::from(situation) < SITUATIONS));
        }
    }
}

#[test]
fn magnitude_is_the_number_of_digits_of_the_small_bet_less_one() {
    for (small_bet, magnitude) in [(0, 0), (1, 0), (9, 0), (10, 1), (99, 1), (100, 2), (i64::MAX, 18)] {
        let mut facts = facts(CHECKED_DOWN, &[[0, 1, 5]]);
        facts.small_bet = small_bet;

        let spot = find_spot(&facts, &NUMBERS[..2]).expect("a spot");

        assert_eq!(spot.magnitude, magnitude, "{small_bet}");
    }
}

#[test]
fn each_signal_has_its_kind_and_its_text() {
    let expected = [
        (Kind::ChipDumping, 2, "ann lost to bob"),
        (Kind::ChipDumping, 2, "ann lost 6 small bets or more to bob"),
        (Kind::ChipDumping, 2, "ann raised and then folded to bob"),
        (Kind::ChipDumping, 2, "ann kept paying with the worse board and lost to bob"),
        (Kind::SoftPlay, 1, "ann and bob checked to the end"),
    ];

    let actual = FraudSignal::ALL.map(|signal| (signal.kind(), signal.sides_to_test(), signal.describe("ann", "bob")));

    assert_eq!(actual, expected.map(|(kind, sides, text)| (kind, sides, text.to_owned())));
}

/// Returns a detector that has seen these hands of `a` and `b`, each with its chip flow, and their spots.
fn detector_after(flows: &[[u64; 3]]) -> (Detector, Vec<HeadsUpSpot>) {
    let (mut detector, mut spots) = (Detector::default(), Vec::new());
    for flow in flows {
        let mut bytes = facts(CHECKED_DOWN, &[*flow]).encode_to_vec();
        prost::encoding::string::encode(PLAYERS_TAG, &"a b".to_owned(), &mut bytes);
        let facts = Facts::decode(&bytes[..]).expect("facts");
        detector.add_hand(HandId([1; 16]), &facts);
        spots.push(find_spot(&facts, &NUMBERS[..2]).expect("a spot"));
    }
    (detector, spots)
}

#[test]
fn pair_is_tested_from_its_tenth_spot_on() {
    let tested = |spots| detector_after(&vec![[0, 1, 10]; spots]).0.into_verdict().tested_pairs;

    assert_eq!([tested(9), tested(10)], [0, 1]);
}

#[test]
fn equal_losses_are_no_net_loss() {
    // Each case has the chips that `a` lost and won, and whether each player has a net loss.
    for (lost, won, expected) in [(50, 50, [false, false]), (51, 50, [true, false]), (50, 51, [false, true])] {
        let (detector, spots) = detector_after(&[[0, 1, lost], [1, 0, won]]);

        assert_eq!([0, 1].map(|side| detector.has_net_loss(&spots, side)), expected, "{lost} and {won}");
    }
}
