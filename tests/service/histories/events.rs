//! Checks the text and the display names in table events, both live and after a resume.

use razz_dealer::internal::engine::{LeaveCause, Micros};
use razz_dealer::internal::history::{GameEvent, GameEventKind, KnownCards};
use razz_dealer::pb::{self, GameEventType as Type, LeaveReason};
use support::requests::{TABLE, close_table, leave_seat, settings, take_seat};
use support::test_dealer::{chips, player, seat};
use support::test_server::TestServer;
use support::wait::WithTimeout;
use tonic::Streaming;

#[test]
fn event_text_explains_why_player_leaves() {
    let out = LeaveCause::Eliminated { hand: 12, stack: chips(340) };
    let cases = [
        (GameEventKind::SeatLeft(chips(5)), "leaves with 5"),
        (GameEventKind::SeatLost(chips(0), out), "is eliminated in hand 12, with a starting stack of 340"),
        (GameEventKind::SeatLost(chips(5), LeaveCause::Idle), "has sat out for too long, and leaves with 5"),
        (GameEventKind::SeatLost(chips(0), LeaveCause::Idle), "has had no chips for too long, and loses the seat"),
        (GameEventKind::SeatLost(chips(5), LeaveCause::Closed), "leaves with 5, because the table closes"),
        (GameEventKind::LeavesAfterPlay, "will play this hand to its end, and then leave"),
        (GameEventKind::RanOutOfChips, "has no chips left"),
    ];

    for (what, expected) in cases {
        let event = GameEvent { at: Micros(0), about: Some((seat(3), player(3))), name: None, what };
        assert_eq!(event.text(&KnownCards::default()), format!("Seat 3 {expected}"));
    }
}

/// Reads a stream until the table is closed.
async fn read_until_closed(mut stream: Streaming<pb::WatchTableResponse>) -> Vec<pb::GameEvent> {
    let mut events: Vec<pb::GameEvent> = Vec::new();
    let wait = async {
        while !events.iter().any(|event| event.r#type() == Type::TableClosed) {
            events.extend(stream.message().await.expect("an update").expect("no end").events);
        }
    };
    wait.with_timeout("the table to close").await;
    events
}

#[tokio::test(flavor = "multi_thread")]
async fn seat_left_event_has_display_name_and_reason() {
    let mut server = TestServer::start().await;
    server.create_table(settings(pb::RulesPreset::Pokerstars)).await;
    for (number, name) in [(1, "Jürgen"), (2, "Big C")] {
        server.deposit(number, 100).await;
        let sit = pb::TakeSeatRequest { display_name: name.to_owned(), ..take_seat(number, 100) };
        server.client.tables.take_seat(sit).await.expect("a seat");
    }

    let watch = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..pb::WatchTableRequest::default() };
    let mut live = server.client.watch.watch_table(watch.clone()).await.expect("a stream").into_inner();
    let snapshot = live.message().with_timeout("a message").await.expect("an update").expect("the table");
    let resume_token = snapshot.resume_token;

    server.client.tables.leave_seat(leave_seat(1)).await.expect("a free seat");
    server
        .client
        .tables
        .close_table(pb::CloseTableRequest { after_hand: true, ..close_table() })
        .await
        .expect("closing");

    let live = read_until_closed(live).await;
    let found: Vec<_> =
        live.iter().map(|event| (event.r#type(), event.display_name.as_str(), event.leave_reason())).collect();
    let expected = [
        (Type::SeatLeft, "Jürgen", LeaveReason::Requested),
        (Type::ClosesAfterHand, "", LeaveReason::Unspecified),
        (Type::SeatLeft, "Big C", LeaveReason::TableClosed),
        (Type::TableClosed, "", LeaveReason::Unspecified),
    ];
    assert_eq!(found, expected);

    // A stream that resumes from the snapshot gets the same events.
    let resumed = server.client.watch.watch_table(pb::WatchTableRequest { resume_token, ..watch }).await;
    assert_eq!(read_until_closed(resumed.expect("a stream").into_inner()).await, live);

    server.stop().await;
}
