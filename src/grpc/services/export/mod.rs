//! Runs an export and streams the responses of `ExportHands`.

mod parts;

use std::sync::Arc;

use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;
use tonic_types::{ErrorDetails, StatusExt};

use self::parts::{Part, PartSplitter};
use crate::dealer::{Dealer, DealerError, Export};
use crate::grpc::convert::{self, SkippedHands, ValidateAll};
use crate::grpc::status::{DOMAIN, internal_error, invalid_export_token};
use crate::ledger::HandId;
use crate::pb::{self, ExportFormat};
use crate::store::CallReads;
use crate::telemetry::LineClass;
use crate::world::panics::catch_panics;

type ExportItem = Result<pb::ExportHandsResponse, Status>;

pub(super) type ResponseStream = ReceiverStream<ExportItem>;

/// The number of parts of an export that can be queued for a slow caller. The next part is not read from the store
/// until the queue has room.
const QUEUE_CAPACITY: usize = 1;

/// The maximum number of damaged hands that an error lists in its metadata. Clients accept only 8 KiB of trailers.
const MAX_HANDS_IN_METADATA: usize = 80;

/// The maximum number of damaged hands that an error lists in its message, which is also a trailer.
const MAX_HANDS_IN_MESSAGE: usize = 5;

/// Starts an export, which stops early if the caller disconnects.
pub(in crate::grpc) fn start_export(
    dealer: &Arc<Dealer>,
    request: &pb::ExportHandsRequest,
    sees_actors: bool,
) -> Result<ResponseStream, Status> {
    let filter = request.filter.clone();
    let (format, query, viewer) = (
        convert::parse_export_format(request.format),
        convert::parse_hand_filter(filter.as_ref()),
        convert::parse_viewer(&request.as_player),
    )
        .all()?;
    let cursor =
        convert::decode_export_token(filter.as_ref(), &request.resume_token).ok_or_else(invalid_export_token)?;

    let head = if request.resume_token.is_empty() { format.file_header(&query.currencies) } else { String::new() };
    let export = dealer
        .begin_export(query, viewer, cursor.after)
        .with_table_lookup(format.needs_table_details())
        .with_actors(sees_actors && format.has_actors());

    let (sender, receiver) = mpsc::channel(QUEUE_CAPACITY);
    let dealer = Arc::clone(dealer);
    let output = PartSender { filter, sender };
    let splitter = PartSplitter::new(&head, cursor);

    tokio::spawn(CallReads::current().track(async move {
        let result = tokio::select! {
            result = catch_panics(stream_exported_hands(&dealer, export, format, splitter, &output)) => result,
            () = output.sender.closed() => return,
        };
        // Send an error after a panic, so that the stream does not look complete.
        if let Err(status) = result.unwrap_or_else(|| Err(internal_error())) {
            // Sending fails only if the caller has disconnected.
            let _ = output.sender.send(Err(status)).await;
        }
    }));
    Ok(ReceiverStream::new(receiver))
}

struct PartSender {
    filter: Option<pb::HandFilter>,
    sender: mpsc::Sender<ExportItem>,
}

impl PartSender {
    async fn send(&self, parts: impl IntoIterator<Item = Part>) -> Result<(), Status> {
        for Part { text, hand_count, omitted_voided_count, cursor } in parts {
            let resume_token = convert::encode_export_token(self.filter.as_ref(), cursor);
            let currency = self.filter.as_ref().map_or_default(|filter| filter.currency.clone());
            let response = pb::ExportHandsResponse { text, hand_count, resume_token, currency, omitted_voided_count };
            self.sender.send(Ok(response)).await.map_err(|_| Status::cancelled("the caller has disconnected"))?;
        }
        Ok(())
    }
}

async fn stream_exported_hands(
    dealer: &Dealer,
    mut export: Export,
    format: ExportFormat,
    mut splitter: PartSplitter,
    output: &PartSender,
) -> Result<(), Status> {
    // A resumed export may have skipped hands already. Its cursor keeps only the ID of the first one.
    let mut skipped_ids = Vec::from_iter(splitter.skipped().map(|skipped| skipped.first));
    let mut first_error = None;

    while let Some(hands) = dealer.export_batch(&mut export).await? {
        for (end, hand) in hands {
            let full_parts = match hand {
                Ok(hand) => {
                    // If an older release sent the beginning of this hand, the rest must be in that release's format.
                    let text = format
                        .format_legacy_hand(&hand.history, splitter.partial_hand())
                        .or_else(|| format.format_hand(export.viewer(), export.currencies(), hand));
                    if text.is_some() { splitter.add_hand(end, text) } else { splitter.skip_voided_hand(end) }
                }
                Err(error) => {
                    if LineClass::Storage.admit("HAND_UNREADABLE", &end.hand.to_string()) {
                        tracing::error!(hand = %end.hand, %error, "skipping a hand that cannot be exported");
                    }
                    if skipped_ids.len() < MAX_HANDS_IN_METADATA {
                        skipped_ids.push(end.hand);
                    }
                    first_error.get_or_insert(error);
                    splitter.skip_unreadable_hand(end)
                }
            };
            // `None` means that the resume token points into a text that does not match this hand.
            output.send(full_parts.ok_or_else(invalid_export_token)?).await?;
        }
        output.send(splitter.flush()).await?;
    }

    let skipped = splitter.skipped();
    output.send(splitter.finish()).await?;
    match skipped {
        Some(skipped) => Err(skipped_hands_status(skipped, &skipped_ids, first_error)),
        None => Ok(()),
    }
}

/// Returns the error that ends an export which skipped damaged hands. The error takes its code and reason from `cause`.
fn skipped_hands_status(skipped: SkippedHands, listed: &[HandId], cause: Option<DealerError>) -> Status {
    let cause = cause.unwrap_or_else(|| DealerError::Corrupt("see the dealer's log for details".to_owned()));
    let cause = Status::from(cause);
    let ids: Vec<String> = listed.iter().map(ToString::to_string).collect();
    let first = &ids[..ids.len().min(MAX_HANDS_IN_MESSAGE)];
    let more = skipped.count.saturating_sub(first.len() as u64);
    let more = if more == 0 { String::new() } else { format!(" and {more} more") };
    let why: String = cause.message().chars().take(200).collect();
    let message = format!("all hands were exported except {}{more}: {why}", first.join(", "));
    let (reason, mut metadata) = cause.get_details_error_info().map_or_default(|info| (info.reason, info.metadata));
    metadata.extend([("hand_ids".to_owned(), ids.join(",")), ("count".to_owned(), skipped.count.to_string())]);
    let details = ErrorDetails::with_error_info(reason, DOMAIN, metadata);
    Status::with_error_details_and_metadata(cause.code(), message, details, cause.metadata().clone())
}
