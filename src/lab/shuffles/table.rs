//! Tables of 52 by 52 counts, and statistics that compare counts with their expected values.

use super::chance::to_float;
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
