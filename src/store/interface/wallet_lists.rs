//! Lists that cover several wallets.

use async_trait::async_trait;

use super::audit::records::{StoredTransfer, StoredWallet};
use super::error::StoreError;
use crate::engine::{Currencies, Currency, PlayerId};
use crate::ledger::{Purpose, WalletKey};
use crate::record::{Micros, Seq};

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
