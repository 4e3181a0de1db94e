//! Reads and renders the open cases of a suspended player, for the player's page and the suspension forms.

use maud::{Html, html};

use super::context::PageContext;
use super::html::format;
use super::http::PageResult;
use crate::pb::{self, StaffRecordKind as Kind};

pub fn is_about_player(record: &pb::StaffRecord) -> bool {
    matches!(record.kind(), Kind::PlayerSuspended | Kind::PlayerReinstated)
}

/// Returns the player's open cases, newest first.
pub async fn list_open_cases(context: &PageContext, player: &str) -> PageResult<Vec<pb::OpenCase>> {
    // Without a player ID, the call below would list the records of all players.
    if player.is_empty() {
        return Ok(Vec::new());
    }

    let request = pb::ListStaffRecordsRequest { subject: player.to_owned(), page_size: 1, ..Default::default() };
    Ok(call!(context, staff.list_staff_records(request))?.open_cases)
}

pub fn render_case_id(case_id: &str) -> Html {
    html! { @if case_id.is_empty() { i { "shared" } } @else { (format::text(case_id)) } }
}

pub fn render_summary(page: &PageContext, case: &pb::OpenCase) -> Html {
    html! {
        b { "Suspended" @if case.block_withdrawals { ", withdrawals blocked" } }
        " since " (format::time(page, case.time))
        @if !case.caller_name.is_empty() { ", by " (format::text(&case.caller_name)) }
        ": " (format::text(&case.reason)) " (case: " (render_case_id(&case.case_id)) ")"
    }
}
