//! Checks the engine's evaluation of low hands (R28, R33) against a simple oracle that sorts and compares lists.

use std::collections::BTreeMap;

use razz_dealer::internal::engine::{Card, CardSet, Low, LowClass, low_in_words};
use razz_dealer::internal::lab::players::Dice;

/// A hand's value according to the oracle. The smaller value is the better hand.
///
/// The first list holds the number of cards of each rank, largest first, so it sorts as R28 requires: from
/// `[1, 1, 1, 1, 1]` for an unpaired hand to `[4, 1]` for quads. The second list holds the ranks in comparison order,
/// with the ace as 1.
pub type OracleValue = (Vec<u8>, Vec<u8>);

/// Returns the value of a hand of at most five cards.
pub fn oracle_value(cards: &[Card]) -> OracleValue {
    let mut ranks: Vec<u8> = cards.iter().map(|card| card.rank().index() + 1).collect();
    ranks.sort_unstable();
    let mut groups: Vec<(u8, u8)> = ranks
        .chunk_by(|a, b| a == b)
        .map(|group| (u8::try_from(group.len()).expect("at most five"), group[0]))
        .collect();
    groups.sort_unstable_by(|a, b| b.cmp(a));
    groups.into_iter().unzip()
}

/// Returns the best value of any five of `cards`, or the value of all of them if there are fewer than five.
pub fn best_value(cards: &[Card]) -> OracleValue {
    if cards.len() <= 5 {
        return oracle_value(cards);
    }
    let without = |left_out: usize| {
        let rest: Vec<Card> = (0..cards.len()).filter(|&index| index != left_out).map(|index| cards[index]).collect();
        best_value(&rest)
    };
    (0..cards.len()).map(without).min().expect("some card can be left out")
}

/// A faster `best_value` for exactly seven cards, which one test calls a million times. It tries the 21 five-card
/// subsets in one pass.
fn best_of_seven(cards: [Card; 7]) -> OracleValue {
    let pairs = (0..7).flat_map(|first| (first + 1..7).map(move |second| (first, second)));
    let fives = pairs.map(|(first, second)| {
        let mut five = [cards[0]; 5];
        let kept = (0..7).filter(|&index| index != first && index != second);
        five.iter_mut().zip(kept).for_each(|(slot, index)| *slot = cards[index]);
        packed_value(five)
    });
    let best = fives.min().expect("21 of them");

    let digit = |place: u32| u8::try_from(best >> (4 * place) & 15).expect("four bits");
    let digits = |from: u32| (from..from + 5).rev().map(digit).filter(|&digit| digit > 0).collect();
    (digits(5), digits(0))
}

/// Packs the [`oracle_value`] of five cards into one number: five hexadecimal digits for the first list, then five for
/// the second.
fn packed_value(five: [Card; 5]) -> u64 {
    let mut ranks = five.map(|card| card.rank().index() + 1);
    ranks.sort_unstable_by(|a, b| b.cmp(a));

    let mut groups = [(0u8, 0u8); 5];
    let mut count = 0;
    for rank in ranks {
        if count > 0 && groups[count - 1].1 == rank {
            groups[count - 1].0 += 1;
        } else {
            groups[count] = (1, rank);
            count += 1;
        }
    }
    groups.sort_unstable_by(|a, b| b.cmp(a));

    let digits = |of: fn((u8, u8)) -> u8| groups.iter().fold(0u64, |number, &group| number << 4 | u64::from(of(group)));
    digits(|group| group.0) << 20 | digits(|group| group.1)
}

const fn class_of(repeats: &[u8]) -> LowClass {
    match repeats {
        [4, ..] => LowClass::Quads,
        [3, 2] => LowClass::FullHouse,
        [3, ..] => LowClass::Trips,
        [2, 2, ..] => LowClass::TwoPair,
        [2, ..] => LowClass::OnePair,
        _ => LowClass::Unpaired,
    }
}

