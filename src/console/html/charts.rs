//! Renders SVG charts. The charts stretch to any width, which would distort SVG text, so their labels are HTML.

use maud::{Html, html};

use super::format::number;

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
