//! Tests that consecutive hands have no more cards in the same positions than chance predicts, and that no two hands in
//! a block are identical.

use super::family::{Cards, Outcome, TestFamily};
use super::statistics::{chi_square, to_float};

/// Hands that match the previous hand in this many positions or more are counted together.
const MAX_MATCHES: usize = 6;
/// Two hands count as identical if their first 20 cards match.
const COMPARED_CARDS: usize = 20;
/// The probability that two hands are identical by chance: 32! / 52!.
const IDENTICAL_PROBABILITY: f64 = 3.262_295_934e-33;

pub(super) const FAMILY: TestFamily =
    TestFamily { cells: MAX_MATCHES + 3, count: count_repeated_cards, outcomes: compute_test_results };

fn count_repeated_cards(counts: &mut [u64], block: &[Cards]) {
    for (cards, next) in block.iter().zip(block.iter().skip(1)) {
        let same = cards.iter().zip(next).filter(|(card, other)| card == other).count();
        counts[same.min(MAX_MATCHES)] += 1;
    }
    let mut orders: Vec<u128> = block.iter().map(pack_first_cards).collect();
    orders.sort_unstable();
    counts[MAX_MATCHES + 1] += orders.windows(2).filter(|pair| pair[0] == pair[1]).count() as u64;
    let hands = block.len() as u64;
    counts[MAX_MATCHES + 2] += hands * hands.saturating_sub(1) / 2;
}

/// Packs the first `COMPARED_CARDS` cards of a hand into one number.
fn pack_first_cards(cards: &Cards) -> u128 {
    cards.iter().take(COMPARED_CARDS).fold(0, |all, &card| all << 6 | u128::from(card))
}

/// Computes the results. The number of matching positions follows a Poisson distribution with mean 1. The error of this
/// approximation is below 10^-60.
fn compute_test_results(counts: &[u64]) -> Vec<Outcome> {
    let mut expected = vec![(-1.0f64).exp()];
    for cards in 1..6 {
        expected.push(expected[expected.len() - 1] / f64::from(cards));
    }
    expected.push(1.0 - expected.iter().sum::<f64>());
    let pairs = to_float(counts[MAX_MATCHES + 2]);
    vec![
        Outcome::chi_square("cards in the same position as before", chi_square(&counts[..=MAX_MATCHES], &expected), 6),
        Outcome::expected_zero("identical hands", to_float(counts[MAX_MATCHES + 1]), pairs * IDENTICAL_PROBABILITY),
    ]
}
