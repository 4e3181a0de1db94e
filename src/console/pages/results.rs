//! The report of all players' results, as a page and as CSV.

use maud::{Html, html};

use super::{days, filter};
use crate::console::context::PageContext;
use crate::console::html::widgets::{self, amount};
use crate::console::html::{format, links};
use crate::console::http::{self, PageResult};
use crate::console::layout;
use crate::pb;

const FILTER: [(&str, &str); 3] = [("from", "First day"), ("to", "Last day"), ("currency", "Currency")];
/// The number of days to report if the visitor specifies neither a period nor a table.
const DEFAULT_DAYS: usize = 7;

pub async fn page(page: &PageContext) -> PageResult {
    page.require_permission("ListResults")?;
    if !["from", "to", "table"].iter().any(|name| page.params.has(name)) {
        return Ok(http::redirect(&page.url_with("from", &days::recent_days(page, DEFAULT_DAYS)[0].to_string())));
    }
    let content = html! {
        @if page.params.has("table") {
            h1 { "Results at " (table_link(page).await?) }
            (filter::render(page, &FILTER[..2], &["table"]).await)
        } @else {
            h1 { "Results" }
            (filter::render(page, &FILTER, &[]).await)
        }
        section.panel id="results" { (render_list(page).await.unwrap_or_else(|why| widgets::error_notice(&why))) }
    };
    Ok(layout::render_page(page, "Results", &content))
}

async fn table_link(page: &PageContext) -> PageResult<Html> {
    let request = pb::GetTableRequest { table_id: page.param("table"), ..Default::default() };
    let table = call!(page, tables.get_table(request))?.table.unwrap_or_default();
    Ok(links::table(page, &table.table_id, &format::table_name(&table.table_id, table.settings.as_ref())))
}

pub fn list_results_request(page: &PageContext) -> PageResult<pb::ListResultsRequest> {
    let (start_time, end_time) = days::parse_period(page)?;
    let table_id = page.param("table");
    let currency = page.param("currency");
    Ok(pb::ListResultsRequest {
        start_time,
        end_time,
        table_id,
        currency,
        page_size: 50,
        page_token: page.param("results"),
    })
}

async fn render_list(page: &PageContext) -> PageResult<Html> {
    let report = call!(page, reports.list_results(list_results_request(page)?))?;

    let row = |row: &pb::PlayerResult| {
        let [hands, bought, cashed, rake] = [row.hand_count, row.bought_in, row.cashed_out, row.rake].map(amount);
        let player = links::player(page, &row.player_id, &report.currency);
        [player, format::text(&row.display_name), hands, bought, cashed, rake, format::gain_or_loss(row.result)]
    };

    let none = format!("Nobody has played{} in this period.", page.in_currency());
    let headings = ["Player", "Name", "#Hands", "#Bought in", "#Cashed out", "#Rake", "#Result"];
    Ok(html! {
        (widgets::coverage_warning(report.coverage))
        (widgets::render_key_figures(&[
            ("Hands", amount(report.hand_count)),
            ("Bought in", amount(report.total_bought_in)),
            ("Cashed out", amount(report.total_cashed_out)),
            ("Rake", amount(report.total_rake)),
        ]))
        (widgets::data_table(headings, report.results.iter().map(row), &none))
        (links::pager(page, "results", &report.next_page_token))
        p.muted {
            "A result comes from the hands, and is after the rake. It differs from cash-outs less buy-ins if the "
            "player had a seat at the start or the end of the period."
        }
        (links::csv_button_with_params(page, "results", &["table", "from", "to", "currency"]))
    })
}
