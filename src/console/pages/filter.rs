//! The filter form above a list, which reloads the page with new query parameters.

use maud::{Markup, html};

use super::{days, typos};
use crate::console::context::PageContext;
use crate::console::html::widgets;
use crate::console::http::{self, DEFAULT_CURRENCY};
use crate::console::suggestions::Suggestions;

/// Renders the filter form. Each entry of `fields` is a parameter name and its label.
pub async fn render(page: &PageContext, fields: &[(&str, &str)], hidden_params: &[&str]) -> Markup {
    let suggestions = if fields.iter().all(|(name, _)| is_day(name)) {
        Suggestions::default()
    } else {
        Suggestions::load(page).await
    };

    let has_list = |name: &str| matches!(name, "player" | "a" | "b" | "subject") && !suggestions.players.is_empty();
    let fields: Vec<_> =
        fields.iter().copied().filter(|&(name, _)| name != "currency" || suggestions.has_currencies).collect();
    let names: Vec<_> = fields.iter().map(|(name, _)| *name).chain(hidden_params.iter().copied()).collect();

    html! {
        @if !fields.is_empty() {
            form.filter id="filter" {
                @for name in hidden_params { (widgets::hidden_input(name, page.params.get(name))) }
                @for &(name, label) in &fields {
                    label {
                        (label)
                        input name=(name) value=(page.params.get(name)) autocapitalize="off"
                            type=(if is_day(name) { "date" } else { "text" })
                            list=[has_list(name).then_some("known-players")]
                            placeholder=[(name == "currency").then_some(DEFAULT_CURRENCY)];
                    }
                }
                button { "Show" }
                @if fields.iter().any(|(name, _)| has_list(name)) {
                    (widgets::player_datalist(&suggestions.players))
                    @if suggestions.has_more_players { small { "Only the first players are offered. Type any other." } }
                }
            }
        }
        @if names.contains(&"from") { (render_period_links(page, &names)) }
        (typos::render_warnings(page, &names).await)
    }
}

/// Renders a link for each usual period. The links keep the filter's other parameters, but no page token.
fn render_period_links(page: &PageContext, names: &[&str]) -> Markup {
    let others: Vec<_> = names.iter().filter(|name| !is_day(name)).map(|name| (*name, page.params.get(name))).collect();

    html! {
        p.buttons id="periods" {
            @for (label, days) in days::usual_periods(page.today()) {
                @let [from, to] = days.map(|day| day.to_string());
                @let query = [&others[..], &[("from", from.as_str()), ("to", to.as_str())]].concat();
                a.button href=(http::url(&page.path, &query)) { (label) }
            }
        }
        script type="module" src="/assets/filter.js" {}
    }
}

fn is_day(name: &str) -> bool {
    matches!(name, "from" | "to")
}
