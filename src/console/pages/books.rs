//! The books of a period, and the statement of a player.

use maud::{Html, html};

use super::{days, filter, player};
use crate::console::context::PageContext;
use crate::console::html::widgets::{self, amount};
use crate::console::html::{format, links};
use crate::console::http::{self, PageResult};
use crate::console::layout;
use crate::lists::books::{
    BOOKS, OWED_NOTE, STANDBY_NOTE, STATEMENT, STATEMENT_NOTE, is_empty_statement, owed_to_players,
};
use crate::lists::{Cell, Column};
use crate::pb;

const FILTER: [(&str, &str); 3] = [("from", "First day"), ("to", "Last day"), ("currency", "Currency")];
/// A page holds the days of any month.
const PAGE_SIZE: i32 = 31;
const NO_DAYS: &str = "There is no day to show.";

pub async fn books_page(page: &PageContext) -> PageResult {
    page.require_permission("GetPeriodBooks")?;
    if !has_period(page) {
        return Ok(redirect_to_this_month(page));
    }

    let content = html! {
        h1 { "Books" }
        (filter::render(page, &FILTER, &[]).await)
        section.panel id="books" { (render_books(page).await.unwrap_or_else(|why| widgets::error_notice(&why))) }
    };
    Ok(layout::render_page(page, "Books", &content))
}

pub async fn statement_page(page: &PageContext) -> PageResult {
    page.require_permission("GetStatement")?;
    let id = player::shown_player_id(page);
    if id.is_empty() {
        return Ok(http::redirect("/players"));
    }
    if !has_period(page) {
        return Ok(redirect_to_this_month(page));
    }

    let statement = render_statement(page).await.unwrap_or_else(|why| widgets::error_notice(&why));
    let content = html! {
        h1 { "Statement of " (links::player(page, id, page.params.get("currency"))) }
        (filter::render(page, &FILTER, &["id"]).await)
        section.panel id="statement" { (statement) }
    };
    Ok(layout::render_page(page, "Statement", &content))
}

fn has_period(page: &PageContext) -> bool {
    page.params.has("from") || page.params.has("to")
}

fn redirect_to_this_month(page: &PageContext) -> http::Response {
    http::redirect(&page.url_with("from", &page.today().first_of_month().to_string()))
}

pub fn books_request(page: &PageContext) -> PageResult<pb::GetPeriodBooksRequest> {
    let (start_time, end_time) = days::parse_period(page)?;
    Ok(pb::GetPeriodBooksRequest {
        start_time,
        end_time,
        currency: page.param("currency"),
        by_day: true,
        time_zone: page.console.time_zone.iana_name().unwrap_or_default().to_owned(),
        page_size: PAGE_SIZE,
        page_token: page.param("days"),
    })
}

pub fn statement_request(page: &PageContext) -> PageResult<pb::GetStatementRequest> {
    let pb::GetPeriodBooksRequest { start_time, end_time, currency, by_day, time_zone, page_size, page_token } =
        books_request(page)?;
    let player_id = player::shown_player_id(page).to_owned();
    Ok(pb::GetStatementRequest { start_time, end_time, currency, by_day, time_zone, page_size, page_token, player_id })
}

async fn render_books(page: &PageContext) -> PageResult<Html> {
    let report = call!(page, reports.get_period_books(books_request(page)?))?;

    let total = report.total.unwrap_or_default();
    let notices = render_notices(report.coverage, total.provisional, total.standby_behind);
    let [opening, closing] = [total.opening, total.closing].map(Option::unwrap_or_default);
    if opening.total == 0 && total.deposits == 0 {
        return Ok(render_no_chips(page, &notices, OWED_NOTE));
    }

    let rare = find_rare_columns(BOOKS, &total);
    let flows = |row: &pb::BooksRow| {
        let usual = [
            ("Deposits", row.deposits),
            ("Withdrawals", row.withdrawals),
            ("Rake", row.rake),
            ("Bonuses", row.bonuses),
            ("Refunds", row.refunds),
        ];
        usual.into_iter().map(|(name, chips)| (name, amount(chips))).chain(render_cells(&rare, row)).collect::<Vec<_>>()
    };
    let figures = |row: &pb::BooksRow| {
        let [opening, closing] = [row.opening, row.closing].map(Option::unwrap_or_default);
        let last = vec![("Closing", amount(closing.total)), ("Owed to players", amount(owed_to_players(closing)))];
        [vec![("Opening", amount(opening.total))], flows(row), last].concat()
    };

    let has_pool = [opening.in_prize_pool, total.entries, total.guarantees] != [0; 3];
    let places = [
        Some(("In players' wallets", opening.in_wallets, closing.in_wallets)),
        Some(("At seats", opening.at_seats, closing.at_seats)),
        has_pool.then_some(("In the prize pool", opening.in_prize_pool, closing.in_prize_pool)),
        Some(("Rake at tables", opening.uncollected_rake, closing.uncollected_rake)),
        Some(("In the house's wallet", opening.in_house_wallet, closing.in_house_wallet)),
        Some(("All chips", opening.total, closing.total)),
    ];
    let places = places.into_iter().flatten();
    let places = places.map(|(name, opening, closing)| [widgets::plain_text(name), amount(opening), amount(closing)]);
    let days = report.rows.iter().map(|row| (&*row.day, figures(row)));

    Ok(html! {
        (notices)
        (widgets::render_key_figures(&flows(&total)))
        (widgets::data_table(["Chips", "#Opening", "#Closing"], places, ""))
        p.muted { "The room owes its players the chips in their wallets, at seats and in the prize pool." }
        p.muted { "Only deposits and withdrawals change the total. Withdrawals include seizures." }
        p.muted { (OWED_NOTE) }
        (render_days(days))
        (links::pager(page, "days", &report.next_page_token))
        (links::csv_button_with_params(page, "books", &["from", "to", "currency"]))
    })
}

