//! Tests that a seated player who is not a guest receives every event up to their `SEAT_LEFT`, and none after it.

use std::sync::Arc;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{DealerError, TableCursor};
use razz_dealer::internal::engine::{Action, TableCommand, TableSettings, Viewer};
use razz_dealer::pb::{self, GameEventType as Type};
use support::requests::{ONE_HOUR, STAKES, TABLE, act, add_chips, deposit, leave_seat, player, sit_out, take_seat};
use support::test_dealer::{self, TestDb, TestDealer};
use support::test_server::{TestServer, view};
use support::wait::WithTimeout;
use support::wallet_of;
use tonic::{Status, Streaming};

use super::{error_reason, private_settings};

const OUTSIDER: i32 = 9;

type Message = pb::WatchTableResponse;

support::on_both_stores!(
    private_table_stream_ends_when_its_player_is_eliminated,
    private_table_stream_ends_when_its_player_leaves_while_others_play
);

/// Starts one dealer on SQLite, or two on Postgres. Also returns a client for streams, which uses the second dealer if
/// there is one.
async fn start_dealers(db: &TestDb) -> (TestServer, Option<TestServer>, Client) {
    let first = TestServer::with_store(db.store().await).await;
    let second = match db {
        TestDb::Sqlite(_) => None,
        TestDb::Postgres(_) => Some(TestServer::with_store(db.store().await).await),
    };
    let client = second.as_ref().unwrap_or(&first).client.clone();
    (first, second, client)
}

async fn seat_player(server: &mut TestServer, number: i32, chips: i64) {
    let currency = server.table().await.settings.expect("settings").currency;
    server.client.wallets.deposit(pb::DepositRequest { currency, ..deposit(number, 2 * chips) }).await.expect("chips");
    server.client.tables.take_seat(take_seat(number, chips)).await.expect("a seat");
}

async fn watch_as(client: &mut Client, number: i32, token: &str) -> Result<Streaming<Message>, Status> {
    let table_id = TABLE.to_owned();
    let as_player = player(number);
    let resume_token = token.to_owned();
    Ok(client.watch.watch_table(pb::WatchTableRequest { table_id, as_player, resume_token }).await?.into_inner())
}

/// Opens a stream for player 1, and returns it with the resume token of its first message.
async fn open_stream(client: &mut Client) -> (Streaming<Message>, String) {
    let mut stream = watch_as(client, 1, "").await.expect("a stream");
    let first = stream.message().with_timeout("the table").await.expect("no error").expect("a message");
    assert_eq!((first.events_hand_id.as_str(), first.events_hand_number), ("", 0));
    (stream, first.resume_token)
}

