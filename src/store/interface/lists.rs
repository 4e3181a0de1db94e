//! Filters and rows for listing tables, wallets, transfers and payments.

use async_trait::async_trait;

use super::audit::records::{StoredTransfer, StoredWallet};
use super::error::StoreError;
use crate::engine::{Chips, Currencies, Currency, PlayerId};
use crate::ledger::{Purpose, TableId, WalletKey};
use crate::record::{ChainedRecord, Micros, Seq, Tip};

/// A filter for listing tables. A table must match every field that is set.
///
/// The store does not filter tournament tables by stakes, because their stakes rise over time without a write to the
/// database. The dealer filters those tables itself.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct LobbyFilter {
    /// If true, matches only tables with a free seat.
    pub free_seat: bool,
    /// If set, matches only tables with at least this small bet.
    pub min_small_bet: Option<Chips>,
    /// If set, matches only tables with at most this small bet.
    pub max_small_bet: Option<Chips>,
    /// If set, matches only tables where this player sits.
    pub player: Option<PlayerId>,
    /// Whether to include closed tables.
    pub closed: bool,
    /// The currencies to match.
    pub currencies: Currencies,
    /// If set, hides private tables unless this player is a guest or sits there. This filter is applied in the store,
    /// not in the dealer, so that a page token cannot reveal a hidden table.
    pub viewer: Option<PlayerId>,
    /// If not empty, matches only these tables.
    pub tables: Vec<TableId>,
}

/// A table in the lobby. Its last record holds the settings and the players.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ListedTable {
    /// When the table was created, by the database's clock.
    pub created_at: Micros,
    /// The sequence number and hash of the record before `record`.
    pub previous: Tip,
    /// The table's last record.
    pub record: ChainedRecord,
}

/// The wallet or table whose transfers to list.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum TransferScope {
    /// The transfers of a wallet. The cursor is the sequence number of the wallet record.
    Wallet {
        /// The wallet's key.
        key: WalletKey,
        /// If set, matches only transfers to and from this table.
        table: Option<TableId>,
    },
    /// The transfers to and from a table. The cursor is the sequence number of the table record.
    Table(TableId),
}

impl TransferScope {
    /// Selects all transfers of a wallet.
    pub const fn wallet(wallet: WalletKey) -> TransferScope {
        TransferScope::Wallet { key: wallet, table: None }
    }

    /// Returns the cursor of `transfer` in this list. The next page begins after it.
    pub fn position(&self, transfer: &StoredTransfer) -> Seq {
        match self {
            TransferScope::Wallet { .. } => transfer.stored.record.seq,
            TransferScope::Table(_) => transfer.transfer.kind.table().map_or(Seq(0), |(_, seq)| seq),
        }
    }
}

/// The filter and order for listing transfers. Times refer to when the database stored a transfer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TransferQuery {
    /// The wallet or table whose transfers to list.
    pub of: TransferScope,
    /// If set, matches only transfers stored at or after this time.
    pub from: Option<Micros>,
    /// If set, matches only transfers stored before this time.
    pub until: Option<Micros>,
    /// Whether to list the oldest transfers first instead of the newest.
    pub oldest_first: bool,
}

impl TransferQuery {
    /// Returns a query for all transfers of a wallet or table, oldest first.
    pub const fn all(of: TransferScope) -> TransferQuery {
        TransferQuery { of, from: None, until: None, oldest_first: true }
    }

    /// Whether the query reads a single row of a wallet by its key. The response to a payment needs such a read, so it
    /// must not wait behind lists.
    pub(in crate::store) const fn is_point_read(&self, limit: u32) -> bool {
        let is_whole_wallet = matches!(self.of, TransferScope::Wallet { table: None, .. });
        limit == 1 && is_whole_wallet && self.from.is_none() && self.until.is_none()
    }
}

/// A filter for listing wallets.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum WalletFilter {
    /// The wallet with this key.
    Key(WalletKey),
    /// A player's wallets in all currencies.
    Owner(PlayerId),
    /// All wallets in one currency.
    Currency(Currency),
    /// All wallets.
    All,
}

/// A query for a player's transfers in all currencies, ordered by [`TransferCursor`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlayerTransferQuery {
    /// The player who owns the wallets.
    pub owner: PlayerId,
    /// If set, matches only transfers stored at or after this time.
    pub from: Option<Micros>,
    /// If set, matches only transfers stored before this time.
    pub until: Option<Micros>,
    /// Whether to list the oldest transfers first instead of the newest.
    pub oldest_first: bool,
}

/// A query for the deposits and withdrawals of all wallets, ordered by [`TransferCursor`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PaymentQuery {
    /// The currencies to list.
    pub currencies: Currencies,
    /// If set, matches only payments stored at or after this time.
    pub from: Option<Micros>,
    /// If set, matches only payments stored before this time.
    pub until: Option<Micros>,
    /// Whether to list the oldest payments first instead of the newest.
    pub oldest_first: bool,
    /// Whether to list internal payments too, each as its requested side.
    pub includes_house: bool,
}

/// An SQL condition for the requested side of an internal payment: the receiving one if a player is paid.
pub(in crate::store) fn requested_side_sql(purpose: &str) -> String {
    format!("({purpose} < {}) = (amount > 0)", Purpose::Entry as i16)
}

/// A transfer's position in a list that spans several wallets. The list is sorted by time first, because each wallet
/// has its own sequence numbers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TransferCursor {
    /// When the database stored the transfer.
    pub stored_at: Micros,
    /// The key of the transfer's wallet.
    pub wallet: WalletKey,
    /// The transfer's sequence number in its wallet.
    pub seq: Seq,
}

impl TransferCursor {
    /// Returns the cursor of a transfer.
    pub fn from_transfer(StoredTransfer { stored, transfer }: &StoredTransfer) -> TransferCursor {
        TransferCursor { stored_at: stored.stored_at, wallet: transfer.wallet(), seq: stored.record.seq }
    }
}

/// Queries that list wallets, and transfers across several wallets.
#[async_trait]
pub trait WalletLists: Send + Sync {
    /// Lists the matching wallets by key, in the database's sort order. The next page begins after the last wallet's
    /// key.
    async fn list_wallets(
        &self,
        filter: &WalletFilter,
        after: Option<&WalletKey>,
        limit: u32,
    ) -> Result<Vec<StoredWallet>, StoreError>;

    /// Lists the matching transfers. The next page begins after the last transfer.
    async fn player_transfers(
        &self,
        query: &PlayerTransferQuery,
        after: Option<&TransferCursor>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError>;

    /// Lists the matching payments. The next page begins after the last payment.
    async fn payments(
        &self,
        query: &PaymentQuery,
        after: Option<&TransferCursor>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError>;
}
