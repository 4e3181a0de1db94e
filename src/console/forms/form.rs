//! Defines forms and their fields, and parses submitted values. A field that corresponds to an API field has the same
//! name, so that the dealer's validation errors can be shown next to the right input.

use futures_util::future::BoxFuture;

use super::parse;
use crate::client::{InvalidField, Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::html::errors;
use crate::console::http::{self, PageResult, Params, Response};
use crate::pb::ErrorReason;

pub struct Form {
    /// The last segment of the form's URL path.
    pub name: &'static str,
    /// The title of the page, which is also the label of the final submit button.
    pub title: &'static str,
    /// A description of what submitting the form will do.
    pub effect: &'static str,
    pub method: &'static str,
    pub subject: Subject,
    pub fields: &'static [Field],
    /// Whether the form shows a confirmation page. Every form that moves chips does.
    pub needs_confirmation: bool,
    /// Calls the dealer. All values have been checked for well-formedness before this runs.
    pub run: for<'a> fn(&'a PageContext) -> BoxFuture<'a, PageResult>,
}

/// The kind of object that a form acts on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Subject {
    Room,
    /// The caller whose tokens carry the name in the `name` parameter.
    Name,
    /// The player identified by `player_id`.
    Player,
    /// The wallet identified by `player_id` and `currency`.
    Wallet,
    /// The table identified by `table_id`.
    Table,
    /// The seat of `player_id` at `table_id`.
    Seat,
    /// The table identified by `table_id`, and the wallet of `player_id` in that table's currency.
    BuyIn,
    /// The hand identified by `hand_id`.
    Hand,
}

#[derive(Clone, Copy)]
pub struct Field {
    pub name: &'static str,
    pub label: &'static str,
    pub kind: FieldKind,
    pub hint: &'static str,
    pub is_required: bool,
    /// Whether the field is in the collapsible "More" section.
    pub is_advanced: bool,
    /// Errors from the dealer that have one of these reasons are shown next to this field.
    pub reasons: &'static [ErrorReason],
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum FieldKind {
    Text,
    /// A player ID, typed or picked from a list.
    Player,
    /// Several player IDs. A form has at most one such field.
    Players,
    /// A currency. The field is hidden if the room has only the default currency.
    Currency,
    Number,
    Seconds,
    Checkbox,
    /// A drop-down list, given as pairs of value and label.
    Choice(&'static [(&'static str, &'static str)]),
}

impl Field {
    pub const fn optional(name: &'static str, label: &'static str, kind: FieldKind, hint: &'static str) -> Field {
        Field { name, label, kind, hint, is_required: false, is_advanced: false, reasons: &[] }
    }

    pub const fn required(name: &'static str, label: &'static str, kind: FieldKind, hint: &'static str) -> Field {
        Field { is_required: true, ..Field::optional(name, label, kind, hint) }
    }

    /// Creates an optional field in the "More" section.
    pub const fn advanced(name: &'static str, label: &'static str, kind: FieldKind, hint: &'static str) -> Field {
        Field { is_advanced: true, ..Field::optional(name, label, kind, hint) }
    }

    pub const fn with_reasons(self, reasons: &'static [ErrorReason]) -> Field {
        Field { reasons, ..self }
    }

    /// Returns the error message for this field, if `problem` concerns it.
    pub fn error_message(&self, problem: &Problem) -> Option<String> {
        let message = problem.fields.iter().find(|wrong| wrong.path.starts_with(self.name));
        let message = message.map(|wrong| errors::explain_field(problem, wrong));
        message.or_else(|| self.reasons.contains(&problem.reason.stated()).then(|| errors::explain(problem)))
    }

    fn validate_value(&self, values: &Params) -> Option<&'static str> {
        match self.kind {
            _ if !values.has(self.name) => self.is_required.then_some("this field is required"),
            FieldKind::Number if parse_number(values, self.name).is_none() => {
                let is_ambiguous = parse::whole_number(values.get(self.name)).is_some();
                Some(if is_ambiguous {
                    "expected one amount without a comma, or stakes with a slash, such as 100/200"
                } else if self.name.ends_with("small_bet") && values.get(self.name).contains('.') {
                    "expected a whole number without a point, such as 1,500. For 0.25/0.50, count in cents: 25/50"
                } else {
                    "expected a whole number without a point, such as 5, 1500 or 1,500"
                })
            }
            FieldKind::Number if self.is_required && parse_number(values, self.name) == Some(0) => {
                Some("expected more than 0")
            }
            FieldKind::Seconds if parse_duration(values, self.name).is_none() => {
                Some("expected a time without a comma, such as 30 s, 1.5 s, 1500 s, 5 min or 2 h")
            }
            _ => None,
        }
    }
}

impl Form {
    /// Rejects missing and malformed values. The dealer validates everything else.
    pub fn validate_values(&self, values: &Params) -> PageResult<()> {
        let wrong: Vec<_> =
            self.fields.iter().filter_map(|field| Some((field.name, field.validate_value(values)?))).collect();
        if wrong.is_empty() { Ok(()) } else { Err(validation_error(&wrong)) }
    }
}

pub fn validation_error(fields: &[(&str, &str)]) -> Problem {
    let fields = fields
        .iter()
        .map(|&(path, why)| InvalidField { path: path.into(), description: why.into(), reason: String::new() })
        .collect();
    Problem { fields, ..Problem::new(ProblemKind::Refused, "a field is wrong") }
}

pub fn parse_number(values: &Params, name: &str) -> Option<i64> {
    if name.ends_with("small_bet") { parse::small_bet(values.get(name)) } else { parse::whole_number(values.get(name)) }
}

/// Parses a field as an `i32`, or returns 0 if it is missing or malformed. A value that is too large becomes
/// `i32::MAX`, so that the dealer still rejects it.
pub fn parse_i32(values: &Params, name: &str) -> i32 {
    parse_number(values, name).map_or(0, |number| number.try_into().unwrap_or(i32::MAX))
}

pub fn parse_duration(values: &Params, name: &str) -> Option<prost_types::Duration> {
    parse::duration(values.get(name))
}

/// Redirects to the page that shows the form's result, so that a reload does not submit the form again.
pub fn redirect_to_result(page: &PageContext, path: &str, query: &[(&str, &str)]) -> Response {
    let form = page.path.rsplit('/').next().unwrap_or_default();
    http::redirect(&http::url(path, &[query, &[("done", form)]].concat()))
}

pub fn redirect_to_table(page: &PageContext) -> Response {
    redirect_to_result(page, &format!("/tables/{}", page.params.get("table_id")), &[])
}
