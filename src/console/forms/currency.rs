//! The currency of a form: the one that it begins with, and the question before a new one is added.

use maud::{Html, html};

use super::form::{FieldKind, Form};
use crate::console::context::PageContext;
use crate::console::html::format::{self, currency_label};
use crate::console::http::Params;
use crate::console::suggestions::Suggestions;
use crate::pb;

/// The number of the room's currencies that the question lists.
const MAX_LISTED: usize = 5;

fn field_name(form: &Form) -> Option<&'static str> {
    form.fields.iter().find(|field| field.kind == FieldKind::Currency).map(|field| field.name)
}

/// Fills in a currency that the room uses, unless the address names one.
pub fn fill_currency(page: &PageContext, form: &Form, suggestions: &Suggestions, values: &mut Params) {
    if let Some(name) = field_name(form)
        && values.get_for_link(name).is_empty()
    {
        values.set(name, suggestions.currencies.choose(&page.remembered_currency));
    }
}

/// Renders a question if the form would add a currency to the room. A mistyped one could never be removed.
pub async fn ask_about_new_currency(page: &PageContext, form: &Form, suggestions: &Suggestions) -> Option<Html> {
    let name = field_name(form).filter(|_| ["Deposit", "CreateTable"].contains(&form.method))?;
    let currency = page.param(name);
    let known = &suggestions.currencies.names;
    // A room that has declared its currencies refuses a new one itself.
    if known.contains(&currency) || (known.is_empty() && currency.is_empty()) || suggestions.currencies.is_declared {
        return None;
    }

    // The dealer itself rejects an invalid name.
    let request = pb::ListCurrenciesRequest { currency: currency.clone(), ..Default::default() };
    if !currency.is_empty() && call!(page, wallets.list_currencies(request)).ok()?.tournament_count > 0 {
        return (form.method == "CreateTable").then(|| {
            html! {
                p.notice.warn { b { (format::text(&currency)) } " is the currency of a tournament, and not cash." }
                div.field { label { input type="checkbox" required; " Play a cash game for these chips" } }
            }
        });
    }

    let label = format::text(currency_label(&currency));
    let listed: Vec<_> = known.iter().take(MAX_LISTED).map(|name| currency_label(name)).collect();
    Some(html! {
        p.notice.warn {
            "The currency " b { (label) } " is new here, and its chips never mix with others. Check the spelling."
            @if !listed.is_empty() {
                " The room uses " (listed.join(", ")) @if known.len() > MAX_LISTED { " and others" } "."
            }
        }
        div.field { label { input type="checkbox" required; " Add the currency " (label) } }
    })
}
