//! Tests that `ListQuickLosses` reports chip dumping at a real table. `tests/rules/quick_losses/` tests the rule
//! itself.

use razz_dealer::engine::Action::{BringIn, Call, Complete, Fold, Raise};
use razz_dealer::pb;
use support::requests::{self as ask, player};
use support::test_dealer::TestDb;
use support::test_server::{TestServer, view};

use super::compare::{timestamp, wait_for_reports};
use super::expected::micros;

support::on_both_stores!(
    quick_loss_threshold_applies_to_the_requested_period,
    quick_loss_is_listed_even_if_player_also_sits_at_another_table
);

/// Player 1 buys in for 800, and loses 14 hands to player 2. A large ante keeps the hands short.
pub async fn play_chip_dump(server: &mut TestServer) -> Vec<pb::Hand> {
    set_up_table(server).await;
    play_losing_hands(server).await
}

async fn set_up_table(server: &mut TestServer) {
    let stakes = Some(pb::Stakes { small_bet: 8, ante: Some(7), bring_in: 4 });
    let usual = ask::settings(pb::RulesPreset::Pokerstars);
    server.create_table(pb::TableSettings { stakes, display_name: "Main".into(), ..usual }).await;
    for (number, name) in [(1, "=1+1, \"x\""), (2, "")] {
        server.deposit(number, 800).await;
        let seat = pb::TakeSeatRequest { display_name: name.into(), ..ask::take_seat(number, 800) };
        server.client.tables.take_seat(seat).await.expect("a seat");
    }
}

async fn play_losing_hands(server: &mut TestServer) -> Vec<pb::Hand> {
    let mut hands = Vec::new();
    for _ in 0..14 {
        let mut hand = server.deal().await;
        while let Some(seat) = hand.turn.as_ref().map(|turn| turn.seat) {
            // Player 1 always completes, so player 2 makes the last raise.
            let preferences = if seat == 1 { [Complete, Raise, Fold] } else { [BringIn, Raise, Call] };
            let legal = view(&hand).legal;
            let action =
                preferences.into_iter().find(|candidate| legal.offer(*candidate).is_some()).expect("an action");
            hand = server.act(ask::act(&hand, seat, action)).await;
        }
        hands.push(hand);
    }
    wait_for_reports(&mut server.client).await;
    hands
}

async fn quick_loss_is_listed_even_if_player_also_sits_at_another_table(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    set_up_table(&mut server).await;
    let other = ask::create(ask::UNKNOWN_ID, ask::settings(pb::RulesPreset::Pokerstars));
    server.client.tables.create_table(other).await.expect("a table");
    server.deposit(1, 1000).await;
    let seat = pb::TakeSeatRequest { table_id: ask::UNKNOWN_ID.into(), ..ask::take_seat(1, 1000) };
    server.client.tables.take_seat(seat).await.expect("a seat");

    play_losing_hands(&mut server).await;
    let found = server.client.reports.list_quick_losses(pb::ListQuickLossesRequest::default()).await.expect("a list");

    let figures: Vec<_> = found.get_ref().losses.iter().map(|loss| (loss.chips_lost, loss.bought_in)).collect();
    assert_eq!(figures, [(434, 800)]);
}

async fn quick_loss_threshold_applies_to_the_requested_period(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    let hands = play_chip_dump(&mut server).await;
    let end = |number: usize| micros(hands[number - 1].end_time);

    // Each case has a period, a currency, the number of hands that they cover, and the number of hands in the loss.
    let cases = [
        (0..i64::MAX, "", 14, Some(14_u8)),
        (0..end(14), "", 13, Some(13)),
        (0..end(13), "", 12, None),
        (end(13)..i64::MAX, "", 2, Some(14)),
        (end(14) + 1..i64::MAX, "", 0, None),
        (0..i64::MAX, "play", 0, None),
    ];

    for (period, currency, hand_count, lost) in cases {
        let start_time = Some(timestamp(period.start));
        let end_time = Some(timestamp(period.end));
        let currency = currency.into();
        let request = pb::ListQuickLossesRequest { start_time, end_time, currency, ..Default::default() };
        let found = server.client.reports.list_quick_losses(request).await.expect("a list").into_inner();

        assert_eq!((found.hand_count, found.losses.len()), (hand_count, lost.iter().len()), "{period:?}");
        let Some((count, loss)) = lost.zip(found.losses.first()) else { continue };
        assert!((loss.steadiness - f64::from(count).sqrt()).abs() < 1e-9 && micros(loss.start_time) < end(1));
        let expected = pb::QuickLoss {
            player_id: player(1),
            receiver_ids: vec![player(2)],
            end_time: Some(timestamp(end(count.into()))),
            hand_count: count.into(),
            bought_in: 800,
            chips_lost: 31 * i64::from(count),
            small_bets_lost: 3.875 * f64::from(count),
            receiver_share: 1.0,
            hand_ids: hands[..5].iter().map(|hand| hand.hand_id.clone()).collect(),
            ..*loss
        };
        assert_eq!(*loss, expected);
    }
}
