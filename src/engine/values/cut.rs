//! What players cut the deck with (R46). They are only bytes here: `fairness` has the formulas.

use std::sync::Arc;

use super::card::Card;

/// A player's random bytes. They are secret until the player cuts, so they are never printed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Cut(pub [u8; 32]);

impl Cut {
    /// Each seat gets seven positions of its own, and eight seats would need 56.
    pub const MAX_SEATS: u8 = 7;
    /// How long a hand can wait for cuts, in milliseconds.
    pub const WAIT_MS: std::ops::RangeInclusive<u32> = 100..=10_000;
}

impl std::fmt::Debug for Cut {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Cut(hidden)")
    }
}

/// The hash of a cut. It is shared, because every seat has room for one and few need it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Pledge(Arc<[u8; 32]>);

impl Pledge {
    /// The pledge with these bytes.
    pub fn new(bytes: [u8; 32]) -> Pledge {
        Pledge(Arc::new(bytes))
    }

    /// Its bytes.
    pub fn bytes(&self) -> &[u8; 32] {
        &self.0
    }
}

impl std::fmt::Debug for Pledge {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&hex::encode(self.bytes()))
    }
}

/// The positions of a deck, in the order that the cuts give. A hand refuses them unless each is there once.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Positions(Arc<[u8; Card::COUNT]>);

impl Positions {
    /// The positions in this order.
    pub fn new(order: [u8; Card::COUNT]) -> Positions {
        Positions(Arc::new(order))
    }

    /// Their order.
    pub fn order(&self) -> &[u8; Card::COUNT] {
        &self.0
    }

    pub(in super::super) fn has_each_once(&self) -> bool {
        Card::all().all(|card| self.0.contains(&card.index()))
    }
}
