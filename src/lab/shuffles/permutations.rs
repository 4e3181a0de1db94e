//! Tests that all 120 orders of five consecutive cards are equally frequent. Each deck is split into ten groups of five
//! cards. The groups do not overlap, so their orders are independent.

use super::family::{Cards, Outcome, TestFamily};
use super::statistics::uniformity_chi_square;

const GROUP_SIZE: usize = 5;

pub(super) const FAMILY: TestFamily =
    TestFamily { cells: 120, count: count_permutations, outcomes: compute_test_results };

fn count_permutations(counts: &mut [u64], block: &[Cards]) {
    for cards in block.iter().flat_map(|cards| cards.as_chunks::<GROUP_SIZE>().0) {
        counts[permutation_index(cards)] += 1;
    }
}

/// Maps the relative order of five cards to a number from 0 to 119. Each card contributes one digit: the number of
/// later cards that are lower.
fn permutation_index(cards: &[u8]) -> usize {
    let mut number = 0;
    for (index, card) in cards.iter().enumerate() {
        let lower = cards[index + 1..].iter().filter(|later| *later < card).count();
        number = number * (GROUP_SIZE - index) + lower;
    }
    number
}

fn compute_test_results(counts: &[u64]) -> Vec<Outcome> {
    vec![Outcome::chi_square("permutations of five", uniformity_chi_square(counts), 119)]
}
