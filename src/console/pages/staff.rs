//! The staff records page, and the panel that shows a player's suspension status.

use maud::{Markup, html};

use super::filter;
use super::lobby::TableNames;
use crate::console::cases::{self, is_about_player};
use crate::console::html::{links, parts, words};
use crate::console::http::{Answer, url};
use crate::console::layout;
use crate::console::visit::Visit;
use crate::pb::{self, StaffRecordKind as Kind};

pub async fn page(visit: &Visit) -> Answer {
    let request = request(visit);
    let page = call!(visit, staff.list_staff_records(request))?;
    let names = TableNames::read(visit).await;
    let rows = page.records.iter().map(|record| row(visit, &names, record));
    let subject = visit.params.get("subject");
    let list = html! {
        (parts::list(["Time", "Kind", "Subject", "By", "Reason", "Case", "#Number"], rows, "No records."))
        (links::pager(visit, "records", &page.next_page_token))
        @if !page.records.is_empty() { (links::csv("staff-records", &[("subject", subject), ("with_cases", "on")])) }
        p.muted { "These records are not in the signed log. Only an audit with a state file covers them." }
    };
    let name = [("name", subject)];
    let content = html! {
        div.heading {
            h1 { "Staff records" }
            div.buttons {
                (links::form(visit, "RevokeTokens", "revoke-tokens", "Revoke tokens", &name))
                (links::form(visit, "RestoreTokens", "restore-tokens", "Restore tokens", &name))
            }
        }
        (filter::form(visit, &[("subject", "Player, name, or table id")], &[]).await)
        (parts::panel("Records", Ok(list)))
    };
    Ok(layout::page(visit, "Staff records", &content))
}

fn row(visit: &Visit, names: &TableNames, record: &pb::StaffRecord) -> [Markup; 7] {
    [
        words::time(visit, record.time),
        parts::plain(kind(record)),
        match record.kind() {
            Kind::TournamentPaused | Kind::TournamentResumed => names.link(visit, &record.subject),
            _ if is_about_player(record) => links::player(visit, &record.subject, ""),
            _ => words::text(&record.subject),
        },
        words::text(&record.caller_name),
        words::text(&record.reason),
        html! { @if is_about_player(record) { (cases::name(&record.case_id)) } },
        parts::amount(record.number),
    ]
}

fn kind(record: &pb::StaffRecord) -> &'static str {
    match record.kind() {
        Kind::PlayerSuspended => match (record.case_status(), record.block_withdrawals) {
            (pb::CaseStatus::Ended, true) => "Case ended; still suspended, withdrawals blocked",
            (pb::CaseStatus::Ended, false) => "Case ended; still suspended",
            (pb::CaseStatus::Open, true) => "Suspended; another case blocks withdrawals",
            (_, true) => "Suspended, withdrawals blocked",
            (_, false) => "Suspended",
        },
        Kind::PlayerReinstated => "Reinstated",
        Kind::TokensRevoked => "Tokens revoked",
        Kind::TokensRestored => "Tokens restored",
        Kind::TournamentPaused => "Tournament paused",
        Kind::TournamentResumed => "Tournament resumed",
        Kind::Unspecified => "Other",
    }
}

/// Renders whether and why a player is suspended, with links to the forms that change the suspension.
pub async fn standing(visit: &Visit, player: &str) -> Answer<Markup> {
    let (open, id) = (cases::open(visit, player).await?, ("player_id", player));
    let end = if open.len() > 1 { "End this case" } else { "Reinstate" };
    let add = if open.is_empty() { "Suspend" } else { "Open another case" };
    Ok(html! {
        @for case in &open {
            @let key = if case.case_id.is_empty() { ("shared_case", "on") } else { ("case_id", case.case_id.as_str()) };
            @let block = ("block_withdrawals", if case.block_withdrawals { "on" } else { "" });
            p.notice.warn { (cases::summary(visit, case)) }
            @if visit.may("SuspendPlayer") {
                p.buttons {
                    (links::form(visit, "ReinstatePlayer", "reinstate", end, &[id, key]))
                    (links::form(visit, "SuspendPlayer", "suspend", "Change the suspension", &[id, key, block]))
                }
            }
        }
        @if open.is_empty() { p { "Not suspended." } }
        p.buttons {
            (links::form(visit, "SuspendPlayer", "suspend", add, &[id]))
            (links::form(visit, "RevokeTokens", "revoke-tokens", "Revoke tokens", &[("name", player)]))
            a.button href=(url("/staff-records", &[("subject", player)])) { "History" }
        }
    })
}

pub fn request(visit: &Visit) -> pb::ListStaffRecordsRequest {
    let (subject, page_token) = (visit.param("subject"), visit.param("records"));
    pb::ListStaffRecordsRequest { subject, page_size: 50, page_token }
}
