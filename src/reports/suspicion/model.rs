//! A logistic regression that predicts how often honest players show a signal. The odds are the product of three
//! factors: one for the situation, one for the player and one for the opponent.

use super::heads_up::{HeadsUpSpot, SITUATIONS};
use super::signal::FraudSignal;

/// The prior variance of the logarithm of a player's factor.
const PLAYER_VARIANCE: f64 = 1.0;
/// The prior variance of the logarithm of a situation's factor. It is large, so the prior assumes almost nothing.
const SITUATION_VARIANCE: f64 = 25.0;
/// The variance of an honest pair's log odds around the model's prediction. It allows for players having moods and
/// adapting to each other. Without this allowance, every pair would become suspicious after enough hands.
const PAIR_VARIANCE: f64 = 0.06;
/// The maximum total weight of a player's heads-up spots against one opponent. The cap keeps a single opponent from
/// defining what is normal for the player.
const MAX_OPPONENT_WEIGHT: f64 = 100.0;
const NEWTON_ROUNDS: usize = 5;

/// The positions of the situation, the player and the opponent in `Trial::keys` and `Model::factors`.
const SITUATION: usize = 0;
const PLAYER: usize = 1;
const OPPONENT: usize = 2;

/// One observation for the model: whether one player showed the signal in one heads-up spot.
#[derive(Clone, Copy)]
struct Trial {
    /// The situation's code, the player's number and the opponent's number. Each is an index into the corresponding
    /// list in `Model::factors`.
    keys: [u32; 3],
    hit: bool,
    weight: f64,
}

/// Returns a trial for each of a pair's heads-up spots to which `signal` applies. `side` selects the player, 0 or 1.
fn trials_for_player(signal: FraudSignal, spots: &[HeadsUpSpot], side: usize) -> impl Iterator<Item = Trial> {
    let weight = 1.0 / (1.0 + to_float(spots.len()) / MAX_OPPONENT_WEIGHT);
    spots.iter().filter_map(move |spot| {
        let keys = [spot.encode_situation(side).into(), spot.sides[side].player, spot.sides[1 - side].player];
        Some(Trial { keys, hit: signal.is_signal_present(spot, side)?, weight })
    })
}

/// The sums for one step of Newton's method on one factor.
#[derive(Clone, Copy, Default)]
struct NewtonSums {
    excess: f64,
    information: f64,
}

impl NewtonSums {
    fn add_trial(&mut self, trial: Trial, odds: f64) {
        let expected = odds_to_probability(odds);
        self.excess += trial.weight * (f64::from(trial.hit) - expected);
        self.information += trial.weight * expected * (1.0 - expected);
    }

    fn variance(self, prior: f64) -> f64 {
        1.0 / (self.information + 1.0 / prior)
    }

    /// Returns `factor` after one Newton step. The step is clamped, because a full step can overshoot.
    fn newton_step(self, factor: f64, prior: f64) -> f64 {
        factor * ((self.excess - factor.ln() / prior) * self.variance(prior)).clamp(-1.0, 1.0).exp()
    }
}

/// How often one player of a pair showed the signal, compared with the model's prediction.
pub(super) struct Comparison {
    pub hits: usize,
    pub trials: usize,
    /// The fraction of trials in which the model expects the signal.
    pub usual: f64,
    /// The probability of at least this many hits if the pair is honest, before correcting for multiple tests.
    pub chance: f64,
}

/// The model of one signal in one room.
pub(super) struct Model<'a> {
    signal: FraudSignal,
    factors: [Vec<f64>; 3],
    /// For each player, their heads-up spots grouped by opponent.
    spots: Vec<Vec<&'a [HeadsUpSpot]>>,
    /// For each player, their total number of heads-up spots.
    counts: Vec<usize>,
}

