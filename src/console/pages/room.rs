//! The start page, which shows the tables, the rake, the books and the newest checkpoint.

use jiff::civil::Date;
use maud::{Markup, html};

use super::{buy_in, days, filter, home, lobby};
use crate::console::html::parts::{self, amount, panel};
use crate::console::html::{charts, links, words};
use crate::console::http::Answer;
use crate::console::layout;
use crate::console::visit::Visit;
use crate::evidence::Checkpoint;
use crate::identity::Role;
use crate::pb;

const CHART_DAYS: usize = 7;

pub async fn page(visit: &Visit) -> Answer {
    if visit.is(Role::Player) {
        return home::page(visit).await;
    }
    let content = html! {
        div.heading {
            h1 { "The room" }
            div.buttons {
                @if visit.may("Deposit") { (links::form(visit, "CreateTable", "new-game", "New game", &[])) }
                (links::form(visit, "CreateTable", "create-table", "New table", &[]))
                (links::form(visit, "Deposit", "deposit", "Deposit", &[("currency", visit.params.get("currency"))]))
            }
        }
        @if visit.may("ListTables") { (tables(visit).await?) }
        @if visit.may("GetBooks") { (filter::form(visit, &[("currency", "Currency of the figures")], &[]).await) }
        div.columns {
            @if visit.may("GetRakeReport") { (panel("Rake", rake(visit).await)) }
            @if visit.may("GetBooks") { (panel("Books", books(visit).await)) }
        }
        (panel("Newest checkpoint", checkpoint(visit).await))
    };
    Ok(layout::page(visit, "The room", &content))
}

pub async fn tables(visit: &Visit) -> Answer<Markup> {
    let page = call!(visit, tables.list_tables(lobby::request(visit)))?;
    let list = html! {
        (parts::damaged("table", &page.damaged_table_ids))
        (lobby::list(visit, &page.tables, "No table is open."))
        (links::pager(visit, "tables", &page.next_page_token))
        div.below {
            @if visit.params.has("closed") { a href="/" { "Hide closed tables" } }
            @else { a href="/?closed=1" { "Show closed tables" } }
            @if !page.tables.is_empty() { (links::csv_of(visit, "tables", &["closed"])) }
        }
    };
    Ok(html! { @if visit.is_demo() { (welcome(visit, &page.tables).await) } (panel("Tables", Ok(list))) })
}

async fn welcome(visit: &Visit, tables: &[pb::TableSummary]) -> Markup {
    let own = tables.iter().find(|table| table.player_ids.iter().any(|id| id == visit.player()));
    let (mut free, balance) = (None, buy_in::balance(visit, "").await);
    for table in tables.iter().filter(|table| !table.player_ids.is_empty()) {
        if own.is_none() && free.is_none() && table.settings.as_ref().is_some_and(|it| it.currency.is_empty()) {
            free = buy_in::sit_down(visit, table, balance).await;
        }
    }
    html! {
        section.welcome {
            div {
                h2 { "This room is yours to try" }
                p {
                    "Play a hand against the bots, replay it, and check that the deal was fair. In Razz the lowest "
                    "five cards win, and aces are low. Two of the bots cheat: " a href="/suspicious" { "see who" } "."
                }
            }
            @if let Some(table) = own { a.button.primary href={ "/tables/" (table.table_id) } { "Back to your table" } }
            @else if let Some(button) = free { (button) }
        }
    }
}

/// Builds the request for the daily rake report, with no limit on the period.
pub fn rake_request(visit: &Visit) -> pb::GetRakeReportRequest {
    pb::GetRakeReportRequest {
        group_by: pb::RakeGrouping::Day.into(),
        currency: visit.param("currency"),
        time_zone: visit.console.time_zone.iana_name().unwrap_or_default().to_owned(),
        ..Default::default()
    }
}

async fn rake(visit: &Visit) -> Answer<Markup> {
    let days = days::last(visit, CHART_DAYS);
    let request = pb::GetRakeReportRequest { start_time: days::start_of(visit, days[0]), ..rake_request(visit) };
    let report = call!(visit, reports.get_rake_report(request))?;
    let row = |day: &Date| report.rows.iter().find(|row| row.day == day.to_string()).cloned().unwrap_or_default();
    let bars: Vec<_> = days.iter().map(|day| (day.strftime("%b %-d").to_string(), row(day).rake)).collect();
    let today = days.last().map(row).unwrap_or_default();
    let figures =
        [("Hands today", today.hand_count), ("Rake today", today.rake), ("Rake in 7 days", report.total_rake)];
    Ok(html! {
        (parts::coverage(report.coverage))
        (parts::figures(&figures.map(|(name, value)| (name, amount(value)))))
        @if report.hand_count > 0 { (charts::bars(&bars)) }
        @else { p.empty { "No hand was played in the last 7 days." } }
        (links::csv_of(visit, "rake", &["currency"]))
    })
}

async fn books(visit: &Visit) -> Answer<Markup> {
    let books = call!(visit, reports.get_books(pb::GetBooksRequest { currency: visit.param("currency") }))?;
    let facts = [
        ("Deposits", books.deposits),
        ("Withdrawals", books.withdrawals),
        ("In players' wallets", books.in_wallets),
        ("At seats", books.at_seats),
        ("Rake at tables", books.uncollected_rake),
        ("In the house's wallet", books.in_house_wallet),
    ];
    Ok(html! {
        @if books.difference != 0 {
            p.notice.bad { "The books differ by " (amount(books.difference)) ". Run an audit." }
        }
        @else if books.deposits == 0 { p.notice { "Nothing was deposited yet." } }
        @else { p.notice.good { "Every chip is accounted for." } }
        div.sums { (parts::facts(&facts.map(|(name, value)| (name, amount(value))))) }
    })
}

pub async fn checkpoint(visit: &Visit) -> Answer<Markup> {
    let newest = call!(visit, log.get_checkpoint(pb::GetCheckpointRequest::default()))?;
    let keys = &visit.console.verifier_keys;
    let is_signed = newest.checkpoint.parse::<Checkpoint>().is_ok_and(|note| note.verify(keys).is_ok());
    Ok(html! {
        @if keys.is_empty() { p.notice.warn { "Its signature is not checked: the console has no verifier key." } }
        @else if !is_signed { p.notice.bad { "None of the console's verifier keys has signed it." } }
        p {
            "It seals " (words::count(newest.size, "record")) " of hands, tables and transfers. "
            "Whoever keeps it can prove that none of them was changed later."
        }
        pre { (newest.checkpoint) }
    })
}
