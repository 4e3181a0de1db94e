//! Tests that a seated player who is not a guest receives every event up to their `SEAT_LEFT`, and none after it.

use std::sync::Arc;

use razz_dealer::client::Client;
use razz_dealer::dealer::{DealerError, TablePlace};
use razz_dealer::engine::{Action, TableCommand, TableSettings, Viewer};
use razz_dealer::pb::{self, GameEventType as Type};
use support::house::{self, Ground, House};
use support::requests::{AN_HOUR, STAKES, TABLE, act, add_chips, deposit, leave_seat, player, sit_out, take_seat};
use support::scene::{Scene, view};
use support::wait::InTime;
use tonic::{Status, Streaming};

use super::{outcome, private};

type Message = pb::WatchTableResponse;

support::on_both!(the_stream_ends_with_the_elimination, the_stream_ends_in_the_hand_of_others);

/// Starts one dealer on SQLite, or two on Postgres. Also returns a client for streams, which uses the second dealer if
/// there is one.
async fn dealers(ground: &Ground) -> (Scene, Option<Scene>, Client) {
    let first = Scene::over(ground.store().await).await;
    let second = match ground {
        Ground::File(_) => None,
        Ground::Server(_) => Some(Scene::over(ground.store().await).await),
    };
    let client = second.as_ref().unwrap_or(&first).client.clone();
    (first, second, client)
}

async fn seat(s: &mut Scene, number: i32, chips: i64) {
    let currency = s.table().await.settings.expect("settings").currency;
    s.client.wallets.deposit(pb::DepositRequest { currency, ..deposit(number, 2 * chips) }).await.expect("chips");
    s.client.tables.take_seat(take_seat(number, chips)).await.expect("a seat");
}

async fn watch(client: &mut Client, number: i32, token: &str) -> Result<Streaming<Message>, Status> {
    let (table_id, as_player, resume_token) = (TABLE.to_owned(), player(number), token.to_owned());
    Ok(client.watch.watch_table(pb::WatchTableRequest { table_id, as_player, resume_token }).await?.into_inner())
}

/// Opens a stream for player 1, and returns it with the resume token of its first message.
async fn start(client: &mut Client) -> (Streaming<Message>, String) {
    let mut stream = watch(client, 1, "").await.expect("a stream");
    let first = stream.message().in_time("the table").await.expect("no error").expect("a message");
    assert_eq!((first.events_hand_id.as_str(), first.events_hand_number), ("", 0));
    (stream, first.resume_token)
}

