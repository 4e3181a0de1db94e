//! The gap test: how many hands pass between two hands whose first card has the suit clubs.

use super::family::{Cards, Outcome, TestFamily};
use super::statistics::{chi_square, guaranteed_event_count};
use crate::engine::{Card, Suit};

/// Gaps of this length or more are counted together.
const MAX_LENGTH: usize = 20;

pub(super) const FAMILY: TestFamily =
    TestFamily { cells: MAX_LENGTH + 1, count: count_gap_lengths, outcomes: compute_test_results };

/// The probability that a card's suit is clubs.
const CLUB_PROBABILITY: f64 = 0.25;
/// The mean length of a gap, including the hand that ends it. `DEVIATION` is the standard deviation, the square root of
/// 12.
const MEAN: f64 = 4.0;
const DEVIATION: f64 = 3.465;

fn count_gap_lengths(counts: &mut [u64], block: &[Cards]) {
    let wanted = guaranteed_event_count(block.len(), MEAN, DEVIATION);
    let mut found = 0;
    let mut gap = 0;

    for cards in block {
        if found == wanted {
            break;
        }
        if Card::from_index(cards[0]).is_some_and(|card| card.suit() == Suit::Clubs) {
            counts[gap.min(MAX_LENGTH)] += 1;
            found += 1;
            gap = 0;
        } else {
            gap += 1;
        }
    }

    // Count gaps that did not end within the block as having the maximum length.
    counts[MAX_LENGTH] += (wanted - found) as u64;
}

fn compute_test_results(counts: &[u64]) -> Vec<Outcome> {
    let mut expected = Vec::new();
    let mut rest = 1.0;
    for _ in 0..MAX_LENGTH {
        expected.push(rest * CLUB_PROBABILITY);
        rest *= 1.0 - CLUB_PROBABILITY;
    }
    expected.push(rest);
    vec![Outcome::chi_square("first card, gaps between clubs", chi_square(counts, &expected), 20)]
}
