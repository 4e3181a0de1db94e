//! The staff records, and what they say about a player.

use maud::{Markup, html};

use super::filter;
use super::lobby::TableNames;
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
    let list = html! {
        (parts::list(["Time", "Kind", "Subject", "By", "Reason", "#Number"], rows, "No records."))
        (links::pager(visit, "records", &page.next_page_token))
        @if !page.records.is_empty() { (links::csv_of(visit, "staff-records", &["subject"])) }
        p.muted { "These records are not in the signed log, and the audit does not check them." }
    };
    let name = [("name", visit.params.get("subject"))];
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

fn row(visit: &Visit, names: &TableNames, record: &pb::StaffRecord) -> [Markup; 6] {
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
        parts::amount(record.number),
    ]
}

fn kind(record: &pb::StaffRecord) -> &'static str {
    match record.kind() {
        Kind::PlayerSuspended if record.block_withdrawals => "Suspended, withdrawals blocked",
        Kind::PlayerSuspended => "Suspended",
        Kind::PlayerReinstated => "Reinstated",
        Kind::TokensRevoked => "Tokens revoked",
        Kind::TokensRestored => "Tokens restored",
        Kind::TournamentPaused => "Tournament paused",
        Kind::TournamentResumed => "Tournament resumed",
        Kind::Unspecified => "Other",
    }
}

fn is_about_player(record: &pb::StaffRecord) -> bool {
    matches!(record.kind(), Kind::PlayerSuspended | Kind::PlayerReinstated)
}

/// Whether a player is suspended and why, with the forms that change it.
pub async fn standing(visit: &Visit, player: &str) -> Answer<Markup> {
    let (suspension, id) = (suspension(visit, player).await?, ("player_id", player));
    Ok(html! {
        @if let Some(record) = &suspension {
            p.notice.warn {
                b { (kind(record)) } " since " (words::time(visit, record.time))
                @if !record.caller_name.is_empty() { ", by " (words::text(&record.caller_name)) }
                ": " (words::text(&record.reason))
            }
        } @else { p { "Not suspended." } }
        p.buttons {
            @if let Some(record) = &suspension {
                @let block = ("block_withdrawals", if record.block_withdrawals { "on" } else { "" });
                (links::form(visit, "ReinstatePlayer", "reinstate", "Reinstate", &[id]))
                (links::form(visit, "SuspendPlayer", "suspend", "Change the suspension", &[id, block]))
            } @else {
                (links::form(visit, "SuspendPlayer", "suspend", "Suspend", &[id]))
            }
            (links::form(visit, "RevokeTokens", "revoke-tokens", "Revoke tokens", &[("name", player)]))
            a.button href=(url("/staff-records", &[("subject", player)])) { "History" }
        }
    })
}

/// The suspension that holds now. Records of other kinds can have the same subject.
async fn suspension(visit: &Visit, player: &str) -> Answer<Option<pb::StaffRecord>> {
    let mut request = pb::ListStaffRecordsRequest { subject: player.to_owned(), ..Default::default() };
    loop {
        let page = call!(visit, staff.list_staff_records(request.clone()))?;
        let latest = page.records.into_iter().find(is_about_player);
        if latest.is_some() || page.next_page_token.is_empty() {
            return Ok(latest.filter(|record| record.kind() == Kind::PlayerSuspended));
        }
        request.page_token = page.next_page_token;
    }
}

pub fn request(visit: &Visit) -> pb::ListStaffRecordsRequest {
    let (subject, page_token) = (visit.param("subject"), visit.param("records"));
    pb::ListStaffRecordsRequest { subject, page_size: 50, page_token }
}
