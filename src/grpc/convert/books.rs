//! Builds the responses for the books and for statements.

use std::collections::BTreeMap;

use super::fields::{BadRequest, invalid_field};
use super::ids::parse_player_id;
use super::pages::parse_currencies;
use super::reports::{coverage_to_proto, encode_page_token};
use super::tables::timestamp;
use crate::dealer::ReportQuery;
use crate::engine::{Currencies, Currency, PlayerId};
use crate::ledger::{Party, Purpose};
use crate::pb;
use crate::reports::{Balances, BooksRow, Coverage, Finality, PeriodBooks};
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
