//! Renders the two pages of a form: the input page and the confirmation page.

use maud::{Markup, html};

use super::form::{Field, Form, Kind, number};
use super::subject::About;
use crate::client::Problem;
use crate::console::html::{parts, words};
use crate::console::http::{Params, Response, url};
use crate::console::known::Known;
use crate::console::layout;
use crate::console::visit::Visit;

const LEVELS_WARNING: &str = "This form does not change the levels. Take care if your platform does: levels are timed \
    from the start of the tournament, so shortening those already played makes the stakes jump ahead at once. To \
    change only the coming levels, pause the tournament, keep the start time and all levels and breaks up to and \
    including the current one, send the same new list to every table, and resume.";

/// Renders the input page. For a form without fields, this page also serves as the confirmation.
pub fn fields(visit: &Visit, form: &Form, about: &About, values: &Params, problem: Option<&Problem>) -> Response {
    let errors: Vec<_> = form.fields.iter().map(|field| field.error(problem?)).collect();
    let (first_error, placed) = (errors.iter().position(Option::is_some), errors.iter().flatten().count());
    let known = &about.known;
    let inputs = |is_more: bool| {
        html! {
            div.fields {
                @for (index, (field, error)) in form.fields.iter().zip(&errors).enumerate() {
                    @if field.is_more == is_more && (field.kind != Kind::Currency || known.has_currencies) {
                        (input(field, values.get(field.name), error.as_deref(), first_error == Some(index), known))
                    }
                }
            }
        }
    };
    let unplaced = problem.filter(|problem| placed < problem.fields.len().max(1));
    // Expand "More" for an existing table, so that none of its settings are hidden.
    let is_open = about.settings.is_some()
        || unplaced.is_some()
        || form.fields.iter().zip(&errors).any(|(field, error)| field.is_more && error.is_some());
    let content = html! {
        @if let Some(problem) = unplaced { (parts::problem(problem)) }
        @if !about.facts.is_empty() { (parts::facts(&about.facts)) }
        (inputs(false))
        @if form.fields.iter().any(|field| field.is_more) {
            details open[is_open] { summary { "More" } (inputs(true)) }
        }
        @if form.fields.iter().any(|field| field.kind == Kind::Player) { (parts::known_players(&known.players)) }
        p.buttons {
            @if form.asks_first && !form.fields.is_empty() { button.primary { "Continue" } } @else { (confirm(form)) }
            (cancel(about))
        }
    };
    page(visit, form, about, values, about.heading.unwrap_or(form.title), &content)
}

pub fn question(visit: &Visit, form: &Form, about: &About, values: &Params) -> Response {
    let fact = |field: &Field| match number(values, field.name) {
        Some(number) if field.kind == Kind::Number => (field.label, parts::amount(number)),
        _ if field.kind == Kind::Checkbox => (field.label, parts::plain("Yes")),
        _ => (field.label, words::text(values.get(field.name))),
    };
    let given = form.fields.iter().filter(|field| values.has(field.name));
    let balance = about.balance.clone().map(|balance| ("Balance now", balance));
    let facts: Vec<_> = given.clone().map(fact).chain(about.facts.iter().cloned()).chain(balance).collect();
    let content = html! {
        (parts::facts(&facts))
        @for field in given { (parts::hidden(field.name, values.get(field.name))) }
        p.buttons { (confirm(form)) button name="stage" value="edit" { "Change" } (cancel(about)) }
    };
    page(visit, form, about, values, "Is this right?", &content)
}

fn confirm(form: &Form) -> Markup {
    html! { button.primary name="stage" value="confirmed" { (form.title) } }
}

fn cancel(about: &About) -> Markup {
    html! { a href=(about.back.as_deref().unwrap_or("/")) { "Cancel" } }
}

fn page(visit: &Visit, form: &Form, about: &About, values: &Params, heading: &str, content: &Markup) -> Response {
    let (path, is_long) = (format!("/do/{}", form.name), form.fields.len() > 6);
    let empty = url(&path, &about.keys.iter().map(|name| (*name, values.get(name))).collect::<Vec<_>>());
    let content = html! {
        @if visit.params.has("request_id") { script type="module" src="/assets/form.js" {} }
        form.panel.narrow.long[is_long] id="form" method="post" action=(path) data-url=(empty) autocomplete="off" {
            h1 { (heading) }
            p.muted { (form.effect) }
            @if let Some(warning) = &about.warning { p.notice.warn { (warning) } }
            @if form.method == "UpdateTable" && about.settings.as_ref().is_some_and(|it| it.tournament.is_some()) {
                p.notice.warn { (LEVELS_WARNING) }
            }
            @for name in about.keys.iter().chain(&["request_id", "before"]) { (parts::hidden(name, values.get(name))) }
            @if values.has("sitting_out") { (parts::hidden("sitting_out", "on")) }
            (content)
        }
    };
    layout::page(visit, form.title, &content)
}

fn input(field: &Field, value: &str, error: Option<&str>, has_focus: bool, known: &Known) -> Markup {
    let (name, note, invalid) = (field.name, format!("{}-note", field.name), error.map(|_| "true"));
    let keyboard = (field.kind == Kind::Number).then_some("numeric");
    let has_list = matches!(field.kind, Kind::Player | Kind::Players) && !known.players.is_empty();
    html! {
        div.field {
            @if field.kind == Kind::Checkbox {
                label {
                    input type="checkbox" name=(name) checked[!value.is_empty()] aria-describedby=(note);
                    " " (field.label)
                }
            } @else {
                label for=(name) { (field.label) }
                @if let Kind::Choice(choices) = field.kind {
                    select id=(name) name=(name) aria-describedby=(note) aria-invalid=[invalid] {
                        @for (choice, label) in choices { option value=(choice) selected[*choice == value] { (label) } }
                    }
                } @else {
                    input id=(name) name=(name) value=(value) inputmode=[keyboard] autocapitalize="off"
                        list=[(has_list && field.kind == Kind::Player).then_some("known-players")]
                        required[field.is_required] autofocus[has_focus] aria-describedby=(note) aria-invalid=[invalid];
                }
            }
            @if has_list && field.kind == Kind::Players {
                select id="pick" data-field=(name) aria-label="Add a player" {
                    option value="" { "Add a player…" } @for id in &known.players { option { (id) } }
                }
                script type="module" src="/assets/guests.js" {}
            }
            div id=(note) {
                @if let Some(error) = error { p.error { (words::text(error)) } } small { (field.hint) }
                @if has_list && known.has_more_players {
                    small { " The list has only the first players. Type the id of any other." }
                }
            }
        }
    }
}
