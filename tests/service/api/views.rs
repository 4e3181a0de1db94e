//! Tests over gRPC that nobody sees a card too early (promise 3 in `docs/guarantees.md`). Responses are collected
//! during a hand and checked after it ends, when the players' own views have shown all down cards.

use razz_dealer::internal::engine::Action;
use razz_dealer::internal::lab::players::deck;
use razz_dealer::pb;
use support::requests::{TABLE, act, get_table, leave_seat, player, take_seat};
use support::test_server::{TestServer, down_cards, seat};

/// The public, the three players, and a player who is not in the hand.
const VIEWERS: [Option<i32>; 5] = [None, Some(1), Some(2), Some(3), Some(4)];

fn as_player(viewer: Option<i32>) -> String {
    viewer.map_or_default(player)
}

/// A viewer, and the hand as it was shown to that viewer.
type ViewerResponse = (Option<i32>, pb::Hand);

/// Plays the next hand, and returns every view of it that the server sent.
async fn play_and_collect_views(server: &mut TestServer) -> Vec<ViewerResponse> {
    let mut hand = server.deal().await;
    let mut responses = vec![(None, hand.clone())];
    let mut turn = 0;
    loop {
        for viewer in VIEWERS {
            responses.push((viewer, server.hand(&hand.hand_id, &as_player(viewer)).await));
            let get = pb::GetTableRequest { as_player: as_player(viewer), ..get_table(TABLE) };
            let table =
                server.client.tables.get_table(get).await.expect("a table").into_inner().table.expect("a table");
            responses.push((viewer, table.hand.expect("a hand")));
        }

        // The player to act chooses an action from their own view.
        let Some(to_act) = hand.turn.as_ref() else { break };
        let own = server.hand(&hand.hand_id, &to_act.player_id).await;
        let act = server.choose_action(&own).expect("an act");
        turn += 1;
        let viewer = VIEWERS[turn % VIEWERS.len()];
        hand = server.act(pb::ActRequest { as_player: as_player(viewer), ..act }).await;
        responses.push((viewer, hand.clone()));
    }

    responses.push((None, server.settle(&hand.hand_id).await));
    for viewer in VIEWERS {
        responses.push((viewer, server.hand(&hand.hand_id, &as_player(viewer)).await));
    }
    responses
}

fn own_down_cards(responses: &[ViewerResponse], number: i32) -> Vec<String> {
    let own = responses.iter().rfind(|(viewer, _)| *viewer == Some(number)).expect("the owner looked");
    down_cards(seat(&own.1, number))
}

/// Counts how often each case was checked, so that the test can fail if a case never occurred.
#[derive(Default)]
struct CaseCounts {
    folded: u32,
    shown: u32,
    mucked: u32,
}

/// Checks that no response shows a card too early. `mucked_are_seen` says whether the house rules let the players of
/// the hand see mucked hands (R32).
fn assert_no_early_cards(responses: &[ViewerResponse], mucked_are_seen: bool, counts: &mut CaseCounts) {
    let number = u64::try_from(responses[0].1.hand_number).expect("positive");
    for owner in 1..=3 {
        let cards = own_down_cards(responses, owner);
        let position = u8::try_from(owner).expect("a seat");
        let dealt =
            [position - 1, position + 2].map(|position| deck(11, number).card(position).expect("a card").to_string());
        assert_eq!(cards[..2], dealt, "R9: the owner sees the cards that were dealt to the seat");

        for (viewer, hand) in responses {
            let player = seat(hand, owner);
            let is_finished = hand.status() != pb::HandStatus::Playing;
            let in_hand = matches!(viewer, Some(1..=3));
            let shown = player.status() == pb::HandPlayerStatus::Shown;
            let mucked = player.status() == pb::HandPlayerStatus::Mucked && is_finished && in_hand && mucked_are_seen;
            let down = down_cards(player);
            if *viewer == Some(owner) || shown || mucked {
                assert_eq!(down, cards[..down.len()], "{viewer:?} at seat {owner}");
                assert!(shown || hand.confidential, "{viewer:?} at seat {owner}");
                counts.shown += u32::from(shown);
                counts.mucked += u32::from(mucked);
                continue;
            }

            counts.folded += u32::from(is_finished && player.status() == pb::HandPlayerStatus::Folded);
            assert!(down.iter().all(|card| card == "??"), "{viewer:?} sees {player:?}");
            // At most four up cards are visible, which is too few for a best hand.
            assert!(player.best_hand.is_empty(), "{viewer:?} sees {player:?}");
            assert!(viewer.is_some() || !hand.confidential, "everybody may see what everybody sees");
            let text = format!("{hand:?}");
            for card in &cards {
                assert!(!text.contains(&format!("\"{card}\"")), "{viewer:?} sees {card} of seat {owner}: {text}");
            }
        }
    }
}

#[tokio::test]
async fn no_response_reveals_card_too_early() {
    let presets = [
        (pb::RulesPreset::Pokerstars, true),
        (pb::RulesPreset::FullTilt, true),
        (pb::RulesPreset::Club, false),
        (pb::RulesPreset::Wsop, false),
        (pb::RulesPreset::Romanian, false),
    ];
    let sample = support::sample::size("RAZZ_VIEW_PRESETS", 1, presets.len());

    for (rules, mucked_are_seen) in presets.into_iter().take(sample) {
        let mut server = TestServer::with_table(rules, false).await;
        let mut counts = CaseCounts::default();
        let mut hands = 0;
        while hands < 12 && server.table().await.players.iter().all(|seated| seated.chips > 0) {
            hands += 1;
            assert_no_early_cards(&play_and_collect_views(&mut server).await, mucked_are_seen, &mut counts);
        }

        assert!(hands >= 4, "{rules:?}: {hands} hands");
        assert!(counts.folded > 0 && counts.shown > 0, "{rules:?}: nobody folded or showed");
        assert_eq!(counts.mucked > 0, mucked_are_seen, "{rules:?}: {} mucked hands seen", counts.mucked);
        server.stop().await;
    }
}

/// Only the player who was dealt the cards may see them, not a later occupant of the seat.
#[tokio::test]
async fn new_occupant_of_seat_cannot_see_earlier_cards() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    // The opener posts the bring-in and the others fold, so no hand is shown.
    let mut hand = server.deal().await;
    let mut action = Action::BringIn;
    while let Some(turn) = hand.turn.clone() {
        hand = server.act(act(&hand, turn.seat, action)).await;
        action = Action::Fold;
    }

    server.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    server.deposit(4, 100).await;
    server.client.tables.take_seat(pb::TakeSeatRequest { seat: 1, ..take_seat(4, 100) }).await.expect("seated");
    let (first, second) = (hand.hand_id, server.deal().await.hand_id);

    let known = |hand: &pb::Hand| {
        let known = |player| down_cards(player).iter().filter(|card| *card != "??").count();
        hand.players.iter().map(known).collect::<Vec<_>>()
    };
    // Each case has a hand, a viewer, and the number of down cards that the viewer sees in seats 1 to 3.
    for (id, viewer, expected) in
        [(&first, 4, [0, 0, 0]), (&first, 1, [2, 0, 0]), (&second, 1, [0, 0, 0]), (&second, 4, [2, 0, 0])]
    {
        let hand = server.hand(id, &player(viewer)).await;
        assert_eq!(known(&hand), expected, "hand {} for player {viewer}", hand.hand_number);
    }
    server.stop().await;
}
