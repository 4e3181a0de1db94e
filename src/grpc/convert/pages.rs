//! Parses the filters, page sizes and page tokens of list requests. A page token encodes where the next page starts.

use super::fields::{BadRequest, ValidateAll, invalid_field};
use super::ids::{parse_chips, parse_currency, parse_owner_id, parse_player_id, parse_table_id, parse_uuid};
use crate::dealer::LobbyCursor;
use crate::engine::{Currencies, Micros};
use crate::ledger::{Seq, TableId, WalletKey};
use crate::pb;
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
