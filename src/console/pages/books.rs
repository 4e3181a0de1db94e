//! The books of a period, and the statement of a player.

use maud::{Markup, html};

use super::{days, filter, player};
use crate::console::context::PageContext;
use crate::console::html::widgets::{self, amount};
use crate::console::html::{format, links};
use crate::console::http::{self, PageResult};
use crate::console::layout;
use crate::lists::books::{OWED_NOTE, STANDBY_NOTE, STATEMENT_NOTE};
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

async fn render_books(page: &PageContext) -> PageResult<Markup> {
    let report = call!(page, reports.get_period_books(books_request(page)?))?;

    let total = report.total.unwrap_or_default();
    let notices = render_notices(report.coverage, total.provisional, total.standby_behind);
    let [opening, closing] = [total.opening, total.closing].map(Option::unwrap_or_default);
    if opening.total == 0 && total.deposits == 0 {
        return Ok(render_no_chips(page, &notices, OWED_NOTE));
    }

    let flows = [
        ("Deposits", total.deposits),
        ("Withdrawals", total.withdrawals),
        ("Rake", total.rake),
        ("Bonuses", total.bonuses),
        ("Refunds", total.refunds),
    ];
    let places = [
        ("In players' wallets", opening.in_wallets, closing.in_wallets),
        ("At seats", opening.at_seats, closing.at_seats),
        ("Rake at tables", opening.uncollected_rake, closing.uncollected_rake),
        ("In the house's wallet", opening.in_house_wallet, closing.in_house_wallet),
        ("All chips", opening.total, closing.total),
    ];
    let places = places.map(|(name, opening, closing)| [widgets::plain_text(name), amount(opening), amount(closing)]);

    let headings = [
        "Day",
        "#Opening",
        "#Deposits",
        "#Withdrawals",
        "#Rake",
        "#Bonuses",
        "#Refunds",
        "#Closing",
        "#Owed to players",
    ];
    let days = report.rows.iter().map(|row| {
        let [opening, closing] = [row.opening, row.closing].map(Option::unwrap_or_default);
        [
            widgets::plain_text(&row.day),
            amount(opening.total),
            amount(row.deposits),
            amount(row.withdrawals),
            amount(row.rake),
            amount(row.bonuses),
            amount(row.refunds),
            amount(closing.total),
            amount(closing.in_wallets.saturating_add(closing.at_seats)),
        ]
    });

    Ok(html! {
        (notices)
        (widgets::render_key_figures(&flows.map(|(name, chips)| (name, amount(chips)))))
        (widgets::data_table(["Chips", "#Opening", "#Closing"], places.into_iter(), ""))
        p.muted { "The room owes its players the chips in their wallets and at seats. Withdrawals include seizures." }
        p.muted { "Bonuses and refunds come from the house's wallet, so they do not change the total." }
        p.muted { (OWED_NOTE) }
        (widgets::data_table(headings, days, NO_DAYS))
        (links::pager(page, "days", &report.next_page_token))
        (links::csv_button_with_params(page, "books", &["from", "to", "currency"]))
    })
}

async fn render_statement(page: &PageContext) -> PageResult<Markup> {
    let report = call!(page, reports.get_statement(statement_request(page)?))?;

    let total = report.total.unwrap_or_default();
    let notices = render_notices(report.coverage, total.provisional, total.standby_behind);
    if [total.opening.unwrap_or_default().total, total.deposits, total.bonuses, total.refunds] == [0; 4] {
        return Ok(render_no_chips(page, &notices, STATEMENT_NOTE));
    }

    let figures = |row: &pb::StatementRow| {
        [
            ("Opening", amount(row.opening.unwrap_or_default().total)),
            ("Deposits", amount(row.deposits)),
            ("Withdrawals", amount(row.withdrawals)),
            ("Bonuses", amount(row.bonuses)),
            ("Refunds", amount(row.refunds)),
            ("Result", format::gain_or_loss(row.result)),
            ("Closing", amount(row.closing.unwrap_or_default().total)),
        ]
    };
    let headings = ["Day", "#Opening", "#Deposits", "#Withdrawals", "#Bonuses", "#Refunds", "#Result", "#Closing"];
    let days = report.rows.iter().map(|row| {
        let [opening, deposits, withdrawals, bonuses, refunds, result, closing] =
            figures(row).map(|(_, figure)| figure);
        [widgets::plain_text(&row.day), opening, deposits, withdrawals, bonuses, refunds, result, closing]
    });

    Ok(html! {
        (notices)
        (widgets::render_key_figures(&figures(&total)))
        p.muted { (STATEMENT_NOTE) }
        (widgets::data_table(headings, days, NO_DAYS))
        (links::pager(page, "days", &report.next_page_token))
        p.muted { "Chips at seats are included. The result is after the rake, and withdrawals include any seizure." }
        (links::csv_button_with_params(page, "statement", &["id", "from", "to", "currency"]))
    })
}

/// Replaces a report whose figures are all zero.
fn render_no_chips(page: &PageContext, notices: &Markup, note: &str) -> Markup {
    html! { (notices) p.empty { "There were no chips" (page.in_currency()) " in this period." } p.muted { (note) } }
}

fn render_notices(coverage: Option<pb::ReportCoverage>, is_provisional: bool, is_standby_behind: bool) -> Markup {
    html! {
        (widgets::coverage_warning(coverage))
        @if is_standby_behind { p.notice.warn { (STANDBY_NOTE) } }
        @else if is_provisional {
            p.notice { "These figures are provisional. A day is final 5 minutes after its end, if it is complete." }
        }
    }
}
