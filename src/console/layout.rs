//! The layout that all pages share: header, navigation and footer. Also renders the error page.

use hyper::StatusCode;
use maud::{DOCTYPE, Html, html};

use super::context::PageContext;
use super::html::{alerts, format, links, widgets};
use super::http::{self, Response};
use super::verify;
use crate::client::{Problem, ProblemKind};
use crate::identity::Role;
use crate::pb::ErrorReason;
use crate::text;

/// The success notices, keyed by the `done` parameter that a form sets when it redirects to its result.
const SUCCESS_NOTICES: [(&str, &str); 33] = [
    ("new-game", "The game is ready. Go back to the invitations, and show each player their code."),
    ("create-table", "The table is open."),
    ("change-table", "The settings are saved. Stakes, rules and rake apply from the next hand."),
    ("close-table", "The table closes as soon as no hand is open."),
    ("deposit", "The deposit is booked."),
    ("withdraw", "The withdrawal is booked."),
    ("seat", "The buy-in is booked."),
    ("add-chips", "The chips are added."),
    ("remove", "The request to free the seat after any open hand is recorded."),
    ("void", "The hand is voided."),
    ("collect-rake", "The rake is in the wallet of the house."),
    ("no-rake", "This table had no rake to collect."),
    ("suspend", "The suspension is recorded."),
    ("reinstate", "The reinstatement is recorded."),
    ("end-case", "The end of the case is recorded. The player is still suspended in another case."),
    ("seize", "The seizure is recorded. Do not pay these chips out to the player."),
    ("revoke-tokens", "The revocation is recorded. All dealers apply it within 3 seconds."),
    ("restore-tokens", "The restoration is recorded. Revoked tokens with a time of issue stay revoked."),
    ("pause", "The pause is recorded."),
    ("resume", "The end of the pause is recorded."),
    ("stop-play", "The stop is recorded. All dealers apply it within 3 seconds."),
    ("end-lease", "The lease has ended."),
    ("pay-bonus", "The bonus is booked."),
    ("pay-refund", "The refund is booked."),
    ("pay-prize", "The prize is booked."),
    ("return-entry", "The return of the entry is booked."),
    ("take-fee", "The fee is booked."),
    ("take-back", "The correction is booked."),
    ("take-entry", "The entry is booked."),
    ("pay-guarantee", "The guarantee is booked."),
    ("resume-play", "The end of the stop is recorded."),
    ("first-hand", "You can see no earlier hand at this table."),
    ("last-hand", "You can see no later hand at this table."),
];

pub(super) fn render_page(page: &PageContext, title: &str, content: &Html) -> Response {
    render_document(Some(page), title, content)
}

pub(super) fn render_document(page: Option<&PageContext>, title: &str, content: &Html) -> Response {
    let done = page.and_then(|page| SUCCESS_NOTICES.iter().find(|(form, _)| *form == page.params.get("done")));
    http::html_response(html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                title { (text::escape_line(title)) " · Razz dealer" }
                link rel="icon" href="/assets/icon.svg";
                link rel="stylesheet" href="/assets/page.css";
                link rel="stylesheet" href="/assets/table.css";
            }
            body {
                header.top.short[page.is_none_or(|page| page.has_role(Role::Player))] {
                    a.skip href="#main" { "Skip to the content" }
                    a.brand href="/" aria-label="Razz dealer" {
                        img src="/assets/icon.svg" alt="" width="26" height="26"; span { "Razz dealer" }
                    }
                    @if let Some(page) = page { (render_navigation(page)) }
                }
                main id="main" {
                    @if let Some((_, message)) = done { p.notice.good role="status" { (message) } }
                    (content)
                }
                footer {
                    @if let Some(page) = page {
                        a href=(links::verify_url(&page.console)) { "Check a hand yourself" }
                        @if !page.caller.caller_name.is_empty() {
                            span { "Signed in as " (page.roles().map(Role::name).collect::<Vec<_>>().join(", ")) }
                        }
                        span { "Times in " (page.console.time_zone.iana_name().unwrap_or("the console's zone")) }
                        span { "razz-dealer " (page.caller.version) }
                        (alerts::render(page))
                    } @else {
                        a href="/verify" { "Check a hand yourself" }
                    }
                }
                (verify::script_warning())
            }
        }
    })
}

fn render_navigation(page: &PageContext) -> Html {
    let is_player = page.has_role(Role::Player);
    let entries = [
        ("/", "Room", true),
        ("/hands", "Hands", page.may_call("ListHands")),
        ("/players", "Players", !is_player),
        ("/player", "My account", is_player),
        ("/results", "Results", page.may_call("ListResults")),
        ("/books", "Books", page.may_call("GetPeriodBooks")),
        ("/payments", "Payments", page.may_call("ListPayments")),
        ("/suspicious", "Suspicious pairs", page.may_call("ListSuspiciousPairs")),
        ("/suspicious#quick-losses", "Quick losses", page.may_call("ListQuickLosses")),
        ("/staff-records", "Staff records", page.may_call("ListStaffRecords")),
        ("/audit", "Audit", page.may_call("Reconcile")),
    ];

    html! {
        nav aria-label="Main" {
            @for (path, name, _) in entries.into_iter().filter(|&(_, _, is_visible)| is_visible) {
                a href=(path) aria-current=[(page.path == path).then_some("page")] { (name) }
            }
        }
        form role="search" action="/search" {
            input type="search" name="q" value=(page.params.get("q")) aria-label="Search"
                placeholder="Hand, table or player" required;
        }
        @if !page.caller.caller_name.is_empty() {
            form.who method="post" action="/sign-out" {
                (format::text(&page.caller.caller_name))
                button { "Sign out" }
            }
        }
    }
}

pub(super) fn render_error_page(page: Option<&PageContext>, problem: &Problem, may_reload: bool) -> Response {
    let (status, title) = match problem.kind {
        ProblemKind::NotAuthenticated | ProblemKind::NotAllowed => (StatusCode::FORBIDDEN, "Not allowed"),
        ProblemKind::NotFound => (StatusCode::NOT_FOUND, "Not found"),
        ProblemKind::Refused => (StatusCode::BAD_REQUEST, "That does not work"),
        ProblemKind::Failed => (StatusCode::SERVICE_UNAVAILABLE, "The dealer has a problem"),
    };

    let content = html! {
        section.panel.narrow {
            h1 { (title) }
            @if is_damage_for_auditor(page, problem) { (render_damage(problem)) }
            @else { (widgets::error_notice(problem)) }
            @if may_reload { p { "Reload this page to try again. Nothing is done twice." } }
            p { a href="/" { "Back to the room" } }
        }
    };

    let mut response = render_document(page, title, &content);
    *response.status_mut() = status;
    response
}

/// The usual message for damaged records points to the audit, from which these visitors have probably come.
fn is_damage_for_auditor(page: Option<&PageContext>, problem: &Problem) -> bool {
    let has_own_advice = ["missingMonth", "committed"].iter().any(|key| problem.metadata_value(key).is_some());
    problem.reason == ErrorReason::RecordDamaged
        && !has_own_advice
        && page.is_some_and(|page| page.may_call("Reconcile"))
}

fn render_damage(problem: &Problem) -> Html {
    html! {
        p.notice.bad role="alert" { "The stored records are damaged, so this page cannot be shown." }
        p { "The dealer reports: " (format::text(&problem.message)) }
        p {
            "Keep a copy of the database as it is, and ask an operator to restore a backup. "
            "The call " code { "GetHandRecords" } " returns a hand's records even if they are damaged."
        }
    }
}
