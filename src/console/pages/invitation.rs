//! Handles the token that `sign-in.js` posts from an invitation link. Status 204 means that the visitor is signed in.
//! For any other response, the script shows the `section` element, whose button posts the token again together with the
//! button's name.

use axum::response::IntoResponse;
use hyper::StatusCode;
use hyper::header::SET_COOKIE;
use hyper::http::request::Parts;
use maud::{Markup, html};

use crate::client::{Problem, ProblemKind};
use crate::console::html::{refusals, words};
use crate::console::http::{self, Answer, Params, Response};
use crate::console::{Console, guard, visit};
use crate::pb;

const ASK_AGAIN: &str = "Ask your host for a new invitation with the same name. Your chips stay yours.";

pub async fn accept(console: &Console, request: &Parts, params: &Params) -> Response {
    sign_in(console, request, params).await.unwrap_or_else(|problem| panel(&refusal(&problem)))
}

async fn sign_in(console: &Console, request: &Parts, params: &Params) -> Answer {
    let (token, present) = (params.get("token"), signed_in(console, request).await?);
    if token.is_empty() && present.is_some() {
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    if !guard::is_token(token) {
        return Ok(panel(&broken_link()));
    }
    let invited = visit::identify(console, Some(token)).await?;
    let other = present.filter(|it| (&it.caller_name, &it.player_id) != (&invited.caller_name, &invited.player_id));
    if let Some(other) = other.filter(|_| !params.has("switch")) {
        return Ok(panel(&question(&other.caller_name, &invited.caller_name)));
    }
    // Keep the cookie until the token expires, because a phone may close its browser at any time.
    let seconds = invited.expire_time.map(|end| end.seconds.saturating_sub(console.world.now() / 1_000_000));
    Ok((StatusCode::NO_CONTENT, [(SET_COOKIE, guard::cookie(request, token, seconds))]).into_response())
}

/// Returns the caller identified by the request's cookie, or `None` if there is no valid cookie.
async fn signed_in(console: &Console, request: &Parts) -> Answer<Option<pb::GetServerInfoResponse>> {
    let Some(token) = guard::token(request) else { return Ok(None) };
    match visit::identify(console, Some(&token)).await {
        Err(problem) if problem.kind == ProblemKind::Failed => Err(problem),
        answer => Ok(answer.ok()),
    }
}

fn panel(content: &Markup) -> Response {
    http::html(html! { section.panel.narrow role="alert" { (content) } })
}

fn question(present: &str, invited: &str) -> Markup {
    let (present, invited) = (words::text(present), words::text(invited));
    html! {
        h1 { "Switch to " (invited) "?" }
        p { "This browser is signed in as " b { (present) } ". The link is for " b { (invited) } "." }
        p.muted { "To be both, open the link on another device, or in a private window." }
        p.buttons { button.primary name="switch" { "Switch" } a href="/" { "Cancel" } }
    }
}

fn broken_link() -> Markup {
    html! {
        h1 { "This link does not work" }
        p { "It may be cut off. Scan the code again, or copy the whole link." }
        p { "If that does not help, ask your host for a new invitation, made with the key of this dealer." }
    }
}

fn refusal(problem: &Problem) -> Markup {
    let cause = problem.fact("cause").unwrap_or_default();
    html! {
        @if problem.kind == ProblemKind::Failed {
            h1 { "The dealer has a problem" }
            p { (words::text(&refusals::explain(problem))) }
            p.buttons { button.primary name="again" { "Try again" } }
        } @else if cause == "TOKEN_EXPIRED" {
            h1 { "This link has expired" }
            p { (ASK_AGAIN) }
        } @else if cause == "TOKEN_REVOKED" {
            h1 { "This link was revoked" }
            p { (ASK_AGAIN) }
        } @else if ["TOKEN_UNREADABLE", "WRONG_SIGNATURE"].contains(&cause) {
            (broken_link())
        } @else {
            h1 { "This link does not work" }
            p { "Ask your host for a new invitation, and show them this:" }
            p.notice { (words::sentence(&problem.message)) }
        }
    }
}
