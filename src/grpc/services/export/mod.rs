//! Runs an export and streams the responses of `ExportHands`.

mod parts;

use std::sync::Arc;

use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;
use tonic_types::{ErrorDetails, StatusExt};

use self::parts::{Part, Parts};
use crate::dealer::{Dealer, DealerError, Export};
use crate::grpc::convert::{self, All, Skipped};
use crate::grpc::status::{DOMAIN, fault, wrong_export_token};
use crate::ledger::HandId;
use crate::pb::{self, ExportFormat};
use crate::world::panics::contain;

type Answer = Result<pb::ExportHandsResponse, Status>;

pub(super) type Answers = ReceiverStream<Answer>;

/// The number of parts that can be queued for a slow caller. The next part is read from the store once there is room.
const WAITING: usize = 1;

/// The maximum numbers of damaged hands that an error lists in its metadata and in its message, respectively. Clients
/// accept 8 KiB of trailers.
const NAMED: (usize, usize) = (80, 5);

/// Starts an export, which stops early if the caller disconnects.
pub(in crate::grpc) fn start(
    dealer: &Arc<Dealer>,
    request: &pb::ExportHandsRequest,
    sees_actors: bool,
) -> Result<Answers, Status> {
    let filter = request.filter.clone();
    let (format, query, viewer) = (
        convert::export_format(request.format),
        convert::hand_filter(filter.as_ref()),
        convert::viewer(&request.as_player),
    )
        .all()?;
    let cursor = convert::export_cursor(filter.as_ref(), &request.resume_token).ok_or_else(wrong_export_token)?;
    let head = if request.resume_token.is_empty() { format.head(&query.currencies) } else { String::new() };
    let export = dealer
        .begin_export(query, viewer, cursor.after)
        .with_tables(format.describes_table())
        .with_actors(sees_actors && format.has_actors());
    let (sender, answers) = mpsc::channel(WAITING);
    let (dealer, caller) = (Arc::clone(dealer), Caller { filter, sender });
    tokio::spawn(async move {
        let ended = tokio::select! {
            ended = contain(run(&dealer, export, format, Parts::new(&head, cursor), &caller)) => ended,
            () = caller.sender.closed() => return,
        };
        // Send an error after a panic, so that the stream does not look complete.
        if let Err(status) = ended.unwrap_or_else(|| Err(fault())) {
            // Sending fails only if the caller has disconnected.
            let _ = caller.sender.send(Err(status)).await;
        }
    });
    Ok(ReceiverStream::new(answers))
}

struct Caller {
    filter: Option<pb::HandFilter>,
    sender: mpsc::Sender<Answer>,
}

impl Caller {
    async fn send(&self, parts: impl IntoIterator<Item = Part>) -> Result<(), Status> {
        for Part { text, hand_count, cursor } in parts {
            let resume_token = convert::export_token(self.filter.as_ref(), cursor);
            let currency = self.filter.as_ref().map(|filter| filter.currency.clone()).unwrap_or_default();
            let sent = self.sender.send(Ok(pb::ExportHandsResponse { text, hand_count, resume_token, currency })).await;
            sent.map_err(|_| Status::cancelled("the caller has disconnected"))?;
        }
        Ok(())
    }
}

async fn run(
    dealer: &Dealer,
    mut export: Export,
    format: ExportFormat,
    mut parts: Parts,
    caller: &Caller,
) -> Result<(), Status> {
    let (mut named, mut cause) = (Vec::from_iter(parts.skipped().map(|skipped| skipped.first)), None);
    while let Some(hands) = dealer.export_batch(&mut export).await? {
        for (end, hand) in hands {
            let full = match hand {
                Ok(hand) => {
                    let released = format.released_text(&hand.history, parts.cut());
                    parts.add(end, released.or_else(|| format.write(export.viewer(), export.currencies(), hand)))
                }
                Err(error) => {
                    tracing::error!(hand = %end.hand, %error, "skipping a hand that cannot be exported");
                    named.extend(Some(end.hand).filter(|_| named.len() < NAMED.0));
                    cause.get_or_insert(error);
                    parts.skip(end)
                }
            };
            caller.send(full.ok_or_else(wrong_export_token)?).await?;
        }
        caller.send(parts.flush()).await?;
    }
    let skipped = parts.skipped();
    caller.send(parts.finish()).await?;
    skipped.map_or(Ok(()), |skipped| Err(left_out(skipped, &named, cause)))
}

/// Returns the final error of an export that sent all hands except the damaged ones. It has the reason of `cause`.
fn left_out(skipped: Skipped, named: &[HandId], cause: Option<DealerError>) -> Status {
    let cause = cause.unwrap_or_else(|| DealerError::Corrupt("see the dealer's log for details".to_owned()));
    let cause = Status::from(cause);
    let ids: Vec<String> = named.iter().map(ToString::to_string).collect();
    let first = &ids[..ids.len().min(NAMED.1)];
    let more = skipped.count.saturating_sub(first.len() as u64);
    let more = if more == 0 { String::new() } else { format!(" and {more} more") };
    let why: String = cause.message().chars().take(200).collect();
    let message = format!("all hands were exported except {}{more}: {why}", first.join(", "));
    let (reason, mut facts) =
        cause.get_details_error_info().map(|info| (info.reason, info.metadata)).unwrap_or_default();
    facts.extend([("hand_ids".to_owned(), ids.join(",")), ("count".to_owned(), skipped.count.to_string())]);
    Status::with_error_details(cause.code(), message, ErrorDetails::with_error_info(reason, DOMAIN, facts))
}
