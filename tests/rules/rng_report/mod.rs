//! Checks that the service's shuffle passes every test of `rng-report`, and that deliberately biased shuffles fail
//! (promise 4).

mod biased;
mod command;
mod cut;
mod distributions;
mod picture;
mod statistics;

use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::lab::shuffles::{
    Cards, KOLMOGOROV_SMIRNOV_LIMIT, LIMIT, Report, cards, examine, numbered_seed,
};
use razz_dealer::internal::world::{NoEntropy, World};

/// The sample size for these tests, which is smaller than in a normal run.
const SHUFFLES: u64 = 200_000;

/// The number of statistical tests in a report.
const TESTS: u8 = 67;

/// Runs the statistical tests on a shuffle that never returns an error.
fn run_report(shuffles: u64, deal: impl Fn(u64) -> Cards + Sync) -> Report {
    let Ok(report) = examine(shuffles, |hand| Ok::<_, !>(deal(hand)), |_| ());
    report
}

/// Returns all cards, ordered by index.
fn unshuffled() -> Cards {
    std::array::from_fn(|index| u8::try_from(index).expect("52 cards"))
}

/// A fair shuffle that shares no code with the service's shuffle, and is faster.
fn fair_shuffle(seed: u64, hand: u64) -> Cards {
    let mut cards = unshuffled();
    Dice::new(seed, hand).shuffle(&mut cards);
    cards
}

fn statistic(report: &Report, name: &str) -> f64 {
    let found = report.outcomes.iter().find(|outcome| outcome.name == name);
    found.unwrap_or_else(|| panic!("no test is named {name}")).statistic
}

fn finding_names(report: &Report) -> Vec<&str> {
    report.findings().map(|finding| finding.name.as_str()).collect()
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn real_shuffle_passes_all_statistical_tests() {
    let report = run_report(SHUFFLES, |hand| cards(&numbered_seed(1, hand)));

    assert!(report.passes(), "{:?}: {:?}", finding_names(&report), report.kolmogorov_smirnov);
    assert_eq!(report.outcomes.len(), usize::from(TESTS));
    // The count of identical hands is left out, because its p-value is not uniformly distributed.
    assert_eq!(report.kolmogorov_smirnov.count, u64::from(TESTS - 1));
    assert!(report.positions.chunks(52).all(|cards| cards.iter().sum::<u64>() == SHUFFLES), "each hand is counted");
}

/// The number of hands is not a multiple of the block size. No hand may be skipped or counted twice, regardless of how
/// the work is split across cores.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn report_shuffles_each_hand_exactly_once() {
    const HANDS: u64 = 150_001;
    let calls = std::sync::Mutex::new(vec![0u8; usize::try_from(HANDS).expect("small")]);
    let counted = std::sync::atomic::AtomicU64::new(0);
    let deal = |hand: u64| {
        calls.lock().expect("whole")[usize::try_from(hand).expect("small")] += 1;
        Ok::<_, !>(unshuffled())
    };

    let Ok(_) = examine(HANDS, deal, |hands| {
        counted.fetch_add(hands, std::sync::atomic::Ordering::Relaxed);
    });

    assert!(calls.into_inner().expect("whole").iter().all(|&times| times == 1));
    assert_eq!(counted.into_inner(), HANDS);
}

#[test]
fn report_fails_without_entropy() {
    let world = World::without_entropy();
    let deal = |hand| world.random::<32>().map(|_| fair_shuffle(1, hand));

    let why: NoEntropy = examine(SHUFFLES, deal, |_| ()).expect_err("it fails");
    assert_eq!(why, world.random::<1>().expect_err("it fails"));
}

/// Tries values just inside and just outside both limits. A p-value fails if it is too close to 0 or to 1.
#[test]
#[ignore = "needs an optimised build: tests/run"]
fn rng_report_fails_if_a_p_value_is_too_close_to_0_or_1() {
    let report = run_report(100_000, |hand| fair_shuffle(2, hand));
    let verdict_with = |p: f64, evenness: f64| {
        let mut changed = report.clone();
        changed.outcomes[5].p = p;
        changed.kolmogorov_smirnov.p = evenness;
        (finding_names(&changed).len(), changed.passes())
    };
    // The limit is shared among all tests, and between the two tails of each.
    let rare = LIMIT / f64::from(TESTS) / 2.0;

    // Each case has one test's p-value and that of Kolmogorov-Smirnov, then the number of findings and the verdict.
    for (p, evenness, expected) in [
        (0.5, 0.5, (0, true)),
        (rare * 1.01, 0.5, (0, true)),
        (rare * 0.99, 0.5, (1, false)),
        (1.0 - rare * 1.01, 0.5, (0, true)),
        (1.0 - rare * 0.99, 0.5, (1, false)),
        (0.5, KOLMOGOROV_SMIRNOV_LIMIT * 1.01, (0, true)),
        (0.5, KOLMOGOROV_SMIRNOV_LIMIT * 0.99, (0, false)),
    ] {
        assert_eq!(verdict_with(p, evenness), expected, "{p:e} {evenness:e}");
    }
}
