//! Runs a reconciliation and streams the responses of `Reconcile`.

use std::sync::Arc;

use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use crate::audit::{self, Progress, Scope};
use crate::dealer::{Dealer, DealerError};
use crate::grpc::convert::audit_words::AuditInputs;
use crate::grpc::{convert, status};
use crate::pb;
use crate::world::World;
use crate::world::panics::contain;

type Answer = Result<pb::ReconcileResponse, Status>;

pub(super) type Answers = ReceiverStream<Answer>;

/// The number of messages that can be queued for a slow caller. When the queue is full, progress messages are dropped
/// and all other messages wait.
const WAITING: usize = 16;

/// The maximum number of findings in one message.
const FINDINGS: usize = 100;

/// The maximum number of warnings in one message.
const WARNINGS: usize = 1_000;

/// The maximum number of currency totals in one message. There can be many, because each tournament has a currency.
const TOTALS: usize = 10_000;

/// Starts a reconciliation, which stops early if the caller disconnects.
///
/// # Errors
/// If the request is invalid, or another reconciliation is running.
pub(in crate::grpc) fn start(dealer: Arc<Dealer>, request: &pb::ReconcileRequest) -> Result<Answers, Status> {
    let (only, checkpoints) = convert::audit_request(request)?;
    let keys = request.check_decks.then(|| dealer.sealing_keys().clone());
    let salt = World::system().random().map_err(|_| DealerError::NoEntropy)?;
    let scope = Scope { only, checkpoints, keys, salt, shares_store: true };
    let permit = dealer.begin_reconciliation()?;
    let (sender, answers) = mpsc::channel(WAITING);
    tokio::spawn(async move {
        let _permit = permit;
        tokio::select! {
            ended = contain(Box::pin(run(&dealer, &scope, &sender))) => if ended.is_none() {
                _ = sender.send(Err(status::fault())).await;
            },
            () = sender.closed() => {}
        }
    });
    Ok(ReceiverStream::new(answers))
}

async fn run(dealer: &Dealer, scope: &Scope, sender: &mpsc::Sender<Answer>) {
    let mut tell = |progress: Progress| {
        let _ = sender.try_send(Ok(convert::progress(&progress)));
    };
    let (report, ended) = audit::check(dealer.store(), scope, &mut tell).await;
    let progress = convert::progress(&report.records.progress);
    let totals = convert::currency_totals(&report);
    let mut totals =
        totals.chunks(TOTALS).map(|some| pb::ReconcileResponse { currency_totals: some.to_vec(), ..progress.clone() });
    let mut warnings = report.warnings.chunks(WARNINGS).map(<[String]>::to_vec);
    let summary = convert::audit_summary(&report);
    let inputs = AuditInputs {
        is_one_table: scope.only.is_some(),
        checkpoints: scope.checkpoints.len(),
        has_keys: scope.keys.is_some(),
        is_command: false,
        has_state: false,
    };
    let last = match (ended, scope.only) {
        (Err(error), _) => Err(DealerError::from(error).into()),
        // A missing table is the caller's mistake only if the signed log has no findings. If the log has entries for
        // the table, it was erased, and that is reported as a finding.
        (Ok(_), Some(table)) if report.records.progress.tables == 0 && report.log.is_empty() => {
            _ = sender.send(Err(DealerError::TableUnknown(table).into())).await;
            return;
        }
        (Ok(_), _) => Ok(pb::ReconcileResponse {
            summary: Some(summary),
            warnings: warnings.next().unwrap_or_default(),
            not_checked: inputs.not_checked(&summary),
            ..totals.next_back().unwrap_or_else(|| progress.clone())
        }),
    };
    let findings = convert::audit_findings(&report);
    let findings =
        findings.chunks(FINDINGS).map(|some| pb::ReconcileResponse { findings: some.to_vec(), ..progress.clone() });
    let warnings = warnings.map(|warnings| pb::ReconcileResponse { warnings, ..progress.clone() });
    for message in findings.chain(warnings).chain(totals).collect::<Vec<_>>() {
        if sender.send(Ok(message)).await.is_err() {
            return;
        }
    }
    _ = sender.send(last).await;
}
