//! Signing in with a token or an invitation link, and signing out.

use axum::response::IntoResponse;
use hyper::header::SET_COOKIE;
use hyper::http::request::Parts;
use hyper::{Method, StatusCode};
use maud::{Html, html};

use crate::client::{Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::html::{alerts, errors, format, widgets};
use crate::console::http::{self, PageResult, Params, Response};
use crate::console::{Console, context, guard, layout};
use crate::pb;

/// Redirects to the sign-in form, which then returns the visitor to the page that they requested.
pub fn redirect_to_form(request: &Parts) -> Response {
    let next = match request.uri.path_and_query() {
        Some(path) if request.method == Method::GET => path.as_str(),
        _ => "",
    };
    let has_ended = if guard::token_from_cookie(request).is_some() { "1" } else { "" };
    let is_form = if request.method == Method::POST { "1" } else { "" };
    http::redirect(&http::url("/sign-in", &[("next", next), ("ended", has_ended), ("form", is_form)]))
}

pub fn page(request: &Parts, params: &Params) -> Response {
    render_page(request, params, params.has("ended").then_some("the token has expired, or is no longer accepted"))
}

/// Renders the sign-in page with the form hidden. The script decides whether to show the form, because only the script
/// can see an invitation in the URL's fragment.
fn render_page(request: &Parts, params: &Params, error: Option<&str>) -> Response {
    let form = render_form(params, error);
    let site = guard::header(request, "sec-fetch-site");
    let next = next_url(params);
    // After a link from another site, the browser omits the cookie. Over plain HTTP, `Sec-Fetch-Site` is missing too.
    // The visitor may still be signed in, so the script checks with a second request, which does carry the cookie.
    let may_be_signed_in = guard::token_from_cookie(request).is_none() && ["", "cross-site"].contains(&site);

    let content = html! {
        script type="module" src="/assets/sign-in.js" {}
        div id="sign-in" hidden data-next=(next) data-check=[may_be_signed_in.then_some("1")] { (form) }
        section.panel.narrow id="unreachable" role="alert" hidden {
            h1 { "No connection" }
            p { "The dealer cannot be reached. Check your Wi-Fi." }
            p.buttons { button.primary name="again" { "Try again" } }
        }
    };
    let without_script = html! {
        @if site == "cross-site" { meta http-equiv="refresh" content={ "0; url=" (next) }; }
        p.notice.warn { "An invitation needs JavaScript. Without it, paste the part of the link after the # here." }
        (form)
    };

    layout::render_document(None, "Sign in", &html! { noscript { (without_script) } (content) })
}

/// Returns the URL to open after signing in. A host's invitation includes the players' names, and leads to the "New
/// game" form.
fn next_url(params: &Params) -> String {
    match params.get("players") {
        "" => guard::safe_redirect_path(params.get("next")).to_owned(),
        players => http::url("/do/new-game", &[("players", players)]),
    }
}

pub async fn submit(console: &Console, request: &Parts, params: &Params) -> Response {
    if params.has("link") {
        return accept_invitation(console, request, params).await;
    }

    let token = params.get("token").trim_start_matches("Bearer ");
    if !guard::is_token(token) {
        let error = describe_excess_length(token)
            .unwrap_or_else(|| "expected a token: one line of up to 4,000 characters that begins with eyJ".to_owned());
        context::log_failed_sign_in(request, &error);
        return render_page(request, params, Some(&error));
    }
    if let Err(problem) = context::identify_token_holder(console, request, Some(token)).await {
        return render_page(request, params, Some(&problem.message));
    }

    let next = http::redirect(guard::safe_redirect_path(params.get("next")));
    ([(SET_COOKIE, guard::build_cookie(request, token, None))], next).into_response()
}

pub fn sign_out(request: &Parts) -> Response {
    ([(SET_COOKIE, guard::build_cookie(request, "", Some(0)))], http::redirect("/sign-in")).into_response()
}

/// Tells `visitor.js` who is signed in now.
pub fn identify_visitor(page: &PageContext) -> Response {
    http::file_response("text/plain", alerts::visitor_key(page))
}

fn render_form(params: &Params, error: Option<&str>) -> Html {
    html! {
        form.panel.narrow method="post" action="/sign-in" {
            h1 { "Sign in" }
            @if params.has("form") {
                p.notice.warn { "Your last click did nothing. Sign in, and open the form again." }
            }
            p {
                @if params.has("ended") { "Were you invited? Ask your host for a new invitation." }
                @else { "Were you invited? Scan your code, open the whole link, or ask your host for a new one." }
            }
            (widgets::hidden_input("next", &next_url(params)))
            div.field {
                label for="token" { "Token" }
                input id="token" name="token" type="password" autocomplete="off" required
                    aria-invalid=[error.map(|_| "true")] aria-describedby="token-note";
                div id="token-note" {
                    @if let Some(error) = error { p.error { (format::render_sentence(error)) } }
                    small { "Whoever runs the dealer gives you one. Its role decides what you can see and do." }
                }
            }
            p.buttons { button.primary { "Sign in" } }
        }
    }
}

// Handles the token that `sign-in.js` posts from an invitation link. Status 204 means that the visitor is signed in.
// Any other response contains a `section` element for the script to show. If the visitor presses its button, the
// script posts the token again and adds the button's name as a parameter.

const ASK_AGAIN: &str = "Ask your host for a new invitation with the same name. Your chips stay yours.";

async fn accept_invitation(console: &Console, request: &Parts, params: &Params) -> Response {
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
fn describe_excess_length(token: &str) -> Option<String> {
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
