//! HTTP helpers that parse request parameters, and build URLs and responses.

use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::response::IntoResponse;
use futures_util::{Stream, StreamExt};
use hyper::StatusCode;
use hyper::header::{CONTENT_DISPOSITION, CONTENT_TYPE, LOCATION};
use maud::Html;
use url::form_urlencoded;

use crate::client::{Problem, ProblemKind};
use crate::engine::Currency;

/// The label that pages show for the default currency, which has no name. The label is not a valid currency name, so it
/// cannot clash with another currency.
pub(super) const DEFAULT_CURRENCY: &str = Currency::DEFAULT_LABEL;
const MAX_FORM_BYTES: usize = 32 * 1024;
const FORM_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) type Response = hyper::Response<Body>;
pub(super) type PageResult<T = Response> = Result<T, Problem>;

/// The parameters of a query string or a submitted form.
#[derive(Clone, Default)]
pub(super) struct Params(Vec<(String, String)>);

impl Params {
    pub fn parse(encoded: &[u8]) -> Params {
        Params(form_urlencoded::parse(encoded).into_owned().collect())
    }

    pub async fn read(body: Body) -> PageResult<Params> {
        match tokio::time::timeout(FORM_TIMEOUT, to_bytes(body, MAX_FORM_BYTES)).await {
            Ok(Ok(bytes)) => Ok(Params::parse(&bytes)),
            _ => Err(Problem::new(ProblemKind::Refused, "the form is incomplete, or larger than 32 KiB")),
        }
    }

    /// Returns the value of `name`, or an empty string if it is missing. The value is trimmed, because pasted text
    /// often has spaces around it.
    pub fn get(&self, name: &str) -> &str {
        let value = self.get_for_link(name);
        if name.ends_with("currency") && value == DEFAULT_CURRENCY { "" } else { value }
    }

    /// Like `get`, but keeps the label of the default currency. A link without it would lead to another currency.
    pub fn get_for_link(&self, name: &str) -> &str {
        self.0.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value.trim())
    }

    pub fn has(&self, name: &str) -> bool {
        !self.get(name).is_empty()
    }

    pub fn set(&mut self, name: &str, value: impl Into<String>) {
        self.0.retain(|(key, _)| key != name);
        self.0.push((name.to_owned(), value.into()));
    }

    pub fn pairs(&self) -> Vec<(&str, &str)> {
        self.0.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect()
    }
}

pub(super) fn encode_query(pairs: &[(&str, &str)]) -> String {
    let given = pairs.iter().filter(|(_, value)| !value.is_empty());
    form_urlencoded::Serializer::new(String::new()).extend_pairs(given).finish()
}

/// Builds a URL from a path and a query. Never put user input in the path, because a player's ID can be `..`.
pub(super) fn url(path: &str, query: &[(&str, &str)]) -> String {
    let query = encode_query(query);
    if query.is_empty() { path.to_owned() } else { format!("{path}?{query}") }
}

pub(super) fn html_response(markup: Html) -> Response {
    axum::response::Html(markup.into_string()).into_response()
}

pub(super) fn file_response(content_type: &'static str, body: impl Into<Body>) -> Response {
    ([(CONTENT_TYPE, content_type)], body.into()).into_response()
}

/// Builds a response that the browser saves as a file. `name` is not escaped, so it must never contain user input.
pub(super) fn download_response(name: &str, content_type: &'static str, body: impl Into<Body>) -> Response {
    ([(CONTENT_DISPOSITION, format!("attachment; filename=\"{name}\""))], file_response(content_type, body))
        .into_response()
}

pub(super) fn streaming_response(
    content_type: &'static str,
    parts: impl Stream<Item = String> + Send + 'static,
) -> Response {
    let body = Body::from_stream(parts.map(Ok::<_, !>));
    // Without this header, nginx would buffer the stream.
    ([("x-accel-buffering", "no")], file_response(content_type, body)).into_response()
}

pub(super) fn redirect(to: &str) -> Response {
    (StatusCode::SEE_OTHER, [(LOCATION, to)]).into_response()
}

pub(super) fn not_found() -> Problem {
    Problem::new(ProblemKind::NotFound, "there is no such page")
}
