//! The store: records, chips and sealed decks. SQL lives in this module alone, and a transaction never leaves it.
//!
//! There are three kinds of streams, see [`crate::record::Stream`]. A [`Commit`] is the whole effect of a command: all
//! of it is stored, or nothing. Whoever is late gets [`StoreError::Conflict`], loads again and decides again.

mod audit_reads;
mod batch;
mod catch_up;
mod commit;
mod deck_keys;
mod error;
mod hand_lists;
mod hand_search;
mod lists;
mod log;
mod log_audit;
mod migrations;
pub(crate) mod months;
mod parts;
#[doc(hidden)]
pub mod reports;
#[doc(hidden)]
pub mod staff;
#[doc(hidden)]
pub mod suspension;
#[doc(hidden)]
pub mod tournaments;
mod wallet_lists;
#[doc(hidden)]
pub mod webhooks;
mod writable;

pub mod postgres;
pub mod sqlite;

use std::time::Duration;

use async_trait::async_trait;

use crate::engine::{PerSeat, PlayerId, TableChips};
use crate::ledger::{HandId, TableId};
use crate::record::{Hash, Micros, Sealed, Seq, Tip};

pub use audit_reads::{AuditReads, AuditedHand, Row, StoredRecord, StoredTransfer, StoredWallet, Stray, Total};
#[doc(hidden)]
pub use catch_up::{CatchUp, Progress};
pub(crate) use commit::guests_column;
pub use commit::{Act, Commit, Deal, End, NewTransfer, RequestKey, TableChange};
pub(crate) use commit::{wake_after_ms, wake_in_play_ms};
pub use deck_keys::{DeckKeys, SealedDeck, StoredDeck};
pub use error::StoreError;
pub use hand_lists::{HandEnd, HandLists, HandQuery, RecordsOf};
pub use lists::{ListedTable, LobbyFilter, TransferQuery, TransfersOf};
#[doc(hidden)]
pub use log::{Advance, LinkedRecord, LogStore, StoredLeaf, StoredLog};
#[doc(hidden)]
pub use log_audit::{HandColumns, TableColumns};
#[doc(hidden)]
pub use log_audit::{KnownLeaf, LogAudit};
#[doc(hidden)]
pub use parts::Parts;
#[doc(hidden)]
pub use wallet_lists::{OwnerTransfers, TransferCursor, WalletFilter, WalletLists};
pub(crate) use writable::Writable;

/// The start of the database server that something was read from. After a restart or a failover, the server may have
/// lost its last commits. So what was read from another start is not trusted: a commit that is based on it is refused.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Epoch(pub i64);

/// A table as it is stored.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct StoredTable {
    /// The table.
    pub id: TableId,
    /// Where it was read.
    pub epoch: Epoch,
    /// The end of its stream before `record`.
    pub previous: Tip,
    /// Its last record, which holds the settings and the players.
    pub record: Sealed,
    /// The players again, as the database compares them when chips move.
    pub players: PerSeat<Option<PlayerId>>,
    /// Its chips.
    pub chips: TableChips,
    /// The chips that were bought in, less those that were taken away. They must be at the table.
    pub bank: i64,
    /// How many hands were dealt.
    pub hands: u64,
    /// The latest hand.
    pub latest: Option<LatestHand>,
    /// The hash of the last record of the latest hand that has ended. Zeros before that.
    pub last_hand: Hash,
}

/// The latest hand of a table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LatestHand {
    /// The hand.
    pub id: HandId,
    /// It is neither settled nor voided.
    pub is_open: bool,
}

/// The records of a hand.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct StoredHand {
    /// All of them, in order. Empty if there is no such hand.
    pub records: Vec<Sealed>,
    /// How long ago the last one was stored.
    pub idle: Duration,
}

/// Where a table stands: enough to know whether a cached one is up to date.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Position {
    /// Where it was read.
    pub epoch: Epoch,
    /// The last record of the table.
    pub table: Tip,
    /// The latest hand.
    pub latest: Option<LatestHand>,
    /// The last record of the latest hand.
    pub hand: Tip,
}

/// How far somebody has seen a table.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SeenTable {
    /// The table.
    pub table: TableId,
    /// Its last record.
    pub seq: Seq,
    /// Its latest hand.
    pub hand: Option<HandId>,
    /// The last record of that hand.
    pub hand_seq: Seq,
}

impl SeenTable {
    /// Whether the table has moved on since.
    fn is_behind(&self, now: &Position) -> bool {
        let hand = now.latest.map(|latest| latest.id);
        (self.seq, self.hand, self.hand_seq) != (now.table.seq, hand, now.hand.seq)
    }
}

/// An open hand, and how long it has not moved.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct OpenHand {
    /// Its table.
    pub table: TableId,
    /// The hand.
    pub hand: HandId,
    /// Its number at the table.
    pub number: u64,
    /// Its last record.
    pub seq: Seq,
    /// How long ago that was stored. If the clock was set back since, this is a very long time.
    pub idle: Duration,
}

/// All open hands of a database.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct InPlay {
    /// How many.
    pub hands: u64,
    /// The chips of the players at their tables, in minor units. Only the default currency counts.
    pub chips: u64,
}

/// A database. What an answer says is committed.
#[async_trait]
pub trait Store: AuditReads + DeckKeys + HandLists {
    /// Whether other processes may write at the same time. Then a cached table can be out of date.
    fn is_shared(&self) -> bool;

