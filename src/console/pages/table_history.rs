//! The history of a table: who changed its seats and settings.

use maud::html;

use super::lobby::TableNames;
use crate::console::context::PageContext;
use crate::console::html::{format, links, widgets};
use crate::console::http::PageResult;
use crate::console::layout;
use crate::lists::records;
use crate::pb;

const PAGE_SIZE: i32 = 100;

pub async fn page(context: &PageContext, id: &str) -> PageResult {
    context.require_permission("ListTableChanges")?;
    let request = pb::ListTableChangesRequest {
        table_id: id.to_owned(),
        page_size: PAGE_SIZE,
        page_token: context.param("changes"),
    };
    let page = call!(context, audits.list_table_changes(request))?;
    let names = TableNames::load(context, vec![id.to_owned()]).await;

    let rows = page.changes.iter().map(|change| {
        [
            format::time(context, change.time),
            widgets::plain_text(&records::format_change_type(change).replace('_', " ")),
            html! {
                @if !change.player_id.is_empty() { (links::player(context, &change.player_id, &change.currency)) }
            },
            format::text(&change.actor.as_ref().map_or_default(records::describe_actor)),
            format::text(&records::format_change_details(change)),
            html! { @if change.chips != 0 { (widgets::amount(change.chips)) } },
        ]
    });

    let headings = ["Time", "Change", "Player", "By", "Details", "#Chips"];
    let list = html! {
        (widgets::damage_notices("table", &page.damaged_records))
        (widgets::data_table(headings, rows, "No changes on this page."))
        (links::pager(context, "changes", &page.next_page_token))
        (links::csv_button("table-history", &[("table", id)]))
    };
    let body = html! { h1 { "History of " (names.link(context, id)) } (widgets::panel("Changes", Ok(list))) };
    Ok(layout::render_page(context, "Table history", &body))
}
