//! Parses the filters, page sizes and page tokens of list requests. A page token encodes where the next page starts.

use prost::Message;
use tonic::Response;

use super::fields::{
    BadRequest, ValidateAll, invalid_field, parse_chips, parse_currency, parse_owner_id, parse_player_id,
    parse_table_id, parse_uuid,
};
use crate::dealer::LobbyCursor;
use crate::engine::{Currencies, Micros};
use crate::ledger::{Seq, TableId, WalletKey};
use crate::pb;
use crate::sha256::sha256;
use crate::store::{LobbyFilter, TransferQuery, TransferScope};

/// The default and the maximum page size.
const PAGE_SIZES: (u32, i32) = (100, 1000);

pub fn parse_page_size(size: i32) -> Result<u32, BadRequest> {
    let (default_size, max_size) = PAGE_SIZES;
    match u32::try_from(size) {
        Ok(0) => Ok(default_size),
        Ok(given) if size <= max_size => Ok(given),
        _ => Err(invalid_field(
            "page_size",
            format!("from 1 to {max_size}, or no value for the default of {default_size}"),
        )),
    }
}

/// Parses an optional string field with `read`. Returns `None` if the field is empty.
pub(super) fn parse_optional<T>(
    text: &str,
    read: impl FnOnce(&str) -> Result<T, BadRequest>,
) -> Result<Option<T>, BadRequest> {
    if text.is_empty() { Ok(None) } else { read(text).map(Some) }
}

/// Parses the `currency` and `all_currencies` fields of a list request. Errors put `prefix` before the field names.
pub(super) fn parse_currencies(prefix: &str, name: &str, all: bool) -> Result<Currencies, BadRequest> {
    let field = format!("{prefix}currency");
    match (all, name) {
        (false, _) => parse_currency(&field, name).map(Currencies::One),
        (true, "") => Ok(Currencies::All),
        (true, _) => Err(invalid_field(&field, format!("no value if {prefix}all_currencies is set"))),
    }
}

pub fn parse_lobby_filter(request: &pb::ListTablesRequest) -> Result<LobbyFilter, BadRequest> {
    let bet = |field, units| if units == 0 { Ok(None) } else { parse_chips(field, units, 1).map(Some) };
    let (min_small_bet, max_small_bet, player, currencies, viewer, tables) = (
        bet("min_small_bet", request.min_small_bet),
        bet("max_small_bet", request.max_small_bet),
        parse_optional(&request.player_id, |text| parse_player_id("player_id", text)),
        parse_currencies("", &request.currency, request.all_currencies),
        parse_optional(&request.as_player, |text| parse_player_id("as_player", text)),
        parse_table_ids(&request.table_ids),
    )
        .all()?;
    let free_seat = request.has_free_seat;
    let closed = request.include_closed;
    Ok(LobbyFilter { free_seat, min_small_bet, max_small_bet, player, closed, currencies, viewer, tables })
}

fn parse_table_ids(ids: &[String]) -> Result<Vec<TableId>, BadRequest> {
    let (_, max_size) = PAGE_SIZES;
    if ids.len() > max_size.unsigned_abs() as usize {
        return Err(invalid_field("table_ids", format!("at most {max_size} IDs")));
    }
    (0..).zip(ids).map(|(index, id)| parse_uuid(&format!("table_ids[{index}]"), id).map(TableId)).collect()
}

pub fn parse_transfer_query(request: &pb::ListTransfersRequest) -> Result<TransferQuery, BadRequest> {
    let time = |field, time: Option<&prost_types::Timestamp>| time.map(|time| parse_timestamp(field, time)).transpose();
    let (player, table, from, until) = (
        parse_optional(&request.player_id, parse_owner_id),
        parse_optional(&request.table_id, parse_table_id),
        time("start_time", request.start_time.as_ref()),
        time("end_time", request.end_time.as_ref()),
    )
        .all()?;
    let of = match (player, table) {
        (Some(player), table) => TransferScope::Wallet { key: WalletKey::in_default_currency(&player), table },
        (None, Some(table)) => TransferScope::Table(table),
        (None, None) => return Err(invalid_field("player_id", "a player ID, unless table_id is set")),
    };
    Ok(TransferQuery { of, from, until, oldest_first: request.oldest_first })
}

pub(super) fn parse_timestamp(field: &str, time: &prost_types::Timestamp) -> Result<Micros, BadRequest> {
    pb::read_timestamp(*time).ok_or_else(|| invalid_field(field, "a valid timestamp"))
}

/// Decodes a lobby page token into the sort key after which the page starts.
pub fn decode_lobby_token(token: &str) -> Result<Option<LobbyCursor>, BadRequest> {
    parse_optional(token, |token| {
        let bytes = decode_token::<24>(token, 't')?;
        let mut at = [0; 8];
        let mut table = [0; 16];
        at.copy_from_slice(&bytes[..8]);
        table.copy_from_slice(&bytes[8..]);
        Ok((Micros(i64::from_be_bytes(at)), TableId(table)))
    })
}

/// Decodes a page token into the sequence number after which a page of transfers starts.
pub fn decode_transfer_token(token: &str) -> Result<Option<Seq>, BadRequest> {
    parse_optional(token, |token| Ok(Seq(u64::from_be_bytes(decode_token::<8>(token, 'x')?))))
}

