//! The staff records page, and the parts of other pages that show a suspension or a stop of play.

use maud::{Html, html};

use super::filter;
use super::lobby::TableNames;
use crate::console::cases::{self, is_about_player};
use crate::console::context::PageContext;
use crate::console::html::{format, links, widgets};
use crate::console::http::{PageResult, url};
use crate::console::layout;
use crate::identity::Role;
use crate::pb::{self, StaffRecordKind as Kind};

/// How far the time of a seizure's withdrawal may be from that of its staff record. They can come from two clocks.
const SEIZURE_MARGIN_SECONDS: i64 = 300;

pub async fn page(context: &PageContext) -> PageResult {
    let request = list_request(context);
    let page = call!(context, staff.list_staff_records(request))?;
    let is_about_table =
        |record: &&pb::StaffRecord| matches!(record.kind(), Kind::TournamentPaused | Kind::TournamentResumed);
    let tables = page.records.iter().filter(is_about_table).map(|record| record.subject.clone());
    let names = TableNames::load(context, tables.collect()).await;

    let mut rows = Vec::new();
    for record in &page.records {
        rows.push(render_row(context, &names, record, find_seizure(context, record).await));
    }

    let subject = context.params.get("subject");
    let empty = if subject.is_empty() { "No records." } else { "No records with exactly this spelling." };
    let list = html! {
        (widgets::data_table(["Time", "Kind", "Subject", "By", "Reason", "Case", "#Number"], rows.into_iter(), empty))
        (links::pager(context, "records", &page.next_page_token))
        @if !page.records.is_empty() {
            (links::csv_button("staff-records", &[("subject", subject), ("with_cases", "on")]))
        }
        p.muted { "These records are not in the signed log. Only an audit with a state file covers them." }
    };

    let name = [("name", subject)];
    let body = html! {
        div.heading {
            h1 { "Staff records" }
            div.buttons {
                (links::form_button(context, "RevokeTokens", "revoke-tokens", "Revoke tokens", &name))
                (links::form_button(context, "RestoreTokens", "restore-tokens", "Restore tokens", &name))
                (stop_or_resume_button(context))
            }
        }
        @if context.caller.play_stopped { (stop_notice(context)) }
        (filter::render(context, &[("subject", "Player, name, or table id")], &[]).await)
        (widgets::panel("Records", Ok(list)))
    };
    Ok(layout::render_page(context, "Staff records", &body))
}

/// Returns the withdrawal that belongs to a record of seized chips. Only that has the amount and the currency.
async fn find_seizure(page: &PageContext, record: &pb::StaffRecord) -> Option<pb::Transfer> {
    let time = record.time.filter(|_| record.kind() == Kind::ChipsSeized)?;
    let [start_time, end_time] = [-SEIZURE_MARGIN_SECONDS, SEIZURE_MARGIN_SECONDS]
        .map(|margin| Some(prost_types::Timestamp { seconds: time.seconds + margin, nanos: 0 }));
    let request = pb::ListTransfersRequest {
        player_id: record.subject.clone(),
        all_currencies: true,
        start_time,
        end_time,
        page_size: 1000,
        ..Default::default()
    };

    let transfers = call!(page, wallets.list_transfers(request)).ok()?.transfers;
    transfers.into_iter().find(|transfer| transfer.seized && transfer.request_id == record.request_id)
}

fn render_row(
    page: &PageContext,
    names: &TableNames,
    record: &pb::StaffRecord,
    seizure: Option<pb::Transfer>,
) -> [Html; 7] {
    let has_case = is_about_player(record) || record.kind() == Kind::ChipsSeized;
    [
        format::time(page, record.time),
        html! {
            (kind_label(record))
            @if let Some(seizure) = seizure {
                ": " (format::number(seizure.amount.abs())) " " span.tag { (format::currency_label(&seizure.currency)) }
            }
        },
        match record.kind() {
            Kind::TournamentPaused | Kind::TournamentResumed => names.link(page, &record.subject),
            Kind::PlayStopped | Kind::PlayResumed => widgets::plain_text("All tables"),
            _ if has_case => links::player_in_any_currency(page, &record.subject),
            _ => format::text(&record.subject),
        },
        format::text(&record.caller_name),
        format::text(&record.reason),
        html! { @if has_case { (cases::render_case_id(&record.case_id)) } },
        widgets::amount(record.number),
    ]
}

