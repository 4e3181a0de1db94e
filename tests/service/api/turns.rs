//! Tests that a player can act only on their turn, and only on the state of the hand that they last saw.

use razz_dealer::internal::engine::Action;
use razz_dealer::pb;
use support::requests::{act, fresh_id, player};
use support::test_server::{TestServer, seat};

use super::BUY_IN;
use super::calls::{change, check_all, refusal};

/// At every turn of a hand, the waiting players and one player who is not in the hand try every legal action.
#[tokio::test]
async fn action_out_of_turn_is_rejected() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let mut hand = server.deal().await;

    while let Some(turn) = hand.turn.clone() {
        let mut rows = Vec::new();
        for number in (1..=4).filter(|number| player(*number) != turn.player_id) {
            for legal in &turn.legal_actions {
                let request = pb::ActRequest { action: legal.action, ..act(&hand, number, Action::Fold) };
                let refused = if number == 4 { refusal!("NOT_IN_HAND") } else { refusal!("NOT_YOUR_TURN") };
                rows.push((change!(dealer.act(request)), refused));
            }
        }
        check_all(&mut server, rows).await;

        let next = server.choose_action(&hand).expect("an act");
        hand = server.act(next).await;
    }
    server.stop().await;
}

/// The second click of a double click reaches the dealer when the same player must act again, and calling costs more.
#[tokio::test]
async fn stale_action_is_rejected_and_costs_no_chips() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let dealt = server.deal().await;
    let first = dealt.turn.as_ref().expect("a turn").seat;
    let after_bring_in = server.act(act(&dealt, first, Action::BringIn)).await;
    let (second, third) = (first % 3 + 1, (first + 1) % 3 + 1);

    // The second player calls the bring-in of 2, and the third completes to 10.
    let click = act(&after_bring_in, second, Action::Call);
    let after_call = server.act(click.clone()).await;
    let after_completion = server.act(act(&after_call, third, Action::Complete)).await;
    let hand = server.act(act(&after_completion, first, Action::Fold)).await;
    let turn = hand.turn.as_ref().expect("a turn");
    let price = turn.legal_actions.iter().find(|legal| legal.action() == pb::ActionType::Call).expect("a call");
    assert_eq!((turn.seat, price.chips), (second, 10 - 2), "the button said 2");

    let late = pb::ActRequest { request_id: fresh_id(), ..click.clone() };
    let changed = refusal!("HAND_CHANGED" { "seq": hand.seq }, format!("expected_seq is {}", after_bring_in.seq));
    check_all(&mut server, vec![(change!(dealer.act(late)), changed)]).await;

    // With the original request ID, the click is a retry and returns the current state.
    assert_eq!(server.act(click).await, hand);
    assert_eq!(seat(&server.latest_hand().await, second).stack, BUY_IN - 1 - 2, "the ante and one call");
    server.stop().await;
}
