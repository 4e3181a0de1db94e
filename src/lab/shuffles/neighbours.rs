//! Tests that every card follows every other card with the same probability. The deck is treated as a cycle, so each
//! card has one neighbour on each side in every hand, and the exact distribution of the counts is known.

use super::family::{Cards, Outcome, TestFamily};
use super::statistics::{CELLS, cell_index, to_float};

pub(super) const FAMILY: TestFamily =
    TestFamily { cells: CELLS, count: count_adjacent_cards, outcomes: compute_test_results };

fn count_adjacent_cards(counts: &mut [u64], block: &[Cards]) {
    for cards in block {
        let mut before = cards[cards.len() - 1];
        for &card in cards {
            counts[cell_index(before, card)] += 1;
            before = card;
        }
    }
}

/// Computes the chi-square statistic of adjacent cards. Each pair of cards has two counts, one for each order. The sums
/// of the two counts have 1274 degrees of freedom, and the same variance as independent counts. The differences have
/// 1275 degrees of freedom, and 52/50 times that variance.
fn compute_test_results(counts: &[u64]) -> Vec<Outcome> {
    let expected = to_float(counts.iter().sum()) / (52.0 * 51.0);
    let mut statistic = 0.0;
    for low in 0..52 {
        for high in low + 1..52 {
            let rising = to_float(counts[cell_index(low, high)]);
            let falling = to_float(counts[cell_index(high, low)]);
            let mean = f64::midpoint(rising, falling) - expected;
            let half = (rising - falling) / 2.0;
            statistic += 2.0 * (mean * mean + half * half * 50.0 / 52.0) / expected;
        }
    }
    vec![Outcome::chi_square("adjacent pairs", statistic, 1274 + 1275)]
}
