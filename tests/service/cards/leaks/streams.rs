//! Watches hands through streams while they are played. Stream messages are compared like all other responses.

use razz_dealer::client::Client;
use razz_dealer::pb;
use support::requests::TABLE;
use support::wait::WithTimeout;
use tonic::{Response, Streaming};

use super::play::{RunDriver, viewers};

/// A table stream and a hand stream, each opened as a different viewer.
pub struct Streams {
    client: Client,
    table_stream: (String, Streaming<pb::WatchTableResponse>),
    hand_stream: (String, Streaming<pb::WatchHandResponse>),
    /// A request that resumes the table stream from before the hand was dealt.
    resume: pb::WatchTableRequest,
}

/// Returns the viewer who watches hand `number`, cycling through all viewers.
fn viewer_for_hand(number: i32) -> (String, String) {
    let viewers = viewers();
    let turn = usize::try_from(number).expect("small") % viewers.len();
    viewers[turn].clone()
}

impl Streams {
    /// Opens a table stream, deals the hand, and then opens a hand stream.
    pub async fn watch_and_deal(driver: &mut RunDriver, number: i32) -> Streams {
        let mut client = driver.client.clone();
        let (name, as_player) = viewer_for_hand(number);
        let table_id = TABLE.to_owned();
        let request = pb::WatchTableRequest { table_id, as_player, resume_token: String::new() };
        let mut table = client.watch.watch_table(request.clone()).await.expect("a stream").into_inner();
        let first = table.message().with_timeout("a message").await.expect("a message").expect("the table");
        let resume = pb::WatchTableRequest { resume_token: first.resume_token.clone(), ..request };
        driver.record(&name, "table stream", Ok(Response::new(first)));
        let hand_id = driver.deal(number).await;
        let table_stream = (name, table);
        let (name, as_player) = viewer_for_hand(number + 3);
        let request = pb::WatchHandRequest { hand_id, as_player, resume_token: String::new() };
        let mut hand = client.watch.watch_hand(request).await.expect("a stream").into_inner();
        let first = hand.message().with_timeout("a message").await.expect("a message").expect("the hand");
        driver.record(&name, "hand stream", Ok(Response::new(first)));
        let mut streams = Streams { client, table_stream, hand_stream: (name, hand), resume };
        streams.record_table_update(driver).await;
        streams
    }

    /// Records the message that each stream sends for the latest action.
    pub async fn record_updates(&mut self, driver: &mut RunDriver) {
        self.record_table_update(driver).await;
        let (name, hand) = &mut self.hand_stream;
        let update = hand.message().with_timeout("a message").await.expect("a message").expect("the action");
        driver.record(name, "hand stream", Ok(Response::new(update)));
    }

    async fn record_table_update(&mut self, driver: &mut RunDriver) {
        let (name, table) = &mut self.table_stream;
        let update = table.message().with_timeout("a message").await.expect("a message").expect("what has happened");
        driver.record(name, "table stream", Ok(Response::new(update)));
    }

    /// Checks that the hand stream has ended, then reads the whole hand again by resuming the table stream, as a client
    /// would after a disconnect.
    pub async fn record_resumed_stream(mut self, driver: &mut RunDriver) {
        let end = self.hand_stream.1.message().with_timeout("a message").await.expect("no error");
        assert!(end.is_none(), "a hand is told to its end: {end:?}");
        let mut again = self.client.watch.watch_table(self.resume).await.expect("a stream").into_inner();
        let wait = async {
            loop {
                let update = again.message().await.expect("a message").expect("the hand");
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
