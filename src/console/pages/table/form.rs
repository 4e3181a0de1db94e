//! The form behind each button at a table.

use maud::{Html, html};

use crate::console::context::PageContext;
use crate::console::html::widgets::hidden_input;
use crate::pb;

pub fn submit_path(table_id: &str) -> String {
    format!("/tables/{table_id}/play")
}

/// Returns the prefix of the request IDs in one table's forms. It includes the table ID, because a page can show
/// several tables. The page ID and table ID are truncated, so that a full request ID fits into 64 characters.
pub fn request_id_prefix(page: &PageContext, table_id: &str) -> String {
    format!("{:.23}-{}", page.id, table_id.get(24..).unwrap_or_default())
}

/// Renders a form that posts to the table's handler of buttons.
pub fn render_action_form(page: &PageContext, table: &pb::Table, content: &Html) -> Html {
    // The ID stays the same until the table changes, so that the form is not redrawn while the visitor taps it.
    let request_id = format!("{}-{}-{}", request_id_prefix(page, &table.table_id), table.seq, table.next_hand_number);
    html! {
        form method="post" action=(submit_path(&table.table_id)) { (hidden_input("request_id", &request_id)) (content) }
    }
}
