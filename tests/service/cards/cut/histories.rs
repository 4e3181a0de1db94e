//! Tests how hands with a cut deck appear in `show`, exports, lists, the feed and reports.

use prost_types::Duration;
use razz_dealer::pb::{self, GameEventType as Type, log_entry::Kind};
use serde_json::Value;
use support::requests::{player, void};
use support::test_dealer::TestDb;
use support::wait::eventually;

use super::{
    SEATS, assert_contains, assigned_cards, get_history, open_deck, play_to_end, play_whole_hand, run_against,
    run_expecting, send_cuts, settings, start_with_players,
};
use crate::log::feed;
use crate::reports::compare::wait_for_reports;

#[tokio::test(flavor = "multi_thread")]
async fn show_command_describes_the_cut() {
    let db = TestDb::sqlite();
    let cut_time = Some(Duration { seconds: 0, nanos: 100_000_000 });
    let mut s = start_with_players(db.store().await, pb::TableSettings { cut_time, ..settings() }).await;
    let hand = s.deal().await;
    send_cuts(&mut s, &hand, &[6, 2]).await;

    let waiting = run_against(&s, &format!("show {}", hand.hand_id));
    assert!(waiting.ends_with("STILL IN PROGRESS\n  It waits for player-3's cut.\n"), "{waiting}");
    assert_contains(&run_against(&s, "hands"), "playing");

    let hand = eventually("the end of the wait", async || {
        s.dealer.do_due().await;
        Some(s.latest_hand().await).filter(|hand| hand.cut.is_none())
    })
    .await;
    let hand = play_to_end(&mut s, hand).await;
    let events = get_history(&mut s, &hand.hand_id, "").await.events;
    assert!(events[..3].iter().map(pb::GameEvent::r#type).eq([Type::HandStarted, Type::DeckCut, Type::AntePaid]));

    let opened = open_deck(&mut s, &hand.hand_id).await;
    let text = run_against(&s, &format!("show {} --open --auditor ida --reason test", hand.hand_id));
    assert_contains(
        &text,
        "The deck is cut by seats 2, 6; no cut came from seat 3  [by an unnamed caller, an unnamed caller]\n",
    );
    assert!(!text.contains("FROM THE TOP") && !text.contains("??"), "{text}");
    let (_, rest) = text.split_once("THE POSITIONS THAT THE CUT GAVE\n").expect("the positions");
    let (by_seat, deck) = rest.split_once("THE DECK, BY POSITION\n").expect("the deck");
    for (index, player) in hand.players.iter().enumerate() {
        let expected = assigned_cards(&opened, index).map(|(position, card)| format!("{position}={card}"));
        let words: Vec<&str> = by_seat.lines().nth(index).expect("a line").split_whitespace().skip(2).collect();
        assert_eq!(words, expected[..player.cards.len()], "{text}");
    }
    assert!(deck.split_whitespace().eq(opened.deck.iter().enumerate().map(|(at, card)| format!("{at}={card}"))));

    let voided = s.deal().await.hand_id;
    s.client.dealer.void_hand(void(&voided, "a test")).await.expect("voided");
    for options in ["", " --as-player player-2", " --open --auditor ida --reason test"] {
        let text = run_against(&s, &format!("show {voided}{options}"));
        assert_contains(&text, "so no card was dealt");
        assert!(!text.contains("STREET") && !text.contains("ALL CARDS"), "{text}");
    }
    s.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn hands_with_a_cut_deck_can_be_exported() {
    let db = TestDb::sqlite();
    let folder = tempfile::tempdir().expect("a folder");
    let mut s = start_with_players(db.store().await, settings()).await;
    let first = play_whole_hand(&mut s).await;
    s.update_table(pb::TableSettings { open_decks: true, ..settings() }, &["open_decks"]).await;
    let second = play_whole_hand(&mut s).await;
    let voided = s.deal().await;
    send_cuts(&mut s, &voided, &[3]).await;
    s.client.dealer.void_hand(void(&voided.hand_id, "a test")).await.expect("voided");

    let export = |format: &str| run_against(&s, &format!("export --out - --format {format}"));
    let path = folder.path().join("hands.phhs").display().to_string();
    for format in ["phh", "phh --as-player player-3"] {
        let text = export(format);
        assert_contains(&text, &format!("d dh p2 {}'", second.players[1].cards[..3].concat()));
        std::fs::write(&path, text).expect("written");
        assert_contains(&run_expecting(&["replay", &path], 0), "2 hands: 2 ok");
    }
    assert_contains(&run_expecting(&["replay", &path, "--service"], 0), "2 hands: 2 ok");

    let text = export("pokerstars --as-player player-6");
    assert_eq!(text.matches("*** SUMMARY ***").count(), 2);
    assert_contains(&text, &format!("Dealt to player-6 [{}]", second.players[2].cards[..3].join(" ")));
    let shown = first.players.iter().find(|player| player.won > 0).expect("a winner");
    assert_contains(&text, &format!("{}: shows [{}]", shown.player_id, shown.cards.join(" ")));

    let csv = export("csv");
    assert!(csv.lines().count() == 10 && csv.ends_with(",voided,10,20,1,2,0,6,player-6,0,0,0,0\r\n"), "{csv}");

    let json: Vec<Value> = export("json").lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    assert_eq!(json[0]["events"][1]["text"], "The deck is cut by seats 2, 3, 6");
    assert_eq!(json[2]["events"][1]["type"], "GAME_EVENT_TYPE_HAND_VOIDED");
    assert!(json[2]["hand"]["street"].is_null() && json[2]["hand"]["cut"].is_null(), "{}", json[2]);

    assert_contains(&run_against(&s, "hands --player player-2"), "voided");
    assert_contains(&run_against(&s, "tables --csv"), ",open,,10,7,");

    let mut pledged = Vec::new();
    let mut pots = Vec::new();
    for entry in feed::all_entries(&s).await {
        match entry.kind.expect("a known kind") {
            Kind::TableChange(change) if change.r#type() == pb::TableChangeType::CutPledged => {
                pledged.push((change.seat, change.player_id));
            }
            Kind::Hand(hand) => pots.push(hand.total_pot),
            other => assert!(!matches!(other, Kind::Unreadable(_)), "{other:?}"),
        }
    }
    assert_eq!(pledged, SEATS.map(|seat| (seat, player(seat))));
    assert_eq!(pots, [first.total_pot, second.total_pot, 0]);

    let rake = wait_for_reports(&mut s.client).await;
    assert_eq!((rake.hand_count, rake.coverage.expect("a coverage").unreadable_count), (2, 0));
    let pairs = s.client.reports.list_suspicious_pairs(pb::ListSuspiciousPairsRequest::default()).await;
    assert_eq!(pairs.expect("a list").get_ref().hand_count, 2);
    let request = pb::ListSessionsRequest { player_id: player(2), ..Default::default() };
    let sessions = s.client.reports.list_sessions(request).await.expect("a list").into_inner().sessions;
    assert_eq!(sessions.iter().map(|session| session.hand_count).collect::<Vec<_>>(), [2]);

    assert_eq!(s.total_chips().await, 15_000);
    s.stop().await;
}
