//! Renders the two pages of a form: the input page and the confirmation page.

use maud::{Html, html};

use super::form::{Field, FieldKind, Form, parse_number};
use super::settings;
use super::subject::SubjectDetails;
use crate::client::Problem;
use crate::console::context::PageContext;
use crate::console::html::{format, widgets};
use crate::console::http::{Params, Response, url};
use crate::console::layout;
use crate::console::suggestions::Suggestions;

const LEVELS_WARNING: &str = "This form does not change the levels. Take care if your platform does: levels are timed \
    from the start of the tournament, so shortening those already played makes the stakes jump ahead at once. To \
    change only the coming levels, pause the tournament, keep the start time and all levels and breaks up to and \
    including the current one, send the same new list to every table, and resume.";

/// Renders the input page. For a form without fields, this page also serves as the confirmation.
pub fn input_page(
    page: &PageContext,
    form: &Form,
    subject: &SubjectDetails,
    values: &Params,
    problem: Option<&Problem>,
) -> Response {
    let errors: Vec<_> = form.fields.iter().map(|field| field.error_message(problem?)).collect();
    let field_error_count = errors.iter().flatten().count();
    // Show the problem above the form, unless the errors beside the fields cover all of it.
    let general_problem = problem.filter(|problem| field_error_count == 0 || field_error_count < problem.fields.len());

    // Expand "More" for an existing table, so that none of its settings are hidden.
    let is_more_open = subject.settings.is_some()
        || general_problem.is_some()
        || form.fields.iter().zip(&errors).any(|(field, error)| field.is_advanced && error.is_some());

    let content = html! {
        @if let Some(problem) = general_problem { (widgets::error_notice(problem)) }
        @if !subject.facts.is_empty() { (widgets::definition_list(&subject.facts)) }
        (render_fields(form, values, &errors, &subject.suggestions, |field| !field.is_advanced))
        @if form.fields.iter().any(|field| field.is_advanced) {
            details open[is_more_open] {
                summary { "More" }
                (render_fields(form, values, &errors, &subject.suggestions, |field| field.is_advanced))
            }
        }
        @if form.fields.iter().any(|field| field.kind == FieldKind::Player) {
            (widgets::player_datalist(&subject.suggestions.players))
        }
        p.buttons {
            @if form.needs_confirmation && !form.fields.is_empty() {
                button.primary { "Continue" }
            } @else if settings::applies_to(form) {
                button.primary name="stage" value=(settings::STAGE) { (form.title) }
            } @else {
                (confirm_button(form))
            }
            (cancel_link(subject))
        }
    };
    render_form_page(page, form, subject, values, subject.heading.unwrap_or(form.title), &content)
}

/// Renders the fields that `is_included` selects. `errors` has one entry for each field of the form.
fn render_fields(
    form: &Form,
    values: &Params,
    errors: &[Option<String>],
    suggestions: &Suggestions,
    is_included: fn(&Field) -> bool,
) -> Html {
    let first_error = errors.iter().position(Option::is_some);
    html! {
        div.fields {
            @for (index, (field, error)) in form.fields.iter().zip(errors).enumerate() {
                @let is_offered = field.kind != FieldKind::Currency || suggestions.has_currencies;
                @if is_included(field) && is_offered {
                    @let is_first_error = first_error == Some(index);
                    (render_field(field, values.get(field.name), error.as_deref(), is_first_error, suggestions))
                }
            }
        }
    }
}

pub fn confirmation_page(
    page: &PageContext,
    form: &Form,
    subject: &SubjectDetails,
    values: &Params,
    warnings: &Html,
) -> Response {
    let names_currency = |field: &Field| field.kind == FieldKind::Currency && subject.suggestions.has_currencies;
    let given = form.fields.iter().filter(|field| values.has(field.name) || names_currency(field));
    let entered = given.map(|field| match parse_number(values, field.name) {
        Some(number) if field.kind == FieldKind::Number => (field.label, widgets::amount(number)),
        _ if field.kind == FieldKind::Checkbox => (field.label, widgets::plain_text("Yes")),
        _ if field.kind == FieldKind::Currency => {
            (field.label, format::text(format::currency_label(values.get(field.name))))
        }
        _ => (field.label, format::text(values.get(field.name))),
    });
    let balance = subject.balance.clone().map(|balance| ("Balance now", balance));
    let facts: Vec<_> = entered.chain(subject.facts.iter().cloned()).chain(balance).collect();

    let question = html! { (warnings) (widgets::definition_list(&facts)) };
    question_page(page, form, subject, values, &question)
}