impl<'a> Model<'a> {
    /// Fits the model to the heads-up spots of all pairs.
    pub fn fit(signal: FraudSignal, pairs: &[&'a [HeadsUpSpot]], players: usize) -> Model<'a> {
        let factors = [SITUATIONS, players, players].map(|count| vec![1.0; count]);
        let mut model = Model { signal, factors, spots: vec![Vec::new(); players], counts: vec![0; players] };
        let mut trials = Vec::new();
        for &spots in pairs {
            for (side, player) in spots[0].pair().into_iter().enumerate() {
                model.spots[player as usize].push(spots);
                model.counts[player as usize] += spots.len();
                trials.extend(trials_for_player(signal, spots, side));
            }
        }

        model.init_situation_factors(&trials);
        for role in [PLAYER, OPPONENT, SITUATION].repeat(NEWTON_ROUNDS) {
            model.improve_factors(role, &trials);
        }
        model
    }

    /// Initialises each situation with its odds in the whole room, so that a factor of 1 means an average player.
    fn init_situation_factors(&mut self, trials: &[Trial]) {
        // Both counts start at 0.5, so that the odds are never zero or infinite.
        let mut misses_and_hits = [[0.5; 2]; SITUATIONS];
        for trial in trials {
            misses_and_hits[trial.keys[SITUATION] as usize][usize::from(trial.hit)] += trial.weight;
        }
        self.factors[SITUATION] = misses_and_hits.map(|[misses, hits]| hits / misses).to_vec();
    }

    /// Improves the factors of one role by one step of Newton's method, while the other two roles stay fixed.
    fn improve_factors(&mut self, role: usize, trials: &[Trial]) {
        let mut sums_per_factor = vec![NewtonSums::default(); self.factors[role].len()];
        for &trial in trials {
            sums_per_factor[trial.keys[role] as usize].add_trial(trial, self.odds(trial));
        }
        let prior_variance = if role == SITUATION { SITUATION_VARIANCE } else { PLAYER_VARIANCE };
        for (factor, sums) in self.factors[role].iter_mut().zip(sums_per_factor) {
            *factor = sums.newton_step(*factor, prior_variance);
        }
    }

    fn odds(&self, trial: Trial) -> f64 {
        self.factors.iter().zip(trial.keys).map(|(factors, key)| factors[key as usize]).product()
    }

    /// Compares how often the player on `side` showed the signal with what both players' play against others predicts.
    /// Returns `None` if the pair is clearly ordinary.
    pub fn compare_with_prediction(&self, spots: &[HeadsUpSpot], side: usize) -> Option<Comparison> {
        let pair = spots[0].pair();
        let own = || trials_for_player(self.signal, spots, side);
        let mut fit = NewtonSums::default();
        own().for_each(|trial| fit.add_trial(Trial { weight: 1.0, ..trial }, self.odds(trial)));

        // Skip clearly ordinary pairs to save time. If a pair accounts for many of a player's spots, it has biased the
        // model in its own favour. Such a pair is skipped only if it has no more hits than expected.
        let is_large = pair.iter().any(|&player| 10 * spots.len() > self.counts[player as usize]);
        if fit.excess <= if is_large { 0.0 } else { 1.0 + 2.5 * fit.information.sqrt() } {
            return None;
        }

        let (player, player_variance) = self.refit_without(pair, PLAYER, pair[side]);
        let (opponent, opponent_variance) = self.refit_without(pair, OPPONENT, pair[1 - side]);
        let odds: Vec<f64> = own().map(|trial| self.odds(trial) * player * opponent).collect();
        let hits = own().filter(|trial| trial.hit).count();
        Some(Comparison {
            hits,
            trials: odds.len(),
            usual: odds.iter().copied().map(odds_to_probability).sum::<f64>() / to_float(odds.len()),
            chance: tail_probability(hits, &odds, player_variance + opponent_variance + PAIR_VARIANCE),
        })
    }

    /// Refits a player's factor without this pair's spots. Returns the ratio of the new factor to the old one, and the
    /// variance of the new factor's logarithm.
    fn refit_without(&self, pair: [u32; 2], role: usize, player: u32) -> (f64, f64) {
        let others = self.spots[player as usize].iter().filter(|spots| spots[0].pair() != pair);
        let side = |spots: &[HeadsUpSpot]| usize::from((spots[0].sides[1].player == player) == (role == PLAYER));
        let others: Vec<Trial> = others.flat_map(|spots| trials_for_player(self.signal, spots, side(spots))).collect();
        let old = self.factors[role][player as usize];
        let mut ratio = 1.0;
        let mut fit = NewtonSums::default();
        for _ in 0..NEWTON_ROUNDS {
            fit = NewtonSums::default();
            for &trial in &others {
                fit.add_trial(trial, self.odds(trial) * ratio);
            }
            ratio = fit.newton_step(old * ratio, PLAYER_VARIANCE) / old;
        }
        (ratio, fit.variance(PLAYER_VARIANCE))
    }
}

#[expect(clippy::cast_precision_loss, reason = "counts of hands and pairs are far below 2^52")]
pub(super) fn to_float(count: usize) -> f64 {
    count as f64
}

fn odds_to_probability(odds: f64) -> f64 {
    odds / (1.0 + odds)
}

/// Returns the probability of at least `hits` successes in a series of trials, where `odds` holds the estimated odds of
/// each trial. The logarithms of all these odds are assumed to be off by the same error, which is normally distributed
/// with the given `variance`.
fn tail_probability(hits: usize, odds: &[f64], variance: f64) -> f64 {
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
