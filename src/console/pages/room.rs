//! The start page for staff, which shows the tables, the rake, the books and the newest checkpoint. Players get the
//! page in `home` instead.

use jiff::civil::Date;
use maud::{Html, html};

use super::table::action_bar;
use super::{days, deferred, filter, lobby, staff};
use crate::console::context::PageContext;
use crate::console::html::widgets::{self, amount, panel};
use crate::console::html::{format, links};
use crate::console::http::PageResult;
use crate::console::layout;
use crate::evidence::Checkpoint;
use crate::lists::books::split_current_books;
use crate::pb;

const CHART_DAYS: usize = 7;

pub async fn page(page: &PageContext) -> PageResult {
    let content = html! {
        div.heading {
            h1 { "The room" }
            div.buttons {
                @if page.may_call("Deposit") { (links::form_button(page, "CreateTable", "new-game", "New game", &[])) }
                (links::form_button(page, "CreateTable", "create-table", "New table", &[]))
                (links::form_button(page, "Deposit", "deposit", "Deposit", &[("currency", page.currency())]))
                (staff::stop_or_resume_button(page))
            }
        }
        @if page.caller.play_stopped { (staff::stop_notice(page)) }
        @if page.caller.lease_status() == pb::LeaseStatus::Lapsed { (staff::lapse_notice(page)) }
        @if page.may_call("ListTables") { (render_tables(page).await?) }
        @if page.may_call("GetBooks") { (filter::render(page, &[("currency", "Currency of the figures")], &[]).await) }
        (deferred::render_reports(page, render_figures(page)).await)
        (panel("Newest checkpoint", render_checkpoint(page).await))
    };
    Ok(layout::render_page(page, "The room", &content))
}

pub async fn render_tables(context: &PageContext) -> PageResult<Html> {
    let page = call!(context, tables.list_tables(lobby::list_tables_request(context)))?;
    let list = html! {
        (widgets::damage_notices("table", &page.damaged_table_ids))
        (lobby::render_list(context, &page.tables, "No table is open."))
        (links::pager(context, "tables", &page.next_page_token))
        div.below {
            @if context.params.has("closed") { a href="/" { "Hide closed tables" } }
            @else { a href="/?closed=1" { "Show closed tables" } }
            @if !page.tables.is_empty() { (links::csv_button_with_params(context, "tables", &["closed"])) }
        }
    };
    Ok(html! { @if context.is_demo() { (demo_banner(context, &page.tables).await) } (panel("Tables", Ok(list))) })
}

async fn demo_banner(page: &PageContext, tables: &[pb::TableSummary]) -> Html {
    let own_table = tables.iter().find(|table| table.player_ids.iter().any(|id| id == page.player()));
    let balance = action_bar::fetch_balance(page, "").await;
    let sit_down_button = if own_table.is_none() { first_sit_down_button(page, tables, balance).await } else { None };

    html! {
        section.welcome {
            div {
                h2 { "This room is yours to try" }
                p {
                    "Play a hand against the bots, replay it, and verify its evidence. In Razz the lowest "
                    "five cards win, and aces are low. Two of the bots cheat: " a href="/suspicious" { "see who" } "."
                }
                p {
                    "Evidence shows that a hand followed the rules. Unless you cut the deck, the house could still "
                    "have picked the deal."
                }
            }
            @if let Some(table) = own_table {
                a.button.primary href={ "/tables/" (table.table_id) } { "Back to your table" }
            } @else if let Some(button) = sit_down_button { (button) }
        }
    }
}

/// Renders the button for the first occupied table in the default currency at which the visitor can sit down.
async fn first_sit_down_button(page: &PageContext, tables: &[pb::TableSummary], balance: Option<i64>) -> Option<Html> {
    for table in tables.iter().filter(|table| !table.player_ids.is_empty()) {
        let has_default_currency = table.settings.as_ref().is_some_and(|settings| settings.currency.is_empty());
        if has_default_currency && let Some(button) = action_bar::sit_down_button(page, table, balance).await {
            return Some(button);
        }
    }
    None
}

/// Builds the request for the daily rake report, with no limit on the period.
pub fn rake_request(page: &PageContext) -> pb::GetRakeReportRequest {
    pb::GetRakeReportRequest {
        group_by: pb::RakeGrouping::Day.into(),
        currency: page.param("currency"),
        time_zone: page.console.time_zone.iana_name().unwrap_or_default().to_owned(),
        ..Default::default()
    }
}

