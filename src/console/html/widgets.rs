//! Panels, lists, figures, charts, piles of chips and notices.

use maud::{Html, html};

use super::format::number;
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

// Renders SVG charts. The charts stretch to any width, which would distort SVG text, so their labels are HTML.

/// Maps a value to a y coordinate, from 100 for `low` (the bottom) to 0 for `high` (the top).
fn y_coordinate(value: i64, low: i64, high: i64) -> i128 {
    let [value, low, high] = [value, low, high].map(i128::from);
    100 - (value - low) * 100 / (high - low).max(1)
}

/// Renders a bar chart from pairs of label and value.
pub fn bar_chart(bars: &[(String, i64)]) -> Html {
    let high = bars.iter().map(|bar| bar.1).max().unwrap_or_default();
    html! {
        ol.bars tabindex="0" {
            @for (label, value) in bars {
                li {
                    b { (number(*value)) }
                    svg viewBox="0 0 1 100" preserveAspectRatio="none" aria-hidden="true" {
                        rect y=(y_coordinate(*value, 0, high).min(99)) width="1" height="100" {}
                    }
                    span { (label) }
                }
            }
        }
    }
}

/// Renders a line chart of the running total of `gains`, starting at 0.
pub fn running_total_chart(gains: impl Iterator<Item = i64>, caption: &str) -> Html {
    let mut totals = vec![0];
    let mut total = 0_i64;
    for gain in gains {
        total = total.saturating_add(gain);
        totals.push(total);
    }

    let (low, high) = totals.iter().fold((0, 0), |(low, high), total| (low.min(*total), high.max(*total)));
    let points: Vec<_> =
        totals.iter().enumerate().map(|(x, y)| format!("{x},{}", y_coordinate(*y, low, high))).collect();
    let points = points.join(" ");
    let width = totals.len() - 1;
    let zero = y_coordinate(0, low, high);

    html! {
        figure.line {
            div aria-hidden="true" { span { (number(high)) } span { (number(low)) } }
            svg viewBox={ "0 -2 " (width) " 104" } preserveAspectRatio="none" role="img"
                aria-label={ "Between " (number(low)) " and " (number(high)) ", ending at " (number(total)) } {
                polygon points={ (points) " " (width) "," (zero) } {}
                line x2=(width) y1=(zero) y2=(zero) {}
                polyline points=(points) {}
            }
            figcaption { (caption) }
        }
    }
}

// Draws piles of chips. A pile only suggests the size of an amount, so the figure always stands beside it as text.

const CHIPS_PER_STACK: i64 = 5;
const MAX_CHIPS: i64 = 20;

/// Draws one chip for each half of a small bet, in stacks from left to right.
pub fn pile(amount: i64, small_bet: i64) -> Html {
    if amount <= 0 {
        return html! {};
    }

    let count = (amount / (small_bet / 2).max(1)).clamp(1, MAX_CHIPS);
    let width = 20 * ((count - 1) / CHIPS_PER_STACK + 1);

    html! {
        // If a style sheet limits the width, the last stacks are cut off.
        svg.chips width=(width) height="24" viewBox={ "0 0 " (width) " 24" } preserveAspectRatio="xMinYMid slice"
            aria-hidden="true" {
            @for chip in 0..count {
                @let (stack, level) = (chip / CHIPS_PER_STACK, chip % CHIPS_PER_STACK);
                g class={ "colour" (stack) } transform={ "translate(" (20 * stack) " " (12 - 3 * level) ")" } {
                    path d="M1 5v2a9 4.5 0 0 0 18 0v-2a9 4.5 0 0 0-18 0a9 4.5 0 0 0 18 0" {}
                    ellipse cx="10" cy="5" rx="7.5" ry="3.5" {}
                }
            }
        }
    }
}