    /// The time of the database, if it has a clock of its own. All dealers of the database then agree on the time.
    fn now(&self) -> Option<Micros>;

    /// A table. `None` if there is none.
    async fn table(&self, table: TableId) -> Result<Option<StoredTable>, StoreError>;

    /// Where a table stands. `latest` is the hand that the caller takes for the latest one.
    async fn position(&self, table: TableId, latest: Option<HandId>) -> Result<Option<Position>, StoreError>;

    /// The records of a hand.
    async fn hand(&self, hand: HandId) -> Result<StoredHand, StoreError>;

    /// The hand with this number at a table.
    async fn hand_id(&self, table: TableId, number: u64) -> Result<Option<HandId>, StoreError>;

    /// The wallet with this key, and where it was read. A wallet that was never used is empty.
    async fn wallet(&self, player: &PlayerId) -> Result<(Epoch, StoredWallet), StoreError>;

    /// The record that a request to a table has led to. Requests to a hand are found in the records of the hand.
    async fn table_request(&self, table: TableId, key: &RequestKey) -> Result<Option<Sealed>, StoreError>;

    /// The record that a deposit or a withdrawal has led to.
    async fn wallet_request(&self, player: &PlayerId, key: &RequestKey) -> Result<Option<Sealed>, StoreError>;

    /// The transfers after a position of the stream, in the order that is asked for. `None` is the first page. No
    /// committed transfer is skipped or repeated.
    async fn transfers(
        &self,
        query: &TransferQuery,
        after: Option<Seq>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError>;

    /// The tables that match, the newest first. The next page begins after the key of the last row: when that table was
    /// created, and its id.
    async fn lobby(
        &self,
        filter: &LobbyFilter,
        before: Option<(Micros, TableId)>,
        limit: u32,
    ) -> Result<Vec<Row<(Micros, TableId), ListedTable>>, StoreError>;

    /// The tables in the order of their ids.
    async fn tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<Row<TableId, StoredTable>>, StoreError>;

    /// The open hands in the order of their tables.
    async fn open_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError>;

    /// The open hands that have been idle for longer than their `wake_after_ms`, in the order of their tables. They may
    /// still wait for a player.
    async fn overdue_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError>;

    /// The tables where a dealer must deal the next hand, let a player go or act on a seat without chips, and for two
    /// seconds none has done it. In the order of their ids.
    async fn idle_tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<TableId>, StoreError>;

    /// How many hands are open, and the chips at their tables.
    async fn in_play(&self) -> Result<InPlay, StoreError>;

    /// The sealed deck of a hand.
    async fn deck(&self, hand: HandId) -> Result<Option<SealedDeck>, StoreError>;

    /// Commits a command that was decided on what was read at `epoch`. It is durable when this returns. Other commands
    /// may share its transaction, but cannot make it fail. A command whose caller stops waiting may still be committed.
    async fn commit(&self, epoch: Epoch, commit: Commit) -> Result<(), StoreError>;

    /// Makes sure that what was read at `epoch` is durable. It always is, unless somebody has cancelled a commit that
    /// waited for its standby, or the server has just been restarted. To answer a repeated request is to acknowledge
    /// it, so this comes before the answer.
    async fn confirm(&self, _epoch: Epoch) -> Result<(), StoreError> {
        Ok(())
    }

    /// Tells other dealers soon that a table has moved on. This can get lost: it only saves them time.
    fn announce(&self, _table: TableId) {}

    /// Waits for tables that other dealers have announced. If the caller stops waiting, none is lost.
    async fn announced(&self) -> Vec<TableId> {
        std::future::pending().await
    }

    /// Whether the announcements of other dealers arrive at present.
    fn gets_announcements(&self) -> bool {
        false
    }

    /// Which of these tables have moved on.
    async fn moved(&self, seen: &[SeenTable]) -> Result<Vec<TableId>, StoreError> {
        let mut moved = Vec::new();
        for one in seen {
            if self.position(one.table, one.hand).await?.is_some_and(|now| one.is_behind(&now)) {
                moved.push(one.table);
            }
        }
        Ok(moved)
    }

    /// The schema version of the oldest dealers that may use this database. Nothing may be written that they would not
    /// understand. `migrate --finish` raises it.
    #[doc(hidden)]
    async fn oldest_dealer(&self) -> Result<i64, StoreError> {
        Ok(if self.is_shared() { 1 } else { i64::MAX })
    }

    /// The signed log of this database, if it has one.
    #[doc(hidden)]
    fn log(&self) -> Option<&dyn LogStore> {
        None
    }

    /// All else that this database keeps. The default serves a store that only has the older accessors.
    #[doc(hidden)]
    fn parts(&self) -> Parts<'_> {
        Parts {
            log_audit: self.log().and_then(LogStore::audit),
            reports: self.log().and_then(LogStore::reports),
            webhooks: self.log().and_then(LogStore::webhooks),
            wallet_lists: self.wallet_lists(),
            ..Parts::default()
        }
    }

    /// The older accessor of [`Parts::wallet_lists`].
    #[doc(hidden)]
    fn wallet_lists(&self) -> Option<&dyn WalletLists> {
        None
    }

    /// Does what must be done now and then, such as creating the partitions of the next month.
    async fn maintain(&self) -> Result<(), StoreError> {
        Ok(())
    }

    /// Finishes the commits in progress and closes all connections. Later calls fail with `Unreachable`.
    async fn close(&self);
}
