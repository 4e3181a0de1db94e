//! `razz-dealer report books` without a period: compares the payments with the stored balances.

use super::scope::{SCAN_TIMEOUT, ScopeArgs};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::office::empty_result::explain_empty_result;
use crate::cli::office::options::Format;
use crate::cli::office::printer::{ListLayout, format_thousands};
use crate::cli::output::warn;
use crate::lists::books::CURRENT_BOOKS;
use crate::pb;

pub(super) async fn run(args: &ScopeArgs) -> anyhow::Result<u8> {
    let (currency, format) = (args.currency.name(), args.list.format());
    let all_currencies = !args.currency.is_given();
    let service = args.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let response = service.call(pb::GetBooksRequest { currency: currency.to_owned(), all_currencies }).await?;

    let currency_count = response.currency_count;
    let rows = into_rows(currency, response);
    let unbalanced: Vec<_> = rows.iter().filter(|books| books.difference != 0).collect();
    let verdict = if unbalanced.is_empty() { "The books agree" } else { "The books differ" };

    if format == Format::Text && rows.len() > 1 {
        ListLayout::new(verdict, None)
            .with_total("currency_count", "Currencies checked", currency_count)
            .print_rows_as_text(CURRENT_BOOKS, &rows);
    } else {
        // Programs read one set of figures from CSV and JSON, so the other currencies affect only the verdict.
        let is_empty = unbalanced.is_empty() && rows[0].deposits == 0;
        if is_empty {
            explain_empty_result(&service, Some(currency), &[], Some("this currency has never had a deposit")).await;
        }
        let names: Vec<_> = unbalanced.iter().map(|books| books.currency.as_str()).collect();
        let layout = ListLayout::new(if is_empty { "The books are empty" } else { verdict }, Some(currency))
            .with_currency_chosen(args.currency.is_given())
            .with_json_field("unbalanced_currencies", names);
        with_figures(layout, &rows[0]).print_totals(format, &service).await;
    }

    for books in &unbalanced {
        let name = if books.currency.is_empty() { "the default currency" } else { &books.currency };
        let chips = format_thousands(books.difference);
        warn(&format!("the books differ by {chips} in {name}: run `razz-dealer reconcile` to find the cause"));
    }
    Ok(if unbalanced.is_empty() { CLEAN } else { FINDING })
}

/// Returns the books of the requested `currency`, followed by those of the others.
fn into_rows(currency: &str, response: pb::GetBooksResponse) -> Vec<pb::CurrencyBooks> {
    let requested = pb::CurrencyBooks {
        currency: currency.to_owned(),
        deposits: response.deposits,
        withdrawals: response.withdrawals,
        in_wallets: response.in_wallets,
        at_seats: response.at_seats,
        uncollected_rake: response.uncollected_rake,
        in_house_wallet: response.in_house_wallet,
        difference: response.difference,
    };
    std::iter::once(requested).chain(response.other_currencies).collect()
}

fn with_figures(layout: ListLayout, books: &pb::CurrencyBooks) -> ListLayout {
    layout
        .with_total("deposits", "Deposits", books.deposits)
        .with_total("withdrawals", "less withdrawals", books.withdrawals)
        .with_total("in_wallets", "less wallets of players", books.in_wallets)
        .with_total("at_seats", "less seats and pots", books.at_seats)
        .with_total("uncollected_rake", "less uncollected rake", books.uncollected_rake)
        .with_total("in_house_wallet", "less wallet of the house", books.in_house_wallet)
        .with_total("difference", "Difference", books.difference)
}
