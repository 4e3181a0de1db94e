//! Watches hands through streams while they are played. Stream messages are compared like all other responses.

use razz_dealer::client::Client;
use razz_dealer::pb;
use support::requests::TABLE;
use support::wait::InTime;
use tonic::{Response, Streaming};

use super::play::{Playing, viewers};

/// A table stream and a hand stream, each opened as a different viewer.
pub struct Streams {
    client: Client,
    of_table: (String, Streaming<pb::WatchTableResponse>),
    of_hand: (String, Streaming<pb::WatchHandResponse>),
    /// A request that resumes the table stream from before the hand was dealt.
    resume: pb::WatchTableRequest,
}

/// Returns the viewer who watches hand `number`, cycling through all viewers.
fn viewer(number: i32) -> (String, String) {
    let viewers = viewers();
    let turn = usize::try_from(number).expect("small") % viewers.len();
    viewers[turn].clone()
}

impl Streams {
    /// Opens a table stream, deals the hand, and then opens a hand stream.
    pub async fn deal(playing: &mut Playing, number: i32) -> Streams {
        let mut client = playing.client.clone();
        let ((name, as_player), table_id) = (viewer(number), TABLE.to_owned());
        let request = pb::WatchTableRequest { table_id, as_player, resume_token: String::new() };
        let mut table = client.watch.watch_table(request.clone()).await.expect("a stream").into_inner();
        let first = table.message().in_time("a message").await.expect("a message").expect("the table");
        let resume = pb::WatchTableRequest { resume_token: first.resume_token.clone(), ..request };
        playing.keep(&name, "table stream", Ok(Response::new(first)));
        let hand_id = playing.deal(number).await;
        let (of_table, (name, as_player)) = ((name, table), viewer(number + 3));
        let request = pb::WatchHandRequest { hand_id, as_player, resume_token: String::new() };
        let mut hand = client.watch.watch_hand(request).await.expect("a stream").into_inner();
        let first = hand.message().in_time("a message").await.expect("a message").expect("the hand");
        playing.keep(&name, "hand stream", Ok(Response::new(first)));
        let mut streams = Streams { client, of_table, of_hand: (name, hand), resume };
        streams.hear_table(playing).await;
        streams
    }

    /// Records the message that each stream sends for the latest action.
    pub async fn hear(&mut self, playing: &mut Playing) {
        self.hear_table(playing).await;
        let (name, hand) = &mut self.of_hand;
        let heard = hand.message().in_time("a message").await.expect("a message").expect("the action");
        playing.keep(name, "hand stream", Ok(Response::new(heard)));
    }

    async fn hear_table(&mut self, playing: &mut Playing) {
        let (name, table) = &mut self.of_table;
        let heard = table.message().in_time("a message").await.expect("a message").expect("what has happened");
        playing.keep(name, "table stream", Ok(Response::new(heard)));
    }

    /// Checks that the hand stream has ended, then reads the whole hand again by resuming the table stream, as a client
    /// would after a disconnect.
    pub async fn end(mut self, playing: &mut Playing) {
        let end = self.of_hand.1.message().in_time("a message").await.expect("no error");
        assert!(end.is_none(), "a hand is told to its end: {end:?}");
        let mut again = self.client.watch.watch_table(self.resume).await.expect("a stream").into_inner();
        let wait = async {
            loop {
                let heard = again.message().await.expect("a message").expect("the hand");
                let is_last = heard.events.iter().any(|event| event.r#type() == pb::GameEventType::HandSettled);
                playing.keep(&self.of_table.0, "table stream", Ok(Response::new(heard)));
                if is_last {
                    return;
                }
            }
        };
        wait.in_time("the settlement").await;
    }
}
