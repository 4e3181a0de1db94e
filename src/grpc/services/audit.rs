//! Implements `AuditService`: opening decks, reading stored records, and reconciling the database.

use std::slice::Chunks;
use std::sync::Arc;

use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Request, Response, Status};

use super::lists::{authorise_list, build_size_limited_page};
use crate::audit::{AuditWarning, Pace, Progress, Report, Scope};
use crate::dealer::{Dealer, DealerError, DeckRequest, RequestContext};
use crate::grpc::convert::audit_coverage::AuditInputs;
use crate::grpc::convert::{self, ValidateAll};
use crate::grpc::{access, status};
use crate::identity::Role;
use crate::pb::audit_service_server::AuditService;
use crate::store::CallReads;
use crate::world::World;
use crate::world::panics::catch_panics;
use crate::{audit, pb};

pub(super) struct AuditApi(pub Arc<Dealer>);

#[tonic::async_trait]
impl AuditService for AuditApi {
    async fn open_deck(&self, request: Request<pb::OpenDeckRequest>) -> Result<Response<pb::OpenDeckResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, hand, auditor, reason) = (
            requester.build_request_context(&request.request_id),
            convert::parse_hand_id(&request.hand_id),
            convert::parse_staff_name("opened_by", &request.opened_by),
            convert::parse_reason(&request.reason),
        )
            .all()?;
        let (table, number) = self.0.locate(hand).await?;
        let context = RequestContext { hand: Some(hand), ..context };
        let deck = DeckRequest { auditor, reason, quiet: request.quiet, context };
        Ok(Response::new(convert::open_deck_response(&self.0.open_deck_with_options(table, number, deck).await?)))
    }

    async fn list_deck_openings(
        &self,
        request: Request<pb::ListDeckOpeningsRequest>,
    ) -> Result<Response<pb::ListDeckOpeningsResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let (filter, size, before) = (
            convert::parse_opening_filter(&request),
            convert::parse_page_size(request.page_size),
            convert::decode_opening_token(&request),
        )
            .all()?;

        let request = &request;
        build_size_limited_page(size, |size| async move {
            Ok(convert::deck_openings_response(request, self.0.deck_openings(filter, before, size).await?))
        })
        .await
        .map(|page| tokens.issue_in(page))
    }

    async fn get_hand_records(
        &self,
        request: Request<pb::GetHandRecordsRequest>,
    ) -> Result<Response<pb::GetHandRecordsResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let (hand, size, skip) = (
            convert::parse_hand_id(&request.hand_id),
            convert::parse_page_size(request.page_size),
            convert::decode_record_token(&request.page_token),
        )
            .all()?;
        Ok(tokens.issue_in(Response::new(convert::hand_records_response(self.0.hand_records(hand, skip, size).await?))))
    }

    async fn list_table_changes(
        &self,
        request: Request<pb::ListTableChangesRequest>,
    ) -> Result<Response<pb::ListTableChangesResponse>, Status> {
        let (requester, request, tokens) = authorise_list(request)?;
        let (table, size, from) = (
            convert::parse_table_id(&request.table_id),
            convert::parse_page_size(request.page_size),
            convert::decode_change_token(&request.page_token),
        )
            .all()?;

        let is_auditor = requester.caller.is(Role::Auditor);
        build_size_limited_page(size, |size| async move {
            Ok(convert::table_changes_response(table, &self.0.table_changes(table, from, size).await?, is_auditor))
        })
        .await
        .map(|page| tokens.issue_in(page))
    }

    type ReconcileStream = ResponseStream;

    async fn reconcile(
        &self,
        request: Request<pb::ReconcileRequest>,
    ) -> Result<Response<Self::ReconcileStream>, Status> {
        let (_, request) = access::authorise(request)?;
        Ok(Response::new(start_reconciliation(Arc::clone(&self.0), &request)?))
    }
}

type ReconcileItem = Result<pb::ReconcileResponse, Status>;

pub(super) type ResponseStream = ReceiverStream<ReconcileItem>;

/// The number of messages that can be queued for a slow caller. When the queue is full, progress messages are dropped
/// and all other messages wait.
const QUEUE_CAPACITY: usize = 16;

/// The maximum number of findings in one message.
const FINDINGS_PER_MESSAGE: usize = 100;

/// The maximum number of warnings in one message.
const WARNINGS_PER_MESSAGE: usize = 1_000;

/// The maximum number of currency totals in one message. There can be many, because each tournament has a currency.
const TOTALS_PER_MESSAGE: usize = 10_000;

