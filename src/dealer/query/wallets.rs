//! Balances, and lists of wallets, transfers and payments.

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::WalletResponse;
use crate::engine::Currency;
use crate::ledger::{Seq, TableId, WalletKey};
use crate::record::{PLATFORM, Tip, WalletRecord};
use crate::store::{
    PaymentQuery, PlayerTransferQuery, RequestKey, StoredTransfer, TransferCursor, TransferQuery, TransferScope,
    WalletFilter,
};

#[doc(hidden)]
impl Dealer {
    /// Returns the balance of the wallet with this key. A wallet that has never been used is empty.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn wallet(&self, wallet: &WalletKey) -> Result<WalletResponse, DealerError> {
        let _permit = self.state.permits.acquire_read().await?;
        Ok(self.state.store.wallet(wallet).await?.1.into())
    }

    /// Returns a page of wallets, and the key after which the next page begins.
    pub(crate) async fn wallets(
        &self,
        filter: &WalletFilter,
        after: Option<&WalletKey>,
        limit: u32,
    ) -> Result<(Vec<WalletResponse>, Option<WalletKey>), DealerError> {
        let _permit = self.state.permits.acquire_list().await?;
        let wallets = self.store().parts().wallet_lists.list_wallets(filter, after, limit).await?;
        let next = last_of_full_page(&wallets, limit).map(|last| last.key.clone());
        Ok((wallets.into_iter().map(WalletResponse::from).collect(), next))
    }

    /// Returns a page of the transfers that match `query`.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn transfers(
        &self,
        query: &TransferQuery,
        after: Option<Seq>,
        limit: u32,
    ) -> Result<TransferPage, DealerError> {
        let _permit = self.state.permits.acquire_list().await?;
        let transfers = self.state.store.transfers(query, after, limit).await?;
        Ok(TransferPage { next: last_of_full_page(&transfers, limit).map(|last| query.of.position(last)), transfers })
    }

    /// Returns the transfer that a payment has booked at `record` of a wallet.
    pub(crate) async fn booked_transfer(&self, wallet: &WalletKey, record: Tip) -> Result<StoredTransfer, DealerError> {
        let _permit = self.state.permits.acquire_read().await?;
        let query = TransferQuery::all(TransferScope::wallet(wallet.clone()));
        let row = self.state.store.transfers(&query, Some(Seq(record.seq.0.saturating_sub(1))), 1).await?.pop();
        // The record existed a moment ago, so only a failover can have removed it. The caller should retry.
        row.filter(|row| row.stored.record.tip() == record).ok_or(DealerError::Busy)
    }

    /// Finds a deposit or withdrawal by its request ID.
    pub(crate) async fn find_payment(
        &self,
        wallet: &WalletKey,
        id: &str,
    ) -> Result<Option<StoredTransfer>, DealerError> {
        let key = RequestKey { actor: PLATFORM.to_owned(), id: id.to_owned() };
        let record = {
            let _permit = self.state.permits.acquire_read().await?;
            self.state.store.wallet_request(wallet, &key).await?
        };
        let Some(record) = record else { return Ok(None) };
        self.booked_transfer(wallet, record.tip()).await.map(Some)
    }

    /// Returns a page of a player's transfers in all currencies, and the cursor after which the next page begins.
    pub(crate) async fn transfers_in_all_currencies(
        &self,
        query: &PlayerTransferQuery,
        after: Option<&TransferCursor>,
        limit: u32,
    ) -> Result<(Vec<StoredTransfer>, Option<TransferCursor>), DealerError> {
        let _permit = self.state.permits.acquire_list().await?;
        let transfers = self.store().parts().wallet_lists.player_transfers(query, after, limit).await?;
        let next = last_of_full_page(&transfers, limit).map(TransferCursor::from_transfer);
        Ok((transfers, next))
    }

    /// Returns the currency of a table's transfers, or `None` if there are none. This does not load the table, so it
    /// works even if the table is damaged.
    pub(crate) async fn currency_of_transfers(&self, table: TableId) -> Result<Option<Currency>, DealerError> {
        let mut first = self.transfers(&TransferQuery::all(TransferScope::Table(table)), None, 1).await?;
        Ok(first.transfers.pop().map(|first| first.transfer.currency))
    }
}

fn last_of_full_page<T>(page: &[T], limit: u32) -> Option<&T> {
    if page.len() >= limit as usize { page.last() } else { None }
}

/// A page of transfers.
#[derive(Clone, Debug)]
pub struct TransferPage {
    /// The transfers, in the order that the query specifies.
    pub transfers: Vec<StoredTransfer>,
    /// The record after which the next page begins, or `None` on the last page.
    pub next: Option<Seq>,
}

/// A payment's caller is stored only inside its record, so a search for a caller decodes every payment of the period.
/// One page examines at most this many. `wallet_service.proto` documents the limit.
const SEARCH_LIMIT: u32 = 4_000;

/// A page of payments.
#[derive(Default)]
pub(crate) struct PaymentPage {
    pub payments: Vec<StoredTransfer>,
    /// The descriptions of the payments that cannot be read.
    pub damaged: Vec<String>,
    /// The payment after which the next page begins, or `None` on the last page.
    pub next: Option<TransferCursor>,
}

impl Dealer {
    /// Returns a page of the payments that match `query` and, if `caller` is set, were made by that caller.
    pub(crate) async fn payments(
        &self,
        query: &PaymentQuery,
        caller: Option<&str>,
        after: Option<&TransferCursor>,
        size: u32,
    ) -> Result<PaymentPage, DealerError> {
        let _permit = self.state.permits.acquire_list().await?;
        let limit = if caller.is_some() { SEARCH_LIMIT } else { size };
        let rows = self.store().parts().wallet_lists.payments(query, after, limit).await?;

        let mut page = PaymentPage::default();
        for (examined, row) in (1..).zip(rows) {
            let cursor = TransferCursor::from_transfer(&row);
            match WalletRecord::decode(&row.stored.record.bytes).map_err(DealerError::from) {
                Ok(record) if caller.is_none_or(|name| record.origin.caller == name) => page.payments.push(row),
                Ok(_) => {}
                Err(DealerError::Corrupt(_)) => {
                    page.damaged.push(format!("transfer {} of the wallet {}", cursor.seq.0, cursor.wallet));
                }
                Err(error) => return Err(error),
            }

            let is_full = page.payments.len() + page.damaged.len() == size as usize;
            if is_full || examined == limit {
                page.next = Some(cursor);
                break;
            }
            tokio::task::consume_budget().await;
        }
        Ok(page)
    }
}
