//! Follows a table by `WatchTable`, across lost connections and restarts of the service.

use std::time::Duration;

use prost::Message;
use tokio::sync::mpsc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::{Request, Status, Streaming};
use tonic_prost::ProstCodec;

use super::{Client, Failed};
use crate::pb;

/// The pause before the first attempt to continue. Each pause is twice as long as the one before, up to the longest.
const FIRST_PAUSE: Duration = Duration::from_millis(100);
const LONGEST_PAUSE: Duration = Duration::from_secs(2);

const WATCH_TABLE: &str = "/razz.dealer.v1.WatchService/WatchTable";

/// A `WatchTableResponse`, or some of its fields.
trait Update: Message + Default + 'static {
    fn resume_token(&self) -> &str;
}

impl Update for pb::WatchTableResponse {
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

/// The time of a `GameEvent`.
#[derive(Message)]
struct EventTime {
    #[prost(message, tag = "3")]
    time: Option<prost_types::Timestamp>,
}

impl EventTimes {
    /// The time of the first event, in microseconds since 1970. `None` if there are no events.
    pub fn first(&self) -> Option<i64> {
        let time = self.events.first()?.time?;
        Some(time.seconds.saturating_mul(1_000_000).saturating_add(i64::from(time.nanos / 1000)))
    }
}

impl Update for EventTimes {
    fn resume_token(&self) -> &str {
        &self.resume_token
    }
}

/// Follows a table as this player sees it, or as everybody sees it if the name is empty. Must be called within a
/// runtime. To stop it, drop the receiver.
///
/// A failure with [`Failed::again`] is a break, however many attempts it takes to end it. The next message continues
/// where the last one ended, so no event is missing and none comes twice. After any other failure nothing comes any
/// more.
pub fn follow(
    client: &Client,
    table_id: &str,
    as_player: &str,
) -> mpsc::Receiver<Result<pb::WatchTableResponse, Failed>> {
    spawn(client, table_id, as_player)
}

/// As [`follow`], but it decodes only the times of the events.
pub fn follow_times(client: &Client, table_id: &str) -> mpsc::Receiver<Result<EventTimes, Failed>> {
    spawn(client, table_id, "")
}

fn spawn<T: Update>(client: &Client, table_id: &str, as_player: &str) -> mpsc::Receiver<Result<T, Failed>> {
    let (sender, receiver) = mpsc::channel(1);
    let mut request = pb::WatchTableRequest {
        table_id: table_id.to_owned(),
        as_player: as_player.to_owned(),
        resume_token: String::new(),
    };
    let mut client = client.clone();
    tokio::spawn(async move {
        let (mut pause, mut is_broken) = (FIRST_PAUSE, false);
        loop {
            let before = request.resume_token.clone();
            let failed = tokio::select! {
                // Else a quiet table would keep the stream open.
                () = sender.closed() => return,
                failed = watch(&mut client, &mut request, &sender) => failed,
            };
            if request.resume_token != before {
                (pause, is_broken) = (FIRST_PAUSE, false);
            }
            let is_final = !failed.again;
            // A break is told once, however many attempts it takes to end it.
            if is_final || !is_broken {
                // If nobody listens any more, the next attempt notices it.
                let _ = sender.send(Err(failed)).await;
            }
            if is_final {
                return;
            }
            is_broken = true;
            tokio::time::sleep(pause).await;
            pause = LONGEST_PAUSE.min(pause * 2);
        }
    });
    receiver
}

async fn open<T: Update>(client: &mut Client, request: pb::WatchTableRequest) -> Result<Streaming<T>, Status> {
    client.raw.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;
    let path = PathAndQuery::from_static(WATCH_TABLE);
    Ok(client.raw.server_streaming(Request::new(request), path, ProstCodec::default()).await?.into_inner())
}

/// Passes messages on until the stream ends, and returns why. The request then asks for what comes next.
async fn watch<T: Update>(
    client: &mut Client,
    request: &mut pb::WatchTableRequest,
    sender: &mpsc::Sender<Result<T, Failed>>,
) -> Failed {
    let mut stream = match open::<T>(client, request.clone()).await {
        Ok(stream) => stream,
        Err(status) => return status.into(),
    };
    loop {
        match stream.message().await {
            Ok(Some(update)) => {
                update.resume_token().clone_into(&mut request.resume_token);
                // If nobody receives it, the caller of this function ends.
                let _ = sender.send(Ok(update)).await;
            }
            Ok(None) => return Failed::new("NO_ANSWER", true, "the service has ended the stream"),
            Err(status) => {
                let failed = Failed::from(status);
                // When a token expires, the stream ends. The next call has the new one, if there is one.
                return Failed { again: failed.again || failed.reason == "NOT_AUTHENTICATED", ..failed };
            }
        }
    }
}
