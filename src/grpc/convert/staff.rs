//! Validates the fields of `StaffService` requests, and converts staff records into API messages.

use std::sync::Arc;

use super::fields;
use super::fields::{BadRequest, ValidateAll, invalid_field, parse_text};
use super::pages::{decode_token, encode_token, parse_optional};
use crate::engine::Chips;
use crate::identity::NAME_MAX;
use crate::ledger::WalletKey;
use crate::pb::{self, StaffRecordKind as Kind, timestamp};
use crate::store::staff::{SHARED_CASE, StaffKind, StaffRecord};

/// Validates the reason for a staff action. A reason is required unless the action ends a suspension, revocation,
/// pause or stop.
pub fn parse_reason(kind: StaffKind, reason: &str) -> Result<Arc<str>, BadRequest> {
    match kind {
        _ if !reason.trim().is_empty() => fields::parse_reason(reason),
        StaffKind::Reinstate | StaffKind::Restore | StaffKind::Resume | StaffKind::Reopen => Ok(Arc::default()),
        _ => Err(invalid_field("reason", "a short explanation for the staff record")),
    }
}

/// Validates a case ID. If it is empty, the dealer selects the case.
pub fn parse_case_id(id: &str) -> Result<&str, BadRequest> {
    let fits = id == SHARED_CASE || id.len() <= 64 && id.bytes().all(|byte| byte.is_ascii_graphic());
    if fits { Ok(id) } else { Err(invalid_field("case_id", "up to 64 printable ASCII characters without spaces")) }
}

/// Returns the key of a seizure's wallet, and the chips to take from it.
pub fn parse_seized_chips(request: &pb::SeizeChipsRequest) -> Result<(WalletKey, Chips), BadRequest> {
    let (player, chips, currency) = (
        fields::parse_real_player_id(&request.player_id),
        fields::parse_chips("amount", request.amount, 1),
        fields::parse_currency("currency", &request.currency),
    )
        .all()?;
    Ok((WalletKey::new(&player, &currency), chips))
}

pub fn parse_caller_name(name: &str) -> Result<Arc<str>, BadRequest> {
    parse_text("name", name, NAME_MAX)
}

/// Validates the filter on the subject of staff records, such as a player's ID. An empty string matches all subjects.
pub fn parse_subject(subject: &str) -> Result<Arc<str>, BadRequest> {
    parse_optional(subject, |subject| parse_text("subject", subject, NAME_MAX)).map(Option::unwrap_or_default)
}

/// Decodes a page token into a record number. The page contains the records before that number.
pub fn decode_page_token(page_token: &str) -> Result<i64, BadRequest> {
    Ok(parse_optional(page_token, |token| decode_token(token, 'f'))?.map_or(i64::MAX, i64::from_be_bytes))
}

pub fn records_response(
    (records, next): (Vec<StaffRecord>, Option<i64>),
    open: Vec<StaffRecord>,
) -> pb::ListStaffRecordsResponse {
    pb::ListStaffRecordsResponse {
        records: records.into_iter().map(staff_record_to_proto).collect(),
        open_cases: open_cases_to_proto(open),
        next_page_token: next.map_or_default(|next| encode_token('f', &next.to_be_bytes())),
    }
}

/// Converts open cases into API messages. `open` holds the newest record of each case.
pub fn open_cases_to_proto(open: Vec<StaffRecord>) -> Vec<pb::OpenCase> {
    open.into_iter()
        .map(|StaffRecord { at, request, .. }| pb::OpenCase {
            case_id: request.case_id,
            reason: request.reason,
            block_withdrawals: request.kind == StaffKind::Freeze,
            caller_name: request.caller,
            time: Some(timestamp(at)),
        })
        .collect()
}

pub fn staff_record_to_proto(StaffRecord { number, at, request, effective_kind }: StaffRecord) -> pb::StaffRecord {
    // The request gives the status of its own case. The kind in effect differs if another open case is stricter.
    let case_status = match request.kind {
        StaffKind::Suspend => pb::CaseStatus::Open,
        StaffKind::Freeze => pb::CaseStatus::Blocking,
        StaffKind::Reinstate => pb::CaseStatus::Ended,
        _ => pb::CaseStatus::Unspecified,
    };
    let kind = match effective_kind {
        StaffKind::Suspend | StaffKind::Freeze => Kind::PlayerSuspended,
        StaffKind::Reinstate => Kind::PlayerReinstated,
        StaffKind::Revoke => Kind::TokensRevoked,
        StaffKind::Restore => Kind::TokensRestored,
        StaffKind::Pause => Kind::TournamentPaused,
        StaffKind::Resume => Kind::TournamentResumed,
        StaffKind::Stop => Kind::PlayStopped,
        StaffKind::Reopen => Kind::PlayResumed,
        StaffKind::Seize => Kind::ChipsSeized,
    };

    pb::StaffRecord {
        number,
        kind: kind.into(),
        subject: request.subject,
        reason: request.reason,
        caller_name: request.caller,
        time: Some(timestamp(at)),
        request_id: request.id,
        block_withdrawals: effective_kind == StaffKind::Freeze,
        case_id: request.case_id,
        case_status: case_status.into(),
    }
}
