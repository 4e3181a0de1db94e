//! The answer to `ExportHands`, as a stream.

use std::sync::Arc;

use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use crate::dealer::{Dealer, Export};
use crate::grpc::convert::{self, All};
use crate::grpc::status::wrong_export_token;
use crate::pb::{self, ExportFormat};

type Answer = Result<pb::ExportHandsResponse, Status>;

pub(super) type Answers = ReceiverStream<Answer>;

/// How many parts wait for a slow caller. The next one is read from the store when there is room.
const WAITING: usize = 1;

/// Starts an export. It ends early if the caller disconnects.
pub(in crate::grpc) fn start(dealer: &Arc<Dealer>, request: &pb::ExportHandsRequest) -> Result<Answers, Status> {
    let filter = request.filter.clone();
    let (format, query, viewer) = (
        convert::export_format(request.format),
        convert::hand_filter(filter.as_ref()),
        convert::viewer(&request.as_player),
    )
        .all()?;
    let cursor = convert::export_cursor(filter.as_ref(), &request.resume_token).ok_or_else(wrong_export_token)?;
    let head = if request.resume_token.is_empty() { convert::head_of_format(format) } else { "" };
    let (dealer, export) = (Arc::clone(dealer), dealer.begin_export(query, viewer, cursor));
    let (sender, answers) = mpsc::channel(WAITING);
    tokio::spawn(async move {
        tokio::select! {
            () = run(&dealer, export, (format, head), filter.as_ref(), &sender) => {}
            () = sender.closed() => {}
        }
    });
    Ok(ReceiverStream::new(answers))
}

async fn run(
    dealer: &Dealer,
    mut export: Export,
    (format, mut head): (ExportFormat, &str),
    filter: Option<&pb::HandFilter>,
    sender: &mpsc::Sender<Answer>,
) {
    loop {
        let hands = match dealer.export_page(&mut export).await {
            Ok(Some(hands)) if hands.is_empty() => continue,
            Ok(Some(hands)) => hands,
            Ok(None) => return,
            Err(error) => {
                // If the caller is gone, nobody needs the error.
                let _ = sender.send(Err(error.into())).await;
                return;
            }
        };
        let texts = convert::hands_in_format(format, export.viewer(), hands);
        let hand_count = i32::try_from(texts.len()).unwrap_or(i32::MAX);
        let text = std::mem::take(&mut head).to_owned() + &texts.concat();
        let resume_token = convert::export_token(filter, export.place());
        if sender.send(Ok(pb::ExportHandsResponse { text, hand_count, resume_token })).await.is_err() {
            return;
        }
    }
}
