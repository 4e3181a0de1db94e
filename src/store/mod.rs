//! Storage for records, chips and encrypted decks. All SQL is in this module, and no transaction is exposed outside it.
//!
//! There are three kinds of streams; see [`crate::record::Stream`]. A [`Commit`] is the whole effect of a command, and
//! is stored atomically. A caller that loses a race gets [`StoreError::Conflict`], and must reload and decide again.

mod audit_reads;
mod batch;
mod catch_up;
mod commit;
mod confirmations;
mod deck_keys;
mod error;
mod hand_lists;
mod hand_search;
mod link;
mod lists;
mod locks;
mod log;
mod log_audit;
pub(crate) mod loss;
mod migrations;
pub(crate) mod months;
mod parts;
#[doc(hidden)]
pub mod reports;
pub(crate) mod row_audit;
pub(crate) mod schema;
#[doc(hidden)]
pub mod staff;
pub(crate) mod stamps;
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
use crate::record::{ChainedRecord, Hash, Micros, Seq, Tip};

pub use audit_reads::{AuditReads, AuditedHand, Orphan, Row, StoredRecord, StoredTransfer, StoredWallet, Total};
#[doc(hidden)]
pub use catch_up::{CatchUp, Progress};
pub(crate) use commit::encode_guests;
pub use commit::{Act, Commit, Deal, End, NewTransfer, RequestKey, TableChange};
pub(crate) use commit::{idle_check_delay_ms, turn_check_delay_ms};
#[doc(hidden)]
pub use confirmations::Confirmations;
pub(crate) use confirmations::{CallReads, ReadNumber};
pub use deck_keys::{DeckKeys, SealedDeck, StoredDeck};
pub use error::StoreError;
pub use hand_lists::{HandEnd, HandLists, HandQuery, HandWithRecords};
pub(crate) use link::LinkFault;
#[doc(hidden)]
pub use link::{Heartbeat, Link};
pub use lists::{ListedTable, LobbyFilter, TransferQuery, TransferScope};
#[doc(hidden)]
pub use log::{HeadUpdate, LinkedRecord, LogStore, StoredLeaf, StoredLog};
#[doc(hidden)]
pub use log_audit::{HandColumns, TableColumns};
#[doc(hidden)]
pub use log_audit::{KnownLeaf, LogAudit};
#[doc(hidden)]
pub use parts::Parts;
#[doc(hidden)]
pub use wallet_lists::{PaymentQuery, PlayerTransferQuery, TransferCursor, WalletFilter, WalletLists};
pub(crate) use writable::Writable;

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
    fn is_behind(&self, now: &Position) -> bool {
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

/// Totals over all open hands in a database.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct OpenHandTotals {
    /// The number of open hands.
    pub hands: u64,
    /// The players' chips at tables with an open hand, in minor units. Only the default currency counts.
    pub chips: u64,
}

/// The dealer's database. Its methods return only committed data.
#[async_trait]
pub trait Store: AuditReads + DeckKeys + HandLists {
    /// Whether other processes may write concurrently, in which case a cached table can be stale.
    fn is_shared(&self) -> bool;

    /// Returns the database's time, if the database has its own clock. Using this clock makes all dealers that share
    /// the database agree on the time.
    fn now(&self) -> Option<Micros>;

    /// Loads a table, or returns `None` if it does not exist.
    async fn table(&self, table: TableId) -> Result<Option<StoredTable>, StoreError>;

    /// Reads a table's current position. `latest` is the hand that the caller believes to be the latest.
    async fn position(&self, table: TableId, latest: Option<HandId>) -> Result<Option<Position>, StoreError>;

    /// Loads the records of a hand.
    async fn hand(&self, hand: HandId) -> Result<StoredHand, StoreError>;

    /// Looks up the ID of a hand by its table and number.
    async fn hand_id(&self, table: TableId, number: u64) -> Result<Option<HandId>, StoreError>;

    /// Loads the wallet with this key, and returns it with the current epoch. A wallet that was never used is empty.
    async fn wallet(&self, player: &PlayerId) -> Result<(Epoch, StoredWallet), StoreError>;

