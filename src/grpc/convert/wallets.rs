//! Parses the requests of `WalletService`: payments, and the filters and page tokens of lists.

use std::ops::Bound;

use super::fields::{
    BadRequest, ValidateAll, invalid_field, parse_chips, parse_currency, parse_owner_id, parse_player_id,
    parse_request_id, parse_text,
};
use super::pages::{
    decode_transfer_token, encode_token, parse_currencies, parse_optional, parse_timestamp, parse_transfer_query,
};
use super::reports::parse_period;
use super::tables::payment_type;
use crate::dealer::RequestId;
use crate::engine::{Currencies, Currency, Micros};
use crate::ledger::{HOUSE, PRIZE_POOL, Purpose, Seq, Transfer, TransferKind, WalletKey};
use crate::pb;
use crate::store::{PaymentQuery, PlayerTransferQuery, TransferCursor, TransferQuery, TransferScope, WalletFilter};

/// The maximum length of a payment's reference, in characters.
const REFERENCE_MAX: usize = 200;

pub fn parse_deposit(request: &pb::DepositRequest) -> Result<Transfer, BadRequest> {
    parse_payment(TransferKind::Deposit, &request.player_id, request.amount, &request.currency, &request.reference)
}

pub fn parse_withdrawal(request: &pb::WithdrawRequest) -> Result<Transfer, BadRequest> {
    parse_payment(TransferKind::Withdrawal, &request.player_id, request.amount, &request.currency, &request.reference)
}

/// The fields that the requests of all internal payments have.
pub struct InternalPayment<'a> {
    pub player_id: &'a str,
    pub amount: i64,
    pub kind: pb::TransferType,
    pub currency: &'a str,
    pub reference: &'a str,
}

/// Returns the requested side of a payment. `allowed` has the purposes of its method.
pub fn parse_internal_payment(request: &InternalPayment<'_>, allowed: [Purpose; 2]) -> Result<Transfer, BadRequest> {
    let &InternalPayment { player_id, amount, kind, currency, reference } = request;
    let purpose = allowed.into_iter().find(|purpose| payment_type(*purpose) == kind);
    let names = allowed.map(|purpose| payment_type(purpose).as_str_name());

    let wrong_owner = match (purpose, player_id == HOUSE) {
        (Some(Purpose::Guarantee), false) => Some("\"house\", which pays every guarantee"),
        (Some(Purpose::Bonus | Purpose::Refund), true) => {
            Some("the ID of a player. To add chips to the house's wallet, use Deposit")
        }
        (Some(purpose), true) if purpose != Purpose::Guarantee => Some("the ID of a player, not of the house"),
        _ => None,
    };
    let transfer = match wrong_owner {
        Some(expected) => Err(invalid_field("player_id", expected)),
        None => parse_payment(TransferKind::Deposit, player_id, amount, currency, reference),
    };

    let (transfer, purpose) = (transfer, purpose.ok_or_else(|| invalid_field("type", names.join(" or ")))).all()?;
    Ok(Transfer { kind: TransferKind::requested_side(purpose), ..transfer })
}

fn parse_payment(
    kind: TransferKind,
    player: &str,
    amount: i64,
    name: &str,
    reference: &str,
) -> Result<Transfer, BadRequest> {
    if player == PRIZE_POOL {
        return Err(invalid_field(
            "player_id",
            "the ID of a player. The pool changes only by PayIntoPool and PayFromPool",
        ));
    }
    let (player, chips, currency, reference) = (
        parse_player_id("player_id", player),
        parse_chips("amount", amount, 1),
        parse_currency("currency", name),
        parse_optional(reference, |reference| parse_text("reference", reference, REFERENCE_MAX)),
    )
        .all()?;
    Ok(Transfer { player, chips, kind, currency, reference, other_player: None })
}

/// Parses the optional `expected_seq` of a payment.
pub fn parse_wallet_seq(seq: Option<i32>) -> Result<Option<Seq>, BadRequest> {
    let seq = seq.map(|seq| u64::try_from(seq).map(Seq)).transpose();
    seq.map_err(|_| invalid_field("expected_seq", "the seq of the wallet, which is 0 for a new wallet, or no value"))
}

pub fn parse_wallet_key(request: &pb::GetWalletRequest) -> Result<WalletKey, BadRequest> {
    let (player, currency) =
        (parse_owner_id(&request.player_id), parse_currency("currency", &request.currency)).all()?;
    Ok(WalletKey::new(&player, &currency))
}

pub fn parse_wallet_filter(request: &pb::ListWalletsRequest) -> Result<WalletFilter, BadRequest> {
    let owner = parse_optional(&request.player_id, parse_owner_id);
    Ok(match (owner, parse_currencies("", &request.currency, request.all_currencies)).all()? {
        (Some(owner), Currencies::One(currency)) => WalletFilter::Key(WalletKey::new(&owner, &currency)),
        (Some(owner), Currencies::All) => WalletFilter::Owner(owner),
        (None, Currencies::One(currency)) => WalletFilter::Currency(currency),
        (None, Currencies::All) => WalletFilter::All,
    })
}

