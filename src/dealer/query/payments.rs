//! Lists the deposits and withdrawals of the whole room.

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::record::WalletRecord;
use crate::store::{PaymentQuery, StoredTransfer, TransferCursor};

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
