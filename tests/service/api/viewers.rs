//! Tests that a response shows a down card only to its owner until the rules reveal it, and that chips are accounted
//! for before, during and after a hand (promises 3 and 2 in `docs/guarantees.md`).

use razz_dealer::internal::engine::Card;
use razz_dealer::internal::lab::players::deck;
use razz_dealer::pb;
use support::requests::{add_chips, player, void};
use support::test_server::{TestServer, down_cards, seat};

use super::{BUY_IN, DEPOSIT};

/// Returns the first two down cards of a seat, from the deck that the test server deals (R9). Three players are dealt
/// in, so the cards are at positions `seat - 1` and `seat + 2`.
fn first_down_cards(seat: i32) -> Vec<String> {
    let deck = deck(11, 1);
    let position = u8::try_from(seat).expect("a seat");
    [position - 1, position + 2].iter().map(|&position| deck.card(position).expect("a card").to_string()).collect()
}

fn assert_card_visibility(hand: &pb::Hand, viewer: Option<i32>, is_finished: bool) {
    assert_eq!(support::low_cards::find_mismatch(hand), None, "for {viewer:?}");
    for player in &hand.players {
        let own = viewer == Some(player.seat);
        let mucked = is_finished && viewer.is_some() && player.status() == pb::HandPlayerStatus::Mucked;
        let may_see = own || mucked || player.status() == pb::HandPlayerStatus::Shown;

        let is_revealed = |card: &String| card.parse::<Card>().is_ok();
        let down = down_cards(player);
        assert!(
            down.iter().all(|card| is_revealed(card) == may_see && (may_see || card == "??")),
            "{viewer:?} sees {player:?}"
        );

        let text = format!("{hand:?}");
        for card in first_down_cards(player.seat).iter().filter(|_| !may_see) {
            assert!(is_revealed(card) && !text.contains(&format!("\"{card}\"")), "{card} in {text}");
        }
    }
}

#[tokio::test]
async fn down_cards_are_visible_only_to_their_owner() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let mut hand = server.deal().await;
    assert_card_visibility(&hand, None, false);
    assert_eq!(down_cards(seat(&server.hand(&hand.hand_id, &player(2)).await, 2)), first_down_cards(2));

    while let Some(act) = server.choose_action(&hand) {
        for viewer in 0..=4 {
            // Viewer 0 is the public, 1 to 3 are the players, and 4 is a player who is not in the hand.
            let as_player = if viewer > 0 { player(viewer) } else { String::new() };
            assert_card_visibility(
                &server.hand(&hand.hand_id, &as_player).await,
                (1..=3).contains(&viewer).then_some(viewer),
                false,
            );
        }

        hand = server.act(pb::ActRequest { as_player: player(1), ..act }).await;
        assert_card_visibility(&hand, Some(1), hand.status() == pb::HandStatus::PlayedOut);
    }

    assert_card_visibility(&server.settle(&hand.hand_id).await, None, true);
    server.stop().await;
}

/// R32: after the hand, its players see mucked hands under `pokerstars` rules, but not under `club` rules.
#[tokio::test]
async fn mucked_hands_are_visible_only_if_house_rules_allow() {
    for (rules, seen) in [(pb::RulesPreset::Pokerstars, true), (pb::RulesPreset::Club, false)] {
        let mut server = TestServer::with_table(rules, true).await;

        let mut found = 0;
        for _ in 0..12 {
            let hand = server.deal().await;
            let id = server.play_out(hand).await.hand_id;

            for viewer in [1, 2, 3] {
                let own = server.hand(&id, &player(viewer)).await;
                for other in own.players.iter().filter(|other| other.seat != viewer) {
                    let is_revealed = !down_cards(other).contains(&"??".to_owned());
                    match other.status() {
                        pb::HandPlayerStatus::Mucked => {
                            found += 1;
                            assert_eq!(is_revealed, seen);
                        }
                        pb::HandPlayerStatus::Shown => assert!(is_revealed),
                        _ => assert!(!is_revealed, "folded hands are never shown"),
                    }
                }
            }
        }

        assert!(found > 0, "no hand was mucked");
        server.stop().await;
    }
}

/// Returns the chips in front of each seated player, as `GetTable` reports them.
async fn seated_chips(server: &mut TestServer) -> Vec<i64> {
    server.table().await.players.iter().map(|seated| seated.chips).collect()
}

#[tokio::test]
async fn chips_stay_in_pot_until_hand_is_settled() {
    const AFTER_ANTE: i64 = BUY_IN - 1;
    const ADDED: i64 = 50;
    const AT_TABLE: i64 = 3 * BUY_IN + ADDED;

    for settles_at_once in [false, true] {
        let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, settles_at_once).await;

        let hand = server.deal().await;
        assert_eq!((seated_chips(&mut server).await, hand.total_pot), (vec![AFTER_ANTE; 3], 3), "the antes");

        // R4: chips that are added during a hand are in front of the player, and play from the next hand.
        server.client.tables.add_chips(add_chips(1, ADDED)).await.expect("added");
        assert_eq!(seated_chips(&mut server).await, [AFTER_ANTE + ADDED, AFTER_ANTE, AFTER_ANTE]);
        assert_eq!(seat(&server.latest_hand().await, 1).stack, AFTER_ANTE);

        let mut finished = server.play_out(hand).await;
        if !settles_at_once {
            assert_eq!(finished.status(), pb::HandStatus::PlayedOut);
            assert_eq!(
                seated_chips(&mut server).await.iter().sum::<i64>() + finished.total_pot,
                AT_TABLE,
                "nothing is paid yet"
            );
            finished = server.settle(&finished.hand_id).await;
        }

        assert_eq!(finished.status(), pb::HandStatus::Settled);
        let stack = |number| seat(&finished, number).stack;
        assert_eq!(seated_chips(&mut server).await, [stack(1) + ADDED, stack(2), stack(3)], "the seats are paid");
        assert_eq!(seated_chips(&mut server).await.iter().sum::<i64>(), AT_TABLE);
        assert_eq!(server.total_chips().await, 3 * DEPOSIT, "no chip was made or lost");
        server.stop().await;
    }
}

/// R39: voiding a hand through the API returns every chip, even if the awards are already recorded.
#[tokio::test]
async fn voiding_hand_returns_every_chip() {
    for played in [false, true] {
        let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
        let before = (seated_chips(&mut server).await, server.balances().await);
        let mut hand = server.deal().await;
        if played {
            hand = server.play_out(hand).await;
        }

        let void = void(&hand.hand_id, "misdeal");
        let voided = server.client.dealer.void_hand(void).await.expect("voided").into_inner().hand.expect("a hand");

        assert_eq!((voided.status(), voided.void_reason.as_str()), (pb::HandStatus::Voided, "misdeal"));
        assert!(voided.result.is_empty() && voided.pots.iter().all(|pot| pot.winners.is_empty()));
        assert!(voided.players.iter().all(|player| player.stack == player.starting_stack && player.won == 0));
        assert_eq!((seated_chips(&mut server).await, server.balances().await), before);
        assert_eq!(server.deal().await.hand_number, 2, "a voided hand keeps its number");
        server.stop().await;
    }
}
