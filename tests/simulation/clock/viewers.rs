//! Tests the clock that each kind of viewer is shown.

use std::time::Duration;

use razz_dealer::internal::dealer::{HandResponse, HandWatch};
use razz_dealer::internal::engine::{TableCommand, Viewer};
use razz_dealer::internal::world::Stopwatch;
use tokio::time::{sleep, timeout};

use super::room::{
    ONE_DEALER, Room, TABLE, TAKEOVER_MS, THREE_PLAYERS, TURN_MS, TURN_SECS, TWO_DEALERS, player, settings,
};
use super::{turn_order, with_reconnect_time};

fn seconds_left(hand: &HandResponse) -> Option<u64> {
    hand.clock.map(|clock| clock.left.as_secs())
}

async fn next_hand(watch: &mut HandWatch) -> HandResponse {
    watch.next().await.expect("no error").expect("an update").hand
}

#[tokio::test(start_paused = true)]
async fn hand_stream_shows_the_time_that_a_disconnect_adds() {
    for viewer in [Viewer::Public, Viewer::Player(player(1)), Viewer::Player(player(9))] {
        let mut room = Room::new(with_reconnect_time(90_000), ONE_DEALER, THREE_PLAYERS).await;
        let hand = room.deal().await;
        let mut watch = room.dealer(0).watch_hand(hand.id, &viewer, None).await.expect("a stream");
        assert_eq!(seconds_left(&next_hand(&mut watch).await), Some(TURN_SECS));

        let [first, ..] = turn_order(&room).await;
        room.change(TableCommand::SetConnected { player: player(first), connected: false }).await;
        let at_once = timeout(Duration::from_secs(1), next_hand(&mut watch)).await.expect("an update");
        room.wait(24_000).await;
        let heartbeat = next_hand(&mut watch).await;

        assert_eq!(
            [&at_once, &heartbeat].map(seconds_left),
            [Some(TURN_SECS + 90), Some(TURN_SECS + 90 - 24)],
            "{viewer:?}"
        );
    }
}

#[tokio::test(start_paused = true)]
async fn seat_changes_do_not_postpone_the_heartbeat_of_a_hand_stream() {
    const HEARTBEAT_SECS: u64 = 15;
    let mut room = Room::new(settings(), ONE_DEALER, THREE_PLAYERS).await;
    let hand = room.deal().await;
    let mut watch = room.dealer(0).watch_hand(hand.id, &Viewer::Public, None).await.expect("a stream");
    next_hand(&mut watch).await;

    let start = Stopwatch::start();
    let take_seats = async {
        for seat in 4..=6 {
            sleep(Duration::from_secs(10)).await;
            room.sit(seat).await;
        }
    };
    let heartbeat = async {
        next_hand(&mut watch).await;
        start.elapsed().as_secs()
    };
    let ((), heartbeat_after) = tokio::join!(take_seats, heartbeat);

    assert_eq!(heartbeat_after, HEARTBEAT_SECS);
}

/// The clock must also not reveal whether the player has acted since.
#[tokio::test(start_paused = true)]
async fn delayed_spectator_sees_a_delayed_clock_in_every_call() {
    for has_hidden_action in [false, true] {
        let mut settings = settings();
        settings.hand.spectator_delay_ms = 10_000;
        let mut room = Room::new(settings, ONE_DEALER, THREE_PLAYERS).await;
        let hand = room.deal().await.id;
        let (dealer, spectator) = (room.dealer(0), Viewer::Player(player(9)));
        let mut early = dealer.watch_hand(hand, &Viewer::Public, None).await.expect("a stream");

        room.wait(12_000).await;
        if has_hidden_action {
            room.check_or_call().await;
        }
        let mut late = dealer.watch_hand(hand, &spectator, None).await.expect("a stream");
        let mut table = dealer.watch_table(TABLE, &spectator, None).await.expect("a stream");

        // After 12 seconds, a spectator is two seconds into the turn. Two seconds later, the streams send heartbeats.
        for expected in [TURN_SECS - 2, TURN_SECS - 4] {
            let shown = [
                dealer.hand(hand, &spectator).await.expect("the hand"),
                dealer.table(TABLE, &spectator).await.expect("the table").hand.expect("a hand"),
                table.next().await.expect("an update").table.hand.clone().expect("a hand"),
                next_hand(&mut early).await,
                next_hand(&mut late).await,
            ];
            assert_eq!(shown.each_ref().map(seconds_left), [Some(expected); 5], "{has_hidden_action}");

            // Live viewers are ten seconds further, or in the new turn that the hidden action began.
            let live = if has_hidden_action { expected + 2 } else { expected - 10 };
            for viewer in [Viewer::Public, Viewer::Player(player(1))] {
                assert_eq!(seconds_left(&dealer.hand(hand, &viewer).await.expect("the hand")), Some(live));
            }
            room.wait(2_000).await;
        }
    }
}

#[tokio::test(start_paused = true)]
async fn r40_viewer_does_not_wait_for_reconnect_time_after_a_dealer_dies() {
    for call in ["WatchHand", "GetHand", "GetTable"] {
        let mut room = Room::new(with_reconnect_time(90_000), TWO_DEALERS, THREE_PLAYERS).await;
        let hand = room.deal().await.id;
        let [first, ..] = turn_order(&room).await;
        room.kill_dealer(0);
        room.wait(TURN_MS + TAKEOVER_MS + 1_000).await;

        let survivor = room.dealer(1);
        let _watch = match call {
            "GetHand" => survivor.hand(hand, &Viewer::Public).await.map(|_| None),
            "GetTable" => survivor.table(TABLE, &Viewer::Public).await.map(|_| None),
            _ => survivor.watch_hand(hand, &Viewer::Public, None).await.map(Some),
        };
        room.wait(1_000).await;

        assert_eq!(room.hand_events(1), [format!("{first} restarted")], "{call}");
    }
}
