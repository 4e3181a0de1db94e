//! Tests that `ListQuickLosses` reports chip dumping at a real table. `tests/rules/quick_losses/` tests the rule
//! itself.

use razz_dealer::internal::engine::Action::{BringIn, Call, Complete, Fold, Raise};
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

const BUY_IN: i64 = 800;
/// The ante of 7, and three small bets of 8.
const LOSS_PER_HAND: i64 = 7 + 3 * 8;
const SMALL_BETS_PER_HAND: f64 = 7.0 / 8.0 + 3.0;

/// Player 1 buys in, and loses 14 hands to player 2. A large ante keeps the hands short.
pub async fn play_chip_dump(server: &mut TestServer) -> Vec<pb::Hand> {
    set_up_table(server).await;
    play_losing_hands(server).await
}

async fn set_up_table(server: &mut TestServer) {
    let stakes = Some(pb::Stakes { small_bet: 8, ante: Some(7), bring_in: 4 });
    let usual = ask::settings(pb::RulesPreset::Pokerstars);
    server.create_table(pb::TableSettings { stakes, display_name: "Main".into(), ..usual }).await;
    for (number, name) in [(1, "=1+1, \"x\""), (2, "")] {
        server.deposit(number, BUY_IN).await;
        let seat = pb::TakeSeatRequest { display_name: name.into(), ..ask::take_seat(number, BUY_IN) };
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
    const OTHER_TABLE: &str = "0198c0de-0000-7000-8000-0000000000bb";
    let mut server = TestServer::with_store(db.store().await).await;
    set_up_table(&mut server).await;
    let other = ask::create(OTHER_TABLE, ask::settings(pb::RulesPreset::Pokerstars));
    server.client.tables.create_table(other).await.expect("a table");
    server.deposit(1, 1000).await;
    let seat = pb::TakeSeatRequest { table_id: OTHER_TABLE.into(), ..ask::take_seat(1, 1000) };
    server.client.tables.take_seat(seat).await.expect("a seat");

    let hands = play_losing_hands(&mut server).await;
    let found = server.client.reports.list_quick_losses(pb::ListQuickLossesRequest::default()).await.expect("a list");

    let figures: Vec<_> = found.get_ref().losses.iter().map(|loss| (loss.chips_lost, loss.bought_in)).collect();
    let hand_count = i64::try_from(hands.len()).expect("few hands");
    assert_eq!(figures, [(hand_count * LOSS_PER_HAND, BUY_IN)]);
}

async fn quick_loss_threshold_applies_to_the_requested_period(db: &TestDb) {
    const EXAMPLE_HANDS: usize = 5;
    let mut server = TestServer::with_store(db.store().await).await;
    let hands = play_chip_dump(&mut server).await;
    let end = |number: usize| micros(hands[number - 1].end_time);

    // Each case has a period, a currency, the number of hands that they cover, and the number of hands in the loss.
    // The loss reaches the threshold of 50 small bets in hand 13. It includes hands from the day before the period.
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

        assert_eq!((found.hand_count, found.losses.len()), (hand_count, usize::from(lost.is_some())), "{period:?}");
        let Some((count, loss)) = lost.zip(found.losses.first()) else { continue };

        // Equal losses have a steadiness of the square root of their number.
        assert!((loss.steadiness - f64::from(count).sqrt()).abs() < 1e-9);
        assert!(micros(loss.start_time) < end(1));
        let expected = pb::QuickLoss {
            player_id: player(1),
            receiver_ids: vec![player(2)],
            end_time: Some(timestamp(end(count.into()))),
            hand_count: count.into(),
            bought_in: BUY_IN,
            chips_lost: LOSS_PER_HAND * i64::from(count),
            small_bets_lost: SMALL_BETS_PER_HAND * f64::from(count),
            receiver_share: 1.0,
            hand_ids: hands[..EXAMPLE_HANDS].iter().map(|hand| hand.hand_id.clone()).collect(),
            ..*loss
        };
        assert_eq!(*loss, expected);
    }
}
