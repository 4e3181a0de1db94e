//! Watches hands through streams while they are played, in gRPC, as server-sent events and as Connect streams. Stream
//! messages are compared like all other responses.

use prost::Message;
use razz_dealer::pb;
use support::requests::TABLE;
use support::wait::WithTimeout;
use tonic::{Response, Streaming};

use super::play::{RunDriver, viewers};
use crate::json::WATCH_TABLE;
use crate::json::stream_client::{FORMATS, Format, MessageStream};

enum Updates<T> {
    Grpc(Box<Streaming<T>>),
    Http(Box<MessageStream>),
}

impl<T: Message + Default> Updates<T> {
    async fn next(&mut self) -> Option<T> {
        match self {
            Updates::Grpc(stream) => stream.message().with_timeout("a message").await.expect("no error"),
            Updates::Http(stream) => stream.next().await.expect("no error"),
        }
    }
}

/// A table stream and a hand stream, each opened as a different viewer.
pub struct Streams {
    table_stream: (String, Updates<pb::WatchTableResponse>),
    hand_stream: (String, Updates<pb::WatchHandResponse>),
    /// A request that resumes the table stream from before the hand was dealt, and its format.
    resume: (pb::WatchTableRequest, Option<Format>),
}

/// Returns the viewer who watches hand `number`, cycling through all viewers.
fn viewer_for_hand(number: i32) -> (String, String) {
    let viewers = viewers();
    let turn = usize::try_from(number).expect("small") % viewers.len();
    viewers[turn].clone()
}

/// Returns the format in which hand `number` is watched, or `None` for gRPC. The cycle has five steps, so that it does
/// not coincide with the cycles of the viewers and the open decks.
fn format_for_hand(number: i32) -> Option<Format> {
    FORMATS.get(usize::try_from(number).expect("small") % 5).copied()
}

async fn watch_table(
    driver: &mut RunDriver,
    request: pb::WatchTableRequest,
    format: Option<Format>,
) -> Updates<pb::WatchTableResponse> {
    match format {
        Some(format) => Updates::Http(driver.http.open_stream(format, WATCH_TABLE, &[], &request).await.into()),
        None => Updates::Grpc(driver.client.watch.watch_table(request).await.expect("a stream").into_inner().into()),
    }
}

async fn watch_hand(
    driver: &mut RunDriver,
    request: pb::WatchHandRequest,
    format: Option<Format>,
) -> Updates<pb::WatchHandResponse> {
    match format {
        Some(format) => {
            Updates::Http(driver.http.open_stream(format, "WatchService/WatchHand", &[], &request).await.into())
        }
        None => Updates::Grpc(driver.client.watch.watch_hand(request).await.expect("a stream").into_inner().into()),
    }
}

impl Streams {
    /// Opens a table stream, deals the hand, and then opens a hand stream.
    pub async fn watch_and_deal(driver: &mut RunDriver, number: i32) -> Streams {
        let (name, as_player) = viewer_for_hand(number);
        let table_id = TABLE.to_owned();
        let request = pb::WatchTableRequest { table_id, as_player, resume_token: String::new() };
        let mut table = watch_table(driver, request.clone(), format_for_hand(number)).await;
        let first = table.next().await.expect("the table");
        let resume = pb::WatchTableRequest { resume_token: first.resume_token.clone(), ..request };
        driver.record(&name, "table stream", Ok(Response::new(first)));

        let hand_id = driver.deal(number).await;
        let table_stream = (name, table);

        let (name, as_player) = viewer_for_hand(number + 3);
        let request = pb::WatchHandRequest { hand_id, as_player, resume_token: String::new() };
        let mut hand = watch_hand(driver, request, format_for_hand(number + 1)).await;
        let first = hand.next().await.expect("the hand");
        driver.record(&name, "hand stream", Ok(Response::new(first)));

        let mut streams =
            Streams { table_stream, hand_stream: (name, hand), resume: (resume, format_for_hand(number + 2)) };
        streams.record_table_update(driver).await;
        streams
    }

    /// Records the message that each stream sends for the latest action.
    pub async fn record_updates(&mut self, driver: &mut RunDriver) {
        self.record_table_update(driver).await;
        let (name, hand) = &mut self.hand_stream;
        let update = hand.next().await.expect("the action");
        driver.record(name, "hand stream", Ok(Response::new(update)));
    }

    async fn record_table_update(&mut self, driver: &mut RunDriver) {
        let (name, table) = &mut self.table_stream;
        let update = table.next().await.expect("what has happened");
        driver.record(name, "table stream", Ok(Response::new(update)));
    }

    /// Checks that the hand stream has ended, then reads the whole hand again by resuming the table stream, as a client
    /// would after a disconnect.
    pub async fn record_resumed_stream(mut self, driver: &mut RunDriver) {
        let end = self.hand_stream.1.next().await;
        assert!(end.is_none(), "the stream ends with the hand: {end:?}");

        let (request, format) = self.resume;
        let mut again = watch_table(driver, request, format).await;
        let wait = async {
            loop {
                let update = again.next().await.expect("the hand");
                let is_last = update.events.iter().any(|event| event.r#type() == pb::GameEventType::HandSettled);
                driver.record(&self.table_stream.0, "table stream", Ok(Response::new(update)));
                if is_last {
                    return;
                }
            }
        };
        wait.with_timeout("the settlement").await;
    }
}
