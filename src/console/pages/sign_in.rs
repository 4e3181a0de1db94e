//! Signing in with a token, and signing out.

use axum::response::IntoResponse;
use hyper::Method;
use hyper::header::{REFRESH, SET_COOKIE};
use hyper::http::request::Parts;
use maud::html;

use crate::console::html::{parts, words};
use crate::console::http::{self, Params, Response};
use crate::console::{Console, guard, layout, visit};

/// Sends a visitor to the form, and from there back to the page that they asked for.
pub fn ask(request: &Parts) -> Response {
    let next = request.uri.path_and_query().filter(|_| request.method == Method::GET).map_or("", |path| path.as_str());
    let has_ended = if guard::token(request).is_some() { "1" } else { "" };
    let is_form = if request.method == Method::POST { "1" } else { "" };
    http::redirect(&http::url("/sign-in", &[("next", next), ("ended", has_ended), ("form", is_form)]))
}

pub fn page(request: &Parts, params: &Params) -> Response {
    let page = form(params, params.has("ended").then_some("the token has expired, or is no longer accepted"));
    // A link from another site comes without the cookie. A second try from here has it.
    if guard::header(request, "sec-fetch-site") == "cross-site" {
        return ([(REFRESH, format!("0; url={}", guard::own_path(params.get("next"))))], page).into_response();
    }
    page
}

pub async fn submit(console: &Console, request: &Parts, params: &Params) -> Response {
    let token = params.get("token").trim_start_matches("Bearer ");
    if !guard::is_token(token) {
        return form(params, Some("expected a token: one line of up to 4,000 characters that begins with eyJ"));
    }
    if let Err(problem) = visit::identify(console, Some(token)).await {
        return form(params, Some(&problem.message));
    }
    let next = http::redirect(guard::own_path(params.get("next")));
    ([(SET_COOKIE, guard::cookie(request, Some(token)))], next).into_response()
}

pub fn sign_out(request: &Parts) -> Response {
    ([(SET_COOKIE, guard::cookie(request, None))], http::redirect("/sign-in")).into_response()
}

fn form(params: &Params, error: Option<&str>) -> Response {
    let content = html! {
        form.panel.narrow method="post" action="/sign-in" {
            h1 { "Sign in" }
            @if params.has("form") {
                p.notice.warn { "Your last click did nothing. Sign in, and open the form again." }
            }
            (parts::hidden("next", guard::own_path(params.get("next"))))
            div.field {
                label for="token" { "Token" }
                input id="token" name="token" type="password" autocomplete="off" required autofocus
                    aria-invalid=[error.map(|_| "true")] aria-describedby="token-note";
                div id="token-note" {
                    @if let Some(error) = error { p.error { (words::sentence(error)) } }
                    small { "Whoever runs the dealer gives you one. Its role decides what you can see and do." }
                }
            }
            p.buttons { button.primary { "Sign in" } }
        }
    };
    layout::document(None, "Sign in", &content)
}
