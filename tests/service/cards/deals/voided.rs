//! Tests that a retry returns the current state of the hand, and so shows no mucked cards if the hand has since been
//! voided.

use razz_dealer::internal::dealer::{HandResponse, TableRequest};
use razz_dealer::internal::engine::{SeatView, ShowdownStatus, Status, Viewer};
use support::on_both_stores;
use support::test_dealer::{TABLE, TestDb, TestDealer, act, context, settings};

on_both_stores!(retry_after_void_hides_mucked_cards);

fn mucked_seat(hand: &HandResponse) -> Option<&SeatView> {
    hand.view.seats.iter().find(|seat| seat.showing == ShowdownStatus::Mucked)
}

async fn retry_after_void_hides_mucked_cards(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 4).await;

    // Play until a hand ends with mucked cards.
    for number in 1..=30 {
        let mut hand = dealer.deal().await;
        let mut last = None;
        while let Some((seat, action)) = dealer.bots.choose(&hand.view) {
            let act = act(&hand, seat, action);
            let act_context = context();
            hand = dealer.dealer.play(TABLE, &act_context, &act, &Viewer::Public).await.expect("legal");
            last = Some((act_context, act));
        }

        let Some(loser) = mucked_seat(&hand) else {
            dealer.play(TableRequest::Settle { hand: number }).await.expect("settled");
            dealer.top_up().await;
            continue;
        };

        let other = hand.view.seats.iter().find(|seat| seat.seat != loser.seat).expect("two seats");
        let viewer = Viewer::Player(other.player.clone());
        let before = dealer.hand_as(number, &viewer).await;
        assert_eq!(mucked_seat(&before).expect("mucked").down.len(), 3, "R32: its players see mucked hands");

        let voided = dealer.play(TableRequest::Void { hand: number, reason: "a test".into() }).await.expect("voided");
        let (act_context, act) = last.expect("an action");
        let again = dealer.dealer.play(TABLE, &act_context, &act, &viewer).await.expect("the same request");

        assert_eq!((again.tip, &again.view.status), (voided.tip, &Status::Voided("a test".into())));
        assert!(mucked_seat(&again).expect("mucked").down.is_empty(), "mucked cards of a voided hand are shown");
        let own = again.view.seats.iter().find(|seat| seat.seat == other.seat).expect("the seat");
        assert_eq!(own.down.len(), own.down_count, "own cards stay visible");
        dealer.close().await;
        return;
    }
    panic!("no hand was mucked");
}
