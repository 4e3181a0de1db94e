//! Tests that the first and last cards of a hand are independent of each other and of the next hand.

use super::family::{Cards, Outcome, TestFamily};
use super::statistics::{CELLS, cell_index, independence_chi_square, to_float, uniformity_chi_square};
use crate::engine::Card;

pub(super) const FAMILY: TestFamily =
    TestFamily { cells: 3 * CELLS, count: count_serial_pairs, outcomes: compute_test_results };

fn count_serial_pairs(counts: &mut [u64], block: &[Cards]) {
    let (firsts, rest) = counts.split_at_mut(CELLS);
    let (last_to_first, ends) = rest.split_at_mut(CELLS);
    let last = |cards: &Cards| cards[Card::COUNT - 1];
    for cards in block {
        ends[cell_index(cards[0], last(cards))] += 1;
    }
    for (cards, next) in block.iter().zip(block.iter().skip(1)) {
        firsts[cell_index(cards[0], next[0])] += 1;
        last_to_first[cell_index(last(cards), next[0])] += 1;
    }
}

fn compute_test_results(counts: &[u64]) -> Vec<Outcome> {
    let (firsts, rest) = counts.split_at(CELLS);
    let (last_to_first, ends) = rest.split_at(CELLS);
    // The same card cannot be both first and last.
    let is_possible = |&(cell, _): &(usize, &u64)| cell / Card::COUNT != cell % Card::COUNT;
    let pairs: Vec<u64> = ends.iter().enumerate().filter(is_possible).map(|(_, &count)| count).collect();
    vec![
        Outcome::normal("first card, serial correlation", correlation_z_score(firsts)),
        Outcome::chi_square("first card against the next hand's first", independence_chi_square(firsts), 51 * 51),
        Outcome::chi_square("last card against the next hand's first", independence_chi_square(last_to_first), 51 * 51),
        Outcome::chi_square("first card against the same hand's last", uniformity_chi_square(&pairs), 52 * 51 - 1),
    ]
}

/// Returns the correlation between the two card indexes of the pairs counted in `table`. It is multiplied by the square
/// root of the number of pairs, so that it has the standard normal distribution. An index has the exact mean 51 / 2 and
/// variance (52 * 52 - 1) / 12, so neither is estimated from the sample.
fn correlation_z_score(table: &[u64]) -> f64 {
    let mut sum = 0.0;
    for row in 0..52 {
        for column in 0..52 {
            sum += to_float(table[cell_index(row, column)]) * (f64::from(row) - 25.5) * (f64::from(column) - 25.5);
        }
    }
    sum / (2703.0 / 12.0) / to_float(table.iter().sum()).sqrt()
}
