//! Checks each statistic in two ways: against values derived from formulas for known orders, and against its expected
//! distribution over many fair shuffles.

use razz_dealer::internal::lab::shuffles::{Cards, NullDistribution, Report};

use super::{fair_shuffle, run_report, statistic, unshuffled};

fn assert_close(found: f64, expected: f64) {
    assert!((found - expected).abs() <= 1e-9 * expected.abs().max(1.0), "{found} should be {expected}");
}

/// Returns the sorted deck rotated by one more card for each hand, so that in 52 hands every card is at every position
/// once.
fn rotated_deck(hand: u64) -> Cards {
    let mut cards = unshuffled();
    cards.rotate_left(usize::try_from(hand % 52).expect("small"));
    cards
}

#[test]
fn statistics_of_rotated_decks_match_formulas() {
    const HANDS: u32 = 52 * 1000;
    let report = run_report(u64::from(HANDS), rotated_deck);
    let hands = f64::from(HANDS);

    // The counts are perfectly even. That is too unlikely to be chance, so it is also a finding.
    assert_close(statistic(&report, "position by card"), 0.0);
    assert!(report.findings().any(|finding| finding.name == "position by card" && finding.p >= 1.0));

    // Each card is followed by the same card in every hand. So 52 pairs have all the counts, in one order only, and
    // 1274 pairs have none.
    let even = hands / 51.0;
    let all = (hands / 2.0 - even).powi(2) + (hands / 2.0).powi(2) * 50.0 / 52.0;
    let none = even.powi(2);
    assert_close(statistic(&report, "adjacent pairs"), 2.0 * (52.0 * all + 1274.0 * none) / even);

    // No card is at the same position in two consecutive hands. In fair decks, k cards are, with probability 1/(e k!).
    let expected = [1.0, 1.0, 2.0, 6.0, 24.0, 120.0].map(|factorial| (-1.0f64).exp() / factorial * (hands - 1.0));
    let rest = hands - 1.0 - expected.iter().sum::<f64>();
    let square = (hands - 1.0 - expected[0]).powi(2) / expected[0] + expected[1..].iter().sum::<f64>() + rest;
    assert_close(statistic(&report, "cards in the same position as before"), square);

    // Every hand after the first 52 repeats an earlier one.
    assert_close(statistic(&report, "identical hands"), hands - 52.0);

    // The first card rises for 52 hands, falls once, and rises again. So each fall changes the direction twice.
    let turns = 2.0 * (hands / 52.0 - 1.0);
    // For n random values, the number of turns has the mean 2(n - 2)/3 and the variance (16n - 29)/90.
    let deviation = ((16.0 * hands - 29.0) / 90.0).sqrt();
    assert_close(statistic(&report, "number of runs"), (turns - 2.0 * (hands - 2.0) / 3.0) / deviation);

    // Five adjacent cards are in ascending order, unless they wrap from the king of spades to the ace of clubs. In that
    // case they fall once, after 1, 2, 3 or 4 cards. A deck has 10 groups, and 115 of the 120 orders never occur.
    let fives = hands * 10.0;
    let wrapped = hands * 10.0 / 52.0;
    let even = fives / 120.0;
    let square = (fives - 4.0 * wrapped - even).powi(2) + 4.0 * (wrapped - even).powi(2) + 115.0 * even.powi(2);
    assert_close(statistic(&report, "permutations of five"), square / even);
}

/// The first card cycles through the deck. The pairs of consecutive first cards and their products are therefore known,
/// and the statistics can be computed directly.
#[test]
fn first_card_statistics_of_rotated_decks_match_formulas() {
    const PAIRS: u32 = 52 * 1000;
    let report = run_report(u64::from(PAIRS) + 1, rotated_deck);
    let pairs = f64::from(PAIRS);

    // The cards 0 to 51 have a mean of 25.5, and the cycle repeats 1000 times.
    let from_middle = |card: u32| f64::from(card % 52) - 25.5;
    let products: f64 = (0..52).map(|card| from_middle(card) * from_middle(card + 1)).sum();
    let variance: f64 = (0..52).map(|card| from_middle(card).powi(2)).sum::<f64>() / 52.0;
    assert_close(statistic(&report, "first card, serial correlation"), products * 1000.0 / variance / pairs.sqrt());

    // Each card is followed by one card 1000 times, and by the other 51 never.
    let fair_count = pairs / (52.0 * 52.0);
    let chi_square = 52.0 * ((1000.0 - fair_count).powi(2) + 51.0 * fair_count.powi(2)) / fair_count;
    assert_close(statistic(&report, "first card against the next hand's first"), chi_square);
    // The last card precedes the first card in the cycle, so the next hand begins two cards after the last card.
    assert_close(statistic(&report, "last card against the next hand's first"), chi_square);
}

/// Over many small reports on fair shuffles, each statistic must have the mean and the variance of its distribution.
/// Unlike a single run, this detects wrong degrees of freedom, and counts that are wrongly assumed to be independent.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn statistics_have_expected_mean_and_variance() {
    const REPORTS: u32 = 100;
    let reports: Vec<_> =
        (0..REPORTS).map(|seed| run_report(20_000, |hand| fair_shuffle(u64::from(seed), hand))).collect();
    let times = f64::from(REPORTS);

    for at in 0..reports[0].outcomes.len() {
        let outcome = &reports[0].outcomes[at];
        let (mean, variance) = match outcome.law {
            NullDistribution::ChiSquare(degrees) => (f64::from(degrees), 2.0 * f64::from(degrees)),
            NullDistribution::Normal => (0.0, 1.0),
            NullDistribution::Never => (0.0, 0.0),
        };

        let found: Vec<f64> = reports.iter().map(|report| report.outcomes[at].statistic).collect();
        let off = found.iter().sum::<f64>() / times - mean;
        let spread = found.iter().map(|value| (value - mean).powi(2)).sum::<f64>() / times;

        // The tolerances leave room for chance: 4.5 standard errors for the mean, and about a factor of 2 for variance.
        assert!(off.abs() <= 4.5 * (variance / times).sqrt(), "{}: the mean is {off} away from {mean}", outcome.name);
        let within = variance * 0.5..=variance * 1.9;
        assert!(within.contains(&spread), "{}: the variance is {spread}, expected {variance}", outcome.name);
    }

    assert!(reports.iter().all(Report::passes));
}