async fn render_statement(page: &PageContext) -> PageResult<Html> {
    let report = call!(page, reports.get_statement(statement_request(page)?))?;

    let total = report.total.unwrap_or_default();
    let notices = render_notices(report.coverage, total.provisional, total.standby_behind);
    if is_empty_statement(&total) {
        return Ok(render_no_chips(page, &notices, STATEMENT_NOTE));
    }

    let rare = find_rare_columns(STATEMENT, &total);
    let figures = |row: &pb::StatementRow| {
        let mut figures = vec![
            ("Opening", amount(row.opening.unwrap_or_default().total)),
            ("Deposits", amount(row.deposits)),
            ("Withdrawals", amount(row.withdrawals)),
            ("Bonuses", amount(row.bonuses)),
            ("Refunds", amount(row.refunds)),
        ];
        figures.extend(render_cells(&rare, row));
        figures.push(("Result", format::gain_or_loss(row.result)));
        figures.push(("Closing", amount(row.closing.unwrap_or_default().total)));
        figures
    };
    let days = report.rows.iter().map(|row| (&*row.day, figures(row)));

    Ok(html! {
        (notices)
        (widgets::render_key_figures(&figures(&total)))
        p.muted { (STATEMENT_NOTE) }
        (render_days(days))
        (links::pager(page, "days", &report.next_page_token))
        p.muted { "Chips at seats are included. The result is after the rake, and withdrawals include any seizure." }
        (links::csv_button_with_params(page, "statement", &["id", "from", "to", "currency"]))
    })
}

/// Returns the columns of those payments that many rooms never have, but this period does.
fn find_rare_columns<'a, R>(columns: &'a [Column<R>], total: &R) -> Vec<&'a Column<R>> {
    let is_payment = |column: &&Column<R>| column.is_rare && !column.key.starts_with("closing");
    columns.iter().filter(is_payment).filter(|column| !(column.cell)(total).is_blank()).collect()
}

fn render_cells<R>(columns: &[&Column<R>], row: &R) -> Vec<(&'static str, Html)> {
    let render = |column: &&Column<R>| match (column.cell)(row) {
        Cell::Integer(chips) => Some((column.heading?, amount(chips))),
        _ => None,
    };
    columns.iter().filter_map(render).collect()
}

/// Renders a row for each day. All days have the same figures.
fn render_days<'a>(days: impl Iterator<Item = (&'a str, Vec<(&'static str, Html)>)>) -> Html {
    let (mut headings, mut rows) = (Vec::new(), Vec::new());
    for (day, figures) in days {
        let (names, cells): (Vec<_>, Vec<_>) = figures.into_iter().unzip();
        headings = names.iter().map(|name| format!("#{name}")).collect();
        rows.push([vec![widgets::plain_text(day)], cells].concat());
    }
    let headings: Vec<&str> = ["Day"].into_iter().chain(headings.iter().map(String::as_str)).collect();
    widgets::render_table(&headings, &rows, NO_DAYS)
}

/// Replaces a report whose figures are all zero.
fn render_no_chips(page: &PageContext, notices: &Html, note: &str) -> Html {
    html! { (notices) p.empty { "There were no chips" (page.in_currency()) " in this period." } p.muted { (note) } }
}

fn render_notices(coverage: Option<pb::ReportCoverage>, is_provisional: bool, is_standby_behind: bool) -> Html {
    html! {
        (widgets::coverage_warning(coverage))
        @if is_standby_behind { p.notice.warn { (STANDBY_NOTE) } }
        @else if is_provisional {
            p.notice { "These figures are provisional. A day is final 5 minutes after its end, if it is complete." }
        }
    }
}
