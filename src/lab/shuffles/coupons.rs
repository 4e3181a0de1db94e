//! The coupon collector's test: how many hands it takes until each of the 52 cards has been on top of the deck. Such a
//! sequence of hands is called a collection.

use super::family::{Cards, Outcome, TestFamily};
use super::statistics::{chi_square, guaranteed_event_count, to_float};
use crate::engine::Card;

/// Collections of this many hands or more are counted together. Only one collection in 10^11 is that long.
const MAX_LENGTH: usize = 1500;
/// The number of groups into which the lengths are divided. The groups are about equally likely.
const GROUPS: u32 = 10;

pub(super) const FAMILY: TestFamily =
    TestFamily { cells: MAX_LENGTH + 1, count: count_collection_lengths, outcomes: compute_test_results };

/// The mean number of hands in a collection, which is 52 (1 + 1/2 + ... + 1/52). `DEVIATION` is the standard deviation.
const MEAN: f64 = 235.978;
const DEVIATION: f64 = 64.5;

fn count_collection_lengths(counts: &mut [u64], block: &[Cards]) {
    let wanted = guaranteed_event_count(block.len(), MEAN, DEVIATION);
    let mut found = 0;
    let mut hands = 0;
    let mut seen = 0u64;

    for cards in block {
        if found == wanted {
            break;
        }
        hands += 1;
        seen |= 1 << cards[0];
        if seen.count_ones() as usize == Card::COUNT {
            counts[hands.min(MAX_LENGTH)] += 1;
            (found, hands, seen) = (found + 1, 0, 0);
        }
    }

    // Count collections that did not finish within the block as having the maximum length.
    counts[MAX_LENGTH] += (wanted - found) as u64;
}

/// Returns, for each number of hands, the probability that a collection takes exactly that many. The last element is
/// for `MAX_LENGTH` hands or more.
fn length_probabilities() -> Vec<f64> {
    // `seen[n]` is the probability that exactly `n` distinct cards have appeared as the first card so far.
    let mut seen = [0.0; Card::COUNT];
    seen[0] = 1.0;
    let all = to_float(Card::COUNT as u64);

    let mut probabilities = Vec::with_capacity(MAX_LENGTH + 1);
    probabilities.push(0.0);
    while probabilities.len() < MAX_LENGTH {
        probabilities.push(seen[Card::COUNT - 1] / all);
        for cards in (1..Card::COUNT).rev() {
            let repeat = to_float(cards as u64) / all;
            seen[cards] = seen[cards] * repeat + seen[cards - 1] * (1.0 - (repeat - 1.0 / all));
        }
        seen[0] = 0.0;
    }

    probabilities.push(seen.iter().sum());
    probabilities
}

fn compute_test_results(counts: &[u64]) -> Vec<Outcome> {
    let mut observed = vec![0];
    let mut expected = vec![0.0];
    let mut total = 0.0;
    for (&count, probability) in counts.iter().zip(length_probabilities()) {
        if total * f64::from(GROUPS) >= to_float(expected.len() as u64) {
            observed.push(0);
            expected.push(0.0);
        }
        let group = expected.len() - 1;
        observed[group] += count;
        expected[group] += probability;
        total += probability;
    }
    vec![Outcome::chi_square("first card, coupon collector", chi_square(&observed, &expected), GROUPS - 1)]
}
