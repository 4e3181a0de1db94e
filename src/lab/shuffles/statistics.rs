//! Tables of counts, the statistics that compare them with their expected values, and p-values.

use std::f64::consts::PI;

use statrs::function::gamma::checked_gamma_ur;

use crate::engine::Card;

/// The number of cells in a 52 by 52 table of counts.
pub(super) const CELLS: usize = Card::COUNT * Card::COUNT;

/// Returns the index of a cell.
pub(super) fn cell_index(row: u8, column: u8) -> usize {
    usize::from(row) * Card::COUNT + usize::from(column)
}

/// Returns the chi-square statistic of `counts` against their expected `probabilities`.
pub(super) fn chi_square(counts: &[u64], probabilities: &[f64]) -> f64 {
    let total = to_float(counts.iter().sum());
    let terms = counts.iter().zip(probabilities).map(|(&count, probability)| {
        let expected = total * probability;
        (to_float(count) - expected).powi(2) / expected
    });
    terms.sum()
}

/// Returns the chi-square statistic of `counts` against the uniform distribution.
pub(super) fn uniformity_chi_square(counts: &[u64]) -> f64 {
    chi_square(counts, &vec![1.0 / to_float(counts.len() as u64); counts.len()])
}

/// Returns the chi-square statistic for the independence of rows and columns, assuming that all cells are equally
/// likely. It has 51 times 51 degrees of freedom.
pub(super) fn independence_chi_square(table: &[u64]) -> f64 {
    let sides = to_float(Card::COUNT as u64);
    let expected = to_float(table.iter().sum()) / (sides * sides);
    let rows: Vec<f64> = table.chunks(Card::COUNT).map(|row| to_float(row.iter().sum()) / sides).collect();
    let column = |column| table.iter().skip(column).step_by(Card::COUNT).sum();
    let columns: Vec<f64> = (0..Card::COUNT).map(|index| to_float(column(index)) / sides).collect();
    let terms = table.iter().enumerate().map(|(cell, &count)| {
        (to_float(count) - rows[cell / Card::COUNT] - columns[cell % Card::COUNT] + expected).powi(2) / expected
    });
    terms.sum()
}

/// A difference of this many standard deviations practically never happens by chance.
const IMPOSSIBLE_DEVIATIONS: f64 = 12.0;

/// Returns how many sequences (gaps, runs or collections) are practically certain to end within `hands` hands. `mean`
/// and `deviation` describe the length of one sequence. Tests count only that many, because counting all of them would
/// favour short sequences: a long one may not fit at the end of a block.
pub(super) fn guaranteed_event_count(hands: usize, mean: f64, deviation: f64) -> usize {
    let slack = IMPOSSIBLE_DEVIATIONS * deviation;
    let root = ((slack * slack + 4.0 * mean * to_float(hands as u64)).sqrt() - slack) / (2.0 * mean);
    let mut count = 0;
    while to_float(count + 1) <= root * root {
        count += 1;
    }
    usize::try_from(count).unwrap_or(usize::MAX)
}

// Computes p-values. Tests compare the results with values from other software.

/// Converts a count to a float.
#[expect(clippy::cast_precision_loss, reason = "above 2^53 the loss is one part in 10^16")]
pub fn to_float(count: u64) -> f64 {
    count as f64
}

/// Returns the probability that a chi-square variable with `degrees` degrees of freedom is at least `statistic`.
pub fn chi_square_tail(statistic: f64, degrees: u32) -> f64 {
    gamma_tail(f64::from(degrees) / 2.0, statistic / 2.0)
}

/// Returns the probability that a standard normal variable is at least `deviation`.
pub fn normal_tail(deviation: f64) -> f64 {
    let tail = gamma_tail(0.5, deviation * deviation / 2.0) / 2.0;
    if deviation < 0.0 { 1.0 - tail } else { tail }
}

/// Returns the Kolmogorov-Smirnov distance between `numbers` and the uniform distribution from 0 to 1.
pub fn distance(mut numbers: Vec<f64>) -> f64 {
    numbers.sort_by(f64::total_cmp);
    let count = to_float(numbers.len() as u64);
    let differences = (0_u32..).zip(numbers).map(|(index, number)| {
        let lower = f64::from(index);
        (number - lower / count).max((lower + 1.0) / count - number)
    });
    differences.fold(0.0, f64::max)
}

/// Returns the probability that `count` independent, uniformly distributed numbers have a Kolmogorov-Smirnov distance
/// of at least `distance`. Uses Kolmogorov's distribution with Stephens' correction for small samples.
pub fn distance_tail(distance: f64, count: u64) -> f64 {
    let root = to_float(count).sqrt();
    let scaled = (root + 0.12 + 0.11 / root) * distance;
    let squared = scaled * scaled;
    if scaled < 0.1 {
        return 1.0;
    }
    // Both series compute the same function. Each converges quickly in the range where the other is slow.
    if scaled < 1.0 {
        let term = |odd: f64| (-(odd * PI).powi(2) / (8.0 * squared)).exp();
        1.0 - (2.0 * PI).sqrt() / scaled * [1.0, 3.0, 5.0, 7.0].map(term).iter().sum::<f64>()
    } else {
        let term = |(sign, number): (f64, f64)| sign * 2.0 * (-2.0 * number * number * squared).exp();
        [(1.0, 1.0), (-1.0, 2.0), (1.0, 3.0), (-1.0, 4.0)].map(term).iter().sum()
    }
}

/// Computes the regularised upper incomplete gamma function. statrs refuses the two ends of its range.
fn gamma_tail(shape: f64, from: f64) -> f64 {
    checked_gamma_ur(shape, from).unwrap_or(if from <= 0.0 { 1.0 } else { 0.0 })
}