/// Asserts that the engine's class and ranks match the oracle's.
fn assert_matches_oracle(low: Low, oracle: &OracleValue, cards: &[Card]) {
    assert_eq!(low.class(), class_of(&oracle.0), "class of {cards:?}");
    let ranks: Vec<u8> = low.ranks().map(|rank| rank.index() + 1).collect();
    assert_eq!(ranks, oracle.1, "ranks of {cards:?}");
}

fn card_set(cards: &[Card]) -> CardSet {
    cards.iter().copied().collect()
}

/// Calls `each` with every set of `size` cards out of the 52.
fn for_each_combination(size: usize, each: &mut impl FnMut(&[Card])) {
    fn extend_combination(
        from: usize,
        size: usize,
        all: &[Card],
        held: &mut Vec<Card>,
        each: &mut impl FnMut(&[Card]),
    ) {
        if held.len() == size {
            return each(held);
        }
        for index in from..all.len() {
            held.push(all[index]);
            extend_combination(index + 1, size, all, held, each);
            held.pop();
        }
    }

    let all: Vec<Card> = Card::all().collect();
    extend_combination(0, size, &all, &mut Vec::new(), each);
}

/// Checks that the engine and the oracle agree on the value and the ordering of every set of `size` cards.
fn assert_all_combinations_match_oracle(size: usize, sets: usize, different_values: usize) {
    let mut seen: BTreeMap<Low, OracleValue> = BTreeMap::new();
    let mut ranks = BTreeMap::new();
    let mut count = 0;

    for_each_combination(size, &mut |cards| {
        count += 1;
        let low = Low::of(card_set(cards));
        let oracle = oracle_value(cards);
        let first = seen.entry(low).or_insert_with(|| {
            assert_matches_oracle(low, &oracle, cards);
            ranks.insert(low, Low::rank_of(card_set(cards)));
            oracle.clone()
        });
        assert_eq!(*first, oracle, "{cards:?}");
    });

    assert_eq!(count, sets);
    assert_eq!(seen.len(), different_values);
    assert!(ranks.into_values().zip(1..).all(|(rank, place)| rank == (size == 5).then_some(place)));

    // The two orderings agree if the oracle's values ascend when sorted by the engine's values.
    let keys: Vec<&OracleValue> = seen.values().collect();
    for neighbours in keys.windows(2) {
        assert!(neighbours[0] < neighbours[1], "{neighbours:?}");
    }
}

/// Covers all C(52,5) five-card hands.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn r28_all_five_card_hands_match_oracle() {
    // Distinct values: C(13,5) unpaired, 13 * C(12,3) pairs, C(13,2) * 11 two pair, 13 * C(12,2) trips, 13 * 12 full
    // houses and 13 * 12 quads.
    assert_all_combinations_match_oracle(5, 2_598_960, 1287 + 2860 + 858 + 858 + 156 + 156);
}

#[test]
fn r25_all_board_values_match_oracle() {
    // There are C(52, n) boards of n cards. The sums count the distinct values of each class that n cards can form:
    // unpaired, one pair, two pair, trips and quads.
    assert_all_combinations_match_oracle(1, 52, 13);
    assert_all_combinations_match_oracle(2, 1326, 78 + 13);
    assert_all_combinations_match_oracle(3, 22_100, 286 + 156 + 13);
    assert_all_combinations_match_oracle(4, 270_725, 715 + 13 * 66 + 78 + 156 + 13);
}

#[test]
fn r28_random_seven_card_hands_use_best_five_cards() {
    let mut dice = Dice::new(28, 7);
    let mut cards: Vec<Card> = Card::all().collect();
    let mut before: Option<(Low, OracleValue)> = None;

    for _ in 0..support::sample::size("RAZZ_LOW_HANDS", 10_000, 300_000) {
        let seven = draw_cards::<7>(&mut dice, &mut cards);
        let low = Low::of(card_set(&seven));
        let oracle = best_of_seven(seven);

        assert_matches_oracle(low, &oracle, &seven);
        if let Some((previous_low, previous_oracle)) = before {
            assert_eq!(low.cmp(&previous_low), oracle.cmp(&previous_oracle), "{seven:?} against the hand before");
        }
        before = Some((low, oracle));
    }
}