/// Starts a reconciliation, which stops early if the caller disconnects.
///
/// # Errors
/// If the request is invalid, or another reconciliation is running.
fn start_reconciliation(dealer: Arc<Dealer>, request: &pb::ReconcileRequest) -> Result<ResponseStream, Status> {
    let requested = convert::parse_audit_request(request)?;
    let keys = request.check_decks.then(|| dealer.sealing_keys().clone());
    let salt = World::system().random().map_err(|_| DealerError::NoEntropy)?;
    let verifier_keys = dealer.log().verifiers().cloned().collect();
    let scope = Scope { keys, verifier_keys, salt, shares_store: true, pace: Pace::inside_dealer(), ..requested };

    let permit = dealer.begin_reconciliation()?;
    let (sender, receiver) = mpsc::channel(QUEUE_CAPACITY);
    tokio::spawn(CallReads::current().track(async move {
        let _permit = permit;
        tokio::select! {
            result = catch_panics(Box::pin(stream_audit(&dealer, &scope, &sender))) => if result.is_none() {
                _ = sender.send(Err(status::internal_error())).await;
            },
            () = sender.closed() => {}
        }
    }));
    Ok(ReceiverStream::new(receiver))
}

async fn stream_audit(dealer: &Dealer, scope: &Scope, sender: &mpsc::Sender<ReconcileItem>) {
    let mut on_progress = |progress: Progress| {
        let _ = sender.try_send(Ok(convert::progress_response(&progress)));
    };
    let (report, result) = audit::check(dealer.store(), scope, &mut on_progress).await;

    // Report an unknown table as the caller's mistake only if the check of the signed log found nothing. If the log
    // has entries for the table, then the table was erased, which is reported as a finding. An altered schema can
    // hide a table too.
    let is_schema_altered = report.records.findings.iter().any(|finding| audit::is_about_schema(&finding.to_string()));
    let found_nothing =
        result.is_ok() && report.records.progress.tables == 0 && report.log.is_empty() && !is_schema_altered;
    if found_nothing && let Some(table) = scope.only {
        _ = sender.send(Err(DealerError::TableUnknown(table).into())).await;
        return;
    }

    let totals = convert::currency_totals(&report);
    let mut unsent = UnsentChunks {
        warnings: report.warnings.chunks(WARNINGS_PER_MESSAGE),
        totals: totals.chunks(TOTALS_PER_MESSAGE),
    };
    // Build the last message first, because the details carry only the chunks that it leaves.
    let last_message = match result {
        Ok(_) => Ok(build_summary_message(&report, scope, &mut unsent)),
        Err(error) => Err(DealerError::from(error).into()),
    };

    for message in build_detail_messages(&report, unsent) {
        if sender.send(Ok(message)).await.is_err() {
            return;
        }
    }
    _ = sender.send(last_message).await;
}

/// The warnings and currency totals that are not in a message yet. Each chunk fits in one message.
struct UnsentChunks<'a> {
    warnings: Chunks<'a, AuditWarning>,
    totals: Chunks<'a, pb::CurrencyTotal>,
}

/// Builds the last message of a completed audit. It takes the first chunk of warnings and the last chunk of totals.
fn build_summary_message(report: &Report, scope: &Scope, unsent: &mut UnsentChunks<'_>) -> pb::ReconcileResponse {
    let summary = convert::audit_summary(report);
    let inputs = AuditInputs {
        is_one_table: scope.only.is_some(),
        checkpoints: scope.checkpoints.len(),
        has_keys: scope.keys.is_some(),
        has_acknowledged: false,
        is_command: false,
        has_state: false,
    };

    let (warnings, warning_codes) = convert::audit_warnings(unsent.warnings.next().unwrap_or_default());
    pb::ReconcileResponse {
        summary: Some(summary),
        warnings,
        warning_codes,
        warning_counts: convert::audit_warning_counts(report),
        not_checked: inputs.describe_skipped_checks(&summary),
        currency_totals: unsent.totals.next_back().unwrap_or_default().to_vec(),
        ..convert::progress_response(&report.records.progress)
    }
}

/// Builds the messages for the findings and the unsent chunks. Every message repeats the final progress.
fn build_detail_messages(report: &Report, unsent: UnsentChunks<'_>) -> Vec<pb::ReconcileResponse> {
    let progress = convert::progress_response(&report.records.progress);
    let mut messages = Vec::new();
    for chunk in convert::audit_findings(report).chunks(FINDINGS_PER_MESSAGE) {
        messages.push(pb::ReconcileResponse { findings: chunk.to_vec(), ..progress.clone() });
    }
    for (warnings, warning_codes) in unsent.warnings.map(convert::audit_warnings) {
        messages.push(pb::ReconcileResponse { warnings, warning_codes, ..progress.clone() });
    }
    for chunk in unsent.totals {
        messages.push(pb::ReconcileResponse { currency_totals: chunk.to_vec(), ..progress.clone() });
    }
    messages
}