/// Encodes the token of the lobby page that starts after the given sort key.
pub fn encode_lobby_token((at, table): LobbyCursor) -> String {
    encode_token('t', &[&at.0.to_be_bytes()[..], &table.0].concat())
}

/// Encodes the token of the page of transfers that starts after `seq`.
pub fn encode_transfer_token(seq: Seq) -> String {
    encode_token('x', &seq.0.to_be_bytes())
}

pub(super) fn encode_token(kind: char, bytes: &[u8]) -> String {
    format!("{kind}{}", hex::encode(bytes))
}

pub(super) fn decode_token<const N: usize>(token: &str, kind: char) -> Result<[u8; N], BadRequest> {
    let mut bytes = [0; N];
    hex::decode_to_slice(token.strip_prefix(kind).ok_or_else(invalid_token)?, &mut bytes)
        .map_err(|_| invalid_token())?;
    Ok(bytes)
}

pub(super) fn invalid_token() -> BadRequest {
    invalid_field("page_token", "the next_page_token of the previous page, or no value for the first page")
}

// Binds a page token to the list that issued it.
//
// A token is a position, such as "after transfer 4". In another wallet or another order, that position would silently
// skip rows. So each token ends with a hash of its request, without the fields that may change between pages.

/// The character between a token's position and its hash. No position contains it.
const SEPARATOR: char = '_';

/// The request for a page of a list.
pub trait ListRequest: Message + Clone {
    type Response;
    const NAME: &str;

    fn page_token(&mut self) -> &mut String;
    fn next_page_token(response: &mut Self::Response) -> &mut String;
    /// Clears the page token, the page size and the times.
    fn clear_changeable_fields(&mut self);
}

/// Issues the page tokens of one list.
pub struct PageTokens<T: ListRequest> {
    /// The hash of the list.
    hash: String,
    request: std::marker::PhantomData<fn(T)>,
}

impl<T: ListRequest> PageTokens<T> {
    /// Checks that the request's token belongs to the list that it asks for, and reduces the token to its position.
    pub fn check(request: &mut T) -> Result<PageTokens<T>, BadRequest> {
        let mut list = request.clone();
        list.clear_changeable_fields();
        let hash = hex::encode(&sha256(&[T::NAME.as_bytes(), &list.encode_to_vec()])[..8]);
        let token = request.page_token();
        if !token.is_empty() {
            let is_own = |(position, given): &(&str, &str)| !position.is_empty() && *given == hash;
            let Some((position, _)) = token.split_once(SEPARATOR).filter(is_own) else {
                let expected = "the next_page_token of the previous page of the same list. Between pages, only \
                                page_size and the start and end times may change";
                return Err(invalid_field("page_token", expected));
            };
            token.truncate(position.len());
        }
        Ok(PageTokens { hash, request: std::marker::PhantomData })
    }

    /// Turns a position into a token. An empty position marks the last page, and stays empty.
    pub fn issue(&self, position: String) -> String {
        if position.is_empty() { position } else { format!("{position}{SEPARATOR}{}", self.hash) }
    }

    /// Turns the position in a page's `next_page_token` into a token.
    pub fn issue_in(&self, mut page: Response<T::Response>) -> Response<T::Response> {
        let token = T::next_page_token(page.get_mut());
        *token = self.issue(std::mem::take(token));
        page
    }
}

/// Implements `ListRequest`. The brackets hold the paths of the request's times.
macro_rules! lists {
    ($($request:ident => $response:ident $([$($time:tt)+])*,)*) => {
        $(impl ListRequest for pb::$request {
            type Response = pb::$response;
            const NAME: &str = stringify!($request);

            fn page_token(&mut self) -> &mut String {
                &mut self.page_token
            }

            fn next_page_token(response: &mut pb::$response) -> &mut String {
                &mut response.next_page_token
            }

            fn clear_changeable_fields(&mut self) {
                self.page_token.clear();
                self.page_size = 0;
                $(self.$($time)+ = None;)*
            }
        })*
    };
}

lists! {
    GetHandRecordsRequest => GetHandRecordsResponse,
    GetPairReportRequest => GetPairReportResponse [start_time] [end_time],
    GetPeriodBooksRequest => GetPeriodBooksResponse [start_time] [end_time],
    GetRakeReportRequest => GetRakeReportResponse [start_time] [end_time],
    GetStatementRequest => GetStatementResponse [start_time] [end_time],
    ListBalancesRequest => ListBalancesResponse,
    ListCurrenciesRequest => ListCurrenciesResponse,
    ListDeckKeysRequest => ListDeckKeysResponse,
    ListDeckOpeningsRequest => ListDeckOpeningsResponse,
    ListHandsRequest => ListHandsResponse
        [filter.get_or_insert_default().start_time] [filter.get_or_insert_default().end_time],
    ListPaymentsRequest => ListPaymentsResponse [start_time] [end_time],
    ListQuickLossesRequest => ListQuickLossesResponse [start_time] [end_time],
    ListResultsRequest => ListResultsResponse [start_time] [end_time],
    ListSessionsRequest => ListSessionsResponse [start_time] [end_time],
    ListStaffRecordsRequest => ListStaffRecordsResponse,
    ListSuspiciousPairsRequest => ListSuspiciousPairsResponse [start_time] [end_time],
    ListTableChangesRequest => ListTableChangesResponse,
    ListTablesRequest => ListTablesResponse,
    ListTransfersRequest => ListTransfersResponse [start_time] [end_time],
    ListWalletsRequest => ListWalletsResponse,
}
