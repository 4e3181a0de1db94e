//! The stored state of tables and hands, as a dealer reads it.

use std::time::Duration;

use crate::engine::{PerSeat, PlayerId, TableChips};
use crate::ledger::{HandId, TableId};
use crate::record::{ChainedRecord, Hash, Seq, Tip};

/// Identifies one run of the database server. A restart or a failover starts a new epoch, and may lose the latest
/// commits. The store therefore rejects a commit that is based on data read in another epoch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub struct Epoch(pub i64);

/// The stored state of a table.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredTable {
    /// The ID of the table.
    pub id: TableId,
    /// The epoch in which the table was read.
    pub epoch: Epoch,
    /// The sequence number and hash of the record before `record`.
    pub previous: Tip,
    /// The table's last record, which holds the settings and the players.
    pub record: ChainedRecord,
    /// A copy of the players in `record`, which the database checks when chips move.
    pub players: PerSeat<Option<PlayerId>>,
    /// The chips at the table.
    pub chips: TableChips,
    /// The chips bought in, minus those taken off the table. Must equal the total of `chips`.
    pub bank: i64,
    /// The number of hands dealt.
    pub hands: u64,
    /// The latest hand.
    pub latest: Option<LatestHand>,
    /// The hash of the last record of the latest finished hand, or zeros if no hand has ended.
    pub last_hand: Hash,
}

/// The latest hand of a table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LatestHand {
    /// The ID of the hand.
    pub id: HandId,
    /// Whether the hand is neither settled nor voided.
    pub is_open: bool,
}

/// The records of a hand.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct StoredHand {
    /// The hand's records, in order. Empty if the hand does not exist.
    pub records: Vec<ChainedRecord>,
    /// The time since the last record was stored.
    pub idle: Duration,
}

/// Identifies the last records of a table and of its latest hand. Used to check whether a cached table is up to date.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Position {
    /// The epoch in which the position was read.
    pub epoch: Epoch,
    /// The sequence number and hash of the table's last record.
    pub table: Tip,
    /// The latest hand.
    pub latest: Option<LatestHand>,
    /// The sequence number and hash of the latest hand's last record.
    pub hand: Tip,
}

/// The position that a table had when the caller last saw it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SeenTable {
    /// The ID of the table.
    pub table: TableId,
    /// The sequence number of the table's last record.
    pub seq: Seq,
    /// The ID of the table's latest hand.
    pub hand: Option<HandId>,
    /// The sequence number of the latest hand's last record.
    pub hand_seq: Seq,
}

impl SeenTable {
    /// Whether the table has changed since the caller saw it.
    pub(in crate::store) fn is_behind(&self, now: &Position) -> bool {
        let hand = now.latest.map(|latest| latest.id);
        (self.seq, self.hand, self.hand_seq) != (now.table.seq, hand, now.hand.seq)
    }
}

/// An open hand and its idle time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OpenHand {
    /// The ID of the hand's table.
    pub table: TableId,
    /// The ID of the hand.
    pub hand: HandId,
    /// The hand's number at its table.
    pub number: u64,
    /// The sequence number of the hand's last record.
    pub seq: Seq,
    /// The time since the last record was stored. Very large if the clock has been set back since then.
    pub idle: Duration,
}

/// How much play there is in a database.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct PlayTotals {
    /// The number of open hands.
    pub hands: u64,
    /// The players' chips at tables with an open hand, in minor units. Only the default currency counts.
    pub chips: u64,
    /// The number of taken seats at open tables.
    pub seats: u64,
}