fn kind_label(record: &pb::StaffRecord) -> &'static str {
    match record.kind() {
        Kind::PlayerSuspended => match (record.case_status(), record.block_withdrawals) {
            (pb::CaseStatus::Ended, true) => "Case ended; still suspended, withdrawals blocked",
            (pb::CaseStatus::Ended, false) => "Case ended; still suspended",
            (pb::CaseStatus::Open, true) => "Suspended; another case blocks withdrawals",
            (_, true) => "Suspended, withdrawals blocked",
            (_, false) => "Suspended",
        },
        Kind::PlayerReinstated => "Reinstated",
        Kind::ChipsSeized => "Chips seized",
        Kind::TokensRevoked => "Tokens revoked",
        Kind::TokensRestored => "Tokens restored",
        Kind::TournamentPaused => "Tournament paused",
        Kind::TournamentResumed => "Tournament resumed",
        Kind::PlayStopped => "Play stopped",
        Kind::PlayResumed => "Play resumed",
        Kind::Unspecified => "Other",
    }
}

pub fn stop_or_resume_button(page: &PageContext) -> Html {
    if page.caller.play_stopped {
        links::form_button(page, "ResumePlay", "resume-play", "Resume play", &[])
    } else {
        links::form_button(page, "StopPlay", "stop-play", "Stop play", &[])
    }
}

/// Renders the notice that play is stopped. Only staff get a link to the reason.
pub fn stop_notice(page: &PageContext) -> Html {
    html! {
        p.notice.warn role="status" {
            "Play is stopped until staff resume it. Open hands play on. "
            @if page.may_call("ListStaffRecords") && page.path != "/staff-records" {
                a href="/staff-records" { "Who stopped it, and why" }
            }
        }
    }
}

/// Renders the notice that the platform's lease has lapsed.
pub fn lapse_notice(page: &PageContext) -> Html {
    html! {
        p.notice.warn role="status" {
            "The platform has not renewed its lease since " (format::time(page, page.caller.lease_renew_time))
            ". Until it does, nobody is timed out, no hand is dealt automatically, and no level passes. "
            (links::form_button(page, "EndLease", "end-lease", "End the lease", &[]))
        }
    }
}

/// Renders whether and why a player is suspended, with links to the forms that change the suspension.
pub async fn render_suspension_status(page: &PageContext, player: &str) -> PageResult<Html> {
    let open = cases::list_open_cases(page, player).await?;
    let id = ("player_id", player);
    let currency = ("currency", page.currency());
    let end = if open.len() > 1 { "End this case" } else { "Reinstate" };
    let add = if open.is_empty() { "Suspend" } else { "Open another case" };

    Ok(html! {
        @for case in &open {
            @let key = if case.case_id.is_empty() { ("shared_case", "on") } else { ("case_id", case.case_id.as_str()) };
            p.notice.warn { (cases::render_summary(page, case)) }
            @if page.may_call("SuspendPlayer") {
                p.buttons {
                    (links::form_button(page, "ReinstatePlayer", "reinstate", end, &[id, key]))
                    (links::form_button(page, "SuspendPlayer", "suspend", "Change the suspension", &[id, key]))
                    @if page.has_role(Role::Cashier) {
                        (links::form_button(page, "SeizeChips", "seize", "Seize chips", &[id, key, currency]))
                    }
                }
            }
        }
        @if open.is_empty() { p { "Not suspended." } }
        p.buttons {
            (links::form_button(page, "SuspendPlayer", "suspend", add, &[id]))
            (links::form_button(page, "RevokeTokens", "revoke-tokens", "Revoke tokens", &[("name", player)]))
            a.button href=(url("/staff-records", &[("subject", player)])) { "History" }
        }
    })
}

pub fn list_request(page: &PageContext) -> pb::ListStaffRecordsRequest {
    let subject = page.param("subject");
    let page_token = page.param("records");
    pb::ListStaffRecordsRequest { subject, page_size: 50, page_token }
}