/// Also checks the fast `best_of_seven` against the simple `best_value`. Most decks here have only a few ranks, because
/// hands with many pairs are rare in a full deck.
#[test]
fn r28_heavily_paired_hands_use_best_five_cards() {
    let mut dice = Dice::new(28, 6);
    for round in 0..support::sample::size("RAZZ_PAIRED_HANDS", 3_000, 60_000u32) {
        // The deck has 2 to 13 ranks.
        let ranks = 2 + round % 12;
        let mut cards: Vec<Card> = Card::all().filter(|card| u32::from(card.rank().index()) < ranks).collect();
        let seven = draw_cards::<7>(&mut dice, &mut cards);

        assert_eq!(best_value(&seven), best_of_seven(seven), "{seven:?}");
        for cards in [&seven[..], &seven[..6]] {
            assert_matches_oracle(Low::of(card_set(cards)), &best_value(cards), cards);
        }
    }
}

/// Draws `N` random cards with a partial Fisher-Yates shuffle.
fn draw_cards<const N: usize>(dice: &mut Dice, cards: &mut [Card]) -> [Card; N] {
    for place in 0..N {
        let left = cards.len() - place;
        let other = place + usize::try_from(dice.below(left as u64)).expect("below 52");
        cards.swap(place, other);
    }
    std::array::from_fn(|place| cards[place])
}

fn parse_low(cards: &str) -> Low {
    Low::of(cards.split(' ').map(|card| card.parse::<Card>().expect("a card")).collect())
}

#[test]
fn r28_example_hands_rank_in_expected_order() {
    let worst_to_best = [
        "3c 3d 3h 5s 5c",
        "Kc Kd 4h 3s 2c",
        "2c 2d 7h 6s 5c",
        "Ac Ad Th 9s 8c",
        "Kc Qd Jh Ts 9c",
        "Kc Qd Jh Ts 7c",
        "9c 8d 7h 6s 5c",
        "9c 7d 6h 5s 3c",
        "9c 7d 6h 5s Ac",
        "6c 5d 4h 3s 2c",
        "6c 4d 3h 2s Ac",
        "5c 4d 3h 2s Ac",
    ];

    for pair in worst_to_best.windows(2) {
        assert!(parse_low(pair[1]) < parse_low(pair[0]), "{} beats {}", pair[1], pair[0]);
    }

    // Straights and flushes are ignored.
    assert_eq!(parse_low("5c 4c 3c 2c Ac"), parse_low("5c 4d 3h 2s Ac"));
}

#[test]
fn r33_each_hand_class_has_expected_description() {
    let words = [
        ("9c 7d 6h 5s Ac", "9-7-6-5-A (nine-seven low)"),
        ("5c 4d 3h 2s Ac", "5-4-3-2-A (five-four low)"),
        ("Kc Qd Jh Ts 9c", "K-Q-J-T-9 (king-queen low)"),
        ("Kc Kd 9c 7d 6h 5s Ac", "9-7-6-5-A (nine-seven low)"),
        ("Ac Ad Th 9s 8c", "pair of aces, ten-nine-eight"),
        ("6c 6d Kh 3s 2c", "pair of sixes, king-three-two"),
        ("9c 9d 4h 4s Kc", "two pair, nines and fours, king"),
        ("6c 6d 6h Qs 2c", "three sixes, queen-two"),
        ("3c 3d 3h 5s 5c", "full house, threes over fives"),
        ("7c 7d 7h 7s Ac", "four sevens, ace"),
        // Boards of fewer than five cards.
        ("8c", "8"),
        ("8c 3d Ac", "8-3-A"),
        ("8c 8d", "pair of eights"),
        ("8c 8d 3c 3d", "two pair, eights and threes"),
        ("8c 8d 8h Kc", "three eights, king"),
    ];

    for (cards, expected) in words {
        assert_eq!(low_in_words(parse_low(cards)), expected, "{cards}");
    }
}
