//! The poker test, which checks the frequency of pairs, triplets and so on among five cards. Only five cards of each
//! deck are counted, because the rest of the deck depends on those five. The five positions move on from one deck to
//! the next.

use super::family::{Cards, Outcome, TestFamily};
use super::statistics::chi_square;

const GROUP_SIZE: usize = 5;
const GROUPS: usize = 10;

/// How many of the 2,598,960 five-card hands are in each category: no pair, one pair, two pairs, three of a kind, full
/// house and four of a kind. The first number identifies the category: it counts the ways to pick two cards of equal
/// rank from the hand.
const HANDS_BY_PAIRS: [(usize, u32); 6] =
    [(0, 1_317_888), (1, 1_098_240), (2, 123_552), (3, 54_912), (4, 3744), (6, 624)];

pub(super) const FAMILY: TestFamily = TestFamily { cells: 7, count: count_poker_hands, outcomes: compute_test_results };

fn count_poker_hands(counts: &mut [u64], block: &[Cards]) {
    for (cards, group) in block.iter().zip((0..GROUPS).cycle()) {
        let cards = &cards[group * GROUP_SIZE..][..GROUP_SIZE];
        let rank = |card: &u8| card / 4;
        let mut pairs = 0;
        for (index, card) in cards.iter().enumerate() {
            pairs += cards[index + 1..].iter().filter(|later| rank(later) == rank(card)).count();
        }
        counts[pairs] += 1;
    }
}

fn compute_test_results(counts: &[u64]) -> Vec<Outcome> {
    let observed = HANDS_BY_PAIRS.map(|(pairs, _)| counts[pairs]);
    let expected = HANDS_BY_PAIRS.map(|(_, hands)| f64::from(hands) / 2_598_960.0);
    vec![Outcome::chi_square("pairs and triplets in five", chi_square(&observed, &expected), 5)]
}