/// A query for a list of transfers, with the position at which the page starts.
pub enum TransferPageQuery {
    /// Transfers in one currency. The query specifies a player rather than a wallet key, because the key can depend on
    /// the table's currency.
    InCurrency { query: TransferQuery, currency: Currency, after: Option<Seq> },
    /// One player's transfers in all currencies.
    OfOwner { query: PlayerTransferQuery, after: Option<TransferCursor> },
    /// The deposit or withdrawal with a request ID, if it was stored during `period`.
    Payment { wallet: WalletKey, id: RequestId, period: (Bound<Micros>, Bound<Micros>) },
}

pub fn parse_transfer_page(request: &pb::ListTransfersRequest) -> Result<TransferPageQuery, BadRequest> {
    if !request.request_id.is_empty() {
        return parse_payment_lookup(request);
    }

    let query = parse_transfer_query(request);
    let currency = parse_currencies("", &request.currency, request.all_currencies);
    if request.all_currencies
        && let Ok(TransferQuery { of: TransferScope::Wallet { key, table: None }, from, until, oldest_first }) = query
    {
        let (_, after) = (currency, parse_optional(&request.page_token, decode_transfer_cursor)).all()?;
        return Ok(TransferPageQuery::OfOwner {
            query: PlayerTransferQuery { owner: key.owner(), from, until, oldest_first },
            after,
        });
    }

    let (query, currency, after) = (query, currency, decode_transfer_token(&request.page_token)).all()?;
    Ok(TransferPageQuery::InCurrency {
        query,
        currency: currency.single_currency().cloned().unwrap_or_default(),
        after,
    })
}

fn parse_payment_lookup(request: &pb::ListTransfersRequest) -> Result<TransferPageQuery, BadRequest> {
    let unset = |field, is_set: bool, why| {
        if is_set { Err(invalid_field(field, format!("no value if request_id is set, because {why}"))) } else { Ok(()) }
    };
    let bound = |field, time: Option<_>, kind: fn(Micros) -> Bound<Micros>| {
        time.map_or(Ok(Bound::Unbounded), |time| parse_timestamp(field, &time).map(kind))
    };

    let (player, currency, id, from, until, ..) = (
        parse_owner_id(&request.player_id),
        parse_currency("currency", &request.currency),
        parse_request_id(&request.request_id),
        bound("start_time", request.start_time, Bound::Included),
        bound("end_time", request.end_time, Bound::Excluded),
        unset("table_id", !request.table_id.is_empty(), "a deposit or withdrawal belongs to no table"),
        unset("all_currencies", request.all_currencies, "a request ID is unique only within one wallet"),
        unset("page_token", !request.page_token.is_empty(), "the list has at most one transfer"),
    )
        .all()?;

    Ok(TransferPageQuery::Payment { wallet: WalletKey::new(&player, &currency), id, period: (from, until) })
}

/// Parses the filter of a list of payments, and the position after which the page starts.
pub fn parse_payment_page(
    request: &pb::ListPaymentsRequest,
) -> Result<(PaymentQuery, Option<TransferCursor>), BadRequest> {
    let (currencies, [from, until], after) = (
        parse_currencies("", &request.currency, request.all_currencies),
        parse_period([request.start_time, request.end_time]),
        parse_optional(&request.page_token, decode_transfer_cursor),
    )
        .all()?;
    let (oldest_first, includes_house) = (request.oldest_first, request.include_house_payments);
    Ok((PaymentQuery { currencies, from, until, oldest_first, includes_house }, after))
}

/// Encodes the token of the page that starts after the wallet `key`.
pub fn encode_wallet_token(key: &WalletKey) -> String {
    encode_token('w', key.as_str().as_bytes())
}

pub fn decode_wallet_token(token: &str) -> Result<Option<WalletKey>, BadRequest> {
    parse_optional(token, |token| decode_variable_length_token(token, 'w', decode_wallet_key))
}

/// Encodes the token of the page that starts after the given transfer.
pub fn encode_transfer_cursor(TransferCursor { stored_at, wallet, seq }: &TransferCursor) -> String {
    encode_token('y', &[&stored_at.0.to_be_bytes(), &seq.0.to_be_bytes(), wallet.as_str().as_bytes()].concat())
}

fn decode_transfer_cursor(token: &str) -> Result<TransferCursor, BadRequest> {
    decode_variable_length_token(token, 'y', |bytes| {
        let (&at, rest) = bytes.split_first_chunk()?;
        let (&seq, key) = rest.split_first_chunk()?;
        let stored_at = Micros(i64::from_be_bytes(at));
        let seq = Seq(u64::from_be_bytes(seq));
        Some(TransferCursor { stored_at, wallet: decode_wallet_key(key)?, seq })
    })
}

fn decode_wallet_key(bytes: &[u8]) -> Option<WalletKey> {
    WalletKey::parse(str::from_utf8(bytes).ok()?)
}

/// Decodes a variable-length page token.
fn decode_variable_length_token<T>(
    token: &str,
    kind: char,
    read: impl FnOnce(&[u8]) -> Option<T>,
) -> Result<T, BadRequest> {
    let value = token.strip_prefix(kind).and_then(|digits| read(&hex::decode(digits).ok()?));
    value.ok_or_else(|| {
        invalid_field("page_token", "the next_page_token of the previous page, or no value for the first page")
    })
}
