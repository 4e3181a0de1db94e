//! The filter form above a list, which reloads the page with new query parameters.

use maud::{Html, html};

use super::{days, typos};
use crate::console::context::PageContext;
use crate::console::html::{format, widgets};
use crate::console::http;
use crate::console::suggestions::Suggestions;

/// Renders the filter form. Each entry of `fields` is a parameter name and its label.
pub async fn render(page: &PageContext, fields: &[(&str, &str)], hidden_params: &[&str]) -> Html {
    let has_player = fields.iter().any(|(name, _)| is_player(name));
    let suggestions = if has_player { Suggestions::load(page).await } else { Suggestions::default() };

    let fields: Vec<_> =
        fields.iter().copied().filter(|&(name, _)| name != "currency" || !page.currency().is_empty()).collect();
    let names: Vec<_> = fields.iter().map(|(name, _)| *name).chain(hidden_params.iter().copied()).collect();

    html! {
        @if !fields.is_empty() {
            form.filter id="filter" {
                @for name in hidden_params { (widgets::hidden_input(name, page.params.get(name))) }
                @for &(name, label) in &fields {
                    @if name == "currency" { (render_currency_list(page, label)) } @else {
                        @let value = page.params.get(name);
                        label {
                            (label)
                            input name=(name) value=(value) autocapitalize="off" type=(input_type(name, value))
                                list=[(is_player(name) && !suggestions.players.is_empty()).then_some("known-players")];
                        }
                    }
                }
                button { "Show" }
                (widgets::player_datalist(&suggestions.players))
                @if suggestions.has_more_players { small { "Only the first players are offered. Type any other." } }
            }
            script type="module" src="/assets/filter.js" {}
        }
        @if names.contains(&"from") { (render_period_links(page, &names)) (render_scope(page)) }
        (typos::render_warnings(page, &names).await)
    }
}

fn input_type(name: &str, value: &str) -> &'static str {
    match name {
        "at" => "time",
        // A browser would drop a time from a date field.
        _ if is_day(name) && !days::has_time(value) => "date",
        _ => "text",
    }
}

fn render_currency_list(page: &PageContext, label: &str) -> Html {
    let mut names: Vec<_> = page.currencies.names.iter().map(|name| format::currency_label(name)).collect();
    if !names.contains(&page.currency()) {
        names.push(page.currency());
    }

    html! {
        label {
            (label)
            select name="currency" {
                @for name in names {
                    option value=(name) selected[name == page.currency()] { (crate::text::escape_line(name)) }
                }
            }
        }
        @if page.currencies.is_partial { label { "Or type another" input name="other_currency" autocapitalize="off"; } }
    }
}

/// Renders a link for each usual period. The links keep the filter's other parameters, but no page token, and a time of
/// day only for a single day.
fn render_period_links(page: &PageContext, names: &[&str]) -> Html {
    let others = names.iter().filter(|name| !is_day(name)).map(|name| (*name, page.params.get_for_link(name)));
    let others: Vec<_> = others.collect();

    html! {
        p.buttons id="periods" {
            @for (label, days) in days::usual_periods(page.today()) {
                @let [from, to] = days.map(|day| day.to_string());
                @let kept = others.iter().copied().filter(|(name, _)| *name != "at" || from == to);
                @let query: Vec<_> = kept.chain([("from", from.as_str()), ("to", to.as_str())]).collect();
                a.button href=(http::url(&page.path, &query)) { (label) }
            }
        }
    }
}

/// Says what the figures below cover. The fields cannot, because they also show what was typed but not sent.
fn render_scope(page: &PageContext) -> Html {
    // A page without a list of currencies shows all of them, or that of one table.
    let has_one_currency = !page.currencies.names.is_empty() || page.currencies.is_partial || page.path == "/results";

    html! {
        @if let Some((first, last)) = days::describe_period(page) {
            p.muted id="scope" {
                @if let Some(first) = first { "From " (first) " to " } @else { "From the start to " }
                (last) @if has_one_currency && !page.currency().is_empty() { "," (page.in_currency()) } "."
            }
        }
    }
}

fn is_day(name: &str) -> bool {
    matches!(name, "from" | "to")
}

fn is_player(name: &str) -> bool {
    matches!(name, "player" | "a" | "b" | "subject")
}
