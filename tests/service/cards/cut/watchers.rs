//! Tests what streams and spectators see while players pledge and cut. Neither a pledge nor an individual cut has an
//! event.

use std::assert_matches;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use prost_types::Duration;
use razz_dealer::internal::dealer::{DealerError, TableRequest};
use razz_dealer::internal::engine::{PlayerId, Viewer};
use razz_dealer::internal::ledger::HandId;
use razz_dealer::pb;
use support::faults::{Fault, FaultyStore};
use support::requests::{TABLE, player, void};
use support::test_dealer::{TestDb, context};
use support::test_server::TestServer;
use support::wait::WithTimeout;
use tonic::Streaming;
use uuid::Uuid;

use super::{SEATS, cut_for, get_history, pledge, send_cuts, serve, settings, start_with_players};

struct Watcher {
    stream: Streaming<pb::WatchTableResponse>,
    events: Vec<pb::GameEvent>,
    token: String,
}

impl Watcher {
    async fn start(server: &TestServer, resume_token: &str) -> Watcher {
        let request =
            pb::WatchTableRequest { table_id: TABLE.into(), resume_token: resume_token.into(), ..Default::default() };
        let stream = server.client.clone().watch.watch_table(request).await.expect("a stream").into_inner();
        Watcher { stream, events: Vec::new(), token: String::new() }
    }

    async fn read_until(&mut self, condition: impl Fn(&pb::Table) -> bool) -> pb::Table {
        let read = async {
            loop {
                let message = self.stream.message().await.expect("no error").expect("a message");
                self.events.extend(message.events);
                self.token = message.resume_token;
                if let Some(table) = message.table.filter(&condition) {
                    return table;
                }
            }
        };
        read.with_timeout("the table").await
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn watchers_see_every_cut_even_after_resuming_on_another_dealer() {
    let db = TestDb::postgres().await;
    let mut server = start_with_players(db.store().await, settings()).await;
    let other = serve(db.store().await).await;
    let mut watchers = vec![Watcher::start(&server, "").await, Watcher::start(&other, "").await];
    let hand = server.deal().await;
    let request = pb::WatchHandRequest { hand_id: hand.hand_id.clone(), ..Default::default() };
    let mut hand_stream = other.client.clone().watch.watch_hand(request).await.expect("a stream").into_inner();

    for seat in SEATS {
        let now = server.table().await;
        assert_eq!(now.hand.as_ref().and_then(|hand| hand.cut.as_ref()).expect("a wait").awaited[0].seat, seat);
        for watcher in &mut watchers {
            watcher.read_until(|table| *table == now).await;
        }
        let same =
            async { while hand_stream.message().await.expect("no error").expect("a message").hand != now.hand {} };
        same.with_timeout("the hand").await;

        // After each cut, one more watcher resumes from the first one's token.
        send_cuts(&mut server, &hand, &[seat]).await;
        let resumed = Watcher::start(&other, &watchers[0].token).await;
        watchers.push(Watcher { events: watchers[0].events.clone(), ..resumed });
    }

    pledge(&mut server, SEATS[0], 9).await;
    let now = server.table().await;
    let events = watched_events(&mut server, &hand).await;
    for watcher in &mut watchers {
        watcher.read_until(|table| table.players == now.players).await;
        assert_eq!(watcher.events, events);
    }
}

/// Returns the table as a spectator sees it, without `seq` and `record_hash`, which are not delayed. Also checks that a
/// cut by the spectator fails as if `hand` did not exist.
async fn spectator_view(server: &mut TestServer, hand: Option<&pb::Hand>) -> pb::Table {
    if let Some(hand) = hand {
        let id = HandId(Uuid::parse_str(&hand.hand_id).expect("an id").into_bytes());
        let (table, hand) = server.dealer.locate(id).await.expect("a hand");
        let guest = PlayerId::new("guest").expect("an id");
        let request = TableRequest::Cut { hand, player: guest.clone(), cut: cut_for(1, 1), next_pledge: None };
        let refused = server.dealer.play(table, &context(), &request, &Viewer::Player(guest)).await;
        assert_matches!(refused, Err(DealerError::HandUnknown(_)));
    }
    let request = pb::GetTableRequest { table_id: TABLE.into(), as_player: "guest".into() };
    let table = server.client.tables.get_table(request).await.expect("a table").into_inner().table.expect("a table");
    pb::Table { seq: 0, record_hash: Vec::new(), ..table }
}

#[tokio::test(flavor = "multi_thread")]
async fn cuts_reveal_nothing_to_delayed_spectators() {
    let db = TestDb::sqlite();
    let spectator_delay = Some(Duration { seconds: 600, nanos: 0 });
    let store = Arc::new(FaultyStore::new(db.store().await, Fault::Block, 0));
    let mut server = start_with_players(store.clone(), pb::TableSettings { spectator_delay, ..settings() }).await;
    let before = spectator_view(&mut server, None).await;

    let hand = server.deal().await;
    assert_eq!(spectator_view(&mut server, Some(&hand)).await, before, "the deal");
    send_cuts(&mut server, &hand, &[2]).await;
    assert_eq!(spectator_view(&mut server, Some(&hand)).await, before, "a pledge that came with a cut");
    pledge(&mut server, 3, 2).await;
    assert_eq!(spectator_view(&mut server, Some(&hand)).await, before, "a pledge for the hand after the hidden one");

    let mut watcher = Watcher::start(&server, "").await;
    assert_eq!(
        pb::Table { seq: 0, record_hash: Vec::new(), ..watcher.read_until(|_| true).await },
        before,
        "WatchTable"
    );

    server.client.dealer.void_hand(void(&hand.hand_id, "a test")).await.expect("voided");
    assert_eq!(spectator_view(&mut server, Some(&hand)).await, before, "a void");

    // A player sees the new pledges of seats 2 and 3 at once.
    let request = pb::GetTableRequest { table_id: TABLE.into(), as_player: player(6) };
    let live = server.client.tables.get_table(request).await.expect("a table").into_inner().table.expect("a table");
    assert_eq!(live.players.iter().map(|player| player.cut_pledge.len()).collect::<Vec<_>>(), [32, 32, 0]);

    // The spectator catches up once the 600 seconds have passed.
    store.clock_offset.store(600_000_000, Ordering::Relaxed);
    let mut resumed = Watcher::start(&server, &watcher.token).await;
    resumed.read_until(|table| table.hand == live.hand).await;
    assert_eq!(resumed.events, watched_events(&mut server, &hand).await);
}

/// Returns the events of a hand's history without their actors, which watchers never receive.
async fn watched_events(server: &mut TestServer, hand: &pb::Hand) -> Vec<pb::GameEvent> {
    let events = get_history(server, &hand.hand_id, "").await.events;
    events.into_iter().map(|event| pb::GameEvent { actor: None, cut_actors: Vec::new(), ..event }).collect()
}
