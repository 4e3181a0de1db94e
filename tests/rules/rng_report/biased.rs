//! Deliberately biased shuffles. Each must be rejected by the tests that are designed for its kind of bias.

use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::lab::shuffles::{Cards, cards, numbered_seed};

use super::{SHUFFLES, fair_shuffle, finding_names, run_report, unshuffled};

/// Checks that a biased shuffle fails the report, and that every test named in `by` rejects it.
fn assert_rejected(deal: impl Fn(u64) -> Cards + Sync, by: &[&str]) {
    let report = run_report(SHUFFLES, deal);
    let found = finding_names(&report);
    assert!(!report.passes(), "{by:?}");
    assert!(by.iter().all(|name| found.contains(name)), "{by:?} should be among {found:?}");
}

/// Like [`assert_rejected`], for a shuffle whose bias shows only between hands. The tests of single hands must pass.
fn assert_rejected_across_hands(deal: impl Fn(u64) -> Cards + Sync, by: &[&str]) {
    let report = run_report(SHUFFLES, deal);
    let found = finding_names(&report);
    assert!(by.iter().all(|name| found.contains(name)), "{by:?} should be among {found:?}");
    assert!(!found.contains(&"position by card") && !found.contains(&"adjacent pairs"), "{found:?}");
}

const POSITION_TEST: &str = "position by card";

/// Swaps every position with any of the 52 positions. A correct shuffle chooses only among the positions that are not
/// final yet.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn naive_swap_shuffle_is_rejected() {
    let naive = |hand| {
        let mut cards = unshuffled();
        let mut dice = Dice::new(1, hand);
        for place in 0..52 {
            cards.swap(place, usize::try_from(dice.below(52)).expect("small"));
        }
        cards
    };

    assert_rejected(naive, &[POSITION_TEST, "adjacent pairs"]);
}

/// Takes a random byte modulo the number of positions, which makes low numbers more likely than high ones.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn shuffle_with_modulo_bias_is_rejected() {
    let modulo = |hand| {
        let mut cards = unshuffled();
        let mut dice = Dice::new(2, hand);
        for place in (1..52u64).rev() {
            let other = dice.below(256) % (place + 1);
            cards.swap(usize::try_from(place).expect("small"), usize::try_from(other).expect("small"));
        }
        cards
    };

    assert_rejected(modulo, &[POSITION_TEST, "cards at position 52"]);
}

/// The shuffle is fair except for the last card, which never moves.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn shuffle_with_fixed_last_card_is_rejected() {
    let stuck = |hand| {
        let mut cards = unshuffled();
        Dice::new(3, hand).shuffle(&mut cards[..51]);
        cards
    };

    assert_rejected(stuck, &[POSITION_TEST, "cards at position 52", "first card against the same hand's last"]);
}

/// Sattolo's algorithm is Fisher-Yates with an index that is off by one, so no card ever keeps its position.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn off_by_one_fisher_yates_is_rejected() {
    let sattolo = |hand| {
        let mut cards = unshuffled();
        let mut dice = Dice::new(4, hand);
        for place in (1..52u64).rev() {
            let other = usize::try_from(dice.below(place)).expect("small");
            cards.swap(usize::try_from(place).expect("small"), other);
        }
        cards
    };

    assert_rejected(sattolo, &[POSITION_TEST]);
}

/// Uses the service's real shuffle, but the last of every thousand hands reuses the seed of the previous hand.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn seed_reuse_in_consecutive_hands_is_detected() {
    let reused = |hand| cards(&numbered_seed(5, if hand % 1000 == 999 { hand - 1 } else { hand }));
    assert_rejected_across_hands(reused, &["identical hands", "cards in the same position as before"]);
}

/// In the first case, every thousandth hand reuses a seed after 50,000 hands. In the second, all seeds repeat every
/// thousand hands.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn seed_reuse_in_distant_hands_is_detected() {
    let reused = |hand: u64| cards(&numbered_seed(6, if hand.is_multiple_of(1000) { hand % 50_000 } else { hand }));
    let reused = run_report(SHUFFLES, reused);
    assert_eq!(finding_names(&reused), ["identical hands"], "no other test can find it");
    assert!(!reused.passes());

    assert_rejected(|hand| cards(&numbered_seed(6, hand % 1000)), &[POSITION_TEST, "identical hands"]);
}

