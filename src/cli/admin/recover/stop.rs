//! Stops play without a running dealer.

use anyhow::{Context, anyhow};

use super::CALLER;
use crate::cli::args::staff::{describe_stop, new_request_id};
use crate::dealer::{Dealer, DealerError, RequestContext, RequestId};
use crate::grpc::parse_staff_reason;
use crate::store::staff::{StaffKind, StaffRequest};

const DEFAULT_REASON: &str = "the database was restored";

#[derive(Clone, Debug, Default, clap::Args)]
pub(super) struct StopArgs {
    /// First stop play at all tables, until staff run `razz-dealer resume-play`.
    #[arg(long)]
    stop_play: bool,
    /// The reason for --stop-play, up to 200 characters. The default says that the database was restored.
    #[arg(long, value_name = "TEXT", requires = "stop_play")]
    reason: Option<String>,
    /// The idempotency key for --stop-play. A later run with the same key does not stop play again.
    #[arg(long, value_name = "ID", requires = "stop_play")]
    request_id: Option<String>,
}

impl StopArgs {
    pub fn to_request(&self) -> anyhow::Result<Option<StaffRequest>> {
        self.stop_play.then(|| build_request(self.reason.as_deref(), self.request_id.as_deref())).transpose()
    }
}

/// Without an `id`, the request is a new stop.
pub(super) fn build_request(reason: Option<&str>, id: Option<&str>) -> anyhow::Result<StaffRequest> {
    let reason = parse_staff_reason(StaffKind::Stop, reason.unwrap_or(DEFAULT_REASON));
    let reason = reason.map_err(|invalid| anyhow!("--{invalid}"))?;
    let id = id.map(str::to_owned).map_or_else(new_request_id, Ok)?;
    let request_id = RequestId::new(&id).context("--request-id: expected 1 to 64 printable ASCII characters")?;

    let context = RequestContext { request_id, ..RequestContext::for_staff("", CALLER) };
    Ok(context.staff_request(StaffKind::Stop, "", &reason, ""))
}

pub(super) async fn stop_play(dealer: &Dealer, request: &StaffRequest) -> Result<(), DealerError> {
    // The cause of a failure after the commit determines the exit code. It is safe to run the command again.
    let (record, is_stopped) = Box::pin(dealer.stop_or_resume_play(request)).await.map_err(|error| match error {
        DealerError::AnswerUnread(cause) => *cause,
        error => error,
    })?;
    say!("staff record {}: {}", record.number, describe_stop(is_stopped));
    Ok(())
}
