//! What a family of statistical tests provides, and the type of its results.

use super::statistics::{chi_square_tail, normal_tail};
use crate::engine::Card;

/// The shuffled deck of one hand, as card indexes from the top down.
pub type Cards = [u8; Card::COUNT];

/// A group of tests that share the same counts. The counts are summed over all blocks of hands.
pub(super) struct TestFamily {
    /// The number of counters that the family needs.
    pub cells: usize,
    /// Adds a block of consecutive hands to the counts.
    pub count: fn(&mut [u64], &[Cards]),
    /// Computes the results from the counts.
    pub outcomes: fn(&[u64]) -> Vec<Outcome>,
}

/// The distribution of a statistic if the shuffle is fair.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NullDistribution {
    /// Chi-square with this many degrees of freedom.
    ChiSquare(u32),
    /// The standard normal distribution.
    Normal,
    /// The statistic is 0, except with negligible probability.
    Never,
}

/// The result of one statistical test: its statistic and its p-value.
#[derive(Clone, PartialEq, Debug)]
pub struct Outcome {
    /// The name of the test.
    pub name: String,
    /// The value of the test statistic.
    pub statistic: f64,
    /// The distribution of the statistic.
    pub law: NullDistribution,
    /// The probability that the statistic of a fair shuffle is at least this high.
    pub p: f64,
}

impl Outcome {
    pub(super) fn chi_square(name: &str, statistic: f64, degrees: u32) -> Outcome {
        let p = chi_square_tail(statistic, degrees);
        Outcome { name: name.to_owned(), statistic, law: NullDistribution::ChiSquare(degrees), p }
    }

    pub(super) fn normal(name: &str, statistic: f64) -> Outcome {
        Outcome { name: name.to_owned(), statistic, law: NullDistribution::Normal, p: normal_tail(statistic) }
    }

    /// Creates the result for a count that should be 0. `probability` is the chance of a non-zero count in a fair
    /// shuffle.
    pub(super) fn expected_zero(name: &str, statistic: f64, probability: f64) -> Outcome {
        let p = if statistic > 0.0 { probability } else { 1.0 };
        Outcome { name: name.to_owned(), statistic, law: NullDistribution::Never, p }
    }

    /// Returns the two-sided p-value. Both tails matter, because a fit that is too good also indicates a lack of
    /// randomness.
    pub fn two_sided_p(&self) -> f64 {
        match self.law {
            NullDistribution::ChiSquare(_) | NullDistribution::Normal => 2.0 * self.p.min(1.0 - self.p),
            NullDistribution::Never => self.p,
        }
    }
}
