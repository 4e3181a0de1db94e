//! Tests how hands with a cut deck appear in `show`, exports, lists, the feed and reports.

use prost_types::Duration;
use razz_dealer::pb::{self, GameEventType as Type, log_entry::Kind};
use serde_json::Value;
use support::requests::{player, void};
use support::test_dealer::TestDb;
use support::wait::eventually;

use super::{
    BUY_IN, SEATS, assert_contains, assigned_cards, get_history, open_deck, play_to_end, play_whole_hand, run_against,
    run_expecting, send_cuts, settings, start_with_players,
};
use crate::log::feed;
use crate::reports::compare::wait_for_reports;

#[tokio::test(flavor = "multi_thread")]
async fn show_command_describes_the_cut() {
    let db = TestDb::sqlite();
    let cut_time = Some(Duration { seconds: 0, nanos: 100_000_000 });
    let mut server = start_with_players(db.store().await, pb::TableSettings { cut_time, ..settings() }).await;
    let hand = server.deal().await;
    send_cuts(&mut server, &hand, &[6, 2]).await;

    // Player 3 does not cut, so the hand waits until `cut_time` has passed.
    let waiting = run_against(&server, &format!("show {}", hand.hand_id));
    assert!(waiting.ends_with("STILL IN PROGRESS\n  It waits for player-3's cut.\n"), "{waiting}");
    assert_contains(&run_against(&server, "hands"), "playing");

    let hand = eventually("the end of the wait", async || {
        server.dealer.do_due().await;
        Some(server.latest_hand().await).filter(|hand| hand.cut.is_none())
    })
    .await;
    let hand = play_to_end(&mut server, hand).await;
    let events = get_history(&mut server, &hand.hand_id, "").await.events;
    assert!(events[..3].iter().map(pb::GameEvent::r#type).eq([Type::HandStarted, Type::DeckCut, Type::AntePaid]));

    // An auditor also sees each player's positions, and the deck.
    let opened = open_deck(&mut server, &hand.hand_id).await;
    let text = run_against(&server, &format!("show {} --open --auditor ida --reason test", hand.hand_id));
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

    // A hand that is voided during the wait has no cards for any viewer.
    let voided = server.deal().await.hand_id;
    server.client.dealer.void_hand(void(&voided, "a test")).await.expect("voided");
    for options in ["", " --as-player player-2", " --open --auditor ida --reason test"] {
        let text = run_against(&server, &format!("show {voided}{options}"));
        assert_contains(&text, "so no card was dealt");
        assert!(!text.contains("STREET") && !text.contains("ALL CARDS"), "{text}");
    }
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn hands_with_a_cut_deck_appear_in_exports_lists_and_reports() {
    let db = TestDb::sqlite();
    let folder = tempfile::tempdir().expect("a folder");
    let mut server = start_with_players(db.store().await, settings()).await;
    let first = play_whole_hand(&mut server).await;
    server.update_table(pb::TableSettings { open_decks: true, ..settings() }, &["open_decks"]).await;
    let second = play_whole_hand(&mut server).await;
    let voided = server.deal().await;
    send_cuts(&mut server, &voided, &[3]).await;
    server.client.dealer.void_hand(void(&voided.hand_id, "a test")).await.expect("voided");

    // PHH and the PokerStars format have only the two settled hands.
    let export = |format: &str| run_against(&server, &format!("export --out - --format {format}"));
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

    // CSV has a header, and a row for each of three players in three hands.
    let csv = export("csv");
    assert!(csv.lines().count() == 1 + 3 * 3 && csv.ends_with(",voided,10,20,1,2,0,6,player-6,0,0,0,0\r\n"), "{csv}");

    let json: Vec<Value> = export("json").lines().map(|line| serde_json::from_str(line).expect("JSON")).collect();
    assert_eq!(json[0]["events"][1]["text"], "The deck is cut by seats 2, 3, 6");
    assert_eq!(json[2]["events"][1]["type"], "GAME_EVENT_TYPE_HAND_VOIDED");
    assert!(json[2]["hand"]["street"].is_null() && json[2]["hand"]["cut"].is_null(), "{}", json[2]);

    assert_contains(&run_against(&server, "hands --player player-2"), "voided");
    assert_contains(&run_against(&server, "tables --csv"), ",open,,10,7,");

    // The feed has the first pledges, and all three hands.
    let mut pledged = Vec::new();
    let mut pots = Vec::new();
    for entry in feed::all_entries(&server).await {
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

    // Reports count only the settled hands.
    let rake = wait_for_reports(&mut server.client).await;
    assert_eq!((rake.hand_count, rake.coverage.expect("a coverage").unreadable_count), (2, 0));
    let pairs = server.client.reports.list_suspicious_pairs(pb::ListSuspiciousPairsRequest::default()).await;
    assert_eq!(pairs.expect("a list").get_ref().hand_count, 2);
    let request = pb::ListSessionsRequest { player_id: player(2), ..Default::default() };
    let sessions = server.client.reports.list_sessions(request).await.expect("a list").into_inner().sessions;
    assert_eq!(sessions.iter().map(|session| session.hand_count).collect::<Vec<_>>(), [2]);

    assert_eq!(server.total_chips().await, 3 * BUY_IN);
    server.stop().await;
}
