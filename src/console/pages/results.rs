//! The report of all players' results, as a page and as CSV.

use maud::{Markup, html};

use super::{days, filter};
use crate::console::html::parts::{self, amount};
use crate::console::html::{links, words};
use crate::console::http::{self, Answer};
use crate::console::layout;
use crate::console::visit::Visit;
use crate::pb;

const FILTER: [(&str, &str); 3] = [("from", "First day"), ("to", "Last day"), ("currency", "Currency")];
/// The number of days to report if the visitor specifies neither a period nor a table.
const USUAL_DAYS: usize = 7;

pub async fn page(visit: &Visit) -> Answer {
    visit.require("ListResults")?;
    if !["from", "to", "table"].iter().any(|name| visit.params.has(name)) {
        return Ok(http::redirect(&visit.url_with("from", &days::last(visit, USUAL_DAYS)[0].to_string())));
    }
    let content = html! {
        @if visit.params.has("table") {
            h1 { "Results at " (table(visit).await?) }
            (filter::form(visit, &FILTER[..2], &["table"]).await)
        } @else {
            h1 { "Results" }
            (filter::form(visit, &FILTER, &[]).await)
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

pub fn request(visit: &Visit) -> Answer<pb::ListResultsRequest> {
    let (start_time, end_time) = days::period(visit)?;
    let (table_id, currency) = (visit.param("table"), visit.param("currency"));
    Ok(pb::ListResultsRequest {
        start_time,
        end_time,
        table_id,
        currency,
        page_size: 50,
        page_token: visit.param("results"),
    })
}

async fn list(visit: &Visit) -> Answer<Markup> {
    let report = call!(visit, reports.list_results(request(visit)?))?;
    let row = |row: &pb::PlayerResult| {
        let [hands, bought, cashed, rake] = [row.hand_count, row.bought_in, row.cashed_out, row.rake].map(amount);
        let player = links::player(visit, &row.player_id, &report.currency);
        [player, words::text(&row.display_name), hands, bought, cashed, rake, words::gain(row.result)]
    };
    let headings = ["Player", "Name", "#Hands", "#Bought in", "#Cashed out", "#Rake", "#Result"];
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
        (links::csv_of(visit, "results", &["table", "from", "to", "currency"]))
    })
}
