//! Parses the filters, page sizes and page tokens of lists. A page token encodes where the next page starts.

use super::fields::{All, BadRequest, wrong};
use super::ids::{chips, currency, player_id, table_id};
use crate::dealer::Place;
use crate::engine::{Currencies, Micros};
use crate::ledger::{Seq, TableId};
use crate::pb;
use crate::store::{LobbyFilter, TransferQuery, TransfersOf};

/// The default and the maximum page size.
const PAGE: (u32, i32) = (100, 1000);

pub fn page_size(size: i32) -> Result<u32, BadRequest> {
    let (usual, most) = PAGE;
    match u32::try_from(size) {
        Ok(0) => Ok(usual),
        Ok(given) if size <= most => Ok(given),
        _ => Err(wrong("page_size", format!("from 1 to {most}, or no value for the default of {usual}"))),
    }
}

/// Parses an optional string field with `read`. Returns `None` if the field is empty.
pub(super) fn given<T>(text: &str, read: impl FnOnce(&str) -> Result<T, BadRequest>) -> Result<Option<T>, BadRequest> {
    if text.is_empty() { Ok(None) } else { read(text).map(Some) }
}

/// Parses the `currency` and `all_currencies` fields of a list request. `prefix` is their path in the request.
pub(super) fn currencies(prefix: &str, name: &str, all: bool) -> Result<Currencies, BadRequest> {
    let field = format!("{prefix}currency");
    match (all, name) {
        (false, _) => currency(&field, name).map(Currencies::One),
        (true, "") => Ok(Currencies::All),
        (true, _) => Err(wrong(&field, format!("no value if {prefix}all_currencies is set"))),
    }
}

pub fn lobby_filter(request: &pb::ListTablesRequest) -> Result<LobbyFilter, BadRequest> {
    let bet = |field, units| if units == 0 { Ok(None) } else { chips(field, units, 1).map(Some) };
    let (min_small_bet, max_small_bet, player, currencies, viewer) = (
        bet("min_small_bet", request.min_small_bet),
        bet("max_small_bet", request.max_small_bet),
        given(&request.player_id, |text| player_id("player_id", text)),
        currencies("", &request.currency, request.all_currencies),
        given(&request.as_player, |text| player_id("as_player", text)),
    )
        .all()?;
    let (free_seat, closed) = (request.has_free_seat, request.include_closed);
    Ok(LobbyFilter { free_seat, min_small_bet, max_small_bet, player, closed, currencies, viewer })
}

pub fn transfer_query(request: &pb::ListTransfersRequest) -> Result<TransferQuery, BadRequest> {
    let time = |field, time: Option<&prost_types::Timestamp>| time.map(|time| micros(field, time)).transpose();
    let (player, table, from, until) = (
        given(&request.player_id, |text| player_id("player_id", text)),
        given(&request.table_id, table_id),
        time("start_time", request.start_time.as_ref()),
        time("end_time", request.end_time.as_ref()),
    )
        .all()?;
    let of = match (player, table) {
        (Some(player), table) => TransfersOf::Wallet { player, table },
        (None, Some(table)) => TransfersOf::Table(table),
        (None, None) => return Err(wrong("player_id", "a player ID, unless table_id is set")),
    };
    Ok(TransferQuery { of, from, until, oldest_first: request.oldest_first })
}

pub(super) fn micros(field: &str, time: &prost_types::Timestamp) -> Result<Micros, BadRequest> {
    let nanos = u32::try_from(time.nanos).ok().filter(|nanos| *nanos < 1_000_000_000);
    let micros = nanos.and_then(|nanos| time.seconds.checked_mul(1_000_000)?.checked_add(i64::from(nanos / 1000)));
    micros.map(Micros).ok_or_else(|| wrong(field, "a valid timestamp"))
}

/// Decodes a lobby page token into the sort key after which the page starts.
pub fn lobby_page(token: &str) -> Result<Option<Place>, BadRequest> {
    let read = |token: &str| {
        let bytes = token_bytes::<24>(token, 't')?;
        let (mut at, mut table) = ([0; 8], [0; 16]);
        at.copy_from_slice(&bytes[..8]);
        table.copy_from_slice(&bytes[8..]);
        Ok((Micros(i64::from_be_bytes(at)), TableId(table)))
    };
    given(token, read)
}

/// Decodes a page token into the sequence number after which a page of transfers starts.
pub fn transfer_page(token: &str) -> Result<Option<Seq>, BadRequest> {
    given(token, |token| Ok(Seq(u64::from_be_bytes(token_bytes::<8>(token, 'x')?))))
}

/// Encodes the token of the lobby page that starts after the given sort key.
pub fn lobby_token((at, table): Place) -> String {
    token('t', &[&at.0.to_be_bytes()[..], &table.0].concat())
}

/// Encodes the token of the page of transfers that starts after `seq`.
pub fn transfer_token(seq: Seq) -> String {
    token('x', &seq.0.to_be_bytes())
}

pub(super) fn token(kind: char, bytes: &[u8]) -> String {
    format!("{kind}{}", hex::encode(bytes))
}

pub(super) fn token_bytes<const N: usize>(token: &str, kind: char) -> Result<[u8; N], BadRequest> {
    let wrong = || wrong("page_token", "the next_page_token of the previous page, or no value for the first page");
    let mut bytes = [0; N];
    hex::decode_to_slice(token.strip_prefix(kind).ok_or_else(wrong)?, &mut bytes).map_err(|_| wrong())?;
    Ok(bytes)
}
