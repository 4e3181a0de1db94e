//! Parses the requests and builds the responses for the books, statements, balances and currencies.

use std::collections::BTreeMap;
use std::ops::Bound;

use super::fields::{BadRequest, ValidateAll, invalid_field, parse_currency, parse_owner_id, parse_player_id};
use super::pages::{
    decode_token, encode_token, invalid_token, parse_currencies, parse_optional, parse_page_size, parse_timestamp,
};
use super::reports::{coverage_to_proto, encode_page_token};
use crate::dealer::{BalancesPage, BalancesQuery, ReportQuery};
use crate::engine::{Currencies, Currency, Micros, PlayerId};
use crate::ledger::{Party, Purpose};
use crate::pb;
use crate::pb::timestamp;
use crate::reports::{Balances, BalancesReport, BooksRow, Coverage, Finality, PeriodBooks, RoomCurrency};
use crate::store::reports::{Books, saturating_i64};

/// Each tournament has its own currency, so this limit keeps a response below gRPC's default maximum of 4 MiB.
/// `report_service.proto` documents it.
const MAX_OTHER_CURRENCIES: usize = 10_000;

pub fn parse_statement_player(id: &str) -> Result<PlayerId, BadRequest> {
    if Party::of(id) != Party::Player {
        return Err(invalid_field(
            "player_id",
            "the ID of a player. The books show the chips of the house and of the prize pool",
        ));
    }
    parse_player_id("player_id", id)
}

pub fn parse_books_request(request: &pb::GetBooksRequest) -> Result<Currencies, BadRequest> {
    parse_currencies("", &request.currency, request.all_currencies)
}

pub fn books_response(currencies: &Currencies, mut books: BTreeMap<String, Books>) -> pb::GetBooksResponse {
    let selected = currencies.single_currency().map_or("", Currency::as_str);
    let first = currency_books(selected, &books.remove(selected).unwrap_or_default());

    let mut others: Vec<_> = books.iter().map(|(currency, books)| currency_books(currency, books)).collect();
    let currency_count = if *currencies == Currencies::All { others.len() + 1 } else { 0 };
    others.sort_by_key(|books| books.difference == 0);
    others.truncate(MAX_OTHER_CURRENCIES);

    pb::GetBooksResponse {
        deposits: first.deposits,
        withdrawals: first.withdrawals,
        in_wallets: first.in_wallets,
        at_seats: first.at_seats,
        uncollected_rake: first.uncollected_rake,
        in_house_wallet: first.in_house_wallet,
        in_prize_pool: first.in_prize_pool,
        difference: first.difference,
        other_currencies: others,
        currency_count: currency_count.try_into().unwrap_or(i64::MAX),
    }
}

fn currency_books(currency: &str, books: &Books) -> pb::CurrencyBooks {
    pb::CurrencyBooks {
        currency: currency.to_owned(),
        deposits: saturating_i64(books.deposits),
        withdrawals: saturating_i64(books.withdrawals),
        in_wallets: saturating_i64(books.in_wallets),
        at_seats: saturating_i64(books.at_seats),
        uncollected_rake: saturating_i64(books.uncollected_rake),
        in_house_wallet: saturating_i64(books.in_house_wallet),
        in_prize_pool: saturating_i64(books.in_prize_pool),
        difference: saturating_i64(books.difference()),
    }
}

pub fn period_books_response(
    query: &ReportQuery,
    books: &PeriodBooks,
    counted: Coverage,
) -> pb::GetPeriodBooksResponse {
    let mut rows = books.rows();
    pb::GetPeriodBooksResponse {
        rows: query.page_rows(&mut rows).iter().map(|row| books_row(&query.currency, row, counted)).collect(),
        next_page_token: encode_page_token(query.next_page(rows.len(), counted)),
        total: Some(books_row(&query.currency, &books.total(), counted)),
        coverage: Some(coverage_to_proto(counted)),
    }
}

pub fn statement_response(
    query: &ReportQuery,
    player: &PlayerId,
    books: &PeriodBooks,
    counted: Coverage,
) -> pb::GetStatementResponse {
    let mut rows = books.rows();
    pb::GetStatementResponse {
        rows: query.page_rows(&mut rows).iter().map(|row| statement_row(query, player, row, counted)).collect(),
        next_page_token: encode_page_token(query.next_page(rows.len(), counted)),
        total: Some(statement_row(query, player, &books.total(), counted)),
        coverage: Some(coverage_to_proto(counted)),
    }
}

