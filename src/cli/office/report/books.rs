//! The reports of where the chips are: `report books`, `report statement` and `report balances`.

use anyhow::Context;

use super::scope::{SCAN_TIMEOUT, ScopeArgs, report_layout};
use crate::cli::args::currencies::{SelectedCurrency, read_room};
use crate::cli::args::times::{Time, ZoneArgs, now_in};
use crate::cli::args::{parse_player, times};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::office::empty_result::explain_empty_result;
use crate::cli::office::options::{CurrencyArgs, Format, ListArgs};
use crate::cli::office::printer::{ListLayout, format_thousands};
use crate::cli::office::service::{Pages, Service, ServiceArgs};
use crate::cli::output::warn;
use crate::client::{ListCall, RoomCurrencies};
use crate::engine::PlayerId;
use crate::lists::books::{CURRENT_BOOKS, STANDBY_NOTE, split_current_books};
use crate::lists::{Column, books};
use crate::pb;

/// Options of `report books`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct BooksArgs {
    /// Print a row for each day.
    #[arg(long, value_name = "WHAT")]
    by: Option<Grouping>,
    #[command(flatten)]
    scope: ScopeArgs,
}

#[derive(Clone, Copy, Debug, clap::ValueEnum)]
enum Grouping {
    Day,
}

/// Options of `report statement`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct StatementArgs {
    /// The ID of the player.
    #[arg(value_name = "PLAYER_ID", value_parser = parse_player)]
    player: PlayerId,
    #[command(flatten)]
    args: BooksArgs,
}

impl BooksArgs {
    async fn print<L: ListCall>(
        &self,
        layout: ListLayout,
        columns: &[Column<L::Row>],
        pages: Pages<'_, L>,
        check_page: impl Fn(Vec<L::Row>) -> anyhow::Result<Vec<L::Row>>,
    ) -> anyhow::Result<u8> {
        let format = self.scope.list.format();
        // In text, a single row would only repeat the totals.
        if format == Format::Text && self.by.is_none() {
            layout.print_totals(format);
            return Ok(layout.exit_code());
        }
        layout.print(format, columns, pages, check_page).await
    }
}

