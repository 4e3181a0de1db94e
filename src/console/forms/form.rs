//! What a form is made of, and how its values are read. A field has the name of its field in the API, so the dealer's
//! refusals find their place.

use futures_util::future::BoxFuture;

use crate::client::{Problem, ProblemKind};
use crate::console::http::{self, Answer, Params, Response};
use crate::console::visit::Visit;

pub struct Form {
    /// The end of its path.
    pub name: &'static str,
    /// Also the label of its last button.
    pub title: &'static str,
    /// What it will do.
    pub effect: &'static str,
    pub method: &'static str,
    pub subject: Subject,
    pub fields: &'static [Field],
    /// Everything that moves chips does.
    pub asks_first: bool,
    /// Makes the call. All values are well-formed by then.
    pub run: for<'a> fn(&'a Visit) -> BoxFuture<'a, Answer>,
}

/// What a form is about.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Subject {
    Room,
    /// That of `player_id`.
    Player,
    /// That of `player_id` and `currency`.
    Wallet,
    /// That of `table_id`.
    Table,
    /// That of `player_id` at `table_id`.
    Seat,
    /// The table of `table_id`, and the wallet of `player_id` in its currency.
    BuyIn,
    /// That of `hand_id`.
    Hand,
}

#[derive(Clone, Copy)]
pub struct Field {
    pub name: &'static str,
    pub label: &'static str,
    pub kind: Kind,
    pub hint: &'static str,
    pub is_required: bool,
    /// The dealer's reasons that are about this field.
    pub reasons: &'static [&'static str],
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Text,
    Number,
    Seconds,
    Checkbox,
    /// Values and their labels.
    Choice(&'static [(&'static str, &'static str)]),
}

impl Field {
    pub const fn optional(name: &'static str, label: &'static str, kind: Kind, hint: &'static str) -> Field {
        Field { name, label, kind, hint, is_required: false, reasons: &[] }
    }

    pub const fn required(name: &'static str, label: &'static str, kind: Kind, hint: &'static str) -> Field {
        Field { is_required: true, ..Field::optional(name, label, kind, hint) }
    }

    pub const fn refused_with(self, reasons: &'static [&'static str]) -> Field {
        Field { reasons, ..self }
    }

    /// What a problem says about this field.
    pub fn error<'a>(&self, problem: &'a Problem) -> Option<&'a str> {
        let own = problem.fields.iter().find(|(path, _)| path.starts_with(self.name)).map(|(_, why)| why.as_str());
        own.or(self.reasons.contains(&problem.reason.as_str()).then_some(&problem.message))
    }

    fn check(&self, values: &Params) -> Option<&'static str> {
        match self.kind {
            _ if !values.has(self.name) => self.is_required.then_some("this field is required"),
            // `1,000` and `1.000` mean different amounts in different countries.
            Kind::Number if number(values, self.name).is_none() => {
                Some("expected a whole number in digits only, such as 1500")
            }
            Kind::Number if self.is_required && number(values, self.name) == Some(0) => Some("expected more than 0"),
            Kind::Seconds if seconds(values, self.name).is_none() => Some("expected seconds, such as 30 or 2.5"),
            _ => None,
        }
    }
}

impl Form {
    /// Refuses values that are missing or not well-formed. The dealer checks all else.
    pub fn check(&self, values: &Params) -> Answer<()> {
        let wrong: Vec<_> = self.fields.iter().filter_map(|field| Some((field.name, field.check(values)?))).collect();
        if wrong.is_empty() { Ok(()) } else { Err(refusal(&wrong)) }
    }
}

pub fn refusal(fields: &[(&str, &str)]) -> Problem {
    let fields = fields.iter().map(|&(name, why)| (name.to_owned(), why.to_owned())).collect();
    Problem { fields, ..Problem::new(ProblemKind::Refused, "a field is wrong") }
}

pub fn number(values: &Params, name: &str) -> Option<i64> {
    values.get(name).parse().ok().filter(|number| *number >= 0)
}

/// 0 if it is missing. One that is too large stays too large.
pub fn small_number(values: &Params, name: &str) -> i32 {
    number(values, name).map_or(0, |number| number.try_into().unwrap_or(i32::MAX))
}

pub fn seconds(values: &Params, name: &str) -> Option<prost_types::Duration> {
    format!("{}s", values.get(name)).parse().ok()
}

/// Leads to the page that shows what the form has done. A reload of that page repeats nothing.
pub fn done(visit: &Visit, path: &str, query: &[(&str, &str)]) -> Response {
    let form = visit.path.rsplit('/').next().unwrap_or_default();
    http::redirect(&http::url(path, &[query, &[("done", form)]].concat()))
}

pub fn done_at_table(visit: &Visit) -> Response {
    done(visit, &format!("/tables/{}", visit.params.get("table_id")), &[])
}