pub(crate) fn books_row(currency: &Currency, row: &BooksRow, counted: Coverage) -> pb::BooksRow {
    let [start_time, end_time] = row.period.bounds().map(|time| time.map(timestamp));
    let paid = |purpose| saturating_i64(row.movements.payments(purpose));
    pb::BooksRow {
        day: row.day.map_or_default(|day| day.to_string()),
        start_time,
        end_time,
        opening: Some(balances_to_proto(&row.opening)),
        deposits: saturating_i64(row.movements.deposits),
        withdrawals: saturating_i64(row.movements.withdrawals),
        bonuses: paid(Purpose::Bonus),
        refunds: paid(Purpose::Refund),
        entries: paid(Purpose::Entry),
        returned_entries: paid(Purpose::ReturnedEntry),
        prizes: paid(Purpose::Prize),
        fees: paid(Purpose::Fee),
        corrections: paid(Purpose::Correction),
        guarantees: paid(Purpose::Guarantee),
        rake: saturating_i64(row.movements.rake),
        closing: Some(balances_to_proto(&row.closing())),
        currency: currency.to_string(),
        provisional: row.finality.is_provisional(counted),
        standby_behind: row.finality == Finality::StandbyBehind,
    }
}

fn statement_row(query: &ReportQuery, player: &PlayerId, row: &BooksRow, counted: Coverage) -> pb::StatementRow {
    let books = books_row(&query.currency, row, counted);
    pb::StatementRow {
        day: books.day,
        start_time: books.start_time,
        end_time: books.end_time,
        opening: books.opening,
        deposits: books.deposits,
        withdrawals: books.withdrawals,
        bonuses: books.bonuses,
        refunds: books.refunds,
        entries: books.entries,
        returned_entries: books.returned_entries,
        prizes: books.prizes,
        fees: books.fees,
        corrections: books.corrections,
        result: saturating_i64(row.movements.result),
        closing: books.closing,
        currency: books.currency,
        provisional: books.provisional,
        standby_behind: books.standby_behind,
        player_id: player.to_string(),
    }
}

fn balances_to_proto(balances: &Balances) -> pb::ChipBalances {
    pb::ChipBalances {
        in_wallets: saturating_i64(balances.in_wallets),
        at_seats: saturating_i64(balances.at_seats),
        uncollected_rake: saturating_i64(balances.uncollected_rake),
        in_house_wallet: saturating_i64(balances.in_house_wallet),
        in_prize_pool: saturating_i64(balances.in_prize_pool),
        total: saturating_i64(balances.total()),
    }
}

pub fn parse_balances_query(request: &pb::ListBalancesRequest) -> Result<BalancesQuery, BadRequest> {
    let time = request.time.ok_or_else(|| invalid_field("time", "the time of the balances, such as the end of a day"));
    let (at, currency, size, page) = (
        time.and_then(|time| parse_timestamp("time", &time)),
        parse_currency("currency", &request.currency),
        parse_page_size(request.page_size),
        parse_optional(&request.page_token, decode_balances_token),
    )
        .all()?;
    Ok(BalancesQuery { currency, at, page, size: size as usize })
}

fn decode_balances_token(token: &str) -> Result<BalancesPage, BadRequest> {
    let (time, player) = token.split_once('.').ok_or_else(invalid_token)?;
    let after = hex::decode(player).ok().and_then(|bytes| String::from_utf8(bytes).ok()).ok_or_else(invalid_token)?;
    Ok(BalancesPage { first_read_at: Micros(i64::from_be_bytes(decode_token(time, 'b')?)), after })
}

fn encode_balances_token(first_read_at: Micros, after: &str) -> String {
    format!("{}.{}", encode_token('b', &first_read_at.0.to_be_bytes()), hex::encode(after))
}

pub fn balances_response(query: &BalancesQuery, report: &BalancesReport) -> pb::ListBalancesResponse {
    let (first_read_at, start) = match &query.page {
        Some(page) => (page.first_read_at, Bound::Excluded(page.after.as_str())),
        None => (report.read_at.now, Bound::Unbounded),
    };
    let mut players = report.players.range::<str, _>((start, Bound::Unbounded));
    let balances: Vec<_> = players.by_ref().take(query.size).map(|(id, chips)| build_row(report, id, chips)).collect();

    let next_page_token = match balances.last() {
        Some(last) if players.next().is_some() => encode_balances_token(first_read_at, &last.player_id),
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

pub struct CurrencyQuery {
    pub owner: Option<PlayerId>,
    pub only: Option<Currency>,
    includes_tournaments: bool,
    size: u32,
    /// The last currency of the previous page.
    after: Option<Currency>,
}

pub fn parse_currencies_query(request: &pb::ListCurrenciesRequest) -> Result<CurrencyQuery, BadRequest> {
    let (owner, only, size, after) = (
        parse_optional(&request.player_id, parse_owner_id),
        parse_optional(&request.currency, |name| parse_currency("currency", name)),
        parse_page_size(request.page_size),
        parse_optional(&request.page_token, |token| decode_currency_token(token).ok_or_else(invalid_token)),
    )
        .all()?;
    Ok(CurrencyQuery { owner, only, includes_tournaments: request.include_tournaments, size, after })
}

fn decode_currency_token(token: &str) -> Option<Currency> {
    Currency::new(str::from_utf8(&hex::decode(token.strip_prefix('u')?).ok()?).ok()?)
}

/// `found` must be ordered by name.
pub fn currencies_response(query: &CurrencyQuery, found: &[RoomCurrency]) -> pb::ListCurrenciesResponse {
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
