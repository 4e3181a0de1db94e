//! Computes p-values. The functions are implemented here instead of in a dependency, so that all code that judges the
//! shuffle can be read in one place. Unit tests compare their results with values from other software.

use std::f64::consts::PI;

/// The maximum number of terms in a series. The series converge much sooner for every statistic in a report.
const MAX_TERMS: u32 = 100_000;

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

/// Computes the regularised upper incomplete gamma function, with a series for low values and a continued fraction for
/// high values.
fn gamma_tail(shape: f64, from: f64) -> f64 {
    if from <= 0.0 {
        return 1.0;
    }
    let scale = (shape * from.ln() - from - ln_gamma(shape)).exp();
    if from < shape + 1.0 {
        1.0 - scale * lower_gamma_series(shape, from)
    } else {
        scale * upper_continued_fraction(shape, from)
    }
}

fn lower_gamma_series(shape: f64, to: f64) -> f64 {
    let mut term = 1.0 / shape;
    let mut sum = term;
    for number in 1..MAX_TERMS {
        term *= to / (shape + f64::from(number));
        sum += term;
        if term < sum * f64::EPSILON {
            break;
        }
    }
    sum
}

/// Evaluates the continued fraction by Lentz's method. The variables `c` and `d` have their conventional names from
/// that method.
fn upper_continued_fraction(shape: f64, from: f64) -> f64 {
    let mut denominator = from + 1.0 - shape;
    let mut c = f64::MAX;
    let mut d = 1.0 / denominator;
    let mut value = d;

    for number in 1..MAX_TERMS {
        let numerator = -f64::from(number) * (f64::from(number) - shape);
        denominator += 2.0;
        d = 1.0 / (numerator * d + denominator);
        c = denominator + numerator / c;
        let factor = d * c;
        value *= factor;
        if (factor - 1.0).abs() < 2.0 * f64::EPSILON {
            break;
        }
    }
    value
}

/// Computes the logarithm of the gamma function for a positive number. Uses Stirling's series after shifting the
/// argument to at least 15, where the series is accurate enough.
fn ln_gamma(number: f64) -> f64 {
    let mut high = number;
    let mut product = 1.0;
    while high < 15.0 {
        product *= high;
        high += 1.0;
    }
    let square = 1.0 / (high * high);
    let series = square.mul_add(-1.0 / 1188.0, 1.0 / 1680.0);
    let series = 1.0 / 12.0 - square * (1.0 / 360.0 - square * (1.0 / 1260.0 - square * series));
    (high - 0.5) * high.ln() - high + (2.0 * PI).ln() / 2.0 + series / high - product.ln()
}
