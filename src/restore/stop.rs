//! Stops play without a running dealer.

use anyhow::{Context, anyhow};

use super::{CALLER, Output, new_request_id};
use crate::dealer::{Dealer, DealerError, RequestContext, RequestId};
use crate::grpc::parse_staff_reason;
use crate::store::staff::{StaffKind, StaffRequest};

const DEFAULT_REASON: &str = "the database was restored";

/// Without an `id`, the request is a new stop.
pub(crate) fn build_request(reason: Option<&str>, id: Option<&str>) -> anyhow::Result<StaffRequest> {
    let reason = parse_staff_reason(StaffKind::Stop, reason.unwrap_or(DEFAULT_REASON));
    let reason = reason.map_err(|invalid| anyhow!("--{invalid}"))?;
    let id = id.map(str::to_owned).map_or_else(new_request_id, Ok)?;
    let request_id = RequestId::new(&id).context("--request-id: expected 1 to 64 printable ASCII characters")?;

    let context = RequestContext { request_id, ..RequestContext::for_staff("", CALLER) };
    Ok(context.staff_request(StaffKind::Stop, "", &reason, ""))
}

pub(crate) async fn stop_play(dealer: &Dealer, request: &StaffRequest, out: &dyn Output) -> Result<(), DealerError> {
    // The cause of a failure after the commit determines the exit code. It is safe to run the command again.
    let (record, is_stopped) = Box::pin(dealer.stop_or_resume_play(request)).await.map_err(|error| match error {
        DealerError::AnswerUnread(cause) => *cause,
        error => error,
    })?;
    say!(out, "staff record {}: {}", record.number, describe_stop(is_stopped));
    Ok(())
}

/// Describes the outcome of a request to stop play.
pub(crate) const fn describe_stop(is_stopped: bool) -> &'static str {
    if is_stopped { "play is stopped" } else { "play goes on, because it was resumed after this stop" }
}
