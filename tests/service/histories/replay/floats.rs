//! Replays hands whose amounts a program has computed with binary floats.

use razz_dealer::internal::lab::players::Dice;
use support::phh::{ALL_IN_SHOWN, ANTE_STEAL, replace_once};

use super::run::Cases;

fn to_dollars(cents: u64) -> f64 {
    f64::from(u32::try_from(cents).expect("a small amount")) / 100.0
}

/// Returns a stack of up to a million dollars, with the rounding errors of 50 earlier hands.
fn random_stack(dice: &mut Dice) -> f64 {
    let digits = u32::try_from(dice.below(7)).expect("a small number");
    let largest_win = 2 * 10_u64.pow(digits);
    (0..50).fold(20.0, |stack, _| stack + to_dollars(dice.below(largest_win)))
}

/// Writes a hand in which the first player takes the pot with a third bet, and ends with `excess` too much.
fn write_hand(dice: &mut Dice, excess: f64) -> String {
    let ante = to_dollars(1 + dice.below(4));
    let bet = to_dollars(6 + dice.below(200));
    let [first, second] = [random_stack(dice), random_stack(dice)];

    let (two_bets, three_bets) = (bet + bet, bet + bet + bet);
    let pot = ante + ante + three_bets + two_bets;
    let finishing = [first - ante - three_bets + pot + excess, second - ante - two_bets];
    format!(
        "variant = 'FR'\nantes = [{ante}, {ante}]\nbring_in = 0.05\nsmall_bet = {bet}\nbig_bet = {two_bets}\n\
         starting_stacks = [{first:?}, {second:?}]\nfinishing_stacks = {finishing:?}\nactions = [\
         'd dh p1 2c3d4h', 'd dh p2 5s6sKd', 'p2 pb', \
         'p1 cbr {bet}', 'p2 cbr {two_bets}', 'p1 cbr {three_bets}', 'p2 f']\n"
    )
}

#[test]
fn hands_in_binary_floats_end_as_recorded() {
    let mut cases = Cases::default();

    for number in 0..200 {
        cases.add(&write_hand(&mut Dice::new(1, number), 0.0), "ok");
    }

    cases.check(&[]);
}

#[test]
fn wrong_cent_is_found_among_binary_floats() {
    let mut cases = Cases::default();
    for number in 0..200 {
        cases.add(&write_hand(&mut Dice::new(2, number), 0.01), "seat 1 ends with");
    }

    let lines = cases.check(&[]);

    assert!(lines[..200].iter().all(|line| line.ends_with("(0.01 less)")), "{lines:#?}");
}

#[test]
fn emptied_stack_may_have_a_remainder_of_either_sign() {
    let loser_is_all_in = replace_once(ALL_IN_SHOWN, "[3, 100]", "[100, 3]");
    let mut cases = Cases::default();

    for zero in ["-0.0", "1.7763568394002505e-15", "-2.220446049250313e-16"] {
        cases.add(&replace_once(&loser_is_all_in, "[6, 97]", &format!("[103, {zero}]")), "ok");
    }

    cases.check(&[]);
}

#[test]
fn only_a_rounding_error_is_removed() {
    let mut cases = Cases::default();

    for (stack, expected) in [
        ("102.99999999999999", "ok"),
        ("103.00000000000001", "ok"),
        ("103.000000001", "seat 2 ends with 103.000000000, the file says 103.000000001"),
        ("103.33333333333333", "line 15: finishing_stacks is 103.33333333333333; expected an amount with at most 15"),
        ("99999999999999.99", "line 15: finishing_stacks is 99999999999999.99; expected an amount with at most 15"),
        ("-0.30000000000000004", "line 15: finishing_stacks is -0.30000000000000004; expected an amount"),
    ] {
        cases.add(&replace_once(ANTE_STEAL, "[103,", &format!("[{stack},")), expected);
    }

    cases.check(&[]);
}
