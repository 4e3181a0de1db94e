//! Defines a position in a hash chain, as a state file stores it.

use serde::{Deserialize, Serialize};

use crate::record::{Hash, Seq, Tip};

/// The number and hash of a record or hand, which identify a position in a hash chain. Number 0 means an empty chain.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ChainLink {
    pub number: u64,
    #[serde(with = "as_hex")]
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

pub(super) mod as_hex {
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serializer};

    pub fn serialize<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&hex::encode(bytes))
    }

    pub fn deserialize<'de, D: Deserializer<'de>, const N: usize>(from: D) -> Result<[u8; N], D::Error> {
        let mut bytes = [0; N];
        hex::decode_to_slice(String::deserialize(from)?, &mut bytes).map_err(D::Error::custom)?;
        Ok(bytes)
    }
}
