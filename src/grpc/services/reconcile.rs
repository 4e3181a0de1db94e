//! Runs a reconciliation and streams the responses of `Reconcile`.

use std::sync::Arc;

use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use crate::audit::{self, Progress, Scope};
use crate::dealer::{Dealer, DealerError};
use crate::grpc::convert::audit_coverage::AuditInputs;
use crate::grpc::{convert, status};
use crate::pb;
use crate::world::World;
use crate::world::panics::catch_panics;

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
pub(in crate::grpc) fn start_reconciliation(
    dealer: Arc<Dealer>,
    request: &pb::ReconcileRequest,
) -> Result<ResponseStream, Status> {
    let (only, checkpoints) = convert::parse_audit_request(request)?;
    let keys = request.check_decks.then(|| dealer.sealing_keys().clone());
    let salt = World::system().random().map_err(|_| DealerError::NoEntropy)?;
    let scope = Scope { only, checkpoints, keys, salt, shares_store: true };

    let permit = dealer.begin_reconciliation()?;
    let (sender, receiver) = mpsc::channel(QUEUE_CAPACITY);
    tokio::spawn(async move {
        let _permit = permit;
        tokio::select! {
            result = catch_panics(Box::pin(stream_audit(&dealer, &scope, &sender))) => if result.is_none() {
                _ = sender.send(Err(status::internal_error())).await;
            },
            () = sender.closed() => {}
        }
    });
    Ok(ReceiverStream::new(receiver))
}

async fn stream_audit(dealer: &Dealer, scope: &Scope, sender: &mpsc::Sender<ReconcileItem>) {
    let mut on_progress = |progress: Progress| {
        let _ = sender.try_send(Ok(convert::progress_response(&progress)));
    };
    let (report, result) = audit::check(dealer.store(), scope, &mut on_progress).await;

    // Every message repeats the final progress.
    let progress = convert::progress_response(&report.records.progress);
    let totals = convert::currency_totals(&report);
    let mut totals_messages = totals
        .chunks(TOTALS_PER_MESSAGE)
        .map(|chunk| pb::ReconcileResponse { currency_totals: chunk.to_vec(), ..progress.clone() });
    let mut warning_chunks = report.warnings.chunks(WARNINGS_PER_MESSAGE).map(<[String]>::to_vec);

    let summary = convert::audit_summary(&report);
    let inputs = AuditInputs {
        is_one_table: scope.only.is_some(),
        checkpoints: scope.checkpoints.len(),
        has_keys: scope.keys.is_some(),
        is_command: false,
        has_state: false,
    };

    // Build the last message first, because it takes the first chunk of warnings and the last chunk of totals. The
    // remaining chunks are sent before it.
    let last_message = match (result, scope.only) {
        (Err(error), _) => Err(DealerError::from(error).into()),
        // Report an unknown table as the caller's mistake only if the check of the signed log found nothing. If the log
        // has entries for the table, then the table was erased, which is reported as a finding.
        (Ok(_), Some(table)) if report.records.progress.tables == 0 && report.log.is_empty() => {
            _ = sender.send(Err(DealerError::TableUnknown(table).into())).await;
            return;
        }
        (Ok(_), _) => Ok(pb::ReconcileResponse {
            summary: Some(summary),
            warnings: warning_chunks.next().unwrap_or_default(),
            not_checked: inputs.describe_skipped_checks(&summary),
            ..totals_messages.next_back().unwrap_or_else(|| progress.clone())
        }),
    };

    let findings = convert::audit_findings(&report);
    let finding_messages = findings
        .chunks(FINDINGS_PER_MESSAGE)
        .map(|chunk| pb::ReconcileResponse { findings: chunk.to_vec(), ..progress.clone() });
    let warning_messages = warning_chunks.map(|warnings| pb::ReconcileResponse { warnings, ..progress.clone() });

    for message in finding_messages.chain(warning_messages).chain(totals_messages).collect::<Vec<_>>() {
        if sender.send(Ok(message)).await.is_err() {
            return;
        }
    }
    _ = sender.send(last_message).await;
}
