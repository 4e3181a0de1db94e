//! Handles the token that `sign-in.js` posts from an invitation link. Status 204 means that the visitor is signed in.
//! Any other response contains a `section` element for the script to show. If the visitor presses its button, the
//! script posts the token again and adds the button's name as a parameter.

use axum::response::IntoResponse;
use hyper::StatusCode;
use hyper::header::SET_COOKIE;
use hyper::http::request::Parts;
use maud::{Html, html};

use crate::client::{Problem, ProblemKind};
use crate::console::html::{errors, format};
use crate::console::http::{self, PageResult, Params, Response};
use crate::console::{Console, context, guard};
use crate::pb;

const ASK_AGAIN: &str = "Ask your host for a new invitation with the same name. Your chips stay yours.";

pub async fn accept_invitation(console: &Console, request: &Parts, params: &Params) -> Response {
    sign_in(console, request, params).await.unwrap_or_else(|problem| panel_response(&render_error(&problem)))
}

async fn sign_in(console: &Console, request: &Parts, params: &Params) -> PageResult {
    let token = params.get("token");
    let current = current_caller(console, request).await?;
    if token.is_empty() && current.is_some() {
        return Ok(StatusCode::NO_CONTENT.into_response());
    }
    if let Some(why) = describe_excess_length(token) {
        context::log_failed_sign_in(request, &why);
        return Err(Problem::new(ProblemKind::Refused, why));
    }
    if !guard::is_token(token) {
        context::log_failed_sign_in(request, "the invitation link has no valid token");
        return Ok(panel_response(&broken_link_notice()));
    }

    let invited = context::identify_token_holder(console, request, Some(token)).await?;
    if let Some(current) = current
        && (current.caller_name != invited.caller_name || current.player_id != invited.player_id)
        && !params.has("switch")
    {
        return Ok(panel_response(&switch_user_prompt(&current.caller_name, &invited.caller_name)));
    }

    // Keep the cookie until the token expires, because a phone may close its browser at any time.
    let seconds = invited.expire_time.map(|end| end.seconds.saturating_sub(console.world.now() / 1_000_000));
    Ok((StatusCode::NO_CONTENT, [(SET_COOKIE, guard::build_cookie(request, token, seconds))]).into_response())
}

/// Returns the error message for a token that is too long for a cookie.
pub fn describe_excess_length(token: &str) -> Option<String> {
    let (length, limit) = (token.len(), guard::MAX_TOKEN_BYTES);
    let why =
        format!("this token has {length} characters, but a browser can keep only {limit}, so ask for a shorter one");
    (length > limit).then(|| format::group_digits(&why))
}

/// Returns the caller identified by the request's cookie, or `None` if there is no valid cookie.
async fn current_caller(console: &Console, request: &Parts) -> PageResult<Option<pb::GetServerInfoResponse>> {
    let Some(token) = guard::token_from_cookie(request) else { return Ok(None) };
    match context::identify_token_holder(console, request, Some(&token)).await {
        Err(problem) if problem.kind == ProblemKind::Failed => Err(problem),
        result => Ok(result.ok()),
    }
}

fn panel_response(content: &Html) -> Response {
    http::html_response(html! { section.panel.narrow role="alert" { (content) } })
}

fn switch_user_prompt(current: &str, invited: &str) -> Html {
    let current = format::text(current);
    let invited = format::text(invited);
    html! {
        h1 { "Switch to " (invited) "?" }
        p { "This browser is signed in as " b { (current) } ". The link is for " b { (invited) } "." }
        p.muted { "To be both, open the link on another device, or in a private window." }
        p.buttons { button.primary name="switch" { "Switch" } a href="/" { "Cancel" } }
    }
}

fn broken_link_notice() -> Html {
    html! {
        h1 { "This link does not work" }
        p { "It may be cut off. Scan the code again, or copy the whole link." }
        p { "If that does not help, ask your host for a new invitation, made with the key of this dealer." }
    }
}

fn render_error(problem: &Problem) -> Html {
    let cause = problem.metadata_value("cause").unwrap_or_default();
    html! {
        @if problem.kind == ProblemKind::Failed {
            h1 { "The dealer has a problem" }
            p { (format::text(&errors::explain(problem))) }
            p.buttons { button.primary name="again" { "Try again" } }
        } @else if cause == "TOKEN_EXPIRED" {
            h1 { "This link has expired" }
            p { (ASK_AGAIN) }
        } @else if cause == "TOKEN_REVOKED" {
            h1 { "This link was revoked" }
            p { (ASK_AGAIN) }
        } @else if ["TOKEN_UNREADABLE", "WRONG_SIGNATURE"].contains(&cause) {
            (broken_link_notice())
        } @else {
            h1 { "This link does not work" }
            p { "Ask your host for a new invitation, and show them this:" }
            p.notice { (format::render_sentence(&problem.message)) }
        }
    }
}
