//! Panels, lists, figures and notices.

use maud::{Html, html};

use super::{errors, format};
use crate::client::Problem;
use crate::console::http::PageResult;
use crate::pb;

/// Renders a titled section of a page. If `content` is an error, the section shows the error, and the rest of the page
/// still appears. The element's ID is the title in lower case, with hyphens instead of spaces.
pub fn panel(title: &str, content: PageResult<Html>) -> Html {
    html! {
        section.panel id=(title.to_lowercase().replace(' ', "-")) {
            h2 { (title) }
            (content.unwrap_or_else(|why| error_notice(&why)))
        }
    }
}

pub fn error_notice(problem: &Problem) -> Html {
    html! { p.notice.bad role="alert" { (format::text(&errors::explain(problem))) } }
}

/// Renders a notice for each unreadable hand or table that was left out of a list.
pub fn damage_notices(noun: &str, ids: &[String]) -> Html {
    html! {
        @for id in ids {
            p.notice.bad role="alert" { "This list is not complete: " (noun) " " code { (id) } " cannot be read." }
        }
    }
}

/// Renders `rows` as a table. `none` is the message to show if there are no rows. A heading that starts with `#` marks
/// a numeric column.
pub fn data_table<const N: usize>(headings: [&str; N], rows: impl Iterator<Item = [Html; N]>, none: &str) -> Html {
    render_table(&headings, &rows.map(Vec::from).collect::<Vec<_>>(), none)
}

/// Like [`data_table`], for a table whose columns depend on its data.
pub fn render_table(headings: &[&str], rows: &[Vec<Html>], none: &str) -> Html {
    let class = |heading: &str| heading.starts_with('#').then_some("n");
    html! {
        @if rows.is_empty() { p.empty { (none) } } @else {
            div.scroll tabindex="0" { table.wide[headings.len() > 3] {
                thead { tr { @for name in headings { th class=[class(name)] { (name.trim_start_matches('#')) } } } }
                tbody { @for row in rows {
                    tr { @for (cell, name) in row.iter().zip(headings) {
                        td class=[class(name)] data-name=(name.trim_start_matches('#')) { (cell) }
                    } }
                } }
            } }
        }
    }
}

pub fn plain_text(text: &str) -> Html {
    html! { (text) }
}

pub fn amount(number: i64) -> Html {
    plain_text(&format::number(number))
}

/// Renders labelled figures in large type, side by side.
pub fn render_key_figures(figures: &[(&str, Html)]) -> Html {
    html! { dl.figures { @for (name, value) in figures { div { dt { (name) } dd { (value) } } } } }
}

/// Renders a vertical list of labels and values.
pub fn definition_list(facts: &[(&str, Html)]) -> Html {
    html! { dl.facts { @for (name, value) in facts { div { dt { (name) } dd { (value) } } } } }
}

pub fn hidden_input(name: &str, value: &str) -> Html {
    html! { input type="hidden" name=(name) value=(value); }
}

/// Renders the suggestions for inputs with `list="known-players"`.
pub fn player_datalist(ids: &[String]) -> Html {
    html! { @if !ids.is_empty() { datalist id="known-players" { @for id in ids { option value=(id) {} } } } }
}

/// Renders a warning if a report is incomplete.
pub fn coverage_warning(coverage: Option<pb::ReportCoverage>) -> Html {
    let pb::ReportCoverage { pending_count, unreadable_count, .. } = coverage.unwrap_or_default();
    html! {
        @for (count, why) in [(pending_count, "are not counted yet"), (unreadable_count, "cannot be read")] {
            @if count > 0 {
                p.notice.warn {
                    "These figures are incomplete. Entries of the log that " (why) ": " (amount(count)) "."
                }
            }
        }
    }
}
