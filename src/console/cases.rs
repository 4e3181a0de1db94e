//! Reads and renders the open cases of a suspended player, for the player's page and the suspension forms.

use maud::{Markup, html};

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

    let mut request = pb::ListStaffRecordsRequest { subject: player.to_owned(), ..Default::default() };
    loop {
        let page = call!(context, staff.list_staff_records(request.clone()))?;
        match page.records.into_iter().find(is_about_player) {
            // A dealer of release 0.2.0 does not list cases, so report the newest suspension as a single case without
            // an ID.
            Some(record)
                if (record.kind(), record.case_status()) == (Kind::PlayerSuspended, pb::CaseStatus::Unspecified) =>
            {
                let pb::StaffRecord { case_id, reason, block_withdrawals, caller_name, time, .. } = record;
                return Ok(vec![pb::OpenCase { case_id, reason, block_withdrawals, caller_name, time }]);
            }
            None if !page.next_page_token.is_empty() => request.page_token = page.next_page_token,
            _ => return Ok(page.open_cases),
        }
    }
}

pub fn render_case_id(case_id: &str) -> Markup {
    html! { @if case_id.is_empty() { i { "shared" } } @else { (format::text(case_id)) } }
}

pub fn render_summary(page: &PageContext, case: &pb::OpenCase) -> Markup {
    html! {
        b { "Suspended" @if case.block_withdrawals { ", withdrawals blocked" } }
        " since " (format::time(page, case.time))
        @if !case.caller_name.is_empty() { ", by " (format::text(&case.caller_name)) }
        ": " (format::text(&case.reason)) " (case: " (render_case_id(&case.case_id)) ")"
    }
}
