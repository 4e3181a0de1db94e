//! Signing in with a token, and signing out.

use axum::response::IntoResponse;
use hyper::Method;
use hyper::header::SET_COOKIE;
use hyper::http::request::Parts;
use maud::{Html, html};

use super::invitation;
use crate::console::context::PageContext;
use crate::console::html::{alerts, format, widgets};
use crate::console::http::{self, Params, Response};
use crate::console::{Console, context, guard, layout};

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
        return invitation::accept_invitation(console, request, params).await;
    }

    let token = params.get("token").trim_start_matches("Bearer ");
    if !guard::is_token(token) {
        let error = invitation::describe_excess_length(token)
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
