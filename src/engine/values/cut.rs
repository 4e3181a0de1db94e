//! The values with which players cut the deck (R46). The engine treats them as opaque bytes, and `fairness` implements
//! the formulas.

use std::sync::Arc;

use super::card::Card;

/// A player's random seed. It is secret until the player cuts, so its `Debug` output hides it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Cut(pub [u8; 32]);

impl Cut {
    /// The maximum number of seats at a table where players cut the deck. Cutting reserves seven deck positions for
    /// each seat, so eight seats would need 56 cards.
    pub const MAX_SEATS: u8 = 7;
    /// The valid range of `cut_time_ms`, which is how long a hand waits for cuts.
    pub const WAIT_MS: std::ops::RangeInclusive<u32> = 100..=10_000;
}

impl std::fmt::Debug for Cut {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Cut(hidden)")
    }
}

/// The hash of a cut. An `Arc` keeps the type small, because every seat has a field for a pledge but few players use
/// one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Pledge(Arc<[u8; 32]>);

impl Pledge {
    /// Creates a pledge from its raw bytes.
    pub fn new(bytes: [u8; 32]) -> Pledge {
        Pledge(Arc::new(bytes))
    }

    /// The raw bytes of the pledge.
    pub fn bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl std::fmt::Debug for Pledge {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&hex::encode(self.bytes()))
    }
}

/// The order in which the deck positions are dealt, as derived from the cuts. A hand accepts the order only if each
/// position appears exactly once.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Positions(Arc<[u8; Card::COUNT]>);

impl Positions {
    /// Creates a dealing order from a list of deck positions.
    pub fn new(order: [u8; Card::COUNT]) -> Positions {
        Positions(Arc::new(order))
    }

    /// The deck positions in dealing order.
    pub fn order(&self) -> &[u8; Card::COUNT] {
        &self.0
    }

    pub(in crate::engine) fn is_permutation(&self) -> bool {
        Card::all().all(|card| self.0.contains(&card.index()))
    }
}
