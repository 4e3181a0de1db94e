//! `razz-dealer report books` without a period: compares the payments with the stored balances.

use super::scope::{SCAN_TIMEOUT, ScopeArgs};
use crate::cli::args::currencies::{SelectedCurrency, read_room};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::office::empty_result::explain_empty_result;
use crate::cli::office::options::Format;
use crate::cli::office::printer::{ListLayout, format_thousands};
use crate::cli::office::service::Service;
use crate::cli::output::warn;
use crate::client::RoomCurrencies;
use crate::lists::books::{CURRENT_BOOKS, split_current_books};
use crate::pb;

pub(super) async fn run(args: &ScopeArgs) -> anyhow::Result<u8> {
    let format = args.list.format();
    let service = args.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let (selected, room) = if args.currency.given().is_some() {
        (Some(args.select_currency(&service).await?), RoomCurrencies::default())
    } else {
        let room = read_room(|request| service.call(request)).await?.unwrap_or_default();
        (SelectedCurrency::select(None, room.clone(), false).ok(), room)
    };

    let given = args.currency.given().map(ToString::to_string);
    let request = pb::GetBooksRequest { all_currencies: given.is_none(), currency: given.unwrap_or_default() };
    let response = service.call(request.clone()).await?;
    let currency_count = response.currency_count;
    let mut rows = split_current_books(&request.currency, response);
    add_omitted_cash(&service, &room, currency_count, &mut rows).await?;

    let unbalanced: Vec<_> = rows.iter().filter(|books| books.difference != 0).cloned().collect();
    let names: Vec<_> = unbalanced.iter().map(|books| books.currency.as_str()).collect();
    let verdict = if unbalanced.is_empty() { "The books agree" } else { "The books differ" };

    // Programs read one set of figures from CSV and JSON, so the other currencies affect only the verdict.
    if let Some(selected) = selected.filter(|_| format != Format::Text || rows.len() == 1) {
        let books = rows.into_iter().find(|books| books.currency == selected.name).unwrap_or_default();
        let is_empty = unbalanced.is_empty() && books.deposits == 0;
        if is_empty {
            explain_empty_result(&service, Some(&selected), &[], Some("this currency has never had a deposit")).await;
        }
        let layout = ListLayout::new(if is_empty { "The books are empty" } else { verdict }, Some(&selected));
        with_figures(layout.with_json_field("unbalanced_currencies", names), &books).print_totals(format);
    } else {
        let mut layout = ListLayout::new(verdict, None).with_json_field("unbalanced_currencies", names).with_total(
            "currency_count",
            "Currencies checked",
            currency_count,
        );
        // The default currency has a row even if it is unused.
        rows.retain(|books| !books.currency.is_empty() || books.deposits != 0 || books.difference != 0);
        if format == Format::Text && room.tournament_count > 0 {
            rows.retain(|books| room.is_cash(&books.currency) || books.difference != 0);
            let label = "  of tournaments, listed only if they differ";
            layout = layout.with_rare_total("tournament_count", label, room.tournament_count);
        }
        if format != Format::Text && usize::try_from(currency_count).is_ok_and(|count| count > rows.len() + 1) {
            warn("the dealer lists at most 10,000 currencies, so some tournaments whose books agree are left out");
        }
        layout.print_rows(format, CURRENT_BOOKS, &rows);
    }

    for books in &unbalanced {
        let name = if books.currency.is_empty() { "the default currency" } else { &books.currency };
        let chips = format_thousands(books.difference);
        warn(&format!("the books differ by {chips} in {name}: run `razz-dealer reconcile` to find the cause"));
    }
    Ok(if unbalanced.is_empty() { CLEAN } else { FINDING })
}

/// Adds the rows of the cash currencies that did not fit into the response.
async fn add_omitted_cash(
    service: &Service,
    room: &RoomCurrencies,
    currency_count: i64,
    rows: &mut Vec<pb::CurrencyBooks>,
) -> anyhow::Result<()> {
    if usize::try_from(currency_count).is_ok_and(|count| count > rows.len()) {
        for currency in room.cash.iter().map(|cash| &cash.name) {
            if rows.iter().all(|books| books.currency != *currency) {
                let request = pb::GetBooksRequest { currency: currency.clone(), all_currencies: false };
                rows.extend(split_current_books(currency, service.call(request).await?));
            }
        }
    }
    Ok(())
}

fn with_figures(layout: ListLayout, books: &pb::CurrencyBooks) -> ListLayout {
    layout
        .with_total("deposits", "Deposits", books.deposits)
        .with_total("withdrawals", "less withdrawals", books.withdrawals)
        .with_total("in_wallets", "less wallets of players", books.in_wallets)
        .with_total("at_seats", "less seats and pots", books.at_seats)
        .with_total("uncollected_rake", "less uncollected rake", books.uncollected_rake)
        .with_total("in_house_wallet", "less wallet of the house", books.in_house_wallet)
        .with_rare_total("in_prize_pool", "less prize pool", books.in_prize_pool)
        .with_total("difference", "Difference", books.difference)
}
