//! Parses the requests of `WalletService`: deposits, withdrawals, and the filters and page tokens of lists.

use super::fields::{All, BadRequest, wrong};
use super::ids::{chips, currency, player_id, text};
use super::pages::{currencies, given, token, transfer_page, transfer_query};
use crate::engine::{Currencies, Currency, Micros, PlayerId};
use crate::ledger::{Seq, Transfer, TransferKind};
use crate::pb;
use crate::store::{OwnerTransfers, TransferCursor, TransferQuery, TransfersOf, WalletFilter};

/// The maximum length of a payment's reference, in characters.
const REFERENCE_MAX: usize = 200;

pub fn deposit(request: &pb::DepositRequest) -> Result<Transfer, BadRequest> {
    payment(TransferKind::Deposit, &request.player_id, request.amount, &request.currency, &request.reference)
}

pub fn withdrawal(request: &pb::WithdrawRequest) -> Result<Transfer, BadRequest> {
    payment(TransferKind::Withdrawal, &request.player_id, request.amount, &request.currency, &request.reference)
}

fn payment(kind: TransferKind, player: &str, amount: i64, name: &str, reference: &str) -> Result<Transfer, BadRequest> {
    let (player, chips, currency, reference) = (
        player_id("player_id", player),
        chips("amount", amount, 1),
        currency("currency", name),
        given(reference, |reference| text("reference", reference, REFERENCE_MAX)),
    )
        .all()?;
    Ok(Transfer { player, chips, kind, currency, reference })
}

pub fn wallet_key(request: &pb::GetWalletRequest) -> Result<PlayerId, BadRequest> {
    let (player, currency) =
        (player_id("player_id", &request.player_id), currency("currency", &request.currency)).all()?;
    Ok(player.wallet_key(&currency))
}

pub fn wallet_filter(request: &pb::ListWalletsRequest) -> Result<WalletFilter, BadRequest> {
    let owner = given(&request.player_id, |text| player_id("player_id", text));
    Ok(match (owner, currencies("", &request.currency, request.all_currencies)).all()? {
        (Some(owner), Currencies::One(currency)) => WalletFilter::Key(owner.wallet_key(&currency)),
        (Some(owner), Currencies::All) => WalletFilter::Owner(owner),
        (None, Currencies::One(currency)) => WalletFilter::Currency(currency),
        (None, Currencies::All) => WalletFilter::All,
    })
}

/// A query for a list of transfers, with the position at which the page starts.
pub enum TransferList {
    /// Transfers in one currency. The query specifies the owner, because the wallet's key can depend on the table.
    InCurrency { query: TransferQuery, currency: Currency, after: Option<Seq> },
    /// One player's transfers in all currencies.
    OfOwner { query: OwnerTransfers, after: Option<TransferCursor> },
}

pub fn transfer_list(request: &pb::ListTransfersRequest) -> Result<TransferList, BadRequest> {
    let (query, currency) = (transfer_query(request), currencies("", &request.currency, request.all_currencies));
    if request.all_currencies
        && let Ok(TransferQuery { of: TransfersOf::Wallet { player, table: None }, from, until, oldest_first }) = query
    {
        let (_, after) = (currency, given(&request.page_token, transfer_cursor)).all()?;
        return Ok(TransferList::OfOwner { query: OwnerTransfers { owner: player, from, until, oldest_first }, after });
    }
    let (query, currency, after) = (query, currency, transfer_page(&request.page_token)).all()?;
    Ok(TransferList::InCurrency { query, currency: currency.only().cloned().unwrap_or_default(), after })
}

/// Encodes the token of the page that starts after the wallet `key`.
pub fn wallet_token(key: &PlayerId) -> String {
    token('w', key.as_str().as_bytes())
}

pub fn wallet_page(token: &str) -> Result<Option<PlayerId>, BadRequest> {
    given(token, |token| read_token(token, 'w', read_key))
}

/// Encodes the token of the page that starts after the given transfer.
pub fn transfer_cursor_token(TransferCursor { stored_at, wallet, seq }: &TransferCursor) -> String {
    token('y', &[&stored_at.0.to_be_bytes(), &seq.0.to_be_bytes(), wallet.as_str().as_bytes()].concat())
}

fn transfer_cursor(token: &str) -> Result<TransferCursor, BadRequest> {
    read_token(token, 'y', |bytes| {
        let (&at, rest) = bytes.split_first_chunk()?;
        let (&seq, key) = rest.split_first_chunk()?;
        let (stored_at, seq) = (Micros(i64::from_be_bytes(at)), Seq(u64::from_be_bytes(seq)));
        Some(TransferCursor { stored_at, wallet: read_key(key)?, seq })
    })
}

fn read_key(bytes: &[u8]) -> Option<PlayerId> {
    PlayerId::from_wallet_key(str::from_utf8(bytes).ok()?)
}

/// Decodes a variable-length page token.
fn read_token<T>(token: &str, kind: char, read: impl FnOnce(&[u8]) -> Option<T>) -> Result<T, BadRequest> {
    let value = token.strip_prefix(kind).and_then(|digits| read(&hex::decode(digits).ok()?));
    value.ok_or_else(|| wrong("page_token", "the next_page_token of the previous page, or no value for the first page"))
}