/// Checks that player 1's live stream and a resumed stream deliver the same events, and that both finish with the table
/// state `end`.
async fn check(client: &mut Client, (live, token): (Streaming<Message>, String), hands: &[String], end: &pb::Table) {
    let position = |table: &pb::Table| (table.next_hand_number, table.hand.as_ref().map(|hand| hand.seq), table.seq);
    let mut stories = Vec::new();
    for mut stream in [live, watch(client, 1, &token).await.expect("a resumed stream")] {
        let (mut last, mut story, mut dealt) = (Message::default(), Vec::new(), Vec::new());
        let error = loop {
            match stream.message().in_time("a message").await {
                Ok(Some(message)) => last = message,
                other => break outcome(other),
            }
            assert!(position(last.table.as_ref().expect("a table")) <= position(end));
            story.extend(last.events.iter().map(|event| (event.r#type(), event.seat)));
            if last.events.iter().any(|event| event.r#type() == Type::HandStarted) {
                dealt.push(last.events_hand_id.clone());
                assert_eq!(usize::try_from(last.events_hand_number), Ok(dealt.len()));
            }
        };
        assert_eq!((error.as_str(), story.last(), &dealt[..]), ("TABLE_NOT_FOUND", Some(&(Type::SeatLeft, 1)), hands));
        let table = last.table.expect("a table");
        assert_eq!((position(&table), &table.players), (position(end), &end.players));
        for (number, token) in [(1, last.resume_token.as_str()), (1, ""), (9, &token)] {
            assert_eq!(outcome(watch(client, number, token).await), "TABLE_NOT_FOUND");
        }
        stories.push(story);
    }
    assert_eq!(stories[0], stories[1]);
}

async fn the_stream_ends_with_the_elimination(ground: &Ground) {
    let (mut s, _second, mut client) = dealers(ground).await;
    let tournament = Some(pb::Tournament {
        start_time: Some(prost_types::Timestamp { seconds: 1_600_000_000, nanos: 0 }),
        levels: vec![pb::Level { stakes: STAKES, duration: None }],
        ..Default::default()
    });
    let cup = pb::TableSettings { tournament, stakes: None, currency: "cup".to_owned(), ..private(&[]) };
    s.create(pb::TableSettings { time_to_act: AN_HOUR, self_service: false, ..cup }).await;
    for (number, chips) in [(1, 2), (2, 50_000), (3, 50_000)] {
        seat(&mut s, number, chips).await;
    }
    let (stream, mut hands) = (start(&mut client).await, Vec::new());
    while s.table().await.players.iter().any(|it| it.seat == 1 && it.chips > 0) {
        let hand = s.deal().await;
        hands.push(finish(&mut s, hand).await);
    }
    s.dealer.do_due().await;
    let end = s.table().await;
    seat(&mut s, 4, 100).await;
    s.deal().await;
    check(&mut client, stream, &hands, &end).await;
}

async fn finish(s: &mut Scene, hand: pb::Hand) -> String {
    let hand = s.play_out(hand).await;
    if hand.end_time.is_none() {
        s.settle(&hand.hand_id).await;
    }
    hand.hand_id
}

/// The stream's last message must have the right stacks for players who are in the hand, are sitting out, or have never
/// played.
async fn the_stream_ends_in_the_hand_of_others(ground: &Ground) {
    let (mut s, _second, mut client) = dealers(ground).await;
    s.create(pb::TableSettings { spectator_delay: AN_HOUR, ..private(&[]) }).await;
    for number in 1..=4 {
        seat(&mut s, number, 5000).await;
    }
    let stream = start(&mut client).await;
    let hand = s.deal().await;
    let first = finish(&mut s, hand).await;
    for number in [1, 2] {
        s.client.tables.sit_out(sit_out(number)).await.expect("sits out");
    }
    let hand = s.deal().await;
    let opener = view(&hand).legal.seat.expect("a turn").number().into();
    let hand = s.act(act(&hand, opener, Action::BringIn)).await;
    seat(&mut s, 5, 300).await;
    for number in [2, 3, 5] {
        s.client.tables.add_chips(add_chips(number, 7)).await.expect("chips");
    }
    s.client.tables.leave_seat(leave_seat(1)).await.expect("leaves");
    let end = s.table().await;
    let hands = [first, finish(&mut s, hand).await];
    s.client.tables.add_chips(add_chips(2, 11)).await.expect("chips");
    s.deal().await;
    check(&mut client, stream, &hands, &end).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_forged_cursor_shows_no_hand_from_before_or_after_the_stay() {
    let ground = Ground::file();
    let settings = TableSettings { guests: Some(Arc::default()), ..house::settings().into() };
    let mut club = House::seated(&ground, settings, 2).await;
    let place = async |club: &House| club.watch(&Viewer::Public, None).await.next().await.expect("the table").place;
    let before = place(&club).await;
    club.whole_hand().await;
    let (player, chips) = (house::player(3), house::chips(500));
    club.dealer.deposit(player.clone(), chips, &house::context()).await.expect("chips");
    club.change(TableCommand::TakeSeat { seat: None, player: player.clone(), chips }).await.expect("a seat");
    let table = place(&club).await.table;
    club.change(TableCommand::LeaveSeat { player, after_hand: false }).await.expect("leaves");
    club.whole_hand().await;
    let after = TablePlace { table, ..place(&club).await };
    let without_hand = TablePlace { table, hands: after.hands, ..before };
    for cursor in [before, TablePlace { table, ..before }, after, without_hand] {
        let refused = club.dealer.watch_table(house::TABLE, &house::viewer(3), Some(cursor)).await;
        assert!(matches!(refused, Err(DealerError::TableUnknown(_))), "{cursor:?}");
    }
}
