//! Parses the request of `ListCurrencies` and builds its response.

use super::fields::{BadRequest, ValidateAll};
use super::ids::{parse_currency, parse_owner_id};
use super::pages::{encode_token, invalid_token, parse_optional, parse_page_size};
use crate::engine::{Currency, PlayerId};
use crate::pb;
use crate::reports::RoomCurrency;

pub struct CurrencyQuery {
    pub owner: Option<PlayerId>,
    pub only: Option<Currency>,
    includes_tournaments: bool,
    size: u32,
    /// The last currency of the previous page.
    after: Option<Currency>,
}

pub fn parse_query(request: &pb::ListCurrenciesRequest) -> Result<CurrencyQuery, BadRequest> {
    let (owner, only, size, after) = (
        parse_optional(&request.player_id, parse_owner_id),
        parse_optional(&request.currency, |name| parse_currency("currency", name)),
        parse_page_size(request.page_size),
        parse_optional(&request.page_token, |token| decode_page_token(token).ok_or_else(invalid_token)),
    )
        .all()?;
    Ok(CurrencyQuery { owner, only, includes_tournaments: request.include_tournaments, size, after })
}

fn decode_page_token(token: &str) -> Option<Currency> {
    Currency::new(str::from_utf8(&hex::decode(token.strip_prefix('u')?).ok()?).ok()?)
}

/// `found` must be ordered by name.
pub fn build_response(query: &CurrencyQuery, found: &[RoomCurrency]) -> pb::ListCurrenciesResponse {
    let is_listed = |it: &&RoomCurrency| query.includes_tournaments || !it.is_tournament;
    let mut rest = found.iter().filter(is_listed).filter(|it| Some(&it.currency) > query.after.as_ref());
    let currencies: Vec<_> = rest.by_ref().take(query.size as usize).map(currency_to_proto).collect();

    let last = currencies.last().filter(|_| rest.next().is_some());
    pb::ListCurrenciesResponse {
        next_page_token: last.map_or_default(|last| encode_token('u', last.name.as_bytes())),
        currencies,
        tournament_count: found.iter().map(|it| i64::from(it.is_tournament)).sum(),
    }
}

pub(crate) fn currency_to_proto(found: &RoomCurrency) -> pb::RoomCurrency {
    pb::RoomCurrency {
        name: found.currency.to_string(),
        tournament: found.is_tournament,
        declared: found.is_declared,
        has_table: found.has_table,
    }
}
