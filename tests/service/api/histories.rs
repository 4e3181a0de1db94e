//! Tests that each hand history matches its hand for every viewer, and that the amounts in hand lists add up.

use razz_dealer::pb::{self, GameEventType as Type};
use support::requests::{OTHER, TABLE, create, player, settings, take_seat, void};
use support::scene::{Scene, seat};
use support::wait::InTime;

use super::calls::{read, refusal, wrong};
use super::money::raked;

async fn history(s: &mut Scene, hand_id: &str, as_player: &str) -> pb::GetHandHistoryResponse {
    let (hand_id, as_player) = (hand_id.to_owned(), as_player.to_owned());
    let ask = pb::GetHandHistoryRequest { hand_id, as_player };
    s.client.histories.get_hand_history(ask).await.expect("a history").into_inner()
}

fn time(time: Option<prost_types::Timestamp>) -> (i64, i32) {
    let time = time.expect("a time");
    (time.seconds, time.nanos)
}

/// Asserts that `events` account for the cards and chips shown in `hand`.
fn leads_to(events: &[pb::GameEvent], hand: &pb::Hand) {
    assert_eq!(events[0].r#type(), Type::HandStarted);
    assert!(events.is_sorted_by_key(|event| time(event.time)), "{events:#?}");
    assert_eq!(time(events[0].time), time(hand.start_time));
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
async fn a_history_says_the_same_as_its_hand() {
    for rules in [pb::RulesPreset::Pokerstars, pb::RulesPreset::Club, pb::RulesPreset::Wsop] {
        let mut s = Scene::seated(rules, true).await;
        for _ in 0..6 {
            let hand = s.deal().await;
            leads_to(
                &history(&mut s, &hand.hand_id, &player(1)).await.events,
                &s.hand(&hand.hand_id, &player(1)).await,
            );
            let over = s.play_out(hand).await;
            for viewer in [String::new(), player(1), player(2), player(3), player(4)] {
                let told = history(&mut s, &over.hand_id, &viewer).await;
                let seen = s.hand(&over.hand_id, &viewer).await;
                leads_to(&told.events, &seen);
                let last = told.events.last().expect("an event");
                assert_eq!((last.r#type(), time(last.time)), (Type::HandSettled, time(seen.end_time)));
                assert_eq!((told.hand, told.rules.expect("rules").preset()), (Some(seen), rules));
            }
            s.top_up().await;
        }
        s.stop().await;
    }
}

/// Lists all hands that match `filter`, fetching `page_size` hands per page.
async fn hands(s: &mut Scene, filter: &pb::HandFilter, page_size: i32) -> Vec<pb::HandSummary> {
    let (mut page_token, mut all) = (String::new(), Vec::new());
    loop {
        let list = pb::ListHandsRequest { filter: Some(filter.clone()), page_size, page_token };
        let page = s.client.histories.list_hands(list).await.expect("a page").into_inner();
        all.extend(page.hands);
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return all;
        }
    }
}

/// Asserts that a hand summary matches its hand, and that its amounts add up.
fn sums_up(line: &pb::HandSummary, hand: &pb::Hand) {
    assert_eq!((&line.hand_id, &line.table_id, line.hand_number), (&hand.hand_id, &hand.table_id, hand.hand_number));
    assert_eq!((line.status, line.stakes), (hand.status, hand.stakes));
    assert_eq!((line.start_time, line.end_time), (hand.start_time, hand.end_time));
    let (pot, result) = match line.status() {
        pb::HandStatus::Voided => (0, "The hand was voided: misdeal"),
        _ => (hand.total_pot, hand.result.as_str()),
    };
    assert_eq!((line.total_pot, line.result.as_str(), line.rake), (pot, result, hand.rake));
    let sum = |amount: fn(&pb::HandSummaryPlayer) -> i64| line.players.iter().map(amount).sum::<i64>();
    let (paid_in, won, rake) = (sum(|it| it.paid_in), sum(|it| it.won), sum(|it| it.rake));
    assert_eq!(rake, line.rake);
    match line.status() {
        pb::HandStatus::Voided => assert_eq!((paid_in, won, rake), (0, 0, 0)),
        pb::HandStatus::Playing => assert_eq!((paid_in, won), (line.total_pot, 0)),
        _ => assert_eq!((paid_in, won + rake), (line.total_pot, line.total_pot), "{line:#?}"),
    }
    for player in line.players.iter().filter(|_| line.status() != pb::HandStatus::Voided) {
        let own = seat(hand, player.seat);
        assert_eq!((&player.player_id, player.paid_in, player.won), (&own.player_id, own.paid_in, own.won));
    }
}

#[tokio::test]
async fn every_hand_is_listed_and_adds_up() {
    let mut s = Scene::seated(pb::RulesPreset::Pokerstars, false).await;
    raked(&mut s).await;
    let mut ids = Vec::new();
    for number in 1..=9 {
        let mut hand = s.deal().await;
        if number % 4 == 0 {
            s.client.dealer.void_hand(void(&hand.hand_id, "misdeal")).await.expect("voided");
        } else if number < 9 {
            hand = s.play_out(hand).await;
            s.settle(&hand.hand_id).await;
            s.top_up().await;
        }
        ids.insert(0, hand.hand_id);
    }
    let all = hands(&mut s, &pb::HandFilter::default(), 0).await;
    assert_eq!(all.iter().map(|line| &line.hand_id).collect::<Vec<_>>(), ids.iter().collect::<Vec<_>>());
    for line in &all {
        sums_up(line, &s.hand(&line.hand_id, "").await);
    }
    let named = pb::TableSettings { display_name: "Kitchen".to_owned(), ..pb::TableSettings::default() };
    s.update(named, &["display_name"]).await;
    // The export has six of the nine hands: this format omits the two voided hands, and the last hand is still open.
    let format = pb::ExportFormat::Pokerstars.into();
    let export = pb::ExportHandsRequest { format, ..pb::ExportHandsRequest::default() };
    let mut parts = s.client.histories.export_hands(export).await.expect("an export").into_inner();
    let part = parts.message().in_time("a message").await.expect("a part").expect("the hands");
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
    s.deposit(4, 100).await;
    s.client.tables.take_seat(take_seat(4, 100)).await.expect("a seat");
    let cases = [
        (filter("", TABLE), &all[..]),
        (filter(&player(2), ""), &all[..]),
        (filter(&player(2), TABLE), &all[..]),
        (filter(&player(4), ""), &[]),
        (filter("", OTHER), &[]),
        (pb::HandFilter { start_time: middle, ..filter(&player(1), "") }, &all[..5]),
        (pb::HandFilter { end_time: middle, ..filter("", TABLE) }, &all[5..]),
    ];
    for (filter, expected) in cases {
        for page_size in [1, 4, 1000] {
            assert_eq!(hands(&mut s, &filter, page_size).await, expected, "{filter:?} in pages of {page_size}");
        }
    }
    s.stop().await;
}

#[tokio::test]
async fn what_cannot_be_found_is_refused() {
    let mut s = Scene::start().await;
    s.client.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");
    let of = |hand_id: &str| pb::GetHandHistoryRequest { hand_id: hand_id.to_owned(), as_player: String::new() };
    let list = |page_token: &str, player_id: &str| pb::ListHandsRequest {
        page_token: page_token.to_owned(),
        filter: Some(pb::HandFilter { player_id: player_id.to_owned(), ..pb::HandFilter::default() }),
        page_size: 0,
    };
    let rows = vec![
        (read!(histories.get_hand_history(of(OTHER))), refusal!("HAND_NOT_FOUND", OTHER)),
        (read!(histories.get_hand_history(of("one"))), wrong("hand_id", "a UUID")),
        (read!(histories.list_hands(list("x00", ""))), wrong("page_token", "next_page_token")),
        (read!(histories.list_hands(list("", "two words"))), wrong("filter.player_id", "without spaces")),
    ];
    super::calls::check_all(&mut s, rows).await;
    s.stop().await;
}
