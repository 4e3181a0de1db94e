//! The trait for the records of tables, hands and wallets.

use async_trait::async_trait;

use super::audit::records::{AuditReads, Row, StoredTransfer, StoredWallet};
use super::commit::{Commit, RequestKey};
use super::deck_keys::{DeckKeys, SealedDeck};
use super::error::StoreError;
use super::hand_lists::HandLists;
use super::lists::{ListedTable, LobbyFilter, TransferQuery};
use super::parts::Parts;
use super::state::{Epoch, OpenHand, PlayTotals, Position, SeenTable, StoredHand, StoredTable};
use crate::ledger::{HandId, TableId, WalletKey};
use crate::record::{ChainedRecord, Micros, Seq};

/// The dealer's database. Its methods return only committed data.
#[async_trait]
pub trait Store: AuditReads + DeckKeys + HandLists {
    /// Whether other processes may write concurrently, in which case a cached table can be stale.
    #[doc(hidden)]
    fn is_shared(&self) -> bool;

    /// Returns the database's time, if the database has its own clock. Using this clock makes all dealers that share
    /// the database agree on the time.
    #[doc(hidden)]
    fn now(&self) -> Option<Micros>;

    /// Loads a table, or returns `None` if it does not exist.
    #[doc(hidden)]
    async fn table(&self, table: TableId) -> Result<Option<StoredTable>, StoreError>;

    /// Reads a table's current position. `latest` is the hand that the caller believes to be the latest.
    #[doc(hidden)]
    async fn position(&self, table: TableId, latest: Option<HandId>) -> Result<Option<Position>, StoreError>;

    /// Loads the records of a hand.
    #[doc(hidden)]
    async fn hand(&self, hand: HandId) -> Result<StoredHand, StoreError>;

    /// Looks up the ID of a hand by its table and number.
    #[doc(hidden)]
    async fn hand_id(&self, table: TableId, number: u64) -> Result<Option<HandId>, StoreError>;

    /// Loads the wallet with this key, and returns it with the current epoch. A wallet that was never used is empty.
    #[doc(hidden)]
    async fn wallet(&self, wallet: &WalletKey) -> Result<(Epoch, StoredWallet), StoreError>;

    /// Finds the table record that a request created. For a request to a hand, search the hand's records instead.
    #[doc(hidden)]
    async fn table_request(&self, table: TableId, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError>;

    /// Finds the wallet record that a deposit or withdrawal request created.
    #[doc(hidden)]
    async fn wallet_request(&self, wallet: &WalletKey, key: &RequestKey) -> Result<Option<ChainedRecord>, StoreError>;

    /// Lists the transfers after a stream position, in the requested order. Pass `None` for the first page. No
    /// committed transfer is skipped or repeated.
    #[doc(hidden)]
    async fn transfers(
        &self,
        query: &TransferQuery,
        after: Option<Seq>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError>;

    /// Lists the matching tables, newest first. The next page begins after the last row's key, which is the table's
    /// creation time and ID.
    #[doc(hidden)]
    async fn lobby(
        &self,
        filter: &LobbyFilter,
        before: Option<(Micros, TableId)>,
        limit: u32,
    ) -> Result<Vec<Row<(Micros, TableId), ListedTable>>, StoreError>;

    /// Lists all tables, ordered by ID.
    #[doc(hidden)]
    async fn tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<Row<TableId, StoredTable>>, StoreError>;

    /// Lists the open hands, ordered by table ID.
    #[doc(hidden)]
    async fn open_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError>;

    /// Lists the open hands that have been idle for longer than their `wake_after_ms`, ordered by table ID. The
    /// player to act in such a hand may still have time left.
    #[doc(hidden)]
    async fn overdue_hands(&self, after: Option<TableId>, limit: u32) -> Result<Vec<OpenHand>, StoreError>;

    /// Lists the tables with work that is more than two seconds overdue, ordered by ID. The work is dealing the next
    /// hand, removing a player who is leaving, or handling a player who has no chips.
    #[doc(hidden)]
    async fn idle_tables(&self, after: Option<TableId>, limit: u32) -> Result<Vec<TableId>, StoreError>;

    /// Counts the open hands, the chips at their tables, and the taken seats.
    #[doc(hidden)]
    async fn in_play(&self) -> Result<PlayTotals, StoreError>;

    /// Loads the encrypted deck of a hand.
    #[doc(hidden)]
    async fn deck(&self, hand: HandId) -> Result<Option<SealedDeck>, StoreError>;

    /// Durably commits a command that is based on data read at `epoch`. Other commands may share the transaction, but
    /// cannot make this command fail. The command may still be committed if the caller stops waiting.
    #[doc(hidden)]
    async fn commit(&self, epoch: Epoch, commit: Commit) -> Result<(), StoreError>;

    /// Ensures that the data read at `epoch` is durable. Data can be visible but not durable if a commit was cancelled
    /// while waiting for the standby, or if the server has just restarted. Call this before responding to a retry,
    /// because the response acknowledges the original commit.
    #[doc(hidden)]
    async fn confirm(&self, _epoch: Epoch) -> Result<(), StoreError> {
        Ok(())
    }

    /// Notifies other dealers, asynchronously, that a table has changed. The notification only reduces latency, and may
    /// be lost.
    #[doc(hidden)]
    fn announce(&self, _table: TableId) {}

    /// Waits for other dealers to announce changed tables. Cancelling the wait loses no announcement.
    #[doc(hidden)]
    async fn announced(&self) -> Vec<TableId> {
        std::future::pending().await
    }

    /// Whether this store is currently receiving other dealers' announcements.
    #[doc(hidden)]
    fn gets_announcements(&self) -> bool {
        false
    }

    /// Returns the tables in `seen` that have changed since the caller saw them.
    #[doc(hidden)]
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

    /// Returns the store's other parts.
    #[doc(hidden)]
    fn parts(&self) -> Parts<'_>;

    /// Runs periodic maintenance, such as creating next month's partitions.
    #[doc(hidden)]
    async fn maintain(&self) -> Result<(), StoreError> {
        Ok(())
    }

    /// Finishes the commits in progress and closes all connections. Later calls fail with `Unreachable`.
    async fn close(&self);
}
