//! Tests that every card is equally likely at every position.

use super::family::{Cards, Outcome, TestFamily};
use super::statistics::{CELLS, cell_index, independence_chi_square, uniformity_chi_square};
use crate::engine::Card;

pub(super) const FAMILY: TestFamily =
    TestFamily { cells: CELLS, count: count_card_positions, outcomes: compute_test_results };

fn count_card_positions(counts: &mut [u64], block: &[Cards]) {
    for cards in block {
        for (position, &card) in (0..).zip(cards) {
            counts[cell_index(position, card)] += 1;
        }
    }
}

fn compute_test_results(counts: &[u64]) -> Vec<Outcome> {
    // Each position and each card occurs exactly once per hand, so the counts have 52/51 times the variance of
    // independent counts. Scale the statistic to correct for this.
    let all = Outcome::chi_square("position by card", independence_chi_square(counts) * 51.0 / 52.0, 51 * 51);
    let positions = (1..).zip(counts.chunks(Card::COUNT)).map(|(number, cards)| {
        Outcome::chi_square(&format!("cards at position {number}"), uniformity_chi_square(cards), 51)
    });
    [all].into_iter().chain(positions).collect()
}