pub(super) async fn report_books(args: &BooksArgs) -> anyhow::Result<u8> {
    let scope = &args.scope;
    if args.by.is_none() && !scope.period.is_limited() {
        return run(scope).await;
    }

    let period = scope.period()?;
    let service = scope.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let selected = scope.select_currency(&service).await?;
    let [start_time, end_time] = period.bounds();
    let request = pb::GetPeriodBooksRequest {
        start_time,
        end_time,
        currency: selected.name.clone(),
        by_day: args.by.is_some(),
        time_zone: times::name(&period.zone).to_owned(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, scope.list.limit()).await?;

    let total = report.total.unwrap_or_default();
    let [opening, closing] = [total.opening, total.closing].map(Option::unwrap_or_default);
    if opening.total == 0 && total.deposits == 0 {
        let hint = "this currency had no chips in the period";
        explain_empty_result(&service, Some(&selected), &[], Some(hint)).await;
    }

    let mark = check_finality(total.provisional, total.standby_behind);
    let layout = report_layout(&format!("Books{mark}"), &selected, &period, report.coverage)
        .with_note(Some(books::OWED_NOTE))
        .with_json_field("provisional", total.provisional)
        .with_total("opening_total", "Opening chips", opening.total)
        .with_total("opening_in_wallets", "  in wallets of players", opening.in_wallets)
        .with_total("opening_at_seats", "  at seats and in pots", opening.at_seats)
        .with_total("opening_uncollected_rake", "  in uncollected rake", opening.uncollected_rake)
        .with_total("opening_in_house_wallet", "  in the wallet of the house", opening.in_house_wallet)
        .with_rare_total("opening_in_prize_pool", "  in the prize pool", opening.in_prize_pool)
        .with_total("deposits", "plus deposits", total.deposits)
        .with_total("withdrawals", "less withdrawals and seizures", total.withdrawals)
        .with_total("closing_total", "Closing chips", closing.total)
        .with_total("closing_in_wallets", "  in wallets of players", closing.in_wallets)
        .with_total("closing_at_seats", "  at seats and in pots", closing.at_seats)
        .with_total("closing_uncollected_rake", "  in uncollected rake", closing.uncollected_rake)
        .with_total("closing_in_house_wallet", "  in the wallet of the house", closing.in_house_wallet)
        .with_rare_total("closing_in_prize_pool", "  in the prize pool", closing.in_prize_pool)
        .with_total("rake", "Rake in the period", total.rake)
        .with_total("bonuses", "Bonuses from the house", total.bonuses)
        .with_total("refunds", "Refunds from the house", total.refunds)
        .with_rare_total("fees", "Fees to the house", total.fees)
        .with_rare_total("corrections", "Corrections to the house", total.corrections)
        .with_rare_total("entries", "Entries into the prize pool", total.entries)
        .with_rare_total("guarantees", "Guarantees into the prize pool", total.guarantees)
        .with_rare_total("prizes", "Prizes from the prize pool", total.prizes)
        .with_rare_total("returned_entries", "Entries returned by the prize pool", total.returned_entries)
        .with_total("owed_to_players", "Owed to players at the end", books::owed_to_players(closing));
    args.print(layout, books::BOOKS, pages, page_check(&total, |row| row.provisional)).await
}

pub(super) async fn report_statement(StatementArgs { player, args }: &StatementArgs) -> anyhow::Result<u8> {
    let scope = &args.scope;
    let period = scope.period()?;
    let service = scope.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let selected = scope.select_currency(&service).await?;
    let [start_time, end_time] = period.bounds();
    let request = pb::GetStatementRequest {
        player_id: player.to_string(),
        start_time,
        end_time,
        currency: selected.name.clone(),
        by_day: args.by.is_some(),
        time_zone: times::name(&period.zone).to_owned(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, scope.list.limit()).await?;

    let total = report.total.unwrap_or_default();
    let [opening, closing] = [total.opening, total.closing].map(Option::unwrap_or_default);
    if books::is_empty_statement(&total) {
        let hint =
            "this player had no chips in the period: check the spelling of the ID (case matters), and --currency";
        explain_empty_result(&service, Some(&selected), &[player.to_string()], Some(hint)).await;
    }

    let mark = check_finality(total.provisional, total.standby_behind);
    let layout = report_layout(&format!("Statement of {player}{mark}"), &selected, &period, report.coverage)
        .with_note(Some(books::STATEMENT_NOTE))
        .with_json_field("provisional", total.provisional)
        .with_json_field("player_id", player.as_str())
        .with_total("opening_total", "Opening chips", opening.total)
        .with_total("opening_in_wallets", "  in the wallet", opening.in_wallets)
        .with_total("opening_at_seats", "  at seats and in pots", opening.at_seats)
        .with_total("deposits", "plus deposits", total.deposits)
        .with_total("withdrawals", "less withdrawals and seizures", total.withdrawals)
        .with_total("bonuses", "plus bonuses", total.bonuses)
        .with_total("refunds", "plus refunds", total.refunds)
        .with_rare_total("entries", "less entries", total.entries)
        .with_rare_total("returned_entries", "plus returned entries", total.returned_entries)
        .with_rare_total("prizes", "plus prizes", total.prizes)
        .with_rare_total("fees", "less fees", total.fees)
        .with_rare_total("corrections", "less corrections", total.corrections)
        .with_total("result", "plus the result of hands", total.result)
        .with_total("closing_total", "Closing chips", closing.total)
        .with_total("closing_in_wallets", "  in the wallet", closing.in_wallets)
        .with_total("closing_at_seats", "  at seats and in pots", closing.at_seats);
    args.print(layout, books::STATEMENT, pages, page_check(&total, |row| row.provisional)).await
}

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

/// Options of `report balances`.
#[derive(Clone, Debug, clap::Args)]
pub(in crate::cli) struct BalancesArgs {
    /// The time: "2027-01-31 06:00", now, 12h, or RFC 3339. A day means its start, so `today` is the end of yesterday.
    #[arg(long, value_name = "TIME")]
    at: Time,
    #[command(flatten)]
    zone: ZoneArgs,
    #[command(flatten)]
    currency: CurrencyArgs,
    #[command(flatten)]
    list: ListArgs,
    #[command(flatten)]
    service: ServiceArgs,
}

pub(super) async fn report_balances(args: &BalancesArgs) -> anyhow::Result<u8> {
    let format = args.list.format();
    let zone = args.zone.resolve(format.shows_zone());
    let at = args.at.resolve(&now_in(zone.clone())?).context("--at")?;

    let service = args.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let selected = service.select_currency(args.currency.given()).await?;
    let request = pb::ListBalancesRequest {
        time: Some(prost_types::Timestamp { seconds: at.as_second(), nanos: at.subsec_nanosecond() }),
        currency: selected.name.clone(),
        ..Default::default()
    };
    let (report, pages) = service.list(request, args.list.limit()).await?;

    let total = report.total.unwrap_or_default();
    let provisional = check_finality(total.provisional, total.standby_behind);

    if report.in_prize_pool != 0 && format == Format::Csv {
        warn(&format!("the room also owes its players the {} chips in the prize pool", report.in_prize_pool));
    }

    ListLayout::for_report(&format!("Balances{provisional}"), &selected, report.coverage.unwrap_or_default())
        .with_time(at, zone)
        .with_hint("the time (a day means its start)")
        .with_note(Some(books::OWED_NOTE))
        .with_json_field("provisional", total.provisional)
        .with_total("in_wallets", "In wallets", total.in_wallet)
        .with_total("at_seats", "At seats and in pots", total.at_seats)
        .with_rare_total("in_prize_pool", "In the prize pool", report.in_prize_pool)
        .with_total("owed_to_players", "Owed to players", total.total.saturating_add(report.in_prize_pool))
        .print(format, books::BALANCES, pages, page_check(&total, |row| row.provisional))
        .await
}

/// Returns the mark for a report's title, and warns if a standby is the reason for it.
fn check_finality(is_provisional: bool, is_standby_behind: bool) -> &'static str {
    if is_standby_behind {
        warn(STANDBY_NOTE);
    }
    if is_provisional { " (provisional)" } else { "" }
}

/// Returns a check that warns of a provisional page under a final title. The title describes only the first page.
fn page_check<R>(total: &R, is_provisional: fn(&R) -> bool) -> impl Fn(Vec<R>) -> anyhow::Result<Vec<R>> + use<R> {
    let is_title_final = !is_provisional(total);
    move |rows| {
        if is_title_final && rows.iter().any(is_provisional) {
            warn("warning: the totals are final, but a later page has provisional rows. Run the command again");
        }
        Ok(rows)
    }
}
