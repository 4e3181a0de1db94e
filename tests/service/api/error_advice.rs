//! Tests that error messages say how to fix the request, and that following the advice works.

use razz_dealer::client::reason;
use razz_dealer::pb::{self, ActionType};
use support::requests::{TABLE, add_chips, settings, take_seat};
use support::test_server::TestServer;

async fn start_with_three_players(settings: pb::TableSettings) -> TestServer {
    let mut s = TestServer::start().await;
    s.create_table(settings).await;
    for number in 1..=3 {
        s.deposit(number, 500).await;
        s.client.tables.take_seat(take_seat(number, 200)).await.expect("a seat");
    }
    s
}

#[tokio::test]
async fn error_explains_how_to_close_an_auto_dealing_table() {
    let deal_after = Some(prost_types::Duration::default());
    let mut s =
        start_with_three_players(pb::TableSettings { deal_after, ..settings(pb::RulesPreset::Pokerstars) }).await;
    let hand = s.deal().await;
    let close = pb::CloseTableRequest {
        table_id: TABLE.to_owned(),
        request_id: "close".to_owned(),
        ..pb::CloseTableRequest::default()
    };

    let refused = s.client.tables.close_table(close.clone()).await.expect_err("a hand is open");
    assert_eq!(reason(&refused), "HAND_IN_PROGRESS");
    assert!(refused.message().contains("clear deal_after with UpdateTable"), "{refused:?}");

    s.update_table(pb::TableSettings::default(), &["deal_after"]).await;
    let refused = s.client.tables.close_table(close.clone()).await.expect_err("it is still open");
    assert!(!refused.message().contains("deal_after"), "{refused:?}");

    s.play_out(hand).await;
    s.client.tables.close_table(close).await.expect("closed");
    s.stop().await;
}

#[tokio::test]
async fn add_chips_error_says_how_many_chips_can_still_be_added() {
    let mut s =
        start_with_three_players(pb::TableSettings { max_buy_in: 230, ..settings(pb::RulesPreset::Pokerstars) }).await;
    let mut hand = s.deal().await;
    let mut seat = 0;
    for action in [ActionType::BringIn, ActionType::Fold] {
        let turn = hand.turn.clone().expect("a turn");
        let act = s.choose_action(&hand).expect("an action");
        hand = s.act(pb::ActRequest { action: action.into(), ..act }).await;
        seat = turn.seat;
    }

    let table = s.table().await;
    let stack = table.players.iter().find(|seated| seated.seat == seat).expect("seated").chips;
    assert!(stack < 200, "the ante is in the pot");

    for (amount, advice) in [(230 - stack, "add at most 30"), (30, ""), (1, "nothing can be added now")] {
        let result = s.client.tables.add_chips(add_chips(seat, amount)).await;
        let message = result.err().map(|refused| refused.message().to_owned()).unwrap_or_default();
        assert!(message.contains(advice) && message.is_empty() == advice.is_empty(), "{amount}: {message}");
    }
    s.stop().await;
}
