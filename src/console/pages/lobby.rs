//! Renders lists of tables, and looks up table names.

use std::collections::BTreeMap;

use maud::{Html, html};

use crate::console::context::PageContext;
use crate::console::html::{format, links, terms, widgets};
use crate::console::http::PageResult;
use crate::lists::table_names::look_up_names;
use crate::pb;

/// The names of the tables that a page shows. A table without one is labelled with the last characters of its ID.
pub struct TableNames(BTreeMap<String, String>);

impl TableNames {
    pub async fn load(page: &PageContext, ids: Vec<String>) -> TableNames {
        let mut names = BTreeMap::new();
        // The page is still useful without the names.
        _ = add_table_names(page, &mut names, ids).await;
        TableNames(names)
    }

    pub fn link(&self, page: &PageContext, id: &str) -> Html {
        let display_name = self.0.get(id).cloned().unwrap_or_default();
        let settings = pb::TableSettings { display_name, ..Default::default() };
        html! { @if !id.is_empty() { (links::table(page, id, &format::table_name(id, Some(&settings)))) } }
    }
}

/// Adds the names of these tables to `names`, if the visitor may list tables.
pub async fn add_table_names(
    page: &PageContext,
    names: &mut BTreeMap<String, String>,
    ids: Vec<String>,
) -> PageResult<()> {
    if !page.may_call("ListTables") {
        return Ok(());
    }
    look_up_names(names, ids, |request| async move { call!(page, tables.list_tables(request)) }).await
}

pub fn list_tables_request(page: &PageContext) -> pb::ListTablesRequest {
    let page_token = page.param("tables");
    let include_closed = page.params.has("closed");
    pb::ListTablesRequest { page_token, include_closed, all_currencies: true, page_size: 25, ..Default::default() }
}

/// Renders a table's name as a link, followed by tags such as "private" and "closed".
pub fn table_title(page: &PageContext, table: &pb::TableSummary) -> Html {
    let settings = table.settings.as_ref();
    html! {
        b { (links::table(page, &table.table_id, &format::table_name(&table.table_id, settings))) }
        @if settings.is_some_and(|settings| settings.guests.is_some()) { " " span.tag { "private" } }
        @if table.status() == pb::TableStatus::Closed { " " span.tag { "closed" } }
        @else if table.closing { " " span.tag { "closing" } }
    }
}

pub fn render_list(page: &PageContext, tables: &[pb::TableSummary], none: &str) -> Html {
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
