//! The filter form above a list, which reloads the page with new query parameters.

use maud::{Markup, html};

use crate::console::html::parts;
use crate::console::http::DEFAULT_CURRENCY;
use crate::console::known::Known;
use crate::console::visit::Visit;

/// Renders the filter form. Each entry of `fields` is a parameter name and its label.
pub async fn form(visit: &Visit, fields: &[(&str, &str)], kept: &[&str]) -> Markup {
    let is_day = |name: &str| matches!(name, "from" | "to");
    let known = if fields.iter().all(|(name, _)| is_day(name)) { Known::default() } else { Known::read(visit).await };
    let has_list = |name: &str| matches!(name, "player" | "a" | "b" | "subject") && !known.players.is_empty();
    let fields: Vec<_> = fields.iter().copied().filter(|it| it.0 != "currency" || known.has_currencies).collect();
    html! {
        @if !fields.is_empty() {
            form.filter {
                @for name in kept { (parts::hidden(name, visit.params.get(name))) }
                @for &(name, label) in &fields {
                    label {
                        (label)
                        input name=(name) value=(visit.params.get(name)) autocapitalize="off"
                            type=(if is_day(name) { "date" } else { "text" })
                            list=[has_list(name).then_some("known-players")]
                            placeholder=[(name == "currency").then_some(DEFAULT_CURRENCY)];
                    }
                }
                button { "Show" }
                @if fields.iter().any(|(name, _)| has_list(name)) {
                    (parts::known_players(&known.players))
                    @if known.has_more_players { small { "Only the first players are offered. Type any other." } }
                }
            }
        }
    }
}
