//! The runs test, which checks the lengths of rising and falling sequences of hands. Hands are compared by their first
//! ten cards, read as the digits of a number. Ties practically never occur.

use super::family::{Cards, Outcome, TestFamily};
use super::statistics::{chi_square, guaranteed_event_count, to_float};

/// Runs of this length or more are counted together.
const MAX_LENGTH: usize = 6;
/// The offset of the falling runs in the counts. The counts begin with the rising runs by length, followed by the
/// falling runs by length. Three totals follow at offset `TURNS`: direction changes, blocks and hands.
const FALLING: usize = MAX_LENGTH;
const TURNS: usize = 2 * MAX_LENGTH;

pub(super) const FAMILY: TestFamily =
    TestFamily { cells: TURNS + 3, count: count_rising_and_falling_runs, outcomes: compute_test_results };

/// The mean length of a run, including the hand that ends it. `DEVIATION` is the standard deviation, the square root of
/// e (3 - e).
const MEAN: f64 = std::f64::consts::E;
const DEVIATION: f64 = 0.876;

/// The minimum number of hands for which the distribution of the number of runs is known.
const MIN_HANDS: usize = 3;

fn count_rising_and_falling_runs(counts: &mut [u64], block: &[Cards]) {
    let numbers: Vec<u64> = block.iter().map(sort_key).collect();
    let rises: Vec<bool> = numbers.windows(2).map(|pair| pair[0] < pair[1]).collect();
    count_run_lengths(&mut counts[..FALLING], &rises, true);
    count_run_lengths(&mut counts[FALLING..TURNS], &rises, false);
    if block.len() >= MIN_HANDS {
        counts[TURNS] += rises.windows(2).filter(|pair| pair[0] != pair[1]).count() as u64;
        counts[TURNS + 1] += 1;
        counts[TURNS + 2] += block.len() as u64;
    }
}

/// Packs the first ten cards of a hand into a number for comparison.
fn sort_key(cards: &Cards) -> u64 {
    cards.iter().take(10).fold(0, |all, &card| all << 6 | u64::from(card))
}

/// Counts the rising or falling runs by length. The hand that ends a run is not used to begin the next run, so that the
/// lengths are independent.
fn count_run_lengths(counts: &mut [u64], rises: &[bool], rising: bool) {
    let wanted = guaranteed_event_count(rises.len() + 1, MEAN, DEVIATION);
    let mut found = 0;
    let mut length = 1;
    let mut steps = rises.iter();

    while let (Some(&rises), true) = (steps.next(), found < wanted) {
        if rises == rising {
            length += 1;
        } else {
            counts[length.min(MAX_LENGTH) - 1] += 1;
            found += 1;
            length = 1;
            // Skip the hand that ended the run.
            steps.next();
        }
    }

    // Count runs that did not end within the block as having the maximum length.
    counts[MAX_LENGTH - 1] += (wanted - found) as u64;
}

/// Computes the results. A run has length r with probability 1 / r! - 1 / (r + 1)!. In n hands, the number of direction
/// changes has mean 2 (n - 2) / 3 and variance (16 n - 29) / 90.
fn compute_test_results(counts: &[u64]) -> Vec<Outcome> {
    let mut expected: Vec<f64> = [1.0, 2.0, 6.0, 24.0, 120.0]
        .iter()
        .zip([2.0, 6.0, 24.0, 120.0, 720.0])
        .map(|(one, next)| 1.0 / one - 1.0 / next)
        .collect();
    expected.push(1.0 / 720.0);

    let turns = to_float(counts[TURNS]);
    let blocks = to_float(counts[TURNS + 1]);
    let hands = to_float(counts[TURNS + 2]);
    let mean = 2.0 * (hands - 2.0 * blocks) / 3.0;
    let deviation = ((16.0 * hands - 29.0 * blocks) / 90.0).sqrt();

    vec![
        Outcome::normal("number of runs", (turns - mean) / deviation),
        Outcome::chi_square("lengths of rising runs", chi_square(&counts[..FALLING], &expected), 5),
        Outcome::chi_square("lengths of falling runs", chi_square(&counts[FALLING..TURNS], &expected), 5),
    ]
}
