//! Defines a position in a hash chain, as a state file stores it.

use serde::{Deserialize, Serialize};

use crate::record::{Hash, Seq, Tip};

/// The number and hash of a record or hand, which identify a position in a hash chain. Number 0 means an empty chain.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ChainLink {
    pub number: u64,
    #[serde(with = "hex")]
    pub hash: [u8; 32],
}

impl ChainLink {
    pub const fn from_tip(tip: Tip) -> ChainLink {
        ChainLink { number: tip.seq.0, hash: tip.hash.0 }
    }

    pub const fn tip(self) -> Tip {
        Tip { seq: Seq(self.number), hash: Hash(self.hash) }
    }
}