/// Renders `question` above the buttons that confirm or change the form's values.
pub fn question_page(
    page: &PageContext,
    form: &Form,
    subject: &SubjectDetails,
    values: &Params,
    question: &Html,
) -> Response {
    // `form.js` needs the currency even if it is the default one.
    let names_currency = |field: &Field| field.kind == FieldKind::Currency && subject.suggestions.has_currencies;
    let given = form.fields.iter().filter(|field| values.has(field.name) || names_currency(field));
    // "Change" would be ambiguous beside "Change the settings".
    let back = if settings::applies_to(form) { "Back to the form" } else { "Change" };
    let content = html! {
        (question)
        @for field in given { (widgets::hidden_input(field.name, values.get(field.name))) }
        p.buttons {
            (confirm_button(form)) button name="stage" value="edit" formnovalidate { (back) } (cancel_link(subject))
        }
    };
    render_form_page(page, form, subject, values, "Is this right?", &content)
}

fn confirm_button(form: &Form) -> Html {
    html! { button.primary name="stage" value="confirmed" { (form.title) } }
}

fn cancel_link(subject: &SubjectDetails) -> Html {
    html! { a href=(subject.cancel_url.as_deref().unwrap_or("/")) { "Cancel" } }
}

fn render_form_page(
    page: &PageContext,
    form: &Form,
    subject: &SubjectDetails,
    values: &Params,
    heading: &str,
    content: &Html,
) -> Response {
    let path = format!("/do/{}", form.name);
    let is_long = form.fields.len() > 6;
    let keys: Vec<_> = subject.keys.iter().map(|name| (*name, values.get(name))).collect();
    let empty_form_url = page.params.has("request_id").then(|| url(&path, &keys));

    let content = html! {
        // After a POST, the script puts `data-url` in the history, so that "Back" does not lead to an error page.
        script type="module" src="/assets/form.js" {}
        form.panel.narrow.long[is_long] id="form" method="post" action=(path) data-url=[empty_form_url]
            autocomplete="off" {
            h1 { (heading) }
            p.muted { (form.effect) }
            @if let Some(warning) = &subject.warning { p.notice.warn { (warning) } }
            @if form.method == "UpdateTable" && subject.settings.as_ref().is_some_and(|it| it.tournament.is_some()) {
                p.notice.warn { (LEVELS_WARNING) }
            }
            @for name in subject.keys.iter().chain(&["request_id", "before"]) {
                (widgets::hidden_input(name, values.get(name)))
            }
            @if values.has("sitting_out") { (widgets::hidden_input("sitting_out", "on")) }
            (content)
        }
    };
    layout::render_page(page, form.title, &content)
}

fn render_field(field: &Field, value: &str, error: Option<&str>, has_focus: bool, suggestions: &Suggestions) -> Html {
    let name = field.name;
    let note = format!("{}-note", field.name);
    let invalid = error.map(|_| "true");
    let keyboard = (field.kind == FieldKind::Number).then_some("numeric");
    let has_autocomplete = field.kind == FieldKind::Player && !suggestions.players.is_empty();
    let is_currency = field.kind == FieldKind::Currency;
    let has_picker = field.kind == FieldKind::Players && !suggestions.players.is_empty();

    html! {
        div.field {
            @if field.kind == FieldKind::Checkbox {
                label {
                    input type="checkbox" name=(name) checked[!value.is_empty()] aria-describedby=(note);
                    " " (field.label)
                }
            } @else {
                label for=(name) { (field.label) }
                @if let FieldKind::Choice(choices) = field.kind {
                    select id=(name) name=(name) aria-describedby=(note) aria-invalid=[invalid] {
                        @for (choice, label) in choices { option value=(choice) selected[*choice == value] { (label) } }
                    }
                } @else {
                    input id=(name) name=(name) value=(value) inputmode=[keyboard] autocapitalize="off"
                        list=[has_autocomplete.then_some("known-players").or(is_currency.then_some("known-currencies"))]
                        required[field.is_required] autofocus[has_focus] aria-describedby=(note) aria-invalid=[invalid];
                }
            }
            @if is_currency {
                datalist id="known-currencies" {
                    @for name in &suggestions.currencies.names { option value=(format::currency_label(name)) {} }
                }
            }
            @if has_picker {
                select id="pick" data-field=(name) aria-label="Add a player" {
                    option value="" { "Add a player…" } @for id in &suggestions.players { option { (id) } }
                }
                script type="module" src="/assets/guests.js" {}
            }
            div id=(note) {
                @if let Some(error) = error { p.error { (format::text(error)) } }
                small { (field.hint) }
                @if (has_autocomplete || has_picker) && suggestions.has_more_players {
                    small { " The list has only the first players. Type the id of any other." }
                }
            }
        }
    }
}
