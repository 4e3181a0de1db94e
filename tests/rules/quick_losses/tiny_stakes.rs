//! Checks that play at tiny stakes changes neither the verdict on a large loss nor any of its figures.

use chacha20::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::Step::{self, Add, Leave, Lose, Sit, Stakes, Table};
use super::find_losses_numbered;

/// The lowest small bet in high-stakes play. A loss flagged at these stakes is larger than any loss at tiny stakes.
const HIGH_STAKES: i64 = 2000;

fn pick<T: Copy>(values: &[T], random: &mut ChaCha8Rng) -> T {
    *values.choose(random).expect("a value")
}

/// Generates a session at table 0 that is close to the rule's thresholds. Each item is a small bet and a step.
fn high_stakes_session(random: &mut ChaCha8Rng) -> Vec<(i64, Step)> {
    let stakes = pick(&[[HIGH_STAKES; 2], [HIGH_STAKES, 2 * HIGH_STAKES], [HIGH_STAKES, 10 * HIGH_STAKES]], random);
    let mut steps = vec![(HIGH_STAKES, Sit(HIGH_STAKES * random.random_range(100..250)))];

    for _ in 0..random.random_range(15..45) {
        let small_bet = pick(&stakes, random);
        let to = pick(&["b", "b", "b", "b", "c", "d", "e"], random);
        let step = match random.random_range(0..30) {
            0 => Sit(100 * HIGH_STAKES),
            1 => Add(20 * HIGH_STAKES),
            2 => Lose(45, 0, to),
            _ => Lose(1, small_bet * random.random_range(-2..10), to),
        };
        steps.push((small_bet, step));
    }
    steps
}

/// Generates wins or losses at tiny stakes, either at the same table or at another table with any buy-in.
fn tiny_stakes_steps(random: &mut ChaCha8Rng) -> [Step; 4] {
    let table = random.random_range(0..3);
    let small_bet = pick(&[2, 20, HIGH_STAKES / 10 - 1], random);
    let hands = pick(&[0, 1, 3, 20, 150], random);
    let to = pick(&["b", "stranger"], random);
    let play = Lose(hands, small_bet * random.random_range(-5..=5), to);
    let chips = pick(&[50, 5_000_000], random);
    let first = if table == 0 { play } else { pick(&[Sit(chips), Sit(chips), Add(chips), Leave(chips)], random) };
    [Table(table), Stakes(small_bet), first, play]
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn tiny_stakes_do_not_hide_a_large_loss() {
    let mut listed = 0;
    for seed in 0..300 {
        // Build the same session twice: alone, and mixed with play at tiny stakes. A step has the same number in both.
        let random = &mut ChaCha8Rng::seed_from_u64(seed);
        let mut alone = Vec::new();
        let mut mixed = Vec::new();
        for (number, (small_bet, step)) in (1..).zip(high_stakes_session(random)) {
            while random.random_bool(0.25) {
                mixed.extend(tiny_stakes_steps(random).map(|tiny| (number - 1, tiny)));
            }
            let steps = [Table(0), Stakes(small_bet), step].map(|large| (number, large));
            alone.extend(steps);
            mixed.extend(steps);
        }
        mixed.extend(tiny_stakes_steps(random).map(|tiny| (u8::MAX, tiny)));

        let (expected, mut found) = (find_losses_numbered(alone), find_losses_numbered(mixed));
        listed += expected.len();

        if expected.is_empty() {
            // The play at tiny stakes may be flagged on its own, so ignore losses below the rule's 50 high bets.
            found.retain(|found| found.loss.chips >= i128::from(50 * HIGH_STAKES));
        }
        assert_eq!(found, expected, "seed {seed}");
    }

    assert!((75..225).contains(&listed), "both verdicts must be common, but {listed} of 300 were listed");
}

#[test]
fn each_opponents_share_of_a_loss_is_measured_in_chips() {
    let dump = [Sit(200_000), Stakes(2000), Lose(20, 10_000, "partner")];

    // Ann also loses 50 hands to a stranger. At stakes a thousand times lower, they do not count. At stakes ten times
    // lower, they add 50,000 chips to the loss, which leaves the partner a share of 80%.
    for (small_bet, loss_per_hand, chips, share) in [(2, 22, 200_000, 1.0), (200, 1000, 250_000, 0.8)] {
        let other = [Table(1), Sit(50 * loss_per_hand), Stakes(small_bet), Lose(50, loss_per_hand, "stranger")];
        let found = super::find_losses(&[&dump[..], &other].concat()).remove(0);

        assert_eq!((found.receivers, found.loss.chips), (vec!["partner".to_owned()], chips));
        assert!((found.loss.share - share).abs() < 1e-9, "{}", found.loss.share);
    }
}
