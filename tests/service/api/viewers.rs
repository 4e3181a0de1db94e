//! Tests that a response shows a down card only to its owner until the rules reveal it, and that chips are accounted
//! for before, during and after a hand (promises 3 and 2 in `docs/guarantees.md`).

use razz_dealer::engine::Card;
use razz_dealer::lab::players::deck;
use razz_dealer::pb;
use support::requests::{add_chips, player, void};
use support::scene::{Scene, down_cards, seat};

/// Returns the first two down cards of a seat, from the deck that the test server deals (R9). Three players are dealt
/// in, so the cards are at positions `seat - 1` and `seat + 2`.
fn first_down(seat: i32) -> Vec<String> {
    let deck = deck(11, 1);
    let place = u8::try_from(seat).expect("a seat");
    [place - 1, place + 2].iter().map(|&place| deck.card(place).expect("a card").to_string()).collect()
}

fn check(hand: &pb::Hand, viewer: Option<i32>, afterwards: bool) {
    assert_eq!(support::low_cards::mismatch(hand), None, "for {viewer:?}");
    for player in &hand.players {
        let own = viewer == Some(player.seat);
        let mucked = afterwards && viewer.is_some() && player.status() == pb::HandPlayerStatus::Mucked;
        let may = own || mucked || player.status() == pb::HandPlayerStatus::Shown;
        let is_told = |card: &String| card.parse::<Card>().is_ok();
        let down = down_cards(player);
        assert!(down.iter().all(|card| is_told(card) == may && (may || card == "??")), "{viewer:?} sees {player:?}");
        let text = format!("{hand:?}");
        for card in first_down(player.seat).iter().filter(|_| !may) {
            assert!(is_told(card) && !text.contains(&format!("\"{card}\"")), "{card} in {text}");
        }
    }
}

#[tokio::test]
async fn down_cards_are_hidden_from_all_but_their_owner() {
    let mut s = Scene::seated(pb::RulesPreset::Pokerstars, false).await;
    let mut hand = s.deal().await;
    check(&hand, None, false);
    assert_eq!(down_cards(seat(&s.hand(&hand.hand_id, &player(2)).await, 2)), first_down(2));
    while let Some(act) = s.choose(&hand) {
        for viewer in 0..=4 {
            // Viewer 0 is the public, 1 to 3 are the players, and 4 is a player who is not in the hand.
            let as_player = if viewer > 0 { player(viewer) } else { String::new() };
            check(&s.hand(&hand.hand_id, &as_player).await, (1..=3).contains(&viewer).then_some(viewer), false);
        }
        hand = s.act(pb::ActRequest { as_player: player(1), ..act }).await;
        check(&hand, Some(1), hand.status() == pb::HandStatus::PlayedOut);
    }
    check(&s.settle(&hand.hand_id).await, None, true);
    s.stop().await;
}

/// R32: after the hand, its players see mucked hands under `pokerstars` rules, but not under `club` rules.
#[tokio::test]
async fn mucked_hands_are_seen_where_the_house_has_it_so() {
    for (rules, seen) in [(pb::RulesPreset::Pokerstars, true), (pb::RulesPreset::Club, false)] {
        let mut s = Scene::seated(rules, true).await;
        let mut found = 0;
        for _ in 0..12 {
            let hand = s.deal().await;
            let id = s.play_out(hand).await.hand_id;
            for viewer in [1, 2, 3] {
                let own = s.hand(&id, &player(viewer)).await;
                for other in own.players.iter().filter(|other| other.seat != viewer) {
                    let is_told = !down_cards(other).contains(&"??".to_owned());
                    match other.status() {
                        pb::HandPlayerStatus::Mucked => {
                            found += 1;
                            assert_eq!(is_told, seen);
                        }
                        pb::HandPlayerStatus::Shown => assert!(is_told),
                        _ => assert!(!is_told, "folded hands are never shown"),
                    }
                }
            }
        }
        assert!(found > 0, "no hand was mucked");
        s.stop().await;
    }
}

/// Returns the chips in front of each seated player, as `GetTable` reports them.
async fn in_front(s: &mut Scene) -> Vec<i64> {
    s.table().await.players.iter().map(|seated| seated.chips).collect()
}

#[tokio::test]
async fn chips_are_in_the_middle_until_they_are_paid() {
    for at_once in [false, true] {
        let mut s = Scene::seated(pb::RulesPreset::Pokerstars, at_once).await;
        let hand = s.deal().await;
        assert_eq!((in_front(&mut s).await, hand.total_pot), (vec![199; 3], 3), "the antes");
        // R4: chips that are added during a hand are in front of the player, and play from the next hand.
        s.client.tables.add_chips(add_chips(1, 50)).await.expect("added");
        assert_eq!(in_front(&mut s).await, [249, 199, 199]);
        assert_eq!(seat(&s.latest().await, 1).stack, 199);
        let mut over = s.play_out(hand).await;
        if !at_once {
            assert_eq!(over.status(), pb::HandStatus::PlayedOut);
            assert_eq!(in_front(&mut s).await.iter().sum::<i64>() + over.total_pot, 650, "nothing is paid yet");
            over = s.settle(&over.hand_id).await;
        }
        assert_eq!(over.status(), pb::HandStatus::Settled);
        let stack = |number| seat(&over, number).stack;
        assert_eq!(in_front(&mut s).await, [stack(1) + 50, stack(2), stack(3)], "the seats are paid");
        assert_eq!(in_front(&mut s).await.iter().sum::<i64>(), 650);
        assert_eq!(s.total_chips().await, 1500, "no chip was made or lost");
        s.stop().await;
    }
}

/// R39: voiding a hand through the API returns every chip, even if the awards are already recorded.
#[tokio::test]
async fn a_voided_hand_gives_every_chip_back() {
    for played in [false, true] {
        let mut s = Scene::seated(pb::RulesPreset::Pokerstars, false).await;
        let before = (in_front(&mut s).await, s.balances().await);
        let mut hand = s.deal().await;
        if played {
            hand = s.play_out(hand).await;
        }
        let void = void(&hand.hand_id, "misdeal");
        let voided = s.client.dealer.void_hand(void).await.expect("voided").into_inner().hand.expect("a hand");
        assert_eq!((voided.status(), voided.void_reason.as_str()), (pb::HandStatus::Voided, "misdeal"));
        assert!(voided.result.is_empty() && voided.pots.iter().all(|pot| pot.winners.is_empty()));
        assert!(voided.players.iter().all(|player| player.stack == player.starting_stack && player.won == 0));
        assert_eq!((in_front(&mut s).await, s.balances().await), before);
        assert_eq!(s.deal().await.hand_number, 2, "a voided hand keeps its number");
        s.stop().await;
    }
}
