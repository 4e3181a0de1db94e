//! Computes p-values. Tests compare the results with values from other software.

use std::f64::consts::PI;

use statrs::function::gamma::checked_gamma_ur;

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
