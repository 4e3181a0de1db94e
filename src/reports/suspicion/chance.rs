//! Computes how likely a number of successes is, when the success rate is only an estimate.

#[expect(clippy::cast_precision_loss, reason = "counts of hands and pairs are far below 2^52")]
pub(super) fn to_float(count: usize) -> f64 {
    count as f64
}

pub(super) fn odds_to_probability(odds: f64) -> f64 {
    odds / (1.0 + odds)
}

/// Returns the probability of at least `hits` successes in a series of trials, where `odds` holds the estimated odds of
/// each trial. The logarithms of all these odds are assumed to be off by the same error, which is normally distributed
/// with the given `variance`.
pub(super) fn tail_probability(hits: usize, odds: &[f64], variance: f64) -> f64 {
    const STEP: f64 = 0.2;
    let weighted_tail = |deviations: f64| {
        let factor = (deviations * variance.sqrt()).exp();
        // Use the mean probability for all trials. The number of successes then varies more than with unequal
        // probabilities, so this approximation makes players look less suspicious.
        let mean = odds.iter().map(|odds| odds_to_probability(odds * factor)).sum::<f64>() / to_float(odds.len());
        binomial_tail(hits, odds.len(), mean) * (-deviations * deviations / 2.0).exp()
    };
    (-25..=75).map(|step| weighted_tail(f64::from(step) * STEP)).sum::<f64>() * STEP / std::f64::consts::TAU.sqrt()
}

fn binomial_tail(hits: usize, trials: usize, chance: f64) -> f64 {
    let chance = chance.clamp(1e-12, 1.0 - 1e-12);
    // Compute the terms as logarithms, because the first ones can underflow a float.
    let mut term = to_float(trials) * chance.ln();
    let mut sum = 0.0;
    for count in (hits..=trials).rev() {
        sum += term.exp();
        term += (to_float(count) / to_float(trials - count + 1) * (1.0 - chance) / chance).ln();
    }
    sum
}

#[cfg(test)]
mod tests {
    use super::tail_probability;

    #[test]
    fn tail_probability_matches_known_values() {
        for (hits, trials, odds, variance, expected) in [
            (0, 5, 1.0, 1.0, 1.0),
            // Without variance, the distribution is binomial: 45 + 10 + 1 of 1024 outcomes, and then 0.1 to the 20th.
            (8, 10, 1.0, 0.0, 56.0 / 1024.0),
            (20, 20, 1.0 / 9.0, 0.0, 1e-20),
            // By symmetry, a majority of hits at even odds has probability 1/2.
            (2501, 5001, 1.0, 0.5, 0.5),
            // For a rare event, the probability is the odds times the mean of the lognormal distribution.
            (1, 1, 1e-8, 2.0, 1e-8 * std::f64::consts::E),
        ] {
            let chance = tail_probability(hits, &vec![odds; trials], variance);
            assert!((chance / expected - 1.0).abs() < 1e-4, "{hits} of {trials}: {chance}");
        }
    }
}
