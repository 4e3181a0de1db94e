//! Statistical tests of the service's shuffle over millions of decks.

mod coupons;
mod examine;
mod family;
mod gaps;
mod heat_map;
mod neighbours;
mod permutations;
mod poker;
mod positions;
mod repeats;
mod report;
mod runs;
mod serial;
pub mod statistics;

pub use examine::{BLOCK, examine};
pub use family::{Cards, NullDistribution, Outcome};
pub use heat_map::{HOW_TO_READ, svg};
pub use report::{KOLMOGOROV_SMIRNOV_LIMIT, LIMIT, Report};

use crate::engine::Card;
use crate::fairness::{self, SEED_BYTES, Seed};

/// Returns the deck that the service derives from `seed`.
pub fn cards(seed: &Seed) -> Cards {
    fairness::order(seed).order().map(Card::index)
}

/// Returns a distinct seed for each combination of `run` and `hand`. Both numbers go into the seed unhashed, so the
/// tests also check that patterns in the seeds do not show in the decks.
pub fn numbered_seed(run: u64, hand: u64) -> Seed {
    let mut bytes = [0; SEED_BYTES];
    bytes[..8].copy_from_slice(&run.to_be_bytes());
    bytes[8..16].copy_from_slice(&hand.to_be_bytes());
    Seed::new(bytes)
}
