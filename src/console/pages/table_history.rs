//! The history of a table: who changed its seats and settings.

use maud::html;

use super::lobby::TableNames;
use crate::console::html::{links, parts, words};
use crate::console::http::Answer;
use crate::console::layout;
use crate::console::visit::Visit;
use crate::lists::{actors, records};
use crate::pb;

const ROWS: i32 = 100;

pub async fn page(visit: &Visit, id: &str) -> Answer {
    visit.require("ListTableChanges")?;
    let request =
        pb::ListTableChangesRequest { table_id: id.to_owned(), page_size: ROWS, page_token: visit.param("changes") };
    let (page, names) = (call!(visit, audits.list_table_changes(request))?, TableNames::read(visit).await);
    let row = |change: &pb::TableChange| {
        [
            words::time(visit, change.time),
            parts::plain(&records::change_type(change).replace('_', " ")),
            html! { @if !change.player_id.is_empty() { (links::player(visit, &change.player_id, &change.currency)) } },
            words::text(&change.actor.as_ref().map(actors::describe).unwrap_or_default()),
            words::text(&records::change_details(change)),
            html! { @if change.chips != 0 { (parts::amount(change.chips)) } },
        ]
    };
    let headings = ["Time", "Change", "Player", "By", "Details", "#Chips"];
    let list = html! {
        (parts::damaged("table", &page.damaged_records))
        (parts::list(headings, page.changes.iter().map(row), "No changes on this page."))
        (links::pager(visit, "changes", &page.next_page_token))
        (links::csv("table-history", &[("table", id)]))
    };
    let content = html! { h1 { "History of " (names.link(visit, id)) } (parts::panel("Changes", Ok(list))) };
    Ok(layout::page(visit, "Table history", &content))
}
