//! Renders links between pages. A link to a player, a table or a form is omitted if the visitor may not open it.

use maud::{Html, html};

use super::format;
use crate::console::Console;
use crate::console::context::PageContext;
use crate::console::http::{encode_query, url};

pub fn player(page: &PageContext, id: &str, currency: &str) -> Html {
    player_at(page, id, &url("/player", &[("id", id), ("currency", page.link_to_currency(currency))]))
}

/// Renders a link that leaves it to the player's page to select one of their currencies.
pub fn player_in_any_currency(page: &PageContext, id: &str) -> Html {
    player_at(page, id, &url("/player", &[("id", id)]))
}

fn player_at(page: &PageContext, id: &str, to: &str) -> Html {
    html! { @if page.may_see_player(id) { a href=(to) { (format::text(id)) } } @else { (format::text(id)) } }
}

pub fn table(page: &PageContext, id: &str, name: &str) -> Html {
    html! {
        @if page.may_call("GetTable") {
            a href={ "/tables/" (id) } { (format::text(name)) }
        } @else {
            (format::text(name))
        }
    }
}

pub fn hand(id: &str, number: i32) -> Html {
    html! { a.nowrap href={ "/hands/" (id) } { "Hand " (number) } }
}

/// Renders links to the example hands that support a suspicion.
pub fn example_hands(ids: &[String]) -> Html {
    html! {
        p.names {
            span.muted { "Look first at" }
            @for (index, id) in ids.iter().enumerate() { a href={ "/hands/" (id) } { "example " (index + 1) } }
        }
    }
}

/// Renders a button that opens a form prefilled with `values`, if the visitor may call `method`.
pub fn form_button(page: &PageContext, method: &str, form: &str, label: &str, values: &[(&str, &str)]) -> Html {
    html! { @if page.may_call(method) { a.button href=(url(&format!("/do/{form}"), values)) { (label) } } }
}

/// Returns the URL of the players' page, with the house's verifier keys in the fragment.
pub fn verify_url(console: &Console) -> String {
    let keys: Vec<String> =
        console.verifier_keys().iter().map(|key| encode_query(&[("key", &key.to_string())])).collect();
    if keys.is_empty() { "/verify".to_owned() } else { format!("/verify#{}", keys.join("&")) }
}

/// Renders links to the first and next pages of a list. `name` is the parameter that holds the page token.
pub fn pager(page: &PageContext, name: &str, next: &str) -> Html {
    html! {
        @if page.params.has(name) || !next.is_empty() {
            p.buttons {
                @if page.params.has(name) { a.button href={ (page.url_with(name, "")) "#" (name) } { "First page" } }
                @if !next.is_empty() { a.button href={ (page.url_with(name, next)) "#" (name) } { "Next page" } }
            }
        }
    }
}

/// Renders a button that downloads a whole list as CSV.
pub fn csv_button(list: &str, query: &[(&str, &str)]) -> Html {
    html! { p.buttons.save { a.button href=(url(&format!("/{list}.csv"), query)) { "Download CSV" } } }
}

/// Renders a CSV download button that copies the parameters in `names` from the current page.
pub fn csv_button_with_params(page: &PageContext, list: &str, names: &[&str]) -> Html {
    csv_button(list, &names.iter().map(|name| (*name, page.params.get_for_link(name))).collect::<Vec<_>>())
}
