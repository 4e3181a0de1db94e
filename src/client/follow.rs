//! Follows a table with `WatchTable`, and resumes after lost connections and dealer restarts.

use std::time::Duration;

use prost::Message;
use tokio::sync::mpsc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::{Request, Status, Streaming};
use tonic_prost::ProstCodec;

use super::{Client, FailedCall, Reason};
use crate::pb;
use crate::pb::ErrorReason;

/// The delay before the first attempt to resume. It doubles after each failure, up to `MAX_BACKOFF`.
const INITIAL_BACKOFF: Duration = Duration::from_millis(100);
const MAX_BACKOFF: Duration = Duration::from_secs(2);

const WATCH_TABLE_PATH: &str = "/razz.dealer.v1.WatchService/WatchTable";

/// A `WatchTableResponse`, or a message with a subset of its fields.
trait TableUpdate: Message + Default + 'static {
    fn resume_token(&self) -> &str;
}

impl TableUpdate for pb::WatchTableResponse {
    fn resume_token(&self) -> &str {
        &self.resume_token
    }
}

/// The fields of a `WatchTableResponse` that a load test needs. Decoding the whole table would take too much CPU time.
#[derive(Message)]
pub struct EventTimes {
    #[prost(message, repeated, tag = "2")]
    events: Vec<EventTime>,
    #[prost(string, tag = "3")]
    resume_token: String,
}

/// A `GameEvent` with only its time decoded.
#[derive(Message)]
struct EventTime {
    #[prost(message, tag = "3")]
    time: Option<prost_types::Timestamp>,
}

impl EventTimes {
    /// Returns the time of the first event in microseconds since the Unix epoch, or `None` if there are no events.
    pub fn first(&self) -> Option<i64> {
        Some(pb::read_timestamp(self.events.first()?.time?)?.0)
    }
}

impl TableUpdate for EventTimes {
    fn resume_token(&self) -> &str {
        &self.resume_token
    }
}

/// Streams a table's updates as `as_player` sees them, or the public view if `as_player` is empty. Must be called
/// within a Tokio runtime. Drop the receiver to stop.
///
/// An error with `FailedCall::again` set reports an interruption. It is sent once per interruption, not once per
/// retry. The stream then resumes where it stopped, without gaps or duplicates. Any other error ends the stream.
pub fn follow(
    client: &Client,
    table_id: &str,
    as_player: &str,
) -> mpsc::Receiver<Result<pb::WatchTableResponse, FailedCall>> {
    spawn_follower(client, table_id, as_player)
}

/// Like [`follow`], but decodes only the times of the events.
pub fn follow_times(client: &Client, table_id: &str) -> mpsc::Receiver<Result<EventTimes, FailedCall>> {
    spawn_follower(client, table_id, "")
}

fn spawn_follower<T: TableUpdate>(
    client: &Client,
    table_id: &str,
    as_player: &str,
) -> mpsc::Receiver<Result<T, FailedCall>> {
    let (sender, receiver) = mpsc::channel(1);
    let mut request = pb::WatchTableRequest {
        table_id: table_id.to_owned(),
        as_player: as_player.to_owned(),
        resume_token: String::new(),
    };
    let mut client = client.clone();

    tokio::spawn(async move {
        let mut backoff = INITIAL_BACKOFF;
        let mut is_interrupted = false;
        loop {
            let previous_token = request.resume_token.clone();
            let failed = tokio::select! {
                // Stop as soon as the receiver is dropped. Otherwise an idle table would keep the stream open.
                () = sender.closed() => return,
                failed = forward_updates(&mut client, &mut request, &sender) => failed,
            };

            let has_made_progress = request.resume_token != previous_token;
            if has_made_progress {
                (backoff, is_interrupted) = (INITIAL_BACKOFF, false);
            }

            let is_final = !failed.again;
            // Report an interruption once, not again for each failed retry.
            if is_final || !is_interrupted {
                // If the receiver has been dropped, the next iteration returns.
                let _ = sender.send(Err(failed)).await;
            }
            if is_final {
                return;
            }

            is_interrupted = true;
            tokio::time::sleep(backoff).await;
            backoff = MAX_BACKOFF.min(backoff * 2);
        }
    });
    receiver
}

async fn open_stream<T: TableUpdate>(
    client: &mut Client,
    request: pb::WatchTableRequest,
) -> Result<Streaming<T>, Status> {
    client.raw.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;
    let path = PathAndQuery::from_static(WATCH_TABLE_PATH);
    Ok(client.raw.server_streaming(Request::new(request), path, ProstCodec::default()).await?.into_inner())
}

/// Forwards messages until the stream ends, and returns the reason. Keeps the resume token in `request` up to date.
async fn forward_updates<T: TableUpdate>(
    client: &mut Client,
    request: &mut pb::WatchTableRequest,
    sender: &mpsc::Sender<Result<T, FailedCall>>,
) -> FailedCall {
    let mut stream = match open_stream::<T>(client, request.clone()).await {
        Ok(stream) => stream,
        Err(status) => return status.into(),
    };

    loop {
        match stream.message().await {
            Ok(Some(update)) => {
                update.resume_token().clone_into(&mut request.resume_token);
                // If the receiver has been dropped, the task in `spawn_follower` cancels this future.
                let _ = sender.send(Ok(update)).await;
            }
            Ok(None) => return FailedCall::new(Reason::NoAnswer, true, "the service has ended the stream"),
            Err(status) => {
                let failed = FailedCall::from(status);
                // The stream ends when its token expires. Retry, because the token may have been renewed.
                return FailedCall { again: failed.again || failed.reason == ErrorReason::NotAuthenticated, ..failed };
            }
        }
    }
}
