//! Defines the state that an audit saves, so that the next audit needs to check only new data.
//!
//! The *boundary* is the size of the log's stored tree head. Resume points never pass it, because a failover can lose
//! later leaves. A *mark* is the resume point of a table or wallet. It holds the state of the replay just before the
//! first record or hand that has no leaf below the boundary. Neither the boundary nor a mark is copied from the row of
//! a table or wallet.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::log::Series;
use crate::engine::{PlayerId, Seat};
use crate::evidence::Frontier;
use crate::ledger::TableId;
use crate::record::{Hash, Seq, Tip};

/// The version of the audit's checks. Increment it whenever a check is added or the format of a mark changes.
pub(crate) const CHECKS_VERSION: u32 = 2;

/// The oldest version of the checks whose marks an incremental audit accepts. Raising it makes every nightly job fail
/// until a full audit is run.
pub(crate) const MIN_CHECKS_VERSION: u32 = 1;

/// The position at which the next incremental audit resumes. The default value starts from the beginning.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Marks {
    /// The frontier of the log's Merkle tree at the resume point.
    pub(crate) log: Frontier,
    pub(crate) tables: BTreeMap<TableId, TableMark>,
    pub(crate) wallets: BTreeMap<PlayerId, WalletMark>,
    /// The versions of each staff record that audits have seen, oldest first. An unchanged record has exactly one
    /// version.
    pub(crate) staff: BTreeMap<u64, Vec<StaffMark>>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct StaffMark {
    /// A description of the record, which is shown to the auditor if the record is deleted.
    pub(super) summary: String,
    #[serde(with = "as_hex")]
    pub(super) hash: [u8; 32],
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct TableMark {
    pub(super) record: Link,
    /// The number of the last hand, and the hash of its last record.
    pub(super) hand: Link,
    #[serde(with = "as_hex")]
    pub(super) hand_id: [u8; 16],
    pub(super) stacks: [i64; Seat::COUNT],
    pub(super) rake: i64,
    pub(super) conduct: ConductMark,
    pub(super) opened_decks: u64,
    /// The last table record whose leaf was checked. It can be later than `record`, because a table record written
    /// during a hand is logged before the hand but replayed after it.
    pub(super) logged_record: Logged,
    pub(super) logged_hand: Logged,
}

/// The facts about a table's last hand that the next audit needs in order to check deals, missed turns and timestamps.
/// Times are in microseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(super) struct ConductMark {
    pub moved_at: Option<i64>,
    pub pause_ms: Option<u32>,
    /// A bit mask of the seats that have missed two turns in a row. Bit `n` represents seat `n`.
    pub missed_turns: u16,
    pub hands_time: Option<i64>,
    pub table_time: Option<i64>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(crate) struct WalletMark {
    pub(super) logged: Logged,
    pub(super) balance: i64,
    pub(super) time: Option<i64>,
}

/// The number and hash of a record or hand, which identify a position in a hash chain. Number 0 means an empty chain.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(super) struct Link {
    pub number: u64,
    #[serde(with = "as_hex")]
    pub hash: [u8; 32],
}

/// The last record or hand of a series that has a leaf before the next audit's resume point.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(super) struct Logged {
    pub link: Link,
    pub leaf: Option<u64>,
}

impl Link {
    pub const fn from_tip(tip: Tip) -> Link {
        Link { number: tip.seq.0, hash: tip.hash.0 }
    }

    pub const fn tip(self) -> Tip {
        Tip { seq: Seq(self.number), hash: Hash(self.hash) }
    }
}

impl Marks {
    /// Returns the number of hands that earlier audits have already checked.
    pub fn hands(&self) -> u64 {
        self.tables.values().map(|mark| mark.hand.number).fold(0, u64::saturating_add)
    }

    /// Returns the number of audited hands whose decks were not decrypted.
    pub(crate) fn unopened_decks(&self) -> u64 {
        self.tables.values().map(|mark| mark.opened_decks).fold(self.hands(), u64::saturating_sub)
    }

    pub(super) fn last_logged(&self, series: &Series) -> Logged {
        match series {
            Series::Hands(table) => self.tables.get(table).map(|mark| mark.logged_hand),
            Series::Table(table) => self.tables.get(table).map(|mark| mark.logged_record),
            Series::Wallet(player) => self.wallets.get(player).map(|mark| mark.logged),
        }
        .unwrap_or_default()
    }
}

mod as_hex {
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
