//! Tests that each hand history matches its hand for every viewer, and that the amounts in hand lists add up.

use razz_dealer::pb::{self, GameEventType as Type};
use support::requests::{TABLE, UNKNOWN_ID, create, player, settings, take_seat, void};
use support::test_server::{TestServer, seat};
use support::wait::WithTimeout;

use super::calls::{invalid_field, read, refusal};
use super::money::enable_rake;

async fn get_history(server: &mut TestServer, hand_id: &str, as_player: &str) -> pb::GetHandHistoryResponse {
    let hand_id = hand_id.to_owned();
    let as_player = as_player.to_owned();
    let request = pb::GetHandHistoryRequest { hand_id, as_player };
    server.client.histories.get_hand_history(request).await.expect("a history").into_inner()
}

fn comparable_time(time: Option<prost_types::Timestamp>) -> (i64, i32) {
    let time = time.expect("a time");
    (time.seconds, time.nanos)
}

/// Asserts that `events` account for the cards and chips shown in `hand`.
fn assert_events_match_hand(events: &[pb::GameEvent], hand: &pb::Hand) {
    assert_eq!(events[0].r#type(), Type::HandStarted);
    assert!(events.is_sorted_by_key(|event| comparable_time(event.time)), "{events:#?}");
    assert_eq!(comparable_time(events[0].time), comparable_time(hand.start_time));
    assert!(events.iter().all(|event| !event.text.is_empty() && event.r#type() != Type::Unspecified));

    for player in &hand.players {
        let own = || events.iter().filter(|event| event.seat == player.seat);
        assert!(own().all(|event| event.player_id == player.player_id));
        let cards = own().filter(|event| event.r#type() == Type::CardsDealt).flat_map(|event| &event.cards);
        assert_eq!(cards.collect::<Vec<_>>(), player.cards.iter().collect::<Vec<_>>(), "{events:#?}");

        let sum = |types: &[Type]| {
            own().filter(|event| types.contains(&event.r#type())).map(|event| event.chips).sum::<i64>()
        };
        assert_eq!(sum(&[Type::AntePaid, Type::Acted]) - sum(&[Type::BetReturned]), player.paid_in);
        assert_eq!(sum(&[Type::PotWon]), player.won);
        let shown = own().any(|event| event.r#type() == Type::HandShown);
        assert_eq!(shown, player.status() == pb::HandPlayerStatus::Shown);
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn history_matches_hand_for_every_viewer() {
    for rules in [pb::RulesPreset::Pokerstars, pb::RulesPreset::Club, pb::RulesPreset::Wsop] {
        let mut server = TestServer::with_table(rules, true).await;
        for _ in 0..6 {
            let hand = server.deal().await;
            assert_events_match_hand(
                &get_history(&mut server, &hand.hand_id, &player(1)).await.events,
                &server.hand(&hand.hand_id, &player(1)).await,
            );

            let finished = server.play_out(hand).await;
            for viewer in [String::new(), player(1), player(2), player(3), player(4)] {
                let response = get_history(&mut server, &finished.hand_id, &viewer).await;
                let seen = server.hand(&finished.hand_id, &viewer).await;
                assert_events_match_hand(&response.events, &seen);
                let last = response.events.last().expect("an event");
                assert_eq!(
                    (last.r#type(), comparable_time(last.time)),
                    (Type::HandSettled, comparable_time(seen.end_time))
                );
                assert_eq!((response.hand, response.rules.expect("rules").preset()), (Some(seen), rules));
            }

            server.top_up().await;
        }
        server.stop().await;
    }
}

/// Lists all hands that match `filter`, fetching `page_size` hands per page.
async fn list_all_hands(server: &mut TestServer, filter: &pb::HandFilter, page_size: i32) -> Vec<pb::HandSummary> {
    let mut page_token = String::new();
    let mut all = Vec::new();
    loop {
        let list = pb::ListHandsRequest { filter: Some(filter.clone()), page_size, page_token };
        let page = server.client.histories.list_hands(list).await.expect("a page").into_inner();
        all.extend(page.hands);
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return all;
        }
    }
}

/// Asserts that a hand summary matches its hand, and that its amounts add up.
fn assert_summary_matches_hand(summary: &pb::HandSummary, hand: &pb::Hand) {
    assert_eq!(
        (&summary.hand_id, &summary.table_id, summary.hand_number),
        (&hand.hand_id, &hand.table_id, hand.hand_number)
    );
    assert_eq!((summary.status, summary.stakes), (hand.status, hand.stakes));
    assert_eq!((summary.start_time, summary.end_time), (hand.start_time, hand.end_time));

    let (pot, result) = match summary.status() {
        pb::HandStatus::Voided => (0, "The hand was voided: misdeal"),
        _ => (hand.total_pot, hand.result.as_str()),
    };
    assert_eq!((summary.total_pot, summary.result.as_str(), summary.rake), (pot, result, hand.rake));

    let sum = |amount: fn(&pb::HandSummaryPlayer) -> i64| summary.players.iter().map(amount).sum::<i64>();
    let paid_in = sum(|entry| entry.paid_in);
    let won = sum(|entry| entry.won);
    let rake = sum(|entry| entry.rake);
    assert_eq!(rake, summary.rake);
    match summary.status() {
        pb::HandStatus::Voided => assert_eq!((paid_in, won, rake), (0, 0, 0)),
        pb::HandStatus::Playing => assert_eq!((paid_in, won), (summary.total_pot, 0)),
        _ => assert_eq!((paid_in, won + rake), (summary.total_pot, summary.total_pot), "{summary:#?}"),
    }

    for player in summary.players.iter().filter(|_| summary.status() != pb::HandStatus::Voided) {
        let own = seat(hand, player.seat);
        assert_eq!((&player.player_id, player.paid_in, player.won), (&own.player_id, own.paid_in, own.won));
    }
}

#[tokio::test]
async fn list_hands_returns_every_hand_with_correct_totals() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    enable_rake(&mut server).await;
    // Hands 4 and 8 are voided, and hand 9 stays open. The IDs are kept newest first, as in the list.
    let mut ids = Vec::new();
    for number in 1..=9 {
        let mut hand = server.deal().await;
        if number % 4 == 0 {
            server.client.dealer.void_hand(void(&hand.hand_id, "misdeal")).await.expect("voided");
        } else if number < 9 {
            hand = server.play_out(hand).await;
            server.settle(&hand.hand_id).await;
            server.top_up().await;
        }
        ids.insert(0, hand.hand_id);
    }

    let all = list_all_hands(&mut server, &pb::HandFilter::default(), 0).await;
    assert_eq!(all.iter().map(|summary| &summary.hand_id).collect::<Vec<_>>(), ids.iter().collect::<Vec<_>>());
    for summary in &all {
        assert_summary_matches_hand(summary, &server.hand(&summary.hand_id, "").await);
    }

    let named = pb::TableSettings { display_name: "Kitchen".to_owned(), ..pb::TableSettings::default() };
    server.update_table(named, &["display_name"]).await;
    // The export has six of the nine hands: this format omits the two voided hands, and the last hand is still open.
    let format = pb::ExportFormat::Pokerstars.into();
    let export = pb::ExportHandsRequest { format, ..pb::ExportHandsRequest::default() };
    let mut parts = server.client.histories.export_hands(export).await.expect("an export").into_inner();
    let part = parts.message().with_timeout("a message").await.expect("a part").expect("the hands");
    // The export shows the table's ID, because the table had no name when the hands were dealt.
    let table = format!("\nTable '{TABLE}' 8-max\n");
    assert_eq!((part.hand_count, part.text.matches(&table).count()), (6, 6), "{}", part.text);

    let middle = all[4].start_time;
    let filter = |player_id: &str, table_id: &str| pb::HandFilter {
        player_id: player_id.to_owned(),
        table_id: table_id.to_owned(),
        ..pb::HandFilter::default()
    };

    // Player 4 takes a seat during the last hand, and so has played in no hand.
    server.deposit(4, 100).await;
    server.client.tables.take_seat(take_seat(4, 100)).await.expect("a seat");

    // Each case has a filter and the hands that it selects. `start_time` is inclusive, and `end_time` is not.
    let cases = [
        (filter("", TABLE), &all[..]),
        (filter(&player(2), ""), &all[..]),
        (filter(&player(2), TABLE), &all[..]),
        (filter(&player(4), ""), &[]),
        (filter("", UNKNOWN_ID), &[]),
        (pb::HandFilter { start_time: middle, ..filter(&player(1), "") }, &all[..5]),
        (pb::HandFilter { end_time: middle, ..filter("", TABLE) }, &all[5..]),
    ];
    for (filter, expected) in cases {
        for page_size in [1, 4, 1000] {
            assert_eq!(
                list_all_hands(&mut server, &filter, page_size).await,
                expected,
                "{filter:?} in pages of {page_size}"
            );
        }
    }
    server.stop().await;
}

#[tokio::test]
async fn history_calls_reject_unknown_hand_and_invalid_fields() {
    let mut server = TestServer::start().await;
    server.client.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");
    let of = |hand_id: &str| pb::GetHandHistoryRequest { hand_id: hand_id.to_owned(), as_player: String::new() };
    let list = |page_token: &str, player_id: &str| pb::ListHandsRequest {
        page_token: page_token.to_owned(),
        filter: Some(pb::HandFilter { player_id: player_id.to_owned(), ..pb::HandFilter::default() }),
        page_size: 0,
    };

    let rows = vec![
        (read!(histories.get_hand_history(of(UNKNOWN_ID))), refusal!("HAND_NOT_FOUND", UNKNOWN_ID)),
        (read!(histories.get_hand_history(of("one"))), invalid_field("hand_id", "a UUID")),
        (read!(histories.list_hands(list("x00", ""))), invalid_field("page_token", "next_page_token")),
        (read!(histories.list_hands(list("", "two words"))), invalid_field("filter.player_id", "without spaces")),
    ];

    super::calls::check_all(&mut server, rows).await;
    server.stop().await;
}
