//! Parses the request of `ListBalances` and builds its response.

use std::ops::Bound;

use super::fields::{BadRequest, ValidateAll, invalid_field};
use super::ids::parse_currency;
use super::pages::{decode_token, encode_token, invalid_token, parse_optional, parse_page_size, parse_timestamp};
use super::reports::coverage_to_proto;
use super::tables::timestamp;
use crate::dealer::{BalancesPage, BalancesQuery};
use crate::engine::Micros;
use crate::pb;
use crate::reports::{Balances, BalancesReport, Finality};
use crate::store::reports::saturating_i64;

pub fn parse_query(request: &pb::ListBalancesRequest) -> Result<BalancesQuery, BadRequest> {
    let time = request.time.ok_or_else(|| invalid_field("time", "the time of the balances, such as the end of a day"));
    let (at, currency, size, page) = (
        time.and_then(|time| parse_timestamp("time", &time)),
        parse_currency("currency", &request.currency),
        parse_page_size(request.page_size),
        parse_optional(&request.page_token, decode_page_token),
    )
        .all()?;
    Ok(BalancesQuery { currency, at, page, size: size as usize })
}

fn decode_page_token(token: &str) -> Result<BalancesPage, BadRequest> {
    let (time, player) = token.split_once('.').ok_or_else(invalid_token)?;
    let after = hex::decode(player).ok().and_then(|bytes| String::from_utf8(bytes).ok()).ok_or_else(invalid_token)?;
    Ok(BalancesPage { first_read_at: Micros(i64::from_be_bytes(decode_token(time, 'b')?)), after })
}

fn encode_page_token(first_read_at: Micros, after: &str) -> String {
    format!("{}.{}", encode_token('b', &first_read_at.0.to_be_bytes()), hex::encode(after))
}

pub fn build_response(query: &BalancesQuery, report: &BalancesReport) -> pb::ListBalancesResponse {
    let (first_read_at, start) = match &query.page {
        Some(page) => (page.first_read_at, Bound::Excluded(page.after.as_str())),
        None => (report.read_at.now, Bound::Unbounded),
    };
    let mut players = report.players.range::<str, _>((start, Bound::Unbounded));
    let balances: Vec<_> = players.by_ref().take(query.size).map(|(id, chips)| build_row(report, id, chips)).collect();

    let next_page_token = match balances.last() {
        Some(last) if players.next().is_some() => encode_page_token(first_read_at, &last.player_id),
        _ => String::new(),
    };
    pb::ListBalancesResponse {
        balances,
        next_page_token,
        total: Some(build_row(report, "", &report.total)),
        coverage: Some(coverage_to_proto(report.coverage)),
        in_prize_pool: saturating_i64(report.total.in_prize_pool),
    }
}

fn build_row(report: &BalancesReport, player: &str, chips: &Balances) -> pb::PlayerBalance {
    let finality = report.read_at.finality_until(report.at);
    pb::PlayerBalance {
        player_id: player.to_owned(),
        currency: report.currency.to_string(),
        time: Some(timestamp(report.at)),
        in_wallet: saturating_i64(chips.in_wallets),
        at_seats: saturating_i64(chips.at_seats),
        total: saturating_i64(chips.in_wallets + chips.at_seats),
        provisional: finality.is_provisional(report.coverage),
        standby_behind: finality == Finality::StandbyBehind,
    }
}