    /// Finds the table record that a request created. For a request to a hand, search the hand's records instead.
    async fn table_request(&self, table: TableId, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError>;

    /// Finds the wallet record that a deposit or withdrawal request created.
    async fn wallet_request(&self, player: &PlayerId, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError>;

    /// Lists the transfers after a stream position, in the requested order. Pass `None` for the first page. No
    /// committed transfer is skipped or repeated.
    async fn transfers(
        &self,
        query: &TransferQuery,
        after: Option<Seq>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError>;

    /// Lists the matching tables, newest first. The next page begins after the last row's key, which is the table's
    /// creation time and ID.
    async fn lobby(
        &self,
        filter: &LobbyFilter,
        before: Option<(Micros, TableId)>,
        limit: u32,
    ) -> Result<Vec<Row<(Micros, TableId), ListedTable>>, StoreError>;

    /// Lists all tables, ordered by ID.
    async fn tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<Row<TableId, StoredTable>>, StoreError>;

    /// Lists the open hands, ordered by table ID.
    async fn open_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError>;

    /// Lists the open hands that have been idle for longer than their `wake_after_ms`, ordered by table ID. The
    /// player to act in such a hand may still have time left.
    async fn overdue_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError>;

    /// Lists the tables with work that is more than two seconds overdue, ordered by ID. The work is dealing the next
    /// hand, removing a player who is leaving, or handling a player who has no chips.
    async fn idle_tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<TableId>, StoreError>;

    /// Counts the open hands and the chips at their tables.
    async fn in_play(&self) -> Result<OpenHandTotals, StoreError>;

    /// Loads the encrypted deck of a hand.
    async fn deck(&self, hand: HandId) -> Result<Option<SealedDeck>, StoreError>;

    /// Durably commits a command that is based on data read at `epoch`. Other commands may share the transaction, but
    /// cannot make this command fail. The command may still be committed if the caller stops waiting.
    async fn commit(&self, epoch: Epoch, commit: Commit) -> Result<(), StoreError>;

    /// Ensures that the data read at `epoch` is durable. Data can be visible but not durable if a commit was cancelled
    /// while waiting for the standby, or if the server has just restarted. Call this before responding to a retry,
    /// because the response acknowledges the original commit.
    async fn confirm(&self, _epoch: Epoch) -> Result<(), StoreError> {
        Ok(())
    }

    /// Notifies other dealers, asynchronously, that a table has changed. The notification only reduces latency, and may
    /// be lost.
    fn announce(&self, _table: TableId) {}

    /// Waits for other dealers to announce changed tables. Cancelling the wait loses no announcement.
    async fn announced(&self) -> Vec<TableId> {
        std::future::pending().await
    }

    /// Whether this store is currently receiving other dealers' announcements.
    fn gets_announcements(&self) -> bool {
        false
    }

    /// Returns the tables in `seen` that have changed since the caller saw them.
    async fn moved(&self, seen: &[SeenTable]) -> Result<Vec<TableId>, StoreError> {
        let mut moved = Vec::new();
        for seen_table in seen {
            if self.position(seen_table.table, seen_table.hand).await?.is_some_and(|now| seen_table.is_behind(&now)) {
                moved.push(seen_table.table);
            }
        }
        Ok(moved)
    }

    /// Returns the schema version that the oldest permitted dealers were built for. Do not write anything that those
    /// dealers cannot read. `migrate --finish` raises this version.
    #[doc(hidden)]
    async fn oldest_dealer_schema(&self) -> Result<i64, StoreError> {
        Ok(if self.is_shared() { 1 } else { i64::MAX })
    }

    /// Returns the database's signed log, if it has one.
    #[doc(hidden)]
    fn log(&self) -> Option<&dyn LogStore> {
        None
    }

    /// Returns the store's other parts. It has no default, because a store that forgot it would ignore revocations.
    #[doc(hidden)]
    fn parts(&self) -> Parts<'_>;

    /// Runs periodic maintenance, such as creating next month's partitions.
    async fn maintain(&self) -> Result<(), StoreError> {
        Ok(())
    }

    /// Finishes the commits in progress and closes all connections. Later calls fail with `Unreachable`.
    async fn close(&self);
}
