//! Computes the current books, which compare all deposits and withdrawals with the chips that the room holds.
//!
//! The payments of a room's whole life are too many to add up for each call, so their sums come from the reports. The
//! reports lag behind the wallets, so the payments of the log's later entries are added to them.

use std::collections::BTreeMap;

use super::VERSION;
use crate::engine::Currencies;
use crate::ledger::TransferKind;
use crate::store::reports::Books;
use crate::store::{Store, StoreError};
use crate::tlog::LogError;
use crate::tlog::feed::{Content, read_leaf_contents};

/// If the reports lack this many entries, as they do during a rebuild, all payments are added up instead.
const MAX_LATER_LEAVES: u32 = 10_000;

/// Returns the books of each currency that has a wallet, a payment or a table.
///
/// # Errors
/// If the store fails.
pub async fn current_books(store: &dyn Store, currencies: &Currencies) -> Result<BTreeMap<String, Books>, StoreError> {
    match books_from_totals(store, currencies).await? {
        // A difference says that chips are missing. Wrong reports must not cause one, so the payments must confirm it.
        Some(books) if books.values().all(|books| books.difference() == 0) => Ok(books),
        _ => store.parts().reports.books(currencies).await,
    }
}

/// Returns `None` if a payment may be missing from both the totals and the later entries.
async fn books_from_totals(
    store: &dyn Store,
    currencies: &Currencies,
) -> Result<Option<BTreeMap<String, Books>>, StoreError> {
    let counted = store.parts().reports.counted_books(currencies, MAX_LATER_LEAVES).await?;
    if counted.version != VERSION || counted.unreadable > 0 || counted.later_leaves >= MAX_LATER_LEAVES.into() {
        return Ok(None);
    }
    let later = match read_leaf_contents(store, &counted.later_wallet_leaves).await {
        Ok(later) if later.len() == counted.later_wallet_leaves.len() => later,
        Err(LogError::Store(error)) => return Err(error),
        _ => return Ok(None),
    };

    let mut by_currency = counted.books;
    for content in later {
        let Content::Transfer { record, .. } = content else { return Ok(None) };
        let transfer = record.transfer;
        if currencies.single_currency().is_some_and(|wanted| *wanted != transfer.currency) {
            continue;
        }
        let (books, gain) = (by_currency.entry(transfer.currency.to_string()).or_default(), transfer.gain());
        match transfer.kind {
            TransferKind::Deposit => books.deposits += i128::from(gain),
            TransferKind::Withdrawal => books.withdrawals -= i128::from(gain),
            _ => {}
        }
    }
    Ok(Some(by_currency))
}