async fn render_figures(page: &PageContext) -> Html {
    html! {
        div.columns {
            @if page.may_call("GetRakeReport") { (panel("Rake", render_rake(page).await)) }
            @if page.may_call("GetBooks") { (panel("Books", render_books(page).await)) }
        }
    }
}

async fn render_rake(page: &PageContext) -> PageResult<Html> {
    let days = days::recent_days(page, CHART_DAYS);
    let request = pb::GetRakeReportRequest { start_time: days::start_of_day(page, days[0]), ..rake_request(page) };
    let report = call!(page, reports.get_rake_report(request))?;
    let row = |day: &Date| report.rows.iter().find(|row| row.day == day.to_string()).cloned().unwrap_or_default();
    let bars: Vec<_> = days.iter().map(|day| (day.strftime("%b %-d").to_string(), row(day).rake)).collect();
    let today = days.last().map_or_default(row);
    let figures =
        [("Hands today", today.hand_count), ("Rake today", today.rake), ("Rake in 7 days", report.total_rake)];
    Ok(html! {
        (render_currency_note(page))
        (widgets::coverage_warning(report.coverage))
        (widgets::render_key_figures(&figures.map(|(name, value)| (name, amount(value)))))
        @if report.hand_count > 0 { (widgets::bar_chart(&bars)) }
        @else { p.empty { "No hand was played" (page.in_currency()) " in the last 7 days." } }
        (links::csv_button_with_params(page, "rake", &["currency"]))
    })
}

fn render_currency_note(page: &PageContext) -> Html {
    html! { @if !page.currency().is_empty() { p.muted { "The figures are" (page.in_currency()) "." } } }
}

/// Returns the books of the page's currency, and the name and difference of each currency whose books differ.
async fn fetch_books(page: &PageContext) -> PageResult<(pb::CurrencyBooks, Vec<(String, i64)>)> {
    let request = pb::GetBooksRequest { all_currencies: true, ..Default::default() };
    let all = split_current_books("", call!(page, reports.get_books(request))?);
    let differences =
        all.iter().filter(|it| it.difference != 0).map(|it| (it.currency.clone(), it.difference)).collect();

    let currency = page.param("currency");
    if let Some(books) = all.into_iter().find(|books| books.currency == currency) {
        return Ok((books, differences));
    }
    // The list of other currencies has a limit.
    let request = pb::GetBooksRequest { currency: currency.clone(), all_currencies: false };
    Ok((split_current_books(&currency, call!(page, reports.get_books(request))?).remove(0), differences))
}

async fn render_books(page: &PageContext) -> PageResult<Html> {
    let (books, differences) = fetch_books(page).await?;
    let mut facts = vec![
        ("Deposits", books.deposits),
        ("Withdrawals", books.withdrawals),
        ("In players' wallets", books.in_wallets),
        ("At seats", books.at_seats),
        ("Rake at tables", books.uncollected_rake),
        ("In the house's wallet", books.in_house_wallet),
    ];
    facts.extend((books.in_prize_pool != 0).then_some(("In the prize pool", books.in_prize_pool)));
    let facts: Vec<_> = facts.into_iter().map(|(name, value)| (name, amount(value))).collect();

    Ok(html! {
        (render_currency_note(page))
        @for (currency, difference) in &differences {
            p.notice.bad {
                "The books" @if !currency.is_empty() || !page.currency().is_empty() {
                    " of " (format::currency_label(currency))
                }
                " differ by " (amount(*difference)) ". Run an audit."
            }
        }
        @if differences.is_empty() {
            @if books.deposits == 0 { p.notice { "Nothing was deposited" (page.in_currency()) " yet." } }
            @else { p.notice.good { "Every chip is accounted for." } }
        }
        div.sums { (widgets::definition_list(&facts)) }
    })
}

pub async fn render_checkpoint(page: &PageContext) -> PageResult<Html> {
    let newest = call!(page, log.get_checkpoint(pb::GetCheckpointRequest::default()))?;
    let keys = page.console.verifier_keys();
    let is_signed = newest.checkpoint.parse::<Checkpoint>().is_ok_and(|note| note.verify(keys).is_ok());
    Ok(html! {
        @if keys.is_empty() { p.notice.warn { "Its signature is not checked: the console has no verifier key." } }
        @else if !is_signed { p.notice.bad { "None of the console's verifier keys has signed it." } }
        p {
            "It seals " (format::count_with_noun(newest.size, "record")) " of hands, tables and transfers. "
            "Whoever keeps it can prove that none of them was changed later."
        }
        pre { (newest.checkpoint) }
    })
}
