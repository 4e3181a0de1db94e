//! Balances and lists of transfers.

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::WalletAnswer;
use crate::engine::PlayerId;
use crate::ledger::Seq;
use crate::store::{StoredTransfer, TransferQuery};

impl Dealer {
    /// What a player's wallet holds. A wallet that was never used is empty.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn wallet(&self, player: &PlayerId) -> Result<WalletAnswer, DealerError> {
        let _permit = self.state.permits.read().await?;
        Ok(self.state.store.wallet(player).await?.1.into())
    }

    /// A page of transfers.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn transfers(
        &self,
        query: &TransferQuery,
        after: Option<Seq>,
        limit: u32,
    ) -> Result<TransferPage, DealerError> {
        let _permit = self.state.permits.read().await?;
        let transfers = self.state.store.transfers(query, after, limit).await?;
        let last = transfers.last().filter(|_| transfers.len() >= limit as usize);
        Ok(TransferPage { next: last.map(|last| query.of.position(last)), transfers })
    }
}

/// A page of transfers.
#[derive(Clone, Debug)]
pub struct TransferPage {
    /// In the order of the query.
    pub transfers: Vec<StoredTransfer>,
    /// The next page begins after this record. `None` after the last page.
    pub next: Option<Seq>,
}
