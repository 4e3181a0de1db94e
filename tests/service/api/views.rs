//! Tests over gRPC that nobody sees a card too early (promise 3 in `docs/guarantees.md`). Responses are collected
//! during a hand and checked after it ends, when the players' own views have shown all down cards.

use razz_dealer::engine::Action;
use razz_dealer::lab::players::deck;
use razz_dealer::pb;
use support::requests::{TABLE, act, get_table, leave_seat, player, take_seat};
use support::scene::{Scene, down_cards, seat};

/// The public, the three players, and a player who is not in the hand.
const VIEWERS: [Option<i32>; 5] = [None, Some(1), Some(2), Some(3), Some(4)];

fn as_player(who: Option<i32>) -> String {
    who.map(player).unwrap_or_default()
}

/// A viewer, and the hand as it was shown to that viewer.
type Answer = (Option<i32>, pb::Hand);

/// Plays the next hand, and returns every view of it that the server sent.
async fn play(s: &mut Scene) -> Vec<Answer> {
    let mut hand = s.deal().await;
    let mut answers = vec![(None, hand.clone())];
    let mut turn = 0;
    loop {
        for who in VIEWERS {
            answers.push((who, s.hand(&hand.hand_id, &as_player(who)).await));
            let get = pb::GetTableRequest { as_player: as_player(who), ..get_table(TABLE) };
            let table = s.client.tables.get_table(get).await.expect("a table").into_inner().table.expect("a table");
            answers.push((who, table.hand.expect("a hand")));
        }
        // The player to act chooses an action from their own view.
        let Some(to_act) = hand.turn.as_ref() else { break };
        let own = s.hand(&hand.hand_id, &to_act.player_id).await;
        let act = s.choose(&own).expect("an act");
        turn += 1;
        let who = VIEWERS[turn % VIEWERS.len()];
        hand = s.act(pb::ActRequest { as_player: as_player(who), ..act }).await;
        answers.push((who, hand.clone()));
    }
    answers.push((None, s.settle(&hand.hand_id).await));
    for who in VIEWERS {
        answers.push((who, s.hand(&hand.hand_id, &as_player(who)).await));
    }
    answers
}

fn owned(answers: &[Answer], number: i32) -> Vec<String> {
    let own = answers.iter().rfind(|(who, _)| *who == Some(number)).expect("the owner looked");
    down_cards(seat(&own.1, number))
}

/// Counts how often each case was checked, so that the test can fail if a case never occurred.
#[derive(Default)]
struct Seen {
    folded: u32,
    shown: u32,
    mucked: u32,
}

/// Checks that no response shows a card too early. `mucked_are_seen` says whether the house rules let the players of
/// the hand see mucked hands (R32).
fn judge(answers: &[Answer], mucked_are_seen: bool, seen: &mut Seen) {
    let number = u64::try_from(answers[0].1.hand_number).expect("positive");
    for owner in 1..=3 {
        let cards = owned(answers, owner);
        let place = u8::try_from(owner).expect("a seat");
        let dealt = [place - 1, place + 2].map(|place| deck(11, number).card(place).expect("a card").to_string());
        assert_eq!(cards[..2], dealt, "R9: the owner sees the cards that were dealt to the seat");
        for (who, hand) in answers {
            let player = seat(hand, owner);
            let over = hand.status() != pb::HandStatus::Playing;
            let in_hand = matches!(who, Some(1..=3));
            let shown = player.status() == pb::HandPlayerStatus::Shown;
            let mucked = player.status() == pb::HandPlayerStatus::Mucked && over && in_hand && mucked_are_seen;
            let down = down_cards(player);
            if *who == Some(owner) || shown || mucked {
                assert_eq!(down, cards[..down.len()], "{who:?} at seat {owner}");
                assert!(shown || hand.confidential, "{who:?} at seat {owner}");
                seen.shown += u32::from(shown);
                seen.mucked += u32::from(mucked);
                continue;
            }
            seen.folded += u32::from(over && player.status() == pb::HandPlayerStatus::Folded);
            assert!(down.iter().all(|card| card == "??"), "{who:?} sees {player:?}");
            // At most four up cards are visible, which is too few for a best hand.
            assert!(player.best_hand.is_empty(), "{who:?} sees {player:?}");
            assert!(who.is_some() || !hand.confidential, "everybody may see what everybody sees");
            let text = format!("{hand:?}");
            for card in &cards {
                assert!(!text.contains(&format!("\"{card}\"")), "{who:?} sees {card} of seat {owner}: {text}");
            }
        }
    }
}

#[tokio::test]
async fn no_answer_holds_a_card_too_early() {
    let houses = [
        (pb::RulesPreset::Pokerstars, true),
        (pb::RulesPreset::FullTilt, true),
        (pb::RulesPreset::Club, false),
        (pb::RulesPreset::Wsop, false),
        (pb::RulesPreset::Romanian, false),
    ];
    let sample = support::sample::size("RAZZ_VIEW_PRESETS", 1, houses.len());
    for (rules, mucked_are_seen) in houses.into_iter().take(sample) {
        let mut s = Scene::seated(rules, false).await;
        let mut seen = Seen::default();
        let mut hands = 0;
        while hands < 12 && s.table().await.players.iter().all(|seated| seated.chips > 0) {
            hands += 1;
            judge(&play(&mut s).await, mucked_are_seen, &mut seen);
        }
        assert!(hands >= 4, "{rules:?}: {hands} hands");
        assert!(seen.folded > 0 && seen.shown > 0, "{rules:?}: nobody folded or showed");
        assert_eq!(seen.mucked > 0, mucked_are_seen, "{rules:?}: {} mucked hands seen", seen.mucked);
        s.stop().await;
    }
}

/// Only the player who was dealt the cards may see them, not a later occupant of the seat.
#[tokio::test]
async fn a_seat_of_another_day_sees_nothing() {
    let mut s = Scene::seated(pb::RulesPreset::Pokerstars, true).await;
    // The opener posts the bring-in and the others fold, so no hand is shown.
    let mut hand = s.deal().await;
    let mut action = Action::BringIn;
    while let Some(turn) = hand.turn.clone() {
        hand = s.act(act(&hand, turn.seat, action)).await;
        action = Action::Fold;
    }
    s.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    s.deposit(4, 100).await;
    s.client.tables.take_seat(pb::TakeSeatRequest { seat: 1, ..take_seat(4, 100) }).await.expect("seated");
    let (first, second) = (hand.hand_id, s.deal().await.hand_id);
    let known = |hand: &pb::Hand| {
        let known = |player| down_cards(player).iter().filter(|card| *card != "??").count();
        hand.players.iter().map(known).collect::<Vec<_>>()
    };
    for (id, viewer, expected) in
        [(&first, 4, [0, 0, 0]), (&first, 1, [2, 0, 0]), (&second, 1, [0, 0, 0]), (&second, 4, [2, 0, 0])]
    {
        let hand = s.hand(id, &player(viewer)).await;
        assert_eq!(known(&hand), expected, "hand {} for player {viewer}", hand.hand_number);
    }
    s.stop().await;
}
