//! Tests that error messages say how to fix the request, and that following the advice works.

use razz_dealer::pb::{self, ActionType};
use support::errors::reason;
use support::requests::{TABLE, add_chips, settings, take_seat};
use support::test_server::TestServer;

async fn start_with_three_players(settings: pb::TableSettings) -> TestServer {
    let mut server = TestServer::start().await;
    server.create_table(settings).await;
    for number in 1..=3 {
        server.deposit(number, 500).await;
        server.client.tables.take_seat(take_seat(number, 200)).await.expect("a seat");
    }
    server
}

#[tokio::test]
async fn error_explains_how_to_close_an_auto_dealing_table() {
    let deal_after = Some(prost_types::Duration::default());
    let mut server =
        start_with_three_players(pb::TableSettings { deal_after, ..settings(pb::RulesPreset::Pokerstars) }).await;
    let hand = server.deal().await;
    let close = pb::CloseTableRequest {
        table_id: TABLE.to_owned(),
        request_id: "close".to_owned(),
        ..pb::CloseTableRequest::default()
    };

    let refused = server.client.tables.close_table(close.clone()).await.expect_err("a hand is open");
    assert_eq!(reason(&refused), "HAND_IN_PROGRESS");
    assert!(refused.message().contains("set after_hand"), "{refused:?}");

    server.client.tables.close_table(pb::CloseTableRequest { after_hand: true, ..close }).await.expect("closing");
    server.play_out(hand).await;
    server.stop().await;
}

#[tokio::test]
async fn add_chips_error_says_how_many_chips_can_still_be_added() {
    let mut server =
        start_with_three_players(pb::TableSettings { max_buy_in: 230, ..settings(pb::RulesPreset::Pokerstars) }).await;
    // A player who has folded still counts with the 200 chips from the start of the hand, which leaves room for 30.
    let mut hand = server.deal().await;
    let mut seat = 0;
    for action in [ActionType::BringIn, ActionType::Fold] {
        let turn = hand.turn.clone().expect("a turn");
        let act = server.choose_action(&hand).expect("an action");
        hand = server.act(pb::ActRequest { action: action.into(), ..act }).await;
        seat = turn.seat;
    }

    let table = server.table().await;
    let stack = table.players.iter().find(|seated| seated.seat == seat).expect("seated").chips;
    assert!(stack < 200, "the ante is in the pot");

    // Each case has the amount to add, and the advice in the error. Without advice, the call succeeds.
    for (amount, advice) in [(230 - stack, "add at most 30"), (30, ""), (1, "nothing can be added now")] {
        let result = server.client.tables.add_chips(add_chips(seat, amount)).await;
        let message = result.err().map_or_default(|refused| refused.message().to_owned());
        assert!(message.contains(advice) && message.is_empty() == advice.is_empty(), "{amount}: {message}");
    }
    server.stop().await;
}