/// Moves a card away from a neighbour of the same rank.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn shuffle_that_separates_pairs_is_rejected() {
    let apart = |hand| {
        let mut cards = fair_shuffle(7, hand);
        for at in 1..51 {
            let is_same_rank = cards[at] / 4 == cards[at - 1] / 4;
            if is_same_rank {
                cards.swap(at, at + 1);
            }
        }
        cards
    };

    assert_rejected(apart, &["pairs and triplets in five", "adjacent pairs"]);
}

/// Sorts two random neighbours in each hand, so neighbours are in order a little too often.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn shuffle_that_sorts_adjacent_cards_is_rejected() {
    let ordered = |hand| {
        let mut cards = fair_shuffle(8, hand);
        let mut dice = Dice::new(9, hand);
        let at = usize::try_from(dice.below(51)).expect("small");
        cards[at..at + 2].sort_unstable();
        cards
    };

    assert_rejected(ordered, &["permutations of five", "adjacent pairs"]);
}

/// Returns the fair decks of the even-numbered and the odd-numbered hand of the pair that contains `hand`.
fn pair_of_decks(seed: u64, hand: u64) -> [Cards; 2] {
    let even = hand - hand % 2;
    [fair_shuffle(seed, even), fair_shuffle(seed, even + 1)]
}

/// Of each pair of decks, the one that sorts lower is dealt first.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn ordering_consecutive_decks_is_detected_as_bias() {
    let sorted = |hand: u64| {
        let mut two = pair_of_decks(10, hand);
        two.sort_unstable();
        two[usize::from(hand % 2 == 1)]
    };

    assert_rejected_across_hands(sorted, &["number of runs", "lengths of rising runs", "lengths of falling runs"]);
}

/// The first card is often close to the first card of the previous hand.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn serially_correlated_first_card_is_detected() {
    let lingering = |hand: u64| {
        let [even, odd] = pair_of_decks(11, hand);
        if hand.is_multiple_of(2) {
            return even;
        }

        // If the two first cards are far apart, mirror the second hand. That hand is still fair, but its first card is
        // closer.
        if even[0].abs_diff(odd[0]) > 52 / 2 { odd.map(|card| 51 - card) } else { odd }
    };

    assert_rejected(lingering, &["first card, serial correlation", "first card against the next hand's first"]);
}

/// An odd-numbered hand never begins with the last card of the previous hand.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn dependence_on_last_card_of_previous_deck_is_detected() {
    let remembering = |hand: u64| {
        let mut cards = fair_shuffle(12, hand);
        let before = fair_shuffle(12, hand.saturating_sub(1));
        if hand % 2 == 1 && cards[0] == before[51] {
            cards.swap(0, 1);
        }
        cards
    };

    assert_rejected_across_hands(remembering, &["last card against the next hand's first"]);
}

/// Every fourth hand begins with a club, and no other hand does. Clubs have the expected frequency, but the gaps
/// between them are all equal.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn evenly_spaced_clubs_fail_the_gap_test() {
    let regular = |hand: u64| {
        let mut cards = fair_shuffle(13, hand);
        let is_club = |card: u8| card.is_multiple_of(4);
        let at = cards.iter().position(|&card| is_club(card) == hand.is_multiple_of(4)).expect("there are both");
        cards.swap(0, at);
        cards
    };

    assert_rejected(regular, &["first card, gaps between clubs"]);
}

/// In the first case, the first card cycles through all 52 cards. In the second, one card never comes first, so the
/// coupon collector never completes a set.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn cyclic_first_card_fails_the_coupon_collector_test() {
    let cyclic = |hand: u64, cycle_length: u64| {
        let first = u8::try_from(hand % cycle_length).expect("small");
        let mut cards = fair_shuffle(14, hand);
        let at = cards.iter().position(|&card| card == first).expect("all are there");
        cards.swap(0, at);
        cards
    };

    assert_rejected(|hand| cyclic(hand, 52), &["first card, coupon collector"]);
    assert_rejected(|hand| cyclic(hand, 51), &["first card, coupon collector"]);
}
