//! Lists that cover several wallets.

use async_trait::async_trait;

use super::{StoreError, StoredTransfer, StoredWallet};
use crate::engine::{Currency, PlayerId};
use crate::record::{Micros, Seq};

/// Which wallets to list.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum WalletFilter {
    /// The one with this key.
    Key(PlayerId),
    /// Those of a player, in all currencies.
    Owner(PlayerId),
    /// Those in one currency.
    Currency(Currency),
    /// All of them.
    All,
}

/// The transfers of a player in all currencies, in the order of their [`TransferCursor`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OwnerTransfers {
    /// Whose wallets.
    pub owner: PlayerId,
    /// Only from this time on.
    pub from: Option<Micros>,
    /// Only before this time.
    pub until: Option<Micros>,
    /// Oldest first. Otherwise newest first.
    pub oldest_first: bool,
}

/// Where a transfer stands among those of several wallets. Wallets share no counter, so the time comes first.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TransferCursor {
    /// When the database stored it.
    pub stored_at: Micros,
    /// The key of its wallet.
    pub wallet: PlayerId,
    /// Its number there.
    pub seq: Seq,
}

impl TransferCursor {
    /// The cursor of this transfer.
    pub fn of(StoredTransfer { stored, transfer }: &StoredTransfer) -> TransferCursor {
        TransferCursor { stored_at: stored.stored_at, wallet: transfer.wallet(), seq: stored.record.seq }
    }
}

/// What lists of wallets need.
#[async_trait]
pub trait WalletLists: Send + Sync {
    /// The wallets that match, in the order in which the database sorts their keys. The next page begins after the key
    /// of the last one.
    async fn list_wallets(
        &self,
        filter: &WalletFilter,
        after: Option<&PlayerId>,
        limit: u32,
    ) -> Result<Vec<StoredWallet>, StoreError>;

    /// The transfers that match. The next page begins after the last one.
    async fn transfers_of_owner(
        &self,
        query: &OwnerTransfers,
        after: Option<&TransferCursor>,
        limit: u32,
    ) -> Result<Vec<StoredTransfer>, StoreError>;
}
