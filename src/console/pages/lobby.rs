//! Renders lists of tables, and looks up table names.

use maud::{Markup, html};

use crate::console::context::PageContext;
use crate::console::html::{format, links, terms, widgets};
use crate::pb;

/// The names of the newest tables. Any other table is labelled with the last characters of its ID.
pub struct TableNames(Vec<pb::TableSummary>);

impl TableNames {
    pub async fn load(page: &PageContext) -> TableNames {
        let mut tables = Vec::new();
        // If the first page is full, make a second request for just the open tables, because closed tables may have
        // crowded them out.
        for include_closed in [true, false] {
            if page.may_call("ListTables") && (include_closed || tables.len() == 100) {
                let request = pb::ListTablesRequest { include_closed, all_currencies: true, ..Default::default() };
                tables.extend(call!(page, tables.list_tables(request)).unwrap_or_default().tables);
            }
        }
        TableNames(tables)
    }

    pub fn link(&self, page: &PageContext, id: &str) -> Markup {
        let settings = self.0.iter().find(|table| table.table_id == id).and_then(|table| table.settings.as_ref());
        html! { @if !id.is_empty() { (links::table(page, id, &format::table_name(id, settings))) } }
    }
}

pub fn list_tables_request(page: &PageContext) -> pb::ListTablesRequest {
    let page_token = page.param("tables");
    let include_closed = page.params.has("closed");
    pb::ListTablesRequest { page_token, include_closed, all_currencies: true, page_size: 25, ..Default::default() }
}

/// Renders a table's name as a link, followed by tags such as "private" and "closed".
pub fn table_title(page: &PageContext, table: &pb::TableSummary) -> Markup {
    let settings = table.settings.as_ref();
    html! {
        b { (links::table(page, &table.table_id, &format::table_name(&table.table_id, settings))) }
        @if settings.is_some_and(|settings| settings.guests.is_some()) { " " span.tag { "private" } }
        @if table.status() == pb::TableStatus::Closed { " " span.tag { "closed" } }
        @else if table.closing { " " span.tag { "closing" } }
    }
}

pub fn render_list(page: &PageContext, tables: &[pb::TableSummary], none: &str) -> Markup {
    let rows = tables.iter().map(|table| {
        let settings = table.settings.clone().unwrap_or_default();
        [
            table_title(page, table),
            html! {
                (format::stakes_and_level(&settings, table.level.as_ref()))
                @if !settings.currency.is_empty() { " " span.tag { (settings.currency) } }
                @if let Some(rake) = terms::rake_summary(&settings) { br; small { (rake) } }
            },
            html! { (table.player_ids.len()) " of " (settings.seat_count) },
            html! { span.names { @for id in &table.player_ids { (links::player(page, id, &settings.currency)) } } },
        ]
    });
    widgets::data_table(["Table", "Stakes", "#Seats", "Players"], rows, none)
}
