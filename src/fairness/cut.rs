//! The formulas for the players' cut, as specified in `docs/audit/cut-format.md`.

use sha2::{Digest, Sha256};

use super::order::{Seed, order};
use crate::engine::{Card, Cut, Pledge, Positions, Seat};

/// Computes the pledge that commits a player to `cut`.
pub fn pledge_of(cut: &Cut) -> Pledge {
    Pledge::new(Sha256::new().chain_update(b"razz.pledge.v1").chain_update(cut.0).finalize().into())
}

/// Derives the dealing order from the hash of the hand's first record and the players' cuts.
///
/// The result must not depend on any other input, not even the order in which the cuts arrived. The house could vary
/// such an input to influence the deal.
pub fn positions_of(opening: &[u8; 32], cuts: impl IntoIterator<Item = (Seat, Cut)>) -> Positions {
    let mut cuts: Vec<(Seat, Cut)> = cuts.into_iter().collect();
    cuts.sort_by_key(|(seat, _)| *seat);
    let start = Sha256::new().chain_update(b"razz.cut.v1").chain_update(opening);
    let seed = cuts.iter().fold(start, |sha, (seat, cut)| sha.chain_update([seat.number()]).chain_update(cut.0));
    Positions::new(order(&Seed::new(seed.finalize().into())).order().map(Card::index))
}
