//! What an audit leaves for the next one, which then checks only what is new.
//!
//! The *boundary* is the size of the stored head: a failover can lose later leaves. The *mark* of a table or wallet is
//! the state of its replay before the first step that has no leaf below the boundary. Neither is copied from a row.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::log::Series;
use crate::engine::{PlayerId, Seat};
use crate::evidence::Frontier;
use crate::ledger::TableId;
use crate::record::{Hash, Seq, Tip};

/// Raise this with each new check, and each change to a mark.
pub(crate) const VERSION_OF_CHECKS: u32 = 2;

/// The oldest version whose marks an incremental audit can continue. Raising it fails every nightly job until somebody
/// runs a full audit.
pub(crate) const OLDEST_MARKS: u32 = 1;

/// How far an audit has got. The default is the start of any database.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Marks {
    /// The log at the boundary.
    pub(crate) log: Frontier,
    pub(crate) tables: BTreeMap<TableId, TableMark>,
    pub(crate) wallets: BTreeMap<PlayerId, WalletMark>,
    /// The versions of each staff record that audits have seen, oldest first. An unchanged record has one.
    pub(crate) staff: BTreeMap<u64, Vec<StaffMark>>,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct StaffMark {
    /// Tells the auditor what a deleted record was about.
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
    /// It can come after `record`: a record that is made during a hand is logged before it, but replayed after it.
    pub(super) logged_record: Logged,
    pub(super) logged_hand: Logged,
}

/// What the checks of conduct need from the last hand. Times are in microseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(super) struct ConductMark {
    pub moved_at: Option<i64>,
    pub pause_ms: Option<u32>,
    /// Bit `n` stands for seat `n`.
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

/// A record or a hand in its chain. The number is 0 before the first.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(super) struct Link {
    pub number: u64,
    #[serde(with = "as_hex")]
    pub hash: [u8; 32],
}

/// The last step of a series that has its leaf below the boundary.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub(super) struct Logged {
    pub link: Link,
    pub leaf: Option<u64>,
}

impl Link {
    pub const fn of(tip: Tip) -> Link {
        Link { number: tip.seq.0, hash: tip.hash.0 }
    }

    pub const fn tip(self) -> Tip {
        Tip { seq: Seq(self.number), hash: Hash(self.hash) }
    }
}

impl Marks {
    /// The hands up to the marks.
    pub fn hands(&self) -> u64 {
        self.tables.values().map(|mark| mark.hand.number).fold(0, u64::saturating_add)
    }

    /// How many of their decks were not opened.
    pub(crate) fn unopened_decks(&self) -> u64 {
        self.tables.values().map(|mark| mark.opened_decks).fold(self.hands(), u64::saturating_sub)
    }

    pub(super) fn logged(&self, series: &Series) -> Logged {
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
