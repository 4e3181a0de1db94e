//! The results of all players, as a page and as CSV.

use maud::{Markup, html};

use super::days;
use crate::console::html::parts::{self, amount};
use crate::console::html::{links, words};
use crate::console::http::{self, Answer, url};
use crate::console::layout;
use crate::console::visit::Visit;
use crate::pb;
use crate::text::for_csv;

const FILTER: [(&str, &str); 3] = [("from", "First day"), ("to", "Last day"), ("currency", "Currency")];
/// The period, unless the visitor names one or a table.
const USUAL_DAYS: usize = 7;
/// As that of `report results --csv`.
const CSV_HEADER: &str = "player_id,display_name,hand_count,bought_in,cashed_out,rake,result\r\n";

pub async fn page(visit: &Visit) -> Answer {
    visit.require("ListResults")?;
    if !["from", "to", "table"].iter().any(|name| visit.params.has(name)) {
        return Ok(http::redirect(&visit.url_with("from", &days::last(visit, USUAL_DAYS)[0].to_string())));
    }
    let content = html! {
        @if visit.params.has("table") {
            h1 { "Results at " (table(visit).await?) }
            (parts::filter(visit, &FILTER[..2], &["table"]))
        } @else {
            h1 { "Results" }
            (parts::filter(visit, &FILTER, &[]))
        }
        section.panel id="results" { (list(visit).await.unwrap_or_else(|why| parts::problem(&why))) }
    };
    Ok(layout::page(visit, "Results", &content))
}

async fn table(visit: &Visit) -> Answer<Markup> {
    let request = pb::GetTableRequest { table_id: visit.param("table"), ..Default::default() };
    let table = call!(visit, tables.get_table(request))?.table.unwrap_or_default();
    Ok(links::table(visit, &table.table_id, &words::table_name(&table.table_id, table.settings.as_ref())))
}

async fn read(visit: &Visit, page_size: i32, page_token: String) -> Answer<pb::ListResultsResponse> {
    let (start_time, end_time) = days::period(visit)?;
    let (table_id, currency) = (visit.param("table"), visit.param("currency"));
    let request = pb::ListResultsRequest { start_time, end_time, table_id, currency, page_size, page_token };
    call!(visit, reports.list_results(request))
}

async fn list(visit: &Visit) -> Answer<Markup> {
    let report = read(visit, 50, visit.param("results")).await?;
    let row = |row: &pb::PlayerResult| {
        let [hands, bought, cashed, rake] = [row.hand_count, row.bought_in, row.cashed_out, row.rake].map(amount);
        let player = links::player(visit, &row.player_id, &report.currency);
        [player, words::text(&row.display_name), hands, bought, cashed, rake, words::gain(row.result)]
    };
    let headings = ["Player", "Name", "#Hands", "#Bought in", "#Cashed out", "#Rake", "#Result"];
    let file = url("/results.csv", &["table", "from", "to", "currency"].map(|name| (name, visit.params.get(name))));
    Ok(html! {
        (parts::coverage(report.coverage))
        (parts::figures(&[
            ("Hands", amount(report.hand_count)),
            ("Bought in", amount(report.total_bought_in)),
            ("Cashed out", amount(report.total_cashed_out)),
            ("Rake", amount(report.total_rake)),
        ]))
        (parts::list(headings, report.results.iter().map(row), "Nobody has played."))
        (links::pager(visit, "results", &report.next_page_token))
        p.muted {
            @if !report.currency.is_empty() { "Amounts are in " (report.currency) ". " }
            "A result comes from the hands, and is after the rake. It differs from cash-outs less buy-ins if the "
            "player had a seat at the start or the end of the period."
        }
        p.buttons { a.button href=(file) { "Download CSV" } }
    })
}

/// Reads all pages first, so that a failure never leaves a file that looks whole.
pub async fn csv(visit: &Visit) -> Answer {
    visit.require("ListResults")?;
    let (mut text, mut token) = (CSV_HEADER.to_owned(), String::new());
    loop {
        let page = read(visit, 1000, token).await?;
        text.extend(page.results.iter().map(csv_line));
        token = page.next_page_token;
        if token.is_empty() {
            let is_whole = page.coverage.is_some_and(|it| it.pending_count == 0 && it.unreadable_count == 0);
            let name = if is_whole { "results.csv" } else { "results-incomplete.csv" };
            return Ok(http::download(name, "text/csv; charset=utf-8", text));
        }
    }
}

fn csv_line(row: &pb::PlayerResult) -> String {
    let pb::PlayerResult { player_id, display_name, bought_in, cashed_out, result, hand_count, rake } = row;
    let (id, name) = (for_csv(player_id), for_csv(display_name));
    format!("{id},{name},{hand_count},{bought_in},{cashed_out},{rake},{result}\r\n")
}
