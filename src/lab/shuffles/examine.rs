//! Shuffles many decks on all cores, and runs the statistical tests on them.

use std::num::NonZero;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

use super::family::{Cards, TestFamily};
use super::report::Report;
use super::{coupons, gaps, neighbours, permutations, poker, positions, repeats, runs, serial};

/// All test families. The heat map shows the counts of the first one.
const FAMILIES: [TestFamily; 9] = [
    positions::FAMILY,
    neighbours::FAMILY,
    serial::FAMILY,
    repeats::FAMILY,
    runs::FAMILY,
    gaps::FAMILY,
    permutations::FAMILY,
    coupons::FAMILY,
    poker::FAMILY,
];

/// The number of hands in a block, which one thread shuffles and counts. Consecutive hands are compared only within a
/// block. The counts therefore do not depend on the number of cores, and memory use does not grow with the number of
/// hands.
pub const BLOCK: u64 = 1 << 16;

/// The counts of each family of tests.
struct Counts(Vec<Vec<u64>>);

impl Counts {
    fn new() -> Counts {
        Counts(FAMILIES.iter().map(|family| vec![0; family.cells]).collect())
    }

    fn count_shuffles(&mut self, block: &[Cards]) {
        for (family, counts) in FAMILIES.iter().zip(&mut self.0) {
            (family.count)(counts, block);
        }
    }

    fn merge(&mut self, other: &Counts) {
        for (count, more) in self.0.iter_mut().flatten().zip(other.0.iter().flatten()) {
            *count += more;
        }
    }
}

/// Runs all tests on `shuffles` hands. `deal` returns the cards of a hand by its number, starting at 0. After each
/// block, `progress` is called with the number of hands in that block.
///
/// # Errors
/// The first error that `deal` returns.
pub fn examine<E: Send>(
    shuffles: u64,
    deal: impl Fn(u64) -> Result<Cards, E> + Sync,
    progress: impl Fn(u64) + Sync,
) -> Result<Report, E> {
    let next_block = AtomicU64::new(0);
    let count_blocks = || -> Result<Counts, E> {
        let mut counts = Counts::new();
        let mut block = Vec::new();
        loop {
            let start = next_block.fetch_add(BLOCK, Ordering::Relaxed);
            if start >= shuffles {
                return Ok(counts);
            }

            block.clear();
            for hand in start..shuffles.min(start + BLOCK) {
                // On an error, move `next_block` to the end so that no thread starts another block.
                block.push(deal(hand).inspect_err(|_| next_block.store(shuffles, Ordering::Relaxed))?);
            }
            counts.count_shuffles(&block);
            progress(block.len() as u64);
        }
    };

    let mut total = count_on_all_cores(count_blocks)?;
    let outcomes = FAMILIES.iter().zip(&total.0).flat_map(|(family, counts)| (family.outcomes)(counts)).collect();
    // The first family counts how often each card is at each position.
    let position_counts = total.0.swap_remove(0);
    Ok(Report::new(shuffles, outcomes, position_counts))
}

/// Runs `count` on one thread for each core, and adds up the results.
fn count_on_all_cores<E: Send>(count: impl Fn() -> Result<Counts, E> + Copy + Send) -> Result<Counts, E> {
    thread::scope(|scope| {
        let cores = thread::available_parallelism().map_or(1, NonZero::get);
        let workers: Vec<_> = (0..cores).map(|_| scope.spawn(count)).collect();
        let mut total = Counts::new();
        for worker in workers {
            let counts = worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))?;
            total.merge(&counts);
        }
        Ok(total)
    })
}
