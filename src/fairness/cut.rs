//! The formulas of the players' cut. `docs/audit/cut-format.md` specifies them.

use sha2::{Digest, Sha256};

use super::order::{Seed, order};
use crate::engine::{Card, Cut, Pledge, Positions, Seat};

/// The pledge that binds a player to this cut.
pub fn pledge_of(cut: &Cut) -> Pledge {
    Pledge::new(Sha256::new().chain_update(b"razz.pledge.v1").chain_update(cut.0).finalize().into())
}

/// The order of dealing that follows from the hash of record 1 and the cuts.
///
/// Nothing else may go into it, not even the order in which the cuts came: the house could vary that.
pub fn positions_of(opening: &[u8; 32], cuts: impl IntoIterator<Item = (Seat, Cut)>) -> Positions {
    let mut cuts: Vec<(Seat, Cut)> = cuts.into_iter().collect();
    cuts.sort_by_key(|(seat, _)| *seat);
    let start = Sha256::new().chain_update(b"razz.cut.v1").chain_update(opening);
    let seed = cuts.iter().fold(start, |sha, (seat, cut)| sha.chain_update([seat.number()]).chain_update(cut.0));
    Positions::new(order(&Seed::new(seed.finalize().into())).order().map(Card::index))
}