/// Checks that player 1's live stream and a resumed stream deliver the same events, and that both finish with the table
/// state `end`.
async fn check_streams(
    client: &mut Client,
    (live, token): (Streaming<Message>, String),
    hands: &[String],
    end: &pb::Table,
) {
    let position = |table: &pb::Table| (table.next_hand_number, table.hand.as_ref().map(|hand| hand.seq), table.seq);
    let mut event_lists = Vec::new();

    for mut stream in [live, watch_as(client, 1, &token).await.expect("a resumed stream")] {
        let mut last = Message::default();
        let mut events = Vec::new();
        let mut dealt = Vec::new();
        let error = loop {
            match stream.message().with_timeout("a message").await {
                Ok(Some(message)) => last = message,
                other => break error_reason(other),
            }
            assert!(position(last.table.as_ref().expect("a table")) <= position(end));
            events.extend(last.events.iter().map(|event| (event.r#type(), event.seat)));
            if last.events.iter().any(|event| event.r#type() == Type::HandStarted) {
                dealt.push(last.events_hand_id.clone());
                assert_eq!(usize::try_from(last.events_hand_number), Ok(dealt.len()));
            }
        };

        assert_eq!((error.as_str(), events.last(), &dealt[..]), ("TABLE_NOT_FOUND", Some(&(Type::SeatLeft, 1)), hands));
        let table = last.table.expect("a table");
        assert_eq!((position(&table), &table.players), (position(end), &end.players));

        // The player can neither resume nor start a stream, and their token is useless to an outsider.
        for (number, token) in [(1, last.resume_token.as_str()), (1, ""), (OUTSIDER, &token)] {
            assert_eq!(error_reason(watch_as(client, number, token).await), "TABLE_NOT_FOUND");
        }
        event_lists.push(events);
    }
    assert_eq!(event_lists[0], event_lists[1]);
}

async fn private_table_stream_ends_when_its_player_is_eliminated(db: &TestDb) {
    let (mut server, _second, mut client) = start_dealers(db).await;
    let tournament = Some(pb::Tournament {
        start_time: Some(prost_types::Timestamp { seconds: 1_600_000_000, nanos: 0 }),
        levels: vec![pb::Level { stakes: STAKES, duration: None }],
        ..Default::default()
    });
    let cup = pb::TableSettings { tournament, stakes: None, currency: "cup".to_owned(), ..private_settings(&[]) };
    server.create_table(pb::TableSettings { time_to_act: ONE_HOUR, self_service: false, ..cup }).await;

    for (number, chips) in [(1, 2), (2, 50_000), (3, 50_000)] {
        seat_player(&mut server, number, chips).await;
    }

    // Play until player 1 has lost their two chips.
    let stream = open_stream(&mut client).await;
    let mut hands = Vec::new();
    while server.table().await.players.iter().any(|seated| seated.seat == 1 && seated.chips > 0) {
        let hand = server.deal().await;
        hands.push(finish_hand(&mut server, hand).await);
    }
    server.dealer.do_due().await;
    let end = server.table().await;

    // The stream must show none of this.
    seat_player(&mut server, 4, 100).await;
    server.deal().await;

    check_streams(&mut client, stream, &hands, &end).await;
}

async fn finish_hand(server: &mut TestServer, hand: pb::Hand) -> String {
    let hand = server.play_out(hand).await;
    if hand.end_time.is_none() {
        server.settle(&hand.hand_id).await;
    }
    hand.hand_id
}

/// The stream's last message must have the right stacks for players who are in the hand, are sitting out, or have never
/// played.
async fn private_table_stream_ends_when_its_player_leaves_while_others_play(db: &TestDb) {
    let (mut server, _second, mut client) = start_dealers(db).await;
    server.create_table(pb::TableSettings { spectator_delay: ONE_HOUR, ..private_settings(&[]) }).await;
    for number in 1..=4 {
        seat_player(&mut server, number, 5000).await;
    }

    let stream = open_stream(&mut client).await;
    let hand = server.deal().await;
    let first = finish_hand(&mut server, hand).await;

    // Players 3 and 4 begin a second hand, while player 2 sits out and player 5 arrives.
    for number in [1, 2] {
        server.client.tables.sit_out(sit_out(number)).await.expect("sits out");
    }
    let hand = server.deal().await;
    let opener = view(&hand).legal.seat.expect("a turn").number().into();
    let hand = server.act(act(&hand, opener, Action::BringIn)).await;
    seat_player(&mut server, 5, 300).await;
    for number in [2, 3, 5] {
        server.client.tables.add_chips(add_chips(number, 7)).await.expect("chips");
    }

    server.client.tables.leave_seat(leave_seat(1)).await.expect("leaves");
    let end = server.table().await;

    // The stream must show none of this.
    let hands = [first, finish_hand(&mut server, hand).await];
    server.client.tables.add_chips(add_chips(2, 11)).await.expect("chips");
    server.deal().await;

    check_streams(&mut client, stream, &hands, &end).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn forged_cursor_reveals_no_hands_outside_the_players_session() {
    let db = TestDb::sqlite();
    let settings = TableSettings { guests: Some(Arc::default()), ..test_dealer::settings().into() };
    let mut club = TestDealer::with_table(&db, settings, 2).await;
    let cursor_now =
        async |club: &TestDealer| club.watch(&Viewer::Public, None).await.next().await.expect("the table").place;

    // Player 3 sits down and leaves again between two hands.
    let before = cursor_now(&club).await;
    club.play_hand().await;
    let player = test_dealer::player(3);
    let chips = test_dealer::chips(500);
    club.dealer.deposit(wallet_of(&player), chips, &test_dealer::context()).await.expect("chips");
    club.change(TableCommand::TakeSeat { seat: None, player: player.clone(), chips }).await.expect("a seat");
    let table = cursor_now(&club).await.table;
    club.change(TableCommand::LeaveSeat { player, after_hand: false }).await.expect("leaves");
    club.play_hand().await;

    // Combine the table's position while they were seated with hands from before and after.
    let after = TableCursor { table, ..cursor_now(&club).await };
    let without_hand = TableCursor { table, hands: after.hands, ..before };

    for cursor in [before, TableCursor { table, ..before }, after, without_hand] {
        let refused = club.dealer.watch_table(test_dealer::TABLE, &test_dealer::viewer(3), Some(cursor)).await;
        assert!(matches!(refused, Err(DealerError::TableUnknown(_))), "{cursor:?}");
    }
}
